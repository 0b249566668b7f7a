"""Preparation of the module in which a user's file runs."""

import __future__

import ast
import linecache
import sys
from importlib.machinery import ModuleSpec, SourceFileLoader
from pathlib import Path
from types import ModuleType


def cache_lines(path: Path, text: str) -> None:
    """Let ``inspect`` find a handler's line in any encoding, and after the file has been deleted."""
    lines = [f"{line}\n" for line in text.split("\n")]
    linecache.cache[str(path)] = len(text), None, lines, str(path)


def empty_module(name: str, filename: str) -> ModuleType:
    """Create and register a module in which a user's file can run."""
    module = ModuleType(name)
    module.__file__ = filename
    module.__package__ = ""
    # Python 3.15 warns if a traceback passes through a module whose spec has no loader.
    module.__spec__ = ModuleSpec(name, SourceFileLoader(name, filename))
    # ``dataclass`` looks up the module of the class that it decorates.
    sys.modules[name] = module
    return module


def take_future_flags(tree: ast.Module) -> int:
    """Remove the imports from ``__future__``, and return the compiler flags that replace them.

    Python allows these imports only at the top, but a student may write a line above ours.
    """
    flags = 0
    for node in list(tree.body):
        if isinstance(node, ast.ImportFrom) and node.module == "__future__":
            features = [getattr(__future__, alias.name, None) for alias in node.names]
            if all(features):
                tree.body.remove(node)
                for feature in filter(None, features):
                    flags |= feature.compiler_flag
    return flags
