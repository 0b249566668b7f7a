"""Correction of clock skew between the writers of a log.

A writer is a node or the orchestrator. An event is identified by its index in the log, ``at``.
Each writer has its own clock, which may be ahead or behind, and may be reset during a run.
Uncorrected, a message could appear to arrive before it was sent, or a run could appear minutes
longer or shorter than it was.

References between events bound the skew: a message arrives no earlier than it was sent, and the
orchestrator reads no event before it is written. If the timestamps violate these bounds, each
affected clock is shifted by the smallest constant that satisfies the bounds. Other times are
unchanged.

The JavaScript port is ``web/log/clocks.js``; change both together.
"""

import math
from array import array
from typing import Any, Final

_TOLERANCE_NS: Final = 20e6
"""The skew that is tolerated without correction.

The orchestrator may take an event's timestamp this long before it notes which node events it has
read. A smaller difference is not treated as a clock reset.
"""
_MAX_START_DELAY_NS: Final = 10e9
"""The longest time between a node's reply and the start of the run that waited for it."""
_USUAL_START_DELAY_NS: Final = 1e9
"""The usual upper bound for the time between a node's reply and the start of the run."""
_MAX_CLOCKS: Final = 32
"""The maximum number of clocks. A clock that is reset counts as a new one from then on."""


