"""Disk writes of a running node: on a worker thread, or on the event loop if that is faster."""

import asyncio
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Final

from paxos.protocol import Record
from paxos.storage import Storage

SEGMENT_ROOM_BYTES: Final = 250 * 1024
"""Minimum free space in a new segment: enough for about 500 decisions."""
QUICK_S: Final = 0.003
QUICK_COUNT: Final = 16
"""A disk counts as fast after this many consecutive syncs that each took under ``QUICK_S``."""


class DiskThread:
    """Writer that syncs on its own thread, so that the event loop keeps running.

    On a fast disk, handing a write to the thread and back takes as long as the sync itself.
    So while the node is lightly loaded (``is_calm``), a fast disk is written directly on the
    event loop, which would be idle anyway. Only the driver calls this class, one call at a time.
    """

    def __init__(self, storage: Storage, is_calm: Callable[[], bool] = lambda: False) -> None:
        self._is_calm = is_calm
        self._quick_count = 0
        self._storage = storage
        storage.segment_room_bytes = SEGMENT_ROOM_BYTES
        self._writer = ThreadPoolExecutor(max_workers=1, thread_name_prefix="disk")

    async def append(self, records: Sequence[Record]) -> list[int]:
        """Write records without a sync, and return their numbers.

        Raises:
            StorageFailed: the write failed. It is never retried; the process must exit.
        """
        return await self._run(records, sync=False)

    async def append_durably(self, records: Sequence[Record]) -> list[int]:
        """Write records, sync them and all earlier ones, and return their numbers.

        Raises:
            StorageFailed: the write or sync failed. It is never retried; the process must exit.
        """
        return await self._run(records, sync=True)

    async def _run(self, records: Sequence[Record], *, sync: bool) -> list[int]:
        if self._quick_count >= QUICK_COUNT and self._is_calm():
            # Let the previous batch's messages leave first, so that peers work in parallel.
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
        """Stop the thread after its current write."""
        self._writer.shutdown()
