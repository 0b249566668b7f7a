"""The advice that follows the runs of a scenario with a user's role classes."""

import shlex
from collections.abc import Sequence

from rich.console import Console

from orchestrator.console.layout import paragraph
from orchestrator.results.stopped import StoppedResult
from orchestrator.results.writer import Result
from orchestrator.trial.in_process.diagnosis import first_mistake
from orchestrator.utils.classes_file import ClassesFile
from paxos.checker import OK
from paxos.events.class_errors import REASON_PREFIX


def show_advice(console: Console, results: Sequence[Result], classes: ClassesFile) -> None:
    """Tell the author of the classes what to do after a failure, or how little a pass proves."""
    failed = [result for result in results if result.exit_code]
    if not failed:
        paragraph(
            console,
            "One run proves little: unsafe code often passes a scenario. To check your code "
            f"against each rule, run {try_command(classes)}.",
        )
    elif text := _after_failure(classes, failed[0]):
        paragraph(console, text, "yellow")


def try_command(classes: ClassesFile) -> str:
    """Return the command that tests the classes against each rule, in backticks."""
    return f"`paxos-lab try {shlex.quote(classes.path)}`"


def _after_failure(classes: ClassesFile, result: Result) -> str:
    """Say whether a run that did not go as expected points to a mistake in the classes."""
    if REASON_PREFIX in (result.failure or ""):
        return f"{result.failure}."
    if result.caught:
        return ""
    if result.verdict.violations:
        return f"To look for the mistake in your code, run {try_command(classes)}."
    is_aborted = isinstance(result, StoppedResult) and not result.timed_out
    if result.verdict.verdict != OK or is_aborted:
        return ""
    if mistake := first_mistake(classes):
        return f"{mistake} For details, run {try_command(classes)}."
    return (
        "A scenario's steps and expectations describe the code that it was written for. Correct "
        f"code may differ, for example by sending no Nack, so this does not make {classes.name} "
        "unsafe."
    )
