"""The broken variant ``accept-below-promise``."""

from dataclasses import replace

from paxos.protocol import Accept, Accepted, Acceptor, Effect, NodeId, Proposal, Roles, Send
from paxos.variants.variant import InMessages, Insight, Size, Variant


class AcceptsBelowPromise(Acceptor):
    """An acceptor whose phase 2(b) does not check its promise."""

    __slots__ = ()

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
    breaks="R1",
    insight=Insight.ONE_VALUE,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "Phase 2(b) looks like a plain write, but without its ballot check a promise means nothing."
    ),
    exposed_by=Size(proposing=1, values=1, ballots=2),
    steps=8,
    seeds=20,
    two_values_at=Size(),
    two_values_steps=14,
    in_messages=InMessages("R1", 7, 12),
    roles=Roles(acceptor=AcceptsBelowPromise),
    shown=(Acceptor.on_accept, AcceptsBelowPromise.on_accept),
)
