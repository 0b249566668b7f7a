"""The rows of a message flow, rearranged so that each message is where it arrives.

The terminal groups equal messages, and lists a request where it was sent. An arrow in a sequence
diagram has no duration, so that would make a late request look punctual. Here each arrival is a row
of its own, and all rows are in the order of the log. A message that does not arrive gets no arrow.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import accumulate, groupby
from operator import attrgetter
from typing import Final

from orchestrator.console.fault_phases import IS_DELAYED, IS_LEAKED, TRANSITIONS
from orchestrator.console.fault_text import delay_text
from orchestrator.console.rows import Kind, Row
from orchestrator.console.slides.requests import REQUESTS, message_kind, requests_of
from paxos.events import Event, event_id_of
from paxos.events.class_errors import is_class_error

type MessageText = Callable[[Event, str], str | None]
"""Returns the text of a message, given an event and the message's kind, or ``None`` to hide it."""

_REPLIES: Final = frozenset({"promise", "accepted", "nack", "route"})
_TURNING_POINTS: Final = frozenset(
    {"step_started", "fault_applied", "fault_undone", "propose_invoked", "command_invoked"}
)
_FATES: Final = {"message_held": "held for {peers}", "message_dropped": "lost for {peers}"}
_MISSING: Final = "does not reach {peers}"
_LATE: Final = "reaches {peers} later"
_SENT_EARLIER: Final = "sent earlier"


class Sentence(Row):
    """A note whose text already names its subject. Its ``peers`` only say where it is drawn."""


@dataclass(frozen=True, slots=True)
class _Message:
    """What a message has in common with its repetitions."""

    source: str
    to: str
    instance: int | None
    text: str | None


@dataclass(frozen=True, slots=True)
class _Placed:
    """A row, with the index of the log event at which it is drawn."""

    position: float
    row: Row


