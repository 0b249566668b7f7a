"""The rows of a message flow, and the rows about faults that both protocols share."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Final

from orchestrator.console.fault_phases import IS_DELAYED, IS_LEAKED, TRANSITIONS, fault_key
from orchestrator.console.fault_text import transition_text
from paxos.events import Event, event_id_of, narrate
from paxos.events.faults import DONE_OUTSIDE, OUTSIDE

CRASHES: Final = {"kill": "killed with SIGKILL", "stop": "stopped", "power_loss": "lost power"}
NEVER_REACHED: Final = "never reached {peers}"
REACHED_LATE: Final = "reached {peers} after the link returned"
LEAKED_TO: Final = "leaked through the cut to {peers}"


class Kind(Enum):
    """The kind of thing that a row describes."""

    STEP = auto()
    FAULT = auto()
    MESSAGE = auto()
    NOTE = auto()
    CHOSEN = auto()


@dataclass(eq=False, slots=True)
class Row:
    """One row of the flow.

    Attributes:
        hub: the sender of a request or the receiver of a reply; empty if the row is a sentence.
        peers: the nodes that ``hub`` sends to or receives from. If the row is a sentence, they are
            the nodes that the sentence is about.
        ballot: the ballot that the row belongs to. Shortening keeps every row without a ballot.
        fate: ``held``, ``lost`` or ``released``, if the row is only about such messages.
        remarks: what to print beside the row, each with the peers that it concerns.
        events: the IDs of the log events that the row shows.
        messages: the IDs of the ``*_sent`` events of the messages that the row shows.
        is_restart: whether the row is a node's restart, which no other row may be moved across.
        fault: the fault event or the transition that the row shows.
    """

    kind: Kind
    text: str
    instance: int | None = None
    hub: str = ""
    is_reply: bool = False
    ballot: str | None = None
    peers: set[str] = field(default_factory=set)
    fate: str = ""
    remarks: dict[str, set[str]] = field(default_factory=dict)
    events: set[str] = field(default_factory=set)
    messages: set[str] = field(default_factory=set)
    is_restart: bool = False
    fault: Event | None = None


def names(nodes: Collection[str]) -> str:
    """Return node names in order, separated by spaces."""
    return " ".join(sorted(nodes, key=lambda name: (len(name), name)))


def crossings(events: Iterable[Event]) -> dict[str, str]:
    """Return the remark on each message that was sent over a cut link and arrived, by its ID."""
    marked = (event for event in events if IS_DELAYED in event or IS_LEAKED in event)
    return {event["cause"]: LEAKED_TO if IS_LEAKED in event else REACHED_LATE for event in marked}


def fault_row[RowT: Row](row_type: type[RowT], event: Event) -> RowT:
    """Return the row of a fault, a repair, a transition or a failpoint."""
    if event["event"] == "fault_applied" and event["fault"] in CRASHES:
        origin = f" ({DONE_OUTSIDE})" if event["mechanism"] == OUTSIDE else ""
        text = CRASHES[event["fault"]] + origin
        return row_type(Kind.FAULT, text, peers=set(event["targets"]), fault=event)
    text = transition_text(event) if event["event"] in TRANSITIONS else narrate(event)
    return row_type(Kind.FAULT, text, fault=event if "fault" in event else None)


def with_brief_faults[RowT: Row](rows: Iterable[RowT]) -> list[RowT]:
    """Drop each transition during which nothing else is shown, and join equal crashes."""
    kept: list[RowT] = []
    # The faults whose change is shown as complete before the next row of the protocol.
    complete: set[str] = set()
    for row in reversed(list(rows)):
        if row.fault and row.fault["event"] in TRANSITIONS:
            if fault_key(row.fault) in complete:
                continue
        elif row.fault:
            complete.add(fault_key(row.fault))
            if row.peers and kept and kept[-1].text == row.text:
                row.peers |= kept[-1].peers
                row.events |= kept.pop().events
        elif row.is_restart:
            complete |= row.peers
        else:
            complete.clear()
        kept.append(row)
    return kept[::-1]


def unprinted[RowT: Row](
    rows: list[RowT], events: Iterable[Event], *, is_at_stop: bool
) -> list[RowT]:
    """Return the rows that no earlier stop has printed, up to the current stop or the end."""
    stops = {event_id_of(event) for event in events if event.get("stop")}
    parts: list[list[RowT]] = [[]]
    for row in rows:
        if row.events.isdisjoint(stops):
            parts[-1].append(row)
        else:
            parts.append([])
    return parts[-2] if is_at_stop else parts[-1]


def must_follow(row: Row, earlier: Row) -> bool:
    """Return whether a new row depends on an earlier one, so that it cannot be grouped above it."""
    if earlier.is_restart:
        return not earlier.peers.isdisjoint({row.hub, *row.peers})
    is_same_link = earlier.hub == row.hub and not earlier.peers.isdisjoint(row.peers)
    is_request = row.is_reply and not earlier.is_reply and earlier.ballot == row.ballot
    is_release = earlier.fate == "released" and earlier.text == row.text
    return is_same_link and earlier.instance == row.instance and (is_request or is_release)
