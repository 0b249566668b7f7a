"""The child process in which ``paxos-lab try FILE.py`` tests the user's Python classes.

Its arguments are the file, the time limit in seconds, and the names of the checks to run.
"""

import faulthandler
import json
import os
import sys
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import asdict
from functools import cache, partial
from pathlib import Path
from typing import Any, Final

from node.custom_roles import BadClass
from orchestrator.trial.classes import launcher
from orchestrator.trial.classes._answers import AnswerGuard, check_answer, missing_result
from orchestrator.trial.classes._results import (
    EXERCISE_PARTS,
    TOGETHER,
    ClassResult,
    ExerciseResult,
    Grade,
)
from orchestrator.trial.classes._shared_checks import check_rules
from orchestrator.trial.classes.checks import Judges
from orchestrator.trial.classes.purity import Guard
from orchestrator.trial.report import Outcome, Result
from orchestrator.trial.targets.process import last_rows
from orchestrator.utils._manual import with_manual_paths
from orchestrator.utils.errors import LabError
from paxos._exercises.loops import EndlessLoop
from paxos._exercises.missing import missing_text
from paxos._exercises.texts import EXERCISES
from paxos.protocol import Roles

_HANG_SHARE: Final = 1 / 30
"""A method of the user's class counts as hung if it runs for this fraction of the time limit."""
_HANG_LEAST_S: Final = 5


def _main(folder: Path, path: Path, time_s: int, parts: list[str]) -> None:
    def publish(name: str, data: object) -> None:
        (folder / "draft").write_text(json.dumps(data, default=str), encoding="utf-8")
        (folder / "draft").replace(folder / name)

    is_graded = parts[0] in (*EXERCISE_PARTS, TOGETHER)
    guard = AnswerGuard(path, requires_all=is_graded)
    stack = os.open(folder / launcher.STACK, os.O_WRONLY | os.O_CREAT)
    faulthandler.enable(stack)
    hang_s = max(time_s * _HANG_SHARE, min(_HANG_LEAST_S, time_s / 2))
    threading.Thread(target=_watch, args=(guard, hang_s, stack), daemon=True).start()
    # If the user's code calls os._exit, raise SystemExit instead, so that the traceback shows which
    # line made the call.
    os._exit = sys.exit  # type: ignore[assignment]
    try:
        classes = guard.load()
    except BadClass as error:
        publish(launcher.HEADING, "")
        for part in parts if is_graded else parts[:1]:
            publish(part, asdict(_not_loaded(guard, part, error)))
        return
    publish(launcher.HEADING, _heading(guard, classes))
    results = (
        _graded(guard, classes, parts) if is_graded else _tested(guard, classes, parts, folder)
    )
    for part, result in zip(parts, results, strict=False):
        publish(part, asdict(result))


def _heading(guard: AnswerGuard, classes: dict[str, Any]) -> str:
    names = ", ".join(f"{one.__name__} as {role}" for role, one in classes.items())
    methods = ", ".join(dict.fromkeys(one.partition(".")[2] for one in guard.methods))
    return (
        f"Testing {names}, inside Paxos Lab's nodes.\n"
        f"Your methods: {methods or 'none'}. The rest is Paxos Lab's code.\n"
    )


def _not_loaded(guard: AnswerGuard, part: str, error: BadClass) -> Result:
    """Return a part's result if the file has no usable classes, as when all were deleted."""
    if part in EXERCISE_PARTS and len(guard.missing) == len(EXERCISES):
        return missing_result(guard.missing[EXERCISES.index(EXERCISE_PARTS[part])], guard.path)
    return _stopped_by(error)


def _graded(guard: AnswerGuard, classes: dict[str, Any], parts: list[str]) -> Iterator[Result]:
    """Check each exercise, or all together. An error in an answer fails only that answer."""

    def together() -> Result:
        result = check_rules(Roles(**classes), shows_harm=False)
        guard.ask_again()
        return result

    for part in parts:
        check = together if part == TOGETHER else partial(check_answer, guard, EXERCISE_PARTS[part])
        result = _guarded(check, guard.path)
        if not isinstance(result, ExerciseResult):
            grade = Grade.PASSED if result.outcome is Outcome.KEPT else Grade.FAILED
            result = ExerciseResult(**vars(result), methods=guard.methods, grade=grade)
        yield result


def _tested(
    guard: AnswerGuard, classes: dict[str, Any], parts: list[str], folder: Path
) -> Iterator[Result]:
    """Run the parts that test the whole file, until one does not pass."""
    judges = Judges(guard, classes, folder)
    rules: Callable[[], Result] = cache(lambda: check_rules(Roles(**classes), guard.snapshot))

    def fuzz() -> Result:
        # Random runs rarely make a proposer choose among three reports. Grading scripts select
        # this part by name, and rely on it to catch a wrong choice.
        result = judges.fuzz()
        return rules() if result.outcome is Outcome.KEPT and rules().call else result

    plays = dict(zip(launcher.PARTS, (rules, judges.explore, fuzz, judges.processes), strict=True))
    for part in parts:
        check = partial(_checked, guard, plays[part], part, is_last=part == parts[-1])
        result = _guarded(check, guard.path)
        yield ClassResult(**vars(result), methods=guard.methods)
        if launcher.is_last(result):
            return


def _guarded(check: Callable[[], Result], path: Path) -> Result:
    try:
        return check()
    except (BadClass, LabError) as error:
        return _stopped_by(error)
    except Exception as error:  # The user's code can cause any error in the checks.
        sentence = f"Testing {path.name} stopped with an unexpected error: {error!r}."
        return Result(Outcome.UNUSABLE, sentence=sentence)


def _stopped_by(error: Exception) -> Result:
    """Describe an error, with what the failing call printed."""
    sentence = with_manual_paths(str(error))
    output = last_rows("".join(getattr(error, "__notes__", ())).encode())
    if isinstance(error.__cause__, EndlessLoop):
        return Result(Outcome.OUT_OF_TIME, "endless loop", sentence=sentence, output=output)
    return Result(Outcome.UNUSABLE, sentence=sentence, output=output)


def _checked(guard: AnswerGuard, play: Callable[[], Result], part: str, *, is_last: bool) -> Result:
    """Run a part. A file that lacks an exercise gets feedback on the others, but never passes."""
    missing = guard.missing
    # Node processes would load the file as it is.
    if not missing or (len(missing) < len(EXERCISES) and part != "class.processes"):
        result = play()
        guard.ask_again()
        if not (missing and is_last) or launcher.is_last(result):
            return result
    sentence = missing_text(missing, guard.path.name)
    return Result(Outcome.UNUSABLE, "an exercise is missing", sentence=sentence)


def _watch(guard: Guard, limit_s: float, stack: int) -> None:
    """Exit with a stack dump if a method of the user's class does not return within ``limit_s``.

    This uses the timer of ``faulthandler``, which fires even if the hung method holds the GIL.
    """
    seen = None
    while True:
        call = guard.call
        if call is None or call is not seen:
            faulthandler.dump_traceback_later(limit_s, file=stack, exit=True)
        seen = call
        time.sleep(min(limit_s / 10, 0.5))


if __name__ == "__main__":
    _main(Path(os.environ["PAXOS_STATE_DIR"]), Path(sys.argv[1]), int(sys.argv[2]), sys.argv[3:])
