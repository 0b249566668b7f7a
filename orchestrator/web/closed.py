"""Released names of what stands in ``orchestrator.closed``."""

from orchestrator.closed import LAB_LATE_NS, At, ClosedPart, pieces_of

__all__ = ["LAB_LATE_NS", "At", "ClosedPart", "pieces_of"]
