"""The broken variant ``unknown-as-failed``.

The bug: a proposer reports a timed-out request as failed, even if it has already sent an Accept.
"""

from dataclasses import replace
from typing import override

from paxos.protocol import Answer, Effect, Outcome, Proposer, Roles
from paxos.variants.variant import ModelBounds, Principle, Variant


class TellsUnknownAsFailed(Proposer):
    """A proposer that treats a client's timeout as a definite failure."""

    __slots__ = ()

    @override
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
    violates="R7",
    principle=Principle.RETRIES,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "A timeout looks like a failure. But the value may be chosen a moment later, and a client "
        "that trusts the reply and retries performs its operation twice."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=1),
    counterexample_steps=8,
    max_fuzzer_seed=20,
    roles=Roles(proposer=TellsUnknownAsFailed),
    correct_and_broken_code=(Proposer.on_give_up, TellsUnknownAsFailed.on_give_up),
)
