"""Happened-before: one order for the lines of many writers, without a common clock.

Two lines are ordered when one node wrote both, or when one is the ``cause`` of
the other, or through a chain of such steps (Lamport, "Time, Clocks, and the
Ordering of Events", 1978). :func:`merge` lays all lines out in one sequence
that respects this; :class:`Order` answers whether one line happened before
another. Wall time only chooses among sequences that are equally right.

No message ties the runner's lines to what the nodes do. So each names, in
``behind``, the last line of every node that the lab had read by then: it stands
behind those, and before all that the lab read later.

``web/log/order.js`` is its twin; a test holds them equal.
"""

import heapq
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator
from functools import lru_cache
from itertools import chain, count
from operator import itemgetter
from typing import Final

from paxos.events import Line, line_id, node_key
from paxos.events.lines import KINDS

Key = int
"""Where a line stands among its writer's: incarnation, then ``seq``, in one integer."""

_SEQ_BITS: Final = 40
_LAB: Final = "orchestrator"
_TIME: Final = itemgetter("at_ns")

START: Final[Key] = 0
"""Before every line."""


def key_at(incarnation: int, seq: int) -> Key:
    """The key of the line with these numbers."""
    return incarnation << _SEQ_BITS | seq


def key_of(line: Line) -> Key:
    """Where a line stands among its writer's."""
    key: Key = line["incarnation"] << _SEQ_BITS | line["seq"]
    return key


def incarnation_of(key: Key) -> int:
    """The incarnation that a key is of."""
    return key >> _SEQ_BITS


@lru_cache(maxsize=4096)
def named(name: str) -> tuple[str, Key]:
    """The writer and the key behind the name of a line: ``n1/2/417``."""
    node, incarnation, seq = name.split("/")
    return node, key_at(int(incarnation), int(seq))


def name_at(node: str, key: Key) -> str:
    """The name of a line: the reverse of :func:`named`."""
    return f"{node}/{key >> _SEQ_BITS}/{key & (1 << _SEQ_BITS) - 1}"


def by_writer(lines: Iterable[Line]) -> dict[str, list[Line]]:
    """Each writer's lines, in its own order, whatever order they came in."""
    writers: dict[str, list[Line]] = {}
    for line in lines:
        writers.setdefault(line["node"], []).append(line)
    for own in writers.values():
        own.sort(key=key_of)
    return writers


def merge(lines: Iterable[Line]) -> list[Line]:
    """All lines in one sequence: each writer's order kept, causes before what they caused.

    A line of the runner that tells what the lab had read by then stands before
    what it read later, unless that has to come first. Among other lines of which
    neither has to, the one with the smaller ``at_ns`` does, then the writer of
    the smaller number: equal lines give equal sequences, whatever order they
    came in.

    A cause that is not there holds nothing up, but the lines that its writer
    wrote before it still come first. Causes that run in a circle, which no
    real log holds, are cut at the earliest line.
    """
    return _merged(by_writer(lines))


def _merged(writers: dict[str, list[Line]]) -> list[Line]:
    return _by_time(writers) or _Merge(writers).run()


def _by_time(writers: dict[str, list[Line]]) -> list[Line] | None:
    """The lines sorted by their time, if that is their merged order, as on one clock.

    It is when no line has to wait for another, which is cheaper to see than to merge.
    """
    if any("behind" in line for line in writers.get(_LAB, ())):
        return None
    lines: list[Line] = []
    for node in sorted(writers, key=lambda node: (node_key(node), node)):
        times = list(map(_TIME, writers[node]))
        if times != sorted(times):
            return None
        lines += writers[node]
    lines.sort(key=_TIME)
    to_come = {node: own[::-1] for node, own in writers.items()}
    for line in lines:
        node = line["node"]
        to_come[node].pop()
        if "message" in line or "of" in line:
            needed = _dependencies(line)
        elif "cause" in line:
            needed = [named(line["cause"])]
        else:
            continue
        for other, key in needed:
            rest = to_come.get(other)
            if rest and other != node and key_of(rest[-1]) <= key:
                return None
    return lines


def _dependencies(line: Line) -> list[tuple[str, Key]]:
    """What a line names that must stand before it: up to this key of this other writer."""
    found = [] if (cause := line.get("cause")) is None else [named(cause)]
    # A gate's line names the message that it holds: of another node, if a reply.
    if (message := line.get("message")) is not None:
        found.append(named(message))
    if line["event"] == "disk_read":
        found.append((line["of"], key_at(line["incarnation_read"] + 1, 0)))
    if "behind" in line and line["node"] == _LAB:
        found.extend(_read_by(line))
    return found


