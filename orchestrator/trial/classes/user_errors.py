"""The descriptions of a mistake in the user's classes, as the result of a part."""

import inspect
from pathlib import Path

from node import custom_roles
from node.runtime.bad_class import BadClass
from orchestrator.trial.output import last_lines
from orchestrator.trial.report import Outcome, PartResult
from orchestrator.utils.manual import with_manual_paths
from paxos.grading.calls import InvalidCall
from paxos.sandbox.user_code.checks import Check
from paxos.user_classes.loops import EndlessLoop


def located(path: Path, invalid: InvalidCall) -> BadClass:
    """Name the user's line for an invalid call. What the call printed is attached as a note."""
    call = invalid.call
    where = custom_roles.place_of(path, inspect.unwrap(call.handler))
    if where == path.name:  # The handler is inherited.
        where = custom_roles.place_of(path, type(call.state))
    if isinstance(invalid.problem, str):
        error = BadClass(f"{where}: {call.name} {invalid.problem}.")
    else:
        error = custom_roles.raised(path, invalid.problem, call.name, where)
        error.__cause__ = invalid.problem
    if invalid.printed:
        error.add_note(invalid.printed)
    return error


def error_result(error: Exception) -> PartResult:
    """Describe an error, with what the failing call printed."""
    sentence = with_manual_paths(str(error))
    output = last_lines("".join(getattr(error, "__notes__", ())).encode())
    if isinstance(error.__cause__, EndlessLoop):
        return PartResult(Outcome.OUT_OF_TIME, "endless loop", sentence=sentence, output=output)
    return PartResult(Outcome.UNUSABLE, sentence=sentence, output=output)


def check_result(check: Check) -> PartResult:
    """Describe the last check of "Write Paxos" that ran."""
    if not check.failure:
        return PartResult(
            Outcome.KEPT, "each rule on small inputs, and the other tests of Write Paxos"
        )
    violations = check.run.violations if check.run else ()
    return PartResult(
        Outcome.BROKEN,
        f"a call of {check.call.method}" if check.call else "a test of Write Paxos",
        violations[0].rule if violations else None,
        check.sentence,
        check.evidence,
        call=check.call,
    )
