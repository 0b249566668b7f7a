"""A log as it was read.

A :class:`Log` is what the rules are given: each writer's lines in its own
order, and what is known of how whole they are. Only lines that a rule can use
are kept, without the states (``before`` and ``after``) that a node claims:
the rules judge what nodes did. :meth:`Log.full` brings whole lines back.
"""

import json
from array import array
from bisect import bisect_left
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from paxos.checker.manifest import Manifest
from paxos.checker.order import Key, key_of
from paxos.checker.sources import raw_lines
from paxos.checker.table import Run
from paxos.events import Line, line_id

ORCHESTRATOR: Final = "orchestrator"


@dataclass(slots=True)
class Span:
    """Which lines of one incarnation are there: the numbers of all, used or not."""

    numbers: "array[int]" = field(default_factory=lambda: array("Q"))

    def holes(self, first: int) -> Iterator[tuple[int, int]]:
        """The stretches that are missing from ``first`` on, up to the last that is there."""
        if self.is_unbroken and self.numbers[0] <= first:
            return
        expected = first
        for number in self.numbers:
            if number > expected:
                yield expected, number - 1
            if number >= expected:
                expected = number + 1

    @property
    def is_unbroken(self) -> bool:
        """Whether there are some, and each is one more than that before it."""
        numbers = self.numbers.tolist()
        return bool(numbers) and numbers == [*range(numbers[0], numbers[0] + len(numbers))]

    @property
    def last(self) -> int:
        """The last line that is there."""
        return self.numbers[-1]

    def has_any(self, first: int, last: int | None) -> bool:
        """Whether a line is there from ``first`` to ``last``, or to the end."""
        at = bisect_left(self.numbers, first)
        return at < len(self.numbers) and (last is None or self.numbers[at] <= last)


@dataclass(slots=True)
class Log:
    """The lines of a run, by writer, and how whole they are.

    Attributes:
        lines: the used lines of each writer, in its order, inside its piece.
        spans: for each writer, by incarnation, which of all its lines are there.
        torn: a sentence for each writer whose file ends in half a line;
            the key ``""`` stands for a file of several writers.
        clashes: (where, a sentence) for each pair of different lines of one name.
        strays: a sentence for each file named for a node that holds another's lines.
        early: where the log itself says how it begins: for each node the first line
            that stands before that, and yet is of an instance that is judged.
        unnamed: where the log itself says how it ends: the runner's first line that is
            of an instance that is not judged.
        strangers: a sentence for each writer whose log is of another run than the
            others'; its lines are left out.
        misfits: a sentence for each whose log may be, if lines of it are missing.
        other_table: a sentence if it is ``run.json`` that is of another run.
        runs: the names of all that began in this log.
        line_count: how many lines were read, used or not.
        other_line_count, other_instance_count: how many lines, of how many instances,
            are of none that is judged.
        outside_count: how many of judged instances are from before or after the run.
        run: the runner's table, if there is one.
    """

    lines: dict[str, list[Line]] = field(default_factory=dict)
    spans: dict[str, dict[int, Span]] = field(default_factory=dict)
    torn: dict[str, str] = field(default_factory=dict)
    clashes: list[tuple[str, Key, str]] = field(default_factory=list)
    strays: dict[str, str] = field(default_factory=dict)
    early: dict[str, str] = field(default_factory=dict)
    unnamed: Line | None = None
    strangers: dict[str, str] = field(default_factory=dict)
    misfits: dict[str, str] = field(default_factory=dict)
    other_table: str = ""
    runs: tuple[str, ...] = ()
    line_count: int = 0
    other_line_count: int = 0
    other_instance_count: int = 0
    outside_count: int = 0
    run: Run | None = None
    files: tuple[Path, ...] = ()

    @property
    def manifest(self) -> Manifest:
        """Which lines it must hold to be whole."""
        return Manifest.of(self.run)

    @property
    def is_mixed(self) -> bool:
        """Whether it holds several runs whose lines have the same names."""
        return len(self.runs) > 1 and bool(self.clashes)

    def without(self, events: Collection[str]) -> "Log":
        """The same log as if it had not been read with these events ``also``."""
        kept = {
            node: [line for line in lines if line["event"] not in events]
            for node, lines in self.lines.items()
        }
        clashes = [
            (node, key, reason)
            for node, key, reason in self.clashes
            if any(key_of(line) == key for line in kept.get(node, ()))
        ]
        lines = {node: own for node, own in kept.items() if own}
        return replace(self, lines=lines, clashes=clashes)

    def full(self, names: Iterable[str]) -> dict[str, Line]:
        """Whole lines by name, from the files again, if they came from files."""
        wanted = set(names)
        found: dict[str, Line] = {}
        for path in self.files if wanted else ():
            for _, raw in raw_lines(path):
                try:
                    line = json.loads(raw)
                    name = line_id(line)
                except (ValueError, KeyError, TypeError, RecursionError):
                    continue  # the torn last line, which load() has reported
                if name in wanted:
                    found.setdefault(name, line)
        return found
