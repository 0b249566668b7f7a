"""Mistakes in voting and learning, each of which lets two nodes apply different values."""

from typing import ClassVar, Final, override

from paxos.multi_protocol.acceptor import Acceptor
from paxos.multi_protocol.context import Context
from paxos.multi_protocol.messages import Accept, Entries, Prepare
from paxos.multi_protocol.records import Checkpoint
from paxos.multi_protocol.replica import Replica
from paxos.protocol import Ballot, NodeId, Proposal
from paxos.variants.multi.variant import MultiVariant


class _OneSlotAcceptor(Acceptor):
    def __init__(self, context: Context, stored: Checkpoint) -> None:
        super().__init__(context, stored)
        self._prepared_slot = stored.slot + 1

    @override
    def on_prepare(self, source: NodeId, message: Prepare) -> None:
        if not self.is_too_low(message):
            self._prepared_slot = message.slot
        super().on_prepare(source, message)

    @override
    def is_too_low(self, request: Prepare | Accept) -> bool:
        # The bug: the promise stops an Accept only in the slot that the Prepare named.
        if isinstance(request, Accept) and request.slot != self._prepared_slot:
            return False
        return super().is_too_low(request)


class _PromiseOneSlot(Replica):
    acceptor_class: ClassVar[type[Acceptor]] = _OneSlotAcceptor


PROMISE_ONE_SLOT: Final = MultiVariant(
    "promise-one-slot",
    "A promise holds only for the first slot of the Prepare",
    "An old leader still gets votes in later slots, which the new leader also fills.",
    _PromiseOneSlot,
)


class _CommitAnyBallot(Replica):
    @override
    def is_committed(self, proposal: Proposal, ballot: Ballot) -> bool:
        # The bug: the ballots are not compared.
        return True


COMMIT_ANY_BALLOT: Final = MultiVariant(
    "commit-any-ballot",
    "A Commit applies whatever the node has accepted",
    "A node that missed the new leader's Accept applies the old leader's value, which lost.",
    _CommitAnyBallot,
)


class _VotesAfterCompaction(Replica):
    @override
    def is_closed(self, slot: int) -> bool:
        # The bug: the node votes in a compacted slot as if it had never accepted anything there.
        return slot > self.learner.snapshot.slot and super().is_closed(slot)


VOTES_AFTER_COMPACTION: Final = MultiVariant(
    "votes-after-compaction",
    "A node votes in slots that its checkpoint has replaced",
    "Its Promise omits the votes that it has discarded, so a second value is chosen there.",
    _VotesAfterCompaction,
)


class _AppliedSlotReused(Replica):
    @override
    def restart_outdated_election(self) -> None:
        """Do nothing, so that only ``on_entries`` restarts an outdated election.

        The bug: a Commit can also make a candidate apply a slot, and that case is not handled.
        """

    @override
    def on_entries(self, source: NodeId, message: Entries) -> None:
        super().on_entries(source, message)
        super().restart_outdated_election()


APPLIED_SLOT_REUSED: Final = MultiVariant(
    "applied-slot-reused",
    "A new leader proposes in a slot that it applied during its election",
    "Its Accept carries a Commit that covers the slot, so a node applies a value that lost.",
    _AppliedSlotReused,
)
