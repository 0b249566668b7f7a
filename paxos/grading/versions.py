"""Failures that occur only because the grader runs Python 3.14 and the answer needs Python 3.15.

A mistake in every version, such as a missing colon or a misspelt name, is not among them.
Annotations are not either, because a student's file is compiled without evaluating them.
"""

import re
import sys
from collections.abc import Sequence
from types import ModuleType
from typing import Final

from paxos.grading.exercises.statements import Skipped

WEB_PYTHON: Final = (3, 14)
"""The Python version of the pinned Pyodide."""
NEWEST_PYTHON: Final = (3, 15)
"""The newest version that a student may have. If it changes, extend the tables below."""
GRADER_PYTHON: Final = sys.version_info[:2]

_NEW_MODULES: Final = ("math.integer", "profiling")
_NEW_NAMES: Final = {
    "bisect": "",
    "builtins": "ImportCycleError frozendict sentinel",
    "collections": "",
    "copy": "",
    "dataclasses": "",
    "enum": "",
    "functools": "",
    "heapq": "",
    "itertools": "",
    "math": "fmax fmin integer isnormal issubnormal signbit",
    "operator": "",
    "random": "",
    "re": "prefixmatch",
    "statistics": "",
    "typing": "NoExtraItems TypeForm disjoint_base",
}
"""The names added since 3.14. In another module of the standard library, any name may be new."""
_NEW_CALL: Final = re.compile(
    r"unsupported operand type\(s\) for \^=?: 'Counter' and 'Counter'"
    r"|_TypedDictMeta.__new__\(\) got an unexpected keyword argument '(closed|extra_items)'"
    r"|'(re.Pattern|bytearray)' object has no attribute '(prefixmatch|take_bytes)'"
)
"""Python's messages for the other additions that an answer has a use for."""
_NEW_UNPACKING: Final = re.compile(r"unpacking cannot be used in (dict )?comprehension")
"""Python's message for ``*`` or ``**`` in a comprehension."""
_NEW_LINE: Final = re.compile(r"\s*(lazy\s+(import|from)\b|case\b.*\+\s*\d)")
"""A lazy import, or a pattern with a unary plus. Their message is only "invalid syntax"."""


class VersionFailures:
    """The statements of one file that need a newer Python, and the names that it therefore lacks.

    Args:
        invalid: the statements of ``text`` that are not valid in the grader's Python.
    """

    def __init__(self, text: str, invalid: Sequence[Skipped]) -> None:
        self.statements: list[Skipped] = []
        self._lines = text.split("\n")
        self._lost_names: set[str] = set()
        for statement in invalid:
            line = self._lines[statement.line - 1]
            if _is_grader_older() and _is_newer_syntax(statement.problem, line):
                self.add(statement)

    def add(self, statement: Skipped) -> None:
        """Record a skipped statement that needs a newer Python."""
        self.statements.append(statement)
        self._lost_names |= statement.names
        for number in statement.lines:
            if re.match(r"\s*(from|import|lazy|type)\b", self._lines[number - 1]):
                source = "\n".join(self._lines[number - 1 : statement.lines.stop - 1])
                self._lost_names.update(re.findall(r"\w+", source))
                break

    def explains(self, cause: object) -> bool:
        """Return whether a skipped statement or an exception may be due to the version."""
        if isinstance(cause, NameError | AttributeError) and cause.name in self._lost_names:
            return True
        if isinstance(cause, Exception):
            return _is_grader_older() and _uses_newer_library(cause)
        return cause in self.statements


def version_advice() -> str:
    """Name both versions, and say how to rule out that their difference has caused a failure."""
    newest = _dotted(NEWEST_PYTHON)
    return (
        f"This is Python {_dotted(GRADER_PYTHON)}, and the code may need Python {newest}. "
        f"Grade it with Python {newest}: see docs/how-to/grade-submissions.md."
    )


def web_version_hint(error: BaseException) -> str:
    """Return the text that the web UI appends to an error if a newer Python may accept the code."""
    if isinstance(error, SyntaxError):
        is_newer = _is_newer_syntax(error.msg, error.text or "")
    else:
        is_newer = isinstance(error, Exception) and _uses_newer_library(error)
    if not (is_newer and _is_grader_older()):
        return ""
    return (
        f". The web UI runs Python {_dotted(GRADER_PYTHON)}, and this code may need Python "
        f"{_dotted(NEWEST_PYTHON)}. Write it without the newer feature"
    )


def _dotted(version: Sequence[int]) -> str:
    return ".".join(map(str, version))


def _is_newer_syntax(problem: str, line: str) -> bool:
    return bool(_NEW_UNPACKING.search(problem) or _NEW_LINE.match(line))


def _is_grader_older() -> bool:
    return GRADER_PYTHON < NEWEST_PYTHON


def _uses_newer_library(error: Exception) -> bool:
    match error:
        case ModuleNotFoundError():
            return error.name in _NEW_MODULES
        case ImportError(name=str(module)):
            name = re.match(r"cannot import name '(\w+)'", str(error))
            return name is not None and _may_be_new(module, name[1])
        case NameError(name=str(builtin)):
            return _may_be_new("builtins", builtin)
        case AttributeError(obj=ModuleType() as owner, name=str(attribute)):
            return _may_be_new(owner.__name__, attribute)
        case TypeError(args=[str(message)]) | AttributeError(args=[str(message)]):
            return bool(_NEW_CALL.fullmatch(message))
        case _:
            return False


def _may_be_new(module: str, name: str) -> bool:
    if module in _NEW_NAMES:
        return name in _NEW_NAMES[module].split()
    return module.partition(".")[0] in sys.stdlib_module_names
