"""The happened-before relation, which orders the events of all writers without a common clock.

Two events are ordered if one node wrote both, if one is the ``cause`` of the other, or if a chain
of such steps links them (Lamport, "Time, Clocks, and the Ordering of Events", 1978). :func:`merge`
returns one sequence that respects this order, and :class:`Order` answers whether one event
happened before another. Wall time only breaks ties between equally valid sequences.

No message links the orchestrator's events to those of the nodes. Each orchestrator event
therefore lists, in ``behind``, the last event that the orchestrator had read from each node. The
orchestrator event is placed after the listed events, and before all events that were read later.

``web/log/order.js`` is the JavaScript port; a test checks that both agree.
"""

import heapq
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from itertools import chain, count
from operator import itemgetter
from typing import Any, Final

from paxos.events import Line, line_id, node_key
from paxos.events.lines import KINDS

Key = int
"""An event's position in its writer's log: incarnation and ``seq`` packed into one integer."""

_SEQ_BITS: Final = 40
_LAB: Final = "orchestrator"
_TIME: Final = itemgetter("at_ns")

START: Final[Key] = 0
"""A key that precedes every event."""


def key_at(incarnation: int, seq: int) -> Key:
    """Return the key for an incarnation and a sequence number."""
    return incarnation << _SEQ_BITS | seq


def key_of(line: Line) -> Key:
    """Return an event's position in its writer's log."""
    key: Key = line["incarnation"] << _SEQ_BITS | line["seq"]
    return key


def incarnation_of(key: Key) -> int:
    """Return the incarnation of a key."""
    return key >> _SEQ_BITS


@lru_cache(maxsize=4096)
def named(name: str) -> tuple[str, Key]:
    """Split an event ID such as ``n1/2/417`` into its writer and key."""
    node, incarnation, seq = name.split("/")
    return node, key_at(int(incarnation), int(seq))


def name_at(node: str, key: Key) -> str:
    """Format an event ID. This is the inverse of :func:`named`."""
    return f"{node}/{key >> _SEQ_BITS}/{key & (1 << _SEQ_BITS) - 1}"


def by_writer(lines: Iterable[Line]) -> dict[str, list[Line]]:
    """Group events by writer, and sort each group into the writer's order."""
    writers: dict[str, list[Line]] = {}
    for line in lines:
        writers.setdefault(line["node"], []).append(line)
    for own in writers.values():
        own.sort(key=key_of)
    return writers


def merge(lines: Iterable[Line]) -> list[Line]:
    """Merge events into one sequence that keeps each writer's order and puts causes first.

    An orchestrator event with ``behind`` precedes the events that were read later, unless
    causality requires otherwise. Remaining ties go to the smaller ``at_ns``, then to the writer
    with the smaller number, so the result does not depend on the order of the input.

    If an event's cause is missing from the log, the event still follows everything that the
    cause's writer logged before the cause. A cycle of causes, which no real log contains, is
    broken at its earliest event.
    """
    return _merged(by_writer(lines))


def _merged(writers: dict[str, list[Line]]) -> list[Line]:
    return _by_time(writers) or _Merge(writers).run()


def _by_time(writers: dict[str, list[Line]]) -> list[Line] | None:
    """Return the events sorted by time if that is their merged order, else ``None``.

    The orders agree if no event has an earlier time than an event that it depends on, which
    holds when there is a single clock. Checking that is cheaper than merging.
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
    """Return the (writer, key) pairs that an event names and that must precede it."""
    found = [] if (cause := line.get("cause")) is None else [named(cause)]
    # A message filter's event names the message's send event, which may be another node's.
    if (message := line.get("message")) is not None:
        found.append(named(message))
    if line["event"] == "disk_read":
        found.append((line["of"], key_at(line["incarnation_read"] + 1, 0)))
    if "behind" in line and line["node"] == _LAB:
        found.extend(_read_by(line))
    return found


def _read_by(line: Line) -> Iterator[tuple[str, Key]]:
    """Yield how far the orchestrator had read each node's log when it wrote an event."""
    behind = line.get("behind")
    for name in behind if isinstance(behind, list) else ():
        # A log from another program may contain anything here.
        if KINDS["line"](name):
            node, key = named(name)
            if line["event"] == "node_exited" and node == line["of"]:
                # A node's last events may arrive after the notice of its exit.
                key = key_at(incarnation_of(key) + 1, 0)
            yield node, key


class _Known:
    """The dependencies that events do not name themselves.

    Attributes:
        asked: maps each client operation to the ID of the event that started it.
        answers: maps the ID of such an event to the event with which the node replied.
        released: maps the ID of a message that a filter held to the event that released it.
    """

    def __init__(self, writers: dict[str, list[Line]]) -> None:
        self.asked: dict[int, str] = {}
        for line in writers[_LAB]:
            if line["event"] in {"propose_invoked", "command_invoked"}:
                self.asked.setdefault(line["operation"], line_id(line))
        requests: dict[tuple[str, int, int], str] = {}
        calls: dict[tuple[str, str, int], list[str]] = {}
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
                elif event in {"commands_received", "commands_answered"}:
                    self._follow_commands(line, calls)

    def _follow_commands(self, line: Line, calls: dict[tuple[str, str, int], list[str]]) -> None:
        """Note the Multi-Paxos calls that an event receives, or link it to the calls it answers."""
        node = line["node"]
        for command in line.get("commands", ()):
            if "cause" in command:
                name = f"{node}/{line['incarnation']}", command["session"], command["number"]
                calls.setdefault(name, []).append(command["cause"])
        for result in line.get("results", ()):
            name = f"{node}/{line['incarnation']}", result["session"], result["number"]
            for cause in calls.pop(name, ()):
                self.answers.setdefault(cause, (node, key_of(line)))


