"""The worker process: ``python -m orchestrator.results.worker WORK PATH``.

The worker runs the jobs that would block the orchestrator or its server. The ``checking`` module
starts the worker.

The feed is a live run's append-only log file.
"""

import gc
import json
import os
import sys
from collections import deque
from collections.abc import Mapping
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any, BinaryIO, Final

from orchestrator.results.feed import follow_file
from orchestrator.results.gc import collect_rarely
from orchestrator.results.streaming.feed_index import FeedIndex, outline
from orchestrator.results.streaming.live_verdict import Coverage
from orchestrator.results.streaming.moving_cut import LAB_LATE_NS, At, MovingCut
from orchestrator.results.streaming.multi_check import MultiIncrementalChecker
from orchestrator.utils.json_io import compact
from paxos.check import check_and_explain_log, conformance_of
from paxos.checker import OK, UNKNOWN, VIOLATED, Verdict
from paxos.checker.gaps import Uncertainty
from paxos.checker.results.checking import check_log
from paxos.checker.results.explanations import ALSO
from paxos.events import LogFormatError
from paxos.protocols import ProtocolName

CONFORMANCE: Final = "conformance"
"""The job that replays a run directory through the protocol core."""
FOLLOW: Final = "follow"
"""The job that checks a growing log on request: see :func:`serve`."""

_NICE: Final = 5
"""The worker's niceness, so that the nodes get the CPU first."""
_READ_BYTES: Final = 1 << 18
_MAX_WAITING_EVENTS: Final = 2_000
"""The most events to hold in memory while the orchestrator's latest events are delayed."""
_WINDOW_COUNT: Final = 25
"""The most instances that are checked at once."""
_MAX_SUSPECTS: Final = 10
"""The most violated instances that later verdicts still cover."""


class IncrementalChecker:
    """An incremental check of one run. The events stay on disk, and are loaded when needed.

    An instance is checked again whenever it has new events. The verdict describes the most
    recently active instances, and earlier ones that did not pass.

    Args:
        feed: the file of the events, which grows by complete lines.
    """

    def __init__(self, feed: BinaryIO, members: tuple[str, ...]) -> None:
        self._reader = follow_file(feed)
        self._cut = MovingCut(members)
        self._index = FeedIndex(feed)
        # Each entry is a size up to which the feed must still be read, and the time at which the
        # feed reached that size.
        self._unread: deque[tuple[int, int]] = deque()
        self._feed_count = 0
        self._recent: list[int] = []
        self._suspects: set[int] = set()

    def read(self, size: int, count: int, now_ns: int) -> None:
        """Add the ``count`` events in the feed's first ``size`` bytes, which are complete lines.

        See :meth:`check` for ``now_ns``.
        """
        self._feed_count = count
        if size > (self._unread[-1][0] if self._unread else self._reader.offset):
            self._unread.append((size, now_ns))

    def check(self, run_description: Mapping[str, Any], now_ns: int) -> dict[str, Any]:
        """Check the events so far. If nothing is new, return only the counts.

        Args:
            run_description: the content of ``run.json``, whose ``pieces`` say where each node's log begins.
            now_ns: the time on a monotonic clock.
        """
        before = self._index.count
        changed = self._advance(run_description, now_ns)
        count = self._index.count
        progress: dict[str, Any] = {
            "judged_count": count,
            "has_more": count < self._reader.cursor or bool(self._unread),
        }
        if count == before:
            return progress
        try:
            log = self._index.load(run_description, self._move_window(run_description, changed))
        except LogFormatError:
            return progress
        coverage = asdict(Coverage(count, self._cut.prefix_count, self._feed_count))
        verdict, explanations = check_and_explain_log(log)
        if unchecked := self._index.requested.difference(run_description["instances"].values()):
            verdict = _with_unchecked(verdict, unchecked)
        return progress | {
            "coverage": coverage,
            "verdict": verdict.as_json() | coverage,
            "why": explanations | coverage,
        }

    def _advance(self, run_description: Mapping[str, Any], now_ns: int) -> set[int]:
        """Index the events of the consistent cut, and return the instances that have new ones."""
        starts = _starts(run_description["pieces"])
        instances = set(run_description["instances"].values())
        changed: set[int] = set()
        while True:
            changed |= self._index.add(self._cut.take(now_ns, starts), instances, starts)
            if not self._unread:
                return changed
            is_delayed = self._unread[0][1] > now_ns - LAB_LATE_NS
            if is_delayed and self._reader.cursor - self._index.count > _MAX_WAITING_EVENTS:
                return changed
            self._read_some()

    def _read_some(self) -> None:
        size, arrival_ns = self._unread[0]
        offset = self._reader.offset
        lines = self._reader.read(min(_READ_BYTES, size - offset)).split(b"\n")[:-1]
        for line in lines:
            self._cut.add([outline(json.loads(line), offset)], arrival_ns)
            offset += len(line) + 1
        # There are no lines if the file was truncated.
        if not lines or self._reader.offset >= size:
            self._unread.popleft()

    def _move_window(
        self, run_description: Mapping[str, Any], changed: set[int]
    ) -> set[int] | None:
        """Move the window of recently active instances, and check the instances that leave it.

        Return the instances that the next verdict covers, or ``None`` for all.
        """
        if len(run_description["instances"]) <= _WINDOW_COUNT:
            self._recent = list(run_description["instances"].values())
            return None
        active = [number for number in self._recent if number not in changed] + sorted(changed)
        leaving = active[:-_WINDOW_COUNT]
        self._recent = active[-_WINDOW_COUNT:]
        for first in range(0, len(leaving), _WINDOW_COUNT):
            self._find_suspects(run_description, leaving[first : first + _WINDOW_COUNT])
        return self._suspects.union(self._recent)

    def _find_suspects(self, run_description: Mapping[str, Any], instances: list[int]) -> None:
        """Remember instances that do not pass, so that later verdicts still cover them."""
        verdict = check_log(self._index.load(run_description, set(instances)).without(ALSO))
        if verdict.verdict == VIOLATED:
            violated = [violation.instance for violation in verdict.violations]
            self._suspects = set([*violated, *self._suspects][:_MAX_SUSPECTS])
        elif verdict.verdict != OK and not self._suspects:
            self._suspects = set(instances)


