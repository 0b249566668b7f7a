"""The Multi-Paxos parts of the commands ``state``, ``status`` and ``replace``.

Part: Multi-Paxos.
"""
