"""The broken variant ``half-quorum``."""

from paxos.protocol import Config, Roles
from paxos.variants.variant import InMessages, Insight, Size, Variant


class HalfIsEnough(Config):
    """A configuration whose quorums need not intersect if the number of acceptors is even."""

    __slots__ = ()

    @property
    def quorum(self) -> int:
        """Return half the number of acceptors, rounded up."""
        return (len(self.members) + 1) // 2


VARIANT = Variant(
    name="half-quorum",
    change="A quorum is half of the acceptors, rounded up, which is a majority only for odd sizes.",
    breaks="R4",
    insight=Insight.QUORUMS,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "(n + 1) // 2 equals the correct n // 2 + 1 for 3, 5 and 7 nodes, so the usual cluster "
        "sizes hide the bug."
    ),
    exposed_by=Size(nodes=4, proposing=1, values=1, ballots=1),
    steps=5,
    seeds=20,
    in_messages=InMessages("R4", 4, 12, acceptors=4),
    roles=Roles(config=HalfIsEnough),
    shown=(Config.quorum, HalfIsEnough.quorum),
)
