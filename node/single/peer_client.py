"""The transport that sends a single-decree core's messages to peers, and queues their replies.

A message from the core is sent on the peer's stream (``node/rpc/stream.py``), or as a
unary call if no stream is open. The reply becomes an input of the core. The message and
its reply both pass the message filter (``node/rpc/message_filter.py``), which costs an
extra task only while it has rules. A message to the node itself takes the same path
without the network.
This layer never resends a message; the core does the retrying.
"""

import asyncio
import time
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from functools import partial
from typing import Final

from google.protobuf.message import Message as Protobuf

from node.log import EventId, Log
from node.rpc.links import (
    Links,
    Peer,
    elapsed_ms,
)
from node.rpc.message_filter import Gate
from node.rpc.stream import CallFailed, End
from node.runtime.event_loop import mark_done
from node.runtime.tasks import Tasks
from node.single.codec import Answered, Codec
from node.single.driver import Driver
from node.single.inputs import Arrival, Reply
from node.wire import paxos_pb2 as wire
from node.wire.errors import WireError
from paxos.events import Event
from paxos.faults.gate import FilteredMessage
from paxos.protocol import Accept, Message, NodeId, Pass, Prepare, Received, Status, node_name
from paxos.protocol.kinds import message_kind

_MAX_STATUS_CALL_COUNT: Final = 64
"""The maximum number of unanswered single-instance ``Status`` calls to each peer."""


