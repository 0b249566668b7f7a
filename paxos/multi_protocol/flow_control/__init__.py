"""Flow control, which decides when messages leave. The Paxos roles do not import it.

- ``outbox``, ``admission``: bound what is on its way to each peer, and to the leader.
- ``peer_progress``, ``link``, ``items``, ``back_off``: the outbox's state for one peer.
- ``source``, ``poll``: flow control at a node that is far behind.

Part: Multi-Paxos.
"""
