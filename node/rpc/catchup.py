"""Catch-up: fetching missed decisions from a peer, page by page.

A node asks whenever a link comes up, including after a start: while the link was down,
the peer may have learned instances that this node has never heard of. Queries about
single instances come from the core's learner instead, driven by its timers.
"""

import asyncio
import contextlib
from typing import Final

from node.codec import SKIP_LIMIT_COUNT
from node.log import Log
from node.rpc.peer_client import Carrier
from node.runtime.driver import Driver
from node.runtime.shutdown import Tasks
from paxos.protocol import NodeId, node_name

PAUSE_MOST_MS: Final = 60_000
"""Maximum backoff between unanswered ``Status`` requests."""


class Catchup:
    """Queries each peer whose link comes up, until it replies or the link goes down.

    Args:
        log: receives ``status_sent``.
        pause_ms: initial backoff after an unanswered request. It doubles each time.
    """

    def __init__(
        self, driver: Driver, carrier: Carrier, log: Log, tasks: Tasks, pause_ms: int
    ) -> None:
        self._driver = driver
        self._carrier = carrier
        self._log = log
        self._tasks = tasks
        self._pause_ms = pause_ms
        self._asking: dict[NodeId, asyncio.Event] = {}

    def on_link_up(self, peer: NodeId) -> None:
        """Start querying a peer, or cut short the backoff of a query in progress."""
        if peer in self._asking:
            self._asking[peer].set()
        else:
            self._asking[peer] = asyncio.Event()
            self._tasks.spawn(self._ask(peer))

    async def _ask(self, peer: NodeId) -> None:
        after, pause_ms = 0, self._pause_ms
        up_again = self._asking[peer]
        while peer in self._carrier.reachable():
            if up_again.is_set():
                up_again.clear()
                after, pause_ms = 0, self._pause_ms
            skip = ranges([number for number in self._driver.learned() if number > after])
            line = self._log.write({"event": "status_sent", "to": node_name(peer)})
            reply = await self._carrier.ask_all(
                peer, line, after=after, skip=skip[:SKIP_LIMIT_COUNT]
            )
            if reply is None:
                # ``wait_for`` would swallow a cancellation that coincides with the link coming up.
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(pause_ms / 1000):
                        await up_again.wait()
                pause_ms = min(2 * pause_ms, PAUSE_MOST_MS)
            elif reply.more and reply.instances:
                after = reply.instances[-1].instance
            else:
                break
        del self._asking[peer]


def ranges(numbers: list[int]) -> list[tuple[int, int]]:
    """Collapse sorted numbers into inclusive ranges: 1, 2, 3, 7 becomes (1, 3), (7, 7)."""
    found: list[tuple[int, int]] = []
    for number in numbers:
        if found and found[-1][1] == number - 1:
            found[-1] = (found[-1][0], number)
        else:
            found.append((number, number))
    return found
