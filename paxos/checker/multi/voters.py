"""The voters of each epoch, derived from the chosen commands and never from a node's own list.

Every member votes in epoch 0. The slot that ends an epoch determines the voters of the next one.
The slots are checked in ascending order, so the checker has counted the old voters' votes for that
slot before it relies on the new list.

A full epoch passes its voters on. An epoch's voters are unknown if the log lacks the slot that
ended the previous epoch, or if that slot violates R5 or agreement, unless ``start.json`` gives
them. The next ``voters`` command makes them known again. If nothing in the log or in ``start.json``
shows a spare, all members count as the voters of each epoch that has a ``slot_opened`` or an
``epoch_started``.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import Final

from paxos.checker.multi.commands import can_run
from paxos.checker.multi.model import Model
from paxos.checker.multi.projection import Placed
from paxos.checker.multi.start import Start
from paxos.checker.multi.tally import Tally
from paxos.events import Event, event_id_of, show
from paxos.events.multi.epochs import Epochs
from paxos.events.multi.slots import slot_name

MAX_EPOCH_COUNT: Final = 100
"""How many of the latest epochs a verdict lists, and a part passes on."""

Nodes = tuple[str, ...]


class Voters:
    """A reader of the merged log that finds each epoch's voters, and checks the nodes' lists (L2).

    Attributes:
        disputed: the slots in which a node learned a value that may not be chosen.
    """

    def __init__(self, tally: Tally, members: Nodes, start: Start, epochs: Epochs) -> None:
        self._epochs = epochs
        self._tally = tally
        self._members = members
        self.disputed: set[int] = set()
        # The epochs whose previous epoch ended in a disputed slot.
        self._doubted = {epoch for epoch, names in start.voters.items() if not names}
        self._derived = set(self._doubted)
        # By epoch and list of voters: the first event of each node and type that claims that list.
        self._claims: defaultdict[tuple[int, Nodes], dict[tuple[str, str], Placed]] = defaultdict(
            dict
        )
        self._unchanged_until = 0
        stored: defaultdict[int, set[Nodes]] = defaultdict(set)
        for slot, store in start.stores.items():
            model = Model.load(store)
            stored[model.epoch].add(self._listed(model.voters))
            if epochs.is_last(slot):
                stored[epochs.of(slot + 1)].add(self._listed(model.voters))
            # A store keeps its list for good, so one without a list has never seen a change.
            if not model.voters:
                self._unchanged_until = max(self._unchanged_until, model.epoch)
        # If the stores of an epoch disagree, nothing shows which of them is right.
        self._known = {
            epoch: lists.pop() if len(lists) == 1 else () for epoch, lists in stored.items()
        }
        self._known |= {
            epoch: self._listed(names) if names else () for epoch, names in start.voters.items()
        }
        self._known[0] = members

    def _listed(self, names: Sequence[str]) -> Nodes:
        """Return the members that a list names. An empty list stands for all."""
        return tuple(node for node in self._members if node in names) if names else self._members

    def add(self, placed: Placed) -> None:
        """Take the next event."""
        event = placed[1]
        if event["event"] in {"epoch_started", "slot_opened"}:
            claim = self._epochs.of(event["slot"]), self._listed(event.get("voters", ()))
            self._claims[claim].setdefault((event["node"], event["event"]), placed)

    def add_applied(self, slot: int, commands: Sequence[Event], model: Model | None) -> None:
        """Take the next applied slot, with the model if that has just run the slot."""
        epoch = self._epochs.of(slot)
        if model is None:
            # A change of voters depends only on the epoch, so a gap before it does not matter.
            # But an ``admit`` may have ended the epoch first, and that depends on the store.
            if any(command["op"] == "admit" for command in commands):
                return
            model = Model()
            model.epoch = epoch
            model.voters = list(self.of(epoch))
            for command in commands:
                if command["op"] == "voters" and can_run(command):
                    model.run(command)
            if not model.voters:
                return
        # A full epoch passes its voters on.
        following = max(model.epoch, self._epochs.of(slot + 1))
        is_first = following > epoch and following not in self._derived
        if is_first and slot in self.disputed:
            self._doubted.add(following)
        elif is_first:
            self._derived.add(following)
            self._known[following] = self._listed(model.voters)

    @property
    def has_changed(self) -> bool:
        """Whether anything shows or claims that some member has been a spare."""
        lists = {*self._known.values(), *(nodes for _, nodes in self._claims)}
        return lists != {self._members}

    def of(self, epoch: int) -> Nodes:
        """Return an epoch's voters, or none if the log does not show them."""
        if epoch in self._known:
            return self._known[epoch]
        # A log without any trace of a spare is checked like that of a release without spares.
        is_plain = (epoch, self._members) in self._claims and not self.has_changed
        return self._members if is_plain or epoch < self._unchanged_until else ()

    def by_epoch(self) -> dict[int, Nodes]:
        """Return the known voters of the latest epochs, or nothing if all members always voted."""
        known = [(epoch, nodes) for epoch, nodes in sorted(self._known.items()) if nodes]
        return dict(known[-MAX_EPOCH_COUNT:]) if self.has_changed else {}

    def for_next_part(self) -> dict[int, Nodes]:
        """Return ``by_epoch``, plus an empty list for each epoch whose voters are in doubt.

        Otherwise the next part would take those voters from a store that ran the disputed slot.
        """
        doubted: dict[int, Nodes] = dict.fromkeys(sorted(self._doubted)[-MAX_EPOCH_COUNT:], ())
        return doubted | self.by_epoch() if self.has_changed else {}

    def check_claims(self) -> None:
        """Report the nodes that used a wrong list. Call this after all other rules."""
        violated_epochs = {
            self._epochs.of(violation.instance) for violation in self._tally.violations
        }
        for (epoch, claimed), claims in self._claims.items():
            voters = self._known.get(epoch)
            if not voters or claimed == voters:
                continue
            # A leader's wrong list is reported only if no vote or quorum shows the same mistake.
            events = {"epoch_started"}
            if epoch not in violated_epochs:
                events.add("slot_opened")
            for placed in (placed for placed in claims.values() if placed[1]["event"] in events):
                event = placed[1]
                is_start = event["event"] == "epoch_started"
                deed = (
                    f"started epoch {epoch}"
                    if is_start
                    else f"opened slot {slot_name(event['slot'])}"
                )
                sentence = (
                    f"{event['node']} {deed} with the voters {_text(claimed)} ({event_id_of(event)}), "
                    f"but that epoch's voters are {_text(voters)}"
                )
                self._tally.broken("L2", "voters", placed, sentence)


def _text(nodes: Iterable[str]) -> str:
    """Format some nodes for a sentence."""
    return show("acceptors", list(nodes))