def _with_unchecked(verdict: Verdict, instances: set[int]) -> Verdict:
    """Return a verdict that does not pass, because it leaves out proposals in these instances."""
    first = min(instances)
    others = f" and {len(instances) - 1:,} more" if len(instances) > 1 else ""
    reason = (
        f"the proposals in instance {first}{others} are not checked until this part of "
        "the run is saved, because the instance began in an earlier part or by an external client"
    )
    return replace(
        verdict,
        verdict=VIOLATED if verdict.verdict == VIOLATED else UNKNOWN,
        unknown=(*verdict.unknown, Uncertainty(tuple(verdict.rules), reason, instance=first)),
    )


def _starts(pieces: Mapping[str, Any]) -> dict[str, At]:
    # An unavailable node has an empty list of pieces (ranges of its log).
    return {
        node: (ranges[0]["incarnation"], ranges[0]["first"])
        for node, ranges in pieces.items()
        if ranges
    }


def serve(feed: BinaryIO, requests: BinaryIO, answers: BinaryIO) -> None:
    """Answer requests until end-of-file. Each request reads only the new part of the feed.

    A request is one line of JSON: ``{"size", "count", "now_ns", "table", "has_viewers"}``. The
    reply starts with one line of JSON, ``{"has_more", "verdict", "why"}``, where the last two give
    the sizes in bytes of the documents that follow. If there is a new verdict, that line also has
    its ``result`` and ``coverage``.
    """
    checker: IncrementalChecker | MultiIncrementalChecker | None = None
    for line in requests:
        request = json.loads(line)
        run_description = request["table"]
        checker_class = (
            MultiIncrementalChecker
            if run_description.get("protocol") == ProtocolName.MULTI
            else IncrementalChecker
        )
        checker = checker or checker_class(feed, tuple(run_description["members"]))
        checker.read(request["size"], request["count"], request["now_ns"])
        # Without viewers, nothing is checked. A later check still needs the events' arrival times.
        reply: dict[str, Any] = {"has_more": True}
        if request["has_viewers"]:
            reply = checker.check(run_description, request["now_ns"])
        if "verdict" in reply:
            reply["result"] = reply["verdict"]["verdict"]
        parts = [compact(reply[name]) if name in reply else b"" for name in ("verdict", "why")]
        reply |= {"verdict": len(parts[0]), "why": len(parts[1])}
        answers.write(compact(reply) + b"\n" + b"".join(parts))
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


def main() -> None:
    """Run one job, and print its result as JSON."""
    job = sys.argv[1]
    path = Path(sys.argv[2])
    if job == FOLLOW:
        collect_rarely()
        follow(path)
        return
    # The process is short-lived, and each garbage collection would scan every event.
    gc.disable()
    print(json.dumps(conformance_of(path)))


if __name__ == "__main__":
    main()
