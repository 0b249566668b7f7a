"""Calls to Multi-Paxos nodes, and operations on their disks.

Part: Multi-Paxos.
"""
