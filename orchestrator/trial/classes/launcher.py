"""Tests a user's role classes for ``paxos-lab try``, in a supervised worker process."""

import json
import os
import re
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, Final

from node.custom_roles import place
from orchestrator.trial.classes._results import (
    EXERCISE_PARTS,
    TOGETHER,
    ClassResult,
    ExerciseResult,
    Grade,
)
from orchestrator.trial.report import Outcome, Result
from orchestrator.trial.runner import troubled
from orchestrator.trial.targets.base import TimeIsUp, Trouble
from orchestrator.trial.targets.process import LocalProgram, Processes
from orchestrator.utils import interpreter
from paxos._rule_check import FailedCall

PARTS: Final = ("class.rules", "class.explorer", "class.fuzz", "class.processes")
TIME_S: Final = 300
"""The default time limit. The parts do a fixed amount of work, so only a slow machine needs it."""
HEADING: Final = "heading"
STACK: Final = "stack"
"""The name of the file to which the worker writes its stack trace if it crashes."""

_POLL_S: Final = 0.05
_FRAME: Final = re.compile(r'File "(.*)", line (\d+)')


def play(
    path: Path,
    parts: Sequence[str],
    time_s: int | None,
    say: Callable[[str], None],
    *,
    keep_going: bool = False,
) -> Iterator[tuple[str, Result]]:
    """Run the parts until one fails, or all of them if ``keep_going`` is true.

    The exercises among the parts run first. All of them run, and a failure stops no other part.
    """
    # Unlike Path.resolve, this does not raise an error for a loop of symbolic links.
    path, time_s = Path(os.path.realpath(path)), time_s or TIME_S
    deadline = time.monotonic() + time_s

    def in_worker(batch: Sequence[str]) -> Iterator[tuple[str, Result]]:
        nonlocal say
        yield from _play_in_worker(path, batch, time_s, deadline, say)
        say = lambda _: None  # noqa: E731 - every worker has the same heading

    # The user's code may crash a worker or make it hang, and the next worker then continues.
    exercises = [part for part in parts if _is_graded(part)]
    while exercises:
        for part, result in in_worker(list(exercises)):
            exercises.remove(part)
            yield part, result
    others = [part for part in parts if not _is_graded(part)]
    for batch in [[part] for part in others] if keep_going or not others else [others]:
        unchecked = list(batch)
        for part, result in in_worker(batch):
            unchecked.remove(part)
            yield part, result
        for part in unchecked:
            yield part, ClassResult(Outcome.NOT_JUDGED, "an earlier part did not pass")


def _is_graded(part: str) -> bool:
    return part in (*EXERCISE_PARTS, TOGETHER)


def _play_in_worker(
    path: Path, parts: Sequence[str], time_s: int, deadline: float, say: Callable[[str], None]
) -> Iterator[tuple[str, Result]]:
    """Yield the results of the first parts, as many as one worker produces."""
    argv = interpreter.command(f"{__package__}.worker", str(path), str(time_s), *parts)
    # Fix the hash seed, so that a class that iterates over a set behaves alike in every trial.
    with LocalProgram(argv, interpreter.surroundings() | {"PYTHONHASHSEED": "0"}).node() as worker:
        try:
            worker.start()
            if heading := _awaited(worker, HEADING, path, deadline):
                say(heading)
        except Trouble as trouble:
            # Loading the file would fail for the other exercises too.
            for part in parts if _is_graded(parts[0]) else parts[:1]:
                yield part, _interrupted(part, trouble, Grade.ERROR)
            return
        for part in parts:
            try:
                result = _decoded(part, _awaited(worker, part, path, deadline))
            except Trouble as trouble:
                yield part, _interrupted(part, trouble, Grade.FAILED)
                return
            yield part, result
            if is_last(result) and not _is_graded(part):
                return


def _decoded(part: str, fields: dict[str, Any]) -> Result:
    fields["outcome"] = Outcome(fields["outcome"])
    fields["call"] = fields["call"] and FailedCall(**fields["call"])
    fields["run"] = fields["run"] and Path(fields["run"])
    if not _is_graded(part):
        return ClassResult(**fields)
    return ExerciseResult(**fields | {"grade": Grade(fields.get("grade", Grade.ERROR))})


def _interrupted(part: str, trouble: Trouble, grade: Grade) -> Result:
    """Return the result of a part whose worker has ended or has run out of time."""
    fields = vars(troubled(trouble))
    if not _is_graded(part):
        return ClassResult(**fields)
    # A timeout without a line of the user's code may be caused by a slow machine.
    is_slow = isinstance(trouble, TimeIsUp) and not str(trouble)
    return ExerciseResult(**fields, grade=Grade.TIMED_OUT if is_slow else grade)


def is_last(result: Result) -> bool:
    """Return whether this result stops the trial."""
    return result.outcome not in (Outcome.KEPT, Outcome.NOT_JUDGED)


def _awaited(worker: Processes, name: str, path: Path, deadline: float) -> Any:
    while True:
        ended = worker.ended()
        if (file := worker.state_dir / name).exists():
            return json.loads(file.read_bytes())
        if ended:
            raise _exit_reason(worker, ended, path)
        if time.monotonic() > deadline:
            raise TimeIsUp("")
        time.sleep(_POLL_S)


def _exit_reason(worker: Processes, ended: str, path: Path) -> Trouble:
    """Explain why a worker exited, from the stack that ``faulthandler`` wrote (innermost first)."""
    file = worker.state_dir / STACK
    stack = file.read_bytes().decode("unicode_escape", "replace") if file.exists() else ""
    where = place(path, [(name, int(line)) for name, line in reversed(_FRAME.findall(stack))])
    if stack.startswith("Timeout"):
        sentence = f"{where}: the call did not return. A handler must not block or loop forever."
        return TimeIsUp(sentence if where else "", worker.output())
    return Trouble(f"{where or path.name}: the process running this code {ended}.", worker.output())
