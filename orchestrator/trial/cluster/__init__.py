"""Checks that run several nodes of the implementation under test as a cluster.

Part: the course.
"""