class _Merge:
    """Kahn's algorithm over the writers' queues, with a heap of the writers that are ready."""

    def __init__(self, writers: dict[str, list[Line]]) -> None:
        self._queues = writers
        self._next = dict.fromkeys(writers, 0)
        self._rank = {node: node_key(node) for node in writers}
        self._ready: list[tuple[int, int, int, str]] = []
        # By awaited writer: (awaited key, waiting writer, index of the waiting event).
        self._waiting: dict[str, list[tuple[Key, str, int]]] = {node: [] for node in writers}
        self._known: _Known | None = None
        # For each event of a writer: how many orchestrator events are known to precede it.
        self._rounds: dict[str, list[int]] = {}
        if any("behind" in line for line in writers.get(_LAB, ())):
            self._known = _Known(writers)
            self._rounds = self._find_rounds()

    def _find_rounds(self) -> dict[str, list[int]]:
        rounds: dict[str, list[int]] = {node: [] for node in self._queues}
        for number, lab_line in enumerate(self._queues[_LAB]):
            wanted = self._needs(lab_line)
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
        """Return the (writer, key) pairs that must precede an event."""
        found = _dependencies(line)
        if self._known is None:
            return found
        more = self._known.released.get(line.get("cause", ""))
        # A client with a definite outcome received the node's reply. A client with an
        # unknown outcome may not have.
        if (
            line["event"] in {"propose_completed", "command_completed"}
            and line["outcome"] != "unknown"
        ):
            more = self._known.answers.get(self._known.asked.get(line["operation"], ""))
        return found if more is None else [*found, more]

    def _priority(self, node: str) -> tuple[int, int, int, str]:
        """Return the heap priority of a writer's next event."""
        at = self._next[node]
        number = self._rounds[node][at] if self._rounds else 0
        return number, self._queues[node][at]["at_ns"], self._rank[node], node

    def run(self) -> list[Line]:
        return list(self.lines())

    def lines(self) -> Iterator[Line]:
        """Yield the events in merged order."""
        total = sum(len(queue) for queue in self._queues.values())
        for node in self._queues:
            self._offer(node)
        for _ in range(total):
            if not self._ready:
                self._break_cycle()
            node = heapq.heappop(self._ready)[-1]
            yield self._queues[node][self._next[node]]
            self._next[node] += 1
            if self._waiting[node]:
                self._wake(node)
            self._offer(node)

    def _offer(self, node: str) -> None:
        """Put a writer's next event on the heap, or make it wait for a dependency."""
        at = self._next[node]
        queue = self._queues[node]
        if at == len(queue):
            return
        line = queue[at]
        for other, key in self._needs(line):
            if other != node and other in self._queues and self._is_pending(other, key):
                self._waiting[other].append((key, node, at))
                return
        heapq.heappush(self._ready, self._priority(node))

    def _is_pending(self, node: str, key: Key) -> bool:
        """Return whether a writer still has unmerged events up to this key."""
        at = self._next[node]
        queue = self._queues[node]
        return at < len(queue) and key_of(queue[at]) <= key

    def _wake(self, node: str) -> None:
        waiting, self._waiting[node] = self._waiting[node], []
        for entry in waiting:
            key, waiter, at = entry
            if self._is_pending(node, key):
                self._waiting[node].append(entry)
            # A writer that was released to break a cycle has already moved on.
            elif self._next[waiter] == at:
                self._offer(waiter)

    def _break_cycle(self) -> None:
        stuck = [node for node, at in self._next.items() if at < len(self._queues[node])]
        self._ready.append(min(self._priority(node) for node in stuck))


class Order:
    """Vector clocks over the merged events, for happened-before queries.

    A clock changes only when a message is received, so it is stored only at those events.

    Attributes:
        lines: all events, in merged order.
        causes: the events that name a cause, each with the cause's writer and key.
    """

    _count_up_to: Callable[[Any, Key], int] = staticmethod(bisect_right)

    def __init__(self, writers: dict[str, list[Line]]) -> None:
        self.lines = _merged(writers)
        self.causes = [(one, named(one["cause"])) for one in self.lines if "cause" in one]
        self._by_event: defaultdict[str, list[Line]] = defaultdict(list)
        for line in self.lines:
            self._by_event[line["event"]].append(line)
        self._place = dict(zip(map(id, self.lines), count()))
        # A sender without any event also gets an entry in the clocks.
        everyone = dict.fromkeys([*writers, *[sender for _, (sender, _) in self.causes]])
        self._index = dict(zip(everyone, count()))
        # Per writer: the keys at which its clock changed, and its initial and later clocks.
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
            theirs = clocks[self._count_up_to(keys, sent)]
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
        """Return the events of one type, in merged order."""
        return self._by_event.get(event, [])

    def of_events(self, *events: str) -> list[Line]:
        """Return the events of several types, in merged order."""
        return sorted(chain(*map(self.of_event, events)), key=self.place)

    def place(self, line: Line) -> int:
        """Return an event's index in the merged sequence."""
        return self._place[id(line)]

    def reach(self, line: Line, node: str) -> Key:
        """Return the key of ``node``'s last event that happened before ``line`` or is ``line``."""
        return self.reach_from(line["node"], key_of(line), node)

    def reach_from(self, writer: str, key: Key, node: str) -> Key:
        """Return the key of the last event of ``node`` that ``writer`` knew of at ``key``."""
        if writer == node:
            return key
        try:
            keys, clocks = self._changes[writer]
            return clocks[self._count_up_to(keys, key)][self._index[node]]
        except KeyError:
            return START

    def before(self, earlier: Line, later: Line) -> bool:
        """Return whether one event happened before another, or is the same event."""
        return self.reach_from(later["node"], key_of(later), earlier["node"]) >= key_of(earlier)
