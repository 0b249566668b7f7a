"""What a sweep asks of those who do its work, and what a task may ask of them."""

from collections.abc import Callable
from concurrent.futures import Future
from contextvars import ContextVar
from typing import Final, Protocol, TypeVar

T = TypeVar("T")

IS_CANCELLED: Final = ContextVar[Callable[[], bool]]("is_cancelled", default=lambda: False)
"""How the task of this thread finds out that nobody waits for it; set by who runs it."""


class Cancelled(Exception):
    """Ends a task that nobody waits for, so that half a result is never taken for a whole."""


def go_on(_progress: object = None) -> bool:
    """For a long task to call now and then; it will do as the ``watch`` of a search.

    Raises:
        Cancelled: its sweep has ended.
    """
    if IS_CANCELLED.get()():
        raise Cancelled
    return True


class Workers(Protocol):
    """Other processes, here or elsewhere."""

    def ahead(self) -> int:
        """How many tasks should be out, so that none is idle and few are run in vain."""

    def submit(self, task: Callable[[], T]) -> Future[T]:
        """Hand out a task."""

    def wait(self, future: Future[T], deadline: float) -> bool:
        """Wait for a task; false if it was given up at the deadline (of ``time.monotonic``)."""

    def close(self) -> None:
        """Cancel what is out."""
