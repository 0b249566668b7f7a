"""Released names of what stands in ``paxos.sandbox.logs``."""

from paxos.sandbox.logs import judge, read_lines, table_of

__all__ = ["judge", "read_lines", "table_of"]
