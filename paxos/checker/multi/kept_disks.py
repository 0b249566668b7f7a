"""The state that a run begins with, derived from the records on the nodes' disks.

The log of a run on used disks lacks the earlier commands. This module decides which values were
chosen before the run, and which store each node must therefore hold. The nodes' recovery is under
test, so none of its code is used: the checker's own model loads a checkpoint and runs the commands.

A wrong decision would report a violation by a correct node, so each decision needs evidence:

- A value is chosen if a disk marks it as chosen, or if a majority of its epoch's voters accepted it
  in one ballot. The majority is of all voters, not of the disks that were read, so a lost or
  unreadable disk can hide a chosen value but never add one. A vote stays a fact after the node has
  overwritten it, so the votes of all readings count together.
- The voters of an epoch are those in its checkpoints, or else those in the model's store at its
  start. If they are unknown or the sources disagree, only marked values are chosen in that epoch.
- The store after a slot is known if all values since the nearest checkpoint are known. Otherwise a
  node's store at that slot is reported as not checked, and the run is checked from that store on.

Checkpoints and marks are trusted, because the votes behind them may be gone. If two disks disagree
about one, the first reading counts.
"""

import json
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple, Self

from paxos.checker.multi.commands import can_run
from paxos.checker.multi.data import compact, sha256
from paxos.checker.multi.model import Model
from paxos.checker.multi.start import Start, StoreComparison
from paxos.events.multi.epochs import Epochs


class _Proposal(NamedTuple):
    slot: int
    ballot: str
    value: str


@dataclass(frozen=True, slots=True)
class _AllMembers:
    """The voters of a cluster until a ``voters`` command names some."""


type _Voters = tuple[str, ...] | _AllMembers


@dataclass(frozen=True, slots=True)
class _Checkpoint:
    """The store after a slot, and the voters that it names."""

    slot: int
    store: str
    voters: _Voters


@dataclass(frozen=True, slots=True)
class _NodeDisk:
    """What one node's disk held when it was read.

    Attributes:
        votes: by slot, the proposal that the node accepted last.
        marked_values: by slot, the values after the checkpoint that the disk marks as chosen.
    """

    node: str
    checkpoint: _Checkpoint | None
    votes: Mapping[int, _Proposal]
    marked_values: Mapping[int, str]

    @classmethod
    def parsed(cls, node: str, contents: Mapping[str, Any]) -> Self:
        """Return the disk that ``python -m node read`` has printed."""
        checkpoint = None
        if (saved := contents["checkpoint"]) and saved["slot"] > 0:
            voters = tuple(saved["store"].get("voters", ())) or _AllMembers()
            checkpoint = _Checkpoint(saved["slot"], compact(saved["store"]), voters)

        stored = contents["stored"]
        votes = {
            vote["slot"]: _Proposal(vote["slot"], vote["ballot"], vote["value"])
            for vote in stored["accepted"]
        }
        marked_values = {}
        if "chosen" in stored:
            # A learned record has the chosen value of a slot in which the node did not vote for it.
            for record in (*stored["accepted"], *stored.get("learned", ())):
                slot = record["slot"]
                if slot <= stored["chosen"] and (checkpoint is None or slot > checkpoint.slot):
                    marked_values[slot] = record["value"]
        return cls(node, checkpoint, votes, marked_values)


