"""The student's file, ``my_paxos.py``: its text, and the exercises in it that are still empty."""

import ast
import textwrap
from collections.abc import Iterable, Mapping
from functools import cache
from importlib import resources
from typing import Any, Final

from paxos._exercises.texts import EXERCISES, RULES, Exercise

FILE_NAME: Final = "my_paxos.py"
_INDENT: Final = "    "
_COMMENT_WIDTH: Final = 88


def template() -> str:
    """Return the file with a line such as ``<on_prepare>`` in place of each exercise."""
    return resources.files(__package__).joinpath("my_paxos.txt").read_text(encoding="utf-8")


def assembled(sources: Mapping[str, str]) -> tuple[str, dict[Exercise, range]]:
    """Return the file with these methods, and the line numbers of each.

    An exercise without a source is empty.
    """
    slots = {f"<{exercise.name}>": exercise for exercise in EXERCISES}
    lines: list[str] = []
    places = {}
    for line in template().splitlines():
        if (exercise := slots.get(line)) is None:
            lines.append(line)
            continue
        source = sources.get(exercise.name, exercise.starter).rstrip()
        first = len(lines) + 1
        lines += textwrap.indent(source, _INDENT).split("\n")
        places[exercise] = range(first, len(lines) + 1)
    return "\n".join(lines) + "\n", places


def skeleton() -> str:
    """Return the file with every exercise empty, below a comment that has its rule and help."""
    sources = {}
    for number, exercise in enumerate(EXERCISES, start=1):
        rule = f"Rule {exercise.rule.capitalize()}: {RULES[exercise.rule]}"
        rows = [
            f"Exercise {number}: {exercise.title}",
            "",
            *textwrap.wrap(rule, _COMMENT_WIDTH),
            "",
        ]
        for name, meaning in exercise.reference:
            rows += textwrap.wrap(f"{name}: {meaning}", _COMMENT_WIDTH, subsequent_indent=_INDENT)
        rows += ["", "For example:", *textwrap.indent(exercise.example, _INDENT).splitlines()]
        comment = "".join(f"# {row}".rstrip() + "\n" for row in rows)
        sources[exercise.name] = comment + exercise.starter
    return assembled(sources)[0]


def empty_exercises(source: str | bytes) -> list[Exercise]:
    """List the exercises whose method has only a docstring, ``...`` or ``pass``."""
    is_empty = {
        (owner.name, method.name): all(map(_does_nothing, method.body))
        for owner in ast.parse(source).body
        if isinstance(owner, ast.ClassDef)
        for method in owner.body
        if isinstance(method, ast.FunctionDef)
    }
    return [exercise for exercise in EXERCISES if is_empty.get((exercise.owner, exercise.name))]


def _does_nothing(statement: ast.stmt) -> bool:
    is_constant = isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)
    return is_constant or isinstance(statement, ast.Pass)


def fill_in(classes: Iterable[type], exercises: Iterable[Exercise]) -> None:
    """Replace these exercises with our code in the student's classes."""
    by_name = {one.__name__: one for one in classes}
    for exercise in exercises:
        solved = _solved()[exercise.owner]
        # Prefer the core's handler, which needs no helper that the student may have replaced.
        method = getattr(solved.__base__, exercise.name, getattr(solved, exercise.name))
        if exercise.owner in by_name:
            setattr(by_name[exercise.owner], exercise.name, method)


@cache
def _solved() -> dict[str, Any]:
    names: dict[str, Any] = {"__name__": "solved"}
    source, _ = assembled({exercise.name: exercise.solution for exercise in EXERCISES})
    exec(source, names)  # noqa: S102 - our own code
    return names
