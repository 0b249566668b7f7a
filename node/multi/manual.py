"""Manual delivery for a Multi-Paxos node: the orchestrator acts as network and clock.

It works as in ``node/single/manual_transport.py``, with two differences: the encoded message is in
``HandedMessage.multi``, and a timer belongs to the whole replica instead of one instance.
"""

import asyncio

from node.multi.codec import Decoder, encode
from node.multi.driver import Driver
from node.multi.inputs import Arrival
from node.multi.network import check_event_id
from node.rpc.mailbox import Mailbox
from node.wire import control_pb2 as wire
from node.wire.errors import WireError
from paxos.multi_protocol.effects import Campaign, Received, Timer
from paxos.multi_protocol.limits import Limits
from paxos.multi_protocol.messages import KINDS, Message
from paxos.protocol import NodeId


class ManualTransport(Mailbox):
    """Transport that stores outgoing messages, and accepts deliveries and timer firings."""

    def __init__(self, node_id: NodeId, members: tuple[NodeId, ...], limits: Limits) -> None:
        super().__init__(node_id, members)
        self._decoder = Decoder(node_id, members, limits)
        self._driver: Driver | None = None

    def serve(self, driver: Driver) -> None:
        """Set the driver that gets the delivered messages."""
        self._driver = driver

    @property
    def _required_driver(self) -> Driver:
        assert self._driver is not None, "serve() must be called before any message"
        return self._driver

    def send(
        self, to: NodeId, message: Message, line: str, ended: asyncio.Future[None] | None
    ) -> None:
        """Store a message. ``ended`` completes when the orchestrator has collected it."""
        handed = wire.HandedMessage(
            kind=KINDS[type(message)], instance=message.slot, multi=encode(message)
        )
        if ballot := getattr(message, "ballot", None):
            handed.ballot.round, handed.ballot.node_id = ballot.round, ballot.node_id
        self._store(handed, to, line, ended or asyncio.get_running_loop().create_future())

    def deliver(self, handed: wire.HandedMessage) -> None:
        """Queue a message for the replica, or raise ``WireError``."""
        self._check_route(handed)
        check_event_id(handed.source, handed.line)
        driver = self._required_driver
        message = self._decoder.decode(handed.source, handed.multi, driver.replica.learner.applied)
        driver.put(Arrival(Received(handed.source, message), handed.line, len(handed.multi)))

    def fire(self, instance: int, timer: str, token: int) -> None:  # noqa: ARG002 - no instance
        """Fire a timer, or raise ``WireError`` if it is not set. The token 0 matches any.

        With that token, an election timer that is not set forces an election.
        """
        timers = self._required_driver.timers
        for running, its_token in timers.waiting:
            if running == timer and token in (0, its_token):
                timers.fire(running)
                return
        if timer == Timer.ELECTION and token == 0:
            self._required_driver.put(Arrival(Campaign()))
            return
        raise WireError("no timer", f"no timer {timer!r:.40} with the token {token} is set")

    @property
    def timers(self) -> list[wire.HandedTimer]:
        """The pending timers, in the order in which they were set."""
        waiting = self._required_driver.timers.waiting
        return [wire.HandedTimer(timer=timer, token=token) for timer, token in waiting]
