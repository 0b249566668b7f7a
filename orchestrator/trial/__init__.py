"""Trials: ``paxos-lab try`` tests a Paxos implementation that the user supplies."""
