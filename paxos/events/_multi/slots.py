"""The names of Multi-Paxos slots in displayed text. ``web/multi/slots.js`` gives the same names."""

from typing import Final

EPOCH_SLOT_COUNT: Final = 1_000_000_000
"""The slot numbers of an epoch start after ``epoch * EPOCH_SLOT_COUNT``."""


def slot_name(slot: int) -> str:
    """Return a slot's number, or after a replacement its epoch and number, such as ``2.17``."""
    epoch, number = divmod(slot, EPOCH_SLOT_COUNT)
    return f"{epoch}.{number}" if epoch > 0 else str(slot)
