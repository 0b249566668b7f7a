"""The client API of a Multi-Paxos node: a subset of etcd's KV, Lease and Watch services.

Part: Multi-Paxos.
"""
