"""Tests of a single acceptor. Start reading in ``checks``.

Paxos Lab acts as a guest (an external proposer): it sends requests, kills the acceptor, restarts
it and sends more requests.

Part: the course.
"""
