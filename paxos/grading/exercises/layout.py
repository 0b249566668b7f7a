"""The division of an answer into methods, which go into its class, and module-level code.

The editor shows no class, so both kinds of function start in the first column.
"""

import ast
import symtable
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from itertools import combinations
from typing import Final

from paxos.grading.exercises.statements import without_syntax_errors
from paxos.grading.exercises.texts import EXERCISES, Exercise
from paxos.user_classes.module import take_future_flags

_EXERCISE_NAMES: Final = frozenset(exercise.name for exercise in EXERCISES)


@dataclass(frozen=True, slots=True)
class Layout:
    """The lines of an answer, by their numbers in the editor."""

    in_class: dict[int, str] = field(default_factory=dict)
    in_module: dict[int, str] = field(default_factory=dict)


def laid_out(sources: Mapping[Exercise, str]) -> dict[Exercise, Layout]:
    """Divide each answer. The answers must be in the order of the exercises.

    A statement that is not valid Python stays with the methods, where it costs only that answer.
    """
    valid = {exercise: without_syntax_errors(source) for exercise, source in sources.items()}
    layouts = _valid_laid_out({exercise: text for exercise, (text, _) in valid.items()})
    for exercise, (_, skipped) in valid.items():
        lines = sources[exercise].split("\n")
        layout = layouts[exercise]
        for statement in skipped:
            place = layout.in_module if statement.owner else layout.in_class
            place.update({number: lines[number - 1] for number in statement.lines})
    return layouts


def _valid_laid_out(sources: Mapping[Exercise, str]) -> dict[Exercise, Layout]:
    trees = {exercise: ast.parse(source) for exercise, source in sources.items()}
    methods = {}
    for exercise, tree in trees.items():
        # The use of a name in its own answer says more than its use in another.
        users = [sources[exercise], *sources.values()]
        functions = (node for node in tree.body if isinstance(node, ast.FunctionDef))
        methods[exercise] = {node.name: node for node in functions if _is_method(node, users)}
    lines = {exercise: source.split("\n") for exercise, source in sources.items()}
    for earlier, later in combinations(sources, 2):
        first, second = methods[earlier], methods[later]
        shared = (first.keys() & second.keys()) - _EXERCISE_NAMES
        differ = any(ast.dump(first[name]) != ast.dump(second[name]) for name in shared)
        if differ and earlier.owner == later.owner:
            _rename_methods(lines[later], trees[later], shared, f"_for_{later.name}")
    return {ex: _divided(lines[ex], trees[ex], set(methods[ex])) for ex in sources}


def globals_read(source: str) -> set[str]:
    """Return the module-level and built-in names that the code reads."""

    def read(table: symtable.SymbolTable) -> Iterator[str]:
        for symbol in table.get_symbols():
            if symbol.is_global() and symbol.is_referenced():
                yield symbol.get_name()
        for child in table.get_children():
            yield from read(child)

    return set(read(symbol_table(source, "<answer>")))


def symbol_table(source: str, filename: str) -> symtable.SymbolTable:
    """Return the symbol table of code that may import from ``__future__`` below its first line.

    Python 3.14 rejects such an import here, so it is disguised as an ordinary one.
    """
    tree = ast.parse(source, filename)
    statements = set(tree.body)
    take_future_flags(tree)
    lines = source.split("\n")
    for future_import in statements.difference(tree.body):
        index = future_import.lineno - 1
        lines[index] = lines[index].replace("__future__", "future")
    return symtable.symtable("\n".join(lines), filename, "exec")


def attributes_used(tree: ast.AST) -> set[str]:
    """Return the names that follow a dot."""
    return {node.attr for node in ast.walk(tree) if isinstance(node, ast.Attribute)}


def takes_self(function: ast.FunctionDef) -> bool:
    """Return whether the first parameter is ``self`` or ``cls``."""
    parameters = function.args.posonlyargs + function.args.args
    return bool(parameters) and parameters[0].arg in ("self", "cls")


def _is_method(function: ast.FunctionDef, users: list[str]) -> bool:
    """Decide by how the function is used, or by its first parameter if that is ambiguous."""
    if function.name in _EXERCISE_NAMES:
        return True
    for source in users:
        is_attribute = function.name in attributes_used(ast.parse(source))
        if function.name in globals_read(source):
            return is_attribute and takes_self(function)
        if is_attribute:
            return True
    return takes_self(function)


def _rename_methods(lines: list[str], tree: ast.Module, names: set[str], suffix: str) -> None:
    """Add a suffix to these helper methods, so that each answer keeps its own."""
    ends = []
    for node in ast.walk(tree):
        match node:
            case ast.FunctionDef(name=name, col_offset=0) if name in names:
                start = lines[node.lineno - 1].encode().index(name.encode(), len("def"))
                ends.append((node.lineno, start + len(name.encode())))
            # A longer path, such as ``self.config.quorum``, does not lead to the role.
            case ast.Attribute(ast.Name() | ast.Call(), name) if name in names:
                ends.append((node.end_lineno or 0, node.end_col_offset or 0))
    for number, offset in sorted(ends, reverse=True):
        line = lines[number - 1].encode()
        lines[number - 1] = line[:offset].decode() + suffix + line[offset:].decode()


def _divided(lines: list[str], tree: ast.Module, methods: set[str]) -> Layout:
    """Give each statement its place, together with the comments above it."""
    layout = Layout()
    start = 0
    for node in tree.body:
        end = len(lines) if node is tree.body[-1] else node.end_lineno or node.lineno
        numbered = dict(enumerate(lines[start:end], start + 1))
        start = end
        if isinstance(node, ast.FunctionDef) and node.name in methods:
            layout.in_class.update(numbered)
        # Python allows this import only at the top of the file, which already has it.
        elif not (isinstance(node, ast.ImportFrom) and node.module == "__future__"):
            layout.in_module.update(numbered)
    return layout
