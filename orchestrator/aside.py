"""Released names of what stands in ``orchestrator.judging`` and ``orchestrator.worker``."""

from orchestrator.judging import Work, begun
from orchestrator.worker import COLUMNS, CONFORMANCE, main

__all__ = ["COLUMNS", "CONFORMANCE", "Work", "begun", "main"]
