"""Execution of a student's file without the statements that fail."""

import ast
import io
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import PurePath
from types import ModuleType
from typing import Any, Final

from paxos.grading.execution import described, error_lines, execute
from paxos.grading.exercises.clashes import file_clashes
from paxos.grading.exercises.statements import (
    SKIPPED_LIMIT_COUNT,
    Skipped,
    without_statement,
    without_syntax_errors,
)
from paxos.grading.versions import VersionFailures
from paxos.user_classes.module import empty_module, take_future_flags

Failure = tuple[Sequence[int], str]
"""The lines of a traceback in the file, the outermost first, and what went wrong."""

_MODULE: Final = "_paxos_answers"


@dataclass(frozen=True, slots=True)
class LoadedFile:
    """A file that has run. Its ``text`` lacks the skipped statements."""

    text: str
    classes: list[type]
    skipped: list[Skipped]
    version_failures: VersionFailures


def new_module(filename: str) -> ModuleType:
    """Return an empty module in which the file can run."""
    # A file that the code writes beside itself goes to the working directory.
    return empty_module(_MODULE, PurePath(filename).name)


def load(text: str, filename: str, known_failures: Sequence[Failure] = ()) -> LoadedFile:
    """Run a file. After a statement fails, start again without it, so that it has no effect.

    Args:
        known_failures: statements to skip from the start, because they have ended an earlier process.

    Raises:
        SyntaxError: too many statements fail.
    """
    valid, skipped = without_syntax_errors(text)
    versions = VersionFailures(text, skipped)
    text = valid
    failures = list(known_failures)
    while len(skipped) <= SKIPPED_LIMIT_COUNT:
        module = new_module(filename)
        failure, error = (failures.pop(), None) if failures else _run(text, filename, module)
        if failure is None:
            classes = dict.fromkeys(cls for cls in vars(module).values() if isinstance(cls, type))
            skipped.sort(key=lambda stmt: stmt.line)
            return LoadedFile(text, list(classes), skipped, versions)
        text, statement = without_statement(text, *failure)
        skipped.append(statement)
        if versions.explains(error):
            versions.add(statement)
    raise SyntaxError(f"more than {SKIPPED_LIMIT_COUNT} statements fail")


def _run(
    text: str, filename: str, module: ModuleType
) -> tuple[Failure | None, BaseException | None]:
    """Return the first failure, and the exception that caused it, if any."""
    tree = ast.parse(text)
    take_future_flags(tree)
    with _own_streams():
        try:
            execute(tree, filename, vars(module))
        except BaseException as error:  # User code may raise anything, even SystemExit.
            return (error_lines(error, filename), described(error)), error
        clash = next(file_clashes(ast.parse(text)), None)
    return (([clash.line], clash.sentence) if clash else None), None


@contextmanager
def _own_streams() -> Iterator[None]:
    """Provide standard streams that the code may read, wrap or close without affecting ours."""
    original_streams = sys.stdin, sys.stdout, sys.stderr
    sys.stdin = io.StringIO()
    # They stay open, because the code may keep them, as a handler of ``logging`` does.
    sys.stdout, sys.stderr = (io.TextIOWrapper(_Discarded(), "utf-8") for _ in range(2))
    try:
        yield
    finally:
        sys.stdin, sys.stdout, sys.stderr = original_streams


class _Discarded(io.BytesIO):
    """A stream that keeps nothing, and cannot be closed."""

    def write(self, data: Any) -> int:
        return len(data)

    def close(self) -> None:
        pass
