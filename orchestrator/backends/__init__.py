"""Backends that start and stop real nodes: local processes and Docker containers.

``base``        the interface ``Cluster``, which both backends implement. Start reading here.
``spec``        ``ClusterSpec``, which describes a cluster: its world, size, code and disks.
``local``       each node is a process on this machine.
``docker``      each node is a container. ``docker/partitions.py`` cuts the links between them.
``multi``       the calls and disk operations that only Multi-Paxos nodes need.
``rpc``         the gRPC clients, through which the orchestrator calls the nodes of either backend.
``readiness``   the waits until nodes serve and their links work.
``membership``  the nodes that take part and vote.

Part: the core.
"""
