"""Broken variant: an acceptor accepts one proposal and never another."""

from typing import override

from paxos.protocol import Accept, Acceptor, Effect, NodeId, Roles
from paxos.variants.variant import LIVENESS, Principle, Variant


class AcceptsOnce(Acceptor):
    """An acceptor that never replaces its accepted proposal."""

    __slots__ = ()

    @override
    def on_accept(self, source: NodeId, message: Accept) -> tuple[Acceptor, list[Effect]]:
        """Accept the first proposal, and never another."""
        if self.accepted is not None and message.ballot != self.accepted.ballot:
            return self, [self._nack(source, message.ballot)]
        return super().on_accept(source, message)


VARIANT = Variant(
    name="accepts-once",
    change="An acceptor accepts one proposal and never another.",
    violates=LIVENESS,
    principle=Principle.ONE_VALUE,
    seen_in='"Paxos Made Simple" §2.2',
    story=(
        "The paper explains why this fails: each acceptor could accept a different proposal, so "
        "that none ever has a majority."
    ),
    max_fuzzer_seed=5,
    roles=Roles(acceptor=AcceptsOnce),
    correct_and_broken_code=(Acceptor.on_accept, AcceptsOnce.on_accept),
)
