"""Terminal output for a Multi-Paxos run: its message flow, and the replicated log at the end.

Part: Multi-Paxos.
"""
