"""The invariants of one replica. The simulator asserts them after every step."""

from collections.abc import Iterable, Iterator

from paxos.multi_protocol.effects import Effect, Send, Timer
from paxos.multi_protocol.flow_control.peer_progress import PeerProgress, State
from paxos.multi_protocol.messages import Snapshot, payload_bytes
from paxos.multi_protocol.replica import Replica


def broken_invariants(replica: Replica, step_effects: Iterable[Effect] = ()) -> list[str]:
    """Return the invariants that do not hold after a step that returned these effects.

    The log checker checks the rules that span nodes.
    """
    broken = [invariant for invariant, holds in _invariants(replica) if not holds]
    messages = [effect.message for effect in step_effects if type(effect) is Send]
    sizes = [payload_bytes(message) for message in messages if type(message) is not Snapshot]
    if max(sizes, default=0) > replica.context.limits.message_bytes:
        broken.append("no message is so large that its receiver would refuse it")
    return broken


def _invariants(replica: Replica) -> Iterator[tuple[str, bool]]:
    acceptor = replica.acceptor
    learner = replica.learner
    leader = replica.leader
    elector = replica.elector
    clients = replica.clients
    applied = replica.learner.applied
    limits = replica.context.limits
    yield (
        "no accepted ballot is higher than the promised ballot",
        all(proposal.ballot <= acceptor.promised for proposal in acceptor.accepted.values()),
    )
    yield (
        "the acceptor holds only unapplied slots of the current epoch",
        all(slot > applied and learner.is_in_epoch(slot) for slot in acceptor.accepted),
    )
    yield (
        "the highest ballot that the node knows of is at least the ballot that it promised",
        acceptor.promised <= elector.highest,
    )
    yield (
        "a node is a candidate or the leader only while it votes and knows of no higher ballot",
        leader.ballot is None or (leader.ballot == elector.highest and learner.votes),
    )
    yield (
        "a candidate has not applied the first slot of its Prepare",
        leader.election is None or leader.election.first == applied + 1,
    )
    yield (
        "a leader's open slots directly follow its last applied slot",
        not leader.leads
        or (
            leader.next_slot > applied
            and list(leader.open) == list(range(applied + 1, leader.next_slot))
        ),
    )
    yield "a leader's open slots are in its epoch", all(map(learner.is_in_epoch, leader.open))
    yield "the leader's queue is within its limit", len(leader.queue) <= limits.queued_command_count
    yield "only a leader proposes", leader.leads or not (leader.open or leader.backlog)
    yield (
        "the leader applies the next slot as soon as that slot's value is chosen",
        leader.chosen_value(applied + 1) is None,
    )
    yield (
        "the log has every slot since the snapshot",
        all(slot in learner.log for slot in range(learner.snapshot.slot + 1, applied + 1)),
    )
    yield (
        "the store is in the epoch of the last applied slot",
        learner.store.configuration.epoch == learner.epoch,
    )
    yield (
        "the store is within its size limit",
        0 <= learner.store.byte_count <= limits.store_bytes,
    )
    yield (
        "the lease timer runs while a lease exists",
        Timer.LEASE in replica.context.timers or not learner.store.leases,
    )
    yield (
        "the election timer runs while a client waits or an election is open",
        Timer.ELECTION in replica.context.timers
        or not (clients.waiting or replica.admission.held_back or leader.election),
    )
    for progress in replica.outbox.peers.values():
        yield from _flow_control_invariants(progress)


def _flow_control_invariants(progress: PeerProgress) -> Iterator[tuple[str, bool]]:
    link = progress.link
    state = progress.state
    yield (
        "no bytes are confirmed or pinged before they are sent",
        link.confirmed_offset <= link.sent_offset and link.pinged_offset <= link.sent_offset,
    )
    yield (
        "once a peer has confirmed everything that was sent, nothing counts as in flight",
        all(link.confirmed_offset < end <= link.sent_offset for end in link.end_offsets.values()),
    )
    yield "each step starts with no repeated bytes", link.repeated_bytes == 0
    yield (
        "outside a transfer, a last sent slot is remembered exactly while the link drains",
        state is State.TRANSFER or (progress.sent_slot > 0) == (state is State.DRAIN),
    )
    yield (
        "a node stands by only with an offer for a peer that has another source",
        state is not State.STAND_BY or (progress.has_other_source and progress.offered_bytes > 0),
    )