class Arrivals:
    """The rows of a sequence diagram.

    Args:
        rows: the terminal's rows. They select the messages, and provide the notes.
        events: the events of the shown instances, as :class:`..fault_phases.FaultPhases` arranges
            them.
        is_manual: whether steps of the scenario delivered the messages. If so, none is left out.
    """

    def __init__(
        self, rows: Sequence[Row], events: Sequence[Event], text_of: MessageText, *, is_manual: bool
    ) -> None:
        self._rows = rows
        self._events = events
        self._text_of = text_of
        self._is_manual = is_manual
        self._positions = {
            event_id_of(event): position
            for position, event in enumerate(events)
            if event["event"] not in TRANSITIONS
        }
        self._requests = requests_of(events)
        self._turns = list(accumulate(event["event"] in _TURNING_POINTS for event in events))
        self._fates = {e.get("message"): _FATES[e["event"]] for e in events if e["event"] in _FATES}
        # A node does not log the receipt of the message on which a user's class failed.
        self._failed_nodes = {event["node"] for event in events if is_class_error(event)}
        self._first_arrivals: dict[str, int] = {}
        self._last_arrivals: dict[_Message, int] = {}
        for position, event in enumerate(events):
            if event["event"].endswith("_received"):
                for part in (event, *event.get("commands", ())):
                    self._first_arrivals.setdefault(part.get("cause", ""), position)
            if message_kind(event, "_received"):
                self._last_arrivals[self._message(event)] = position

    def rows(self) -> list[Row]:
        """Return the rows from top to bottom. A row with a ``hub`` is one arrow."""
        arrows = dict(self._arrows())
        self._copy_remarks(arrows)
        placed = [
            *(_Placed(position, row) for position, row in arrows.items()),
            *self._other_rows(),
            *self._departures(),
        ]
        rows = [entry.row for entry in sorted(placed, key=attrgetter("position"))]
        return _joined(_by_instance(rows))

    def _event(self, event_id: str) -> Event:
        return self._events[self._positions[event_id]]

    def _message(self, event: Event) -> _Message:
        if kind := message_kind(event, "_sent"):
            source, to = event["node"], event["to"]
        else:
            kind = message_kind(event, "_received") or ""
            source, to = event["source"], event["node"]
        return _Message(source, to, event.get("instance"), self._text_of(event, kind))

    def _sent(self, row: Row) -> list[Event]:
        known = row.messages & self._positions.keys()
        return [self._event(name) for name in sorted(known, key=self._positions.__getitem__)]

    def _is_late(self, sent_id: str, position: int) -> bool:
        """Return whether a message was held, or a caption, fault or client request overtook it."""
        sent_at = self._positions.get(sent_id, position)
        return sent_id in self._fates or self._turns[sent_at] != self._turns[position]

    def _is_outdated(self, arrival: Event, last_request: Event | None) -> bool:
        """Return whether a reply's sender got a request meanwhile that the reply may contradict."""
        kind = message_kind(arrival, "_received")
        sent_at = self._positions.get(arrival.get("cause", ""))
        if last_request is None or sent_at is None or kind not in _REPLIES:
            return False
        is_later = self._positions[event_id_of(last_request)] > sent_at
        return is_later and (kind == "promise" or last_request["ballot"] != arrival.get("ballot"))

    def _arrows(self) -> Iterator[tuple[int, Row]]:
        """Yield the arrow of each arrival that is shown, with its position."""
        listed_events = {name for row in self._rows for name in row.events}
        listed_ids = {name for row in self._rows for name in row.messages}
        listed = {self._message(sent) for row in self._rows for sent in self._sent(row)}
        outcomes: set[tuple[_Message, str]] = set()
        last_requests: dict[tuple[str, int | None], Event] = {}
        for position, event in enumerate(self._events):
            if not (kind := message_kind(event, "_received")):
                continue
            name = event_id_of(event)
            cause = event.get("cause", "")
            message = self._message(event)
            is_shown = self._is_manual or name in listed_events
            is_shown |= cause in listed_ids and kind not in _REPLIES
            remarks = []
            if request := self._requests.get(name):
                # The terminal hides a request that is sent again, but its outcome may be new.
                is_shown |= message in listed and (message, request.remark) not in outcomes
                outcomes.add((message, request.remark))
                last_requests[message.to, message.instance] = event
                remarks.append(request.remark)
            elif "ignored" in event and kind != "nack":
                remarks.append("ignored")
            if not is_shown or message.text is None:
                continue
            last_request = last_requests.get((message.source, message.instance))
            if IS_DELAYED in event or IS_LEAKED in event:
                remarks.insert(0, delay_text(event))
            elif self._is_late(cause, position) or self._is_outdated(event, last_request):
                remarks.insert(0, _SENT_EARLIER)
            is_reply = kind in _REPLIES
            hub, peer = (message.to, message.source) if is_reply else (message.source, message.to)
            row = Row(Kind.MESSAGE, message.text, message.instance, hub, is_reply, peers={peer})
            row.remarks = {remark: set() for remark in remarks}
            row.messages = {cause} if cause in self._positions else set()
            yield position, row

    def _copy_remarks(self, arrows: dict[int, Row]) -> None:
        """Move each remark about a whole group, such as a quorum, to the arrow that completes it."""
        for row in self._rows:
            if row.fate or not row.messages:
                continue
            own = sorted(self._positions[name] for name in row.events)
            arrived = [position for position in own if position in arrows] or sorted(
                {self._first_arrivals.get(name, -1) for name in row.messages} & arrows.keys()
            )
            # In Multi-Paxos, a group may have further replies after its quorum.
            decisions = (p for p in own if "acceptors" in self._events[p])
            decided_at = next(decisions, len(self._events))
            for position in [position for position in arrived if position <= decided_at][-1:]:
                arrows[position].kind = row.kind
                arrows[position].remarks |= {r: set() for r, of in row.remarks.items() if not of}

    def _other_rows(self) -> Iterator[_Placed]:
        """Yield the notes, and the messages from and to the client."""
        transitions = {
            (event["event"], event_id_of(event)): position
            for position, event in enumerate(self._events)
            if event["event"] in TRANSITIONS
        }
        previous: float = -1
        is_after_fault = False
        for row in self._rows:
            positions = sorted(self._positions[name] for name in row.events)
            if row.fault and row.fault["event"] in TRANSITIONS:
                positions = [transitions[row.fault["event"], event_id_of(row.fault)]]
            is_failed_call = any(self._events[p]["event"] == "command_completed" for p in positions)
            if row.hub and "client" not in {row.hub, *row.peers}:
                pass
            elif not positions or (is_failed_call and is_after_fault and positions[0] < previous):
                # A client notices a crash before the orchestrator logs it.
                note = _over_subject(row, self._events[positions[0]]) if positions else row
                yield _Placed(previous + 0.5, note)
                continue
            elif row.hub == "client":
                yield self._client_request(row, positions[0])
            elif row.hub:
                yield _Placed(positions[0], row)
            elif row.peers:
                yield from self._notes_by_node(row, positions)
            elif not self._has_arrow(positions[0]):
                yield _Placed(positions[0], _over_subject(row, self._events[positions[0]]))
            previous = max(positions, default=previous)
            is_after_fault = row.kind is Kind.FAULT

    def _has_arrow(self, position: int) -> bool:
        """Return whether an event is a request whose arrow says all that a note would."""
        event = self._events[position]
        return event_id_of(event) in self._requests and "ignored" not in event

    def _client_request(self, row: Row, position: int) -> _Placed:
        event = self._events[position]
        if not event["event"].endswith("_invoked") or row.peers <= self._failed_nodes:
            return _Placed(position, row)
        if (arrival := self._first_arrivals.get(event_id_of(event))) is not None:
            return _Placed(arrival, row)
        note = Row(Kind.NOTE, f"sends {row.text}", row.instance, peers={"client"})
        note.remarks = row.remarks | {_MISSING: row.peers}
        return _Placed(position, note)

    def _notes_by_node(self, row: Row, positions: Sequence[int]) -> Iterator[_Placed]:
        """Split a note about several nodes, because other rows may lie between their events."""
        for position in positions:
            event = self._events[position]
            if not self._has_arrow(position):
                nodes = row.peers.intersection(event.get("targets", [event["node"]]))
                yield _Placed(position, replace(row, peers=nodes or set(row.peers)))

    def _departures(self) -> Iterator[_Placed]:
        """Yield a note where a message is sent that is lost, held or overtaken."""
        seen: set[str] = set()
        for row in self._rows:
            notes: dict[str, _Placed] = {}
            for sent in self._sent(row):
                name = event_id_of(sent)
                if name not in seen and (remark := self._delay_of(sent)):
                    text = f"sends {self._message(sent).text}"
                    note = Row(Kind.NOTE, text, row.instance, peers={sent["node"]})
                    note = notes.setdefault(sent["node"], _Placed(self._positions[name], note)).row
                    note.remarks.setdefault(remark, set()).add(sent["to"])
                    note.messages.add(name)
                seen.add(name)
            yield from notes.values()

    def _delay_of(self, sent: Event) -> str | None:
        """Return the remark on a message that does not arrive at once."""
        name = event_id_of(sent)
        if name in self._fates:
            return self._fates[name]
        if (arrival := self._first_arrivals.get(name)) is not None:
            is_request = message_kind(sent, "_sent") in REQUESTS
            return _LATE if is_request and self._is_late(name, arrival) else None
        if self._last_arrivals.get(self._message(sent), -1) > self._positions[name]:
            return None  # A repetition arrives, or the receiver does not log causes.
        return None if sent["to"] in self._failed_nodes else _MISSING


