"""Catch-up: fetching missed decisions from a peer, page by page.

A node asks whenever a link comes up, including after a start: while the link was down,
the peer may have learned instances that this node has never heard of. Queries about
single instances come from the core's learner instead, driven by its timers.

The peers take turns, one page at a time, and each request skips the instances learned so
far. Each value is therefore fetched once, not once from every peer.
"""

import asyncio
import contextlib
from bisect import bisect_right
from typing import Final

from node.log import Log
from node.runtime.tasks import Tasks
from node.single.codec import SKIP_LIMIT_COUNT
from node.single.driver import Driver
from node.single.peer_client import GrpcTransport
from node.wire.paxos_pb2 import StatusReply
from paxos.protocol import NodeId, node_name

MAX_BACKOFF_MS: Final = 60_000
"""Maximum backoff between unanswered ``Status`` requests."""
_TURN_COUNT: Final = 4
"""How long to wait for one peer's page before asking the next peer, in multiples of ``pause_ms``.

``pause_ms`` is the initial backoff of :class:`Catchup`.
"""


class Catchup:
    """Queries each peer whose link comes up, until it replies or the link goes down.

    Args:
        log: receives ``status_sent``.
        pause_ms: initial backoff after an unanswered request. It doubles each time.
    """

    def __init__(
        self, driver: Driver, transport: GrpcTransport, log: Log, tasks: Tasks, pause_ms: int
    ) -> None:
        self._driver = driver
        self._transport = transport
        self._log = log
        self._tasks = tasks
        self._pause_ms = pause_ms
        self._asking: dict[NodeId, asyncio.Event] = {}
        self._turn = asyncio.Lock()

    def on_link_up(self, peer: NodeId) -> None:
        """Start querying a peer, or cut short the backoff of a query in progress."""
        if peer in self._asking:
            self._asking[peer].set()
        else:
            self._asking[peer] = asyncio.Event()
            self._tasks.spawn(self._ask(peer))

    async def _ask(self, peer: NodeId) -> None:
        after = 0
        pause_ms = self._pause_ms
        up_again = self._asking[peer]
        while peer in self._transport.reachable():
            if up_again.is_set():
                up_again.clear()
                after = 0
                pause_ms = self._pause_ms
            reply = await self._fetch_in_turn(peer, after)
            if reply is None:
                # ``wait_for`` would swallow a cancellation that coincides with the link coming up.
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(pause_ms / 1000):
                        await up_again.wait()
                pause_ms = min(2 * pause_ms, MAX_BACKOFF_MS)
            elif reply.more and reply.instances:
                after = reply.instances[-1].instance
            elif not up_again.is_set():
                break
        del self._asking[peer]

    async def _fetch_in_turn(self, peer: NodeId, after: int) -> StatusReply | None:
        async with self._turn:
            await self._driver.messages_released()
            fetching = asyncio.create_task(self._fetch(peer, after))
            try:
                await asyncio.wait([fetching], timeout=_TURN_COUNT * self._pause_ms / 1000)
            except asyncio.CancelledError:
                fetching.cancel()
                raise
        return await fetching

    async def _fetch(self, peer: NodeId, after: int) -> StatusReply | None:
        learned = self._driver.learned()
        skip = ranges(learned[bisect_right(learned, after) :])
        event_id = self._log.write({"event": "status_sent", "to": node_name(peer)})
        return await self._transport.ask_all(
            peer, event_id, after=after, skip=skip[:SKIP_LIMIT_COUNT]
        )


def ranges(numbers: list[int]) -> list[tuple[int, int]]:
    """Collapse sorted numbers into inclusive ranges: 1, 2, 3, 7 becomes (1, 3), (7, 7)."""
    spans: list[tuple[int, int]] = []
    for number in numbers:
        if spans and spans[-1][1] == number - 1:
            spans[-1] = (spans[-1][0], number)
        else:
            spans.append((number, number))
    return spans
