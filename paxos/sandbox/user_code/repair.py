"""Checking of a user's fix for a broken variant."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any, Final

from paxos.events.rules import OWN_CLASSES
from paxos.sandbox.recipe import SandboxError, Stories
from paxos.sandbox.stories import bundled_stories
from paxos.sandbox.user_code.checks import Check, Subject, run_checks
from paxos.sandbox.user_code.handler import describe_error, repaired_implementation
from paxos.variants import VARIANTS, UnknownVariant, load

STATES: Final = 100_000
"""The state limit. Once past it, the model checker finishes its current depth and stops."""


def variants() -> dict[str, Any]:
    """List the broken variants in teaching order."""
    return {
        "variants": [
            {
                "name": variant.name,
                "change": variant.change,
                "breaks": variant.violates,
                "insight": str(variant.principle),
            }
            for variant in VARIANTS.values()
        ]
    }


def repair(
    name: str,
    source: str,
    stories: Stories | None = None,
    on_check: Callable[[str], object] | None = None,
) -> dict[str, Any]:
    """Replace a variant's broken handler with an edited one, and check the result.

    Args:
        source: functions or a whole class, as in the variant's file.
        stories: the recorded counterexamples. Defaults to the bundled ones.
        on_check: called with the name of each check when it starts.

    Returns:
        ``repaired``, a ``sentence`` for the user with its ``evidence``, and the result of each
        check. The checks are described in ``docs/reference/stored-formats.md``.

    Raises:
        SandboxError: the variant is unknown, or the source is unusable. The message has the
            line number.
    """
    try:
        variant = load(name)
    except UnknownVariant as unknown:
        raise SandboxError(str(unknown)) from unknown
    # This name makes the checkers require only what the paper requires, as for a user's classes.
    implementation = replace(repaired_implementation(variant, source), name=OWN_CLASSES)
    known = bundled_stories() if stories is None else stories
    try:
        reports, check = run_checks(Subject(implementation, variant, known, STATES), on_check)
    except BaseException as error:
        # Exceptions from the user's handler propagate through the core. Even SystemExit must
        # not stop the tab's Python.
        raise SandboxError(describe_error(error)) from error
    return _result(name, reports, check)


def _result(name: str, reports: dict[str, Any], last: Check) -> dict[str, Any]:
    counterexample = reports["counterexample"]
    tests = reports["tests"]
    model = reports["model"]
    return {
        "variant": name,
        "repaired": not last.failure,
        "sentence": last.sentence,
        "evidence": list(last.evidence),
        "call": last.call and last.call.as_json(),
        "violation": counterexample and counterexample["violation"],
        "explored": model
        and {"states": model["distinct"], "bounds": model["bounds"], "complete": model["complete"]},
        "can_choose": tests and tests["can_choose"],
        **reports,
    }
