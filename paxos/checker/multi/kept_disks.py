"""The state that a run begins with, derived from the records on the nodes' disks.

The nodes' recovery is under test, so none of it is used here. The checker finds the chosen values
by itself, and its own model loads the checkpoints and runs the commands.
"""

import json
from collections import defaultdict
from collections.abc import Mapping
from typing import Any

from paxos.checker.multi.commands import can_run
from paxos.checker.multi.data import compact, sha256
from paxos.checker.multi.model import Model
from paxos.checker.multi.start import Start, StoreComparison
from paxos.events.multi.epochs import Epochs


class KeptDisks:
    """The checkpoints and the chosen values that the disks of a cluster have shown.

    Args:
        limits: the cluster's lowered limits, as in ``node_started``.
    """

    def __init__(self, member_count: int, limits: Mapping[str, int] | None = None) -> None:
        self._limits = dict(limits or {})
        self._epochs = Epochs.from_limits(self._limits)
        self._member_count = member_count
        self._checkpoints = {0: ""}
        self._marked: dict[int, str] = {}
        # By epoch, the lists of voters in its checkpoints. An empty list stands for all members.
        self._lists: defaultdict[int, set[tuple[str, ...]]] = defaultdict(set, {0: {()}})
        # By slot, ballot and value.
        self._acceptors: defaultdict[tuple[int, str, str], set[str]] = defaultdict(set)
        # By node: the value of its vote in each slot, and its checkpoint at the first reading.
        self._votes: defaultdict[str, dict[int, str]] = defaultdict(dict)
        self._checkpoint_slots: dict[str, int] = {}

    def add(self, node: str, disk: Mapping[str, Any]) -> None:
        """Take a reading of a disk, as ``python -m node read`` prints it."""
        checkpoint = disk["checkpoint"] or {"slot": 0}
        stored = disk["stored"]
        self._checkpoint_slots.setdefault(node, checkpoint["slot"])
        if checkpoint["slot"]:
            self._checkpoints.setdefault(checkpoint["slot"], compact(checkpoint["store"]))
            voters = tuple(checkpoint["store"].get("voters", ()))
            self._lists[self._epochs.of(checkpoint["slot"])].add(voters)
        votes = {record["slot"]: record for record in stored["accepted"]}
        for slot, vote in votes.items():
            self._votes[node][slot] = vote["value"]
            self._acceptors[slot, vote["ballot"], vote["value"]].add(node)
        learned = {record["slot"]: record for record in stored.get("learned", ())}
        for slot, proposal in (votes | learned).items():
            if checkpoint["slot"] < slot <= stored.get("chosen", 0):
                self._marked.setdefault(slot, proposal["value"])

    def _chosen_values(self) -> dict[int, str]:
        """Return the values that a disk marks as chosen, or that a majority of voters accepted."""
        chosen = dict(self._marked)
        for (slot, _, value), acceptors in sorted(self._acceptors.items()):
            lists = self._lists[epoch := self._epochs.of(slot)]
            if not lists and (store := self._store_after(self._epochs.start_of(epoch), chosen)):
                lists.add(tuple(Model.load(store).voters))
            # If the checkpoints of an epoch disagree, nothing shows which of them is right.
            if len(lists) == 1:
                (voters,) = lists
                count = len(acceptors.intersection(voters) if voters else acceptors)
                if 2 * count > (len(voters) or self._member_count):
                    chosen[slot] = value
        return chosen

    def start(self, in_memory: Mapping[str, tuple[int, str]]) -> Start:
        """Return the state before a run's log.

        Args:
            in_memory: each node's last applied slot and its store. They must have been read after
                the first reading of the node's disk, because a running node moves on.
        """
        values = self._chosen_values()
        slots = {slot for slot, _ in in_memory.values()}
        proven = {slot: self._store_after(slot, values) for slot in slots}
        stores = dict(self._checkpoints)
        memories = {}
        for node, (slot, store) in in_memory.items():
            expected = proven[slot]
            # The other votes for a lagging node's last slots may have given way to checkpoints.
            # Its own votes can confirm its store, but not refute it: they may not have been chosen.
            if not expected and store == self._store_after(slot, self._votes[node] | values):
                expected = store
            stores.setdefault(slot, expected or store)
            difference = None if expected is None else _difference(expected, store)
            if (checkpoint_slot := self._checkpoint_slots.get(node, 0)) or slot:
                memories[node] = StoreComparison(slot, checkpoint_slot, difference)
        del stores[0]
        chosen = {slot: sha256(value) for slot, value in sorted(values.items())}
        return Start(stores, chosen=chosen, memories=memories, limits=self._limits)

    def _store_after(self, last: int, values: Mapping[int, str]) -> str | None:
        """Run the slots from the nearest checkpoint to ``last``; ``None`` if one is unknown."""
        slot = max(saved for saved in self._checkpoints if saved <= last)
        model = Model.load(self._checkpoints[slot], self._limits)
        while slot < last:
            if self._epochs.is_last(slot):
                model.epoch = self._epochs.of(slot + 1)
            else:
                commands = json.loads(values.get(slot + 1, "null"))
                if commands is None or not all(map(can_run, commands)):
                    return None
                for command in commands:
                    model.run(command)
            # A slot that admits a disk or names the voters ends its epoch early.
            slot = max(slot + 1, self._epochs.start_of(model.epoch))
        return model.dump() if slot == last else None


def _difference(expected: str, actual: str) -> str:
    if actual == expected:
        return ""
    named = Model.load(expected).first_difference(Model.load(actual))
    return named or "the revision, the lease stamp or the list of voting disks"
