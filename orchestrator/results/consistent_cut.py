"""The largest consistent cut of a log that is still being written.

Each node's events arrive by a separate route, so at any moment the log may contain an effect
without its cause. A consistent cut contains the dependencies of each of its events. The cut is a
state in which the cluster could have stopped. If only the cut is checked, an event that has not
arrived yet cannot cause a false report of a violation.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from orchestrator.results.journal import NODE as LAB
from paxos.events import Line

LAB_LATE_NS: Final = 1_000_000_000
"""How long after an orchestrator event all earlier node events are assumed to have arrived."""

At = tuple[int, int]


class ConsistentCut:
    """The largest consistent cut, updated as events arrive.

    Args:
        members: the nodes that will send events, even if none has arrived yet.
    """

    def __init__(self, members: Iterable[str] = ()) -> None:
        self._members = tuple(members)
        self._own: dict[str, list[Line]] = {}
        # The arrival time of each orchestrator event.
        self._came_ns: list[int] = []
        self._taken: dict[str, int] = {}
        self._first: dict[str, At] = {}
        self._last: dict[str, At] = {}
        self.count = 0

    def add(self, lines: Iterable[Line], now_ns: int = 0) -> None:
        """Add events. Each writer's events must be in order.

        Args:
            now_ns: the arrival time, on the same clock as in :meth:`advance`.
        """
        for line in lines:
            self._own.setdefault(line["node"], []).append(line)
            self._first.setdefault(line["node"], _at(line))
            if line["node"] == LAB:
                self._came_ns.append(now_ns)

    def advance(self, now_ns: int, starts: Mapping[str, At] | None = None) -> list[Line]:
        """Extend the cut as far as possible, and return its events, grouped by writer.

        Args:
            now_ns: the time on a monotonic clock. The orchestrator's events arrive without
                delay, so they are held for a second until the nodes' events have caught up.
            starts: where the run begins in each member's log. The default is the member's first
                event that has arrived. An event does not wait for a cause that precedes the start.
        """
        # A member's first events may be late too. Until they arrive, assume that the member's log
        # starts at 0.
        begins = {**dict.fromkeys(self._members, (0, 0)), **self._first, **(starts or {})}
        moved = True
        while moved:
            moved = False
            for node, found in self._own.items():
                first = place = self._taken.get(node, 0)
                while (
                    place < len(found)
                    and (node != LAB or self._came_ns[place] <= now_ns - LAB_LATE_NS)
                    and _has_dependencies(found[place], self._last, begins)
                ):
                    self._last[node] = _at(found[place])
                    place += 1
                self._taken[node] = place
                self.count += place - first
                moved = moved or place > first
        return [line for node, found in self._own.items() for line in found[: self._taken[node]]]


class _MovingCut(ConsistentCut):
    """A consistent cut that forgets each event after it has returned it."""

    def take(self, now_ns: int, starts: Mapping[str, At]) -> list[Line]:
        """Extend the cut as :meth:`advance` does, and return only the events that are new in it."""
        lines = self.advance(now_ns, starts)
        del self._came_ns[: self._taken.get(LAB, 0)]
        for node, found in self._own.items():
            del found[: self._taken.pop(node)]
        return lines

    def rest(self) -> list[Line]:
        """Return the events that are not in the cut yet."""
        return [line for found in self._own.values() for line in found]


def _has_dependencies(line: Line, last: Mapping[str, At], begins: Mapping[str, At]) -> bool:
    for name in (line.get("cause"), line.get("message")):
        if name is None:
            continue
        node, incarnation, seq = name.split("/")
        at = (int(incarnation), int(seq))
        # Do not wait for a cause outside the run: one that precedes the run's start, or that comes
        # from an external client.
        held = node != line["node"] and (node == LAB or node in begins)
        if held and at >= begins.get(node, at) and last.get(node, (0, 0)) < at:
            return False
    return True


def pieces_of(lines: Sequence[Line]) -> dict[str, list[dict[str, int | None]]]:
    """Return the range of each node's log that the events cover, as ``pieces`` of ``run.json``.

    A node's current incarnation counts as complete up to its last event, unless the
    orchestrator saw it exit. In that case the checker requires evidence of its final state.
    """
    pieces: dict[str, list[dict[str, int | None]]] = {}
    for line in lines:
        node = line["node"]
        if node == LAB:
            continue
        found = pieces.setdefault(node, [])
        if not found or found[-1]["incarnation"] != line["incarnation"]:
            if found:
                found[-1]["last"] = None
            first = 1 if found else line["seq"]
            found.append({"incarnation": line["incarnation"], "first": first, "last": None})
        found[-1]["last"] = line["seq"]
    exits = Counter(line["of"] for line in lines if line["event"] == "node_exited")
    for node, count in exits.items():
        if node in pieces and count >= len(pieces[node]):
            pieces[node][-1]["last"] = None
    return pieces


def _at(line: Line) -> At:
    return line["incarnation"], line["seq"]
