"""The network between the nodes of a store: it delays and loses messages, and can be partitioned.

It never duplicates a message. Maelstrom does not either, so a program may forward a write
without guarding against running it twice.
"""

import heapq
import itertools
import random
from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

_DELAY_LIMIT_S: Final = 0.2
_RECENT_PER_NODE_COUNT: Final = 6


@dataclass(frozen=True, slots=True)
class Packet:
    """A message between nodes.

    Attributes:
        sender: the node that printed it. Its ``src`` may differ, as in a forwarded request.
    """

    sender: str
    dest: str
    line: bytes


class Network:
    """The messages in flight. Times are in seconds.

    Attributes:
        cut: the pairs of sender and destination between which nothing arrives.
        delay_s: the mean delay of a message.
        loss: the fraction of messages that are lost.
    """

    def __init__(self, node_count: int, rng: random.Random) -> None:
        self.cut: set[tuple[str, str]] = set()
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
        """Remove the messages that are due, and yield each with whether it arrives."""
        while self.next_arrival() <= now:
            packet = heapq.heappop(self._in_flight)[2]
            is_cut = (packet.sender, packet.dest) in self.cut
            yield packet, not is_cut and self._rng.random() >= self.loss

    def busiest(self, names: Sequence[str]) -> str:
        """Return the node that sent most of the recent messages, which is probably the leader."""
        return max(names, key=self._recent_senders.count)
