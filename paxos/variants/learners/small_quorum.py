"""The broken variant ``small-quorum``.

The bug: a learner uses a quorum that is too small (2·acceptances ≥ n - 1): two of five.
"""

from typing import override

from paxos.protocol import Accepted, Effect, Learner, NodeId, Proposal, Roles
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class LearnsTooEarly(Learner):
    """A learner (§2.3) whose quorum is too small."""

    __slots__ = ()

    @override
    def on_accepted(self, source: NodeId, message: Accepted) -> tuple[Learner, list[Effect]]:
        """Learn as soon as 2·acceptances ≥ n - 1: of five, two are enough."""
        proposal = Proposal(message.ballot, message.value)
        acceptors = tuple(sorted({*self.counted(proposal), source}))
        if self.learned is not None or 2 * len(acceptors) < len(self.config.members) - 1:
            return super().on_accepted(source, message)
        # Peers require a quorum as evidence and ignore this Learn, so only this node and its
        # client get the wrong result.
        return self._learn_and_announce(proposal, acceptors)


VARIANT = Variant(
    name="small-quorum",
    change="A learner uses a quorum that is too small (2·acceptances ≥ n - 1): two of five.",
    violates="R5",
    principle=Principle.MINORITY,
    seen_in="textbooks, as a mistake to avoid",
    story="Two such quorums need not share an acceptor, so learners can learn different values.",
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=1),
    counterexample_steps=7,
    max_fuzzer_seed=5,
    disagreement_bounds=ModelBounds(nodes=3, proposing=2, values=2, ballots=2),
    disagreement_steps=14,
    message_set_results=MessageSetResults(
        violates="R5", counterexample_steps=5, disagreement_steps=10
    ),
    roles=Roles(learner=LearnsTooEarly),
    correct_and_broken_code=(Learner.on_accepted, LearnsTooEarly.on_accepted),
)