class Clocks:
    """An incremental estimate of the skew between the writers' clocks.

    Args:
        lines: the columns of the table of events.
    """

    def __init__(self, lines: dict[str, array[Any]]) -> None:
        self._ms = lines["ms"]
        self._node = lines["node"]
        # For each node, ``_clocks_of_node`` lists its clocks as pairs (first event, clock), and ``_last``
        # holds its last event.
        self._clocks_of_node: dict[int, list[tuple[int, int]]] = {}
        self._last: dict[int, int] = {}
        self._previous_event: int | None = None
        # ``_max_lead[a][b]`` is the most that clock b can be ahead of clock a, according to the
        # timestamps so far.
        self._max_lead: list[list[float]] = []
        self._orchestrator_clocks: list[int] = []
        self._needs_correction = False

    def add(self, at: int, node: int, *, is_lab: bool) -> None:
        """Add the next event, whose timestamp is already in its column."""
        last = self._last.get(node)
        self._previous_event = last
        self._last[node] = at
        if last is None:
            self._clocks_of_node[node] = []
            self._add_clock(node, at)
            if is_lab:
                self._orchestrator_clocks.append(self._clock_of(at))
        elif self._ms[at] < self._ms[last] and self._gap_ns(last, at) < -_TOLERANCE_NS:
            self._record_reset(node, last, at)

    def tie(self, earlier: int, later: int, *, is_read: bool = False) -> None:
        """Record that the event ``earlier`` preceded ``later``, the event just added.

        Args:
            is_read: the only evidence is that the orchestrator had read ``earlier`` by then.
        """
        gap_ns = self._gap_ns(earlier, later)
        if is_read and -_TOLERANCE_NS < gap_ns < 0:
            gap_ns = 0.0
        first, second = self._clock_of(earlier), self._clock_of(later)
        if first == second or gap_ns >= self._max_lead[first][second]:
            return
        shortfall_ns = -(self._max_lead[second][first] + gap_ns)
        # Two steadily running clocks cannot produce these times, so one of the clocks was reset.
        if shortfall_ns > 0 and (
            shortfall_ns < _TOLERANCE_NS or not self._find_reset(earlier, later, shortfall_ns)
        ):
            return
        self._tighten_bound(self._clock_of(earlier), self._clock_of(later), gap_ns)

    def begin(self, reply: int, begin: int) -> None:
        """Record that the run began at the event ``begin``, just after a node's ``reply``.

        No message has constrained the node's clock yet, so it may be far behind.
        """
        gap_ns = self._gap_ns(begin, reply)
        lab = self._clock_of(begin)
        node = self._clock_of(reply)
        if (
            gap_ns < -_MAX_START_DELAY_NS
            and self._max_lead[node][lab] + gap_ns + _USUAL_START_DELAY_NS >= 0
        ):
            self._tighten_bound(lab, node, gap_ns + _USUAL_START_DELAY_NS)

    def settle(self) -> None:
        """Write the corrected times into the column. Call this after the last event."""
        if not self._needs_correction:
            return
        shifts = self._shifts()
        # The first event stays at time zero.
        begin = shifts[self._clock_of(0)]
        for index in range(len(self._ms)):
            shift_ns = shifts[self._clock_of(index)] - begin
            if shift_ns != 0:
                self._ms[index] = (_nanoseconds(self._ms[index]) + shift_ns) / 1e6

    def _gap_ns(self, first: int, second: int) -> float:
        return _nanoseconds(self._ms[second]) - _nanoseconds(self._ms[first])

    def _clock_of(self, at: int) -> int:
        node_clocks = self._clocks_of_node[self._node[at]]
        index = len(node_clocks) - 1
        while node_clocks[index][0] > at:
            index -= 1
        return node_clocks[index][1]

    def _add_clock(self, node: int, begin: int) -> None:
        clock = len(self._max_lead)
        for row in self._max_lead:
            row.append(math.inf)
        self._max_lead.append([*[math.inf] * clock, 0.0])
        self._clocks_of_node[node].append((begin, clock))

    def _record_reset(self, node: int, last: int, begin: int) -> bool:
        """Record a clock reset between two events of a node.

        Return ``False``, and record nothing, if there are already ``_MAX_CLOCKS`` clocks.
        """
        if len(self._max_lead) >= _MAX_CLOCKS:
            return False
        before = self._clock_of(last)
        self._add_clock(node, begin)
        clock = self._clock_of(begin)
        if before in self._orchestrator_clocks:
            self._orchestrator_clocks.append(clock)
        self._tighten_bound(before, clock, self._gap_ns(last, begin))
        return True

    def _find_reset(self, earlier: int, later: int, shortfall_ns: float) -> bool:
        """Find which clock was reset.

        If the writer of the earlier event shows a time jump of at least ``shortfall_ns``, its clock
        was set forward. Otherwise the clock of the writer of the later event, ``later``, was set
        back.
        """
        node = self._node[earlier]
        begin = self._clocks_of_node[node][-1][0]
        following = earlier
        for index in range(earlier - 1, begin - 1, -1):
            if len(self._max_lead) >= _MAX_CLOCKS:
                break
            if self._node[index] != node:
                continue
            if self._gap_ns(index, following) >= shortfall_ns:
                return self._record_reset(node, index, following)
            following = index
        return self._previous_event is not None and self._record_reset(
            self._node[later], self._previous_event, later
        )

    def _tighten_bound(self, clock: int, other: int, gap_ns: float) -> None:
        self._needs_correction = self._needs_correction or gap_ns < 0
        onward = self._max_lead[other]
        for row in self._max_lead:
            lead_via_clock = row[clock] + gap_ns
            if lead_via_clock < row[other]:
                row[:] = [
                    min(max_lead, lead_via_clock + onward_lead)
                    for max_lead, onward_lead in zip(row, onward, strict=True)
                ]

    def _shifts(self) -> list[float]:
        """Return the shift for each clock.

        Where possible the shift is zero, or equal to that of another clock.
        """
        max_lead = self._max_lead
        shifts = [0.0] * len(max_lead)
        placed: list[int] = []
        # Nodes go first, because messages constrain clocks more than the orchestrator's reads.
        nodes = [clock for clock in range(len(max_lead)) if clock not in self._orchestrator_clocks]
        for clock in [*nodes, *self._orchestrator_clocks]:
            lowest = max(
                (shifts[other] - max_lead[other][clock] for other in placed), default=-math.inf
            )
            highest = min(
                (shifts[other] + max_lead[clock][other] for other in placed), default=math.inf
            )
            preferred = [
                shift
                for shift in (0.0, *(shifts[other] for other in placed))
                if lowest <= shift <= highest
            ]
            shifts[clock] = preferred[0] if preferred else (lowest if lowest > 0 else highest)
            placed.append(clock)
        return shifts


def _nanoseconds(ms: float) -> float:
    return float(math.floor(ms * 1e6 + 0.5))
