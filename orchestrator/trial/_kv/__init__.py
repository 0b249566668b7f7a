"""``paxos-lab try --kv``: tests for a replicated store that speaks Maelstrom's ``lin-kv`` protocol.

Each part starts a ``cluster`` of the user's program, lets ``clients`` send it requests, injects the
faults of some ``episodes`` or ``elections``, and checks that the clients' history is linearizable.
"""
