"""Writing, indexing and checking logs that are too long to keep in memory.

Part: the core.
"""
