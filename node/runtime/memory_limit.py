"""How much memory a node's instances take, and whether there is room for more.

All that is on the disk is in memory, and a start holds each value once. So a
node that keeps within a limit while it runs keeps within it at its next start.
"""

import sys
from dataclasses import replace
from typing import Final

from paxos import protocol

LEARNED_BYTES: Final = 2_048
"""What an instance takes beside its values, at most, once its value is known."""
OPEN_BYTES: Final = 12_288
"""And until then: after a start it has timers, a queue, and the calls of a ballot of its own."""

_SHARED_FROM_CHARACTERS: Final = 32
"""Copies of a shorter value are not worth the search."""


class Room:
    """Counts what instances take.

    Args:
        limit_bytes: beyond it no client or guest begins a new instance. Open
            ones may take a quarter more, and beyond that nothing grows.
    """

    def __init__(self, limit_bytes: int) -> None:
        self._limit_bytes = limit_bytes
        self._taken_bytes = 0

    def count(self, recovered: protocol.Instance) -> None:
        """Count what a disk held, whatever the limit: that was promised."""
        self._taken_bytes += _weight(recovered)

    def take(
        self, given: protocol.Input, before: protocol.Instance | None, after: protocol.Instance
    ) -> str:
        """Count what a step adds, and return nothing; or say why it must not be made."""
        growth = _weight(after) - (0 if before is None else _weight(before))
        # What a member speaks of is open in the cluster, though it is news here.
        is_open = before is not None or (
            isinstance(given, protocol.Received) and given.source in after.config.members
        )
        most = self._limit_bytes + (self._limit_bytes // 4 if is_open else 0)
        if growth > 0 and self._taken_bytes + growth > most:
            refused = "takes no further value" if is_open else "begins no further instance"
            return (
                f"holds {self._taken_bytes} bytes and {refused}, so that its next start fits its "
                f"memory: give it more, and raise PAXOS_STATE_LIMIT_BYTES ({self._limit_bytes})"
            )
        self._taken_bytes += growth
        return ""


def value_of(given: protocol.Input) -> str:
    """The value that an input brings; empty for none."""
    holder: object = getattr(given, "message", given)
    if isinstance(holder, protocol.Promise):
        holder = holder.accepted
    return getattr(holder, "value", "")


def sharing(given: protocol.Input, instance: protocol.Instance) -> protocol.Input:
    """The same input, with the very text that the instance holds where its value is equal."""
    value = value_of(given)
    if len(value) < _SHARED_FROM_CHARACTERS:
        return given
    held = next((one for one in _values(instance) if one == value), value)
    match given:
        case protocol.ProposeRequested():
            return replace(given, value=held)
        case protocol.Received(
            message=protocol.Accept() | protocol.Accepted() | protocol.Learn() as message
        ):
            return replace(given, message=replace(message, value=held))
        case protocol.Received(message=protocol.Promise(accepted=protocol.Proposal(at)) as promise):
            return replace(given, message=replace(promise, accepted=protocol.Proposal(at, held)))
        case _:
            return given


def _weight(instance: protocol.Instance) -> int:
    own = OPEN_BYTES if instance.learner.learned is None else LEARNED_BYTES
    # Not the length in UTF-8: one emoji makes every character of a text four bytes wide.
    return own + sum(map(sys.getsizeof, _values(instance)))


def _values(instance: protocol.Instance) -> set[str]:
    proposer, learner = instance.proposer, instance.learner
    holders = [instance.acceptor.accepted, learner.learned, proposer.pushing, *proposer.wishes]
    if proposer.promises:
        holders += [report.accepted for report in proposer.promises]
    if learner.tallies:
        holders += [tally.proposal for tally in learner.tallies]
    return {holder.value for holder in holders if holder is not None}
