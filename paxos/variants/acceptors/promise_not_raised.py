"""The broken variant ``promise-not-raised``.

The bug: an acceptor does not raise its promise when it accepts, so it still answers lower ballots.
"""

from dataclasses import replace
from typing import override

from paxos.protocol import Accept, Accepted, Acceptor, Effect, NodeId, Proposal, Roles, Send
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class KeepsPromiseLow(Acceptor):
    """An acceptor whose phase 2(b) does not raise its promise."""

    __slots__ = ()

    @override
    def on_accept(self, source: NodeId, message: Accept) -> tuple[Acceptor, list[Effect]]:
        """Accept the proposal, but keep answering lower ballots."""
        if message.ballot < self.promised:
            return self, [self._nack(source, message.ballot)]
        accepted = replace(self, accepted=Proposal(message.ballot, message.value))
        reply = Send(source, Accepted(self.instance, message.ballot, message.value))
        if accepted == self:
            return self, [reply]
        return accepted, [accepted._persist(), reply]


VARIANT = Variant(
    name="promise-not-raised",
    change=(
        "An acceptor does not raise its promise when it accepts, so it still answers lower ballots."
    ),
    violates="R1",
    principle=Principle.ONE_VALUE,
    seen_in="ScyllaDB #6139",
    story=(
        "Conflicting transactions could be chosen when Prepare and Accept went to different "
        "quorums. An Accept that arrives without its Prepare must also count as a promise."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=2),
    counterexample_steps=8,
    max_fuzzer_seed=20,
    message_set_results=MessageSetResults(
        violates="R1", counterexample_steps=7, disagreement_steps=17, ballots=3, safe_ballots=2
    ),
    roles=Roles(acceptor=KeepsPromiseLow),
    correct_and_broken_code=(Acceptor.on_accept, KeepsPromiseLow.on_accept),
)
