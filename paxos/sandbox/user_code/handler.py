"""Loading of a broken variant with the user's edits applied.

The variant's module is loaded again, and the user's code is executed in that copy. The user's
definitions replace the variant's definitions of the same names. The code is parsed first, but only
to give helpful errors, not to restrict what it can do. No restriction is needed, because the user
typed the code and it runs in the user's own browser tab. A shared link never contains code.
"""

import ast
import inspect
import sys
from collections.abc import Callable, Iterator
from dataclasses import fields, replace
from enum import StrEnum
from types import ModuleType
from typing import Any, Final

from paxos import protocol
from paxos.grading.execution import described, error_lines, execute, printed_before
from paxos.grading.exercises.clashes import Clash, method_clashes
from paxos.grading.exercises.layout import globals_read, takes_self
from paxos.grading.versions import web_version_hint
from paxos.protocol import ROLES, Settings
from paxos.sandbox.recipe import SandboxError
from paxos.sandbox.user_code.edited_code import SOURCE_LIMIT_CHARS, parsed
from paxos.simulator.implementation import Implementation
from paxos.storage import STORAGE_OPS
from paxos.variant_lookup import implementation_of
from paxos.variants import Variant

FILE: Final = "<your handler>"
"""The file name that tracebacks show for the user's code."""


def repaired_implementation(variant: Variant, source: str) -> Implementation:
    """Return a variant's parts, with the edited functions in place of the original ones.

    Args:
        source: functions or a whole class, as in the variant's file. For a variant that only
            changes settings, assignments such as ``backoff = True``.

    Raises:
        SandboxError: the source does not compile or replaces nothing. The message gives the
            line number.
    """
    if not _replaced_parts(variant):
        return replace(implementation_of(variant.name), settings=_edited_settings(variant, source))
    module, owner = _broken_code_location(variant)
    tree = _definitions(source)
    _check_names(tree, variant, module, owner)
    names = _loaded_again(module, owner)
    variant_class = None if owner is None else names[owner]
    methods = _methods(tree, module, variant_class)
    for clash in _clashes(tree, methods, module, variant_class):
        raise SandboxError(f"line {clash.line}: {clash.sentence}")
    try:
        execute(tree, FILE, names)
    except BaseException as error:
        # Exceptions such as SystemExit must not stop the tab's Python.
        raise SandboxError(describe_error(error)) from error
    for method in methods:
        setattr(variant_class, method.name, names[method.name])
    parts = {
        name: names.get(part.__name__, part) for name, part in _replaced_parts(variant).items()
    }
    roles = {name: part for name, part in parts.items() if hasattr(ROLES, name)}
    storage_ops = {name: part for name, part in parts.items() if name not in roles}
    return Implementation(
        replace(variant.roles, **roles),
        replace(variant.storage_ops, **storage_ops),
        dict(variant.settings),
        variant.name,
    )


def describe_error(error: BaseException) -> str:
    """Describe an exception from an edited handler, with its line number in the edit."""
    lines = error_lines(error, FILE)
    where = f"line {lines[-1]} of your handler fails" if lines else "Your handler fails"
    return f"{where}: {described(error)}{web_version_hint(error)}{printed_before(error)}"


def _replaced_parts(variant: Variant) -> dict[str, Any]:
    """Return the classes and functions that the variant replaces, keyed by field name."""
    parts: dict[str, Any] = {}
    for field in fields(variant.roles):
        part = getattr(variant.roles, field.name)
        if part is not getattr(ROLES, field.name):
            parts[field.name] = part
    for name in ("format", "open", "copy"):
        part = getattr(variant.storage_ops, name)
        if part is not getattr(STORAGE_OPS, name):
            parts[name] = part
    return parts


def _broken_code_location(variant: Variant) -> tuple[ModuleType, str | None]:
    """Return the module of the broken code, and the name of its class if it has one."""
    broken = next(iter(_replaced_parts(variant).values()))
    if isinstance(broken, type):
        return sys.modules[broken.__module__], broken.__name__
    if variant.correct_and_broken_code is not None:
        broken = variant.correct_and_broken_code[1]
    return sys.modules[broken.__module__], broken.__qualname__.rpartition(".")[0] or None


def _variant_callables(module: ModuleType) -> set[str]:
    """Return the names of a variant's callables, including those from other variants."""
    module_prefixes = (module.__name__, "paxos.variants.")
    return {
        name
        for name, value in vars(module).items()
        if callable(value) and value.__module__.startswith(module_prefixes)
    }


def _methods(
    tree: ast.Module, module: ModuleType, variant_class: type | None
) -> list[ast.FunctionDef]:
    """List the edited functions that also become methods of the variant's class."""
    if variant_class is None:
        return []
    # A plain function must not replace a member that happens to have its name.
    shared = globals_read(ast.unparse(tree)) & set(dir(variant_class))
    return [
        node
        for node in tree.body
        if isinstance(node, ast.FunctionDef)
        and node.name not in _variant_callables(module)
        and (takes_self(node) or node.name not in shared)
    ]


