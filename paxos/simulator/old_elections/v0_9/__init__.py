"""The differences between the nodes of 0.9.0 and today's.

Part: the bug finders.
"""
