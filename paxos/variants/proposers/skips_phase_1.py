"""The broken variant ``skips-phase-1``."""

from paxos.protocol import Effect, Persist, Phase, Proposer, Roles
from paxos.variants.variant import InMessages, Insight, Size, Variant


class SkipsPhase1(Proposer):
    """A proposer that runs only phase 2."""

    __slots__ = ()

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
    breaks="R4",
    insight=Insight.PHASES,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "A leader may skip phase 1 for later instances, but only after it has run phase 1 once "
        "for all of them."
    ),
    exposed_by=Size(proposing=1, values=1, ballots=1),
    steps=1,
    seeds=5,
    two_values_at=Size(),
    two_values_steps=6,
    in_messages=InMessages("R4", 1, 6),
    roles=Roles(proposer=SkipsPhase1),
    shown=(Proposer.begin, SkipsPhase1.begin),
)
