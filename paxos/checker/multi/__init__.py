"""The checker for Multi-Paxos logs. Like the rest of the checker, it shares no code with a node.

A *slot* is one position of the replicated log, and is decided by one instance of Paxos. An *epoch*
is a range of slots with the same voters. The log of a long run is split into consecutive *parts*.
An event's *place* is its index in the merged log; it is negative for an event of an earlier part.

``check``         applies all rules; start here;
``kinds``         the events that the rules read;
``log_facts``     facts about the whole log: its ballots, its disks and its beginning;
``voters``        derives each epoch's voters; ``rival_quorums`` explains the use of a wrong list;
``shards``        groups the events by ranges of slots;
``projection``    rewrites a slot's events as single-decree events;
``slot_history``  applies the single-decree rules to such a slot;
``model``         the key-value store, written independently of the nodes' store;
``commands``, ``data``  the forms of its commands, keys and values;
``rules``         L1 to L6 and ``linearizable``, which only Multi-Paxos has;
``stamps``, ``changes``  the model's records of leases and of changes, for L5 and L6;
``api``           L3 and L6 for the whole requests and replies that the fuzzer's clients log;
``reruns``        finds the write that a node ran twice;
``calls``         the clients' calls, and their order by the clock; ``causal_order`` without one;
``witness``       checks the replicated log's order against real time;
``operations``, ``linearizability``  search for another order where that fails, key by key;
``start``, ``kept_disks``  the state before a log;
``handover``, ``carried``  the state that one part of a run passes on to the next;
``incremental``   checks a log piece by piece while it is written;
``tally``, ``labels``, ``summary``   findings, and their wording.

Part: Multi-Paxos.
"""