class KeptDisks:
    """The readings of a cluster's disks, and the state that follows from them.

    Args:
        limits: the cluster's lowered limits, as in ``node_started``.
    """

    def __init__(self, member_count: int, limits: Mapping[str, int] | None = None) -> None:
        self._member_count = member_count
        self._limits = dict(limits or {})
        self._epochs = Epochs.from_limits(self._limits)
        # In the order of reading. A node appears again if its disk was read again.
        self._disks: list[_NodeDisk] = []
        # By epoch, the voters according to each source. More than one is a disagreement.
        self._possible_voters: defaultdict[int, set[_Voters]] = defaultdict(set)
        self._possible_voters[0].add(_AllMembers())

    def add(self, node: str, contents: Mapping[str, Any]) -> None:
        """Take a reading of a disk, as ``python -m node read`` prints it."""
        disk = _NodeDisk.parsed(node, contents)
        self._disks.append(disk)
        if checkpoint := disk.checkpoint:
            self._possible_voters[self._epochs.of(checkpoint.slot)].add(checkpoint.voters)

    def start(self, in_memory: Mapping[str, tuple[int, str]]) -> Start:
        """Return the state before a run's log.

        Args:
            in_memory: each node's last applied slot and its store. They must have been read after
                the first reading of the node's disk, because a running node moves on.
        """
        chosen = self._chosen_values()
        applied_slots = {slot for slot, _ in in_memory.values()}
        proven_stores = {slot: self._store_after(slot, chosen) for slot in applied_slots}
        stores = self._checkpoint_stores()
        comparisons = {}
        for node, (slot, store) in in_memory.items():
            expected = proven_stores[slot]
            # The other nodes may have replaced their votes in a lagging node's last slots with
            # checkpoints. Its own votes can confirm its store, but cannot refute it, because they
            # may not have been chosen.
            if expected is None and store == self._store_after(slot, self._accepted(node) | chosen):
                expected = store
            has_applied_slots = slot > 0
            if has_applied_slots:
                stores.setdefault(slot, store if expected is None else expected)
            checkpoint_slot = self._first_checkpoint_slot(node)
            if has_applied_slots or checkpoint_slot is not None:
                comparisons[node] = StoreComparison.of(slot, checkpoint_slot, expected, store)
        digests = {slot: sha256(value) for slot, value in sorted(chosen.items())}
        return Start(stores, chosen=digests, memories=comparisons, limits=self._limits)

    def _chosen_values(self) -> dict[int, str]:
        """Return, by slot, the values that a disk marks as chosen or that a majority accepted."""
        chosen: dict[int, str] = {}
        acceptors: defaultdict[_Proposal, set[str]] = defaultdict(set)
        for disk in self._disks:
            for slot, value in disk.marked_values.items():
                chosen.setdefault(slot, value)
            for proposal in disk.votes.values():
                acceptors[proposal].add(disk.node)
        # In the order of slots, because the values of one epoch determine the voters of the next.
        for proposal in sorted(acceptors):
            voters = self._voters_of(self._epochs.of(proposal.slot), chosen)
            if voters is not None and self._is_majority(acceptors[proposal], voters):
                chosen[proposal.slot] = proposal.value
        return chosen

    def _voters_of(self, epoch: int, chosen: Mapping[int, str]) -> _Voters | None:
        """Return the voters of an epoch, or ``None`` if they are unknown or disputed."""
        possible = self._possible_voters[epoch]
        if not possible:
            store = self._store_after(self._epochs.start_of(epoch), chosen)
            if store is not None:
                possible.add(tuple(Model.load(store).voters) or _AllMembers())
        return next(iter(possible)) if len(possible) == 1 else None

    def _is_majority(self, acceptors: set[str], voters: _Voters) -> bool:
        if isinstance(voters, _AllMembers):
            return 2 * len(acceptors) > self._member_count
        return 2 * len(acceptors.intersection(voters)) > len(voters)

    def _store_after(self, last_slot: int, values: Mapping[int, str]) -> str | None:
        """Run the values from the nearest checkpoint up to a slot, and return the model's store.

        Return ``None`` if a value is missing, or if the model cannot run it or reach that slot.
        """
        stores = self._checkpoint_stores()
        if earlier_slots := [slot for slot in stores if slot <= last_slot]:
            slot = max(earlier_slots)
            model = Model.load(stores[slot], self._limits)
        else:
            slot = self._epochs.start_of(0)
            model = Model(self._limits)
        while slot < last_slot:
            if self._epochs.is_last(slot):
                model.epoch = self._epochs.of(slot + 1)
            else:
                commands = json.loads(values[slot + 1]) if slot + 1 in values else None
                if commands is None or not all(map(can_run, commands)):
                    return None
                for command in commands:
                    model.run(command)
            # A slot that admits a disk or names the voters ends its epoch early.
            slot = max(slot + 1, self._epochs.start_of(model.epoch))
        return model.dump() if slot == last_slot else None

    def _checkpoint_stores(self) -> dict[int, str]:
        """Return the store of each checkpoint, by slot."""
        stores: dict[int, str] = {}
        for disk in self._disks:
            if disk.checkpoint is not None:
                stores.setdefault(disk.checkpoint.slot, disk.checkpoint.store)
        return stores

    def _accepted(self, node: str) -> dict[int, str]:
        """Return, by slot, the value that a node accepted last."""
        disks = [disk for disk in self._disks if disk.node == node]
        return {slot: vote.value for disk in disks for slot, vote in disk.votes.items()}

    def _first_checkpoint_slot(self, node: str) -> int | None:
        """Return the slot of the checkpoint in the first reading of a node's disk, if it had one.

        Only that reading is known to be older than the node's store in memory.
        """
        disk = next((disk for disk in self._disks if disk.node == node), None)
        return None if disk is None or disk.checkpoint is None else disk.checkpoint.slot
