"""Loading of a student's answers to "Write Paxos" as role classes.

The answers run inside the file that the student will download. As with a repair, the code comes
from the editor, never from a link, and runs only in the student's own browser tab.
"""

import ast
import re
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from itertools import chain
from types import ModuleType
from typing import Any, Final

from paxos._exercises.clashes import answer_clashes, file_clashes
from paxos._exercises.file import (
    FILE_NAME,
    Origins,
    assembled,
    empty_exercises,
    fill_in,
    has_empty_body,
)
from paxos._exercises.layout import globals_read
from paxos._exercises.texts import EXERCISES, Exercise, label
from paxos._handler_errors import attribute_hint, content_error, shape_error
from paxos.protocol import Roles
from paxos.sandbox._edited_code import described, error_lines, execute, normalized, parsed
from paxos.sandbox._printing import CallPrinter, printed_before
from paxos.sandbox.recipe import SandboxError

_OWNERS: Final = ("MyAcceptor", "MyProposer", "MyLearner")
_MODULE: Final = "_paxos_answers"
_EFFECTS: Final = {
    "acceptor": "state.persist() or Send(source, reply)",
    "proposer": "one of the effects that state.start_phase_2() returns",
}


@contextmanager
def guarded_roles(sources: Mapping[str, str], current: Exercise | None = None) -> Iterator[Roles]:
    """Load the answers for use in a ``with`` block, with our code for missing or empty ones.

    Args:
        sources: the text of each answer, by the name of its exercise.
        current: the exercise in the editor, which messages need not name. It must not be empty.

    Raises:
        SandboxError: an answer is unusable. Or, within the block, it raised an exception, did not
            end, or returned the wrong type. The message gives the line in the editor.
    """
    answers = _validated(sources, current)
    text, origins = assembled(answers)
    try:
        _check_file(text, origins, answers, current)
        yield _roles(text, current)
    except SandboxError:
        raise
    except BaseException as error:  # Even SystemExit must not stop the tab's Python.
        raise SandboxError(_located(error, current, origins) + printed_before(error)) from error


def file_text(sources: Mapping[str, str]) -> str:
    """Return the text of ``my_paxos.py`` with these answers, without running them."""
    return assembled(_validated(sources, None))[0]


def _validated(sources: Mapping[str, str], current: Exercise | None) -> dict[str, str]:
    """Check each answer by itself, and return the answers in normalized form."""
    answers: dict[str, str] = {}
    for exercise in EXERCISES:
        source = sources.get(exercise.name, "")
        if source.strip() or exercise is current:
            try:
                _check_definitions(exercise, parsed(source), answers)
            except SandboxError as error:
                raise SandboxError(_within(exercise, current, str(error))) from error
            answers[exercise.name] = normalized(source)
    return answers


def _check_definitions(exercise: Exercise, tree: ast.Module, earlier: Mapping[str, str]) -> None:
    """Check that an answer defines its method, and erases none of the earlier answers."""
    method = None
    for node in tree.body:
        if not isinstance(node, ast.FunctionDef | ast.ClassDef):
            if isinstance(node, ast.Return) or "self" in globals_read(ast.unparse(node)):
                raise SandboxError(
                    f"line {node.lineno}: indent this statement, to put it in a method"
                )
        elif isinstance(node, ast.FunctionDef) and node.name == exercise.name:
            method = node
        elif isinstance(node, ast.FunctionDef) and node.name in earlier and has_empty_body(node):
            raise SandboxError(
                f"line {node.lineno}: {node.name!r} would replace your answer to an earlier "
                "exercise; remove it here, or give it another name"
            )
    if method is None:
        signature = exercise.starter.partition(":")[0]
        raise SandboxError(f"the code must define the method of this exercise: {signature}")


def _check_file(
    text: str, origins: Origins, answers: Mapping[str, str], current: Exercise | None
) -> None:
    tree = ast.parse(text, FILE_NAME)
    for clash in chain(file_clashes(tree), answer_clashes(tree, origins, answers)):
        raise SandboxError(_at(*origins[clash.line], current, clash.sentence))
    if current in empty_exercises(text):
        raise SandboxError(f"this exercise is still empty: write the body of {current.name}")


def _roles(text: str, current: Exercise | None) -> Roles:
    empty = empty_exercises(text)
    # ``dataclass`` looks up the module of the class that it decorates.
    module = sys.modules[_MODULE] = ModuleType(_MODULE)
    printer = execute(ast.parse(text), FILE_NAME, vars(module))
    classes = [getattr(module, owner) for owner in _OWNERS]
    fill_in(classes, empty)
    for exercise in EXERCISES:
        if exercise not in empty and exercise.name.startswith("on_"):
            owner = getattr(module, exercise.owner)
            subject = _within(exercise, current, f"your method {exercise.name}")
            handler = _with_checked_result(
                getattr(owner, exercise.name), subject, exercise, printer
            )
            setattr(owner, exercise.name, handler)
    return Roles(*classes)


def _with_checked_result(
    handler: Callable[..., Any], subject: str, exercise: Exercise, printer: CallPrinter
) -> Callable[..., Any]:
    def checked(state: object, *given: object) -> tuple[Any, list[Any]]:
        printer.text = ""
        answer = handler(state, *given)
        if wrong := shape_error(state, answer) or content_error(state, *answer):
            # The other effects belong to the bookkeeping.
            wrong = re.sub("Persist or Send .*", _EFFECTS[exercise.role], wrong)
            raise SandboxError(f"{subject} {wrong}{printer.paragraph()}")
        return answer[0], list(answer[1])

    return checked


def _located(error: BaseException, current: Exercise | None, origins: Origins) -> str:
    """Describe an exception, with the last line of the student's code that led to it."""
    found = [origins[number] for number in error_lines(error, FILE_NAME) if number in origins]
    text = described(error)
    if not found:
        # An error about an answer's parameters or result comes from its caller, and names it.
        named = next((one for one in EXERCISES if one.name in text), None)
        return _within(named, current, text) if named else text
    exercise, line = found[-1]
    if isinstance(error, AttributeError) and type(error.obj).__name__ == exercise.owner:
        # Most fields of a role are bookkeeping, so list only those that the exercise explains.
        names = [name for name, _ in exercise.reference if name.startswith(("self.", "state."))]
        text = text.removesuffix(attribute_hint(error))
        text += f". You can use {', '.join(names) or exercise.parameters}"
    return _at(exercise, line, current, text)


def _at(exercise: Exercise, line: int, current: Exercise | None, text: str) -> str:
    return _within(exercise, current, f"line {line}: {text}")


def _within(exercise: Exercise, current: Exercise | None, text: str) -> str:
    return text if exercise is current else f"in {label(exercise)}, {text}"
