"""The backend that runs each node as a local process.

Part: the core.
"""
