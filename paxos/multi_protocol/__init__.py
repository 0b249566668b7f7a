"""Multi-Paxos: a replicated log, and a key-value store on top of it.

Section 3 of "Paxos Made Simple" turns consensus into a state machine: run one instance, here
called a *slot*, for each position of a log, and apply the chosen values in order. A slot's value
is a *batch* of client commands. One node, the *leader*, runs phase 1 once for all later slots,
and then needs only phase 2 for each slot.

Read the modules in this order. ``docs/explanation/multi-paxos.md`` gives the reason for each rule.

- ``acceptor``: one promise for all slots.
- ``leader``: phase 1 once, no-ops in gaps, batching and pipelining.
- ``learner``: applies slots in order; catch-up, snapshots and checkpoints.
- ``membership``: which nodes vote in an epoch, and so what a quorum is.
- ``configuration``: the commands that change the voters or their disks, and end an epoch.
- ``marker``: stores with each vote how far the log is chosen, which shortens a restart.
- ``store``: the state machine, with the sessions that make a write take effect at most once.
- ``kv.store``, ``kv.keys``, ``kv.transactions``, ``data``: its keys, and atomic changes of several.
- ``kv.leases``, ``kv.lease_clock``: keys that are deleted when their client stops renewing them.
- ``kv.history``, ``kv.watches``: a node's recent changes, and the clients that follow them.
- ``election``: decides when to start an *election*, in which this node runs phase 1 as a
  *candidate* for leader.
- ``clients``: keeps a command until it is applied, and gets it to the leader.
- ``timeout``: what a node does if a command gets no result, and why no client waits forever.
- ``replica``: one node with all of these roles; the driver's entry point.
- ``without_pre_vote``: the simpler election of manual delivery, the model checker and the broken
  variants.
- ``election_mixins``: combines a replica, such as a broken variant, with another election.
- ``flow_control``: bounds what is on its way to each peer and to the leader. It surrounds the
  roles, and none of them calls it.
- ``messages``, ``effects``, ``records``, ``commands``: data types.
- ``context``, ``limits``: settings and limits.
- ``long_json``: fast encoding of long values.
- ``invariants``: what must hold after every step.
- ``calls``, ``recorder``: the table of open client calls, and the conversion of inputs and effects
  to log events. Every driver uses these two modules.

The rules of :mod:`paxos.protocol` apply: no I/O, clock or randomness. In each *step*, a replica
takes one input and returns *effects*, such as a record to write or a message to send. The *driver*,
the code that runs the replica, carries them out in order. Unlike in :mod:`paxos.protocol`, the state
is changed in place, because a store is too large to copy at every step.

Part: Multi-Paxos.
"""
