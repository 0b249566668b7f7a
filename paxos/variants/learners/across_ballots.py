"""Broken variant: a learner counts the acceptors of a value across different ballots."""

from typing import override

from paxos.protocol import Learner, NodeId, Proposal, Roles
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class CountsAcrossBallots(Learner):
    """A learner (§2.3) that counts acceptances by value and ignores their ballots."""

    __slots__ = ()

    @override
    def counted(self, proposal: Proposal) -> tuple[NodeId, ...]:
        """Return the acceptors known to have accepted this value at any ballot."""
        return tuple(
            sorted(
                {
                    acceptor
                    for tally in self.tallies
                    if tally.proposal.value == proposal.value
                    for acceptor in tally.acceptors
                }
            )
        )


VARIANT = Variant(
    name="across-ballots",
    change="A learner counts the acceptors of a value across different ballots.",
    violates="R5",
    principle=Principle.ONE_VALUE,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "A value is chosen only when a majority accepts it in one ballot. A majority that is "
        "spread over two ballots proves nothing."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=2),
    counterexample_steps=14,
    max_fuzzer_seed=5,
    message_set_results=MessageSetResults(
        violates="R5", counterexample_steps=10, disagreement_steps=None, ballots=3, safe_ballots=3
    ),
    roles=Roles(learner=CountsAcrossBallots),
    correct_and_broken_code=(Learner.counted, CountsAcrossBallots.counted),
)
