"""Broken variant: an acceptor accepts every proposal, even one below its promise."""

from dataclasses import replace
from typing import override

from paxos.protocol import Accept, Accepted, Acceptor, Effect, NodeId, Proposal, Roles, Send
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class AcceptsBelowPromise(Acceptor):
    """An acceptor whose phase 2(b) does not check its promise."""

    __slots__ = ()

    @override
    def on_accept(self, source: NodeId, message: Accept) -> tuple[Acceptor, list[Effect]]:
        """Accept every proposal."""
        accepted = replace(
            self,
            promised=max(self.promised, message.ballot),
            accepted=Proposal(message.ballot, message.value),
        )
        reply = Send(source, Accepted(self.instance, message.ballot, message.value))
        if accepted == self:
            return self, [reply]
        return accepted, [accepted._persist(), reply]


VARIANT = Variant(
    name="accept-below-promise",
    change="An acceptor accepts every proposal, even one below its promise.",
    violates="R1",
    principle=Principle.ONE_VALUE,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "Phase 2(b) looks like a plain write, but without its ballot check a promise means nothing."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=2),
    counterexample_steps=8,
    max_fuzzer_seed=20,
    disagreement_bounds=ModelBounds(nodes=3, proposing=2, values=2, ballots=2),
    disagreement_steps=14,
    message_set_results=MessageSetResults(
        violates="R1", counterexample_steps=7, disagreement_steps=12
    ),
    roles=Roles(acceptor=AcceptsBelowPromise),
    correct_and_broken_code=(Acceptor.on_accept, AcceptsBelowPromise.on_accept),
)
