"""The parts of the step runner that only Multi-Paxos needs.

- ``steps``: execution of the steps.
- ``kv_operations``: the clients of the key-value store, with their requests from ``workload``.
- ``replace_procedure``: the replacement of a node's disk.
- ``voters_procedure``: the addition and removal of voters.
- ``leader``: the search for the node that a step means by ``leader``.
- ``interfaces``: the interfaces that a backend implements, ``kv_interface`` and ``replace_interface``.

Part: Multi-Paxos.
"""
