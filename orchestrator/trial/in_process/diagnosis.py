"""Checks that tell a mistake in a user's classes from a harmless difference to our code."""

from functools import cache

from orchestrator.trial.in_process.loading import load_classes
from orchestrator.utils.classes_file import ClassesError, ClassesFile
from paxos.grading.rule_check import first_failure
from paxos.protocol import Accept, Ballot, Instance, Nack, Prepare, Send, Settings


@cache
def first_mistake(classes: ClassesFile, role: str | None = None) -> str:
    """Describe the first failure of the rule check in one or all roles, or return ``""``."""
    try:
        with load_classes(classes).running() as implementation:
            call = first_failure(implementation.roles, role)
    except ClassesError as error:
        return str(error).partition("\n")[0]
    return f"In {classes.name}, {call.sentence}." if call else ""


def requests_without_nack(classes: ClassesFile) -> set[str]:
    """Return the kinds of request that get no Nack when they are below the acceptor's promise."""
    low, high = Ballot(1, 2), Ballot(2, 3)
    with load_classes(classes).running() as implementation:
        acceptor = Instance.new(1, 1, (1, 2, 3), Settings(), implementation.roles).acceptor
        acceptor, _ = acceptor.on_prepare(3, Prepare(1, high))
        results = {
            "prepare": acceptor.on_prepare(2, Prepare(1, low)),
            "accept": acceptor.on_accept(2, Accept(1, low, "apple")),
        }
    return {
        request
        for request, (_, effects) in results.items()
        if not any(isinstance(e, Send) and isinstance(e.message, Nack) for e in effects)
    }
