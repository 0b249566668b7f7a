"""The grade of one answer in a student's file, or of all its answers together.

1. Our code takes the place of the other answers, except for an earlier one that this answer calls.
2. A statement that fails is skipped. An answer fails if it is or uses such a statement.
3. An answer is missing if it leaves its work to our own method for the same rule.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from paxos._exercises.dependencies import dependencies
from paxos._exercises.file import fill_in, role_classes
from paxos._exercises.grade import Grade
from paxos._exercises.missing import Missing, missing_exercises
from paxos._exercises.statements import Skipped
from paxos._exercises.texts import EXERCISES, Exercise
from paxos.events.rules import OWN_CLASSES
from paxos.protocol import Config, Roles
from paxos.sandbox._checks import QUICK_STATES, Check, Subject, run_checks
from paxos.sandbox._grading.calls import CallMonitor, InvalidCall
from paxos.sandbox._grading.loading import Failure, LoadedFile, load
from paxos.sandbox._grading.observer import AnswerObserver
from paxos.sandbox.recipe import Stories
from paxos.simulator.fuzz import rare_collections
from paxos.simulator.parts import Parts
from paxos.variants import VARIANTS

OnCheck = Callable[[str], object] | None


@dataclass(frozen=True, slots=True)
class Graded:
    """A grade, and what decided it.

    Attributes:
        methods: the student's methods that were checked, such as ``MyAcceptor.on_prepare``.
        last_call: the call of the answer that raised an exception or had an invalid result.
    """

    grade: Grade
    cause: Check | Missing | Skipped | BaseException
    skipped: Sequence[Skipped] = ()
    methods: Sequence[str] = ()
    last_call: str = ""


def check_answer(
    text: str,
    filename: str,
    exercise: Exercise | None,
    stories: Stories | None = None,
    on_check: OnCheck = None,
    known_failures: Sequence[Failure] = (),
) -> Graded:
    """Grade one exercise. With ``None``, check all together, with our code for the missing ones.

    Args:
        stories: if given, they are searched for a run that shows the consequence of a mistake.
        on_check: called when each check starts, and so only after the file has been loaded.
    """
    observer = AnswerObserver(filename)
    with observer.watching_our_method(exercise):
        try:
            file = load(text, filename, known_failures)
            graded = _graded(file, exercise, observer, stories, on_check)
        except (SyntaxError, SeveralClasses) as error:
            return Graded(Grade.ERROR, error)
    if observer.borrowed:
        graded = Graded(Grade.MISSING, observer.borrowed)
    return replace(graded, skipped=file.skipped)


def check_roles(
    roles: Roles,
    exercise: Exercise | None,
    stories: Stories,
    on_check: OnCheck,
    *,
    shows_harm: bool = True,
) -> Check:
    """Run the checks of one exercise, or of all, on any role classes."""
    parts = Parts(roles, name=OWN_CLASSES)
    unnarrated = {story: _unnarrated(data) for story, data in stories.items()}
    variant = VARIANTS[(exercise or EXERCISES[0]).variant]
    role = exercise.role if exercise else None
    subject = Subject(
        parts, variant, unnarrated, QUICK_STATES, is_exercise=True, role=role, shows_harm=shows_harm
    )
    with rare_collections():
        return run_checks(subject, on_check)[1]


class SeveralClasses(Exception):
    """The file does not show which of its classes has an answer."""


def _graded(
    file: LoadedFile,
    exercise: Exercise | None,
    observer: AnswerObserver,
    stories: Stories | None,
    on_check: OnCheck,
) -> Graded:
    found = {one.role: _role_class(file, one) for one in ([exercise] if exercise else EXERCISES)}
    classes: dict[str, Any] = {role: own for role, own in found.items() if own}
    all_missing = missing_exercises(file.text, classes.values(), requires_all=True)
    missing = {one.exercise: one for one in all_missing}
    kept = [one for one in EXERCISES if one not in missing]
    if exercise:
        bases = [base.__name__ for own in classes.values() for base in own.__mro__]
        needed = dependencies(file.text, exercise, bases)
        for one in file.skipped:
            if exercise.owner in one.names or not file.classes:
                return Graded(Grade.ERROR, one)
            if any((one.owner, name) in needed for name in one.names):
                return Graded(Grade.FAILED, one)
        if exercise in missing:
            return Graded(Grade.MISSING, missing[exercise])
        kept = [one for one in kept if (bases[0], one.name) in needed]
        observer.wrap(classes[exercise.role], exercise)
    elif configs := [one for one in file.classes if Config in one.__mro__[1:]]:
        classes["config"] = configs[-1]
    fill_in(classes.values(), [one for one in EXERCISES if one not in kept])
    methods = [f"{classes[one.role].__name__}.{one.name}" for one in kept]
    monitor = CallMonitor()
    for role, own in classes.items():
        monitor.wrap(role, own)
    try:
        check = check_roles(
            Roles(**classes), exercise, stories or {}, on_check, shows_harm=stories is not None
        )
        if not check.failure:
            monitor.repeat_calls()
    except BaseException as error:  # User code may raise anything, even SystemExit.
        last_call = observer.last_call() if isinstance(error, InvalidCall) else ""
        return Graded(Grade.FAILED, error, methods=methods, last_call=last_call)
    return Graded(Grade.FAILED if check.failure else Grade.PASSED, check, methods=methods)


def _role_class(file: LoadedFile, exercise: Exercise) -> type | None:
    """Select the most derived class of a role. Among several, the supplied name decides."""
    own = role_classes(file.classes, exercise)
    leaves = [one for one in own if not any(one in other.__mro__[1:] for other in own)]
    if len(leaves) <= 1:
        return next(iter(leaves), None)
    if named := [one for one in own if one.__name__ == exercise.owner]:
        return named[-1]
    names = " and ".join(one.__name__ for one in leaves)
    raise SeveralClasses(f"{names} are {exercise.role}s; name one of them {exercise.owner}")


def _unnarrated(story: Mapping[str, Any]) -> dict[str, Any]:
    """Remove a story's commentary, which describes the mistake of its own variant."""
    steps = ({key: one for key, one in step.items() if key != "say"} for step in story["steps"])
    texts = {"title": "A run with your code", "predict": "Which rule does your code break?"}
    return {**story, **texts, "steps": list(filter(None, steps))}
