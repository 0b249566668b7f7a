"""The child process in which ``paxos-lab try FILE.py`` tests the user's Python classes.

Its arguments are the file, the time limit in seconds, and the names of the checks to run.
"""

import faulthandler
import os
import sys
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import asdict
from functools import cache, partial
from pathlib import Path
from typing import Any, Final

from node.runtime.bad_class import BadClass
from orchestrator.trial.classes import launcher
from orchestrator.trial.classes.answers import AnswerGuard
from orchestrator.trial.classes.checks import ClassChecks
from orchestrator.trial.classes.purity import Guard
from orchestrator.trial.classes.results import (
    HEADING,
    ClassResult,
    publish,
)
from orchestrator.trial.classes.shared_checks import check_rules
from orchestrator.trial.classes.user_errors import error_result
from orchestrator.trial.report import EXERCISE_MISSING, Outcome, PartResult
from orchestrator.utils.errors import LabError
from paxos.grading.attribution import checker_error
from paxos.grading.exercises.missing import missing_text
from paxos.grading.exercises.texts import EXERCISES
from paxos.protocol import Roles
from paxos.sandbox.user_code.grade import check_our_solution

_HANG_SHARE: Final = 1 / 30
"""A method of the user's class counts as hung if it runs for this fraction of the time limit."""
_HANG_LEAST_S: Final = 5


def _main(folder: Path, path: Path, time_s: int, parts: list[str]) -> None:
    guard = AnswerGuard(path)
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
        publish(folder, HEADING, "")
        publish(folder, parts[0], asdict(error_result(error)))
        return
    publish(folder, HEADING, _heading(guard, classes))
    for part, result in zip(parts, _tested(guard, classes, parts, folder), strict=False):
        publish(folder, part, asdict(result))


def _heading(guard: AnswerGuard, classes: dict[str, Any]) -> str:
    names = ", ".join(f"{kind.__name__} as {role}" for role, kind in classes.items())
    methods = ", ".join(dict.fromkeys(method.partition(".")[2] for method in guard.methods))
    return (
        f"Testing {names}, inside Paxos Lab's nodes.\n"
        f"Your methods: {methods or 'none'}. The rest is Paxos Lab's code.\n"
    )


def _tested(
    guard: AnswerGuard, classes: dict[str, Any], parts: list[str], folder: Path
) -> Iterator[PartResult]:
    """Run the parts that test the whole file, until one does not pass."""
    checks = ClassChecks(guard, classes, folder)
    rules: Callable[[], PartResult] = cache(lambda: check_rules(Roles(**classes), guard.snapshot))

    def fuzz() -> PartResult:
        # Random runs rarely make a proposer choose among three reports. Grading scripts select
        # this part by name, and rely on it to catch a wrong choice.
        result = checks.fuzz()
        return rules() if result.outcome is Outcome.KEPT and rules().call else result

    plays = dict(zip(launcher.PARTS, (rules, checks.explore, fuzz, checks.processes), strict=True))
    for part in parts:
        check = partial(_checked, guard, plays[part], part, is_last=part == parts[-1])
        result = _guarded(check, guard.path)
        yield ClassResult(**vars(result), methods=guard.methods)
        if launcher.is_last(result):
            return


def _guarded(check: Callable[[], PartResult], path: Path) -> PartResult:
    try:
        return check()
    except LabError as error:
        return error_result(error)
    except BadClass as error:
        # Its cause is the exception of a handler, which may be one of ours.
        cause = error.__cause__
        ours = checker_error(cause, str(path), check_our_solution) if cause else None
        return error_result(ours or error)
    except Exception as error:  # The user's code can cause any error in the checks.
        if ours := checker_error(error, str(path), check_our_solution):
            return error_result(ours)
        sentence = f"Testing {path.name} stopped with an unexpected error: {error!r}."
        return PartResult(Outcome.UNUSABLE, sentence=sentence)


def _checked(
    guard: AnswerGuard, play: Callable[[], PartResult], part: str, *, is_last: bool
) -> PartResult:
    """Run a part. A file that lacks an exercise gets feedback on the others, but never passes."""
    missing = guard.missing
    # Node processes would load the file as it is.
    if not missing or (len(missing) < len(EXERCISES) and part != "class.processes"):
        result = play()
        guard.ask_again()
        if not (missing and is_last) or launcher.is_last(result):
            return result
    sentence = missing_text(missing, guard.path.name)
    return PartResult(Outcome.UNUSABLE, EXERCISE_MISSING, sentence=sentence)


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
