"""The way to the other nodes: one channel each, watched, and the calls over it.

A message of the core becomes a parcel of the stream (``node/rpc/stream.py``) or,
where none is open, a call; what comes back becomes inputs of the core. Both
ends of that pass the gate (``node/rpc/message_filter.py``), which takes a task only while it
has rules. A message to the node itself takes the same way without the wire.
Nothing is sent twice here: the core is what tries again.
"""

import asyncio
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Any, Final

import grpc
from google.protobuf.message import Message as Protobuf

from node.codec import IDENTITY_KEY, NUMBER_LIMIT, Answered, Codec, WireError, may_be_one_cluster
from node.config import Address, Config
from node.log import LineName, Log
from node.rpc.message_filter import Gate
from node.rpc.stream import CallFailed, End, Stream
from node.runtime.driver import Driver
from node.runtime.inputs import Arrival, Reply, mark_done
from node.runtime.shutdown import Tasks
from node.wire import paxos_pb2 as wire
from node.wire import paxos_pb2_grpc
from paxos.events import Line
from paxos.faults.gate import Passage
from paxos.protocol import Message, NodeId, Pass, Received, Status, node_name
from paxos.protocol.kinds import message_kind

UNREACHABLE: Final = "UNAVAILABLE"
READY: Final = grpc.ChannelConnectivity.READY
NEVER_MS: Final = 2**31 - 1
"""What gRPC takes for no limit."""


def channel_options(config: Config) -> list[tuple[str, int]]:
    """How a channel finds out soon that a link is gone, and soon that it is back.

    Back-off alone does not help after a silent drop of packets: keepalive does.
    """
    return [
        ("grpc.initial_reconnect_backoff_ms", config.reconnect_least_ms),
        # Whatever its name says, this is how long one attempt may take.
        ("grpc.min_reconnect_backoff_ms", config.connect_timeout_ms),
        # Else a channel without calls is closed after half an hour.
        ("grpc.client_idle_timeout_ms", NEVER_MS),
        ("grpc.max_reconnect_backoff_ms", config.reconnect_most_ms),
        ("grpc.keepalive_time_ms", config.keepalive_time_ms),
        ("grpc.keepalive_timeout_ms", config.keepalive_timeout_ms),
        ("grpc.keepalive_permit_without_calls", 1),
        ("grpc.http2.max_pings_without_data", 0),
        ("grpc.max_receive_message_length", config.message_limit_bytes),
        ("grpc.enable_http_proxy", 0),
        # One message is one call: gRPC must not send it again in silence.
        ("grpc.enable_retries", 0),
        # A channel of its own to each peer shares no fate with another's.
        ("grpc.use_local_subchannel_pool", 1),
    ]


class Peer:
    """One other member, and the channel to it.

    Args:
        identity: that of this node's cluster. Every call names it, for another
            process may be at the address since the greeting.

    Attributes:
        is_ours: whether it was greeted over this connection, and is of this cluster.
        other_identity: its identity, where that is another one.
        votes: whether it did when it was greeted last.
        incarnation: the highest that it has named.
    """

    def __init__(
        self, node_id: NodeId, address: Address, config: Config, identity: str = ""
    ) -> None:
        self.node_id = node_id
        self.is_ours = False
        self.other_identity = ""
        self.votes = True
        self.incarnation = 0
        self._identity = identity
        self._config = config
        self._channel = grpc.aio.insecure_channel(str(address), options=channel_options(config))
        self._stub = paxos_pb2_grpc.PaxosStub(self._channel)
        self.stream = Stream(self._channel, config, identity)

    @property
    def state(self) -> grpc.ChannelConnectivity:
        """The state of the channel. Asking makes an idle one connect."""
        return self._channel.get_state(try_to_connect=True)

    async def changed(self, seen: grpc.ChannelConnectivity) -> None:
        """Wait until the channel's state is another than the one seen."""
        await self._channel.wait_for_state_change(seen)

    async def greet(self) -> None:
        """Ask who is at the other end, until it answers or the connection is gone."""
        # As a client, and about nothing: no line is written of it, here or there.
        question = wire.StatusRequest(instance=NUMBER_LIMIT)
        timeout_s = max(self._config.connect_timeout_ms, self._config.call_timeout_ms) / 1000
        while self.state is READY:
            try:
                reply = await self._stub.Status(question, timeout=timeout_s)
            except grpc.aio.AioRpcError as error:
                if error.code() is not grpc.StatusCode.UNIMPLEMENTED:
                    await asyncio.sleep(self._config.reconnect_least_ms / 1000)
                    continue
                reply = wire.StatusReply()
            self.is_ours = may_be_one_cluster(reply.identity, self._identity)
            self.other_identity = "" if self.is_ours else reply.identity
            self.votes = not reply.never_votes
            self.incarnation = max(self.incarnation, reply.incarnation)
            if self.is_ours:
                self.stream.on_greeted()
            return

    async def call(self, request: Protobuf, timeout_ms: int | None = None) -> Protobuf:
        """Make one call.

        Args:
            request: decides the method.
            timeout_ms: its deadline; that of the settings if ``None``.

        Raises:
            CallFailed: no reply came back.
        """
        # A call on a channel that is not connected would wait for it, and
        # arrive when nobody expects it any more.
        if self.state is not READY:
            raise CallFailed(UNREACHABLE)
        how: dict[str, Any] = {
            "timeout": (timeout_ms or self._config.call_timeout_ms) / 1000,
            "metadata": ((IDENTITY_KEY, self._identity),),
        }
        reply: Protobuf
        try:
            match request:
                case wire.PrepareRequest():
                    reply = await self._stub.Prepare(request, **how)
                case wire.AcceptRequest():
                    reply = await self._stub.Accept(request, **how)
                case wire.LearnRequest():
                    reply = await self._stub.Learn(request, **how)
                case wire.StatusRequest():
                    reply = await self._stub.Status(request, **how)
                case wire.ProposeRequest():
                    # The voter may take all the time that the wish gives it.
                    how["timeout"] += request.timeout_ms / 1000
                    reply = await self._stub.Propose(request, **how)
                case _:
                    raise AssertionError(f"no request of the protocol: {type(request)}")
        except grpc.aio.AioRpcError as error:
            raise CallFailed(error.code().name) from error
        return reply

    async def close(self) -> None:
        """Close the channel; calls under way end without a reply."""
        await self._channel.close()


