"""The check of a store from the skeleton, as the command's own process sees it."""

import contextlib
import json
import math
import os
import re
import signal
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, override

from orchestrator.trial.classes.access import Access
from orchestrator.trial.classes.launcher import WORKER_SETTINGS, awaited, worker_process
from orchestrator.trial.classes.results import ExerciseResult, typed_fields
from orchestrator.trial.report import Outcome, Report
from orchestrator.trial.runner import Waiting, troubled
from orchestrator.trial.store.job import StoreJob
from orchestrator.trial.store.stages import DEFAULT_SEED, RunSet
from orchestrator.trial.targets.base import TrialError
from orchestrator.utils import interpreter
from orchestrator.utils.paths import PROJECT

_SKELETON: Final = PROJECT / "examples" / "skeletons" / "store" / "store.py"


def play(
    path: Path,
    parts: Sequence[str],
    *,
    seed: int | None = None,
    time_s: int | None = None,
    access: Access | None = None,
    waiting: Waiting = contextlib.nullcontext,
) -> Iterator[tuple[str, ExerciseResult]]:
    """Yield the result of each stage in ``parts``, which must be in their order.

    Args:
        time_s: continue the search for this long, if the fixed runs take less.
        access: limits a submission. The user's own file has no such limits.
    """
    job = StoreJob(
        path.name if access else str(path),
        DEFAULT_SEED if seed is None else seed,
        # Stage 4 shares the time with the runs of stage 2, which it needs.
        (time_s or 0) / (2 if RunSet.POWER_LOSSES in parts else 1),
        _SKELETON.read_text(encoding="utf-8"),
        access,
    )
    path = Path(os.path.realpath(path))
    argv = interpreter.command(f"{__package__}.worker", json.dumps(job), str(path), *parts)
    unchecked = list(parts)
    with worker_process(argv, access) as worker:
        try:
            worker.start()
            while unchecked:
                with waiting(unchecked[0]):
                    fields = awaited(worker, unchecked[0], path, math.inf)
                yield unchecked.pop(0), ExerciseResult(**typed_fields(fields))
        except TrialError as error:
            yield from ((part, ExerciseResult(**vars(troubled(error)))) for part in unchecked)


def debug(path: Path, report: StagesReport) -> None:
    """Repeat the run that a report has shown under the debugger, on this process's terminal."""
    if report.first_miss:
        arguments = os.path.realpath(path), str(report.seed), report.first_miss
        argv = interpreter.command(f"{__package__}.debugger", *arguments)
        # Ctrl-C belongs to the debugger. Unlike SIG_IGN, a handler is not inherited.
        signal.signal(signal.SIGINT, lambda *_: None)
        subprocess.run(argv, env=interpreter.surroundings() | WORKER_SETTINGS, check=False)


class StagesReport(Report):
    """The report on a store. It explains only the first stage that did not pass."""

    @property
    def first_miss(self) -> str | None:
        """The name of that stage."""
        results = self.results.items()
        return next((name for name, result in results if result.outcome is not Outcome.KEPT), None)

    @property
    @override
    def exit_code(self) -> int:
        """0 if every stage has passed, and otherwise 1."""
        return 1 if self.first_miss else 0

    @override
    def ending(self, width: int) -> str:
        if not self.first_miss:
            return "\nPassed. A pass is no proof; --time searches further."
        rows = self.results[self.first_miss].explanation_rows(width)
        # A shell would run a pasted command in backquotes, and then run its output.
        rows = [f"  {row[1:-1]}" if re.fullmatch("`[^`]*`", row) else row for row in rows]
        return "\n".join(["", *rows, "", f"Failed at {self.first_miss}."])
