"""The ``Peers`` service: server side of the streams that other members open to this node.

A request on a stream is validated, answered and rejected like the equivalent unary call
(``node/single/paxos_service.py``). The client side is ``node/rpc/stream.py``.
"""

import asyncio
import contextlib
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Any

import grpc

from node.config import Config
from node.rpc.batches import parse_batch
from node.rpc.handlers import PAXOS, PEERS, Context, refusal_of
from node.rpc.outbox import STREAM_ENDED, Outbox
from node.rpc.rejections import Refusals, Refused
from node.rpc.stream import REPLY_FIELDS
from node.runtime.event_loop import mark_done
from node.runtime.tasks import Tasks
from node.single.codec import Codec
from node.single.driver import Driver
from node.single.inputs import Arrival, Reply
from node.single.paxos_service import PaxosService
from node.wire.errors import WireError
from node.wire.peers_pb2 import Batch, Parcel, Refusal
from paxos.events.wording import display_text
from paxos.protocol import NodeId, Received, node_name


@dataclass(eq=False)
class _Caller:
    """The state of one incoming stream.

    Attributes:
        owed_count: number of requests not yet answered.
        receipts: maps a request's number to a future that completes when the peer confirms
            that the reply has arrived.
        refused: the error with which the stream will end, if any.
    """

    source: NodeId
    outbox: Outbox = field(default_factory=Outbox)
    owed_count: int = 0
    receipts: dict[int, asyncio.Future[None]] = field(default_factory=dict)
    is_ending: bool = False
    refused: WireError | None = None

    def answer(self, parcel: Parcel, *, may_wait: bool = False) -> None:
        self.outbox.put(parcel, may_wait=may_wait)
        self.owed_count -= 1
        if self.is_ending:
            self.end()

    def end(self) -> None:
        """Close the stream once all its requests are answered."""
        self.is_ending = True
        if not self.owed_count:
            self.outbox.close()


