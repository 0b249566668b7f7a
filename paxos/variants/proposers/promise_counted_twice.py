"""Broken variant: a proposer counts a duplicate Promise as if it came from a second acceptor."""

from typing import override

from paxos.protocol import Effect, NodeId, Phase, Promise, Proposer, Report, Roles
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class CountsPromisesTwice(Proposer):
    """A proposer that counts replies instead of acceptors."""

    __slots__ = ()

    @override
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
    violates="R4",
    principle=Principle.QUORUMS,
    seen_in="happy-simulator",
    story=(
        "The proposer appends every reply to a list, and compares only the list's length with the "
        "quorum."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=1),
    counterexample_steps=4,
    max_fuzzer_seed=5,
    disagreement_bounds=ModelBounds(nodes=3, proposing=2, values=2, ballots=2),
    disagreement_steps=12,
    message_set_results=MessageSetResults(
        violates="R4", counterexample_steps=3, disagreement_steps=10
    ),
    roles=Roles(proposer=CountsPromisesTwice),
    correct_and_broken_code=(Proposer.on_promise, CountsPromisesTwice.on_promise),
)
