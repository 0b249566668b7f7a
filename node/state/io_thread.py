"""How a node that serves waits for its disk: on a thread, unless that would take longer."""

import asyncio
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Final

from paxos.protocol import Record
from paxos.storage import Storage

SEGMENT_ROOM_BYTES: Final = 250 * 1024
"""Enough for some 500 decisions."""
QUICK_S: Final = 0.003
QUICK_COUNT: Final = 16
"""A disk is quick once so many syncs in a row took less than ``QUICK_S``."""


class DiskThread:
    """Writes and syncs on a thread of its own, so that the loop goes on meanwhile.

    The way to the thread and back takes as long as the sync of a quick disk. So
    such a disk is written on the loop while the node ``is_calm``, which is when
    the loop would only wait. Only the driver calls it, one call at a time.
    """

    def __init__(self, storage: Storage, is_calm: Callable[[], bool] = lambda: False) -> None:
        self._is_calm = is_calm
        self._quick_count = 0
        self._storage = storage
        storage.segment_room_bytes = SEGMENT_ROOM_BYTES
        self._writer = ThreadPoolExecutor(max_workers=1, thread_name_prefix="disk")

    async def append(self, records: Sequence[Record]) -> list[int]:
        """Write records without a sync; return their numbers.

        Raises:
            StorageFailed: final, never tried again. The process must end.
        """
        return await self._run(records, sync=False)

    async def append_durably(self, records: Sequence[Record]) -> list[int]:
        """Write records and return their numbers once all that was ever written is durable.

        Raises:
            StorageFailed: final, never tried again. The process must end.
        """
        return await self._run(records, sync=True)

    async def _run(self, records: Sequence[Record], *, sync: bool) -> list[int]:
        if self._quick_count >= QUICK_COUNT and self._is_calm():
            # First the last batch's messages leave, so that peers work meanwhile.
            await asyncio.sleep(0)
            return self._write(records, sync=sync)
        loop = asyncio.get_running_loop()
        return await loop.run_in_executor(self._writer, partial(self._write, records, sync=sync))

    def _write(self, records: Sequence[Record], *, sync: bool) -> list[int]:
        began_s = time.monotonic()
        numbers = self._storage.append(records)
        if sync:
            self._storage.sync()
        is_quick = time.monotonic() - began_s < QUICK_S
        self._quick_count = self._quick_count + sync if is_quick else 0
        return numbers

    def close(self) -> None:
        """End the thread; what it does now is finished first."""
        self._writer.shutdown()
