"""Fuzzing and broken variants of Multi-Paxos.

Part: the bug finders.
"""
