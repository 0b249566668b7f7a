"""The limit on the memory that replies to range requests take.

A range of a few bytes can ask for the whole store. Its data then takes memory in two stages:

1. The result refers to every key in the range, even if the request asks for only a few of them. Its
   size is unknown until the command is applied, so the *number* of ranges in this stage is limited.
2. gRPC keeps the serialised reply until the client has read it, which a slow client can delay. The
   total *size* of the replies in this stage is limited.

A range reserves its space for stage 2 before it enters stage 1. It therefore holds no data while it
waits, and slow clients cannot block the ranges whose replies are small.
"""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any, Final, TypeVar

import grpc
from google.protobuf.message import Message

from node._multi import kv_codec
from node.wire import _kv_pb2 as wire
from paxos._multi.calls import CallRefused
from paxos._multi.data import NO_END, bytes_of, covers
from paxos._multi.store import Store

MAX_RUNNING_RANGE_COUNT: Final = 4
MAX_REPLY_BYTES: Final = 32 * 1024 * 1024
"""The total size of large replies. One reply that outgrew its reservation may exceed it."""
SMALL_REPLY_BYTES: Final = 36 * 1024
"""A reply up to this size needs no reservation. Every reply about a single key is this small."""

_ENTRY_FRAMING_BYTES: Final = 48
"""An upper bound on what an entry adds to a reply besides its key and value."""

_Context = grpc.aio.ServicerContext[Any, Any]
_Request = TypeVar("_Request", bound=Message)
_Respond = Callable[[_Request, _Context], Awaitable[Message]]


class ReplyBudget:
    """The space for one node's replies. Ranges get it in the order of their arrival.

    Args:
        store: returns the node's current store, from which the size of a reply is estimated.
        default_timeout_s: how long a call without a deadline waits for space.
    """

    def __init__(self, store: Callable[[], Store], default_timeout_s: float) -> None:
        self._store = store
        self._default_timeout_s = default_timeout_s
        self._running = asyncio.Semaphore(MAX_RUNNING_RANGE_COUNT)
        self._queue = asyncio.Lock()
        self._released = asyncio.Event()
        self._reserved_bytes = 0

    def limit(self, respond: _Respond[_Request]) -> _Respond[_Request]:
        """Wrap a handler, so that its ranges wait for space or raise ``CallRefused``."""

        async def respond_within_budget(request: _Request, context: _Context) -> Message:
            if not (isinstance(request, wire.RangeRequest) and request.range_end):
                return await respond(request, context)
            reserved_bytes = await self._admit(request, context)
            try:
                response = await respond(request, context)
            finally:
                self._running.release()
            self._extend(reserved_bytes, _counted(response.ByteSize()))
            return response

        return respond_within_budget

    async def _admit(self, request: wire.RangeRequest, context: _Context) -> int:
        """Wait until a range may run, and return how many bytes it has reserved."""
        size_bytes = _counted(_estimate_bytes(request, self._store()))
        # gRPC cancels this task at the deadline, if the call has one.
        timeout_s = self._default_timeout_s if context.time_remaining() is None else None
        try:
            async with asyncio.timeout(timeout_s):
                if size_bytes:
                    await self._wait_and_reserve(size_bytes)
                await self._running.acquire()
        except TimeoutError:
            raise _busy() from None
        return size_bytes

    async def _wait_and_reserve(self, size_bytes: int) -> None:
        async with self._queue:
            while self._reserved_bytes + size_bytes > MAX_REPLY_BYTES:
                self._released.clear()
                await self._released.wait()
            self._reserve(size_bytes)

    def _extend(self, reserved_bytes: int, size_bytes: int) -> None:
        """Reserve the rest of a reply that is larger than its estimate, because the store grew."""
        if size_bytes <= reserved_bytes:
            return
        # Waiting would keep the reply in memory. A read has no effect, so it can still be refused.
        if self._reserved_bytes > MAX_REPLY_BYTES:
            raise _busy()
        self._reserve(size_bytes - reserved_bytes)

    def _reserve(self, size_bytes: int) -> None:
        def release(_task: object) -> None:
            self._reserved_bytes -= size_bytes
            self._released.set()

        # The call's task outlives the handler: it ends when gRPC has sent the whole reply.
        task = asyncio.current_task()
        assert task is not None, "a gRPC handler must run in a task"
        task.add_done_callback(release)
        self._reserved_bytes += size_bytes


def _estimate_bytes(request: wire.RangeRequest, store: Store) -> int:
    """Return an upper bound on the size of the entries with which this store would reply."""
    command = kv_codec.range_command(request)
    if request.count_only or store.byte_count <= SMALL_REPLY_BYTES:
        return 0
    first, end, has_values = command.key, command.end, not request.keys_only
    sizes = [
        _ENTRY_FRAMING_BYTES
        + len(bytes_of(key))
        + (len(bytes_of(entry.value)) if has_values else 0)
        for key, entry in store.entries.items()
        if covers(first, end or NO_END, key)
    ]
    return sum(sorted(sizes)[-request.limit :] if request.limit > 0 else sizes)


def _counted(size_bytes: int) -> int:
    return size_bytes if size_bytes > SMALL_REPLY_BYTES else 0


def _busy() -> CallRefused:
    return CallRefused(
        f"this node is busy with other ranges (it runs {MAX_RUNNING_RANGE_COUNT} at a time, and "
        f"holds {MAX_REPLY_BYTES:,} bytes of replies); try again later or at another node"
    )
