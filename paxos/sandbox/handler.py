"""A broken variant with a person's edits in it.

The variant's file is loaded once more, and the edit is run in that copy: what it
defines takes the place of what had that name. It is parsed only to be refused in words.

Only the person's own tab runs this, on what that person typed: a handler never
comes out of a link.
"""

import __future__

import ast
import inspect
import sys
import traceback
from collections.abc import Callable
from dataclasses import fields, replace
from enum import StrEnum
from types import ModuleType
from typing import Any, Final

from paxos import protocol
from paxos.parts import parts_of
from paxos.protocol import ROLES, Settings
from paxos.sandbox.recipe import SandboxError
from paxos.simulator.parts import Parts
from paxos.storage import KEEPING
from paxos.variants import Variant

FILE: Final = "<your handler>"
"""Stands for a file's name where an error says its line."""
MOST_SOURCE: Final = 50_000


def repaired_parts(variant: Variant, source: str) -> Parts:
    """What a variant runs, with edited functions in place of its own.

    Args:
        source: functions, or a whole class, as they stand in the variant's file; of
            a variant that changes settings alone, those settings (``backoff = True``).

    Raises:
        SandboxError: it cannot be compiled, or replaces nothing; with the line.
    """
    if not _pieces(variant):
        return replace(parts_of(variant.name), settings=_edited_settings(variant, source))
    module, owner = _home(variant)
    tree = _parsed(source)
    _check_names(tree, variant, module, owner)
    names = _loaded_again(module, owner)
    home = None if owner is None else names[owner]
    try:
        code = compile(tree, FILE, "exec", __future__.annotations.compiler_flag, dont_inherit=True)
        exec(code, names)  # noqa: S102 - the person's own code, in the person's own tab
    except BaseException as error:
        # What ends a program elsewhere, such as SystemExit, must not end the tab's Python.
        raise SandboxError(told(error)) from error
    for node in tree.body:
        # A function that stands alone in the file stays alone; any other is one of the class.
        if home and isinstance(node, ast.FunctionDef) and node.name not in _own(module):
            setattr(home, node.name, names[node.name])
    pieces = {name: names.get(piece.__name__, piece) for name, piece in _pieces(variant).items()}
    roles = {name: piece for name, piece in pieces.items() if hasattr(ROLES, name)}
    keeping = {name: piece for name, piece in pieces.items() if name not in roles}
    return Parts(
        replace(variant.roles, **roles),
        replace(variant.keeping, **keeping),
        dict(variant.settings),
        variant.name,
    )


def told(error: BaseException) -> str:
    """What went wrong in an edited handler, with its line there."""
    frames = traceback.walk_tb(error.__traceback__)
    lines = [line for frame, line in frames if frame.f_code.co_filename == FILE]
    where = f"line {lines[-1]} of your handler fails" if lines else "Your handler fails"
    text = " ".join(str(error).split())
    return ": ".join(filter(None, (where, type(error).__name__, text)))


def _pieces(variant: Variant) -> dict[str, Any]:
    """The classes and functions that the variant puts in place of the correct ones, by field."""
    found: dict[str, Any] = {}
    for field in fields(variant.roles):
        piece = getattr(variant.roles, field.name)
        if piece is not getattr(ROLES, field.name):
            found[field.name] = piece
    for name in ("format", "open", "copy"):
        piece = getattr(variant.keeping, name)
        if piece is not getattr(KEEPING, name):
            found[name] = piece
    return found


def _home(variant: Variant) -> tuple[ModuleType, str | None]:
    """The module of what is broken, and the class in it, if it is one."""
    broken = next(iter(_pieces(variant).values()))
    if isinstance(broken, type):
        return sys.modules[broken.__module__], broken.__name__
    if variant.shown is not None:
        broken = variant.shown[1]
    return sys.modules[broken.__module__], broken.__qualname__.rpartition(".")[0] or None


def _own(module: ModuleType) -> set[str]:
    """The classes and functions of a variant's file, with those that it has from another's."""
    homes = (module.__name__, "paxos.variants.")
    return {
        name
        for name, thing in vars(module).items()
        if callable(thing) and thing.__module__.startswith(homes)
    }


