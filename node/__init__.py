"""A Paxos node: one process that is proposer, acceptor and learner, with gRPC and a disk."""

from paxos import _compat

_compat.install(__name__)
