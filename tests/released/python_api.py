"""Record the Python API of a checkout, and compare a record with the current code.

To record a release, unpack it and run this in the root of the current checkout:

    .venv/bin/python -m tests.released.python_api PATH_OF_THE_RELEASE VERSION

The command writes ``api-VERSION.json`` next to this file. Each line maps a name to a fact:

- ``module``, ``module:name`` or ``module:Class.member`` maps to its signature, with defaults
  shown as ``...``, or to ``""`` if it is not a function or a class;
- ``module:Error bases`` maps to the exception classes that catch the error.

A record holds no values of constants and no text. It leaves out private names, everything in
a private module or package, and names that a module imports only for its own use. Members that
a public class inherits from a private class are public.

This module imports nothing of the product at start-up, so that it can load another checkout.
"""

import ast
import enum
import inspect
import json
import sys
import textwrap
from collections.abc import Callable, Iterator, Mapping
from functools import cache
from importlib import import_module
from pathlib import Path
from types import ModuleType
from typing import Any, Final

from tests.released.interface_kept import lost

PACKAGES: Final = ("paxos", "node", "orchestrator")

SPECIAL_METHODS: Final = {
    *("__call__", "__contains__", "__enter__", "__getitem__", "__iter__", "__len__", "__lt__")
}
"""Methods that a program calls through Python syntax, without naming them."""

_GETATTR_SOURCES: Final = {
    "orchestrator.__main__": "orchestrator.cli.main",
    "orchestrator.cli.commands.steps": "paxos.scenario.verbs:VERBS",
}
"""For each module with a ``__getattr__`` and no ``__all__``: the module or the mapping that
lists the names it serves."""

_BASES: Final = " bases"

Facts = dict[str, Any]


def record_path(version: str) -> Path:
    """Return the path of a release's record."""
    return Path(__file__).with_name(f"api-{version}.json")


def read_record(version: str) -> Facts:
    """Return the recorded API of a release."""
    record: Facts = json.loads(record_path(version).read_text(encoding="utf-8"))
    return record


# --- comparing ------------------------------------------------------------------------


def incompatibilities(record: Mapping[str, Any]) -> list[str]:
    """Return a message for each recorded name that is missing or rejects its recorded call.

    Names are looked up with ``import`` and ``getattr`` only, as a program does, so a name
    that an import hook or a module's ``__getattr__`` serves counts as present.
    """
    current = {}
    for name, fact in record.items():
        try:
            if name.endswith(_BASES):
                error = _resolve(name.removesuffix(_BASES))
                current[name] = [base for base in fact if issubclass(error, _resolve(base))]
            else:
                current[name] = _describe(name)
        except (ImportError, AttributeError):
            continue  # lost() reports the name as missing.
    return lost(record, current)


def _resolve(name: str) -> Any:
    module, _, attribute = name.partition(":")
    return getattr(import_module(module), attribute) if attribute else import_module(module)


def _describe(name: str) -> str:
    """Return the fact for a name, or raise ``ImportError`` or ``AttributeError``."""
    module, _, path = name.partition(":")
    attribute, _, member = path.partition(".")
    found = _resolve(f"{module}:{attribute}")
    if not member:
        return _signature_if_callable(found)
    if member in _instance_attributes(found) and not hasattr(found, member):
        return ""
    value = getattr(found, member)
    if inspect.isfunction(inspect.getattr_static(found, member, None)):
        return signature_text(value, is_method=True)
    return _signature_if_callable(value)


def _signature_if_callable(found: Any) -> str:
    if isinstance(found, type):
        # Programs do not construct protocols, and the signature of an enum is Python's own.
        is_constructed = not (getattr(found, "_is_protocol", False) or issubclass(found, enum.Enum))
        has_signature = _is_ours(found) and is_constructed
    else:
        has_signature = callable(found) and inspect.isroutine(inspect.unwrap(found))
    try:
        return signature_text(found) if has_signature else ""
    except ValueError:  # The constructor is written in C, as that of Exception is.
        return "(*args)"


def signature_text(function: Callable[..., Any], *, is_method: bool = False) -> str:
    """Return a signature without annotations, default values and optional private parameters."""
    parameters = [
        parameter.replace(
            annotation=parameter.empty,
            default=parameter.empty if parameter.default is parameter.empty else ...,
        )
        for parameter in inspect.signature(function).parameters.values()
        if not parameter.name.startswith("_") or _is_required_positional(parameter)
    ]
    # Callers pass a parameter such as ``_context`` by position, so its name may change.
    private = [index for index, one in enumerate(parameters) if one.name.startswith("_")]
    for index in range(max(private, default=-1) + 1):
        parameters[index] = parameters[index].replace(kind=inspect.Parameter.POSITIONAL_ONLY)
    signature = inspect.Signature(parameters[is_method:])
    return str(signature).replace("Ellipsis", "...")


