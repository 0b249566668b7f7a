"""Removal of single statements from a student's file, so that the rest can still be checked.

A statement here is one at the top level, or one directly in a top-level class, such as a method.
All other lines keep their numbers.
"""

import ast
import re
import warnings
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import takewhile
from typing import Final

from paxos.grading.exercises.texts import EXERCISES
from paxos.user_classes.module import take_future_flags

SKIPPED_LIMIT_COUNT: Final = 200
_EXTENSION_LIMIT_COUNT: Final = 500
"""How many lines of one statement may look like the start of another, as those of a string can."""
_START: Final = re.compile(r"\s*(?!(else|elif|except|finally)\b)[^\s#]")
_CLASS: Final = re.compile(r"class\s+(\w+)")
_OWNER: Final = re.compile(rf"\s*class\s+({'|'.join(ex.owner for ex in EXERCISES)})\b")
"""The header of a supplied class, which starts a statement even if it is indented by mistake."""
_METHOD: Final = re.compile(r"\s+def\s+\w+\W+self\b")
_DEFINED_NAME: Final = re.compile(r"\s*(?:@.*\s+)*(?:(?:def|class)\s+(\w+)|(\w+)\s*=)")


@dataclass(frozen=True, slots=True)
class Skipped:
    """A statement that was removed.

    Attributes:
        line: the line of the mistake, which is one of ``lines``.
        names: the names that the statement would have defined.
        owner: the name of the class that contains it, or "" at the top level.
    """

    lines: range
    line: int
    problem: str
    names: frozenset[str]
    owner: str = ""


def without_statement(text: str, trace: Sequence[int], problem: str) -> tuple[str, Skipped]:
    """Remove the statement in which a traceback starts, given its lines, the outermost first."""
    node = next(statement for statement in ast.parse(text).body if trace[0] in _lines_of(statement))
    line = trace[0]
    owner = ""
    if isinstance(node, ast.ClassDef) and node.body[0].lineno > node.lineno:
        members = ((child, n) for n in trace for child in node.body if n in _lines_of(child))
        if member := next(members, None):
            owner = node.name
            node, line = member
    skipped = Skipped(_lines_of(node), line, problem, frozenset(defined_names(node)), owner)
    lines = text.split("\n")
    _erase(lines, skipped, _indent(lines[node.lineno - 1]))
    return "\n".join(lines), skipped


def without_syntax_errors(text: str) -> tuple[str, list[Skipped]]:
    """Remove the statements that are not valid Python.

    Python reports only the first error, often at a later line than the mistake. So the text is
    divided by its indentation, and each statement is compiled by itself.

    Raises:
        SyntaxError: the text has too many errors, or one that is in no single statement.
    """
    if (error := _syntax_error(text)) is None:
        return text, []
    lines = text.split("\n")
    skipped: list[Skipped] = []
    for statement, indent in _invalid_statements(list(lines), range(len(lines))):
        if len(skipped) == SKIPPED_LIMIT_COUNT:
            raise error
        skipped.append(statement)
        _erase(lines, statement, indent)
    if _syntax_error(rest := "\n".join(lines)):
        raise error
    return rest, skipped


def defined_names(node: ast.AST) -> Iterator[str]:
    """Yield the names that a statement defines or assigns in its own scope, without imports."""
    match node:
        case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.ClassDef():
            yield node.name
        case ast.Name(name, ast.Store()):
            yield name
        case ast.comprehension():
            return
        case _:
            for child in ast.iter_child_nodes(node):
                yield from defined_names(child)


