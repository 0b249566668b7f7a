"""The broken variant ``promise-not-raised``."""

from dataclasses import replace

from paxos.protocol import Accept, Accepted, Acceptor, Effect, NodeId, Proposal, Roles, Send
from paxos.variants.variant import InMessages, Insight, Size, Variant


class KeepsPromiseLow(Acceptor):
    """An acceptor whose phase 2(b) does not raise its promise."""

    __slots__ = ()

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
    breaks="R1",
    insight=Insight.ONE_VALUE,
    seen_in="ScyllaDB #6139",
    story=(
        "Conflicting transactions could be chosen when Prepare and Accept went to different "
        "quorums. An Accept that arrives without its Prepare must also count as a promise."
    ),
    exposed_by=Size(proposing=1, values=1, ballots=2),
    steps=8,
    seeds=20,
    in_messages=InMessages("R1", 7, 17, ballots=3, safe_ballots=2),
    roles=Roles(acceptor=KeepsPromiseLow),
    shown=(Acceptor.on_accept, KeepsPromiseLow.on_accept),
)
