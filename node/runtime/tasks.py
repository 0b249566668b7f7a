"""Supervision of a node's background tasks."""

import asyncio
import contextlib
import os
import sys
import traceback
from collections.abc import Coroutine
from typing import Any, NoReturn

from node.log import Log, LogBroken
from node.runtime.bad_class import BadClass
from node.runtime.exit_codes import EXIT_BUG, EXIT_DISK_FAILED
from paxos.events.class_errors import REASON_PREFIX
from paxos.storage import StorageError


class Tasks:
    """Supervisor that holds references to a node's tasks and exits if one of them fails.

    Args:
        log: receives ``node_stopped`` when the process must exit.
    """

    def __init__(self, log: Log) -> None:
        self._log = log
        self._tasks: set[asyncio.Task[Any]] = set()

    def spawn(self, work: Coroutine[Any, Any, None]) -> None:
        """Start a background task. If it raises, the process exits."""
        self.begin(work)  # type: ignore[unused-awaitable] # Nobody waits for it.

    def begin(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Start a task and return it. If it raises, the process exits."""
        task = asyncio.get_running_loop().create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._done)
        return task

    async def cancel_all(self) -> None:
        """Cancel all tasks except the current one, and wait for them."""
        rest = [task for task in self._tasks if task is not asyncio.current_task()]
        for task in rest:
            task.cancel()
        await asyncio.gather(*rest, return_exceptions=True)

    def _done(self, task: asyncio.Task[Any]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None:
            self.end_for(error)

    def end_for(self, error: BaseException) -> NoReturn:
        """Exit the process immediately, so that nothing runs after the failure.

        A failed sync is not retried, because the kernel may have dropped the data and
        marked its pages clean. A failed assertion leaves the node in an unknown state.
        """
        match error:
            case StorageError() | LogBroken():
                code = EXIT_DISK_FAILED
                reason = str(error)
            case BadClass():
                code = EXIT_BUG
                reason = f"{REASON_PREFIX}{error}".removesuffix(".")
            case AssertionError():
                code = EXIT_BUG
                reason = f"a bug of this program: {error}"
            case _:
                code = EXIT_BUG
                reason = f"a bug of this program: {error!r}"
        try:
            # Standard error and the log may be on the failed disk, or have no reader.
            with contextlib.suppress(OSError, ValueError):
                if isinstance(error, BadClass):
                    print(error, file=sys.stderr)  # noqa: T201 - a fatal error
                elif code == EXIT_BUG:
                    traceback.print_exception(error, file=sys.stderr)
                else:
                    print(f"error: {reason}", file=sys.stderr)  # noqa: T201 - a fatal error
                sys.stderr.flush()
            with contextlib.suppress(LogBroken):
                self._log.write_last({"event": "node_stopped", "reason": reason})
        finally:
            os._exit(code)

    def on_loop_error(self, _loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        """Exit the process on an error in an event loop callback, which no task would report."""
        error = context.get("exception")
        self.end_for(error or AssertionError(context["message"]))