@dataclass(eq=False)
class PeersService:
    """Handler of ``Exchange``.

    Attributes:
        needs_receipts: returns whether a failpoint or broken variant may need to know that a reply
            has reached the peer. A completed write to the stream does not prove that, so the peer
            is then asked to confirm each reply with a *receipt*.
    """

    config: Config
    paxos: PaxosService
    driver: Driver
    refusals: Refusals
    tasks: Tasks
    needs_receipts: Callable[[], bool]
    _callers: dict[NodeId, _Caller] = field(default_factory=dict, init=False)
    _closed: bool = field(default=False, init=False)

    def handler(self) -> grpc.GenericRpcHandler:
        """Return the gRPC handler to register with a server."""
        method: Any = grpc.stream_stream_rpc_method_handler(
            self._exchange, response_serializer=Batch.SerializeToString
        )
        return grpc.method_handlers_generic_handler(PEERS.full_name, {"Exchange": method})

    def close(self) -> None:
        """End all streams, which would otherwise delay the server's shutdown."""
        self._closed = True
        for caller in self._callers.values():
            caller.end()

    async def _exchange(self, _batches: object, context: Context) -> None:
        try:
            with contextlib.suppress(*STREAM_ENDED):
                await self._serve(context)
        except (Refused, WireError) as error:
            refused = refusal_of(error)
            self.refusals.note("Exchange", refused)
            await context.abort(refused.status, display_text("reason", str(refused)))
        except Exception as error:  # gRPC would only log the error and keep serving.
            self.tasks.end_for(error)

    async def _serve(self, context: Context) -> None:
        self.paxos.check_cluster(context)
        first = await _read(context)
        if first is None or self._closed:
            return
        if first.source not in dict(self.config.peers):
            raise WireError(
                "unknown node",
                f"source is {first.source}: only a peer of this node opens a stream; "
                f"all others call {PAXOS.full_name}",
            )
        # After a network cut, a new stream is the only sign that the previous one is dead.
        if older := self._callers.get(first.source):
            older.end()
        caller = _Caller(first.source)
        self._callers[first.source] = caller
        await context.write(Batch())
        reading = self.tasks.begin(self._read_all(caller, first, context))
        try:
            await caller.outbox.write_all(context.write)
        finally:
            reading.cancel()
            for left in caller.receipts.values():
                mark_done(left)
        if caller.refused is not None:
            raise caller.refused

    async def _read_all(self, caller: _Caller, batch: Batch | None, context: Context) -> None:
        try:
            while batch is not None and not caller.is_ending:
                for parcel in batch.parcels:
                    self._take(caller, parcel)
                # Back-pressure: not reading blocks the peer's writes.
                await caller.outbox.wait_until_not_full()
                await self.driver.wait_until_not_full()
                batch = await _read(context)
        except WireError as error:
            caller.refused = error
        caller.end()

    def _take(self, caller: _Caller, parcel: Parcel) -> None:
        kind = parcel.WhichOneof("what") or "nothing"
        if kind == "receipt":
            if left := caller.receipts.get(parcel.number):
                mark_done(left)
            return
        caller.owed_count += 1
        if caller.receipts:
            # A failpoint may kill the node once the previous reply has arrived, so hold this
            # request until the peer has confirmed that reply.
            last = next(reversed(caller.receipts.values()))
            last.add_done_callback(lambda _: self._ask(caller, kind, parcel))
        else:
            self._ask(caller, kind, parcel)

    def _ask(self, caller: _Caller, kind: str, parcel: Parcel) -> None:
        try:
            asked = self.paxos.admitted(_request(caller.source, kind, parcel))
        except (Refused, WireError) as error:
            self._refuse(caller, kind, parcel.number, refusal_of(error))
            return
        loop = asyncio.get_running_loop()
        reply = loop.create_future()
        left = loop.create_future()
        reply.add_done_callback(partial(self._reply, caller, kind, parcel.number, left))
        self.driver.put(Arrival(Received(asked.source, asked.message), asked.cause, reply, left))

    def _reply(
        self,
        caller: _Caller,
        kind: str,
        number: int,
        left: asyncio.Future[None],
        replied: asyncio.Future[Reply],
    ) -> None:
        reply = replied.result()
        if reply.message is None:
            self._refuse(caller, kind, number, self.paxos.unanswered(reply))
            return
        name = REPLY_FIELDS[kind]  # The Codec method has the same name.
        parcel = Parcel(
            number=number, **{name: getattr(Codec, name)(reply.message, reply.event_id)}
        )
        if self.needs_receipts():
            parcel.wants_receipt = True
            caller.receipts[number] = left
            left.add_done_callback(lambda _: caller.receipts.pop(number, None))
            left.get_loop().call_later(self.config.call_timeout_ms / 1000, mark_done, left)
        else:
            mark_done(left)
        caller.answer(parcel, may_wait=kind == "learn" and not parcel.wants_receipt)

    def _refuse(self, caller: _Caller, kind: str, number: int, refused: Refused) -> None:
        self.refusals.note(kind.capitalize() if kind in REPLY_FIELDS else "Exchange", refused)
        refusal = Refusal(
            status=refused.status.value[0], reason=display_text("reason", str(refused))
        )
        caller.answer(Parcel(number=number, refusal=refusal))


async def _read(context: Context) -> Batch | None:
    """Read the next batch, or return ``None`` at the end of the stream."""
    try:
        data = await context.read()
    except STREAM_ENDED:
        return None
    return parse_batch(data) if isinstance(data, bytes) else None


def _request(source: NodeId, kind: str, parcel: Parcel) -> Any:
    if kind not in REPLY_FIELDS:
        raise WireError("no request", f"the parcel holds {kind}, and no request")
    request = getattr(parcel, kind)
    if request.source != source:
        raise WireError(
            "another source",
            f"source is {request.source}: this stream carries those of {node_name(source)} only",
        )
    return request