class Links:
    """Which peers can be reached.

    A link is up while its channel is connected to a node of this cluster and
    the gate doesn't cut it whole, in either direction. Nothing is kept from
    being sent over a link that is down by the gate; but nobody is told again,
    and nobody asked, until it is up.

    Args:
        write: takes a line without its header.
    """

    def __init__(
        self,
        node_id: NodeId,
        peers: Mapping[NodeId, Peer],
        gate: Gate,
        write: Callable[[Line], object],
    ) -> None:
        self._node_id = node_id
        self._peers = peers
        self._gate = gate
        self._write = write
        self._up: set[NodeId] = set()
        self.on_up: Callable[[NodeId], None] = lambda _peer: None
        self.on_foreign: Callable[[Peer], None] = lambda _peer: None

    def up(self) -> tuple[NodeId, ...]:
        """The peers whose link is up, in order."""
        return tuple(sorted(self._up))

    async def watch(self, peer: Peer) -> None:
        """Follow one channel for ever."""
        while True:
            # What is waited for is a change from this very state: one between
            # a look and a second reading of the state would go unseen.
            state = peer.state
            peer.is_ours, peer.other_identity = False, ""
            if state is READY:
                await peer.greet()
            self._look_at(peer, state)
            if peer.other_identity:
                reason = f"it is of another cluster, with the identity {peer.other_identity}"
                self._write(
                    {"event": "link_down", "peer": node_name(peer.node_id), "reason": reason}
                )
                self.on_foreign(peer)
            await peer.changed(state)

    def look_again(self) -> None:
        """The gate's rules have changed."""
        for peer in self._peers.values():
            self._look_at(peer, peer.state)

    def _look_at(self, peer: Peer, state: grpc.ChannelConnectivity) -> None:
        rule = self._gate.unplugged(self._node_id, peer.node_id) or self._gate.unplugged(
            peer.node_id, self._node_id
        )
        is_up = state is READY and peer.is_ours and rule is None
        if is_up == (peer.node_id in self._up):
            return
        name = node_name(peer.node_id)
        if is_up:
            self._up.add(peer.node_id)
            self._write({"event": "link_up", "peer": name})
            self.on_up(peer.node_id)
        else:
            self._up.discard(peer.node_id)
            reason = f"the gate's rule {rule} cuts it"
            if rule is None:
                reason = f"the connection is {state.name.lower().replace('_', ' ')}"
            self._write({"event": "link_down", "peer": name, "reason": reason})


