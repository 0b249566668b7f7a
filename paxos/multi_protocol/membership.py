"""Who votes in one epoch, and so what a quorum is. ``configuration`` says how that changes."""

from collections.abc import Iterable
from dataclasses import dataclass

from paxos.protocol import NodeId, majority


@dataclass(frozen=True, slots=True)
class Membership:
    """The voters of one epoch, its spares, and the nodes that were retired before it."""

    voters: frozenset[NodeId]
    removed: frozenset[NodeId]
    spares: frozenset[NodeId] = frozenset()

    @property
    def quorum(self) -> int:
        """The number of voters that form a quorum."""
        return majority(len(self.voters))

    def is_quorum(self, nodes: Iterable[NodeId]) -> bool:
        """Return whether these nodes include a majority of the voters. Other nodes do not count."""
        return len(self.voters.intersection(nodes)) >= self.quorum

    def has_left(self, node: NodeId) -> bool:
        """Return whether a command has taken a node's vote away, so that it cannot lead."""
        return node in self.spares or node in self.removed

    @property
    def logged_voters(self) -> tuple[NodeId, ...]:
        """The voters for the event log, which names them only while there are spares."""
        return tuple(sorted(self.voters)) if self.spares else ()


def node_number(name: str) -> NodeId:
    """Return the number in a member's name, such as 4 for ``n4``."""
    return int(name.removeprefix("n"))