def _over_subject(row: Row, event: Event) -> Row:
    """Place a sentence over the node or the client that its event is about, if there is one."""
    if event["event"].endswith("_completed"):
        subjects = ["client"]
    elif event["node"] == "orchestrator":
        subjects = event.get("targets") or ([event["of"]] if "of" in event else [])
    else:
        subjects = [event["node"]]
    if row.kind in {Kind.STEP, Kind.CHOSEN} or len(subjects) != 1:
        return row
    return Sentence(row.kind, row.text, row.instance, peers=set(subjects))


def _by_instance(rows: Sequence[Row]) -> Iterator[Row]:
    """List the instances one by one between two captions or faults, since they are independent."""
    for is_fixed, part in groupby(rows, lambda row: row.instance is None or row.is_restart):
        group = list(part)
        yield from group if is_fixed else sorted(group, key=attrgetter("instance"))


def _joined(rows: Iterator[Row]) -> list[Row]:
    """Join consecutive notes that say the same about different nodes."""
    likeness = attrgetter("text", "instance", "remarks", "hub")
    kept: list[Row] = []
    for row in rows:
        is_about_nodes = row.peers and not row.hub and not isinstance(row, Sentence)
        is_like_last = kept and likeness(row) == likeness(kept[-1])
        if is_about_nodes and is_like_last and row.peers.isdisjoint(kept[-1].peers):
            peers = kept[-1].peers | row.peers
            kept[-1] = replace(row, peers=peers, messages=kept[-1].messages | row.messages)
        else:
            kept.append(row)
    return kept
