"""Broken variant: a proposer counts Promises for an older ballot towards its current one."""

from dataclasses import replace
from typing import override

from paxos.protocol import Effect, NodeId, Promise, Proposer, Roles
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class CountsStalePromises(Proposer):
    """A proposer that does not check the ballot of a Promise."""

    __slots__ = ()

    @override
    def on_promise(self, source: NodeId, message: Promise) -> tuple[Proposer, list[Effect]]:
        """Count a Promise for any ballot towards the current one."""
        return super().on_promise(source, replace(message, ballot=self.ballot))


VARIANT = Variant(
    name="stale-promises",
    change="A proposer counts Promises for an older ballot towards its current one.",
    violates="R4",
    principle=Principle.QUORUMS,
    seen_in="MyPaxos #18",
    story=(
        "A delayed reply to the first Prepare completed the quorum for the second, and two values "
        "were chosen."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=2),
    counterexample_steps=6,
    max_fuzzer_seed=20,
    message_set_results=MessageSetResults(
        violates="R4", counterexample_steps=5, disagreement_steps=10
    ),
    roles=Roles(proposer=CountsStalePromises),
    correct_and_broken_code=(Proposer.on_promise, CountsStalePromises.on_promise),
)
