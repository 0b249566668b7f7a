"""The checks of one node across slots: it applies them in order (L1) and recovers state (R6)."""

from math import inf

from paxos.checker.history import order_of
from paxos.checker.multi.carried import CarriedState
from paxos.checker.multi.kinds import NO_PROMISE
from paxos.checker.multi.log_facts import LogFacts, Process, process_of
from paxos.checker.multi.projection import Placed
from paxos.checker.multi.rules.epoch_rules import EpochRules
from paxos.checker.multi.tally import Tally
from paxos.events import Event, event_id_of
from paxos.events.multi.slots import slot_name


class NodeRules:
    """A reader of the merged log that knows how far each process has applied the slots."""

    def __init__(
        self, tally: Tally, facts: LogFacts, carried: CarriedState, epoch_rules: EpochRules
    ) -> None:
        self._epochs = facts.epochs
        self._epoch_rules = epoch_rules
        self._tally = tally
        self._joined_late = facts.joined_late
        # For each process that is older than the log: the first slot that it reached in the log.
        self._first_slots = {row[:2]: row[2] for row in carried.first_slots}
        self._disks: dict[Process, object] = {}
        # The event that brought each process to its current slot.
        self._positions: dict[Process, Event] = {}
        # By node and disk: the last checkpoint, and the record of the highest promise.
        self._checkpoints: dict[tuple[str, object], Event] = {}
        self._promises: dict[tuple[str, object], Event] = {}

    def add(self, placed: Placed) -> None:
        """Take the next event."""
        event = placed[1]
        if (position := self._positions.get(process_of(event))) is not None:
            self._epoch_rules.add(placed, position)
        match event["event"]:
            case "slot_applied" | "snapshot_installed" | "epoch_started":
                self._advance(placed)
            case "multi_persisted":
                self._note_promise(event)
            case "commands_answered":
                self._expect_position(placed, "L3", "answered commands")
            case "checkpoint_persisted":
                self._expect_position(placed, "L2", "wrote a checkpoint")
                self._note_promise(event)
                self._checkpoints[self._disk(event)] = event
            case "node_started":
                self._disks[process_of(event)] = event.get("disk", "")
            case "multi_recovered":
                self._check_recovery(placed)
                self._positions[process_of(event)] = event
            case _:
                pass

    def slot_of(self, event: Event) -> int | None:
        """Return the slot that the writer of the latest event has reached, if the log shows it."""
        position = self._positions.get(process_of(event))
        return None if position is None else position["slot"]

    def shows_arrival_at(self, process: Process, slot: int) -> bool:
        """Return whether the log began before a process reached a slot."""
        return process not in self._joined_late or self._first_slots.get(process, inf) <= slot

    def carry(self, carried: CarriedState) -> CarriedState:
        """Add this reader's state to what the next part gets."""
        return carried._replace(
            first_slots=[(*process, slot) for process, slot in self._first_slots.items()]
        )

    def is_latest(self, process: Process) -> bool:
        """Return whether the log has no later process of the same node."""
        return not any(other[0] == process[0] and other > process for other in self._positions)

    def held_slots(self) -> set[int]:
        """Return the slots whose stores the nodes now have in memory or on disk."""
        positions = (event for process, event in self._positions.items() if self.is_latest(process))
        return {event["slot"] for event in (*positions, *self._checkpoints.values())}

    def _disk(self, event: Event) -> tuple[str, object]:
        # A disk whose name the log does not show is not compared with any other.
        return event["node"], self._disks.get(process_of(event), event["incarnation"])

    def _advance(self, placed: Placed) -> None:
        event = placed[1]
        tally = self._tally
        before = self._positions.get(process_of(event))
        self._positions[process_of(event)] = event
        tally.checked["L1"] += 1
        if before is None:
            if process_of(event) in self._joined_late:
                # A jump does not show which slots the process had already reached.
                is_jump = event["event"] != "slot_applied"
                self._first_slots.setdefault(process_of(event), event["slot"] + is_jump)
            return
        slot = event["slot"]
        event_type = event["event"]
        if slot < before["slot"] or (slot == before["slot"] and event_type != "snapshot_installed"):
            case = "went back"
        elif (
            event_type == "slot_applied"
            and slot > before["slot"] + 1
            and tally.is_complete_until(event)
        ):
            case = "skipped a slot"
        elif event_type == "epoch_started" and slot != self._epochs.start_of(event["epoch"]):
            case = "started an epoch in the wrong slot"
        else:
            return
        action = {
            "slot_applied": f"applied slot {slot_name(slot)}",
            "snapshot_installed": f"installed a snapshot of slot {slot_name(slot)}",
        }.get(event_type, f"moved to slot {slot_name(slot)}")
        sentence = (
            f"{event['node']} {case}: it had reached slot {slot_name(before['slot'])} ({event_id_of(before)}), "
            f"then {action} ({event_id_of(event)})"
        )
        tally.broken("L1", case, placed, sentence, before)

    def _expect_position(self, placed: Placed, rule: str, action: str) -> None:
        event = placed[1]
        before = self._positions.get(process_of(event))
        if before and event["slot"] > before["slot"] and self._tally.is_complete_until(event):
            sentence = (
                f"{event['node']} {action} as of slot {slot_name(event['slot'])} ({event_id_of(event)}), but it had "
                f"only reached slot {slot_name(before['slot'])} ({event_id_of(before)})"
            )
            self._tally.broken(rule, "ahead", placed, sentence, before)

    def _note_promise(self, event: Event) -> None:
        disk = self._disk(event)
        highest = self._promises.get(disk)
        if highest is None or order_of(event["promised"]) > order_of(highest["promised"]):
            self._promises[disk] = event

    def _check_recovery(self, placed: Placed) -> None:
        event = placed[1]
        disk = self._disk(event)
        subject = f"{event['node']} recovered"
        promise = self._promises.pop(disk, event)
        checkpoint = self._checkpoints.get(disk, event)
        self._tally.checked["R6"] += 1
        if order_of(event["promised"]) < order_of(promise["promised"]):
            ballot = event["promised"]
            recovered = "no promise" if ballot == NO_PROMISE else f"the promise {ballot}"
            sentence = (
                f"{subject} {recovered} ({event_id_of(event)}), but its disk had "
                f"held the promise {promise['promised']} ({event_id_of(promise)})"
            )
            self._tally.broken("R6", "promise", placed, sentence, promise, slot=event["slot"] + 1)
        if event["slot"] < checkpoint["slot"]:
            sentence = (
                f"{subject} the store of slot {slot_name(event['slot'])} ({event_id_of(event)}), but its disk had "
                f"held a checkpoint of slot {slot_name(checkpoint['slot'])} ({event_id_of(checkpoint)})"
            )
            self._tally.broken(
                "R6", "checkpoint", placed, sentence, checkpoint, slot=checkpoint["slot"]
            )
        self._promises[disk] = event
        self._checkpoints[disk] = event
