"""Mistakes in checkpoints, marks and replacing a disk, each of which harms a node's stored state."""

import json
from dataclasses import replace
from typing import ClassVar, Final, override

from paxos.multi_protocol.data import to_json
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.marker import ChosenMarkTracker
from paxos.multi_protocol.messages import Snapshot
from paxos.multi_protocol.records import Checkpoint
from paxos.multi_protocol.replica import Replica
from paxos.multi_protocol.store import Store
from paxos.protocol import Proposal
from paxos.variants.multi.variant import MultiVariant


class _StoreWithoutSavedSessions(Store):
    @override
    def dump(self) -> str:
        # The bug: the sessions are treated as a cache, and are not saved with the keys.
        return to_json(json.loads(super().dump()) | {"sessions": {}})


class _LearnerWithoutSavedSessions(Learner):
    store_class: ClassVar[type[Store]] = _StoreWithoutSavedSessions


class _SnapshotWithoutSessions(Replica):
    learner_class: ClassVar[type[Learner]] = _LearnerWithoutSavedSessions


SNAPSHOT_WITHOUT_SESSIONS: Final = MultiVariant(
    "snapshot-without-sessions",
    "A snapshot holds the keys, but not the clients' sessions",
    "A node that starts from the snapshot does not recognise a retried write, and runs it again.",
    _SnapshotWithoutSessions,
)


class _CheckpointDropsTail(Replica):
    @override
    def checkpoint(self, snapshot: Snapshot) -> Checkpoint:
        # The bug: the votes in slots that are not applied yet are left out.
        return replace(super().checkpoint(snapshot), accepted=())


CHECKPOINT_DROPS_TAIL: Final = MultiVariant(
    "checkpoint-drops-tail",
    "A checkpoint omits the proposals accepted in later slots",
    "After a restart the node has forgotten those votes, so a second value can be chosen.",
    _CheckpointDropsTail,
)


class _AnyVoteIsChosen(ChosenMarkTracker):
    @override
    def holds_value(self, vote: Proposal | None, chosen: str) -> bool:
        # The bug: the node does not compare its vote with the chosen value.
        del chosen
        return vote is not None


class _MarkCoversLostVote(Replica):
    marker_class: ClassVar[type[ChosenMarkTracker]] = _AnyVoteIsChosen


MARK_COVERS_LOST_VOTE: Final = MultiVariant(
    "mark-covers-lost-vote",
    "A node marks a slot as chosen although its disk holds a vote for another value",
    "After a restart the node applies its own vote instead of the chosen value.",
    _MarkCoversLostVote,
)


class _AnyDiskVotes(Learner):
    @property
    @override
    def has_voting_disk(self) -> bool:
        # The bug: the node does not check that the log has admitted its disk.
        return True


class _NewDiskVotes(Replica):
    learner_class: ClassVar[type[Learner]] = _AnyDiskVotes


NEW_DISK_VOTES: Final = MultiVariant(
    "new-disk-votes",
    "A node with a new disk votes at once",
    "It has forgotten the votes of its old disk, so a second value can be chosen in a slot.",
    _NewDiskVotes,
    needs_replacement=True,
)


class _PastTheStop(Replica):
    @override
    def start_next_epoch(self) -> None:
        if self.learner.is_epoch_full():
            super().start_next_epoch()
        else:
            # The bug: the new disk is recorded, but the node continues with the next slot.
            self.write_checkpoint()


PAST_THE_STOP: Final = MultiVariant(
    "past-the-stop",
    "Admitting a new disk does not end the epoch",
    "The old and the new disk can both vote in the following slots, and for different values.",
    _PastTheStop,
    needs_replacement=True,
)
