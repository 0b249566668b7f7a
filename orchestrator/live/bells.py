"""Signals that wake the event streams of a live run when there is something new to send."""

import asyncio
import threading


class Bell:
    """A signal that any thread can use to wake one reader on an event loop."""

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._event = asyncio.Event()
        self._rung = False

    def ring(self) -> None:
        """Wake the reader. Further calls do nothing until the reader has woken."""
        if not self._rung:
            self._rung = True
            try:
                self._loop.call_soon_threadsafe(self._event.set)
            except RuntimeError:
                # The loop has ended, and with it the reader.
                self._rung = False

    async def wait(self, limit_s: float) -> bool:
        """Wait until the bell rings; return ``False`` on timeout."""
        try:
            async with asyncio.timeout(limit_s):
                await self._event.wait()
        except TimeoutError:
            return False
        # Reset the bell before the reader reads, so that any later event rings it again.
        self._event.clear()
        self._rung = False
        return True


class Bells:
    """The bells of all readers. Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._all: list[Bell] = []

    def add(self, bell: Bell) -> None:
        """Add a reader's bell."""
        with self._lock:
            self._all.append(bell)

    def remove(self, bell: Bell) -> None:
        """Remove a reader's bell."""
        with self._lock:
            self._all.remove(bell)

    def ring(self) -> None:
        """Wake every reader."""
        with self._lock:
            for bell in self._all:
                bell.ring()

    def __len__(self) -> int:
        with self._lock:
            return len(self._all)
