"""Workers that are processes of this machine."""

import signal
from collections.abc import Callable
from concurrent.futures import Future, ProcessPoolExecutor, wait
from ctypes import c_bool
from multiprocessing import get_context

from orchestrator.verification.parallel.base import IS_CANCELLED, T


class Cores:
    """So many processes, which live as long as the sweep."""

    def __init__(self, count: int) -> None:
        # Spawned, so that it is the same on every platform, and no thread of this
        # process is copied half-way through something.
        context = get_context("spawn")
        self._count = count
        self._closed = context.RawValue(c_bool, False)
        self._pool = ProcessPoolExecutor(count, context, _start, (self._closed,))

    def ahead(self) -> int:
        """A few for each process."""
        return 3 * self._count

    def submit(self, task: Callable[[], T]) -> Future[T]:
        """Hand out a task."""
        return self._pool.submit(task)

    def wait(self, future: Future[T], deadline: float) -> bool:
        """Wait to its end: else a short time would be over before the processes have started."""
        del deadline
        wait([future])
        return True

    def close(self) -> None:
        """Cancel what is out, and end the processes."""
        self._closed.value = True
        self._pool.shutdown(cancel_futures=True)


def _start(closed: c_bool) -> None:
    # Ctrl-C reaches every process of the terminal; this one ends when its lab says so.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    IS_CANCELLED.set(lambda: closed.value)
