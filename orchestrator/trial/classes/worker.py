"""The child process in which ``paxos-lab try FILE.py`` tests the user's Python classes.

Its arguments are the file, the time limit in seconds, and the names of the checks to run.
"""

import faulthandler
import json
import os
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import asdict
from functools import cache
from pathlib import Path
from typing import Final

from node.custom_roles import BadClass
from orchestrator.trial.classes import launcher
from orchestrator.trial.classes._shared_checks import check_rules
from orchestrator.trial.classes.checks import Judges
from orchestrator.trial.classes.purity import Guard
from orchestrator.trial.report import Outcome, Result
from orchestrator.trial.targets.process import last_rows
from orchestrator.utils._manual import with_manual_paths
from orchestrator.utils.errors import LabError
from paxos._exercises.file import empty_exercises
from paxos._exercises.loops import EndlessLoop
from paxos._exercises.texts import EXERCISES, Exercise, label
from paxos.protocol import Roles

_HANG_SHARE: Final = 1 / 30
"""A method of the user's class counts as hung if it runs for this fraction of the time limit."""
_HANG_LEAST_S: Final = 5


def _main(folder: Path, path: Path, time_s: int, parts: list[str]) -> None:
    def publish(name: str, data: object) -> None:
        (folder / "draft").write_text(json.dumps(data, default=str), encoding="utf-8")
        (folder / "draft").replace(folder / name)

    guard = Guard(path)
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
        publish(parts[0], asdict(_stopped_by(error)))
        return
    # Read this only once, because the user may edit the file while it is being tested.
    empty = empty_exercises(path.read_bytes())
    names = ", ".join(f"{one.__name__} as {role}" for role, one in classes.items())
    publish(launcher.HEADING, f"Testing {names}, inside Paxos Lab's nodes.\n")
    judges = Judges(guard, classes, folder)
    rules: Callable[[], Result] = cache(lambda: check_rules(Roles(**classes), guard.snapshot))

    def fuzz() -> Result:
        # Random runs rarely make a proposer choose among three reports. Grading scripts select
        # this part by name, and rely on it to catch a wrong choice.
        result = judges.fuzz()
        return rules() if result.outcome is Outcome.KEPT and rules().call else result

    plays = dict(zip(launcher.PARTS, (rules, judges.explore, fuzz, judges.processes), strict=True))
    for part in parts:
        try:
            result = _checked(guard, empty, plays[part], part, is_last=part == parts[-1])
        except (BadClass, LabError) as error:
            result = _stopped_by(error)
        except Exception as error:  # Top level of the process.
            sentence = f"Testing {path.name} stopped with an unexpected error: {error!r}."
            result = Result(Outcome.UNUSABLE, sentence=sentence)
        publish(part, asdict(result))
        if launcher.is_last(result):
            return


def _stopped_by(error: Exception) -> Result:
    """Describe an error, with what the failing call printed."""
    sentence = with_manual_paths(str(error))
    output = last_rows("".join(getattr(error, "__notes__", ())).encode())
    if isinstance(error.__cause__, EndlessLoop):
        return Result(Outcome.OUT_OF_TIME, "endless loop", sentence=sentence, output=output)
    return Result(Outcome.UNUSABLE, sentence=sentence, output=output)


def _checked(
    guard: Guard, empty: list[Exercise], play: Callable[[], Result], part: str, *, is_last: bool
) -> Result:
    """Run a part. A file with an empty exercise gets feedback on the others, but never passes."""
    # Node processes would load the file as it is.
    if not empty or (len(empty) < len(EXERCISES) and part != "class.processes"):
        result = play()
        guard.ask_again()
        if not (empty and is_last) or launcher.is_last(result):
            return result
    sentence = f"Still empty in {guard.path.name}: {', '.join(map(label, empty))}."
    return Result(Outcome.UNUSABLE, "an exercise is still empty", sentence=sentence)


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
