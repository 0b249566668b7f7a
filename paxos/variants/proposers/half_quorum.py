"""The broken variant ``half-quorum``.

The bug: a quorum is half of the acceptors, rounded up, which is a majority only for odd sizes.
"""

from typing import override

from paxos.protocol import Config, Roles
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class HalfIsEnough(Config):
    """A configuration whose quorums need not intersect if the number of acceptors is even."""

    __slots__ = ()

    @property
    @override
    def quorum(self) -> int:
        """Return half the number of acceptors, rounded up."""
        return (len(self.members) + 1) // 2


VARIANT = Variant(
    name="half-quorum",
    change="A quorum is half of the acceptors, rounded up, which is a majority only for odd sizes.",
    violates="R4",
    principle=Principle.QUORUMS,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "(n + 1) // 2 equals the correct n // 2 + 1 for 3, 5 and 7 nodes, so the usual cluster "
        "sizes hide the bug."
    ),
    counterexample_bounds=ModelBounds(nodes=4, proposing=1, values=1, ballots=1),
    counterexample_steps=5,
    max_fuzzer_seed=20,
    message_set_results=MessageSetResults(
        violates="R4", counterexample_steps=4, disagreement_steps=12, acceptors=4
    ),
    roles=Roles(config=HalfIsEnough),
    correct_and_broken_code=(Config.quorum, HalfIsEnough.quorum),
)
