"""The Multi-Paxos parts of the backend of real nodes: store calls and disk replacement.

Part: Multi-Paxos.
"""
