"""What must hold for one replica after every step. The simulator asserts it."""

from collections.abc import Iterator

from paxos._multi.effects import Timer
from paxos._multi.messages import epoch_of
from paxos._multi.replica import Replica
from paxos._multi.store import MAX_STORE_BYTES


def broken_invariants(replica: Replica) -> list[str]:
    """Return the invariants that do not hold. The log checker checks rules that span nodes."""
    return [invariant for invariant, holds in _invariants(replica) if not holds]


def _invariants(replica: Replica) -> Iterator[tuple[str, bool]]:
    acceptor, learner, leader = replica.acceptor, replica.learner, replica.leader
    clients, applied = replica.clients, replica.learner.applied
    yield (
        "no accepted ballot is above the promise",
        all(proposal.ballot <= acceptor.promised for proposal in acceptor.accepted.values()),
    )
    yield (
        "the acceptor holds only unapplied slots of the current epoch",
        all(slot > applied and epoch_of(slot) == epoch_of(applied) for slot in acceptor.accepted),
    )
    yield "the node has heard of its own promise", acceptor.promised <= clients.highest
    yield (
        "a node keeps a ballot only while it votes and knows no higher one",
        leader.ballot is None or (leader.ballot == clients.highest and clients.votes),
    )
    yield (
        "a candidate has not applied the first slot of its Prepare",
        leader.election is None or leader.election.first == applied + 1,
    )
    yield (
        "a leader's open slots directly follow its applied ones",
        not leader.leads
        or (
            leader.next_slot > applied
            and list(leader.open) == list(range(applied + 1, leader.next_slot))
        ),
    )
    yield "only a leader proposes", leader.leads or not (leader.open or leader.backlog)
    yield "a chosen next slot is applied at once", leader.chosen_value(applied + 1) is None
    yield (
        "the log has every slot since the snapshot",
        all(slot in learner.log for slot in range(learner.snapshot.slot + 1, applied + 1)),
    )
    yield "the store is in the epoch of its last slot", learner.store.epoch == epoch_of(applied)
    yield "the store is within its limit", 0 <= learner.store.byte_count <= MAX_STORE_BYTES
    yield (
        "the election timer runs while a client waits or an election is open",
        Timer.ELECTION in replica.context.timers or not (clients.waiting or leader.election),
    )