class GrpcTransport:
    """Transport that sends the core's messages over gRPC and queues the replies.

    Implements :class:`node.single.effects.Transport` and :class:`node.single.effects.Voters`.

    Args:
        log: receives ``call_failed``.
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
        self._status_counts: Counter[NodeId] = Counter()

    def serve(self, driver: Driver) -> None:
        """Set the driver that receives the replies."""
        self._driver = driver

    def reachable(self) -> tuple[NodeId, ...]:
        """Return the peers whose link is up, sorted."""
        return self._links.up()

    async def wait_until_sent(self) -> None:
        """Return at once. To wait for a message, use the future that :meth:`send` returns."""

    def send(self, to: NodeId, message: Message, event_id: EventId) -> asyncio.Future[None]:
        """Send a message, with no guarantee of delivery.

        Returns:
            A future that completes when the call has ended or the message was dropped.
        """
        ended: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        if self._gate.rules:
            self._tasks.spawn(self._transmit_filtered(to, message, event_id, ended))
        else:
            self._transmit(to, message, event_id, ended)
        return ended

    def voters(self) -> tuple[NodeId, ...]:
        """Return the voting peers whose link is up, sorted."""
        return tuple(peer for peer in self.reachable() if self._peers[peer].votes)

    def pass_on(self, request: Pass, event_id: EventId) -> None:
        """Forward a client's proposal to a voting node, with no guarantee of delivery."""
        turn_ms = self._required_driver.next_turn_ms(request)
        self._tasks.spawn(self._forward_proposal(replace(request, timeout_ms=turn_ms), event_id))

    async def _forward_proposal(self, request: Pass, event_id: EventId) -> None:
        filtered_message = FilteredMessage(
            self._node_id, request.to, "propose", request.instance, str(event_id)
        )

        async def call() -> None:
            try:
                await self._peers[request.to].call(self._codec.forwarded_request(request, event_id))
            except CallFailed as error:
                self._failed(filtered_message, error)

        for _ in range(await self._gate.admits(filtered_message)):
            self._tasks.spawn(call())

    async def ask_all(
        self,
        to: NodeId,
        event_id: EventId,
        *,
        after: int,
        skip: Iterable[tuple[int, int]],
    ) -> wire.StatusReply | None:
        """Request a page of a peer's learned values and queue them for the core.

        Returns:
            The peer's reply, or ``None`` if no valid reply arrived.
        """
        filtered_message = FilteredMessage(self._node_id, to, "status", 0, str(event_id))
        if not await self._gate.admits(filtered_message):
            return None
        request = self._codec.status_request(event_id, after=after, skip=skip)
        try:
            reply = await self._peers[to].call_adaptively(request)
            assert isinstance(reply, wire.StatusReply), "Status must return a StatusReply"
            answers = self._codec.learned_answers(to, reply)
        except (CallFailed, WireError) as error:
            self._failed(filtered_message, error)
            return None
        for answered in answers:
            self._receive(to, answered, answers_status=True)
        return reply

    async def _transmit_filtered(
        self, to: NodeId, message: Message, event_id: EventId, ended: asyncio.Future[None]
    ) -> None:
        copy_count = await self._gate.admits(
            _filtered_message(self._node_id, to, message, event_id)
        )
        for _ in range(copy_count):
            self._transmit(to, message, event_id, ended)
        if not copy_count:
            mark_done(ended)

    def _transmit(
        self, to: NodeId, message: Message, event_id: EventId, ended: asyncio.Future[None]
    ) -> None:
        # Round trips are timed here, so that they exclude the delays of the message filter.
        sent_s = time.monotonic()
        if to == self._node_id:
            reply: asyncio.Future[Reply] = ended.get_loop().create_future()
            reply.add_done_callback(partial(self._on_own_reply, message, sent_s, ended))
            self._put(Arrival(Received(to, message), event_id, reply))
            return
        peer = self._peers[to]
        kind = message_kind(message)
        request = self._codec.request(message, event_id)
        on_end = partial(self._on_end, to, message, event_id, sent_s, ended)
        # A call must not time out while the proposer still waits for its reply.
        is_phase = isinstance(message, Prepare | Accept)
        wait_ms = self._required_driver.phase_timeout_ms(message.instance) if is_phase else 0
        if peer.stream.carries(kind):
            peer.stream.ask(kind, request, on_end, wait_ms)
        elif isinstance(message, Status):
            self._tasks.spawn(self._call_status(peer, request, on_end))
        else:
            self._tasks.spawn(_call(peer, request, on_end, wait_ms))

    async def _call_status(
        self, peer: Peer, request: Protobuf, on_end: Callable[[End], None]
    ) -> None:
        if self._status_counts[peer.node_id] >= _MAX_STATUS_CALL_COUNT:
            on_end(CallFailed("RESOURCE_EXHAUSTED"))
            return
        self._status_counts[peer.node_id] += 1
        await _call(peer, request, on_end, 0)
        self._status_counts[peer.node_id] -= 1

    def _on_own_reply(
        self,
        message: Message,
        sent_s: float,
        ended: asyncio.Future[None],
        replied: asyncio.Future[Reply],
    ) -> None:
        mark_done(ended)
        reply = replied.result()
        if reply.message is not None:
            self._note_round_trip(message, sent_s)
            answered = Answered(reply.message, reply.event_id)
            self._receive(self._node_id, answered, answers_status=isinstance(message, Status))

    def _on_end(
        self,
        to: NodeId,
        message: Message,
        event_id: EventId,
        sent_s: float,
        ended: asyncio.Future[None],
        end: End,
    ) -> None:
        mark_done(ended)
        if isinstance(end, Protobuf):
            self._note_round_trip(message, sent_s)
            try:
                for answered in self._codec.answers(message, to, end):
                    self._receive(to, answered, answers_status=isinstance(message, Status))
            except WireError as error:
                end = error
        if isinstance(end, Exception):
            self._failed(_filtered_message(self._node_id, to, message, event_id), end)

    def _note_round_trip(self, request: Message, sent_s: float) -> None:
        if isinstance(request, Prepare | Accept):
            self._required_driver.on_reply(request.instance, elapsed_ms(sent_s))

    def _failed(self, filtered_message: FilteredMessage, error: Exception) -> None:
        status = str(error)
        if isinstance(error, WireError):
            status = f"a reply that no correct peer sends: {error}"
        event: Event = {
            "event": "call_failed",
            "message": filtered_message.message,
            "to": node_name(filtered_message.to),
            "kind": filtered_message.kind,
            "status": status,
        }
        if filtered_message.instance:
            event["instance"] = filtered_message.instance
        self._log.write(event)

    def _receive(self, source: NodeId, answered: Answered, *, answers_status: bool) -> None:
        received = Received(source, answered.message, answer=answers_status)
        if self._gate.rules:
            self._tasks.spawn(self._receive_filtered(received, answered.cause))
        else:
            self._put(Arrival(received, answered.cause))

    async def _receive_filtered(self, received: Received, cause: EventId | None) -> None:
        filtered_message = _filtered_message(
            received.source, self._node_id, received.message, cause
        )
        for _ in range(await self._gate.admits(filtered_message)):
            self._put(Arrival(received, cause))

    def _put(self, arrival: Arrival) -> None:
        self._required_driver.put(arrival)

    @property
    def _required_driver(self) -> Driver:
        assert self._driver is not None, "serve() must be called before any message"
        return self._driver


def _filtered_message(
    source: NodeId, to: NodeId, message: Message, event_id: EventId | None
) -> FilteredMessage:
    name = None if event_id is None else str(event_id)
    return FilteredMessage(source, to, message_kind(message), message.instance, name)


async def _call(peer: Peer, request: Protobuf, on_end: Callable[[End], None], wait_ms: int) -> None:
    try:
        on_end(await peer.call_adaptively(request, wait_ms))
    except CallFailed as error:
        on_end(error)
