"""Worker pool of local processes."""

import signal
from collections.abc import Callable
from concurrent.futures import Future, ProcessPoolExecutor, wait
from ctypes import c_bool
from multiprocessing import get_context

from orchestrator.verification.parallel.base import IS_CANCELLED, T


class Cores:
    """A fixed number of worker processes, which run until the pool is closed."""

    def __init__(self, count: int) -> None:
        # Use spawn so that all platforms behave the same, and so that no thread of this process is
        # forked in the middle of an operation.
        context = get_context("spawn")
        self._count = count
        self._closed = context.RawValue(c_bool, False)
        self._pool = ProcessPoolExecutor(count, context, _start, (self._closed,))

    def ahead(self) -> int:
        """Return a few tasks per process."""
        return 3 * self._count

    def submit(self, task: Callable[[], T]) -> Future[T]:
        """Submit a task."""
        return self._pool.submit(task)

    def wait(self, future: Future[T], deadline: float) -> bool:
        """Wait for a task, ignoring the deadline, which could pass before the processes start."""
        del deadline
        wait([future])
        return True

    def close(self) -> None:
        """Cancel outstanding tasks and stop the processes."""
        self._closed.value = True
        self._pool.shutdown(cancel_futures=True)


def _start(closed: c_bool) -> None:
    # Ctrl-C reaches every process of the terminal, but only the parent should stop a worker.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    IS_CANCELLED.set(lambda: closed.value)
