"""The state directories of a Multi-Paxos cluster: which disks vote, and how one is replaced.

Part: Multi-Paxos.
"""
