"""The clients' side of L3 and L6: whole requests and replies of etcd's API, as the fuzzer logs them.

``rules``      collects the calls, and follows the model through the applied commands; start here;
``messages``   the logged form of etcd's messages, and the first difference between two of them;
``validation`` the requests that a node must refuse, whatever its store holds;
``reference``  the effect of a valid request on a store, and its reply;
``revisions``  the model's changes, and which of them a node may have discarded;
``replicas``   what a reply may say about its node: its round, and its count of a lease's time;
``watches``    the replies on a watch stream.

Part: Multi-Paxos.
"""
