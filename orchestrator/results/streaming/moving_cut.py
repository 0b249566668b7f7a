"""The largest consistent cut of a log that is still being written, computed in bounded memory.

Each node's events arrive by a separate route, so at any moment the log may contain an effect
without its cause. A consistent cut contains the dependencies of each of its events. The cut is a
state in which the cluster could have stopped. If only the cut is checked, an event that has not
arrived yet cannot cause a false report of a violation.
"""

from collections.abc import Iterable, Mapping
from typing import Final

from orchestrator.results.journal import NODE as LAB
from paxos.events import Event

LAB_LATE_NS: Final = 1_000_000_000
"""How long after an orchestrator event all earlier node events are assumed to have arrived."""
At = tuple[int, int]


class MovingCut:
    """The largest consistent cut, which forgets each event after it has returned it.

    Args:
        members: the nodes that will send events, even if none has arrived yet.
    """

    def __init__(self, members: Iterable[str] = ()) -> None:
        self._members = tuple(members)
        self._pending: dict[str, list[Event]] = {}
        # The arrival time of each orchestrator event.
        self._arrival_ns: list[int] = []
        # For each pending event, the number of events that arrived before it.
        self._cursors: dict[str, list[int]] = {}
        self._arrived_count = 0
        self._first: dict[str, At] = {}
        self._last: dict[str, At] = {}

    @property
    def prefix_count(self) -> int:
        """The number of events that arrived before the first one that is not in the cut yet."""
        waiting = (cursors[0] for cursors in self._cursors.values() if cursors)
        return min(waiting, default=self._arrived_count)

    def skip(self) -> None:
        """Count the arrival of an event that is in an earlier cut."""
        self._arrived_count += 1

    def add(self, events: Iterable[Event], now_ns: int = 0) -> None:
        """Add events. Each writer's events must be in order.

        Args:
            now_ns: the arrival time, on the same clock as in :meth:`take`.
        """
        for event in events:
            self._pending.setdefault(event["node"], []).append(event)
            self._cursors.setdefault(event["node"], []).append(self._arrived_count)
            self._arrived_count += 1
            self._first.setdefault(event["node"], _at(event))
            if event["node"] == LAB:
                self._arrival_ns.append(now_ns)

    def take(self, now_ns: int, starts: Mapping[str, At] | None = None) -> list[Event]:
        """Extend the cut as far as possible, and return its new events, grouped by writer.

        Args:
            now_ns: the time on a monotonic clock. The orchestrator's events arrive without
                delay, so they are held for a second until the nodes' events have caught up.
            starts: where the run begins in each member's log. The default is the member's first
                event that has arrived. An event does not wait for a cause that precedes the start.
        """
        # A member's first events may be late too. Until they arrive, assume that the member's log
        # starts at 0.
        begins = {**dict.fromkeys(self._members, (0, 0)), **self._first, **(starts or {})}
        taken = dict.fromkeys(self._pending, 0)
        moved = True
        while moved:
            moved = False
            for node, pending in self._pending.items():
                first = taken[node]
                index = first
                while (
                    index < len(pending)
                    and (node != LAB or self._arrival_ns[index] <= now_ns - LAB_LATE_NS)
                    and _has_dependencies(pending[index], self._last, begins)
                ):
                    self._last[node] = _at(pending[index])
                    index += 1
                taken[node] = index
                moved = moved or index > first
        events = [
            event
            for node, writer_events in self._pending.items()
            for event in writer_events[: taken[node]]
        ]
        del self._arrival_ns[: taken.get(LAB, 0)]
        for node, pending in self._pending.items():
            del pending[: taken[node]]
            del self._cursors[node][: taken[node]]
        return events

    def rest(self) -> list[Event]:
        """Return the events that are not in the cut yet."""
        return [event for pending in self._pending.values() for event in pending]


def _has_dependencies(event: Event, last: Mapping[str, At], begins: Mapping[str, At]) -> bool:
    for name in (event.get("cause"), event.get("message")):
        if name is None:
            continue
        node, incarnation, seq = name.split("/")
        position = (int(incarnation), int(seq))
        # Do not wait for a cause outside the run: one that precedes the run's start, or that comes
        # from an external client.
        is_other_writer = node != event["node"] and (node == LAB or node in begins)
        if (
            is_other_writer
            and position >= begins.get(node, position)
            and last.get(node, (0, 0)) < position
        ):
            return False
    return True


def _at(event: Event) -> At:
    return event["incarnation"], event["seq"]
