"""The web UI's checks of "Write Paxos", which grade the file that the student would download.

Unlike the grader of ``try``, they skip no statement, because the student can still correct it.
"""

from collections.abc import Collection, Mapping
from typing import Any, Final

from paxos.grading.exercises.file import FILE_NAME, empty_exercises
from paxos.grading.exercises.texts import EXERCISES, Exercise
from paxos.sandbox.recipe import SandboxError, Stories, quoted
from paxos.sandbox.user_code.answers import EditorFile
from paxos.sandbox.user_code.checks import Check
from paxos.sandbox.user_code.edited_code import normalized
from paxos.sandbox.user_code.grade import OnCheck, check_answer
from paxos.sandbox.user_code.mistakes import explained

_BY_NAME: Final = {exercise.name: exercise for exercise in EXERCISES}


def check_exercise(
    name: str,
    source: str,
    solutions: Mapping[str, str],
    stories: Stories,
    on_check: OnCheck = None,
) -> dict[str, Any]:
    """Check one exercise, in a file that also has the student's earlier solutions.

    Returns:
        ``passed``, a ``sentence``, the normalized ``source``, the ``call`` that breaks a rule
        if there is one, and a ``violation`` if a run has one.

    Raises:
        SandboxError: the code is empty, the file cannot be loaded, or a call raised an exception.
    """
    if name not in _BY_NAME:
        raise SandboxError(f"unknown exercise {quoted(name)}; use one of {', '.join(_BY_NAME)}")
    exercise = _BY_NAME[name]
    earlier = [other.name for other in EXERCISES[: EXERCISES.index(exercise)]]
    sources = {key: solutions[key] for key in earlier if key in solutions} | {name: source}
    file = EditorFile(sources, exercise)
    file.check_loadable()
    result = _result(file, exercise, stories, on_check)
    return {**result, "source": normalized(source)}


def check_answers(
    sources: Mapping[str, str],
    stories: Stories,
    on_check: OnCheck = None,
    checked: Collection[str] = (),
) -> dict[str, Any]:
    """Check each answer in the complete file and then all together, until a check fails.

    Args:
        checked: the exercises that need no check of their own, because they have passed with the
            same earlier answers. An edit of an earlier answer may have changed a helper.

    Returns:
        What ``check_exercise`` returns, the name of the ``exercise`` at fault if it is known, and
        the text of the ``file``.

    Raises:
        SandboxError: the file cannot be loaded, or a call raised an exception.
    """
    file = EditorFile(sources)
    file.check_loadable()
    empty = empty_exercises(file.text)
    unchecked = [ex for ex in EXERCISES if ex not in empty and ex.name not in checked]
    result: dict[str, Any] = {}
    for exercise in (*unchecked, None):
        result = _result(file, exercise, stories, on_check)
        if not result["passed"]:
            break
    at_fault = exercise or _BY_NAME.get(result["call"] and result["call"]["method"])
    name = at_fault.name if at_fault else None
    source = normalized(sources.get(name or "", ""))
    return {**result, "source": source, "exercise": name, "file": file.text}


def _result(
    file: EditorFile, exercise: Exercise | None, stories: Stories, on_check: OnCheck
) -> dict[str, Any]:
    graded = check_answer(file.text, FILE_NAME, exercise, stories, on_check)
    # A statement that ran the first time may still fail when the file is loaded again.
    check = graded.skipped[0] if graded.skipped else graded.cause
    if not isinstance(check, Check):
        raise file.error_for(check, exercise)
    return {
        "passed": not check.failure,
        "sentence": check.sentence,
        "call": check.call and check.call.as_json(),
        "violation": check.run and explained(check.run, check.call),
    }
