"""The checker for Multi-Paxos logs. Like the rest of the checker, it shares no code with a node.

``check``         applies all rules; start here;
``kinds``         the events that the rules read;
``log_facts``     facts about the whole log: its ballots, its disks and its beginning;
``shards``        groups the events by ranges of slots;
``projection``    rewrites a slot's events as single-decree events;
``slot_history``  applies the single-decree rules to such a slot;
``one_slot``      returns a slot as a single-decree log, for other tools;
``model``         the key-value store, written independently of the nodes' store;
``node_rules``, ``store_rules``, ``client_rules``  the rules L1 to L4, which only Multi-Paxos has;
``operations``, ``linearizability``  the clients' history, and the search for an order;
``tally``, ``labels``, ``summary``   findings, and their wording.
"""
