"""A node's process: its event loop, signals, exit codes, file descriptors and failpoints.

Part: the core.
"""
