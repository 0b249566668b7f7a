"""A name with a leading underscore is used only in its own file. See CONTRIBUTING.md."""

import ast
import importlib
import inspect
from pathlib import Path

import pytest

from orchestrator.harness.real_backend import RealBackend
from tests.support.paths import ROOT

PACKAGES = ("paxos", "node", "orchestrator")
STANDARD_LIBRARY = {
    "_asdict",
    "_exit",
    "_field_defaults",
    "_fields",
    "_getframe",
    "_make",
    "_replace",
}
"""Documented names of named tuples, ``os`` and ``sys``."""

EXCEPTIONS = {
    # The Docker SDK has no public way to reach the socket of a stream.
    "_response": {"container_client.py"},
    # A broken variant differs from the correct handler only by its bug, so it calls the same
    # helpers. The web UI shows the source of one of them.
    "_persist": {
        "accept_below_promise.py",
        "promise_not_raised.py",
        "promise_omits_accepted.py",
        "promised_as_accepted.py",
        "strict_accept.py",
    },
    "_push": {"algorithm.py", "one_promise.py", "skips_phase_1.py"},
}
"""The files that still use each name of another file. Remove entries; do not add any."""


def is_private(name):
    return name.startswith("_") and not name.startswith("__")


def own_names(tree):
    """Yield the members that a file defines, or uses as its own through ``self`` or ``cls``."""
    for node in ast.walk(tree):
        match node:
            case ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name):
                yield name
            case ast.ClassDef(name=name) | ast.AnnAssign(target=ast.Name(id=name)):
                yield name
            case ast.Attribute(value=ast.Name(id="self" | "cls"), attr=name):
                yield name


def foreign_names(source):
    """Yield the private names that a file imports, or reads from an object of another file.

    A subclass may use the private members of its base through ``self`` and ``super()``.
    """
    tree = ast.parse(source)
    allowed = {*own_names(tree), *STANDARD_LIBRARY}
    for node in ast.walk(tree):
        match node:
            case ast.ImportFrom(module=str(module)) if module.partition(".")[0] in PACKAGES:
                yield from (alias.name for alias in node.names if is_private(alias.name))
            case ast.Attribute(value=ast.Call(func=ast.Name(id="super"))):
                pass
            case ast.Attribute(attr=name) if is_private(name) and name not in allowed:
                yield name


def test_no_source_file_uses_a_private_name_of_another():
    """Drop the underscore of a name that another file needs."""
    uses = {
        (name, path.name)
        for package in PACKAGES
        for path in (ROOT / package).rglob("*.py")
        if "_pb2" not in path.name
        for name in foreign_names(path.read_text(encoding="utf-8"))
    }
    assert uses == {(name, file) for name, files in EXCEPTIONS.items() for file in files}


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("from paxos.checker.history import History, _find", ["_find"]),
        ("from paxos.checker import history\nhistory._find()", ["_find"]),
        ("def read(world):\n    return world._queue", ["_queue"]),
        ("from paxos import limits, _multi", ["_multi"]),
        ("from paxos.limits import MAX_BYTES", []),
        ("class A:\n    def same(self, other):\n        return self._x == other._x", []),
        ("class B(A):\n    def run(self):\n        super()._step()", []),
    ],
)
def test_only_private_names_of_other_files_are_found(source, expected):
    assert list(foreign_names(source)) == expected


def imported_subclasses(path):
    """Yield the classes of a file that have a base which the file imports from our packages."""
    tree = ast.parse(path.read_text(encoding="utf-8"))
    imported = {
        alias.asname or alias.name
        for node in tree.body
        if isinstance(node, ast.ImportFrom) and str(node.module).partition(".")[0] in PACKAGES
        for alias in node.names
    }
    for node in tree.body:
        if isinstance(node, ast.ClassDef) and any(
            isinstance(part, ast.Name) and part.id in imported
            for base in node.bases
            for part in ast.walk(base)
        ):
            module = ".".join(path.relative_to(ROOT).with_suffix("").parts)
            yield getattr(importlib.import_module(module), node.name)


def private_members(cls):
    """Return the private members that the body of a class defines or uses."""
    tree = ast.parse(inspect.getsource(cls))
    through_super = (
        node.attr
        for node in ast.walk(tree)
        if isinstance(node, ast.Attribute) and ast.unparse(node.value) == "super()"
    )
    return set(filter(is_private, [*own_names(tree), *through_super])) - {cls.__name__}


def members_from_other_packages(cls):
    """Return the private members that a class shares with a base whose package it is not in."""
    return {
        f"{base.__name__}.{name}"
        for base in cls.__mro__[1:]
        if base.__module__.partition(".")[0] in PACKAGES
        and not Path(inspect.getfile(cls)).is_relative_to(Path(inspect.getfile(base)).parent)
        for name in private_members(cls) & private_members(base)
    }


def test_no_orchestrator_class_uses_a_private_member_of_a_base_in_another_package():
    """Pass the behaviour to the base class instead, so that its file shows the code that runs."""
    classes = [
        cls for path in (ROOT / "orchestrator").rglob("*.py") for cls in imported_subclasses(path)
    ]
    assert "WatchedBackend" in {cls.__name__ for cls in classes}
    uses = {cls.__name__: members_from_other_packages(cls) for cls in classes}
    assert {name: members for name, members in uses.items() if members} == {}


class IntrusiveBackend(RealBackend):
    def _launch(self, nodes):
        self._own_member = self._cluster, nodes


def test_overridden_and_used_private_members_are_found():
    assert members_from_other_packages(IntrusiveBackend) == {
        "RealBackend._launch",
        "RealBackend._cluster",
    }
