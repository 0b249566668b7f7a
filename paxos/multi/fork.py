"""Errors for a forked process, which inherits a copy of a :class:`Node` that does not run."""

import os
from typing import Final, NoReturn
from weakref import WeakValueDictionary

# The keys are IDs, because a subclass of Node need not be hashable.
_nodes: Final[WeakValueDictionary[int, object]] = WeakValueDictionary()
_CALLS: Final = (
    *("submit", "put", "get", "delete", "cas"),
    *("add", "remove", "backup", "serve_forever"),
)


def raise_fork_error(*_args: object, **_kwargs: object) -> NoReturn:
    """Refuse a call in a forked process."""
    raise RuntimeError(
        "this Node was started before a fork, and does not run in the forked process: send the "
        'request to the process that started it, and start workers with the "spawn" method'
    )


def refuse_calls_after_fork(node: object) -> None:
    """Make the node's coroutine methods raise in a forked process, as soon as they are called.

    A check inside the coroutine is not enough. No thread runs the node's loop in that process, so
    ``run_coroutine_threadsafe(...).result()`` would wait forever for the coroutine to start.
    """
    _nodes[id(node)] = node


def _replace_calls() -> None:
    for node in _nodes.values():
        for name in _CALLS:
            setattr(node, name, raise_fork_error)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_replace_calls)
