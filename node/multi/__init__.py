"""The Multi-Paxos node: its driver, its links to peers and its client API.

``node`` assembles the parts. ``driver`` takes ``inputs`` to the replica, and ``executor`` carries
out its effects. Messages between peers pass ``network``, ``streams`` and ``codec``. Clients call
``etcd_api``, and the orchestrator calls ``services``.

Part: Multi-Paxos.
"""
