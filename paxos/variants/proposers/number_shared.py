"""The broken variant ``number-shared``.

The bug: a ballot consists of the round alone, so two proposers can use the same ballot.
"""

from dataclasses import replace
from typing import override

from paxos.protocol import Ballot, Effect, Phase, Prepare, Proposer, Roles, Send
from paxos.variants.variant import ModelBounds, Principle, Variant


class SharesNumbers(Proposer):
    """A proposer whose ballots are not unique to it."""

    __slots__ = ()

    @override
    def begin(self) -> tuple[Proposer, list[Effect]]:
        """Number ballots by round alone, so that two proposers may use the same ballot."""
        begun, effects = super().begin()
        if begun.phase is not Phase.PREPARING:
            return begun, effects
        ballot = Ballot(begun.ballot.round, self.config.members[0])
        return replace(begun, ballot=ballot), [
            Send(effect.to, replace(effect.message, ballot=ballot))
            if isinstance(effect, Send) and isinstance(effect.message, Prepare)
            else effect
            for effect in effects
        ]


VARIANT = Variant(
    name="number-shared",
    change="A ballot consists of the round alone, so two proposers can use the same ballot.",
    violates="R3",
    principle=Principle.NUMBERS,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "A plain counter or a clock, without the proposer's ID, looks unique until two proposers "
        "pick the same number."
    ),
    counterexample_bounds=ModelBounds(proposing=2, values=1, ballots=1),
    counterexample_steps=1,
    max_fuzzer_seed=5,
    disagreement_bounds=ModelBounds(nodes=3, proposing=2, values=2, ballots=2),
    disagreement_steps=14,
    roles=Roles(proposer=SharesNumbers),
    correct_and_broken_code=(Proposer.begin, SharesNumbers.begin),
)
