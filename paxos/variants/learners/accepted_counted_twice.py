"""The broken variant ``accepted-counted-twice``."""

from paxos.protocol import Accepted, Effect, Learner, NodeId, Proposal, Roles
from paxos.variants.variant import InMessages, Insight, Size, Variant


class CountsAcceptedTwice(Learner):
    """A learner (§2.3) that counts replies instead of acceptors."""

    __slots__ = ()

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
    breaks="R5",
    insight=Insight.QUORUMS,
    seen_in="booth PR 47",
    story=(
        "The learner kept adding up acceptances across renewals until they outnumbered the "
        "acceptors. From then on it always had a quorum."
    ),
    exposed_by=Size(proposing=1, values=1, ballots=1),
    steps=8,
    seeds=200,
    two_values_at=Size(),
    two_values_steps=15,
    in_messages=InMessages("R5", 5, 10),
    roles=Roles(learner=CountsAcceptedTwice),
    shown=(Learner.on_accepted, CountsAcceptedTwice.on_accepted),
)
