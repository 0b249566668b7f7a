"""A Paxos node: one process that acts as proposer, acceptor and learner over gRPC.

``serve`` starts the node of ``single`` (single-decree Paxos) or of ``multi`` (Multi-Paxos). Both
build on ``base_node``, ``rpc`` (gRPC), ``runtime`` (the process) and ``state`` (the disk).

Part: the core, except the subpackages that name another part.
"""
