"""The broken variant ``own-value-told``.

The bug: a proposer reports to each client that its own value was chosen, even if another was.
"""

from dataclasses import replace
from typing import override

from paxos.protocol import Answer, Effect, Proposal, Proposer, Roles
from paxos.variants.variant import ModelBounds, Principle, Variant


class TellsItsClientsValue(Proposer):
    """A proposer that reports any decision to each client as that client's success."""

    __slots__ = ()

    @override
    def on_learned(self, learned: Proposal) -> tuple[Proposer, list[Effect]]:
        """Reply to each client that its own value is chosen, whichever value was."""
        after, effects = super().on_learned(learned)
        return after, [
            replace(effect, learned=Proposal(learned.ballot, effect.wanted))
            if isinstance(effect, Answer)
            else effect
            for effect in effects
        ]


VARIANT = Variant(
    name="own-value-told",
    change="A proposer reports to each client that its own value was chosen, even if another was.",
    violates="R7",
    principle=Principle.BINDING,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "The ballot succeeded, so the call returns without an error. The caller never finds out "
        "that it succeeded with another client's value."
    ),
    counterexample_bounds=ModelBounds(nodes=3, proposing=2, values=2, ballots=2),
    counterexample_steps=11,
    max_fuzzer_seed=5,
    roles=Roles(proposer=TellsItsClientsValue),
    correct_and_broken_code=(Proposer.on_learned, TellsItsClientsValue.on_learned),
)
