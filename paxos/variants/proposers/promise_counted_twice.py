"""The broken variant ``promise-counted-twice``."""

from paxos.protocol import Effect, NodeId, Phase, Promise, Proposer, Report, Roles
from paxos.variants.variant import InMessages, Insight, Size, Variant


class CountsPromisesTwice(Proposer):
    """A proposer that counts replies instead of acceptors."""

    __slots__ = ()

    def on_promise(self, source: NodeId, message: Promise) -> tuple[Proposer, list[Effect]]:
        """Count a duplicate Promise as if it came from another acceptor."""
        is_repeated = (
            message.ballot == self.ballot
            and self.phase is Phase.PREPARING
            and Report(source, message.accepted) in self.promises
        )
        if is_repeated and len(self.promises) + 1 >= self.config.quorum:
            return self._push()
        return super().on_promise(source, message)


VARIANT = Variant(
    name="promise-counted-twice",
    change="A proposer counts a duplicate Promise as if it came from a second acceptor.",
    breaks="R4",
    insight=Insight.QUORUMS,
    seen_in="happy-simulator",
    story=(
        "The proposer appends every reply to a list, and compares only the list's length with the "
        "quorum."
    ),
    exposed_by=Size(proposing=1, values=1, ballots=1),
    steps=4,
    seeds=5,
    two_values_at=Size(),
    two_values_steps=12,
    in_messages=InMessages("R4", 3, 10),
    roles=Roles(proposer=CountsPromisesTwice),
    shown=(Proposer.on_promise, CountsPromisesTwice.on_promise),
)
