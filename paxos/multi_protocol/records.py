"""The records that a Multi-Paxos node keeps on disk."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from paxos.protocol import AcceptorRecord, Ballot, Proposal, RoundRecord, Stored

ORIGINAL_DISK: Final = "original"
"""The name of each node's first disk in a new cluster. A replacement disk gets a random name."""

Pairs = tuple[tuple[int, Proposal], ...]
"""Accepted proposals with their slots, sorted by slot."""

_CHANGE: Final = re.compile(r',"op":"(?:invite|retire|voters)"')


def has_change(batch: str) -> bool:
    """Return whether a batch changes the members or the voters. JSON escapes the quotes in values."""
    return _CHANGE.search(batch) is not None


def has_voters(text: str) -> bool:
    """Return whether a batch has a ``voters`` command, or a store has applied one."""
    return ',"op":"voters"' in text or ',"voters":["n' in text


@dataclass(frozen=True, slots=True)
class ChosenMark:
    """How far the log is chosen, according to a disk. See ``marker``.

    Attributes:
        slot: this slot and all earlier ones are chosen.
        learned: the chosen values that differ from the disk's votes, with their slots, in order.
            In every other slot after the checkpoint, the disk's vote holds the chosen value.
        checksum: a checksum of a machine's results, which only releases 2.0.0 and 3.0.0 wrote, or 0.
    """

    slot: int = 0
    learned: tuple[tuple[int, str], ...] = ()
    checksum: int = 0


NO_MARK: Final = ChosenMark()


def merged(marks: Iterable[ChosenMark]) -> ChosenMark:
    """Return one mark that says what all these marks say."""
    last = NO_MARK
    learned = dict[int, str]()
    for mark in marks:
        if mark.slot >= last.slot:
            last = mark
        learned.update(mark.learned)
    return ChosenMark(last.slot, tuple(sorted(learned.items())), last.checksum)


@dataclass(frozen=True, slots=True)
class MarkedRecord(AcceptorRecord):
    """An acceptor's record that also moves the disk's chosen mark."""

    chosen: ChosenMark


@dataclass(frozen=True, slots=True)
class Checkpoint:
    """Everything that a node must remember. Once it is durable, all older records can go.

    Attributes:
        slot: the last slot that is applied to ``store``.
        store: the store as compact JSON, or ``""`` for the empty store of a new cluster.
        round: the highest round that this node has used in a ballot.
        promised: the promise, which holds for all slots.
        accepted: the accepted proposals of the slots after ``slot``.
        chosen: which of those later slots are chosen. Only :func:`recover` sets it.
    """

    slot: int = 0
    store: str = ""
    round: int = 0
    promised: Ballot = Ballot.ZERO
    accepted: Pairs = ()
    chosen: ChosenMark = NO_MARK

    @property
    def has_machine(self) -> bool:
        """Whether ``store`` holds a user's state machine (``paxos.multi``) instead of keys."""
        return self.store.startswith('{"machine":')


Record = AcceptorRecord | RoundRecord | Checkpoint
"""The first two record types come from single-decree Paxos; their ``instance`` holds the slot."""


def recover(
    checkpoint: Checkpoint | None, slots: Mapping[int, Stored], chosen: ChosenMark = NO_MARK
) -> Checkpoint:
    """Merge a disk's last checkpoint with the records that follow it, and with their mark.

    A promise is stored in the record of one slot but holds for all slots, so the recovered
    promise is the highest one in any record or in the checkpoint.
    """
    start = checkpoint or Checkpoint()
    accepted = dict(start.accepted)
    accepted.update({slot: s.accepted for slot, s in slots.items() if s.accepted is not None})
    return Checkpoint(
        start.slot,
        start.store,
        max([start.round, *(s.round for s in slots.values())]),
        max([start.promised, *(s.promised for s in slots.values())]),
        tuple((slot, accepted[slot]) for slot in sorted(accepted) if slot > start.slot),
        merged([start.chosen, chosen]),
    )
