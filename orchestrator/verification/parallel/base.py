"""The interface of a worker pool, and cooperative cancellation of tasks."""

from collections.abc import Callable
from concurrent.futures import Future
from contextvars import ContextVar
from typing import Final, Protocol

IS_CANCELLED: Final = ContextVar[Callable[[], bool]]("is_cancelled", default=lambda: False)
"""Returns whether this thread's task has been cancelled; set by the worker that runs it."""


class Cancelled(Exception):
    """Raised in a cancelled task, so that a partial result is never mistaken for a complete one."""


def go_on(_progress: object = None) -> bool:
    """Check for cancellation. Long tasks call this periodically, or pass it as ``watch``.

    Raises:
        Cancelled: the task has been cancelled.
    """
    if IS_CANCELLED.get()():
        raise Cancelled
    return True


class Workers(Protocol):
    """A pool of local or remote worker processes."""

    def ahead(self) -> int:
        """Return how many tasks to submit in advance: just enough to keep every worker busy."""

    def submit[T](self, task: Callable[[], T]) -> Future[T]:
        """Submit a task."""

    def wait[T](self, future: Future[T], deadline: float) -> bool:
        """Wait for a task; return false if the ``time.monotonic`` deadline ended the wait."""

    def close(self) -> None:
        """Cancel outstanding tasks."""
