"""The broken variant ``promised-as-accepted``.

The bug: a Promise reports the accepted value with the promised ballot instead of the accepted one.
"""

from dataclasses import replace
from typing import override

from paxos.protocol import Acceptor, Effect, NodeId, Prepare, Promise, Proposal, Roles, Send
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class ReportsPromised(Acceptor):
    """An acceptor whose phase 1(b) reports the right value with the wrong ballot."""

    __slots__ = ()

    @override
    def on_prepare(self, source: NodeId, message: Prepare) -> tuple[Acceptor, list[Effect]]:
        """Report the accepted value as if accepted at the last ballot promised."""
        if message.ballot < self.promised:
            return self, [self._nack(source, message.ballot)]
        accepted = self.accepted and Proposal(self.promised, self.accepted.value)
        reply = Send(source, Promise(self.instance, message.ballot, accepted))
        if message.ballot == self.promised:
            return self, [reply]
        promised = replace(self, promised=message.ballot)
        return promised, [promised._persist(), reply]


VARIANT = Variant(
    name="promised-as-accepted",
    change=(
        "A Promise reports the accepted value with the promised ballot instead of the accepted one."
    ),
    violates="R2",
    principle=Principle.BINDING,
    seen_in="swiftpaxos #3",
    story=(
        "A record's two ballots were written to the same bytes, so the second overwrote the "
        "first. A value was then read back with a ballot that it never had."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=2),
    counterexample_steps=9,
    max_fuzzer_seed=5,
    message_set_results=MessageSetResults(
        violates="R2", counterexample_steps=9, disagreement_steps=18, ballots=3, safe_ballots=2
    ),
    roles=Roles(acceptor=ReportsPromised),
    correct_and_broken_code=(Acceptor.on_prepare, ReportsPromised.on_prepare),
)
