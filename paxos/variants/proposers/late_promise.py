"""Broken variant: a Promise that arrives after the quorum restarts phase 2 of the same ballot."""

from dataclasses import replace
from typing import override

from paxos.protocol import Effect, NodeId, Phase, Promise, Proposer, Roles
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class ReopensPhase2(Proposer):
    """A proposer that can run phase 2(a) several times in one ballot."""

    __slots__ = ()

    @override
    def on_promise(self, source: NodeId, message: Promise) -> tuple[Proposer, list[Effect]]:
        """Restart phase 2 of the same ballot for every late Promise."""
        if self.phase is not Phase.ACCEPTING or message.ballot != self.ballot:
            return super().on_promise(source, message)
        unsettled = replace(self, phase=Phase.PREPARING)
        pushed, effects = Proposer.on_promise(unsettled, source, message)
        return (pushed if pushed.phase is Phase.ACCEPTING else self), effects


VARIANT = Variant(
    name="late-promise",
    change="A Promise that arrives after the quorum restarts phase 2 of the same ballot.",
    violates="R3",
    principle=Principle.NUMBERS,
    seen_in="happy-simulator",
    story=(
        "Each reply beyond the quorum starts phase 2 again, and may give the ballot a second value."
    ),
    counterexample_bounds=ModelBounds(proposing=2, values=2, ballots=2),
    counterexample_steps=13,
    max_fuzzer_seed=50,
    disagreement_bounds=ModelBounds(nodes=3, proposing=2, values=2, ballots=2),
    disagreement_steps=17,
    message_set_results=MessageSetResults(
        violates="R3", counterexample_steps=11, disagreement_steps=15
    ),
    roles=Roles(proposer=ReopensPhase2),
    correct_and_broken_code=(Proposer.on_promise, ReopensPhase2.on_promise),
)
