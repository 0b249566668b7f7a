"""Docker Compose: the files that describe a cluster, and the program that starts it.

Part: the core.
"""
