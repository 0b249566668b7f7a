"""Manual delivery: a transport in which the orchestrator acts as network and clock.

Every message that the core sends, even to its own node, is stored until the
orchestrator collects it with ``Settle``, and arrives when the orchestrator calls
``Deliver``. Every timer waits for ``Fire``. No call stays open while a message waits,
and a collected message outlives this process. Real nodes can therefore replay a
counterexample from the model checker event by event. A caller of ``Deliver`` can also
forge messages, so this mode needs an unsafe setting.

The driver treats it like any other transport and logs the same events. A reply
reaches the core as often as it is delivered: once, twice or never.
"""

import asyncio
import contextlib
import re
from typing import Final

from node.codec import WireError
from node.log import LineName
from node.rpc.manual_codec import message_in, message_out
from node.runtime.driver import Driver
from node.runtime.inputs import Arrival, Reply
from node.wire import control_pb2 as wire
from paxos.protocol import Message, NodeId, Received, Status, Timer, kinds

_LINE: Final = re.compile(r"(n[1-9][0-9]*)/([1-9][0-9]*)/([1-9][0-9]*)")


class Hand:
    """Transport that stores outgoing messages and accepts deliveries and timer firings.

    Implements :class:`node.runtime.effects.Transport`.
    """

    def __init__(self, node_id: NodeId, members: tuple[NodeId, ...]) -> None:
        self._node_id = node_id
        self._members = members
        self._driver: Driver | None = None
        self._sent_count = 0
        self._sent: dict[int, tuple[wire.HandedMessage, asyncio.Future[None]]] = {}
        self._news = asyncio.Event()

    def serve(self, driver: Driver) -> None:
        """Set the driver that receives delivered messages."""
        self._driver = driver

    def reachable(self) -> tuple[NodeId, ...]:
        """Return all other members, because manual delivery can reach any node."""
        return tuple(member for member in self._members if member != self._node_id)

    def send(self, to: NodeId, message: Message, line: LineName) -> asyncio.Future[None]:
        """Store a message for the orchestrator.

        Returns:
            A future that completes when the orchestrator has collected the message.
        """
        taken: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._keep(to, message, line, taken, answer=False)
        return taken

    async def settled(self) -> None:
        """Wait until the orchestrator has collected all sent messages."""
        # A reply is stored one event loop iteration after it is produced.
        await asyncio.sleep(0)
        while self._sent:
            await asyncio.wait([taken for _, taken in self._sent.values()])

    async def settle(self, taken: int) -> tuple[list[wire.HandedMessage], bool]:
        """Wait until there are uncollected messages or the core is idle, and return them.

        Args:
            taken: number of the last message that the orchestrator has received.

        Returns:
            The messages in the order sent, and whether the core is idle with no
            messages left to collect.
        """
        driver = self._the_driver
        for number in [number for number in self._sent if number <= taken]:
            _, future = self._sent.pop(number)
            future.set_result(None)
        # Let tasks that waited for the collection, such as a failpoint, run first.
        await asyncio.sleep(0)
        self._news.clear()
        if not self._sent and not driver.at_rest:
            ends = [asyncio.ensure_future(wait) for wait in (self._news.wait(), driver.rest())]
            await asyncio.wait(ends, return_when=asyncio.FIRST_COMPLETED)
            for end in ends:
                end.cancel()
        # A reply is stored one event loop iteration after it is produced.
        await asyncio.sleep(0)
        messages = [message for message, _ in self._sent.values()]
        return messages, driver.at_rest and not messages

    def deliver(self, handed: wire.HandedMessage) -> None:
        """Queue a message for the core, and return before its effects are carried out.

        Raises:
            WireError: the message is malformed or addressed to another node.
        """
        if handed.to != self._node_id:
            raise WireError("not ours", f"the message is for {handed.to}, not for this node")
        if handed.source not in self._members:
            raise WireError("unknown node", f"source is {handed.source}, which is no member")
        message, cause = message_in(handed), _line_in(handed.line)
        arrival = Arrival(Received(handed.source, message, answer=handed.answer), cause)
        if handed.kind in kinds.ANSWERED_BY:
            loop = asyncio.get_running_loop()
            arrival.reply, arrival.left = loop.create_future(), loop.create_future()
            arrival.reply.add_done_callback(
                lambda reply: self._keep_reply(arrival, message, reply.result())
            )
        self._the_driver.put(arrival)

    def fire(self, instance: int, timer: str, token: int) -> None:
        """Fire a timer.

        Raises:
            WireError: the timer is not set.
        """
        with contextlib.suppress(ValueError):
            if self._the_driver.fire(instance, Timer(timer), token):
                return
        raise WireError("no timer", f"no timer {timer!r} {token} of instance {instance} is set")

    @property
    def timers(self) -> list[wire.HandedTimer]:
        """The pending timers, in the order in which they were set."""
        return [
            wire.HandedTimer(instance=instance, timer=timer, token=token)
            for instance, timer, token in self._the_driver.waiting_timers
        ]

    @property
    def _the_driver(self) -> Driver:
        assert self._driver is not None, "the driver is there before any message"
        return self._driver

    def _keep_reply(self, arrival: Arrival, request: Message, reply: Reply) -> None:
        assert isinstance(arrival.given, Received), "only messages are answered"
        assert arrival.left is not None, "who asked waits for the answer to leave"
        if reply.message is None or reply.line is None:
            arrival.left.set_result(None)
            return
        to, answer = arrival.given.source, isinstance(request, Status)
        self._keep(to, reply.message, reply.line, arrival.left, answer=answer)

    def _keep(
        self,
        to: NodeId,
        message: Message,
        line: LineName,
        taken: asyncio.Future[None],
        *,
        answer: bool,
    ) -> None:
        self._sent_count += 1
        handed = message_out(message)
        handed.number, handed.line, handed.answer = self._sent_count, str(line), answer
        handed.source, handed.to = self._node_id, to
        self._sent[self._sent_count] = (handed, taken)
        self._news.set()


def _line_in(text: str) -> LineName | None:
    """Parse the ID of the send event, which every manually delivered message must have."""
    match = _LINE.fullmatch(text)
    if match is None:
        raise WireError("impossible line", f"line is {text!r}: it must be as n1/2/417")
    return LineName(match[1], int(match[2]), int(match[3]))
