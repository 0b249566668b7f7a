"""The broken variant ``strict-accept``.

The bug: an acceptor accepts only ballots above its promise, and rejects the promised ballot itself.
"""

from dataclasses import replace
from typing import override

from paxos.protocol import Accept, Accepted, Acceptor, Effect, NodeId, Proposal, Roles, Send
from paxos.variants.variant import LIVENESS, ModelBounds, Principle, Variant


class AcceptsOnlyAbovePromise(Acceptor):
    """An acceptor whose phase 2(b) uses > instead of ≥."""

    __slots__ = ()

    @override
    def on_accept(self, source: NodeId, message: Accept) -> tuple[Acceptor, list[Effect]]:
        """Reject even the ballot that was promised."""
        if message.ballot <= self.promised:
            return self, [self._nack(source, message.ballot)]
        accepted = replace(
            self, promised=message.ballot, accepted=Proposal(message.ballot, message.value)
        )
        reply = Send(source, Accepted(self.instance, message.ballot, message.value))
        if accepted == self:
            return self, [reply]
        return accepted, [accepted._persist(), reply]


VARIANT = Variant(
    name="strict-accept",
    change=(
        "An acceptor accepts only ballots above its promise, and rejects the promised ballot "
        "itself."
    ),
    violates=LIVENESS,
    principle=Principle.PHASES,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "The code uses > instead of ≥, so an acceptor rejects the Accept that follows its own "
        "Promise."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=1),
    max_fuzzer_seed=5,
    roles=Roles(acceptor=AcceptsOnlyAbovePromise),
    correct_and_broken_code=(Acceptor.on_accept, AcceptsOnlyAbovePromise.on_accept),
)
