"""The worker process: ``python -m orchestrator.results.worker WORK PATH``.

It does what would make the lab or its server stand still; ``judging`` begins and asks it.
"""

import contextlib
import gc
import json
import os
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any, BinaryIO, Final

from orchestrator.results.consistent_cut import At, ConsistentCut, pieces_of
from orchestrator.utils.json_io import compact
from paxos.checker.reader import USED, collect
from paxos.checker.table import Run
from paxos.checker.why import ALSO
from paxos.events import HEADER, Line, LogFormatError
from paxos.judging import by_the_rules, conformance_of

CONFORMANCE: Final = "conformance"
"""Replay a run's folder through the core."""
COLUMNS: Final = "columns"
"""Write the index of a run's folder."""
FOLLOW: Final = "follow"
"""Judge a feed that grows, whenever asked: see :func:`serve`."""

_NICE: Final = 5
"""The nodes' own time comes first."""
_READ_BYTES: Final = 1 << 24
_LEAST: Final = frozenset({*HEADER, "cause", "message", "behind"})
"""What is kept of a line that no rule looks at: who wrote it, and what it relies on."""


class Judgement:
    """The lines of one run so far, and what is said of them.

    Args:
        feed: their file, which grows by whole lines.
    """

    def __init__(self, feed: BinaryIO, members: tuple[str, ...]) -> None:
        self._feed = feed
        self._part = ConsistentCut(members)
        self._at = 0
        self._line_count = 0
        self._judged_count = 0

    def read(self, size: int, now_ns: int | None = None) -> None:
        """Take in the feed up to so many bytes, where a line ends; ``now_ns`` as in :meth:`judge`."""
        while self._at < size:
            want = min(_READ_BYTES, size - self._at)
            data = os.pread(self._feed.fileno(), want, self._at)
            whole = data[: data.rfind(b"\n") + 1]
            if not whole:
                # One line that is longer than a piece; or a file that was cut.
                whole = os.pread(self._feed.fileno(), size - self._at, self._at)
                whole = whole[: whole.rfind(b"\n") + 1]
            if not whole:
                return
            self._at += len(whole)
            lines = [_needed(json.loads(row)) for row in whole.splitlines()]
            self._line_count += len(lines)
            if now_ns is not None:
                self._part.add(lines, now_ns)
                continue
            # The call of release 0.1.0: an event arrives at the time in its own timestamp.
            for line in lines:
                self._part.add([line], line["at_ns"])
        # They stay: who looks for garbage need not look through them again.
        gc.freeze()

    def judge(self, table: Mapping[str, Any], now_ns: int) -> dict[str, Any]:
        """What is to be said now; only counts where nothing is new.

        Args:
            table: the runner's, with where the run begins as its pieces.
            now_ns: the time, by a clock that nobody sets.
        """
        lines = self._part.advance(now_ns, _starts(table["pieces"]))
        found: dict[str, Any] = {
            "judged_count": len(lines),
            "has_more": len(lines) < self._line_count,
        }
        if len(lines) == self._judged_count:
            return found
        self._judged_count = len(lines)
        run = Run.parse({**table, "pieces": pieces_of(lines)})
        try:
            log = collect(lines, run, trusted=True, also=ALSO)
        except LogFormatError:
            return found
        spoken_of = {"line_count": len(lines), "feed_count": self._line_count}
        verdict, whys = by_the_rules(log)
        return found | {"verdict": verdict.as_json() | spoken_of, "why": whys | spoken_of}


def _needed(line: Line) -> Line:
    event = line["event"]
    if event in USED or event in ALSO:
        # Rules judge what nodes did, not the states that they claim.
        line.pop("before", None)
        line.pop("after", None)
        return line
    return {name: line[name] for name in _LEAST if name in line}


def _starts(pieces: Mapping[str, Any]) -> dict[str, At]:
    return {node: (own[0]["incarnation"], own[0]["first"]) for node, own in pieces.items()}


def serve(feed: BinaryIO, requests: BinaryIO, answers: BinaryIO) -> None:
    """Answer requests until there are no more; each reads only what is new in the feed.

    A request is a line of JSON, ``{"size", "now_ns", "table"}``. The answer is such
    a line, ``{"judged_count", "has_more", "verdict", "why"}``, whose last two say
    how many bytes of each follow.
    """
    judgement: Judgement | None = None
    for row in requests:
        asked = json.loads(row)
        table = asked["table"]
        judgement = judgement or Judgement(feed, tuple(table["members"]))
        judgement.read(asked["size"], asked["now_ns"])
        found = judgement.judge(table, asked["now_ns"])
        parts = [compact(found[name]) if name in found else b"" for name in ("verdict", "why")]
        found |= {"verdict": len(parts[0]), "why": len(parts[1])}
        answers.write(compact(found) + b"\n" + b"".join(parts))
        answers.flush()


def follow(path: Path) -> None:
    """Judge a feed for whoever asks on the standard input."""
    os.nice(_NICE)
    with path.open("rb") as feed:
        try:
            serve(feed, sys.stdin.buffer, sys.stdout.buffer)
        except BrokenPipeError:
            # The lab was killed: nobody listens, and nothing is to be said of it.
            os._exit(0)


def follow_argv() -> None:
    """Call :func:`follow` with the first command-line argument. Only 0.1.0 programs need this."""
    follow(Path(sys.argv[1]))


def _index(folder: Path) -> dict[str, Any]:
    from orchestrator.results.index.file import ColumnsError, write_columns  # noqa: PLC0415 - for this alone

    # The page's first visitor is told what is wrong where it cannot be made.
    with contextlib.suppress(ColumnsError):
        write_columns(folder)
    return {}


def main() -> None:
    """Do one piece of work, and print what it finds as JSON."""
    what, path = sys.argv[1], Path(sys.argv[2])
    if what == FOLLOW:
        follow(path)
        return
    # It ends soon, and whoever looks for garbage meanwhile looks through every line.
    gc.disable()
    print(json.dumps(_index(path) if what == COLUMNS else conformance_of(path)))


if __name__ == "__main__":
    main()
