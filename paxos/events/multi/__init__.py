"""The names that only the logs of Multi-Paxos need: those of its slots and of its rules.

Part: Multi-Paxos.
"""
