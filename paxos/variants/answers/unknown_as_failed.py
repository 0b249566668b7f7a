"""The broken variant ``unknown-as-failed``."""

from dataclasses import replace

from paxos.protocol import Answer, Effect, Outcome, Proposer, Roles
from paxos.variants.variant import Insight, Size, Variant


class TellsUnknownAsFailed(Proposer):
    """A proposer that treats a client's timeout as a definite failure."""

    __slots__ = ()

    def on_give_up(self, request: int) -> tuple[Proposer, list[Effect]]:
        """Reply that the proposal failed, even if an Accept for it is in flight."""
        after, effects = super().on_give_up(request)
        return after, [
            replace(effect, outcome=Outcome.FAILED) if isinstance(effect, Answer) else effect
            for effect in effects
        ]


VARIANT = Variant(
    name="unknown-as-failed",
    change=(
        "A proposer reports a timed-out request as failed, even if it has already sent an Accept."
    ),
    breaks="R7",
    insight=Insight.RETRIES,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "A timeout looks like a failure. But the value may be chosen a moment later, and a client "
        "that trusts the reply and retries performs its operation twice."
    ),
    exposed_by=Size(proposing=1, values=1, ballots=1),
    steps=8,
    seeds=20,
    roles=Roles(proposer=TellsUnknownAsFailed),
    shown=(Proposer.on_give_up, TellsUnknownAsFailed.on_give_up),
)
