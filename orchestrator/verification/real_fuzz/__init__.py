"""Random faults on real nodes: ``paxos-lab fuzz --world local`` and ``--world docker``.

``plan`` derives the faults from a seed, and ``injector`` applies them. ``workload`` decides what
a client requests (``kv_workload`` for Multi-Paxos), and ``clients`` runs the clients. ``runner``
combines them into one run, and ``command`` starts the cluster, has the log checked and prints
the ``summary``.

For Multi-Paxos, ``draw`` varies the faults, settings and requests (``kv_texts``, ``fill``), and
``lasting`` chooses faults that stay. ``api_clients`` sends the ``api_requests``, ``api_calls`` logs
every call, and ``lock_progress`` is the last phase.
``wire_audit`` and ``rare_events`` read the events.

Part: the bug finders.
"""
