"""Closing the parts of a live run in the background, and summarising their verdicts."""

import contextlib
import json
import shutil
import subprocess
import sys
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Final

from orchestrator.results._run_folder import point_latest
from orchestrator.results.staging import made, part_of, rename_held
from orchestrator.utils import interpreter
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import Places
from orchestrator.web.live._recording.part import Part
from paxos.checker import Verdict

_WORKER: Final = "orchestrator.web.live._recording.close_part"
_JOB: Final = ".closing.json"
_VERDICTS: Final = ("ok", "unknown", "violated")
_EXIT_CODES: Final = (0, 3, 2, 1)
"""From best to worst: passed, unknown, not checked because of an error, failed."""
_SAFETY: Final = {
    "ok": "Safety held.",
    "violated": "Safety was violated.",
    "unknown": "Safety could not be fully checked.",
}
_PARTIAL: Final = (
    "Some rules were checked only in part, because a log starts in the middle of the cluster's "
    "history; `paxos-lab check` lists them."
)

Outcome = dict[str, Any]
"""The ``run``, ``verdict`` and ``exit_code`` of a part, and sometimes a ``note``."""


def outcome_of(run: str, verdict: Verdict, exit_code: int) -> Outcome:
    """Return the result of a part, with the number of operations if it is a Multi-Paxos run."""
    found = {"run": run, "verdict": verdict.verdict, "exit_code": exit_code}
    if verdict.protocol != "multi":
        return found
    return found | {"operations": verdict.operation_count, "is_partial": bool(verdict.not_checked)}


class Closer:
    """A queue of parts, which worker processes turn into run directories one at a time.

    Attributes:
        outcomes: the results so far, oldest first.
    """

    def __init__(self) -> None:
        self._thread = ThreadPoolExecutor(1, "close part")
        self.outcomes: list[Outcome] = []

    def submit(self, part: Part, job: Mapping[str, Any], *, is_last: bool) -> None:
        """Queue a part. The job waits on disk, so that a long queue needs little memory."""
        # If this write fails, the worker fails too, and the worker's failure is reported.
        with contextlib.suppress(OSError):
            (part.folder / _JOB).write_text(json.dumps(job), encoding="ascii")
        self._thread.submit(self._close, part, is_last=is_last)

    def wait(self) -> list[Outcome]:
        """Wait until every part is closed, and return all results."""
        self._thread.shutdown()
        return self.outcomes

    def _close(self, part: Part, *, is_last: bool) -> None:
        try:
            self.outcomes += _write_run(part)
        except Exception as error:  # Top of a thread: the other parts are still checked.
            note = f"it could not be checked, so its directory holds only the events: {error}"
            print(f"{part.live.run}: {note}", file=sys.stderr)
            self.outcomes.append(
                {"run": part.live.run, "verdict": "unknown", "exit_code": 2, "note": note}
            )
        # The controller closes the last feed, which readers may open after the run has ended.
        if not is_last:
            part.live.feed.close()


def _write_run(part: Part) -> list[Outcome]:
    logs, run = part.folder.parent, part.folder.name
    staging = part_of(logs, run)
    try:
        with contextlib.ExitStack() as holding:
            holding.enter_context(made(staging))
            outcomes = _run_worker(part.folder / _JOB, staging)
            with part.replaced():
                rename_held(lambda: staging.rename(part.folder), holding)
    finally:
        shutil.rmtree(staging, ignore_errors=True)
    point_latest(logs, run)
    return outcomes


def _run_worker(job: Path, staging: Path) -> list[Outcome]:
    done = subprocess.run(
        interpreter.command(_WORKER, str(job), str(staging)),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        env=interpreter.surroundings(),
        # Ctrl-C ends the run, which needs this result.
        start_new_session=True,
        check=False,
    )
    if done.returncode:
        last_line = done.stderr.decode(errors="replace").strip().rpartition("\n")[2]
        raise LabError(last_line or f"the checker exited with code {done.returncode}")
    return list(json.loads(done.stdout))


def worst_verdict(outcomes: Sequence[Outcome]) -> str:
    """Return the worst verdict, or ``ok`` if there is none."""
    return max((one["verdict"] for one in outcomes), key=_VERDICTS.index, default="ok")


def summary(last: Path, outcomes: Sequence[Outcome]) -> dict[str, Any]:
    """Return the result of a run, given the directory of its last part."""
    verdict = worst_verdict(outcomes)
    where = f"in {Places.shown(last)}"
    notes = [f"{one['run']}: {one['note']}." for one in outcomes if "note" in one]
    if counts := [one["operations"] for one in outcomes if "operations" in one]:
        checked = (
            f"{sum(counts):,} client operation{' was' if sum(counts) == 1 else 's were'} checked"
        )
        notes.insert(0, f"{checked} for linearizability.")
    if any(one.get("is_partial") for one in outcomes):
        notes.insert(1, _PARTIAL)
    if len(outcomes) > 1:
        where = f"in {len(outcomes)} parts, the last {where}"
    return {
        "run": last.name,
        "verdict": verdict,
        "sentence": " ".join(
            [f"The run has ended and is saved {where}.", _SAFETY[verdict], *notes[:3]]
        ),
        "exit_code": max((one["exit_code"] for one in outcomes), key=_EXIT_CODES.index),
        "parts": list(outcomes),
    }
