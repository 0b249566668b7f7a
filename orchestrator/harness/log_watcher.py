"""Collects the events of one run as they arrive, so that steps can search and wait for them.

An event's position in its node's log is ``(incarnation, seq)``. The incarnation counts the node's
starts, and ``seq`` counts the events since that start. ``LAB`` is the node name in the
orchestrator's own events.
"""

import threading
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from orchestrator.backends.base import Sink
from orchestrator.results.journal import NODE as LAB
from orchestrator.results.journal import Journal
from orchestrator.results.streaming.moving_cut import At
from paxos.events import Event, ends_together, event_id_of, node_key
from paxos.events.class_errors import is_class_error
from paxos.scenario import IndexedEvents

_POLL_INTERVAL_S: Final = 0.25


@dataclass(slots=True)
class Start:
    """The position in a node's log at which a run starts."""

    incarnation: int
    seq: int


class ClassErrors:
    """The latest error in a user's role classes that stopped each node. Any thread may use it."""

    def __init__(self) -> None:
        self._reasons: dict[str, str] = {}
        self._has_error = threading.Event()

    def note(self, event: Event) -> None:
        """Remember the error that an event reports, if any."""
        if is_class_error(event):
            self._reasons[event["node"]] = event["reason"]
            self._has_error.set()

    def wait(self, limit_s: float) -> None:
        """Wait for the first error. A call to a node can fail before its last event arrives."""
        self._has_error.wait(limit_s)

    def describe(self) -> str:
        """Return each distinct error with the nodes that it stopped, or "" if there is none."""
        reasons = self._reasons.copy()
        stopped: dict[str, list[str]] = {}
        for node in sorted(reasons, key=node_key):
            stopped.setdefault(reasons[node], []).append(node)
        return "; ".join(
            f"{', '.join(nodes)} stopped because of {reason}" for reason, nodes in stopped.items()
        )


