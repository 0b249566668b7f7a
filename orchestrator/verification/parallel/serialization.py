"""Serialisation of tasks for Dask workers.

Dask receives bytes and calls ``pickle.loads`` on them. The scheduler therefore does not need Paxos
Lab, and a worker can compare its code with the client's before it unpickles the task.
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
        # Skip files that only an installed package bundles here, and editors' lock files.
        if "carried" not in path.relative_to(root).parts and path.stem.isidentifier():
            digest.update(path.read_bytes())
    return digest.hexdigest()


CODE: Final = _code_digest()
"""Computed once, because a worker keeps its loaded modules even if the files change."""

_ALONE: Final = threading.Lock()
"""Runs one task at a time, because the simulator's caches and the GC settings are per process."""


class OtherCode(Exception):
    """The worker's Paxos Lab code differs from the client's."""


class _Call:
    """An object that calls a function when it is unpickled."""

    def __init__(self, function: Callable[..., object], *arguments: object) -> None:
        self._call = function, arguments

    def __reduce__(self) -> tuple[Any, ...]:
        return self._call


def probe() -> bytes:
    """Return a pickle that loads only in a process with identical Paxos Lab code."""
    return pickle.dumps(_Call(_compare, CODE))


def packed(task: Callable[[], object]) -> bytes:
    """Return a pickle that, when a matching worker loads it, yields the task's pickled result."""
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
        # Dask drops the task, or restarts it if it has been requested again.
        raise distributed.Reschedule from None
