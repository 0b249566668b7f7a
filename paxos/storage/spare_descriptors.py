"""File descriptors that are held back for the disk, in case connections use up all others."""

import errno
import os
from collections.abc import Callable
from contextlib import suppress


class SpareDescriptors:
    """Up to ``count`` duplicates of a descriptor, which are closed when the process has no other.

    Another thread can take a freed descriptor first, so keep more than one action needs.
    """

    def __init__(self, count: int) -> None:
        self._count = count
        self._spares: list[int] = []

    def refill(self, descriptor: int) -> None:
        """Duplicate ``descriptor`` until there are enough spares, or none is free."""
        with suppress(OSError):
            while len(self._spares) < self._count:
                self._spares.append(os.dup(descriptor))

    def run[Result](self, action: Callable[[], Result]) -> Result:
        """Run an action that needs a new descriptor, and free spare ones until it gets one."""
        while True:
            try:
                return action()
            except OSError as error:
                if error.errno != errno.EMFILE or not self._free_one():
                    raise

    def close(self) -> None:
        """Free all spares."""
        while self._free_one():
            pass

    def _free_one(self) -> bool:
        # A check before the pop would not be safe, because two threads may call this.
        try:
            os.close(self._spares.pop())
        except IndexError:
            return False
        return True
