"""The rules that a Multi-Paxos log must obey besides those of each slot.

``node_rules``      a node applies slots in order (L1) and recovers its state (R6);
``epoch_rules``     a node stays in its epoch until that epoch has ended (L1);
``round_rule``      a node recovers the highest round that it has used (R6);
``store_rules``     the applied values, the stores and the nodes' answers (L1 to L3);
``client_rules``    a command's way from its client to a slot (L4), and the reply (L3);
``recovery_rules``  the nodes agree with what their disks held when the run began;
``expiry_rule``     a lease does not time out early (L5);
``watch_rule``      a watch reports each change exactly once, in order (L6);
``history_rule``    the clients' history is linearizable.

Part: Multi-Paxos.
"""
