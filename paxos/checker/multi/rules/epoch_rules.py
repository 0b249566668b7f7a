"""The part of L1 that is about epochs: a node stays in its epoch, until that epoch has ended.

An epoch ends with a command that changes the configuration, or else with its last slot.
"""

from collections import defaultdict
from typing import Final

from paxos.checker.history import value_key
from paxos.checker.multi.commands import RECONFIGURATIONS
from paxos.checker.multi.model import Model
from paxos.checker.multi.projection import Placed
from paxos.checker.multi.tally import Tally
from paxos.events import Event, event_id_of
from paxos.events.multi.epochs import Epochs
from paxos.events.multi.slots import slot_name

_ACTIONS: Final = {
    "multi_accept_sent": "sent an Accept for",
    "multi_accepted_sent": "voted in",
    "slot_applied": "applied",
}


class EpochRules:
    """The checks of the slots that a node uses, and of the moment at which it starts an epoch."""

    def __init__(self, tally: Tally, epochs: Epochs) -> None:
        self._tally = tally
        self._epochs = epochs
        # By slot: each ``epoch_started`` that needs a command in that slot, and the ``slot_applied``.
        self._early_ends: defaultdict[int, list[tuple[Placed, Event]]] = defaultdict(list)

    def add(self, placed: Placed, position: Event) -> None:
        """Take the next event, with the event that brought its process to its current slot."""
        event = placed[1]
        if event["event"] in _ACTIONS:
            self._check_slot(placed, position)
        elif (
            event["event"] == "epoch_started"
            and not self._epochs.is_last(position["slot"])
            and self._tally.is_complete_until(event)
        ):
            if position["event"] == "slot_applied":
                self._early_ends[position["slot"]].append((placed, position))
            else:
                self._report_early_end(placed, position)

    def check_end(self, opened: Event, model: Model | None) -> None:
        """Report the nodes that left their epoch after a slot whose commands did not end it.

        Args:
            opened: the event that lists the commands of the applied value.
            model: the model, if it has just run these commands.
        """
        slot = opened["slot"]
        if model is None:
            may_end = any(command["op"] in RECONFIGURATIONS for command in opened["commands"])
        else:
            may_end = model.epoch > self._epochs.of(slot)
        for placed, applied in self._early_ends.pop(slot, ()):
            if not may_end and value_key(applied["value"]) == value_key(opened["value"]):
                self._report_early_end(placed, applied)

    def _check_slot(self, placed: Placed, position: Event) -> None:
        event = placed[1]
        slot = event["slot"]
        epoch = self._epochs.of(position["slot"])
        # A message of an earlier epoch is no violation: it may have waited for its link.
        if self._epochs.of(slot) > epoch and self._tally.is_complete_until(event):
            last = self._epochs.start_of(epoch + 1) - 1
            sentence = (
                f"{event['node']} {_ACTIONS[event['event']]} slot {slot_name(slot)} "
                f"({event_id_of(event)}), but it was in epoch {epoch} ({event_id_of(position)}), "
                f"whose last slot is {slot_name(last)}"
            )
            self._tally.broken("L1", "outside its epoch", placed, sentence, position)

    def _report_early_end(self, placed: Placed, position: Event) -> None:
        event = placed[1]
        sentence = (
            f"{event['node']} started epoch {event['epoch']} ({event_id_of(event)}) after slot "
            f"{slot_name(position['slot'])} ({event_id_of(position)}), but that is not an epoch's "
            "last slot, and no command in it ended the epoch"
        )
        self._tally.broken("L1", "early end", placed, sentence, position, slot=position["slot"])
