"""Bring your own Paxos: ``paxos-lab try`` judges a program that the lab knows nothing of."""
