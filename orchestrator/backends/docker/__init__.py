"""The backend that runs each node in a Docker container.

``cluster``        kills, starts and pauses containers. Start reading here.
``partitions``     cuts and heals links by disconnecting containers from networks.
``provision``      creates a cluster, from the files of ``compose`` and the images of ``images``.
``lock``           keeps two runs from using one cluster at the same time.
``teardown``       stops and removes a cluster.
``disk_commands``  inspects, formats and recovers the nodes' volumes.
``logs``           follows the nodes' events.
``engine``         connects to the Docker engine, and finds the lab's objects on it.
``inventory``      lists the clusters that have containers or volumes.
``tracker``        identifies each node's container, which a user may replace during a run.

Part: the core.
"""
