"""Detection of a student's names that would replace ours, or those of another answer."""

import ast
import builtins
import inspect
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any, Final, NamedTuple

from paxos.grading.exercises.file import SUPPLIED, Origins, assembled, solved_names
from paxos.grading.exercises.layout import attributes_used, globals_read
from paxos.grading.exercises.texts import EXERCISES, Exercise, label

_REPLACEABLE: Final = frozenset({"persist", "_persist", "_nack", "start_phase_2"})
"""Our methods that only the answers call, so that a student may write their own."""
_OWNERS: Final = frozenset(exercise.owner for exercise in EXERCISES)
_EXERCISE_NAMES: Final = frozenset(exercise.name for exercise in EXERCISES)


class Clash(NamedTuple):
    """A definition that must be renamed, and what already uses its name."""

    line: int
    name: str
    user: str

    @property
    def sentence(self) -> str:
        """The message for the student, without the line."""
        return f"the name {self.name!r} is already used by {self.user}; give yours another name"


class _Binding(NamedTuple):
    """A module-level name. Two bindings with an equal ``meaning`` are interchangeable."""

    line: int
    name: str
    meaning: object


def file_clashes(tree: ast.Module) -> Iterator[Clash]:
    """Find the names that would break the supplied code of a ``my_paxos.py``.

    Any other file of classes has no supplied code, and may override what it likes.
    """
    if not has_supplied_code(tree):
        return
    yield from _module_clashes(tree)
    for owner in _owners(tree):
        yield from _class_clashes(owner)


def clash_problem(tree: ast.Module) -> str:
    """Describe a file's first clash and its line for the loader, or return ``""``."""
    clash = next(file_clashes(tree), None)
    return f"line {clash.line}: {clash.sentence}" if clash else ""


def has_supplied_code(tree: ast.Module) -> bool:
    """Return whether a file is that of the exercises, as opposed to any other file of classes."""
    return any(is_supplied(node) for owner in _owners(tree) for node in owner.body)


def _owners(tree: ast.Module) -> list[ast.ClassDef]:
    return [node for node in tree.body if isinstance(node, ast.ClassDef) and node.name in _OWNERS]


def answer_clashes(
    tree: ast.Module, origins: Origins, sources: Mapping[str, str]
) -> Iterator[Clash]:
    """Find the module-level names with which one answer would change another."""
    by_name: dict[str, dict[Exercise, list[object]]] = {}
    bindings = [binding for binding in _bindings(tree) if binding.line in origins]
    for line, name, meaning in bindings:
        by_name.setdefault(name, {}).setdefault(origins[line][0], []).append(meaning)
    for line, name, _ in bindings:
        exercise = origins[line][0]
        meanings = by_name[name]
        if name in _OWNERS:
            yield Clash(line, name, "the supplied code")
        for other in EXERCISES:
            if other in meanings:
                is_earlier = EXERCISES.index(other) < EXERCISES.index(exercise)
                if is_earlier and meanings[other] != meanings[exercise]:
                    yield Clash(line, name, label(other))
            elif hasattr(builtins, name) and name in globals_read(sources.get(other.name, "")):
                yield Clash(line, name, label(other))


def method_clashes(methods: list[ast.FunctionDef], base: type, answers: set[str]) -> list[Clash]:
    """Find the methods that replace a member of ``base`` by accident.

    Args:
        answers: the methods that the student may write in any case.
    """
    student_methods = [
        func for func in methods if func.name in answers or not hasattr(base, func.name)
    ]
    helpers = {name for method in student_methods for name in attributes_used(method)}
    return [
        Clash(method.lineno, method.name, f"the class {base.__name__} of Paxos Lab")
        for method in methods
        if method not in student_methods and not _is_override(method, base, helpers)
    ]


