"""The projection of a Multi-Paxos log onto single-decree events, slot by slot.

A slot is an instance of single-decree Paxos whose value is a batch of commands, so the rules for
single-decree Paxos apply to its projection unchanged. A projected event keeps the ID of the real
event that it comes from. The happened-before relation and the gaps of the real log therefore
apply to projected events too, and the description of a violation cites real events.

A spare, or a disk that does not vote in the slot's epoch, counts as a non-voting node.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any

from paxos.checker.history import order_of
from paxos.checker.multi.kinds import NO_PROMISE, PHASE_1, PHASE_2, WHOLE_DISK
from paxos.checker.multi.log_facts import LogFacts, Process, process_of
from paxos.events import Event

Placed = tuple[int, Event]
"""An event's index in the merged log, and the event."""


@dataclass(slots=True)
class Slot:
    """The projection of one slot.

    Attributes:
        events: single-decree events in merged order. Each also has ``place``, the index of its
            real event. A ``value_learned`` keeps ``learned_from``, and has no acceptors if the
            log does not show who counted its quorum.
        began_earlier: whether some of the slot's events are from before the log began.
        opened: the real ``slot_opened`` events.
        replayed: the real ``slot_learned`` events that list the commands read from a disk.
        counted: the real ``slot_learned`` events of the leaders that counted a quorum themselves.
        proposed: maps each ballot at which a value was proposed to that value.
    """

    number: int
    events: list[Event] = field(default_factory=list)
    began_earlier: bool = False
    opened: list[Event] = field(default_factory=list)
    replayed: list[Event] = field(default_factory=list)
    counted: list[Event] = field(default_factory=list)
    proposed: dict[str, Any] = field(default_factory=dict)


@dataclass(slots=True)
class _Disk:
    """The state of one disk, as far as the log has shown it.

    Attributes:
        record: the event that shows the current promise, which holds for all slots.
        is_known: whether an event has listed the disk's whole content.
        slots: maps each slot to the last promise and accepted pair in its projected disk events.
    """

    record: Placed | None = None
    is_known: bool = False
    slots: dict[int, tuple[str, Event | None]] = field(default_factory=dict)


def slots_named(event: Event) -> list[int]:
    """Return the slots in which an event proposes, votes, reports or learns."""
    event_type = event["event"]
    if event_type in WHOLE_DISK:
        return [pair["slot"] for pair in event["accepted"]]
    if event_type in PHASE_1:
        return [event["slot"], *(pair["slot"] for pair in event.get("accepted", ()))]
    is_named = event_type in PHASE_2 or event_type in {
        "multi_persisted",
        "slot_opened",
        "slot_learned",
    }
    return [event["slot"]] if is_named else []


def project(events: Sequence[Placed], numbers: Iterable[int], log_facts: LogFacts) -> list[Slot]:
    """Return the projections of some slots, in ascending order.

    Args:
        events: events in merged order. They must include the events of these slots, all events
            of phase 1, all that list a disk's whole content, and all that change a promise.
    """
    return _Projection(sorted(numbers), log_facts).run(events)


def _pair(listed: Event | None) -> Event | None:
    return listed and {"ballot": listed["ballot"], "value": listed["value"]}


