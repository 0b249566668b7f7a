"""``paxos-lab try --kv``: tests for a replicated store that speaks Maelstrom's ``lin-kv`` protocol.

Each part of ``plans`` starts a ``cluster`` of the user's program, runs episodes on it, and checks
that the history of its ``clients`` is linearizable. An episode is a function that takes the ``lab``,
and is in ``fault_episodes``, ``election_episodes`` or ``voter_episodes``.

Part: the course.
"""
