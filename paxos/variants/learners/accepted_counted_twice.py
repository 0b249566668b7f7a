"""Broken variant: a learner counts a duplicate Accepted as if it came from a second acceptor."""

from typing import override

from paxos.protocol import Accepted, Effect, Learner, NodeId, Proposal, Roles
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class CountsAcceptedTwice(Learner):
    """A learner (§2.3) that counts replies instead of acceptors."""

    __slots__ = ()

    @override
    def on_accepted(self, source: NodeId, message: Accepted) -> tuple[Learner, list[Effect]]:
        """Count a duplicate Accepted as if it came from another acceptor."""
        proposal = Proposal(message.ballot, message.value)
        counted = self.counted(proposal)
        if self.learned is None and source in counted and len(counted) + 1 >= self.config.quorum:
            return self._learn_and_announce(proposal, counted)
        return super().on_accepted(source, message)


VARIANT = Variant(
    name="accepted-counted-twice",
    change="A learner counts a duplicate Accepted as if it came from a second acceptor.",
    violates="R5",
    principle=Principle.QUORUMS,
    seen_in="booth PR 47",
    story=(
        "The learner kept adding up acceptances across renewals until they outnumbered the "
        "acceptors. From then on it always had a quorum."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=1),
    counterexample_steps=8,
    max_fuzzer_seed=200,
    disagreement_bounds=ModelBounds(nodes=3, proposing=2, values=2, ballots=2),
    disagreement_steps=15,
    message_set_results=MessageSetResults(
        violates="R5", counterexample_steps=5, disagreement_steps=10
    ),
    roles=Roles(learner=CountsAcceptedTwice),
    correct_and_broken_code=(Learner.on_accepted, CountsAcceptedTwice.on_accepted),
)
