"""Broken variant: a proposer sends Accept immediately, without running phase 1."""

from typing import override

from paxos.protocol import Effect, Persist, Phase, Proposer, Roles
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class SkipsPhase1(Proposer):
    """A proposer that runs only phase 2."""

    __slots__ = ()

    @override
    def begin(self) -> tuple[Proposer, list[Effect]]:
        """Choose a ballot and send Accept immediately."""
        begun, effects = super().begin()
        if begun.phase is not Phase.PREPARING or not self.pending:
            return begun, effects
        pushed, accepts = begun._push()
        return pushed, [*(e for e in effects if isinstance(e, Persist)), *accepts]


VARIANT = Variant(
    name="skips-phase-1",
    change="A proposer sends Accept immediately, without running phase 1.",
    violates="R4",
    principle=Principle.PHASES,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "A leader may skip phase 1 for later instances, but only after it has run phase 1 once "
        "for all of them."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=1),
    counterexample_steps=1,
    max_fuzzer_seed=5,
    disagreement_bounds=ModelBounds(nodes=3, proposing=2, values=2, ballots=2),
    disagreement_steps=6,
    message_set_results=MessageSetResults(
        violates="R4", counterexample_steps=1, disagreement_steps=6
    ),
    roles=Roles(proposer=SkipsPhase1),
    correct_and_broken_code=(Proposer.begin, SkipsPhase1.begin),
)
