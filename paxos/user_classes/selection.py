"""Selection of the role classes in a user's file, which is the same in a node and in the web UI."""

import ast
import difflib
from collections.abc import Iterable
from typing import Any, Final

from paxos import protocol

_BASES: Final = {
    "acceptor": protocol.Acceptor,
    "proposer": protocol.Proposer,
    "learner": protocol.Learner,
    "config": protocol.Config,
}


def classes_by_role(objects: Iterable[object]) -> dict[str, list[type]]:
    """Group the user's classes by ``Roles`` field, without those that are a base of another."""
    classes = dict.fromkeys(value for value in objects if isinstance(value, type))
    user_classes = [cls for cls in classes if not cls.__module__.startswith("paxos.protocol")]
    bases = {base for cls in user_classes for base in cls.__mro__[1:]}
    return {
        role: [cls for cls in user_classes if issubclass(cls, base) and cls not in bases]
        for role, base in _BASES.items()
    }


def override_problem(user_class: type, role: str, text: str) -> tuple[Any, str] | None:
    """Find a misspelt or missing override, in whose place the built-in handler would run.

    Args:
        text: the source of the user's file.

    Returns:
        The method or class at fault, and what is wrong with it.
    """
    base = _BASES[role]
    parents = [cls for cls in user_class.__mro__ if cls not in base.__mro__]
    names = {name: member for cls in parents for name, member in vars(cls).items()}
    # ``ABCMeta`` adds ``_abc_impl`` to every proposer class, so it is not an override.
    base_names = [name for name in dir(base) if not name.startswith(("__", "_abc_"))]
    inherited = [name for name in base_names if name.startswith("on_") and name not in names]
    for name in sorted(names.keys() - set(base_names)):
        matches = difflib.get_close_matches(name.lower(), inherited, n=1, cutoff=0.85)
        if matches and callable(names[name]) and not _is_helper(name, text):
            problem = f"{name} is not a handler of {base.__name__}; did you mean {matches[0]}?"
            return names[name], problem
    if names.keys().isdisjoint(base_names):
        return user_class, (
            f"{user_class.__name__} overrides nothing in {base.__name__}, "
            "so only the built-in code would be tested. "
            "See docs/how-to/test-your-implementation.md for an example."
        )
    return None


def _is_helper(name: str, text: str) -> bool:
    """Return whether a method only resembles a handler, as ``can_propose`` does ``on_propose``."""
    if name.startswith("_"):
        return True
    # One handler may call another by its misspelt name, so a call does not excuse such a name.
    if name.lower().startswith("on_"):
        return False
    nodes = ast.walk(ast.parse(text))
    return any(isinstance(node, ast.Attribute) and node.attr == name for node in nodes)
