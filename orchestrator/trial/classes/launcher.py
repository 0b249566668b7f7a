"""Tests a user's role classes for ``paxos-lab try``, in a supervised worker process."""

import json
import re
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, Final

from node.custom_roles import place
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
    """Run the parts until one fails, or all of them if ``keep_going`` is true."""
    path, time_s = path.resolve(), time_s or TIME_S
    deadline = time.monotonic() + time_s
    # A worker ends at its first failure, and the user's code may crash it or make it hang.
    for batch in [[part] for part in parts] if keep_going else [parts]:
        yield from _play_in_worker(path, batch, time_s, deadline, say)
        say = lambda _: None  # noqa: E731 - every worker has the same heading


def _play_in_worker(
    path: Path, parts: Sequence[str], time_s: int, deadline: float, say: Callable[[str], None]
) -> Iterator[tuple[str, Result]]:
    argv = interpreter.command(f"{__package__}.worker", str(path), str(time_s), *parts)
    # Fix the hash seed, so that a class that iterates over a set behaves alike in every trial.
    with LocalProgram(argv, interpreter.surroundings() | {"PYTHONHASHSEED": "0"}).node() as worker:
        stopped = ""
        for part in parts:
            if stopped:
                yield part, Result(Outcome.NOT_JUDGED, stopped)
                continue
            try:
                if part == parts[0]:
                    worker.start()
                    if heading := _awaited(worker, HEADING, path, deadline):
                        say(heading)
                fields = _awaited(worker, part, path, deadline)
                fields["call"] = fields["call"] and FailedCall(**fields["call"])
                run = fields["run"] and Path(fields["run"])
                result = Result(**fields | {"outcome": Outcome(fields["outcome"]), "run": run})
            except Trouble as trouble:
                result = troubled(trouble)
            if is_last(result):
                stopped = "an earlier part did not pass"
            yield part, result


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
