"""Broken variant: a Nack for an older ballot makes a proposer abandon its current phase 2."""

from dataclasses import replace
from typing import override

from paxos.protocol import Effect, Nack, NodeId, Phase, Proposer, Roles
from paxos.variants.variant import LIVENESS, Principle, Variant


class HeedsStaleNacks(Proposer):
    """A proposer that reacts to Nacks for its earlier ballots."""

    __slots__ = ()

    @override
    def on_nack(self, source: NodeId, message: Nack) -> tuple[Proposer, list[Effect]]:
        """Abandon the current phase 2 when a Nack for an older ballot arrives."""
        if message.ballot < self.ballot and self.phase is Phase.ACCEPTING:
            return replace(self, phase=Phase.IDLE), [self._cancel_patience()]
        return super().on_nack(source, message)


VARIANT = Variant(
    name="stale-nack",
    change="A Nack for an older ballot makes a proposer abandon its current phase 2.",
    violates=LIVENESS,
    principle=Principle.RETRIES,
    seen_in="textbooks, as a mistake to avoid",
    story="A Nack applies to one ballot and says nothing about the next.",
    max_fuzzer_seed=200,
    roles=Roles(proposer=HeedsStaleNacks),
    correct_and_broken_code=(Proposer.on_nack, HeedsStaleNacks.on_nack),
)
