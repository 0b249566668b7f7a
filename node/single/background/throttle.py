"""A queue that hands background work to the driver in small portions."""

import asyncio
from collections import deque
from collections.abc import Callable


class Throttle[Item]:
    """A queue that releases a portion of items, waits for the driver's batch to end, and pauses.

    An item is released at once while the current portion is not used up, so light load is
    never delayed. A busy driver takes longer for each batch, which slows the throttle too.

    Args:
        release: queues an item for the core. It returns false for an item that has become
            obsolete, which does not count towards the portion.
    """

    def __init__(self, portion_count: int, pause_s: float, release: Callable[[Item], bool]) -> None:
        self._portion_count = portion_count
        self._pause_s = pause_s
        self._release = release
        self._items: deque[Item] = deque()
        self._released_count = 0
        self._pause: asyncio.TimerHandle | None = None

    def __len__(self) -> int:
        return len(self._items)

    def add(self, item: Item) -> None:
        """Release an item now or later, after all earlier ones."""
        self._items.append(item)
        self._release_portion()

    def on_batch_done(self) -> None:
        """Start the pause before the next portion."""
        if self._released_count and self._pause is None:
            self._pause = asyncio.get_running_loop().call_later(self._pause_s, self._on_pause_over)

    def drain(self) -> list[Item]:
        """Remove and return the items that are not released yet."""
        items, self._items = self._items, deque()
        return list(items)

    def _on_pause_over(self) -> None:
        self._pause = None
        self._released_count = 0
        self._release_portion()

    def _release_portion(self) -> None:
        while self._items and self._released_count < self._portion_count:
            if self._release(self._items.popleft()):
                self._released_count += 1
