"""The steps that hold, deliver and drop messages. They see each message's link, not its content."""

import math
from collections.abc import Collection, Sequence

from orchestrator.trial.kv.cluster import StoreCluster
from orchestrator.trial.kv.link_text import Link, Nodes, links_from
from orchestrator.trial.kv.network import Packet
from orchestrator.trial.kv.waits import Waits


class Links:
    """The links between the nodes. ``hold``, ``has_message`` and ``take`` are the network's."""

    def __init__(self, cluster: StoreCluster, waits: Waits) -> None:
        self.all = links_from(cluster.names, cluster.names)
        self._cluster = cluster
        self._waits = waits
        network = cluster.network
        self._network = network
        self.hold = network.hold
        self.has_message = network.is_holding_any
        self.take = network.take

    @property
    def held(self) -> frozenset[Link]:
        """The links that hold their messages."""
        return self._network.holding

    def hold_except(self, *groups: Nodes) -> None:
        """Hold all new messages, except those within one of these groups."""
        self.hold(self.all.difference(*(links_from(group, group) for group in groups)))

    def release(self, links: Collection[Link]) -> None:
        """Deliver the messages that are held on these links."""
        self._cluster.deliver_held(self.take(links))

    def release_late(self, packets: Sequence[Packet]) -> None:
        """Deliver messages that others have overtaken, and wait for the reaction."""
        if packets:
            self._cluster.deliver_held(packets, "older")
            self._waits.hop()

    def drop(self, links: Collection[Link]) -> None:
        """Lose the messages that are held on these links."""
        self._cluster.lose_held(self.take(links))

    def exchange(self, senders: Nodes, dests: Nodes, hop_count: int = 1) -> None:
        """Deliver the senders' held messages, then the replies, and so on. The last stay held."""
        for _ in range(hop_count):
            self.release(links_from(senders, dests))
            senders, dests = dests, senders
            self.await_reply(links_from(senders, dests))

    def await_reply(self, links: Collection[Link]) -> None:
        """Wait for one more message on these links, and briefly for others from the same step."""
        counts = self._network.counts
        hop_s = self._waits.hop_s
        before = sum(counts[link] for link in links)
        self._cluster.run(hop_s, lambda: sum(counts[link] for link in links) > before)
        self._cluster.run(hop_s / 5)

    def await_timeout(self, links: Collection[Link]) -> None:
        """Wait for a message such as a node sends when its election timeout expires."""
        self._waits.until(self._waits.limit_s(2), lambda: self.has_message(links))

    def require_timeout(self, links: Collection[Link]) -> None:
        """Wait longer for such a message, and end the episode if none comes."""
        limit_s = self._waits.election_limit_s
        self._waits.require(lambda: self.has_message(links), "no election began", limit_s)

    def await_arrivals(self) -> None:
        """Wait until every message is held or delivered. Waits often end just as one is sent."""
        self._cluster.run(self._waits.hop_s, lambda: self._network.next_arrival() == math.inf)
