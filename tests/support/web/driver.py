"""A time limit for stopping Playwright's driver process."""

import contextlib
import os
import signal
import threading

from playwright.sync_api import Playwright


def driver_pid(playwright: Playwright) -> int:
    """Return the driver's process ID, which Playwright does not publish."""
    return playwright.stop.__self__._client._transport._proc.pid


def stop_driver(playwright: Playwright, limit_s: float = 10) -> None:
    """Stop the driver, and kill it if it has not exited in time.

    Playwright waits without a limit, and the driver occasionally does not exit. That would fail
    whichever test happens to be the last of its worker.
    """
    watchdog = threading.Timer(limit_s, _kill, [driver_pid(playwright)])
    watchdog.start()
    try:
        playwright.stop()
    finally:
        watchdog.cancel()


def _kill(pid: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, signal.SIGKILL)
