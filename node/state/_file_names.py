"""Names of files in a state directory that the node and the orchestrator share."""

from typing import Final

PENDING_RULES: Final = "pending-rules"
"""The file in which the orchestrator leaves message filter rules. It contains no state."""