def _read_by(line: Line) -> Iterator[tuple[str, Key]]:
    """Up to where the lab had read the nodes' logs when it wrote a line."""
    behind = line.get("behind")
    for name in behind if isinstance(behind, list) else ():
        # A stranger's log may hold anything here.
        if KINDS["line"](name):
            node, key = named(name)
            if line["event"] == "node_exited" and node == line["of"]:
                # Its last lines may come later than the news of its end.
                key = key_at(incarnation_of(key) + 1, 0)
            yield node, key


class _Known:
    """What must stand before a line, though the line does not name it.

    Attributes:
        asked: by operation of a client, the name of the line that began it.
        answers: by that name, the line with which its node answered.
        released: by the name of a message that was held, the line that let it go on.
    """

    def __init__(self, writers: dict[str, list[Line]]) -> None:
        self.asked: dict[int, str] = {}
        for line in writers[_LAB]:
            if line["event"] == "propose_invoked":
                self.asked.setdefault(line["operation"], line_id(line))
        requests: dict[tuple[str, int, int], str] = {}
        self.answers: dict[str, tuple[str, Key]] = {}
        self.released: dict[str, tuple[str, Key]] = {}
        for node, own in writers.items():
            for line in own:
                event = line["event"]
                if event == "propose_received" and "cause" in line:
                    requests[node, line["incarnation"], line["request"]] = line["cause"]
                elif event == "propose_answered":
                    cause = requests.get((node, line["incarnation"], line["request"]))
                    if cause is not None:
                        self.answers.setdefault(cause, (node, key_of(line)))
                elif event == "message_released" and line["message"] is not None:
                    self.released.setdefault(line["message"], (node, key_of(line)))


class _Merge:
    """Kahn's algorithm over the writers' queues, with a heap of those that can go on."""

    def __init__(self, writers: dict[str, list[Line]]) -> None:
        self._queues = writers
        self._next = dict.fromkeys(writers, 0)
        self._rank = {node: node_key(node) for node in writers}
        self._ready: list[tuple[int, int, int, str]] = []
        # By the writer waited for: (up to this key, who waits, with which of its lines).
        self._waiting: dict[str, list[tuple[Key, str, int]]] = {node: [] for node in writers}
        self._merged: list[Line] = []
        self._known: _Known | None = None
        # Per line of a writer: how many of the runner's stand before it, as far as they tell.
        self._rounds: dict[str, list[int]] = {}
        if any("behind" in line for line in writers.get(_LAB, ())):
            self._known = _Known(writers)
            self._rounds = self._find_rounds()

    def _find_rounds(self) -> dict[str, list[int]]:
        rounds: dict[str, list[int]] = {node: [] for node in self._queues}
        for number, told in enumerate(self._queues[_LAB]):
            wanted = self._needs(told)
            while wanted:
                node, key = wanted.pop()
                if node == _LAB or node not in rounds:
                    continue
                own, queue = rounds[node], self._queues[node]
                while len(own) < len(queue) and key_of(line := queue[len(own)]) <= key:
                    own.append(number)
                    if "cause" in line or "message" in line:
                        wanted.extend(self._needs(line))
            rounds[_LAB].append(number)
        for node, own in rounds.items():
            own.extend([len(rounds[_LAB])] * (len(self._queues[node]) - len(own)))
        return rounds

    def _needs(self, line: Line) -> list[tuple[str, Key]]:
        """What must stand before a line."""
        found = _dependencies(line)
        if self._known is None:
            return found
        more = self._known.released.get(line.get("cause", ""))
        # A client that was told something had its answer from the node; one that was
        # told nothing may have had none.
        if line["event"] == "propose_completed" and line["outcome"] != "unknown":
            more = self._known.answers.get(self._known.asked.get(line["operation"], ""))
        return found if more is None else [*found, more]

    def _urgency(self, node: str) -> tuple[int, int, int, str]:
        """By what the next lines of writers compete."""
        at = self._next[node]
        number = self._rounds[node][at] if self._rounds else 0
        return number, self._queues[node][at]["at_ns"], self._rank[node], node

    def run(self) -> list[Line]:
        total = sum(len(queue) for queue in self._queues.values())
        for node in self._queues:
            self._offer(node)
        while len(self._merged) < total:
            if not self._ready:
                self._cut_circle()
            node = heapq.heappop(self._ready)[-1]
            self._merged.append(self._queues[node][self._next[node]])
            self._next[node] += 1
            if self._waiting[node]:
                self._wake(node)
            self._offer(node)
        return self._merged

    def _offer(self, node: str) -> None:
        """Let a writer's next line compete, or wait for what must stand before it."""
        at = self._next[node]
        queue = self._queues[node]
        if at == len(queue):
            return
        line = queue[at]
        for other, key in self._needs(line):
            if other != node and other in self._queues and self._is_pending(other, key):
                self._waiting[other].append((key, node, at))
                return
        heapq.heappush(self._ready, self._urgency(node))

    def _is_pending(self, node: str, key: Key) -> bool:
        """Whether a writer still has lines up to this key to come."""
        at = self._next[node]
        queue = self._queues[node]
        return at < len(queue) and key_of(queue[at]) <= key

    def _wake(self, node: str) -> None:
        waiting, self._waiting[node] = self._waiting[node], []
        for entry in waiting:
            key, waiter, at = entry
            if self._is_pending(node, key):
                self._waiting[node].append(entry)
            # One that was let go to cut a circle has moved on meanwhile.
            elif self._next[waiter] == at:
                self._offer(waiter)

    def _cut_circle(self) -> None:
        stuck = [node for node, at in self._next.items() if at < len(self._queues[node])]
        self._ready.append(min(self._urgency(node) for node in stuck))