class _Projection:
    def __init__(self, numbers: list[int], log_facts: LogFacts) -> None:
        self._numbers = numbers
        self._slots = {number: Slot(number) for number in numbers}
        self._log_facts = log_facts
        self._disks: defaultdict[tuple[str, str | None], _Disk] = defaultdict(_Disk)
        self._voted: defaultdict[str, set[int]] = defaultdict(set)
        # By node, slot and ballot: the value of the last Accept that the node received.
        self._requested: dict[tuple[str, int, str], Any] = {}
        # By process and slot: the ballot and the acceptors that justify what it has learned.
        self._quorums: dict[tuple[Process, int], tuple[str, list[str]]] = {}
        # The same by node and slot, for a process that learns from its disk what an earlier one knew.
        self._last_quorums: dict[tuple[str, int], tuple[str, list[str]]] = {}

    def run(self, events: Sequence[Placed]) -> list[Slot]:
        for _, event in events:
            if "accepted" in event or event["event"] == "multi_accepted_sent":
                self._voted[event["node"]].update(self._slots.keys() & slots_named(event))
        handlers: dict[str, Callable[[int, Event], None]] = {
            **dict.fromkeys(PHASE_1, self._on_phase_1),
            **dict.fromkeys(PHASE_2, self._on_phase_2),
            "multi_persisted": self._on_persisted,
            "checkpoint_persisted": self._on_checkpoint,
            "multi_recovered": self._on_recovered,
            "slot_opened": self._on_opened,
            "slot_learned": self._on_learned,
        }
        for place, event in events:
            if (handler := handlers.get(event["event"])) is not None:
                handler(place, event)
        for slot in self._slots.values():
            slot.began_earlier |= not slot.proposed.keys() <= {e["ballot"] for e in slot.opened}
            slot.began_earlier &= self._log_facts.has_past
        return list(self._slots.values())

    def _emit(self, place: int, event: Event, number: int, event_type: str, fields: Event) -> None:
        """Add an event to a slot, with the header and the place of the real event ``event``."""
        slot = self._slots[number]
        fields.update(
            node=event["node"],
            incarnation=event["incarnation"],
            seq=event["seq"],
            at_ns=event["at_ns"],
            event=event_type,
            instance=number,
            place=place,
        )
        slot.events.append(fields)
        if pair := fields.get("accepted"):
            slot.proposed.setdefault(pair["ballot"], pair["value"])
        if self._log_facts.has_past and (
            cause := fields.get("cause") or fields.get("learned_from")
        ):
            slot.began_earlier |= self._log_facts.is_before_log(cause)

    def _disk(self, event: Event) -> _Disk:
        return self._disks[event["node"], self._log_facts.disk_of(process_of(event))]

    # --- messages -----------------------------------------------------------------------

    def _on_phase_1(self, place: int, log_event: Event) -> None:
        event = log_event["event"].removeprefix("multi_")
        reports = {pair["slot"]: _pair(pair) for pair in log_event.get("accepted", ())}
        for number in self._covered(log_event, reports):
            fields = _message_fields(log_event)
            if "accepted" in log_event:
                fields["accepted"] = reports.get(number)
            if event == "promise_sent":
                self._show_promise_on_disk(place, log_event, number)
                self._expect_on_disk(log_event, number, reports.get(number))
            self._emit(place, log_event, number, event, fields)

    def _covered(self, event: Event, reported: Iterable[int]) -> list[int]:
        """Return the slots in which a Prepare or a Promise matters.

        The message applies to the slot that it names and to all higher slots of the same epoch.
        But it can affect only the slots in which its ballot, or a lower ballot, proposed a value.
        If its ballot never reached phase 2, it affects only the named slot and the slots in which
        the acceptor voted. Leaving out the other slots keeps the projection small when an
        isolated node starts many elections.
        """
        first = event["slot"]
        epochs = self._log_facts.epochs
        epoch = epochs.of(first)
        ballot = epoch, event["ballot"]
        last: int = max(first, self._log_facts.last_slots[ballot], *reported)
        last = min(last, event.get("last", last), epochs.start_of(epoch + 1) - 1)
        numbers = self._numbers[
            bisect_left(self._numbers, first) : bisect_right(self._numbers, last)
        ]
        if ballot in self._log_facts.proposing:
            return numbers
        is_acceptor = event["event"] in {"multi_prepare_received", "multi_promise_sent"}
        voted = self._voted[event["node"]] if is_acceptor else ()
        return [number for number in numbers if number == first or number in voted]

    def _on_phase_2(self, place: int, log_event: Event) -> None:
        number = log_event["slot"]
        ballot = log_event["ballot"]
        if (slot := self._slots.get(number)) is None:
            return
        event = log_event["event"].removeprefix("multi_")
        fields = _message_fields(log_event)
        if "value" in log_event:
            fields["value"] = log_event["value"]
            slot.proposed.setdefault(ballot, log_event["value"])
            if event == "accept_received":
                self._requested[log_event["node"], number, ballot] = log_event["value"]
        elif "promised" in log_event:
            fields["promised"] = log_event["promised"]
            if event == "nack_sent":
                is_accept = (log_event["node"], number, ballot) in self._requested
                fields["request"] = "accept" if is_accept else "prepare"
        else:
            # An Accepted does not repeat the value of the Accept that it answers.
            acceptor = log_event["source" if "source" in log_event else "node"]
            value = self._requested.get((acceptor, number, ballot), slot.proposed.get(ballot))
            if value is None:
                slot.began_earlier = True
                return
            fields["value"] = value
            if event == "accepted_sent":
                self._expect_on_disk(log_event, number, _pair(fields))
        self._emit(place, log_event, number, event, fields)

    # --- disks --------------------------------------------------------------------------

    def _on_persisted(self, place: int, event: Event) -> None:
        disk = self._disk(event)
        number = event["slot"]
        accepted = event["accepted"]
        if disk.record is None or disk.record[1]["promised"] != event["promised"]:
            disk.record = place, event
        if number in self._slots and accepted and accepted != disk.slots.get(number, (0, 0))[1]:
            self._store(place, event, number, accepted, "state_persisted")

    def _on_checkpoint(self, place: int, event: Event) -> None:
        for pair in event["accepted"]:
            if pair["slot"] in self._slots:
                self._expect_on_disk(event, pair["slot"], _pair(pair))
        disk = self._disk(event)
        disk.record = (place, event)
        disk.is_known = True

    def _on_recovered(self, place: int, event: Event) -> None:
        disk = self._disk(event)
        pairs = {v["slot"]: _pair(v) for v in event["accepted"] if v["slot"] in self._slots}
        for number, pair in pairs.items():
            self._expect_on_disk(event, number, pair)
        disk.record = (place, event)
        disk.is_known = True
        for number in disk.slots.keys() | pairs.keys():
            # A node no longer votes in the slots of its checkpoint, so it may forget those votes.
            if number > event["slot"]:
                self._store(place, event, number, pairs.get(number), "state_recovered")

    def _store(
        self, place: int, event: Event, number: int, accepted: Event | None, event_type: str
    ) -> None:
        """Add a disk event to a slot, with its pair and the highest promise that concerns it."""
        slots = self._disk(event).slots
        promised = slots.get(number, (NO_PROMISE,))[0]
        if accepted is not None:
            promised = max(promised, accepted["ballot"], key=order_of)
        promised = min(promised, event["promised"], key=order_of)
        slots[number] = promised, accepted
        self._emit(place, event, number, event_type, _disk_fields(event_type, promised, accepted))

    def _show_promise_on_disk(self, place: int, promise: Event, number: int) -> None:
        """Add the disk record behind a Promise to a slot. The node wrote one for all slots."""
        disk = self._disk(promise)
        ballot = promise["ballot"]
        promised, accepted = disk.slots.get(number, (NO_PROMISE, None))
        if order_of(promised) >= order_of(ballot):
            return
        if disk.record is None:
            if process_of(promise) not in self._log_facts.joined_late:
                return
            # The record is from before the log began.
            self._slots[number].began_earlier = True
            record = place, promise
        elif order_of(disk.record[1]["promised"]) >= order_of(ballot):
            record = disk.record
        else:
            return
        disk.slots[number] = ballot, accepted
        event = "state_persisted"
        self._emit(*record, number, event, _disk_fields(event, ballot, accepted))

    def _expect_on_disk(self, event: Event, number: int, pair: Event | None) -> None:
        """Mark a slot as ``began_earlier`` if the node may have stored the pair before the log."""
        disk = self._disk(event)
        if pair and not disk.is_known and pair != disk.slots.get(number, (0, 0))[1]:
            self._slots[number].began_earlier = True

    # --- proposing and learning ---------------------------------------------------------

    def _on_opened(self, place: int, event: Event) -> None:
        if (slot := self._slots.get(event["slot"])) is None:
            return
        slot.opened.append(event)
        # A reported value is not a new request: validity traces it to its first proposal.
        if event["origin"] != "reported":
            fields = {"request": event["seq"], "value": event["value"], "timeout_ms": 0}
            self._emit(place, event, slot.number, "propose_received", fields)
        elif all(earlier["value"] != event["value"] for earlier in slot.opened[:-1]):
            slot.began_earlier = True

    def _on_learned(self, place: int, event: Event) -> None:
        if (slot := self._slots.get(event["slot"])) is None:
            return
        if "commands" in event:
            slot.replayed.append(event)
        fields = {"value": event["value"]}
        quorum = None
        if "ballot" in event and "acceptors" in event:
            quorum = event["ballot"], event["acceptors"]
            slot.counted.append(event)
            slot.proposed.setdefault(event["ballot"], event["value"])
        elif "learned_from" in event:
            fields["learned_from"] = event["learned_from"]
            sender, incarnation, _ = event["learned_from"].split("/")
            quorum = self._quorums.get(((sender, int(incarnation)), slot.number))
        elif "from_disk" in event:
            quorum = self._last_quorums.get((event["node"], slot.number))
        if quorum is None:
            slot.began_earlier = True
        else:
            self._quorums[process_of(event), slot.number] = quorum
            self._last_quorums[event["node"], slot.number] = quorum
        fields["ballot"], fields["acceptors"] = quorum or (NO_PROMISE, [])
        self._emit(place, event, slot.number, "value_learned", fields)


def _message_fields(event: Event) -> Event:
    if "to" in event:
        return {"to": event["to"], "ballot": event["ballot"]}
    fields = {"source": event["source"], "ballot": event["ballot"]}
    for name in ("cause", "ignored"):
        if name in event:
            fields[name] = event[name]
    return fields


def _disk_fields(event: str, promised: str, accepted: Event | None) -> Event:
    fields: Event = {"promised": promised, "accepted": accepted}
    if event == "state_recovered":
        return fields | {"round": -1, "learned": None}
    return fields | {"record": "acceptor", "number": 1}
