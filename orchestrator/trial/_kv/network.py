"""The network between the nodes of a store: it delays, holds and loses messages.

It never duplicates a message. Maelstrom does not either, so a program may forward a write
without guarding against running it twice.
"""

import heapq
import itertools
import random
from collections import Counter, deque
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

HELD_LIMIT_BYTES: Final = 16 << 20
"""How much may be held on all links together. Further messages on these links are lost."""
_DELAY_LIMIT_S: Final = 0.2
_RECENT_PER_NODE_COUNT: Final = 6

Link = tuple[str, str]
"""A sender and a destination."""


@dataclass(frozen=True, slots=True)
class Packet:
    """A message between nodes.

    Attributes:
        sender: the node that printed it. Its ``src`` may differ, as in a forwarded request.
    """

    sender: str
    dest: str
    line: bytes

    @property
    def link(self) -> Link:
        """The sender and the destination."""
        return self.sender, self.dest


class Network:
    """The messages in flight. Times are in seconds.

    Attributes:
        cut: the pairs of sender and destination between which nothing arrives.
        holding: the links on which messages wait until :meth:`take` removes them.
        counts: how many messages have reached the end of each link, whatever happened there.
        delay_s: the mean delay of a message.
        loss: the fraction of messages that are lost.
    """

    def __init__(self, node_count: int, rng: random.Random) -> None:
        self.cut: set[Link] = set()
        self.holding: set[Link] = set()
        self.counts: Counter[Link] = Counter()
        self._held: list[Packet] = []
        self._held_bytes = 0
        self.delay_s = self.loss = 0.0
        self._rng = rng
        self._order = itertools.count()
        self._in_flight: list[tuple[float, int, Packet]] = []
        self._recent_senders: deque[str] = deque(maxlen=_RECENT_PER_NODE_COUNT * node_count)

    def send(self, packet: Packet, now: float) -> None:
        """Put a message in flight."""
        self._recent_senders.append(packet.sender)
        delay_s = min(_DELAY_LIMIT_S, self.delay_s * self._rng.expovariate(1))
        heapq.heappush(self._in_flight, (now + delay_s, next(self._order), packet))

    def next_arrival(self) -> float:
        """Return when the next message is due, or infinity."""
        return self._in_flight[0][0] if self._in_flight else float("inf")

    def due(self, now: float) -> Iterator[tuple[Packet, bool]]:
        """Remove the messages that are due, and yield each that is not held with whether it arrives."""
        while self.next_arrival() <= now:
            packet = heapq.heappop(self._in_flight)[2]
            self.counts[packet.link] += 1
            if packet.link not in self.holding:
                yield packet, packet.link not in self.cut and self._rng.random() >= self.loss
                continue
            if self._held_bytes + len(packet.line) > HELD_LIMIT_BYTES:
                yield packet, False
            else:
                self._held.append(packet)
                self._held_bytes += len(packet.line)

    def is_holding_any(self, links: Collection[Link]) -> bool:
        """Return whether a message is held on one of these links."""
        return any(packet.link in links for packet in self._held)

    def take(self, links: Collection[Link]) -> list[Packet]:
        """Remove the messages that are held on these links, and return them, oldest first."""
        taken = [packet for packet in self._held if packet.link in links]
        self._held = [packet for packet in self._held if packet.link not in links]
        self._held_bytes -= sum(len(packet.line) for packet in taken)
        return taken

    def busiest(self, names: Sequence[str]) -> str:
        """Return the node that sent most of the recent messages, which is probably the leader."""
        return max(names, key=self._recent_senders.count)
