"""The worker process: ``python -m orchestrator.results.worker WORK PATH``.

It runs the jobs that would block the orchestrator or its server. ``checking`` starts it.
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
"""The job that replays a run directory through the protocol core."""
COLUMNS: Final = "columns"
"""The job that writes the index of a run directory."""
FOLLOW: Final = "follow"
"""The job that checks a growing log on request: see :func:`serve`."""

_NICE: Final = 5
"""The worker's niceness, so that the nodes get the CPU first."""
_READ_BYTES: Final = 1 << 24
_LEAST: Final = frozenset({*HEADER, "cause", "message", "behind"})
"""The fields kept of an event that no rule uses: its header and its dependencies."""


class Judgement:
    """An incremental check of one run's events.

    Args:
        feed: the file of the events, which grows by complete lines.
    """

    def __init__(self, feed: BinaryIO, members: tuple[str, ...]) -> None:
        self._feed = feed
        self._part = ConsistentCut(members)
        self._at = 0
        self._line_count = 0
        self._judged_count = 0

    def read(self, size: int, now_ns: int | None = None) -> None:
        """Read the feed up to ``size`` bytes, a line boundary. See :meth:`judge` for ``now_ns``."""
        while self._at < size:
            want = min(_READ_BYTES, size - self._at)
            data = os.pread(self._feed.fileno(), want, self._at)
            whole = data[: data.rfind(b"\n") + 1]
            if not whole:
                # The line is longer than one read, or the file was truncated.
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
            # Callers of release 0.1.0 pass no time, so each event arrives at its own timestamp.
            for line in lines:
                self._part.add([line], line["at_ns"])
        # These objects are long-lived, so the garbage collector need not scan them again.
        gc.freeze()

    def judge(self, table: Mapping[str, Any], now_ns: int) -> dict[str, Any]:
        """Check the events so far. If nothing is new, return only the counts.

        Args:
            table: the run description, whose ``pieces`` say where each node's log begins.
            now_ns: the time on a monotonic clock.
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
        # The rules check actions, not the states that nodes report.
        line.pop("before", None)
        line.pop("after", None)
        return line
    return {name: line[name] for name in _LEAST if name in line}


def _starts(pieces: Mapping[str, Any]) -> dict[str, At]:
    return {node: (own[0]["incarnation"], own[0]["first"]) for node, own in pieces.items()}


def serve(feed: BinaryIO, requests: BinaryIO, answers: BinaryIO) -> None:
    """Answer requests until end-of-file. Each request reads only the new part of the feed.

    A request is one line of JSON: ``{"size", "now_ns", "table"}``. The reply starts with one
    line of JSON, ``{"judged_count", "has_more", "verdict", "why"}``, where the last two give
    the sizes in bytes of the documents that follow.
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
    """Serve requests from standard input to check a feed."""
    os.nice(_NICE)
    with path.open("rb") as feed:
        try:
            serve(feed, sys.stdin.buffer, sys.stdout.buffer)
        except BrokenPipeError:
            # The orchestrator was killed, so exit quietly.
            os._exit(0)


def follow_argv() -> None:
    """Call :func:`follow` with the first command-line argument. Only 0.1.0 programs need this."""
    follow(Path(sys.argv[1]))


def _index(folder: Path) -> dict[str, Any]:
    from orchestrator.results.index.file import ColumnsError, write_columns  # noqa: PLC0415 - for this alone

    # If indexing fails, the web UI reports the error when the run is first opened.
    with contextlib.suppress(ColumnsError):
        write_columns(folder)
    return {}


def main() -> None:
    """Run one job, and print its result as JSON."""
    what, path = sys.argv[1], Path(sys.argv[2])
    if what == FOLLOW:
        follow(path)
        return
    # The process is short-lived, and each garbage collection would scan every event.
    gc.disable()
    print(json.dumps(_index(path) if what == COLUMNS else conformance_of(path)))


if __name__ == "__main__":
    main()