def _is_override(method: ast.FunctionDef, base: type, helpers: set[str]) -> bool:
    """Return whether a method can take the place of ours, and seems to be meant to."""
    original = inspect.getattr_static(base, method.name, None)
    if inspect.ismemberdescriptor(original):
        return False
    if method.decorator_list and not inspect.isfunction(original):
        return True
    if method.name.startswith("__"):
        return True
    if not inspect.isfunction(original):
        return False
    original = inspect.unwrap(original)  # The grader wraps our method to observe its calls.
    count = len(method.args.posonlyargs + method.args.args)
    required_count = count - len(method.args.defaults)
    original_count = original.__code__.co_argcount + original.__code__.co_kwonlyargcount
    if required_count > original_count or (
        count < original.__code__.co_argcount and not method.args.vararg
    ):
        return False
    calls_ours = method.name in attributes_used(method)
    return calls_ours or method.name.startswith("_") or method.name not in helpers


def is_supplied(node: ast.stmt) -> bool:
    """Return whether a statement is one of the methods that we supply."""
    docstring = ast.get_docstring(node) if isinstance(node, ast.FunctionDef) else None
    return (docstring or "").startswith(SUPPLIED)


def _class_clashes(owner: ast.ClassDef) -> Iterator[Clash]:
    functions = (node for node in owner.body if isinstance(node, ast.FunctionDef))
    methods = [method for method in functions if method.name not in _REPLACEABLE]
    supplied = {method.name: method for method in methods if is_supplied(method)}
    student_methods = [method for method in methods if not is_supplied(method)]
    for method in student_methods:
        original = supplied.get(method.name)
        if original and len(original.args.args) != len(method.args.args):
            yield Clash(method.lineno, method.name, "the supplied code")
    base = solved_names()[owner.name].__base__
    allowed = {*_EXERCISE_NAMES, *supplied, *_hidden_by_fields(student_methods, base)}
    yield from method_clashes(student_methods, base, allowed)
    for assignment in (node for node in owner.body if isinstance(node, ast.Assign)):
        for line, name, _ in _bindings(assignment):
            if inspect.ismemberdescriptor(getattr(base, name, None)):
                yield Clash(line, name, f"the class {base.__name__} of Paxos Lab")


def _hidden_by_fields(methods: list[ast.FunctionDef], base: type) -> Iterator[str]:
    """Find the uncalled methods with a field's name. They do no harm, because the field wins."""
    calls = (node for func in methods for node in ast.walk(func) if isinstance(node, ast.Call))
    called = {call.func.attr for call in calls if isinstance(call.func, ast.Attribute)}
    for method in methods:
        is_field = inspect.ismemberdescriptor(getattr(base, method.name, None))
        if is_field and not method.decorator_list and method.name not in called:
            yield method.name


def _module_clashes(tree: ast.Module) -> Iterator[Clash]:
    supplied, _ = assembled({})
    supplied_meanings = {
        binding.name: binding.meaning for binding in _bindings(ast.parse(supplied))
    }
    bindings = [binding for binding in _bindings(tree) if binding.name not in _OWNERS]
    # A student who has edited or removed our definition has replaced it on purpose.
    unchanged = {
        name
        for _, name, meaning in bindings
        if name in supplied_meanings and supplied_meanings[name] == meaning
    }
    built_in = globals_read(supplied) - supplied_meanings.keys()
    for line, name, meaning in bindings:
        if name in built_in or (name in unchanged and supplied_meanings[name] != meaning):
            yield Clash(line, name, "the supplied code")


def _bindings(node: ast.AST, statement: ast.AST | None = None) -> Iterator[_Binding]:
    match node:
        case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.ClassDef():
            yield _Binding(node.lineno, node.name, ast.dump(node))
        case ast.Name(name, ast.Store() | ast.Del()):
            yield _Binding(node.lineno, name, ast.dump(statement or node))
        case ast.Import() | ast.ImportFrom():
            # Only the import itself shows what ``*`` means, and whether two paths lead to one
            # object. An import that fails is reported when the file runs.
            imported: dict[str, Any] = {}
            with suppress(Exception):
                exec(ast.unparse(node), {}, imported)  # noqa: S102 - the file is about to run
            yield from (_Binding(node.lineno, name, id(value)) for name, value in imported.items())
        case ast.If(ast.Compare(ast.Name("__name__"))):
            return
        case ast.Lambda() | ast.comprehension():
            return
        case _:
            for child in ast.iter_child_nodes(node):
                yield from _bindings(child, statement or child)
