"""The broken variant ``never-retries``."""

from dataclasses import replace

from paxos.protocol import Effect, Phase, Proposer, Roles
from paxos.variants.variant import LIVENESS, Insight, Variant


class NeverRetries(Proposer):
    """A proposer that makes only one attempt."""

    __slots__ = ()

    def _back_off(self) -> tuple[Proposer, list[Effect]]:
        """Become idle instead of scheduling a retry."""
        return replace(self, phase=Phase.IDLE), []


VARIANT = Variant(
    name="never-retries",
    change="A proposer that gets no quorum never retries.",
    breaks=LIVENESS,
    insight=Insight.RETRIES,
    seen_in="multi-paxos-example #4",
    story=(
        "In multi-paxos-example, a third-party implementation, the proposer retried only after a "
        "quorum of Nacks. With two of five acceptors down, it could get two Promises and one "
        "Nack, and then it neither continued nor retried."
    ),
    seeds=50,
    roles=Roles(proposer=NeverRetries),
    shown=(Proposer._back_off, NeverRetries._back_off),
)
