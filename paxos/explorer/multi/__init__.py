"""The model checker for Multi-Paxos. It runs the real core, :mod:`paxos.multi_protocol`, on three nodes.

``models``    the bounds of a search, and the named models;
``budget``    the ballots, crashes and timeouts that a state has left;
``replicas``  how a replica is copied, compared and given an input;
``rules``     the invariants and the reachability properties;
``tables``    numbered node states and their transitions;
``search``    the breadth-first search;
``scenario``  conversion of a counterexample to a scenario and to sentences.

``docs/internals/verification.md`` describes the models and gives the reason for each reduction.

Part: the bug finders.
"""
