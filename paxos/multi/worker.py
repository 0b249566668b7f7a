"""A thread for the calls that would block a node's event loop: syncs and name lookups.

``ThreadPoolExecutor`` refuses work once the main thread has returned, although a node may go on in
another thread. It also needs a second future for each call, which slows a lone command down.
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from queue import SimpleQueue
from threading import Thread
from typing import Any, Final

_WAIT_AFTER_CANCEL_S: Final = 5.0


class Worker:
    """Runs jobs in order, on a thread that starts with the first job."""

    def __init__(self, name: str) -> None:
        self._jobs: SimpleQueue[Callable[[], None] | None] = SimpleQueue()
        # As a daemon, it does not keep the process alive for a node that was never closed.
        self._thread = Thread(target=self._work, name=name, daemon=True)

    def run[Result](
        self, function: Callable[..., Result], *arguments: object
    ) -> asyncio.Future[Result]:
        """Queue a job, and return a future for its result. Cancelling that does not stop the job."""
        if self._thread.ident is None:
            self._thread.start()
        future: asyncio.Future[Result] = asyncio.get_running_loop().create_future()
        self._jobs.put(partial(_run_job, future, function, *arguments))
        return future

    def close(self) -> None:
        """Let the thread end after the queued jobs."""
        self._jobs.put(None)

    def _work(self) -> None:
        while job := self._jobs.get():
            job()
            del job  # Otherwise an idle node would keep its last write, which may be a checkpoint.


async def wait_shielded(job: asyncio.Future[None]) -> None:
    """Wait for a job. If cancelled, go on waiting for a limited time, and then raise that error."""
    try:
        await asyncio.shield(job)
    except asyncio.CancelledError:
        clock = asyncio.get_running_loop().time
        end_s = clock() + _WAIT_AFTER_CANCEL_S
        # A cancel scope of anyio cancels every further wait too.
        while not job.done() and clock() < end_s:
            with suppress(asyncio.CancelledError):
                await asyncio.wait([job], timeout=end_s - clock())
        raise


def _run_job(future: asyncio.Future[Any], function: Callable[..., Any], *arguments: object) -> None:
    try:
        report = partial(future.set_result, function(*arguments))
    except BaseException as error:
        report = partial(future.set_exception, error)
    with suppress(RuntimeError):  # The loop is closed, so nothing waits for the result.
        future.get_loop().call_soon_threadsafe(lambda: future.cancelled() or report())
