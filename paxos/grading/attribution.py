"""The decision whether an exception during a check comes from the student's code or from ours."""

import traceback
from collections.abc import Callable
from typing import Final

from paxos.grading.calls import InvalidCall
from paxos.user_classes.loops import EndlessLoop

_OUR_PACKAGES: Final = ("paxos.", "node.", "orchestrator.")
_USERS_OF_RESULTS: Final = (
    "paxos.protocol",
    "paxos.simulator",
    "paxos.explorer",
    "paxos.grading.calls",
)
"""The modules that run the handlers and carry out their effects, and so need valid results."""
_STATE_SEARCH: Final = "paxos.grading.rule_check.search"
"""It stores the student's states. The rules that it calls must cope with any answer."""
_LOG_CHECKER: Final = "paxos.checker"
"""It must cope with any log, also when the simulator calls it."""
_MESSAGE_LIMIT_CHARS: Final = 200


class CheckerError(Exception):
    """A bug in Paxos Lab that has ended a check. The message is for the user."""

    def __init__(self, error: BaseException) -> None:
        place = "".join(f" in {module}, line {line}" for module, line in _places(error, "")[-1:])
        super().__init__(
            "This is an error in Paxos Lab, so the code was not checked: "
            f"{repr(error)[:_MESSAGE_LIMIT_CHARS]}{place}. Please report it, with the code."
        )


def checker_error(
    error: BaseException, filename: str, check_our_solution: Callable[[], object]
) -> CheckerError | None:
    """Return an error of Paxos Lab, or ``None`` if the student's code has caused the exception.

    The traceback alone does not decide this where our code gets an argument or a result from the
    student's. There the student's code is the cause, unless our own solution raises as well.

    Args:
        check_our_solution: runs the same checks on our solution.
    """
    cause = error.problem if isinstance(error, InvalidCall) else error
    if isinstance(cause, str | EndlessLoop | MemoryError):
        return None
    places = [name for name, _ in _places(cause, filename)]
    if places[-1:] == [filename]:
        return None
    uses_results = any(place.startswith((filename, *_USERS_OF_RESULTS)) for place in places)
    uses_results = uses_results or places[-1:] == [_STATE_SEARCH]
    if not uses_results or any(place.startswith(_LOG_CHECKER) for place in places):
        return CheckerError(cause)
    try:
        check_our_solution()
    except Exception as ours:
        return CheckerError(ours.__cause__ or ours)
    return None


def _places(error: BaseException, filename: str) -> list[tuple[str, int]]:
    """List a traceback's lines in the student's file and in our modules, the outermost first."""
    places = []
    for frame, line in traceback.walk_tb(error.__traceback__):
        module = str(frame.f_globals.get("__name__"))
        if frame.f_code.co_filename == filename:
            places.append((filename, line))
        elif module.startswith(_OUR_PACKAGES):
            places.append((module, line))
    return places
