"""Mistakes in changing the voters.

The first two break only ``add``, because their scenarios need a correct ``remove`` to get spares.
"""

import json
from collections.abc import Iterable
from dataclasses import astuple, replace
from typing import ClassVar, Final, override

from paxos.multi_protocol import effects
from paxos.multi_protocol.commands import Command, decode_batch
from paxos.multi_protocol.configuration import Configuration
from paxos.multi_protocol.data import to_json
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.membership import Membership
from paxos.multi_protocol.messages import Accept, Prepare, Snapshot
from paxos.multi_protocol.replica import Replica
from paxos.protocol import NodeId
from paxos.variants.multi.variant import MultiVariant


def _with_added_voters(learner: Learner, command: Command) -> Membership | None:
    """Return the membership that a command names, if it only adds voters in this epoch."""
    if command.op != "voters" or not learner.store.configuration.is_current(command):
        return None
    named = Configuration(voters=str(command.value).split()).membership(learner.context.founders)
    return named if named.voters > learner.membership.voters else None


class _EditedLists(Replica):
    @override
    def step(self, given: effects.Input) -> list[effects.Effect]:
        if not isinstance(given, effects.Requested):
            return super().step(given)
        for_the_log = []
        for command in given.commands:
            if edited := _with_added_voters(self.learner, command):
                # The bug: the node edits its own list, and the change never enters the log.
                self.learner.membership = edited
            else:
                for_the_log.append(command)
        return super().step(effects.Requested(tuple(for_the_log)))


class _CountsOnceAccepted(Replica):
    @override
    def on_vote_request(self, source: NodeId, message: Prepare | Accept) -> None:
        if isinstance(message, Accept):
            for command in decode_batch(message.value):
                if proposed := _with_added_voters(self.learner, command):
                    # The bug: the new voters count before the old ones have chosen them.
                    self.learner.membership = proposed
        super().on_vote_request(source, message)


class _AnyNodeCounts(Membership):
    @override
    def is_quorum(self, nodes: Iterable[NodeId]) -> bool:
        # The bug: a quorum has become smaller, but any node's vote still counts.
        return len(set(nodes)) >= self.quorum


class _LearnerOfAnyVote(Learner):
    membership_class: ClassVar[type[Membership]] = _AnyNodeCounts

    @property
    @override
    def votes(self) -> bool:
        return self.has_voting_disk

    @override
    def stored_membership(self) -> Membership:
        return self.membership_class(*astuple(super().stored_membership()))


class _RemovedNodeVotes(Replica):
    learner_class: ClassVar[type[Learner]] = _LearnerOfAnyVote


class _LearnerWithOwnVoters(Learner):
    @override
    def install(self, snapshot: Snapshot) -> None:
        # The bug: the node takes the keys from a snapshot, but keeps its own list of voters.
        store = json.loads(snapshot.store)
        store.pop("voters", None)
        if self.store.configuration.voters:
            store["voters"] = self.store.configuration.voters
        super().install(replace(snapshot, store=to_json(store)))


class _SnapshotWithoutVoters(Replica):
    learner_class: ClassVar[type[Learner]] = _LearnerWithOwnVoters


VOTER_VARIANTS: Final = (
    MultiVariant(
        "edited-lists",
        "Each node adds voters to its own list, without the log",
        "A majority of the old list need not share a node with a majority of the new one.",
        _EditedLists,
        needs_reconfiguration=True,
    ),
    MultiVariant(
        "counts-once-accepted",
        "New voters count as soon as a node gets the Accept for the change",
        "They can vote for the change themselves, while the old voters choose another value.",
        _CountsOnceAccepted,
        needs_reconfiguration=True,
    ),
    MultiVariant(
        "removed-node-votes",
        "A removed node keeps voting, and the leader counts its votes",
        "A quorum is smaller, but as many nodes vote as before, so two quorums may share no node.",
        _RemovedNodeVotes,
        needs_reconfiguration=True,
    ),
    MultiVariant(
        "snapshot-without-voters",
        "A node takes the keys from a snapshot, but not the voters",
        "If the snapshot skips a change, the node counts a majority of the wrong nodes.",
        _SnapshotWithoutVoters,
        needs_reconfiguration=True,
    ),
)
