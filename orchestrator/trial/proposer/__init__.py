"""Tests of a single proposer. The node under test is n3, and Paxos Lab simulates the others.

``cases`` lists the test cases, and ``fake_acceptors`` answers the proposer's calls in each.
``checks`` runs the cases and the checker, and ``failures`` describes a case that failed.

Part: the course.
"""
