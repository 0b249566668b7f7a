"""Which messages and records release 1.0.0 must refuse, because they concern a change of members.

That release takes every quorum from the founders, so it must never enter an epoch with other
voters. It cannot decode ``invite`` or ``retire``, and the rules here close the other two ways: a
peer's messages, and its own disk. A cluster that never changes its members meets none of them.
"""

from typing import Final

from paxos._multi.commands import CHANGES
from paxos._multi.messages import Accept, Entries, Forward, Message, Promise
from paxos._multi.records import MarkedRecord, Record, has_change
from paxos.protocol import AcceptorRecord

RECONFIGURED_VERSION: Final = 5
"""The version of a message that carries a change, whose sender has applied one, or of a roll call."""


def carries_change(message: Message) -> bool:
    """Return whether a message has an ``invite`` or a ``retire``."""
    match message:
        case Accept():
            return has_change(message.value)
        case Promise():
            return any(has_change(proposal.value) for _, proposal in message.accepted)
        case Entries():
            return any(map(has_change, message.values))
        case Forward():
            return any(command.op in CHANGES for command in message.commands)
        case _:
            return False


def needs_checkpoint(record: Record) -> bool:
    """Return whether a record has such a command. Only a checkpoint can have the newer version."""
    if not isinstance(record, AcceptorRecord):
        return False
    if isinstance(record, MarkedRecord) and any(has_change(v) for _, v in record.chosen.learned):
        return True
    return record.accepted is not None and has_change(record.accepted.value)
