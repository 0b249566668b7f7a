"""The grade of one answer in a student's file, or of all its answers together.

The web UI and ``try`` both use this check, so that a student and a teacher get the same result.
Each answer is checked separately, so that one mistake does not fail unrelated exercises.
An answer is the method that the student writes for an exercise. "Our" code is Paxos Lab's own, and a
supplied method is one that the exercise file already contains.

1. Our code takes the place of the other answers, except for an earlier one that this answer calls.
2. A statement that fails is skipped. An answer fails if it is or uses such a statement.
3. An answer is missing if it leaves its work to our own method for the same rule, or never runs.
4. If an edited supplied method overrules an answer, the answer must also pass with the original.
5. A failure that may be due to an older Python than the web UI's is an error, not the student's.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from paxos.events.rules import OWN_CLASSES
from paxos.grading.added_arguments import AddedArguments, UnknownArguments
from paxos.grading.attribution import CheckerError, checker_error
from paxos.grading.calls import CallMonitor, InvalidCall
from paxos.grading.exercises.dependencies import dependencies
from paxos.grading.exercises.file import fill_in, role_classes, solved_names
from paxos.grading.exercises.grade import Grade
from paxos.grading.exercises.missing import CALLERS, Missing, missing_exercises, never_called
from paxos.grading.exercises.statements import Skipped
from paxos.grading.exercises.texts import EXERCISES, Exercise
from paxos.grading.loading import Failure, LoadedFile, load
from paxos.grading.observer import AnswerObserver
from paxos.grading.usage import is_overruled, uncalled_answers, with_supplied_caller
from paxos.protocol import Config, Roles
from paxos.sandbox.recipe import Stories
from paxos.sandbox.user_code.checks import QUICK_STATES, Check, Subject, run_checks
from paxos.simulator.implementation import Implementation
from paxos.simulator.seed_loop import rare_collections
from paxos.variants import VARIANTS

OnCheck = Callable[[str], object] | None


@dataclass(frozen=True, slots=True)
class Graded:
    """A grade, and what decided it.

    Attributes:
        methods: the student's methods that were checked, such as ``MyAcceptor.on_prepare``.
        last_call: the call of the answer that raised an exception or had an invalid result.
        needs_newer_python: whether the cause is code that only a newer Python can run.
    """

    grade: Grade
    cause: Check | Missing | Skipped | BaseException
    skipped: Sequence[Skipped] = ()
    methods: Sequence[str] = ()
    last_call: str = ""
    needs_newer_python: bool = False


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
            graded = _graded(file, filename, exercise, observer, stories, on_check)
        except (SyntaxError, SeveralClasses) as error:
            return Graded(Grade.ERROR, error)
        except Exception as error:
            return Graded(Grade.ERROR, CheckerError(error))
    if observer.borrowed:
        graded = Graded(Grade.MISSING, observer.borrowed)
    return replace(_allowing_for_version(graded, file), skipped=file.skipped)


def check_roles(
    roles: Roles,
    exercise: Exercise | None,
    stories: Stories,
    on_check: OnCheck,
    *,
    shows_harm: bool = True,
) -> Check:
    """Run the checks of one exercise, or of all, on any role classes."""
    implementation = Implementation(roles, name=OWN_CLASSES)
    unnarrated = {story: _unnarrated(data) for story, data in stories.items()}
    variant = VARIANTS[(exercise or EXERCISES[0]).variant]
    role = exercise.role if exercise else None
    subject = Subject(
        implementation,
        variant,
        unnarrated,
        QUICK_STATES,
        is_exercise=True,
        role=role,
        shows_harm=shows_harm,
    )
    with rare_collections():
        return run_checks(subject, on_check)[1]


def check_our_solution(exercise: Exercise | None = None) -> Check:
    """Run the checks on our own answers, as a control for an exception with a student's."""
    solved = {ex.role: solved_names()[ex.owner] for ex in ([exercise] if exercise else EXERCISES)}
    # The monitor changes the classes that it is given.
    classes = {role: type(cls.__name__, (cls,), {}) for role, cls in solved.items()}
    return _monitored_check(CallMonitor(), exercise, None, None, classes)


class SeveralClasses(Exception):
    """The file does not show which of its classes has an answer."""


def _allowing_for_version(graded: Graded, file: LoadedFile) -> Graded:
    """Change a result to an error if the same code may pass in a newer Python."""
    versions = file.version_failures
    cause = graded.cause
    if isinstance(cause, Missing):
        # An answer is never called if its supplied caller was skipped.
        caller = CALLERS.get(cause.exercise.name)
        is_answered = cause == never_called(file.text, cause.exercise)
        callers = (stmt for stmt in versions.statements if is_answered and caller in stmt.names)
        cause = next(callers, cause)
    if versions.explains(cause.problem if isinstance(cause, InvalidCall) else cause):
        return replace(graded, grade=Grade.ERROR, cause=cause, needs_newer_python=True)
    return graded


