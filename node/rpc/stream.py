"""The stream to one peer: this node's requests, and their replies.

A request ends exactly once, as its call would: with a reply, a refusal, its
deadline or the stream. Nothing is sent twice. While no stream is open the peer
is called, so one that serves none needs no case of its own.
The other end is ``node/rpc/peers_service.py``.
"""

import asyncio
import contextlib
from collections.abc import Callable
from itertools import takewhile
from typing import Any, Final, NamedTuple

import grpc
from google.protobuf.message import Message as Protobuf

from node.codec import IDENTITY_KEY, WireError
from node.config import Config
from node.rpc.outbox import STREAM_ENDED, Outbox
from node.runtime.shutdown import Tasks
from node.wire import peers_pb2_grpc
from node.wire.peers_pb2 import Batch, Parcel, Receipt

REPLY_FIELDS: Final = {"prepare": "prepare_reply", "accept": "accept_reply", "learn": "learn_reply"}
"""The kinds of request that a stream carries, and where a parcel has the reply to each."""

_STATUS_NAMES: Final = {status.value[0]: status.name for status in grpc.StatusCode}
_FINAL: Final = (grpc.StatusCode.UNIMPLEMENTED, grpc.StatusCode.FAILED_PRECONDITION)


class CallFailed(Exception):
    """A call without a reply. The text is its gRPC status, or what was wrong with the reply."""


End = Protobuf | CallFailed | WireError
"""How a request ends: with its reply, or with why there is none."""


class _Request(NamedTuple):
    kind: str
    deadline_s: float
    on_end: Callable[[End], None]


class Stream:
    """Keeps a stream open over a channel, as far as the peer lets it."""

    def __init__(self, channel: grpc.aio.Channel, config: Config, identity: str) -> None:
        self._loop = asyncio.get_running_loop()
        self._channel = channel
        self._config = config
        self._identity = identity
        self._greeted = asyncio.Event()
        self._outbox: Outbox | None = None
        self._request_count = 0
        self._requests: dict[int, _Request] = {}
        self._sweep_is_planned = False

    def carries(self, kind: str) -> bool:
        """Whether a request of this kind can be asked now."""
        return self._outbox is not None and kind in REPLY_FIELDS

    def ask(self, kind: str, request: Any, on_end: Callable[[End], None]) -> None:
        """Send a request that it :meth:`carries`."""
        assert self._outbox is not None, "the stream is open"
        if self._outbox.full:
            self._loop.call_soon(on_end, CallFailed("RESOURCE_EXHAUSTED"))
            return
        self._request_count += 1
        deadline_s = self._loop.time() + self._config.call_timeout_ms / 1000
        self._requests[self._request_count] = _Request(kind, deadline_s, on_end)
        parcel = Parcel(number=self._request_count, **{kind: request})
        self._outbox.put(parcel, may_wait=kind == "learn")
        self._plan_sweep()

    def hurry(self) -> None:
        """Let go what waits for company."""
        if self._outbox is not None:
            self._outbox.hurry()

    def on_greeted(self) -> None:
        """The channel has connected anew, to a node of this cluster."""
        self._greeted.set()

    async def keep(self, tasks: Tasks) -> None:
        """Open one stream after another; who wants none is asked again on its next connection."""
        while True:
            await self._greeted.wait()
            self._greeted.clear()
            while self._channel.get_state() is grpc.ChannelConnectivity.READY:
                if await self._exchange(tasks) in _FINAL:
                    break
                await asyncio.sleep(self._config.reconnect_most_ms / 1000)

    async def _exchange(self, tasks: Tasks) -> grpc.StatusCode:
        """One stream, from its first batch to its status."""
        stub: Any = peers_pb2_grpc.PeersStub(self._channel)
        call = stub.Exchange(metadata=((IDENTITY_KEY, self._identity),))
        outbox = Outbox()
        tasks.spawn(outbox.write_all(call.write))
        try:
            with contextlib.suppress(*STREAM_ENDED):
                await call.write(Batch(source=self._config.node))
                # The end is no batch, and neither are bytes that can't be parsed.
                while isinstance(batch := await call.read(), Batch):
                    self._outbox = outbox
                    for parcel in batch.parcels:
                        self._take(parcel, outbox)
        finally:
            self._outbox = None
            unanswered, self._requests = self._requests, {}
            outbox.close()
            call.cancel()
        for request in unanswered.values():
            request.on_end(CallFailed("UNAVAILABLE"))
        status: grpc.StatusCode = await call.code()
        return status

    def _take(self, parcel: Parcel, outbox: Outbox) -> None:
        if parcel.wants_receipt:
            outbox.put(Parcel(number=parcel.number, receipt=Receipt()))
        request = self._requests.pop(parcel.number, None)
        if request is None:
            return  # Its deadline has passed.
        what, wanted = parcel.WhichOneof("what"), REPLY_FIELDS[request.kind]
        if what == wanted:
            request.on_end(getattr(parcel, wanted))
        elif what == "refusal":
            request.on_end(CallFailed(_STATUS_NAMES.get(parcel.refusal.status, "UNKNOWN")))
        else:
            request.on_end(WireError("no reply", f"it holds {what or 'nothing'}, not {wanted}"))

    def _plan_sweep(self) -> None:
        """All requests have the same time, so one timer does: that of the oldest."""
        if self._requests and not self._sweep_is_planned:
            self._sweep_is_planned = True
            self._loop.call_at(next(iter(self._requests.values())).deadline_s, self._sweep)

    def _sweep(self) -> None:
        now_s = self._loop.time()
        late = dict(takewhile(lambda one: one[1].deadline_s <= now_s, self._requests.items()))
        if late and self._outbox is not None:
            self._outbox.withdraw(late)
        for number in late:
            self._requests.pop(number).on_end(CallFailed("DEADLINE_EXCEEDED"))
        self._sweep_is_planned = False
        self._plan_sweep()
