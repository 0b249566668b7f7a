"""The exercises of "Write Paxos", which the web UI and ``paxos-lab try`` share.

Part: the course.
"""
