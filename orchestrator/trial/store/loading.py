"""The code of a student's store, which is loaded again for each start of each node.

So two nodes, or a node before and after a restart, share no global variable and no class
attribute, just like two processes.
"""

import ast
import contextlib
import dataclasses
import logging
import sys
from collections.abc import Callable, Iterator, Sequence
from functools import cache
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any, Final, NoReturn, override
from unittest import mock

from paxos.text import EncodingError
from paxos.user_classes.module import cache_lines, empty_module
from paxos.user_classes.source import decoded

Modules = dict[str, ModuleType]
_PLUMBING: Final = ("IO", "Disk", "encode")


class StoreCode:
    """A store's file and the modules beside it. It is also the import hook for those modules."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._specs: dict[str, ModuleSpec | None] = {}
        self._modules: Modules = {}
        self._own_names = {
            entry.stem
            for entry in path.parent.iterdir()
            if entry.suffix == ".py"
            or (entry.is_dir() and entry.name not in sys.stdlib_module_names)
        }

    @contextlib.contextmanager
    def importable(self) -> Iterator[None]:
        """Let the student's modules hide others, as `paxos.py` would in a process of its own."""
        names = {"__main__", *self._own_names}
        hidden = {x: sys.modules.pop(x) for x in list(sys.modules) if x.split(".")[0] in names}
        sys.meta_path.insert(0, self)
        try:
            with (
                mock.patch.multiple(sys, argv=[self.path.name], dont_write_bytecode=True),
                mock.patch.object(dataclasses, "exec", _exec_cached, create=True),
            ):
                yield
        finally:
            self.switch_to({})
            sys.meta_path.remove(self)
            sys.modules.update(hidden)

    def find_spec(self, name: str, path: Sequence[str] | None, _: Any = None) -> ModuleSpec | None:
        """Find one of the student's modules, for Python's import system."""
        if name not in self._specs and name.partition(".")[0] in self._own_names:
            spec = self._specs[name] = PathFinder.find_spec(name, path or [str(self.path.parent)])
            if spec and spec.origin:
                spec.loader = _CachingLoader(name, spec.origin)
        return self._specs.get(name)

    def switch_to(self, modules: Modules) -> None:
        """Put a node's modules into ``sys.modules``, where an import in a method finds them."""
        if modules is not self._modules:
            for name in ("__main__", *self._specs):
                if module := sys.modules.pop(name, None):
                    self._modules[name] = module
            sys.modules.update(modules)
            self._modules = modules

    def load(self) -> Callable[[Any], Any]:
        """Run the file up to its call ``main(Node)``, and return that call's argument."""
        # Each load may add handlers, which would repeat every message thousands of times.
        logging.root.handlers.clear()
        logging.root.manager.loggerDict.clear()
        code, calls_main = _compiled_program(str(self.path))
        names = vars(empty_module("__main__", str(self.path)))
        names.update(__main_call__=_stop_at_main, __name__="__main__" if calls_main else "store")
        try:
            exec(code, names)  # noqa: S102 - running the student's code is the purpose
        except _ReachedMain as call:
            return call.create_node
        create_node: Callable[[Any], Any] = eval("Node", names)  # noqa: S307 - or a NameError
        return create_node

    def has_changed_plumbing(self, skeleton: str) -> bool:
        """Return whether the student has edited the parts of the skeleton that we replace."""
        files = [str(self.path), *(x.origin for x in self._specs.values() if x and x.origin)]
        theirs = {part for file in files for part in _plumbing_in(_parsed(file))}
        return not theirs <= _plumbing_in(ast.parse(skeleton))


class _CachingLoader(SourceFileLoader):
    @override
    def get_code(self, fullname: str) -> CodeType:
        return _compiled(self.path)


class _ReachedMain(BaseException):
    def __init__(self, create_node: Callable[[Any], Any]) -> None:
        self.create_node = create_node


def _stop_at_main(create_node: Callable[[Any], Any]) -> NoReturn:
    raise _ReachedMain(create_node)


def _exec_cached(source: str, *namespaces: Any) -> None:
    """Run the methods that ``dataclass`` generates. Compiling them would dominate each load."""
    exec(_compiled_text(source), *namespaces)  # noqa: S102


@cache
def _compiled_text(source: str) -> CodeType:
    return compile(source, "<string>", "exec")


def _parsed(file: str) -> ast.Module:
    try:
        text = decoded(Path(file).read_bytes())
    except EncodingError as error:
        raise SyntaxError(str(error), (file, error.line, None, None)) from None
    cache_lines(Path(file), text)
    return ast.parse(text, file)


@cache
def _compiled(file: str) -> CodeType:
    return compile(_parsed(file), file, "exec", dont_inherit=True)


@cache
def _compiled_program(file: str) -> tuple[CodeType, bool]:
    """Compile a file so that its call of ``main`` ends it, and return whether it has that call."""
    tree = _parsed(file)
    statements = [x for x in tree.body if not isinstance(x, ast.FunctionDef | ast.ClassDef)]
    calls = [x for outer in statements for x in ast.walk(outer) if isinstance(x, ast.Call)]
    calls = [x for x in calls if ast.unparse(x.func).split(".")[-1] == "main" and len(x.args) == 1]
    for call in calls:
        call.func = ast.copy_location(ast.Name("__main_call__"), call)
    return compile(tree, file, "exec", dont_inherit=True), bool(calls)


def _plumbing_in(tree: ast.Module) -> set[str]:
    return {ast.dump(node) for node in tree.body if getattr(node, "name", "") in _PLUMBING}