def _clashes(
    tree: ast.Module, methods: list[ast.FunctionDef], module: ModuleType, variant_class: type | None
) -> Iterator[Clash]:
    """Find the edited names that would replace ours by accident."""
    imported = vars(module).keys() - _variant_callables(module)
    for node in tree.body:
        if isinstance(node, ast.FunctionDef | ast.ClassDef) and node.name in imported:
            yield Clash(node.lineno, node.name, "the file of this variant")
    if variant_class is not None:
        base = next(
            cls for cls in variant_class.__mro__ if not cls.__module__.startswith("paxos.variants")
        )
        classes = (statement for statement in tree.body if isinstance(statement, ast.ClassDef))
        members = [
            node for cls in classes if cls.name == variant_class.__name__ for node in cls.body
        ]
        nested = [node for node in members if isinstance(node, ast.FunctionDef)]
        yield from method_clashes(methods + nested, base, set(vars(variant_class)))


def _loaded_again(module: ModuleType, owner: str | None) -> dict[str, Any]:
    """Return the namespace of a fresh copy of a variant's module.

    The namespace also has the other names that an edit may use. They come from the protocol
    package, from the modules of the class's base classes, and from the other variants' modules.
    """
    base_modules = (
        [] if owner is None else [base.__module__ for base in getattr(module, owner).__mro__]
    )
    sibling_modules = [
        name for name in list(sys.modules) if name.startswith(f"{module.__package__}.")
    ]
    names: dict[str, Any] = {}
    for other in (protocol.__name__, *sibling_modules, *reversed(base_modules), module.__name__):
        names |= vars(sys.modules[other])
    exec(inspect.getsource(module), names)  # noqa: S102 - our own file
    if owner is not None:
        names["super"] = _super_within(names[owner])
    return names


def _super_within(owner: type) -> Callable[..., object]:
    """Return a replacement for ``super()``, which fails in a method defined outside its class."""

    def above(*args: Any) -> object:
        if not args:
            frame = inspect.currentframe()
            caller = frame and frame.f_back
            assert caller is not None, "super() is always called from Python code"
            caller_locals = caller.f_locals
            args = (
                caller_locals.get("__class__", owner),
                caller_locals[caller.f_code.co_varnames[0]],
            )
        return super(*args)

    return above


def _definitions(source: str) -> ast.Module:
    tree = parsed(source)
    allowed = (ast.FunctionDef, ast.ClassDef, ast.Import, ast.ImportFrom, ast.Assign, ast.AnnAssign)
    for node in tree.body:
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
            continue
        if not isinstance(node, (*allowed, ast.Try)):
            raise SandboxError(f"line {node.lineno}: put this statement inside a function or class")
    if not any(isinstance(node, ast.FunctionDef | ast.ClassDef) for node in tree.body):
        raise SandboxError("the code defines no function or class, so it repairs nothing")
    return tree


def _edited_settings(variant: Variant, source: str) -> dict[str, Any]:
    """Return a variant's settings with the user's values applied."""
    settings = dict(variant.settings)
    names = " and ".join(settings)
    try:
        tree = ast.parse(source[:SOURCE_LIMIT_CHARS])
    except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
        raise SandboxError(f"write {names} as `name = value`, one setting per line") from error
    for node in tree.body:
        match node:
            case ast.Assign([ast.Name(name)], ast.Constant(value) | ast.Name(value)) if (
                name in settings
            ):
                settings[name] = _setting(name, value, node.lineno)
            case _:
                raise SandboxError(
                    f"line {node.lineno}: {variant.name} changes only {names}; "
                    "write it as `name = value`"
                )
    return settings


def _setting(name: str, value: object, line: int) -> object:
    """Validate a setting's value. A member of an enumeration is written as its string value."""
    kind = type(getattr(Settings(), name))
    if issubclass(kind, StrEnum):
        if value in list(kind):
            return kind(str(value))
        raise SandboxError(f"line {line}: {name} must be {' or '.join(kind)}, not {value}")
    if type(value) is not kind:
        raise SandboxError(f"line {line}: {name} must be a value like {getattr(Settings(), name)}")
    return value


def _check_names(tree: ast.Module, variant: Variant, module: ModuleType, owner: str | None) -> None:
    """Check that the core calls at least one edited function. The others may be helpers."""
    definitions = [node for node in tree.body if isinstance(node, ast.ClassDef | ast.FunctionDef)]
    called = _variant_callables(module) - {repair.__name__ for repair in variant.repairs.values()}
    broken = [part.__name__ for part in _replaced_parts(variant).values()]
    if owner is not None:
        variant_class = getattr(module, owner)
        roles = {base.__name__ for base in variant_class.__mro__[:-1]}
        used = called | globals_read(ast.unparse(tree))
        for node in definitions:
            bases = {ast.unparse(expr).rpartition(".")[2] for expr in getattr(node, "bases", ())}
            if bases & roles and node.name not in used:
                raise SandboxError(
                    f"line {node.lineno}: {variant.name} has no class {node.name!r}; use {owner}"
                )
        called |= set(dir(variant_class))
        broken = [name for name in vars(variant_class) if not name.startswith(("__", "_abc_"))]
    if not any(node.name in called for node in definitions):
        raise SandboxError(
            f"line {definitions[0].lineno}: nothing calls {definitions[0].name!r}, so it repairs nothing; "
            f"the bug is in {' and '.join(broken)}: keep that name"
        )
