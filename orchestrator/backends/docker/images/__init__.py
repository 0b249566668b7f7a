"""The Docker images of the nodes: building them, and finding out which code they contain.

Part: the core.
"""
