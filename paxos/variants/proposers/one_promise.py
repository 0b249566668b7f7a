"""Broken variant: a proposer sends Accept as soon as one acceptor has promised."""

from typing import override

from paxos.protocol import Effect, NodeId, Phase, Promise, Proposer, Roles
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class NeedsOnePromise(Proposer):
    """A proposer whose phase 1 quorum is one acceptor."""

    __slots__ = ()

    @override
    def on_promise(self, source: NodeId, message: Promise) -> tuple[Proposer, list[Effect]]:
        """Send Accept as soon as one acceptor has promised."""
        counted, effects = super().on_promise(source, message)
        if counted.phase is Phase.PREPARING and counted.promises:
            return counted._push()
        return counted, effects


VARIANT = Variant(
    name="one-promise",
    change="A proposer sends Accept as soon as one acceptor has promised.",
    violates="R4",
    principle=Principle.QUORUMS,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "The two phases may use different quorum sizes, but every phase 1 quorum must intersect "
        "every phase 2 quorum."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=1),
    counterexample_steps=3,
    max_fuzzer_seed=5,
    disagreement_bounds=ModelBounds(nodes=3, proposing=2, values=2, ballots=2),
    disagreement_steps=10,
    message_set_results=MessageSetResults(
        violates="R4", counterexample_steps=3, disagreement_steps=10
    ),
    roles=Roles(proposer=NeedsOnePromise),
    correct_and_broken_code=(Proposer.on_promise, NeedsOnePromise.on_promise),
)
