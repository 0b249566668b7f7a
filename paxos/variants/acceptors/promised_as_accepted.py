"""The broken variant ``promised-as-accepted``."""

from dataclasses import replace

from paxos.protocol import Acceptor, Effect, NodeId, Prepare, Promise, Proposal, Roles, Send
from paxos.variants.variant import InMessages, Insight, Size, Variant


class ReportsPromised(Acceptor):
    """An acceptor whose phase 1(b) reports the right value with the wrong ballot."""

    __slots__ = ()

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
    breaks="R2",
    insight=Insight.BINDING,
    seen_in="swiftpaxos #3",
    story=(
        "A record's two ballots were written to the same bytes, so the second overwrote the "
        "first. A value was then read back with a ballot that it never had."
    ),
    exposed_by=Size(proposing=1, values=1, ballots=2),
    steps=9,
    seeds=5,
    in_messages=InMessages("R2", 9, 18, ballots=3, safe_ballots=2),
    roles=Roles(acceptor=ReportsPromised),
    shown=(Acceptor.on_prepare, ReportsPromised.on_prepare),
)
