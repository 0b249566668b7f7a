"""Worker pool of local processes."""

import signal
from collections.abc import Callable
from concurrent.futures import Future, ProcessPoolExecutor, wait
from ctypes import c_bool
from multiprocessing import get_context

from orchestrator.verification.parallel.base import IS_CANCELLED


class Cores:
    """A fixed number of worker processes, which run until the pool is closed."""

    def __init__(self, count: int) -> None:
        # Start workers with "spawn", which behaves the same on all platforms. With "fork", a
        # worker could inherit a lock that another thread of this process was holding.
        context = get_context("spawn")
        self._count = count
        self._closed = context.RawValue(c_bool, False)
        self._pool = ProcessPoolExecutor(count, context, _start, (self._closed,))

    def ahead(self) -> int:
        """Return how many tasks to submit in advance: three per process, so that none is idle."""
        return 3 * self._count

    def submit[T](self, task: Callable[[], T]) -> Future[T]:
        """Submit a task."""
        return self._pool.submit(task)

    def wait[T](self, future: Future[T], deadline: float) -> bool:
        """Wait until a task has finished, and return true.

        ``deadline`` is ignored. If it were enforced, a short deadline could expire while the
        workers are still starting, and the caller would get no result at all.
        """
        del deadline
        wait([future])
        return True

    def close(self) -> None:
        """Cancel outstanding tasks and stop the processes."""
        self._closed.value = True
        self._pool.shutdown(cancel_futures=True)


def _start(closed: c_bool) -> None:
    # Ctrl-C sends SIGINT to the workers as well as to the parent process. The workers ignore it,
    # so that the parent can shut them down in an orderly way.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    IS_CANCELLED.set(lambda: closed.value)
