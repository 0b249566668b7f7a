"""Released names of what stands in ``orchestrator.judging``."""

from orchestrator.judging import Judge

__all__ = ["Judge"]
