"""The ``check`` command, for logs and for histories of client operations.

Part: the core.
"""