class Watch:
    """Receives the events of all nodes and of the orchestrator, from any thread.

    In an orchestrator event's ``behind`` field, it records the last event that has arrived from
    each node. Timestamps cannot order these events, because each node has its own clock.

    Args:
        instances: maps each instance's name in the scenario to its number. The numbers may be
            placeholders until the run starts.
        sink: also receives every event of the run, for printing.
        index: the empty index for the events, if the default one does not fit.
        keeps_all: if false, :meth:`of_node` has only a node's last event, until :meth:`keep_all`.
        on_early_events: also receives the events that arrive before :meth:`begin`.
        admit: is asked about each later event, and drops it by returning false.

    Attributes:
        lock: held while events are added, and so during all of these callbacks. It is reentrant.
    """

    def __init__(
        self,
        instances: Mapping[str, int],
        sink: Sink | None = None,
        *,
        index: IndexedEvents | None = None,
        keeps_all: bool = True,
        on_early_events: Sink = lambda _events: None,
        admit: Callable[[Event], bool] | None = None,
    ) -> None:
        self.events = IndexedEvents(instances) if index is None else index
        self.lock = threading.RLock()
        self.class_errors = ClassErrors()
        self._by_node: dict[str, list[Event]] = {}
        self._starts: dict[str, Start] = {}
        self._events_before_begin: list[Event] = []
        self._begun = False
        self._sink = sink
        self._keeps_all = keeps_all
        self._on_early_events = on_early_events
        self._admit = admit
        self._changed = threading.Condition(self.lock)

    def put(self, events: list[Event]) -> None:
        """Add events. Each node's events must arrive in order; duplicates are dropped."""
        with self._changed:
            if not self._begun:
                self._add_before_begin(events)
            else:
                self._add(events)
            self._changed.notify_all()

    def begin(self, starts: Mapping[str, Start]) -> None:
        """Set where the run starts in each node's log. Earlier events are dropped."""
        with self._changed:
            self.events.update_instances()
            self._starts = dict(starts)
            self._begun = True
            self._add(self._events_before_begin)
            self._events_before_begin = []

    def add_node(self, node: str, start: Start) -> None:
        """Set where the run starts in the log of a node that joins after :meth:`begin`."""
        with self._changed:
            self._starts[node] = start

    def wait_for[Result](
        self, find: Callable[[IndexedEvents], Result | None], limit_s: float
    ) -> Result | None:
        """Call ``find`` on the run's events until it finds something or the time is up."""
        deadline = time.monotonic() + limit_s
        with self._changed:
            while True:
                result = find(self.events)
                left_s = deadline - time.monotonic()
                if result is not None or left_s <= 0:
                    return result
                self._changed.wait(min(left_s, _POLL_INTERVAL_S))

    def wait_until_at(self, node: str, incarnation: int, seq: int, limit_s: float) -> bool:
        """Wait for a node's events up to ``(incarnation, seq)``; return whether they arrived."""

        def has_reached(_events: IndexedEvents) -> bool | None:
            node_events = self._by_node.get(node)
            position = (
                (node_events[-1]["incarnation"], node_events[-1]["seq"]) if node_events else (0, 0)
            )
            return True if position >= (incarnation, seq) else None

        return self.wait_for(has_reached, limit_s) is not None

    def await_ends(self, ends: Mapping[str, At], timeout_s: float) -> bool:
        """Wait for each node's events up to its end. Give up if none arrives for ``timeout_s``."""

        def await_end(node: str, end: At) -> bool:
            while (before := self.positions()[node]) < end:
                self.wait_until_at(node, *end, timeout_s)
                if self.positions()[node] == before:
                    return False
            return True

        return all(await_end(node, end) for node, end in ends.items())

    def await_consistent_cut(
        self,
        ends: Mapping[str, At],
        events: Callable[[], Mapping[str, Sequence[Event]]],
        timeout_s: float,
    ) -> dict[str, At]:
        """Move the nodes' ends forward until they include the cause of every event up to them.

        The cluster may still be busy, with another client's request or a proposer's retry. One
        node's events may then include the receipt of a message that was sent after the sender's
        end. That send has already been logged, so wait for it. If it does not arrive, the returned
        ends still include it, so that the checker sees the gap.

        Args:
            events: returns each node's events that may have a cause after the ends.
        """
        while True:
            with self._changed:
                later = ends_together(events(), ends)
            moved = {node: end for node, end in later.items() if end != ends[node]}
            if not moved or not self.await_ends(moved, timeout_s):
                return later
            ends = later

    def events_up_to(self, node: str, start: Start, limit_s: float) -> list[Event]:
        """Wait for a node's event at ``start``, and return that incarnation's events up to there.

        This works only before :meth:`begin` is called.
        """

        def find(_events: IndexedEvents) -> list[Event] | None:
            process = node, start.incarnation
            node_events = [
                event
                for event in self._events_before_begin
                if (event["node"], event["incarnation"]) == process
            ]
            has_arrived = node_events and node_events[-1]["seq"] >= start.seq
            return (
                [event for event in node_events if event["seq"] <= start.seq]
                if has_arrived
                else None
            )

        return self.wait_for(find, limit_s) or []

    def of_node(self, node: str) -> list[Event]:
        """Return one node's events so far."""
        with self._changed:
            return list(self._by_node.get(node, ()))

    def nodes(self) -> list[str]:
        """Return the nodes that have logged events in this run."""
        with self._changed:
            return sorted(self._by_node)

    def positions(self) -> dict[str, At]:
        """Return the position of each node's last event that has arrived."""
        with self._changed:
            before = {node: (pos.incarnation, pos.seq - 1) for node, pos in self._starts.items()}
            return before | {
                node: (node_events[-1]["incarnation"], node_events[-1]["seq"])
                for node, node_events in self._by_node.items()
                if node != LAB
            }

    def keep_all(self, read: Callable[[], Iterable[Event]]) -> None:
        """Load the events so far with ``read``, and keep all later ones in memory too."""
        with self._changed:
            loaded: dict[str, list[Event]] = {}
            for event in read():
                loaded.setdefault(event["node"], []).append(event)
            self._by_node |= loaded
            self._keeps_all = True

    def _add_before_begin(self, events: list[Event]) -> None:
        self._on_early_events(events)
        for event in events:
            if event["event"] == "node_started":
                # A node on a restored disk repeats incarnations. Its earlier events with those
                # numbers would look like events of the run.
                self._events_before_begin = [
                    old for old in self._events_before_begin if not repeats_incarnation(event, old)
                ]
            self._events_before_begin.append(event)

    def _add(self, events: list[Event]) -> None:
        new_events = []
        for event in events:
            if self._admit is not None and not self._admit(event):
                continue
            node = event["node"]
            position = (event["incarnation"], event["seq"])
            start = self._starts.get(node)
            if start is not None and position < (start.incarnation, start.seq):
                continue
            if start is None and node != LAB:
                continue
            node_events = self._by_node.setdefault(node, [])
            if node_events and position <= (node_events[-1]["incarnation"], node_events[-1]["seq"]):
                continue
            if node == LAB and "behind" in event:
                event["behind"] = self._last_of_nodes()
            node_events.append(event)
            new_events.append(event)
            self.class_errors.note(event)
        if new_events:
            self.events.extend(new_events)
            if self._sink is not None:
                self._sink(new_events)
        if not self._keeps_all:
            for node_events in self._by_node.values():
                del node_events[:-1]

    def _last_of_nodes(self) -> list[str]:
        nodes = sorted((node for node in self._by_node if node != LAB), key=node_key)
        return [event_id_of(self._by_node[node][-1]) for node in nodes]


def repeats_incarnation(event: Event, earlier: Event) -> bool:
    """Return whether ``event`` is a new start of a node, with no higher number than ``earlier``.

    The timestamps distinguish such a start from an event that was only delivered twice.
    """
    return bool(
        event["event"] == "node_started"
        and event["node"] == earlier["node"]
        and event["incarnation"] <= earlier["incarnation"]
        and event["at_ns"] > earlier["at_ns"]
    )


def write_log_lost(journal: Journal, watch: Watch, node: str, reason: str) -> Event:
    """Log that a node may have logged more than the events that have arrived."""
    node_events = watch.of_node(node)
    return journal.write(
        "log_lost",
        of=node,
        last_read=event_id_of(node_events[-1]) if node_events else None,
        reason=reason,
    )
