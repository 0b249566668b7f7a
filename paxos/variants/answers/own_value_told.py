"""The broken variant ``own-value-told``."""

from dataclasses import replace

from paxos.protocol import Answer, Effect, Proposal, Proposer, Roles
from paxos.variants.variant import Insight, Size, Variant


class TellsItsClientsValue(Proposer):
    """A proposer that reports any decision to each client as that client's success."""

    __slots__ = ()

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
    breaks="R7",
    insight=Insight.BINDING,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "The ballot succeeded, so the call returns without an error. The caller never finds out "
        "that it succeeded with another client's value."
    ),
    exposed_by=Size(),
    steps=11,
    seeds=5,
    roles=Roles(proposer=TellsItsClientsValue),
    shown=(Proposer.on_learned, TellsItsClientsValue.on_learned),
)