def _is_required_positional(parameter: inspect.Parameter) -> bool:
    is_positional = parameter.kind in (parameter.POSITIONAL_ONLY, parameter.POSITIONAL_OR_KEYWORD)
    return is_positional and parameter.default is parameter.empty


def _is_ours(found: type) -> bool:
    return found.__module__.partition(".")[0] in PACKAGES


def _instance_attributes(found: Any) -> set[str]:
    """Return the annotated fields of a class, and the attributes that its constructors set."""
    bases = [base for base in getattr(found, "__mro__", ()) if _is_ours(base)]
    return {name for base in bases for name in _own_instance_attributes(base)}


@cache
def _own_instance_attributes(base: type) -> set[str]:
    names = set(inspect.get_annotations(base))
    for method in ("__init__", "__post_init__"):
        try:
            source = textwrap.dedent(inspect.getsource(vars(base)[method]))
        except (KeyError, OSError, TypeError):  # It is missing, or generated by dataclasses.
            continue
        for node in ast.walk(ast.parse(source)):
            match node:
                case ast.Attribute(value=ast.Name(id="self"), ctx=ast.Store()):
                    names.add(node.attr)
    return names


# --- recording ------------------------------------------------------------------------


def read_api(checkout: Path) -> Facts:
    """Return the API of a checkout, which must be first on ``sys.path``."""
    facts: Facts = {}
    for package in PACKAGES:
        for path in (checkout / package).rglob("*.py"):
            parts = path.relative_to(checkout).with_suffix("").parts
            name = ".".join(part for part in parts if part != "__init__")
            if is_private(name):
                continue
            module = import_module(name)
            if Path(module.__file__ or "") != path:
                raise RuntimeError(f"expected to import {path}, but got {module.__file__}")
            facts |= module_facts(module)
    return dict(sorted(facts.items()))


def module_facts(module: ModuleType) -> Facts:
    """Return the facts of a module, of its public names and of their members."""
    facts: Facts = {module.__name__: ""}
    for attribute in _public_names(module):
        name, found = f"{module.__name__}:{attribute}", getattr(module, attribute)
        facts[name] = _describe(name)
        if not (isinstance(found, type) and _is_ours(found)):
            continue
        for member in _public_members(found):
            facts[f"{name}.{member}"] = _describe(f"{name}.{member}")
        if issubclass(found, BaseException):
            facts[name + _BASES] = [
                f"{base.__module__}:{base.__name__}"
                for base in found.__mro__[1:]
                if issubclass(base, BaseException)
                and not is_private(f"{base.__module__}.{base.__name__}")
            ]
    return dict(sorted(facts.items()))


def is_private(dotted_name: str) -> bool:
    """Return whether any part of a name starts with an underscore, apart from ``__main__``."""
    return any(part.startswith("_") and part != "__main__" for part in dotted_name.split("."))


def _public_members(found: type) -> set[str]:
    names = {name for base in found.__mro__ if _is_ours(base) for name in vars(base)}
    names |= _instance_attributes(found)
    return {name for name in names if not name.startswith("_") or name in SPECIAL_METHODS}


def _public_names(module: ModuleType) -> set[str]:
    path = Path(module.__file__ or "")
    # A module generated by protoc creates its names at run time. Its stub lists them.
    stub = path.with_suffix(".pyi")
    source = (stub if stub.exists() else path).read_text(encoding="utf-8")
    names = {*_defined_names(ast.parse(source)), *vars(module).get("__all__", ())}
    if "__getattr__" in names and "__all__" not in names:
        origin = _resolve(_GETATTR_SOURCES[module.__name__])
        names |= _public_names(origin) if isinstance(origin, ModuleType) else set(origin)
    return {name for name in names if not name.startswith("_") and hasattr(module, name)}


def _defined_names(node: ast.AST) -> Iterator[str]:
    """Yield the names that top-level code defines, assigns or imports with ``X as X``."""
    match node:
        case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.ClassDef():
            yield node.name
        case ast.Name(ctx=ast.Store()):
            yield node.id
        case ast.alias() if node.asname == node.name:
            yield node.name
        case ast.comprehension():
            pass  # Its variables are local.
        case _:
            for child in ast.iter_child_nodes(node):
                yield from _defined_names(child)


def main(checkout: str, version: str) -> None:
    """Write the record of a checkout, one fact per line."""
    root = Path(checkout).resolve()
    sys.dont_write_bytecode = True
    sys.path.insert(0, str(root))
    lines = [f" {json.dumps(name)}: {json.dumps(fact)}" for name, fact in read_api(root).items()]
    record_path(version).write_text("{\n" + ",\n".join(lines) + "\n}\n", encoding="utf-8")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit("usage: python -m tests.released.python_api CHECKOUT VERSION")
    main(*sys.argv[1:])
