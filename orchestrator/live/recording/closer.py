"""Closing the parts of a live run in the background."""

import contextlib
import errno
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any, Final

from orchestrator.admin.clients.replies import PartOutcome
from orchestrator.live.recording.outcomes import unwritten
from orchestrator.live.recording.part import PartDirectory
from orchestrator.results.run_folder import point_latest
from orchestrator.results.staging import made, part_of
from orchestrator.results.whole_run import save_results
from orchestrator.utils import interpreter
from orchestrator.utils.errors import LabError

_WORKER: Final = "orchestrator.live.recording.close_part"
_JOB_FILE: Final = ".closing.json"
NO_SPACE: Final = frozenset({errno.ENOSPC, errno.EDQUOT})
"""The errors of a full disk. The worker exits with such an error's number."""


class Closer:
    """A queue of parts, which worker processes turn into run directories one at a time.

    Attributes:
        outcomes: the results so far, oldest first.
    """

    def __init__(self) -> None:
        self._thread = ThreadPoolExecutor(1, "close part")
        self._queued: list[Future[None]] = []
        self.outcomes: list[PartOutcome] = []

    def submit(self, part: PartDirectory, job: Mapping[str, Any], *, is_last: bool) -> None:
        """Queue a part. The job waits on disk, so that a long queue needs little memory."""
        try:
            (part.folder / _JOB_FILE).write_text(json.dumps(job), encoding="ascii")
        except OSError as error:
            part.fail(error)
        self._queued.append(self._thread.submit(self._close, part, is_last=is_last))

    def wait(self, report: Callable[[str], None]) -> list[PartOutcome]:
        """Wait until every part is closed, and return all results.

        Args:
            report: receives a progress message for each part that must be waited for.
        """
        for number, closing in enumerate(self._queued, 1):
            if not closing.done():
                report(f"Checking part {number} of {len(self._queued)}.")
            closing.result()
        self._thread.shutdown()
        return self.outcomes

    def _close(self, part: PartDirectory, *, is_last: bool) -> None:
        try:
            self.outcomes += _outcomes_of(part)
        except Exception as error:  # Top of a thread: the other parts are still checked.
            note = f"it could not be checked, so its directory holds only the events: {error}"
            print(f"{part.live.run}: {note}", file=sys.stderr)
            self.outcomes.append(
                {"run": part.live.run, "verdict": "unknown", "exit_code": 2, "note": note}
            )
        if not is_last or len(self.outcomes) > 1:
            # On a full disk, readers fall back on each part's own verdict.
            with contextlib.suppress(OSError):
                save_results(part.folder, self.outcomes)
        # The controller closes the last feed, which readers may open after the run has ended.
        if not is_last:
            part.live.feed.close()


def _outcomes_of(part: PartDirectory) -> list[PartOutcome]:
    if not part.live.feed.failure:
        try:
            return _write_run(part)
        except OSError as error:
            if error.errno not in NO_SPACE:
                raise
            part.fail(error)
    return [unwritten(part.live.run, part.live.feed.failure)]


def _write_run(part: PartDirectory) -> list[PartOutcome]:
    logs = part.folder.parent
    run = part.folder.name
    staging = part_of(logs, run)
    try:
        with made(staging):
            outcomes = _run_worker(part.folder / _JOB_FILE, staging)
            with part.replaced():
                staging.rename(part.folder)
    finally:
        shutil.rmtree(staging, ignore_errors=True)
    point_latest(logs, run)
    return outcomes


def _run_worker(job: Path, staging: Path) -> list[PartOutcome]:
    process = subprocess.run(
        interpreter.command(_WORKER, str(job), str(staging)),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        env=interpreter.surroundings(),
        # Ctrl-C ends the run, which needs this result.
        start_new_session=True,
        check=False,
    )
    if process.returncode in NO_SPACE:
        raise OSError(process.returncode, os.strerror(process.returncode))
    if process.returncode:
        last_line = process.stderr.decode(errors="replace").strip().rpartition("\n")[2]
        raise LabError(last_line or f"the checker exited with code {process.returncode}")
    return list(json.loads(process.stdout))
