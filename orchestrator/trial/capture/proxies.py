"""A relay on each directed link between strangers' nodes, a node's link to itself included.

A call passes its caller's gate on the way there and on the way back, as in the lab's own
node, and is told to the witness, whose three rules are kept here. Its bytes are handed on
as they came. All of this runs in one event loop.
"""

import asyncio
import contextlib
from collections import defaultdict
from collections.abc import Callable, Coroutine, Iterator
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Final

import grpc
from google.protobuf.message import DecodeError

from node.codec import WireError
from node.rpc.message_filter import Gate
from node.wire import paxos_pb2 as wire
from orchestrator.trial.capture import codec
from orchestrator.trial.capture.recorder import Flight, TrafficRecorder
from orchestrator.trial.targets.base import CHANNEL_OPTIONS
from paxos import protocol
from paxos.chance import Chance
from paxos.events import Line, node_key
from paxos.faults.gate import Passage
from paxos.lab.world import ClientAnswer

_SERVICE: Final = "/paxos.v1.Paxos/"
_WITNESSED: Final[dict[str, tuple[Any, Any]]] = {
    f"{_SERVICE}Prepare": (wire.PrepareRequest, wire.PrepareReply),
    f"{_SERVICE}Accept": (wire.AcceptRequest, wire.AcceptReply),
    f"{_SERVICE}Learn": (wire.LearnRequest, wire.LearnReply),
}
_PROPOSE: Final = f"{_SERVICE}Propose"
_STATUS: Final = f"{_SERVICE}Status"
_SERVER_OPTIONS: Final = ("grpc.so_reuseport", 0), ("grpc.http2.max_ping_strikes", 0)
_CALL_LIMIT_COUNT: Final = 5_000
_LOSS_S: Final = 0.05
"""How long a call takes to fail: who tries again at once must not spin."""
_CLIENT_GRACE_S: Final = 1.0


@dataclass(eq=False)
class _Life:
    """One start of a node. Its relays end with it, so no call is taken for its successor's.

    Attributes:
        channel: to it, while it serves.
        turns: by instance; one request at a time goes in.
        told: what others' answers to its ``Status`` have called chosen.
    """

    node: str
    is_over: bool = False
    servers: list[grpc.aio.Server] = field(default_factory=list)
    channel: grpc.aio.Channel | None = None
    turns: dict[int, asyncio.Lock] = field(default_factory=lambda: defaultdict(asyncio.Lock))
    told: set[protocol.Learn] = field(default_factory=set)


@dataclass(eq=False)
class _Call:
    """A call in a relay. It goes on when its caller has given up: that makes late messages."""

    caller: _Life
    to: str
    method: str
    data: bytes
    metadata: tuple[Any, ...] = ()
    reply: asyncio.Future[bytes | None] = field(default_factory=asyncio.Future)
    error: tuple[grpc.StatusCode, str] = grpc.StatusCode.UNAVAILABLE, "lost on the way"


class _EveryMethod(grpc.GenericRpcHandler):
    def __init__(self, take: Callable[..., Coroutine[Any, Any, bytes]]) -> None:
        self._take = take

    def service(self, handler_call_details: grpc.HandlerCallDetails) -> Any:
        return grpc.unary_unary_rpc_method_handler(partial(self._take, handler_call_details.method))


