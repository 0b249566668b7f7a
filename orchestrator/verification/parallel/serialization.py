"""Serialisation of tasks for Dask workers.

A task is pickled twice. The inner pickle holds the task itself. The outer pickle holds a call of
``_run``, with two arguments: a digest of the client's source code, and the inner pickle.

The client asks Dask to call ``pickle.loads`` on the outer pickle. The scheduler sees only bytes,
so it does not need Paxos Lab installed. When a worker loads the outer pickle, that calls ``_run``.
``_run`` compares the digest with the worker's own, and loads and runs the task only if they match.
"""

import hashlib
import pickle
import threading
from collections.abc import Callable
from typing import Any, Final

import distributed

from orchestrator.utils import resources
from orchestrator.verification.parallel.base import IS_CANCELLED, Cancelled


def _code_digest() -> str:
    root = resources.CODE
    digest = hashlib.sha256()
    paths = sorted([*root.glob("paxos/**/*.py"), *root.glob("orchestrator/**/*.py")])
    # A digest of no files would match every worker, whatever code it has.
    assert paths, f"no source files were found in {root}"
    for path in paths:
        # Skip `orchestrator/carried/`: an installed package keeps its examples and other data
        # there, but a Git clone does not, and both must get the same digest. Also skip editors'
        # lock files, such as `.#name.py`.
        if "carried" not in path.relative_to(root).parts and path.stem.isidentifier():
            digest.update(path.read_bytes())
    return digest.hexdigest()


CODE: Final = _code_digest()
"""The digest of the source code.

It is computed once, at import, because a worker keeps its loaded modules even if the files change.
"""

_TASK_LOCK: Final = threading.Lock()
"""Held while a task runs, because threads share the simulator's caches and the GC settings."""


class OtherCode(Exception):
    """The worker's Paxos Lab code differs from the client's."""


class _CallOnUnpickling:
    """An object that calls a function when it is unpickled."""

    def __init__(self, function: Callable[..., object], *arguments: object) -> None:
        self._call = function, arguments

    def __reduce__(self) -> tuple[Any, ...]:
        return self._call


def probe() -> bytes:
    """Return a pickle that loads only in a process with identical Paxos Lab code."""
    return pickle.dumps(_CallOnUnpickling(_compare, CODE))


def packed(task: Callable[[], object]) -> bytes:
    """Return the outer pickle. Loading it on a worker runs the task and gives a pickled result."""
    return pickle.dumps(_CallOnUnpickling(_run, CODE, pickle.dumps(task)))


def _compare(code: str) -> None:
    if code != CODE:
        raise OtherCode


def _run(code: str, task: bytes) -> bytes:
    _compare(code)
    worker = distributed.get_worker()
    state = worker.state.tasks[worker.get_current_task()]
    IS_CANCELLED.set(lambda: state.state == "cancelled")
    try:
        with _TASK_LOCK:
            return pickle.dumps(pickle.loads(task)())  # noqa: S301 - Dask trusts clients anyway
    except Cancelled:
        # Dask drops the task, or restarts it if it has been requested again.
        raise distributed.Reschedule from None
