"""Reasons for a node's absence that one module writes and another recognises."""

from typing import Final

NOT_INSPECTED: Final = "its disk was not inspected"
"""How ``Absence.reason`` begins if no tool was available to read the disk, which may be healthy."""
