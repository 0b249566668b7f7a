"""The *items* of flow control: names for what a message carries.

A link uses them to recognise a retransmission, and to remember what it has withheld.
"""

from dataclasses import dataclass
from enum import Enum, auto

from paxos.multi_protocol.commands import Name

Slot = int
"""The value of this slot, in an ``Accept`` or in ``Entries``."""


@dataclass(frozen=True, slots=True)
class PromisePart:
    """The ``Promise`` that reports the votes from this slot on."""

    slot: int


class MessageKind(Enum):
    """Any message of one kind, where the link need not tell them apart."""

    SNAPSHOT = auto()
    """A snapshot in flight."""
    CATCH_UP = auto()
    """A withheld ``Entries`` or ``Snapshot``."""
    PROMISE = auto()
    """A withheld ``Promise``."""


Item = Slot | Name | PromisePart | MessageKind
"""A ``Name`` stands for that command in a ``Forward``."""