class Order:
    """Who can have known of what: vector clocks over merged lines.

    A clock changes only where a message is received, so it is kept only there.

    Attributes:
        lines: all lines, merged.
        causes: those of them that name a cause, each with its writer and key.
    """

    def __init__(self, writers: dict[str, list[Line]]) -> None:
        self.lines: Final = _merged(writers)
        self.causes: Final = [(one, named(one["cause"])) for one in self.lines if "cause" in one]
        self._by_event: defaultdict[str, list[Line]] = defaultdict(list)
        for line in self.lines:
            self._by_event[line["event"]].append(line)
        self._place = dict(zip(map(id, self.lines), count()))
        # A sender of whom there is no line has a place in the clocks, too.
        everyone = dict.fromkeys([*writers, *[sender for _, (sender, _) in self.causes]])
        self._index = dict(zip(everyone, count()))
        # Per writer: the keys at which its clock changed; the clock before the first, and from each.
        self._changes: dict[str, tuple[list[Key], list[list[Key]]]] = {
            node: ([], [[START] * len(everyone)]) for node in everyone
        }
        self._run_clocks()

    def _run_clocks(self) -> None:
        places = range(len(self._index))
        for line, (sender, sent) in self.causes:
            if sender == line["node"]:
                continue
            keys, clocks = self._changes[sender]
            theirs = clocks[bisect_right(keys, sent)]
            keys, clocks = self._changes[line["node"]]
            known = clocks[-1].copy()
            for place in places:
                if theirs[place] > known[place]:  # noqa: PLR1730 - max() takes five times as long
                    known[place] = theirs[place]
            if sent > known[place := self._index[sender]]:
                known[place] = sent
            keys.append(key_of(line))
            clocks.append(known)

    def of_event(self, event: str) -> list[Line]:
        """The lines of one event, merged."""
        return self._by_event.get(event, [])

    def of_events(self, *events: str) -> list[Line]:
        """The lines of several, merged."""
        return sorted(chain(*map(self.of_event, events)), key=self.place)

    def place(self, line: Line) -> int:
        """Where a line stands in the merged sequence."""
        return self._place[id(line)]

    def reach(self, line: Line, node: str) -> Key:
        """The last line of ``node`` that happened before ``line`` or is it, as far as causes tell."""
        return self.reach_from(line["node"], key_of(line), node)

    def reach_from(self, writer: str, key: Key, node: str) -> Key:
        """The last line of ``node`` that a writer had heard of by one of its own lines."""
        if writer == node:
            return key
        try:
            keys, clocks = self._changes[writer]
            return clocks[bisect_right(keys, key)][self._index[node]]
        except KeyError:
            return START

    def before(self, earlier: Line, later: Line) -> bool:
        """Whether one line happened before another, or is it."""
        return self.reach_from(later["node"], key_of(later), earlier["node"]) >= key_of(earlier)
