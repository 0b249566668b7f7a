"""Slow work for a request, on a thread of its own."""

import threading
from collections.abc import Callable
from concurrent.futures import Future


def on_thread[T](work: Callable[[], T]) -> Future[T]:
    """Start work on a daemon thread, so that shutdown does not wait for it."""
    future: Future[T] = Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            future.set_result(work())
        except BaseException as error:  # Top of the thread: pass the error to the caller.
            future.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return future
