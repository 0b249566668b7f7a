"""Aliases of names in ``paxos.sandbox.logs``, kept for compatibility."""

from paxos.sandbox.logs import judge, read_lines, table_of

__all__ = ["judge", "read_lines", "table_of"]
