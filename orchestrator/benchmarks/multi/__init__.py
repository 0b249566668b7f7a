"""The Multi-Paxos benchmark: speed beside etcd, and growth with the number of writes.

Part: the bug finders.
"""
