"""A task on its way to a worker of Dask, and what the worker does with it.

Dask is given bytes, and ``pickle.loads`` to call on them. So its scheduler needs no lab,
and a worker compares its code with the client's before it unpacks the task.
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
    root, digest = resources.CODE, hashlib.sha256()
    paths = sorted([*root.glob("paxos/**/*.py"), *root.glob("orchestrator/**/*.py")])
    # A digest of no files would match every worker, whatever code it has.
    assert paths, f"no source files were found in {root}"
    for path in paths:
        # A clone has elsewhere what a package carries, and an editor's lock is no module.
        if "carried" not in path.relative_to(root).parts and path.stem.isidentifier():
            digest.update(path.read_bytes())
    return digest.hexdigest()


CODE: Final = _code_digest()
"""Taken once: a worker goes on with the modules that it has loaded, whatever the files say."""

_ALONE: Final = threading.Lock()
"""The simulator's caches and the collector's settings belong to the process: threads take turns."""


class OtherCode(Exception):
    """The worker's lab is not the client's."""


class _Call:
    """Is unpickled by calling the function."""

    def __init__(self, function: Callable[..., object], *arguments: object) -> None:
        self._call = function, arguments

    def __reduce__(self) -> tuple[Any, ...]:
        return self._call


def probe() -> bytes:
    """What can be loaded only by a process that has this very lab."""
    return pickle.dumps(_Call(_compare, CODE))


def packed(task: Callable[[], object]) -> bytes:
    """What gives the task's pickled result when such a worker loads it."""
    return pickle.dumps(_Call(_run, CODE, pickle.dumps(task)))


def _compare(code: str) -> None:
    if code != CODE:
        raise OtherCode


def _run(code: str, task: bytes) -> bytes:
    _compare(code)
    worker = distributed.get_worker()
    state = worker.state.tasks[worker.get_current_task()]
    IS_CANCELLED.set(lambda: state.state == "cancelled")
    try:
        with _ALONE:
            return pickle.dumps(pickle.loads(task)())  # noqa: S301 - as every task of Dask
    except Cancelled:
        # Dask forgets it, or begins it anew should it be wanted again by now.
        raise distributed.Reschedule from None
