"""The key-value store that every node builds from the chosen commands.

Part: Multi-Paxos.
"""