def _invalid_statements(
    lines: list[str], block: range, owner: str = ""
) -> Iterator[tuple[Skipped, str]]:
    """Yield the invalid statements of the file or of a class's body, with their indentation."""
    indent = _member_indent(lines, block) if owner else ""
    prefix = ["class _:", f"{indent}pass"] if owner else []
    bounds = [
        *(index for index in block if _may_start(lines[index], indent) or index == block.start),
        block.stop,
    ]

    def error_in(start: int, stop: int) -> SyntaxError | None:
        return _syntax_error("\n".join([*prefix, *lines[start:stop]]), start - len(prefix))

    start = block.start
    definition = start
    while start < block.stop:
        stops = [bound for bound in bounds if bound > start][:_EXTENSION_LIMIT_COUNT]
        named = None if owner else _CLASS.match(lines[start])
        if named and not _syntax_error(f"{lines[start]}\n pass"):
            stop = _end_of_class(lines, start, bounds)
            yield from _invalid_statements(lines, range(start + 1, stop), named[1])
            if not any(map(_START.match, lines[start + 1 : stop])):
                problem = "this is not valid Python: the class has no body"
                yield Skipped(range(start + 1, stop + 1), start + 1, problem, frozenset()), ""
            start = stop
            definition = stop
            continue
        if lines[start].lstrip().startswith(("def ", "class ", "@")):
            definition = start
        if lines[start].startswith("@") and _CLASS.match("".join(lines[stops[0] :][:1])):
            # The class's members are examined next.
            start = stops[0]
            continue
        # A decorator is one statement with the definition below it.
        stops = [end for end in stops if not lines[end - 1].lstrip().startswith("@")] or stops
        stop = next((end for end in stops if not error_in(start, end)), stops[0])
        error = error_in(start, stop)
        if owner and _may_start(lines[start], ""):
            error = SyntaxError(f"this line is in the class {owner}, so it must be indented")
        if error:
            # A ``return`` that is indented too little is a mistake of the function above it.
            first = definition if _has_stray_return(lines[start:stop]) and owner else start
            name = _DEFINED_NAME.match("\n".join(lines[first:stop]))
            names = frozenset(filter(None, name.groups() if name else ()))
            line = min(max(error.lineno or 0, start + 1), stop)
            problem = f"this is not valid Python: {error.msg}"
            yield Skipped(range(first + 1, stop + 1), line, problem, names, owner), indent
        start = stop


def _end_of_class(lines: list[str], start: int, bounds: Sequence[int]) -> int:
    """Find where a class ends. An unindented line does not end it if a part of a method follows."""
    rest = list(_stray_lines(lines, [bound for bound in bounds if bound > start]))
    last = max((i for i in rest if _METHOD.match(lines[i])), default=start)
    tail = takewhile(lambda i: not lines[i].startswith("def "), (i for i in rest if i > last))
    last = max((i for i in tail if _has_stray_return([lines[i]])), default=last)
    return next(bound for bound in bounds if bound > last and not _is_closing(lines, bound))


def _stray_lines(lines: list[str], bounds: Sequence[int]) -> Iterator[int]:
    """Yield the lines up to the next class that are in no valid top-level statement.

    A valid one, such as a string around an old answer, only looks like a part of a method.
    """
    start = bounds[0]
    for _ in range(SKIPPED_LIMIT_COUNT):
        if start == bounds[-1] or _CLASS.match(lines[start]) or _OWNER.match(lines[start]):
            return
        stops = [bound for bound in bounds if bound > start][:_EXTENSION_LIMIT_COUNT]
        stop = next((i for i in stops if not _syntax_error("\n".join(lines[start:i]))), None)
        if stop is None:
            yield from range(start, stops[0])
        start = stop or stops[0]


def _is_closing(lines: list[str], index: int) -> bool:
    return index < len(lines) and lines[index].startswith((")", "]", "}"))


def _has_stray_return(lines: Sequence[str]) -> bool:
    first = re.search(r"(?m)(?:^|:)\s*(def|return)\b", re.sub("#.*", "", "\n".join(lines)))
    return first is not None and first[1] == "return"


def _member_indent(lines: list[str], block: range) -> str:
    indents = (_indent(lines[index]) for index in block if _START.match(lines[index]))
    return next(filter(None, indents), " ")


def _may_start(line: str, indent: str) -> bool:
    """Return whether a line looks like the start of a statement with this indentation."""
    width = len(_indent(line))
    is_misaligned_method = width < 2 * len(indent) and _METHOD.match(line)
    is_misaligned = is_misaligned_method or _OWNER.match(line)
    return bool(_START.match(line) and (width <= len(indent) or is_misaligned))


def _syntax_error(text: str, offset: int = 0) -> SyntaxError | None:
    """Compile a text as if it were below ``offset`` other lines, because messages name lines."""
    try:
        with warnings.catch_warnings(action="ignore"):
            tree = ast.parse("\n" * offset + text.rstrip())
            compile(tree, "<statement>", "exec", take_future_flags(tree), dont_inherit=True)
    except SyntaxError as error:
        return error
    except (ValueError, RecursionError, MemoryError) as error:
        return SyntaxError(str(error) or "the code is nested too deeply")
    return None


def _erase(lines: list[str], skipped: Skipped, indent: str) -> None:
    for number in skipped.lines:
        lines[number - 1] = ""
    if skipped.owner:
        lines[skipped.lines.start - 1] = f"{indent}pass"


def _lines_of(node: ast.stmt) -> range:
    first = min(part.lineno for part in (node, *getattr(node, "decorator_list", ())))
    return range(first, (node.end_lineno or first) + 1)


def _indent(line: str) -> str:
    return line[: len(line) - len(line.lstrip())]
