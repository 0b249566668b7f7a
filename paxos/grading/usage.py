"""Check that a student's class uses the two answers that a supplied method must call.

The answers are ``pick_value`` and ``find_chosen``, and a student can delete or edit the method that
calls them. The check replaces the answer with a stub and sends a few messages to a node with the
class. This shows whether the answer is called, and whether its result is used.
"""

import ast
import inspect
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager
from typing import Any, Final, NamedTuple

from paxos.grading.exercises.clashes import has_supplied_code
from paxos.grading.exercises.file import role_classes, solved_names
from paxos.grading.exercises.missing import CALLERS, Missing, missing_exercises, never_called
from paxos.grading.exercises.texts import EXERCISES, Exercise
from paxos.grading.rule_check.search import INSTANCE, sent, started
from paxos.protocol import (
    Accept,
    Accepted,
    Ballot,
    Prepare,
    Promise,
    Proposal,
    Proposer,
    ProposeRequested,
    Received,
    Roles,
    Stored,
)
from paxos.user_classes.output import CallOutput

_NODE_COUNT: Final = 3
_LOW: Final = Ballot(1, 2)
_HIGH: Final = Ballot(2, 3)


class _Probe(NamedTuple):
    """A short run in which the answer is wrong.

    No two probes have the same values, because the student's code may cache its results.

    Attributes:
        ends_correctly: runs a node with a class, and returns whether it obeyed the rule.
        wrong_result: what the stub returns, or the exception that it raises.
    """

    ends_correctly: Callable[[Any], bool]
    wrong_result: str | type[Exception] | None


def _picking(name: str) -> Callable[[Any], bool]:
    def proposes_the_highest(user_class: Any) -> bool:
        step = started(Roles(proposer=user_class), _NODE_COUNT, 1, Stored(round=_HIGH.round))
        step = step.then(ProposeRequested(INSTANCE, 1, f"{name} client", 20_000))
        ballot = sent((step,), Prepare)[0].ballot
        reports = Proposal(_LOW, f"{name} low"), Proposal(_HIGH, f"{name} high"), None
        values = set()
        for source, report in enumerate(reports, start=1):
            step = step.then(Received(source, Promise(INSTANCE, ballot, report)))
            values |= {accept.value for accept in sent((step,), Accept)}
        return values == {f"{name} high"}

    return proposes_the_highest


def _voting(value: str, *ballots: Ballot) -> Callable[[Any], bool]:
    def learns_only_from_a_majority(user_class: Any) -> bool:
        step = started(Roles(learner=user_class), _NODE_COUNT, 1, Stored())
        for source, ballot in enumerate(ballots, start=1):
            step = step.then(Received(source, Accepted(INSTANCE, ballot, value)))
        is_chosen = len(set(ballots)) == 1
        return (step.node.learner.learned is not None) == is_chosen

    return learns_only_from_a_majority


_PROBES: Final = {
    "pick_value": (
        _Probe(_picking("first"), "first client"),
        _Probe(_picking("second"), "second low"),
        _Probe(_picking("third"), Exception),
    ),
    "find_chosen": (
        _Probe(_voting("first", _LOW, _LOW), None),
        _Probe(_voting("second", _LOW, _HIGH), "second"),
        _Probe(_voting("third", _LOW, _LOW), Exception),
    ),
}


def missing_or_uncalled(text: str, classes: Collection[type]) -> list[Missing]:
    """List the exercises for which our code would run instead of the student's."""
    missing = missing_exercises(text, classes)
    if has_supplied_code(ast.parse(text)):
        answered = set(EXERCISES) - {gap.exercise for gap in missing}
        missing += uncalled_answers(text, classes, answered)
    return sorted(missing, key=lambda gap: EXERCISES.index(gap.exercise))


def uncalled_answers(
    text: str, classes: Collection[type], exercises: Collection[Exercise]
) -> list[Missing]:
    """List those of the exercises whose answers none of the classes calls."""
    return [
        never_called(text, exercise)
        for exercise in exercises
        if exercise.name in CALLERS
        and not any(
            _is_called(user_class, exercise) for user_class in role_classes(classes, exercise)
        )
    ]


def is_overruled(user_class: type, exercise: Exercise) -> bool:
    """Return whether a class can obey the rule although this answer gives it a wrong result."""
    probes = _PROBES.get(exercise.name, ())
    return any(_observe(user_class, exercise, probe).is_correct for probe in probes)


def with_supplied_caller(user_class: type, exercise: Exercise) -> type:
    """Derive a class in which the supplied method, as we wrote it, calls the student's answer."""
    names = (other.name for other in EXERCISES if other.owner == exercise.owner)
    answers = {name: inspect.getattr_static(user_class, name) for name in names}
    bases = solved_names()[exercise.owner], user_class
    return type(user_class.__name__, bases, {**answers, "__module__": user_class.__module__})


def _is_called(user_class: type, exercise: Exercise) -> bool:
    probes = _PROBES[exercise.name]
    # A wrong on_promise may never start phase 2, which is no fault of pick_value.
    core_handlers = {"on_promise": Proposer.on_promise} if exercise.role == "proposer" else {}
    with _replaced(user_class, core_handlers):
        if not _observe(user_class, exercise, probes[0]).has_skipped_answer:
            return True
    return not _observe(user_class, exercise, probes[0]).has_skipped_answer


class _Observation(NamedTuple):
    """The result of a probe. Both facts are false if the run has raised an exception."""

    has_skipped_answer: bool = False
    is_correct: bool = False


def _observe(user_class: type, exercise: Exercise, probe: _Probe) -> _Observation:
    calls = []

    def stub(*args: object, **_: object) -> object:
        calls.append(args)
        if isinstance(probe.wrong_result, type):
            raise probe.wrong_result
        return probe.wrong_result

    output = CallOutput()
    output.is_muted = True
    try:
        with _replaced(user_class, {exercise.name: stub}), output:
            is_correct = probe.ends_correctly(user_class)
    except KeyboardInterrupt:
        raise
    except BaseException:  # If the student's code is the cause, the checks report it.
        return _Observation()
    return _Observation(not calls, is_correct)


@contextmanager
def _replaced(user_class: type, methods: Mapping[str, object]) -> Iterator[None]:
    originals = {name: vars(user_class)[name] for name in methods if name in vars(user_class)}
    for name, method in methods.items():
        setattr(user_class, name, method)
    try:
        yield
    finally:
        for name in methods:
            delattr(user_class, name)
        for name, method in originals.items():
            setattr(user_class, name, method)
