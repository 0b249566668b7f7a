"""Detection of the exercises that a file does not answer, so that our code would run instead.

The loaded classes show whether a method is there. The source is searched only for the reason.
"""

import ast
import difflib
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from paxos.grading.exercises.clashes import has_supplied_code
from paxos.grading.exercises.file import empty_exercises, role_classes, solved_names
from paxos.grading.exercises.statements import without_syntax_errors
from paxos.grading.exercises.texts import EXERCISES, Exercise, label
from paxos.user_classes.source import roughly_decoded

CALLERS: Final = {"pick_value": "highest_report", "find_chosen": "on_accepted"}
"""The supplied method that calls each exercise which is not a handler."""
_KNOWN_NAMES: Final = frozenset({*(ex.name for ex in EXERCISES), *CALLERS.values()})
_EMPTY: Final = "it is still empty"


@dataclass(frozen=True, slots=True)
class Missing:
    """An exercise without an answer, the likely reason, and the line that shows it, if any."""

    exercise: Exercise
    line: int | None
    problem: str

    @property
    def reason(self) -> str:
        """The line and the problem."""
        return f"line {self.line}: {self.problem}" if self.line else self.problem

    def sentence(self, file_name: str) -> str:
        """Describe the problem in a complete sentence."""
        place = f"{file_name}, line {self.line}" if self.line else file_name
        return f"{place}: {label(self.exercise)} is missing: {self.problem}."


def is_exercise_file(path: Path) -> bool:
    """Return whether a file has the supplied code of the exercises. It is not executed."""
    try:
        text = roughly_decoded(path.read_bytes()) if path.is_file() else ""
        return has_supplied_code(ast.parse(without_syntax_errors(text)[0]))
    except OSError, SyntaxError, ValueError, RecursionError, MemoryError:
        return False  # Loading the file will report the error.


def missing_text(missing: Sequence[Missing], file_name: str) -> str:
    """Describe several missing exercises."""
    empty = [label(gap.exercise) for gap in missing if gap.problem == _EMPTY]
    sentences = [gap.sentence(file_name) for gap in missing if gap.problem != _EMPTY]
    if empty:
        sentences.append(f"Still empty in {file_name}: {', '.join(empty)}.")
    return " ".join(sentences)


def missing_exercises(
    text: str, global_values: Iterable[object], *, requires_all: bool = False
) -> list[Missing]:
    """List the exercises that are empty, or that the file's classes lack.

    Args:
        global_values: the values of the file's global names, after it has run.
        requires_all: whether to expect the exercises also in a file without our supplied code.
            Otherwise such a file may override any methods that it likes.
    """
    tree = ast.parse(text)
    empty = empty_exercises(text)
    global_values = list(global_values)
    missing = []
    for exercise in EXERCISES if requires_all or has_supplied_code(tree) else empty:
        classes = role_classes(global_values, exercise)
        if exercise in empty or not any(_answers(cls, exercise) for cls in classes):
            line, problem = next(_explanations(text, tree, exercise))
            missing.append(Missing(exercise, line, problem))
    return missing


def never_called(text: str, exercise: Exercise) -> Missing:
    """Describe an answer that was not called when it was needed."""
    problem = "nothing calls it"
    if exercise.name in CALLERS:
        problem += f"; restore the supplied method {CALLERS[exercise.name]}"
    lines = (node.lineno for node, _ in _definitions(ast.parse(text), exercise.name))
    return Missing(exercise, next(lines, None), problem)


def _answers(user_class: type, exercise: Exercise) -> bool:
    base = solved_names()[exercise.owner].__base__
    return getattr(user_class, exercise.name, None) is not getattr(base, exercise.name, None)


def _explanations(
    text: str, tree: ast.Module, exercise: Exercise
) -> Iterator[tuple[int | None, str]]:
    """Yield the lines that may explain why an exercise has no answer, the most likely first."""
    name = exercise.name
    owner = exercise.owner
    in_owner = []
    for node, parent in _definitions(tree, name):
        if isinstance(parent, ast.Module):
            yield node.lineno, f"{name} is outside the class {owner}; indent it by four spaces"
        elif isinstance(parent, ast.FunctionDef):
            yield node.lineno, f"{name} is inside {parent.name}; make it a method of {owner}"
        elif parent.name != owner:
            yield node.lineno, f"{name} is in the class {parent.name}; move it to {owner}"
        else:
            in_owner.append(node)
    if in_owner and exercise in empty_exercises(text):
        yield in_owner[-1].lineno, _EMPTY
    for number, line in enumerate(text.split("\n"), start=1):
        if not in_owner and re.search(rf"\bdef\s+{name}\b", line):
            yield number, f"{name} is commented out"
    others = {
        node.name.lower(): node for node, _ in _definitions(tree) if node.name not in _KNOWN_NAMES
    }
    for similar in difflib.get_close_matches(name, others, n=1, cutoff=0.8):
        yield others[similar].lineno, f"{others[similar].name} may be a misspelling of {name}"
    for statement in tree.body:
        if isinstance(statement, ast.ClassDef) and statement.name == owner:
            yield statement.lineno, f"the class {owner} has no method {name} of its own"
    yield None, f"the file has no class {owner}"


_Scope = ast.Module | ast.ClassDef | ast.FunctionDef


def _definitions(
    scope: _Scope, name: str | None = None
) -> Iterator[tuple[ast.FunctionDef, _Scope]]:
    """Yield the functions with this name, or all functions, each with the scope that defines it."""
    nodes = list(ast.iter_child_nodes(scope))
    while nodes:
        node = nodes.pop(0)
        if isinstance(node, ast.FunctionDef) and name in (None, node.name):
            yield node, scope
        if isinstance(node, ast.ClassDef | ast.FunctionDef):
            yield from _definitions(node, name)
        else:
            nodes += ast.iter_child_nodes(node)
