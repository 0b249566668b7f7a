"""A Paxos node: one process that acts as proposer, acceptor and learner over gRPC."""

from paxos import _compat

_compat.install(__name__)
