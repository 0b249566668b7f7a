"""The checker for Multi-Paxos logs. Like the rest of the checker, it shares no code with a node."""
