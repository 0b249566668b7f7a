"""Flow control for the background work of a single-decree node. Start with ``pacing``.

Part: the core.
"""
