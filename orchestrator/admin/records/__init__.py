"""The records on one node's disk, for ``state --records`` and the web UI.

Part: the core.
"""
