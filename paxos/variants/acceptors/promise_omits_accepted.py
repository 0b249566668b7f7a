"""Broken variant: a Promise never reports the proposal that the acceptor has accepted."""

from dataclasses import replace
from typing import override

from paxos.protocol import Acceptor, Effect, NodeId, Prepare, Promise, Roles, Send
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class OmitsAccepted(Acceptor):
    """An acceptor whose phase 1(b) does not report its accepted proposal."""

    __slots__ = ()

    @override
    def on_prepare(self, source: NodeId, message: Prepare) -> tuple[Acceptor, list[Effect]]:
        """Send a Promise that reports nothing."""
        if message.ballot < self.promised:
            return self, [self._nack(source, message.ballot)]
        reply = Send(source, Promise(self.instance, message.ballot, None))
        if message.ballot == self.promised:
            return self, [reply]
        promised = replace(self, promised=message.ballot)
        return promised, [promised._persist(), reply]


VARIANT = Variant(
    name="promise-omits-accepted",
    change="A Promise never reports the proposal that the acceptor has accepted.",
    violates="R2",
    principle=Principle.BINDING,
    seen_in="textbooks, as a mistake to avoid",
    story="That report is what carries a chosen value into every later ballot.",
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=1),
    counterexample_steps=7,
    max_fuzzer_seed=5,
    disagreement_bounds=ModelBounds(nodes=3, proposing=2, values=2, ballots=2),
    disagreement_steps=14,
    message_set_results=MessageSetResults(
        violates="R2", counterexample_steps=7, disagreement_steps=12
    ),
    roles=Roles(acceptor=OmitsAccepted),
    correct_and_broken_code=(Acceptor.on_prepare, OmitsAccepted.on_prepare),
)
