"""Tests a user's role classes for ``paxos-lab try``, in a supervised worker process."""

import contextlib
import json
import math
import os
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, Final

from node.custom_roles import place
from orchestrator.trial.classes.access import Access
from orchestrator.trial.classes.confinement import worker_environment
from orchestrator.trial.classes.limits import CPU_LIMIT_S, stack_frames
from orchestrator.trial.classes.results import (
    EXERCISE_PARTS,
    HEADING,
    TOGETHER,
    ClassResult,
    ExerciseResult,
    typed_fields,
)
from orchestrator.trial.report import Outcome, PartResult
from orchestrator.trial.runner import Waiting, troubled
from orchestrator.trial.targets.base import TimeIsUp, TrialError
from orchestrator.trial.targets.process import LocalProgram, Processes
from orchestrator.utils import interpreter
from paxos.grading.exercises.grade import Grade

PARTS: Final = ("class.rules", "class.explorer", "class.fuzz", "class.processes")
TIME_S: Final = 300
"""The default time limit. The parts do a fixed amount of work, so only a slow machine needs it."""
STACK: Final = "stack"
"""The name of the file to which the worker writes its stack trace if it crashes."""
WORKER_SETTINGS: Final = {"PYTHONHASHSEED": "0", "OPENBLAS_NUM_THREADS": "1"}
"""With a fixed hash seed, code that iterates over a set behaves alike in every trial. NumPy would
reserve memory for each core, which counts towards an answer's limit."""

_POLL_S: Final = 0.05


def play(
    path: Path,
    parts: Sequence[str],
    time_s: int | None,
    say: Callable[[str], None],
    *,
    keep_going: bool = False,
    access: Access | None = None,
    waiting: Waiting = contextlib.nullcontext,
) -> Iterator[tuple[str, PartResult]]:
    """Run the parts until one fails, or all of them if ``keep_going`` is true.

    The exercises among the parts run first. All of them run, and a failure stops no other part.

    Args:
        access: limits the exercises of a submission. The user's own file has no such limits.
    """
    # Unlike Path.resolve, this does not raise an error for a loop of symbolic links.
    path = Path(os.path.realpath(path))
    exercises = [part for part in parts if _is_graded(part)]
    others = [part for part in parts if not _is_graded(part)]
    headings: set[str] = set()

    def say_once(heading: str) -> None:
        if heading not in headings:
            say(f"\n{heading}" if headings else heading)
            headings.add(heading)

    # This worker limits each answer itself. If it fills the disk, the next worker continues.
    while exercises:
        limit_s = time_s or CPU_LIMIT_S
        results = _play_in_worker(
            path, list(exercises), limit_s, math.inf, say_once, waiting, access
        )
        for part, result in results:
            exercises.remove(part)
            yield part, result
    time_s = time_s or TIME_S
    deadline = time.monotonic() + time_s
    for batch in [[part] for part in others] if keep_going or not others else [others]:
        unchecked = list(batch)
        for part, result in _play_in_worker(path, batch, time_s, deadline, say_once, waiting):
            unchecked.remove(part)
            yield part, result
        for part in unchecked:
            yield part, ClassResult(Outcome.NOT_CHECKED, "an earlier part did not pass")


def worker_process(
    argv: Sequence[str], access: Access | None
) -> contextlib.AbstractContextManager[Processes]:
    """Return a supervised process that has not yet started."""
    environment = worker_environment(access.packages) if access else interpreter.surroundings()
    return LocalProgram(argv, environment | WORKER_SETTINGS, inherits_environment=False).node()


def _is_graded(part: str) -> bool:
    return part in (*EXERCISE_PARTS, TOGETHER)


def _play_in_worker(
    path: Path,
    parts: Sequence[str],
    time_s: int,
    deadline: float,
    say: Callable[[str], None],
    waiting: Waiting,
    access: Access | None = None,
) -> Iterator[tuple[str, PartResult]]:
    """Yield the results of the first parts, as many as one worker produces."""
    arguments = [str(path), str(time_s), *parts]
    if _is_graded(parts[0]):
        argv = interpreter.command(f"{__package__}.exercise_worker", json.dumps(access), *arguments)
    else:
        argv = interpreter.command(f"{__package__}.worker", *arguments)
    with worker_process(argv, access) as worker:
        try:
            worker.start()
            with waiting(f"loading {path.name}"):
                heading = awaited(worker, HEADING, path, deadline)
            if heading:
                say(heading)
        except TrialError as error:
            # A worker for the other exercises would not start either.
            for part in parts if _is_graded(parts[0]) else parts[:1]:
                yield part, _interrupted(part, error, Grade.ERROR)
            return
        for part in parts:
            try:
                with waiting(part):
                    result = _decoded(part, awaited(worker, part, path, deadline))
            except TrialError as error:
                yield part, _interrupted(part, error, Grade.FAILED)
                return
            yield part, result
            if is_last(result) and not _is_graded(part):
                return


def _decoded(part: str, fields: dict[str, Any]) -> PartResult:
    kind = ExerciseResult if _is_graded(part) else ClassResult
    return kind(**typed_fields(fields))


def _interrupted(part: str, trouble: TrialError, grade: Grade) -> PartResult:
    """Return the result of a part whose worker has ended or has run out of time."""
    fields = vars(troubled(trouble))
    if not _is_graded(part):
        return ClassResult(**fields)
    return ExerciseResult(**fields, grade=grade)


def is_last(result: PartResult) -> bool:
    """Return whether this result stops the trial."""
    return result.outcome not in (Outcome.KEPT, Outcome.NOT_CHECKED)


def awaited(worker: Processes, name: str, path: Path, deadline: float) -> Any:
    """Return the data that a worker publishes under a name."""
    while True:
        ended = worker.ended()
        if (file := worker.state_dir / name).exists():
            return json.loads(file.read_bytes())
        if ended:
            raise _exit_reason(worker, ended, path)
        if time.monotonic() > deadline:
            raise TimeIsUp("")
        time.sleep(_POLL_S)


def _exit_reason(worker: Processes, ended: str, path: Path) -> TrialError:
    """Explain why a worker exited, from the stack that ``faulthandler`` wrote (innermost first)."""
    file = worker.state_dir / STACK
    stack = file.read_bytes() if file.exists() else b""
    where = place(path, stack_frames(stack))
    if stack.startswith(b"Timeout"):
        sentence = f"{where}: the call did not return. A handler must not block or loop forever."
        return TimeIsUp(sentence if where else "", worker.output())
    return TrialError(
        f"{where or path.name}: the process running this code {ended}.", worker.output()
    )
