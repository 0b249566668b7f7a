"""The broken variant ``number-shared``."""

from dataclasses import replace

from paxos.protocol import Ballot, Effect, Phase, Prepare, Proposer, Roles, Send
from paxos.variants.variant import Insight, Size, Variant


class SharesNumbers(Proposer):
    """A proposer whose ballots are not unique to it."""

    __slots__ = ()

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
    breaks="R3",
    insight=Insight.NUMBERS,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "A plain counter or a clock, without the proposer's ID, looks unique until two proposers "
        "pick the same number."
    ),
    exposed_by=Size(proposing=2, values=1, ballots=1),
    steps=1,
    seeds=5,
    two_values_at=Size(),
    two_values_steps=14,
    roles=Roles(proposer=SharesNumbers),
    shown=(Proposer.begin, SharesNumbers.begin),
)
