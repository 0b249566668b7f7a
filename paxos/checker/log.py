"""The in-memory form of a log.

A :class:`Log` holds each writer's events in order, and what is known about their completeness.
It keeps only the events that rules use. It drops the states that a node reports (``before``
and ``after``), because the rules check actions. :meth:`Log.full` reloads full events.
"""

import json
from array import array
from bisect import bisect_left
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final, NamedTuple

from paxos.checker.input.sources import raw_lines
from paxos.checker.manifest import Manifest
from paxos.checker.order.keys import Key, key_of, parse_event_id
from paxos.checker.run_description import Run
from paxos.events import Event, event_id_of

ORCHESTRATOR: Final = "orchestrator"

Writers = dict[str, list[Event]]
"""The events of each writer, in the writer's order."""
Store = Callable[[Iterable[Event]], list[Event]]
"""Creates the container of one writer's events: a list, or a file-backed list for a long log."""


class Clash(NamedTuple):
    """Two different events with one ID."""

    node: str
    key: Key
    reason: str


class Hole(NamedTuple):
    """A range of missing sequence numbers, including both ends."""

    first: int
    last: int


@dataclass(slots=True)
class Span:
    """The sequence numbers of all events of one incarnation that were read, used or not."""

    numbers: array[int] = field(default_factory=lambda: array("Q"))

    def holes(self, first: int) -> Iterator[Hole]:
        """Yield the missing ranges between ``first`` and the last event that is present."""
        if self.is_unbroken and self.numbers[0] <= first:
            return
        expected = first
        for number in self.numbers:
            if number > expected:
                yield Hole(expected, number - 1)
            if number >= expected:
                expected = number + 1

    @property
    def is_unbroken(self) -> bool:
        """Whether the numbers are consecutive and there is at least one."""
        numbers = self.numbers
        return bool(numbers) and numbers == array("Q", range(numbers[0], numbers[0] + len(numbers)))

    @property
    def last(self) -> int:
        """The last sequence number that is present."""
        return self.numbers[-1]

    def has_any(self, first: int, last: int | None) -> bool:
        """Return whether an event is present from ``first`` to ``last`` (``None``: the end)."""
        index = bisect_left(self.numbers, first)
        return index < len(self.numbers) and (last is None or self.numbers[index] <= last)


@dataclass(slots=True)
class Log:
    """The events of a run by writer, with information about their completeness.

    Attributes:
        events: each writer's used events within the run, in the order in which it wrote them.
        spans: the sequence numbers that are present, by writer and incarnation.
        torn: a message for each writer whose file ends in a truncated line. The key ``None``
            means a file of several writers.
        clashes: the IDs that several different events have.
        misplaced_events: a message for each node whose file contains another node's events.
        early: for each node, the first event of a checked instance that precedes the
            beginning given in ``run_started``.
        in_unlisted_instance: the orchestrator's first event in an instance that ``log_closed``
            omits.
        foreign_logs: a message for each writer whose log is from another run. Its events are
            left out.
        unmatched_logs: a message for each writer whose log is incomplete or from another run.
        foreign_description: a message if ``run.json`` is from another run.
        runs: the names of all runs that start in this log.
        line_count: the number of events read, used or not.
        other_line_count, other_instance_count: the number of events in unchecked instances,
            and the number of those instances.
        outside_count: the number of events of checked instances from before or after the run.
        run: the run description, if there is one.
    """

    events: dict[str, list[Event]] = field(default_factory=dict)
    spans: dict[str, dict[int, Span]] = field(default_factory=dict)
    torn: dict[str | None, str] = field(default_factory=dict)
    clashes: list[Clash] = field(default_factory=list)
    misplaced_events: dict[str, str] = field(default_factory=dict)
    early: dict[str, str] = field(default_factory=dict)
    in_unlisted_instance: Event | None = None
    foreign_logs: dict[str, str] = field(default_factory=dict)
    unmatched_logs: dict[str, str] = field(default_factory=dict)
    foreign_description: str = ""
    runs: tuple[str, ...] = ()
    line_count: int = 0
    other_line_count: int = 0
    other_instance_count: int = 0
    outside_count: int = 0
    run: Run | None = None
    files: tuple[Path, ...] = ()

    @property
    def manifest(self) -> Manifest:
        """The events that this log must contain to be complete."""
        return Manifest.of(self.run)

    @property
    def is_mixed(self) -> bool:
        """Whether the log contains several runs that use the same event IDs."""
        return len(self.runs) > 1 and bool(self.clashes)

    def without(self, event_types: Collection[str]) -> Log:
        """Return the log without the types of event that ``load(also=...)`` kept in addition."""
        events, clashes = drop_events(self.events, self.clashes, event_types, list)
        return replace(self, events=events, clashes=clashes)

    def full(self, names: Iterable[str]) -> dict[str, Event]:
        """Reload full events by ID from the log's files, if it was read from files."""
        wanted = set(names)
        by_name: dict[str, Event] = {}
        for path in self.files if wanted else ():
            for _, raw in raw_lines(path):
                try:
                    event = json.loads(raw)
                    name = event_id_of(event)
                except ValueError, KeyError, TypeError, RecursionError:
                    continue  # the truncated last line, which load() has reported
                if name in wanted:
                    by_name.setdefault(name, event)
        return by_name


def find_event(writers: Writers, name: str) -> Event | None:
    """Return the event with this ID, or ``None``."""
    node, key = parse_event_id(name)
    events = writers.get(node, [])
    index = bisect_left(events, key, key=key_of)
    return events[index] if index < len(events) and key_of(events[index]) == key else None


def drop_events(
    writers: Writers, clashes: list[Clash], event_types: Collection[str], store: Store
) -> tuple[Writers, list[Clash]]:
    """Return a log's ``events`` and ``clashes`` without these types of event."""
    kept = {
        node: store(event for event in events if event["event"] not in event_types)
        for node, events in writers.items()
    }
    clashes = [
        clash
        for clash in clashes
        if any(key_of(event) == clash.key for event in kept.get(clash.node, ()))
    ]
    return {node: node_events for node, node_events in kept.items() if node_events}, clashes
