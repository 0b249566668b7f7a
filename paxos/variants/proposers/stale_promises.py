"""The broken variant ``stale-promises``."""

from dataclasses import replace

from paxos.protocol import Effect, NodeId, Promise, Proposer, Roles
from paxos.variants.variant import InMessages, Insight, Size, Variant


class CountsStalePromises(Proposer):
    """A proposer that does not check the ballot of a Promise."""

    __slots__ = ()

    def on_promise(self, source: NodeId, message: Promise) -> tuple[Proposer, list[Effect]]:
        """Count a Promise for any ballot towards the current one."""
        return super().on_promise(source, replace(message, ballot=self.ballot))


VARIANT = Variant(
    name="stale-promises",
    change="A proposer counts Promises for an older ballot towards its current one.",
    breaks="R4",
    insight=Insight.QUORUMS,
    seen_in="MyPaxos #18",
    story=(
        "A delayed reply to the first Prepare completed the quorum for the second, and two values "
        "were chosen."
    ),
    exposed_by=Size(proposing=1, values=1, ballots=2),
    steps=6,
    seeds=20,
    in_messages=InMessages("R4", 5, 10),
    roles=Roles(proposer=CountsStalePromises),
    shown=(Proposer.on_promise, CountsStalePromises.on_promise),
)
