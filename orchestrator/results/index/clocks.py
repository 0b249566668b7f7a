"""When lines were written, by one clock.

Each writer has its own, which may be ahead of others or behind, and may be set
anew: then a message would arrive before it was sent, and a run would take
minutes more or less than it did.

What one line says of another tells how far two clocks can be apart: a message
arrives no sooner than it was sent, and the lab reads no line before it is
written. Where the times of a log are at odds with that, clocks are moved, each as
a whole and no further than it takes; all other times stay as they are.

The twin of ``web/log/clocks.js``: change them together.
"""

import math
from array import array
from typing import Any, Final

_SLIGHT_NS: Final = 20e6
"""The lab may note its time so long before it looks what it has read; and nobody sets a
clock by less."""
_BEGIN_MOST_NS: Final = 10e9
"""The lab begins a run when each node has answered it, which never takes so long."""
_BEGIN_NS: Final = 1e9
"""And mostly less than that."""
_MOST_CLOCKS: Final = 32
"""Whose clock is set has another one from then on. A log with more is beyond help."""


class Clocks:
    """Learns from lines, one after another, how their writers' clocks differ.

    Args:
        lines: the columns of the table of lines.
    """

    def __init__(self, lines: "dict[str, array[Any]]") -> None:
        self._ms = lines["ms"]
        self._node = lines["node"]
        # Per node: from which line on it had which clock, and its last line.
        self._had: dict[int, list[tuple[int, int]]] = {}
        self._last: dict[int, int] = {}
        self._before: int | None = None
        # What one clock can be ahead of another, at most, if their lines' times are to fit.
        self._room: list[list[float]] = []
        self._of_lab: list[int] = []
        self._is_off = False

    def add(self, at: int, node: int, *, is_lab: bool) -> None:
        """Take the next line; its own time stands in its column."""
        last = self._before = self._last.get(node)
        self._last[node] = at
        if last is None:
            self._had[node] = []
            self._begin(node, at)
            if is_lab:
                self._of_lab.append(self._clock_of(at))
        elif self._ms[at] < self._ms[last] and self._apart(last, at) < -_SLIGHT_NS:
            self._set(node, last, at)

    def tie(self, one: int, other: int, *, is_read: bool = False) -> None:
        """The line ``one`` came before ``other``, which was just taken.

        Args:
            is_read: whether all that is known is that the lab had read it by then.
        """
        apart = self._apart(one, other)
        if is_read and -_SLIGHT_NS < apart < 0:
            apart = 0.0
        first, second = self._clock_of(one), self._clock_of(other)
        if first == second or apart >= self._room[first][second]:
            return
        missing = -(self._room[second][first] + apart)
        # No two clocks that only go on can have written that: one was set.
        if missing > 0 and (missing < _SLIGHT_NS or not self._find_set(one, other, missing)):
            return
        self._narrow(self._clock_of(one), self._clock_of(other), apart)

    def begin(self, one: int, begin: int) -> None:
        """A run began, in the newest line, just after ``one``, which the lab had asked for.

        No message has told of the node's clock by then, which may be far behind.
        """
        apart = self._apart(begin, one)
        lab, node = self._clock_of(begin), self._clock_of(one)
        if apart < -_BEGIN_MOST_NS and self._room[node][lab] + apart + _BEGIN_NS >= 0:
            self._narrow(lab, node, apart + _BEGIN_NS)

    def settle(self) -> None:
        """Write the times by one clock into the column; no line comes any more."""
        if not self._is_off:
            return
        moves = self._moves()
        # Time begins with the first line.
        begin = moves[self._clock_of(0)]
        for at in range(len(self._ms)):
            more = moves[self._clock_of(at)] - begin
            if more != 0:
                self._ms[at] = (_nanoseconds(self._ms[at]) + more) / 1e6

    def _apart(self, one: int, other: int) -> float:
        return _nanoseconds(self._ms[other]) - _nanoseconds(self._ms[one])

    def _clock_of(self, at: int) -> int:
        had = self._had[self._node[at]]
        place = len(had) - 1
        while had[place][0] > at:
            place -= 1
        return had[place][1]

    def _begin(self, node: int, begin: int) -> None:
        clock = len(self._room)
        for row in self._room:
            row.append(math.inf)
        self._room.append([*[math.inf] * clock, 0.0])
        self._had[node].append((begin, clock))

    def _set(self, node: int, last: int, begin: int) -> bool:
        """A node's clock was set between two of its lines; return whether that can be told."""
        if len(self._room) >= _MOST_CLOCKS:
            return False
        before = self._clock_of(last)
        self._begin(node, begin)
        clock = self._clock_of(begin)
        if before in self._of_lab:
            self._of_lab.append(clock)
        self._narrow(before, clock, self._apart(last, begin))
        return True

    def _find_set(self, one: int, other: int, missing: float) -> bool:
        """Find out whose clock was set.

        That of the earlier line ahead, where its writer's time once went on by so much
        at least, or that of the later one back.
        """
        node = self._node[one]
        begin = self._had[node][-1][0]
        following = one
        for at in range(one - 1, begin - 1, -1):
            if len(self._room) >= _MOST_CLOCKS:
                break
            if self._node[at] != node:
                continue
            if self._apart(at, following) >= missing:
                return self._set(node, at, following)
            following = at
        return self._before is not None and self._set(self._node[other], self._before, other)

    def _narrow(self, one: int, other: int, apart: float) -> None:
        self._is_off = self._is_off or apart < 0
        onward = self._room[other]
        for row in self._room:
            way = row[one] + apart
            if way < row[other]:
                row[:] = [min(room, way + more) for room, more in zip(row, onward, strict=True)]

    def _moves(self) -> list[float]:
        """By how much each clock is to be moved.

        Not at all, or as another one was, where that will do.
        """
        room = self._room
        moves = [0.0] * len(room)
        done: list[int] = []
        # The nodes' messages tell more of their clocks than what the lab had read.
        nodes = [clock for clock in range(len(room)) if clock not in self._of_lab]
        for clock in [*nodes, *self._of_lab]:
            least = max((moves[other] - room[other][clock] for other in done), default=-math.inf)
            most = min((moves[other] + room[clock][other] for other in done), default=math.inf)
            known = [by for by in (0.0, *(moves[one] for one in done)) if least <= by <= most]
            moves[clock] = known[0] if known else (least if least > 0 else most)
            done.append(clock)
        return moves


def _nanoseconds(ms: float) -> float:
    return float(math.floor(ms * 1e6 + 0.5))