class Relays:
    """All that passes between the nodes of one cluster, and from clients to them.

    Attributes:
        gates: by the node whose calls each decides about.
        nonsense: the first message of each node that no line can say; such are not handed on.
        bug: what a relay has raised: then its lines prove nothing.
    """

    def __init__(self, witness: TrafficRecorder, seed: int) -> None:
        self._witness = witness
        self.gates: Final = {
            node: Gate(partial(self._write, node), Chance(seed + node_key(node)), _CALL_LIMIT_COUNT)
            for node in witness.members
        }
        self.nonsense: dict[str, str] = {}
        self.bug: BaseException | None = None
        self._lives = {node: _Life(node) for node in witness.members}
        self._tasks: set[asyncio.Task[None]] = set()

    async def open(self, node: str) -> dict[str, str]:
        """Listen for a node that is about to start; the address of its link to each member."""
        life = self._lives[node] = _Life(node)
        addresses = {}
        for to in self._witness.members:
            handler = _EveryMethod(partial(self._take, life, to))
            server = grpc.aio.server(handlers=[handler], options=_SERVER_OPTIONS)
            addresses[to] = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
            await server.start()
            life.servers.append(server)
        return addresses

    async def connect(self, node: str, address: str) -> None:
        """A node serves: from now on it is called."""
        self._lives[node].channel = grpc.aio.insecure_channel(address, CHANNEL_OPTIONS)
        if rules := self.gates[node].rules:
            self.gates[node].set_rules(rules)

    async def end(self, node: str) -> None:
        """A node's process is gone. What it has sent is on its way still."""
        life = self._lives[node]
        life.is_over = True
        self._witness.ended(node)
        channel, life.channel = life.channel, None
        if channel is not None:
            await channel.close()
        while life.servers:
            await life.servers.pop().stop(None)

    async def close(self) -> None:
        """End all links, and all that is on them."""
        for node in self._lives:
            await self.end(node)
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Begin something that ends with the relays at the latest."""

        def done(task: asyncio.Task[None]) -> None:
            self._tasks.discard(task)
            if not task.cancelled():
                self.bug = self.bug or task.exception()

        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(done)
        return task

    async def propose(self, node: str, wish: wire.ProposeRequest, cause: str) -> ClientAnswer:
        """Be a node's client."""
        call = _Call(self._lives[node], node, _PROPOSE, wish.SerializeToString())
        line = self._wished(node, wish, cause)
        data = await self._hand_on(call, wish.timeout_ms / 1000 + _CLIENT_GRACE_S)
        with self._reading(node):
            if data is not None:
                answer = codec.answer_of(wire.ProposeReply.FromString(data))
                self._witness.answered(line, answer)
                return answer
        return ClientAnswer("unknown", reason=call.error[0].name)

    # --- the way of a call --------------------------------------------------------------

    async def _take(self, caller: _Life, to: str, method: str, data: bytes, context: Any) -> bytes:
        call = _Call(caller, to, method, data, tuple(context.invocation_metadata()))
        reply = None
        if method not in {*_WITNESSED, _PROPOSE, _STATUS}:
            # What nodes told each other unseen could make a right step look wrong.
            call.error = grpc.StatusCode.UNIMPLEMENTED, "only paxos.v1.Paxos passes between nodes"
        elif len(self._tasks) < _CALL_LIMIT_COUNT:
            task = self.spawn(self._carry(call) if method in _WITNESSED else self._pass(call))
            task.add_done_callback(lambda _: _answer(call, None))
            reply = await call.reply
        if reply is None:
            await asyncio.sleep(_LOSS_S)
            context.set_code(call.error[0])
            context.set_details(call.error[1])
        return reply or b""

    async def _carry(self, call: _Call) -> None:
        source = call.caller.node
        with self._reading(source):
            request = codec.request_of(_WITNESSED[call.method][0].FromString(call.data))
            if not call.caller.is_over and (flight := self._witness.sent(source, call.to, request)):
                count = await self.gates[source].admits(flight.passage)
                await asyncio.gather(*(self._exchange(call, request, flight) for _ in range(count)))

    async def _exchange(self, call: _Call, request: codec.Request, flight: Flight) -> None:
        """Bring one copy of a request there, and its reply back; a call hears only the first."""
        life, back, data = self._lives[call.to], None, None
        # A node may well tell the news from within the call that brought it about.
        is_news = isinstance(request, protocol.Learn)
        async with contextlib.nullcontext() if is_news else life.turns[request.instance]:
            entered = life.channel and self._witness.delivered(flight)
            if entered and (data := await self._hand_on(call)) is not None:
                with self._reading(call.to):
                    reply = codec.reply_of(request, _WITNESSED[call.method][1].FromString(data))
                    back = self._witness.replied(entered, reply)
        if back is None:
            self._witness.failed(flight, call.error[0].name)
        elif await self.gates[flight.source].admits(back.passage) and not call.reply.done():
            self._witness.returned(back)
            _answer(call, data)

    async def _pass(self, call: _Call) -> None:
        """A call of no phase: ``Status``, or a wish that is passed on."""
        source, gate = call.caller.node, self.gates[call.caller.node]
        there, back = node_key(call.to), node_key(source)
        kind = "status" if call.method == _STATUS else "propose"
        if not await gate.admits(Passage(back, there, kind, 0, None)):
            return
        wish = None
        if call.method == _PROPOSE:
            with self._reading(source):
                wish = self._wished(call.to, wire.ProposeRequest.FromString(call.data))
        if (data := await self._hand_on(call)) is None:
            return
        with self._reading(call.to):
            if wish is not None:
                self._witness.answered(wish, codec.answer_of(wire.ProposeReply.FromString(data)))
            listed = wire.StatusReply.FromString(data).instances if call.method == _STATUS else ()
            news = [codec.learn_of(one.instance, one.learned) for one in listed if _has_news(one)]
            for learn in news:
                self._witness.knows(call.to, learn)
            if await gate.admits(Passage(there, back, "learn" if news else kind, 0, None)):
                for learn in (learn for learn in news if learn not in call.caller.told):
                    call.caller.told.add(learn)
                    self._witness.exchanged(source, call.to, protocol.Status(learn.instance), learn)
                _answer(call, data)

    async def _hand_on(self, call: _Call, limit_s: float | None = None) -> bytes | None:
        """The addressee's reply, if it gave one and the witness can still tell of it."""
        life = self._lives[call.to]
        if life.channel is None:
            return None
        method: Any = life.channel.unary_unary(call.method)
        try:
            data: bytes = await method(call.data, metadata=call.metadata, timeout=limit_s)
        except grpc.aio.AioRpcError as error:
            call.error = error.code(), error.details() or ""
            return None
        except asyncio.CancelledError:
            # So gRPC ends the calls of a channel that is closed.
            if life.is_over:
                return None
            raise
        return None if life.is_over else data

    def _wished(self, to: str, wish: wire.ProposeRequest, cause: str | None = None) -> Line | None:
        value = codec.text_of(wish.value)
        return self._witness.wished(to, wish.instance, value, wish.timeout_ms, cause)

    def _write(self, node: str, line: Line) -> None:
        self._witness.write(node, **line)

    @contextlib.contextmanager
    def _reading(self, node: str) -> Iterator[None]:
        try:
            yield
        except (WireError, DecodeError) as error:
            self.nonsense.setdefault(node, str(error))


def _answer(call: _Call, data: bytes | None) -> None:
    if not call.reply.done():
        call.reply.set_result(data)


def _has_news(status: wire.InstanceStatus) -> bool:
    return bool(status.instance and status.learned.value)