def _loaded_again(module: ModuleType, owner: str | None) -> dict[str, Any]:
    """The names of a fresh copy of a variant's file, and the others that an edit may use.

    Those are the protocol's, the correct class's, and those of the files beside it.
    """
    above = [] if owner is None else [base.__module__ for base in getattr(module, owner).__mro__]
    beside = [name for name in list(sys.modules) if name.startswith(f"{module.__package__}.")]
    names: dict[str, Any] = {}
    for other in (protocol.__name__, *beside, *reversed(above), module.__name__):
        names |= vars(sys.modules[other])
    exec(inspect.getsource(module), names)  # noqa: S102 - our own file
    if owner is not None:
        names["super"] = _super_within(names[owner])
    return names


def _super_within(owner: type) -> Callable[..., object]:
    """``super`` for a method that is typed without its class, where Python's own finds none."""

    def above(*given: Any) -> object:
        if not given:
            caller = sys._getframe(1)
            known = caller.f_locals
            given = known.get("__class__", owner), known[caller.f_code.co_varnames[0]]
        return super(*given)

    return above


def _parsed(source: str) -> ast.Module:
    if len(source) > MOST_SOURCE:
        raise SandboxError(f"a handler has at most {MOST_SOURCE:,} characters")
    try:
        tree = ast.parse(inspect.cleandoc("\n" + source) + "\n", FILE)
    except SyntaxError as error:
        # Of some, such as one that holds a NUL, Python names no line.
        where = "" if error.lineno is None else f"line {error.lineno}: "
        raise SandboxError(f"{where}this is no Python: {error.msg}") from error
    except (ValueError, RecursionError, MemoryError) as error:
        raise SandboxError(f"this is no Python: {error}") from error
    allowed = (ast.FunctionDef, ast.ClassDef, ast.Import, ast.ImportFrom, ast.Assign, ast.AnnAssign)
    for node in tree.body:
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
            continue
        if not isinstance(node, allowed):
            raise SandboxError(f"line {node.lineno}: a handler is made of functions or a class")
    if not any(isinstance(node, ast.FunctionDef | ast.ClassDef) for node in tree.body):
        raise SandboxError("there is no function here, and so nothing is repaired")
    return tree


def _edited_settings(variant: Variant, source: str) -> dict[str, Any]:
    """The settings of a variant with a person's values in place of its own."""
    found = dict(variant.settings)
    names = " and ".join(found)
    try:
        tree = ast.parse(source[:MOST_SOURCE])
    except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
        raise SandboxError(f"write {names} as it stands there, a setting a line") from error
    for node in tree.body:
        match node:
            case ast.Assign([ast.Name(name)], ast.Constant(value) | ast.Name(value)) if (
                name in found
            ):
                found[name] = _setting(name, value, node.lineno)
            case _:
                raise SandboxError(
                    f"line {node.lineno}: {variant.name} changes {names} and nothing else; "
                    "write it as it stands there"
                )
    return found


def _setting(name: str, value: object, line: int) -> object:
    """A value for a setting of the core; that of an enumeration by its text."""
    kind = type(getattr(Settings(), name))
    if issubclass(kind, StrEnum):
        if value in list(kind):
            return kind(str(value))
        raise SandboxError(f"line {line}: {name} is {' or '.join(kind)}, not {value}")
    if type(value) is not kind:
        raise SandboxError(f"line {line}: {name} is written like {getattr(Settings(), name)}")
    return value


def _check_names(tree: ast.Module, variant: Variant, module: ModuleType, owner: str | None) -> None:
    """Whether any of the functions is one that the core calls; the others help that one."""
    named = [node for node in tree.body if isinstance(node, ast.ClassDef | ast.FunctionDef)]
    called = _own(module) - {repair.__name__ for repair in variant.repairs.values()}
    broken = [piece.__name__ for piece in _pieces(variant).values()]
    if owner is not None:
        for node in named:
            if isinstance(node, ast.ClassDef) and node.name not in called:
                raise SandboxError(
                    f"line {node.lineno}: {variant.name} has no class {node.name!r}; it is {owner}"
                )
        home = getattr(module, owner)
        called |= set(dir(home))
        broken = [name for name in vars(home) if not name.startswith("__")]
    if not any(node.name in called for node in named):
        raise SandboxError(
            f"line {named[0].lineno}: nothing calls {named[0].name!r}, so it repairs nothing; "
            f"what is broken here is {' and '.join(broken)}: keep that name"
        )
