"""Broken variant: a proposer that gets no quorum never retries."""

from dataclasses import replace
from typing import override

from paxos.protocol import Effect, Phase, Proposer, Roles
from paxos.variants.variant import LIVENESS, Principle, Variant


class NeverRetries(Proposer):
    """A proposer that makes only one attempt."""

    __slots__ = ()

    @override
    def _back_off(self) -> tuple[Proposer, list[Effect]]:
        """Become idle instead of scheduling a retry."""
        return replace(self, phase=Phase.IDLE), []


VARIANT = Variant(
    name="never-retries",
    change="A proposer that gets no quorum never retries.",
    violates=LIVENESS,
    principle=Principle.RETRIES,
    seen_in="multi-paxos-example #4",
    story=(
        "In multi-paxos-example, a third-party implementation, the proposer retried only after a "
        "quorum of Nacks. With two of five acceptors down, it could get two Promises and one "
        "Nack, and then it neither continued nor retried."
    ),
    max_fuzzer_seed=50,
    roles=Roles(proposer=NeverRetries),
    correct_and_broken_code=(Proposer._back_off, NeverRetries._back_off),
)
