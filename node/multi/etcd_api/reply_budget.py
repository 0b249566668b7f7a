"""The limit on the memory that replies with many keys take.

A request of a few bytes can read or delete the whole store. Its data takes memory in two stages:

1. The result refers to every key in a range, even if the request asks for only a few of them. Its
   size is unknown until the command is applied, so the *number* of ranges in this stage is limited.
2. gRPC keeps the serialised reply until the client has read it, which a slow client can delay. The
   total *size* of the replies in this stage is limited.

A request reserves its space for stage 2 before it enters stage 1. It therefore holds no data while
it waits, and slow clients cannot block the requests whose replies are small. It is not known in
advance which branch of a transaction will run, so the larger one counts.
"""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from typing import Final

from google.protobuf.message import Message

from node.multi.etcd_api.kv_calls import Context
from node.multi.etcd_api.kv_codec import Part, Request, bounds, branches
from node.multi.etcd_api.kv_responses import MAX_TXN_REPLY_BYTES, reply_lost, reply_too_large
from node.wire import kv_pb2 as wire
from paxos.multi_protocol.calls import CallRefused
from paxos.multi_protocol.commands import WRITES, Command, Result
from paxos.multi_protocol.data import bytes_of, covers
from paxos.multi_protocol.kv.transactions import MAX_RANGE_COUNT
from paxos.multi_protocol.store import Store

MAX_RUNNING_RANGE_COUNT: Final = MAX_RANGE_COUNT
"""Enough for the ranges of any one transaction."""
MAX_REPLY_BYTES: Final = 32 * 1024 * 1024
"""The total size of large replies. One reply that outgrew its reservation may exceed it."""
SMALL_REPLY_BYTES: Final = 36 * 1024
"""A reply up to this size needs no reservation. Every reply about a single key is this small."""

_ENTRY_FRAMING_BYTES: Final = 56
"""An upper bound on what an entry adds to a reply besides its key and value."""

Guard = Callable[[], contextlib.AbstractAsyncContextManager[None]]


class ReplyBudget:
    """The space for one node's replies. Requests get it in the order of their arrival.

    Args:
        store: returns the node's current store, from which the size of a reply is estimated.
        default_timeout_s: how long a call without a deadline waits for space.
        guard: returns the block in which a request waits. A node that is cut off ends the wait,
            because the writes that hold the space cannot finish.
    """

    def __init__(self, store: Callable[[], Store], default_timeout_s: float, guard: Guard) -> None:
        self._guard = guard
        self._store = store
        self._default_timeout_s = default_timeout_s
        self._running = asyncio.Semaphore(MAX_RUNNING_RANGE_COUNT)
        self._running_queue = asyncio.Lock()
        self._queue = asyncio.Lock()
        self._released = asyncio.Event()
        self._reserved_bytes = 0

    async def run(
        self,
        request: Request,
        command: Command,
        context: Context,
        respond: Callable[[], Awaitable[tuple[Result, Message]]],
    ) -> Message:
        """Wait for space, and then return the response from ``respond``, which runs the command."""
        if command.txn is None and command.op != "range":
            return (await respond())[1]
        both_branches = branches(request)
        store = self._store()
        estimate_bytes = max(
            sum(_estimate_bytes(part, store) for part in parts) for parts in both_branches
        )
        if estimate_bytes > MAX_TXN_REPLY_BYTES:
            raise reply_too_large()
        range_count = max(
            sum(bounds(part)[1] is not None for part in parts) for parts in both_branches
        )
        return await self.run_estimated(estimate_bytes, range_count, command, context, respond)

    async def run_estimated(
        self,
        estimate_bytes: int,
        range_count: int,
        command: Command,
        context: Context,
        respond: Callable[[], Awaitable[tuple[Result, Message]]],
    ) -> Message:
        """Do as :meth:`run`, with the caller's estimate of the reply's size."""
        reserved_bytes = _counted(estimate_bytes)
        with contextlib.ExitStack() as running:
            async with self._guard():
                await self._admit(reserved_bytes, range_count, running, context)
            result, response = await respond()
        # The reply is larger than its estimate if the store has grown, or was larger at the
        # revision that was read.
        if (extra_bytes := _counted(response.ByteSize()) - reserved_bytes) > 0:
            # Waiting would keep the reply in memory.
            if self._reserved_bytes <= MAX_REPLY_BYTES:
                self._reserve(extra_bytes)
            elif command.op in WRITES:
                raise reply_lost(result, "this node has no memory left for the reply")
            else:
                raise _busy()
        return response

    async def _admit(
        self, size_bytes: int, range_count: int, running: contextlib.ExitStack, context: Context
    ) -> None:
        """Wait until a request may run. Its ranges count until ``running`` is closed."""
        # gRPC cancels this task at the deadline, if the call has one.
        timeout_s = self._default_timeout_s if context.time_remaining() is None else None
        try:
            async with asyncio.timeout(timeout_s):
                if size_bytes:
                    await self._wait_and_reserve(size_bytes)
                if range_count:
                    # Without the lock, two transactions could each hold half and wait for ever.
                    async with self._running_queue:
                        for _ in range(range_count):
                            await self._running.acquire()
                            running.callback(self._running.release)
        except TimeoutError:
            raise _busy() from None

    async def _wait_and_reserve(self, size_bytes: int) -> None:
        async with self._queue:
            while self._reserved_bytes + size_bytes > MAX_REPLY_BYTES:
                self._released.clear()
                await self._released.wait()
            self._reserve(size_bytes)

    def _reserve(self, size_bytes: int) -> None:
        def release(_task: object) -> None:
            self._reserved_bytes -= size_bytes
            self._released.set()

        # The call's task outlives the handler: it ends when gRPC has sent the whole reply.
        task = asyncio.current_task()
        assert task is not None, "a gRPC handler must run in a task"
        task.add_done_callback(release)
        self._reserved_bytes += size_bytes


def _estimate_bytes(request: Part, store: Store) -> int:
    """Return an upper bound on the size of the entries with which this store would reply."""
    if isinstance(request, wire.RangeRequest):
        has_entries = not request.count_only
        has_values = not request.keys_only
        limit = max(request.limit, 0)
    else:
        has_entries = request.prev_kv
        has_values = True
        limit = 0
    if not has_entries:
        return 0
    first, end = bounds(request)
    sizes = [
        _ENTRY_FRAMING_BYTES
        + len(bytes_of(key))
        + (len(bytes_of(entry.value)) if has_values else 0)
        for key, entry in (store.find(first) if end is None else store.entries.items())
        if covers(first, end, key)
    ]
    return sum(sorted(sizes)[-limit:] if limit else sizes)


def _counted(size_bytes: int) -> int:
    return size_bytes if size_bytes > SMALL_REPLY_BYTES else 0


def _busy() -> CallRefused:
    return CallRefused(
        f"this node is busy with other ranges (it runs {MAX_RUNNING_RANGE_COUNT} at a time, and "
        f"holds {MAX_REPLY_BYTES:,} bytes of replies); try again later or at another node"
    )
