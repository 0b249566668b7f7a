"""The invariants that compare a replica with the messages and records that have passed through it.

Some mistakes are made in many runs, but do harm only by a rare coincidence. A vote of an earlier
ballot matters only if it completes a quorum that would not have formed. A round that is not on disk
matters only if the node restarts and hears of no ballot before its next election. The log checker
sees only the harm, so these invariants check the step that makes the mistake.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from paxos.multi_protocol.effects import Effect, Elected, Input, Learned, Persist, Received, Send
from paxos.multi_protocol.messages import Accepted, Prepare, Promise
from paxos.multi_protocol.records import Checkpoint, Record
from paxos.multi_protocol.replica import Replica
from paxos.protocol import AcceptorRecord, Ballot, NodeId, RoundRecord

_Invariants = Iterator[tuple[str, bool]]


class Audit:
    """An independent account of one process, from the state with which it started."""

    def __init__(self, stored: Checkpoint) -> None:
        self._replies = _Replies()
        self._records = _Records(stored)

    def broken_invariants(
        self, replica: Replica, step_input: Input, step_effects: Sequence[Effect]
    ) -> list[str]:
        """Take the replica's next step, and return the invariants that do not hold after it."""
        invariants = (
            *self._replies.check(replica, step_input, step_effects),
            *self._records.check(replica, step_effects),
        )
        return [invariant for invariant, holds in invariants if not holds]


class _Replies:
    """The acceptors from which a process has received a reply to its current ballot."""

    def __init__(self) -> None:
        self._ballot: Ballot | None = None
        self._promised: set[NodeId] = set()
        self._accepted: defaultdict[int, set[NodeId]] = defaultdict(set)

    def check(
        self, replica: Replica, step_input: Input, step_effects: Sequence[Effect]
    ) -> _Invariants:
        leader = replica.leader
        self._receive(step_input)
        # A step may count a quorum and then end its ballot, so the effects are checked first.
        for effect in step_effects:
            if isinstance(effect, Elected):
                yield self._check_promises(set(effect.acceptors))
            elif isinstance(effect, Learned) and effect.acceptors:
                yield self._check_votes(effect.slot, set(effect.acceptors))
        if leader.ballot != self._ballot:
            self._ballot = leader.ballot
            self._promised.clear()
            self._accepted.clear()
        if leader.election is not None:
            voters = replica.learner.membership.voters
            yield self._check_promises(set(voters.difference(leader.election.awaited)))
        for number, slot in leader.open.items():
            yield self._check_votes(number, slot.acceptors)
        for number in self._accepted.keys() - leader.open.keys():
            del self._accepted[number]

    def _receive(self, step_input: Input) -> None:
        match step_input:
            case Received(source, Promise(ballot=self._ballot, last=None)):
                self._promised.add(source)
            case Received(source, Accepted(slot, self._ballot)):
                self._accepted[slot].add(source)
            case _:
                pass

    def _check_promises(self, counted: set[NodeId]) -> tuple[str, bool]:
        return (
            "a candidate counts only acceptors whose last Promise for its ballot has arrived",
            counted <= self._promised,
        )

    def _check_votes(self, slot: int, counted: set[NodeId]) -> tuple[str, bool]:
        return (
            "a leader counts only acceptors whose Accepted for its ballot and the slot has arrived",
            counted <= self._accepted[slot],
        )


class _Records:
    """What a process would recover from the records that it has asked to persist."""

    def __init__(self, stored: Checkpoint) -> None:
        self._start_from(stored)

    def _start_from(self, checkpoint: Checkpoint) -> None:
        self._round = checkpoint.round
        self._promised = checkpoint.promised
        self._accepted = dict(checkpoint.accepted)

    def check(self, replica: Replica, step_effects: Sequence[Effect]) -> _Invariants:
        for effect in step_effects:
            if isinstance(effect, Persist):
                self._add(effect.record)
            elif isinstance(effect, Send) and isinstance(effect.message, Prepare):
                yield (
                    "a Prepare is sent only after its round is on disk",
                    effect.message.ballot.round <= self._round,
                )
        applied = replica.learner.applied
        self._accepted = {slot: vote for slot, vote in self._accepted.items() if slot > applied}
        yield "the round is the one on disk", replica.leader.round == self._round
        yield "the promise is the one on disk", replica.acceptor.promised == self._promised
        yield (
            "the votes in unapplied slots are those on disk",
            replica.acceptor.accepted == self._accepted,
        )

    def _add(self, record: Record) -> None:
        match record:
            case Checkpoint():
                self._start_from(record)
            case RoundRecord():
                self._round = max(self._round, record.round)
            case AcceptorRecord():
                self._promised = max(self._promised, record.promised)
                if record.accepted is not None:
                    self._accepted[record.instance] = record.accepted
