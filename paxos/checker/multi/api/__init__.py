"""The clients' side of L3 and L6: whole requests and replies of etcd's API, as the fuzzer logs them.

``rules``      collects the calls, and follows the model through the applied commands; start here;
``messages``   the logged form of etcd's messages, and the first difference between two of them;
``validation`` the requests that a node must refuse, whatever its store holds;
``reference``  the effect of a valid request on a store, and its reply;
``revisions``  the model's changes, and which of them a node may have discarded;
``replicas``   what a reply may say about its node: its round, and its count of a lease's time;
``watches``    the replies on a watch stream.

A timeout, a broken connection or a busy node is always allowed. If a node no longer has a revision,
a restart, a snapshot or a limit must explain why. In the simulator, clients log only watches and
``LeaseTimeToLive`` in this form.

These checks need a complete run from empty disks that violates no other rule, and keep the clients'
events and all changes in memory. They do not cover the interval of progress notices, the members'
addresses, or the size and the leader in ``Status``.

Part: Multi-Paxos.
"""