class Carrier:
    """Carries the core's messages, and brings back what they bring.

    Implements :class:`node.runtime.effects.Transport` and :class:`node.runtime.effects.Voters`.

    Args:
        log: takes ``call_failed``.
    """

    def __init__(
        self,
        node_id: NodeId,
        peers: Mapping[NodeId, Peer],
        codec: Codec,
        gate: Gate,
        links: Links,
        log: Log,
        tasks: Tasks,
    ) -> None:
        self._node_id = node_id
        self._peers = peers
        self._codec = codec
        self._gate = gate
        self._links = links
        self._log = log
        self._tasks = tasks
        self._driver: Driver | None = None

    def serve(self, driver: Driver) -> None:
        """Say who takes what comes back."""
        self._driver = driver

    def reachable(self) -> tuple[NodeId, ...]:
        """The peers whose link is up, in order."""
        return self._links.up()

    async def settled(self) -> None:
        """Return at once: who waits for a message to have left waits for its end."""

    def send(self, to: NodeId, message: Message, line: LineName) -> asyncio.Future[None]:
        """Take a message for its addressee; nothing is promised.

        Returns:
            Done when its call has ended, or the message was lost.
        """
        ended: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        if self._gate.rules:
            self._tasks.spawn(self._carry_through_gate(to, message, line, ended))
        else:
            self._carry(to, message, line, ended)
        return ended

    def voters(self) -> tuple[NodeId, ...]:
        """The peers that vote and whose link is up, in order."""
        return tuple(peer for peer in self.reachable() if self._peers[peer].votes)

    def pass_on(self, wish: Pass, line: LineName) -> None:
        """Take a wish for a voter; nothing is promised."""
        self._tasks.spawn(self._carry_wish(wish, line))

    async def _carry_wish(self, wish: Pass, line: LineName) -> None:
        passage = Passage(self._node_id, wish.to, "propose", wish.instance, str(line))

        async def call() -> None:
            try:
                await self._peers[wish.to].call(self._codec.passed_wish(wish, line))
            except CallFailed as error:
                self._failed(passage, error)

        for _ in range(await self._gate.admits(passage)):
            self._tasks.spawn(call())

    async def ask_all(
        self,
        to: NodeId,
        line: LineName,
        *,
        after: int,
        skip: Iterable[tuple[int, int]],
    ) -> wire.StatusReply | None:
        """Ask a peer for all that it has learned, and give what it says to the core.

        Returns:
            The peer's reply; ``None`` when none came.
        """
        passage = Passage(self._node_id, to, "status", 0, str(line))
        if not await self._gate.admits(passage):
            return None
        request = self._codec.status_request(line, after=after, skip=skip)
        try:
            reply = await self._peers[to].call(request)
            assert isinstance(reply, wire.StatusReply), "Status is answered by its reply"
            answers = self._codec.learned_answers(to, reply)
        except (CallFailed, WireError) as error:
            self._failed(passage, error)
            return None
        for answered in answers:
            self._bring(to, answered, answers_status=True)
        return reply

    async def _carry_through_gate(
        self, to: NodeId, message: Message, line: LineName, ended: asyncio.Future[None]
    ) -> None:
        times = await self._gate.admits(_passage(self._node_id, to, message, line))
        for _ in range(times):
            self._carry(to, message, line, ended)
        if not times:
            mark_done(ended)

    def _carry(
        self, to: NodeId, message: Message, line: LineName, ended: asyncio.Future[None]
    ) -> None:
        if to == self._node_id:
            reply: asyncio.Future[Reply] = ended.get_loop().create_future()
            reply.add_done_callback(partial(self._on_own_reply, message, ended))
            self._put(Arrival(Received(to, message), line, reply))
            return
        peer, kind = self._peers[to], message_kind(message)
        request = self._codec.request(message, line)
        on_end = partial(self._on_end, to, message, line, ended)
        if peer.stream.carries(kind):
            peer.stream.ask(kind, request, on_end)
        else:
            self._tasks.spawn(_call(peer, request, on_end))

    def _on_own_reply(
        self, message: Message, ended: asyncio.Future[None], replied: asyncio.Future[Reply]
    ) -> None:
        mark_done(ended)
        reply = replied.result()
        if reply.message is not None:
            answered = Answered(reply.message, reply.line)
            self._bring(self._node_id, answered, answers_status=isinstance(message, Status))

    def _on_end(
        self, to: NodeId, message: Message, line: LineName, ended: asyncio.Future[None], end: End
    ) -> None:
        mark_done(ended)
        if isinstance(end, Protobuf):
            try:
                for answered in self._codec.answers(message, to, end):
                    self._bring(to, answered, answers_status=isinstance(message, Status))
            except WireError as error:
                end = error
        if isinstance(end, Exception):
            self._failed(_passage(self._node_id, to, message, line), end)

    def _failed(self, passage: Passage, error: Exception) -> None:
        status = str(error)
        if isinstance(error, WireError):
            status = f"a reply that no correct peer sends: {error}"
        line: Line = {
            "event": "call_failed",
            "message": passage.message,
            "to": node_name(passage.to),
            "kind": passage.kind,
            "status": status,
        }
        if passage.instance:
            line["instance"] = passage.instance
        self._log.write(line)

    def _bring(self, source: NodeId, answered: Answered, *, answers_status: bool) -> None:
        given = Received(source, answered.message, answer=answers_status)
        if self._gate.rules:
            self._tasks.spawn(self._bring_through_gate(given, answered.cause))
        else:
            self._put(Arrival(given, answered.cause))

    async def _bring_through_gate(self, given: Received, cause: LineName | None) -> None:
        passage = _passage(given.source, self._node_id, given.message, cause)
        for _ in range(await self._gate.admits(passage)):
            self._put(Arrival(given, cause))

    def _put(self, arrival: Arrival) -> None:
        assert self._driver is not None, "the driver is there before any message"
        self._driver.put(arrival)


def _passage(source: NodeId, to: NodeId, message: Message, line: LineName | None) -> Passage:
    name = None if line is None else str(line)
    return Passage(source, to, message_kind(message), message.instance, name)


async def _call(peer: Peer, request: Protobuf, on_end: Callable[[End], None]) -> None:
    try:
        on_end(await peer.call(request))
    except CallFailed as error:
        on_end(error)