def _graded(
    file: LoadedFile,
    filename: str,
    exercise: Exercise | None,
    observer: AnswerObserver,
    stories: Stories | None,
    on_check: OnCheck,
) -> Graded:
    by_role = {ex.role: _role_class(file, ex) for ex in ([exercise] if exercise else EXERCISES)}
    classes: dict[str, Any] = {
        role: user_class for role, user_class in by_role.items() if user_class
    }
    all_missing = missing_exercises(file.text, classes.values(), requires_all=True)
    missing = {gap.exercise: gap for gap in all_missing}
    student_exercises = [ex for ex in EXERCISES if ex not in missing]
    if exercise:
        bases = [base.__name__ for user_class in classes.values() for base in user_class.__mro__]
        needed = dependencies(file.text, exercise, bases)
        for skipped in file.skipped:
            if exercise.owner in skipped.names or not file.classes:
                return Graded(Grade.ERROR, skipped)
            if any((skipped.owner, name) in needed for name in skipped.names):
                return Graded(Grade.FAILED, skipped)
        if exercise in missing:
            return Graded(Grade.MISSING, missing[exercise])
        student_exercises = [ex for ex in student_exercises if (bases[0], ex.name) in needed]
        observer.wrap(classes[exercise.role], exercise)
    elif configs := [cls for cls in file.classes if Config in cls.__mro__[1:]]:
        classes["config"] = configs[-1]
    fill_in(classes.values(), [ex for ex in EXERCISES if ex not in student_exercises])
    methods = [f"{classes[ex.role].__name__}.{ex.name}" for ex in student_exercises]
    run = partial(_monitored_check, CallMonitor(), exercise, stories, on_check)
    try:
        result = _check_if_used(file.text, classes, exercise, student_exercises, observer, run)
    except UnknownArguments as error:
        return Graded(Grade.ERROR, error, methods=methods)
    except BaseException as error:  # User code may raise anything, even SystemExit.
        if checker_bug := checker_error(error, filename, partial(check_our_solution, exercise)):
            return Graded(Grade.ERROR, checker_bug)
        last_call = observer.last_call() if isinstance(error, InvalidCall) else ""
        return Graded(Grade.FAILED, error, methods=methods, last_call=last_call)
    if isinstance(result, Missing):
        return Graded(Grade.MISSING, result)
    return Graded(Grade.FAILED if result.failure else Grade.PASSED, result, methods=methods)


def _check_if_used(
    text: str,
    classes: Mapping[str, Any],
    exercise: Exercise | None,
    student_exercises: Sequence[Exercise],
    observer: AnswerObserver,
    run: Callable[[Mapping[str, Any]], Check],
) -> Check | Missing:
    """Run the checks, and verify that their result says something about the student's answer."""
    check = run(classes)
    if uncalled := uncalled_answers(
        text, classes.values(), [exercise] if exercise else student_exercises
    ):
        return uncalled[0]
    if check.failure or exercise is None:
        return check
    if not observer.has_run:
        return never_called(text, exercise)
    if not is_overruled(classes[exercise.role], exercise):
        return check
    restored = with_supplied_caller(classes[exercise.role], exercise)
    if is_overruled(restored, exercise):
        problem = f"another method of {exercise.owner} ignores its result; remove that method"
        return Missing(exercise, None, problem)
    added = AddedArguments(classes[exercise.role], exercise)
    if not added.are_needed:
        return run({exercise.role: restored})

    def recording(state: object, *args: object, **kwargs: object) -> object:
        return added.record(state, args, kwargs)

    setattr(classes[exercise.role], exercise.name, recording)
    run(classes)
    setattr(restored, exercise.name, lambda state, *args: added.supply(state, args))
    try:
        if added.are_known:
            return run({exercise.role: restored})
    except InvalidCall:
        if added.are_known:
            raise
    raise UnknownArguments(exercise)


def _monitored_check(
    monitor: CallMonitor,
    exercise: Exercise | None,
    stories: Stories | None,
    on_check: OnCheck,
    classes: Mapping[str, Any],
) -> Check:
    # After an earlier check, the monitor has also seen calls in which a stub was the answer.
    monitor.forget_calls()
    for role, user_class in classes.items():
        monitor.wrap(role, user_class)
    check = check_roles(
        Roles(**classes), exercise, stories or {}, on_check, shows_harm=stories is not None
    )
    if not check.failure:
        monitor.repeat_calls()
    return check


def _role_class(file: LoadedFile, exercise: Exercise) -> type | None:
    """Select the most derived class of a role. Among several, the supplied name decides."""
    candidates = role_classes(file.classes, exercise)
    leaves = [
        cls for cls in candidates if not any(cls in other.__mro__[1:] for other in candidates)
    ]
    if len(leaves) <= 1:
        return next(iter(leaves), None)
    if with_supplied_name := [cls for cls in candidates if cls.__name__ == exercise.owner]:
        return with_supplied_name[-1]
    names = " and ".join(cls.__name__ for cls in leaves)
    raise SeveralClasses(f"{names} are {exercise.role}s; name one of them {exercise.owner}")


def _unnarrated(story: Mapping[str, Any]) -> dict[str, Any]:
    """Remove a story's commentary, which describes the mistake of its own variant."""
    steps = ({key: value for key, value in step.items() if key != "say"} for step in story["steps"])
    texts = {"title": "A run with your code", "predict": "Which rule does your code break?"}
    return {**story, **texts, "steps": list(filter(None, steps))}
