"""The broken variant ``small-quorum``."""

from dataclasses import replace

from paxos.protocol import Accepted, Effect, LearnedRecord, Learner, NodeId, Proposal, Roles
from paxos.variants.variant import TOLD, InMessages, Insight, Size, Variant


class LearnsTooEarly(Learner):
    """A learner (§2.3) whose quorum is too small."""

    __slots__ = ()

    def on_accepted(self, source: NodeId, message: Accepted) -> tuple[Learner, list[Effect]]:
        """Learn as soon as 2·acceptances ≥ n - 1: of five, two are enough."""
        proposal = Proposal(message.ballot, message.value)
        acceptors = tuple(sorted({*self.counted(proposal), source}))
        if self.learned is not None or 2 * len(acceptors) < len(self.config.members) - 1:
            return super().on_accepted(source, message)
        # Peers require a quorum as evidence and ignore this Learn, so only this node and its
        # client get the wrong result.
        return _learn_and_announce(self, proposal, acceptors)


def _learn_and_announce(
    learner: Learner, proposal: Proposal, acceptors: tuple[NodeId, ...]
) -> tuple[Learner, list[Effect]]:
    record = LearnedRecord(learner.config.instance, proposal.ballot, proposal.value, acceptors)
    learned, effects = learner._learn(record)
    announcing = replace(learned, unanswered=learner.config.peers)
    return announcing, [
        *effects,
        *announcing._tell(learner.config.peers),
        announcing._resend_timer(),
    ]


VARIANT = Variant(
    name="small-quorum",
    change="A learner uses a quorum that is too small (2·acceptances ≥ n - 1): two of five.",
    breaks="R5",
    insight=Insight.MINORITY,
    seen_in=f"the dslabs course, as a deliberate bug {TOLD}",
    story="The course gives this bug to students to find with their model checker.",
    exposed_by=Size(proposing=1, values=1, ballots=1),
    steps=7,
    seeds=5,
    two_values_at=Size(),
    two_values_steps=14,
    in_messages=InMessages("R5", 5, 10),
    roles=Roles(learner=LearnsTooEarly),
    shown=(Learner.on_accepted, LearnsTooEarly.on_accepted),
)
