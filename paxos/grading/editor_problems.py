"""Messages about a student's answers for the web UI, which has one editor for each exercise.

The answers run as one file. ``Origins`` maps a line of that file to an exercise and a line of its
editor. A message about one line starts with "line N", and the editor marks that line.
"""

import ast
import reprlib
from collections.abc import Mapping, Sequence
from typing import Any, Final, NamedTuple

from paxos.grading.added_arguments import UnknownArguments
from paxos.grading.attribution import CheckerError
from paxos.grading.calls import InvalidCall
from paxos.grading.execution import described, error_lines, printed_before
from paxos.grading.exercises.file import FILE_NAME, Origins, has_empty_body
from paxos.grading.exercises.layout import globals_read
from paxos.grading.exercises.missing import Missing
from paxos.grading.exercises.statements import Skipped
from paxos.grading.exercises.texts import EXERCISES, Exercise
from paxos.grading.versions import web_version_hint
from paxos.protocol import Effect
from paxos.user_classes.handler_errors import attribute_hint, content_error, shape_error

Cause = Missing | Skipped | BaseException
"""The reason why an answer could not be checked to the end."""

_EFFECTS: Final = {
    "acceptor": "state.persist() or Send(source, reply)",
    "proposer": "one of the effects that state.start_phase_2() returns",
}


class Problem(NamedTuple):
    """A message, and the exercise whose editor it refers to, if that is known."""

    exercise: Exercise | None
    text: str


def problem_at(file_line: int | None, text: str, origins: Origins) -> Problem:
    """Return a problem about a line of the file, with that line's number in its editor."""
    if origin := origins.get(file_line or 0):
        exercise, editor_line = origin
        return Problem(exercise, f"line {editor_line}: {text}")
    return Problem(None, text)


def explain(cause: Cause, exercise: Exercise | None, origins: Origins) -> Problem:
    """Describe why the check of an exercise, or of all with ``None``, did not reach its end."""
    match cause:
        case Missing() | Skipped():
            return problem_at(cause.line, cause.problem, origins)
        case CheckerError() | UnknownArguments():
            return Problem(None, str(cause))
        case InvalidCall(problem=str(problem)):
            matching = (ex for ex in EXERCISES if ex.name == cause.call.name)
            printed = f"\n\n{cause.printed}".rstrip()
            if exercise := exercise or next(matching, None):
                return Problem(exercise, _wrong_result(exercise, problem, cause.effects) + printed)
            return Problem(None, f"{cause.call.name} {problem}{printed}")
        case _:
            error = cause.__cause__ if isinstance(cause, InvalidCall) else cause
            assert error is not None, "the call raised an exception"
            return _exception_problem(error, origins)


def definition_problem(
    exercise: Exercise, tree: ast.Module, earlier: Mapping[str, str]
) -> str | None:
    """Return a message unless an answer defines its method, and erases no earlier answer."""
    defines_method = False
    for node in tree.body:
        if not isinstance(node, ast.FunctionDef | ast.ClassDef):
            if isinstance(node, ast.Return) or "self" in globals_read(ast.unparse(node)):
                return f"line {node.lineno}: indent this statement, to put it in a method"
        elif isinstance(node, ast.FunctionDef) and node.name == exercise.name:
            defines_method = True
        elif isinstance(node, ast.FunctionDef) and node.name in earlier and has_empty_body(node):
            return (
                f"line {node.lineno}: {node.name!r} would replace your answer to an earlier "
                "exercise; remove it here, or give it another name"
            )
    if not defines_method:
        signature = exercise.starter.partition(":")[0]
        return f"the code must define the method of this exercise: {signature}"
    return None


def result_problem(exercise: Exercise, state: object, result: Any) -> str | None:
    """Return a message unless a handler's result is a valid new state with valid effects."""
    if problem := shape_error(state, result):
        return _wrong_result(exercise, problem, ())
    new_state, effects = result
    if problem := content_error(state, new_state, effects):
        return _wrong_result(exercise, problem, effects)
    return None


def _wrong_result(exercise: Exercise, problem: str, effects: Sequence[object]) -> str:
    invalid = [effect for effect in effects if not isinstance(effect, Effect)]
    if invalid and exercise.role in _EFFECTS:
        # Name only the effects of the exercise. The others belong to the bookkeeping.
        expected = _EFFECTS[exercise.role]
        problem = f"returned {reprlib.repr(invalid[0])} as an effect, which must be {expected}"
    return f"your method {exercise.name} {problem}"


def _exception_problem(error: BaseException, origins: Origins) -> Problem:
    """Describe an exception, with the last line of the student's code that led to it."""
    file_lines = [line for line in error_lines(error, FILE_NAME) if line in origins]
    text = described(error) + web_version_hint(error)
    printed = printed_before(error)
    if not file_lines:
        # An error about an answer's parameters or result comes from its caller, and names it.
        matching = next((ex for ex in EXERCISES if ex.name in text), None)
        return Problem(matching, text + printed)
    exercise, _ = origins[file_lines[-1]]
    if isinstance(error, AttributeError) and type(error.obj).__name__ == exercise.owner:
        # Most fields of a role are bookkeeping, so list only those that the exercise explains.
        names = [name for name, _ in exercise.reference if name.startswith(("self.", "state."))]
        text = text.removesuffix(attribute_hint(error))
        text += f". You can use {', '.join(names) or exercise.parameters}"
    return problem_at(file_lines[-1], text + printed, origins)
