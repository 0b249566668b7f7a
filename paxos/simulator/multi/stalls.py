"""Messages that a fuzz plan keeps in the network, across elections and restarts.

A stall is a rule that intercepts matching messages, so that they can be delivered much later.
"""

from collections import Counter
from dataclasses import dataclass, field, replace
from typing import Final, NamedTuple

from paxos.multi_protocol.messages import Accept, Commit, Entries, Nack, Prepare, Route, Snapshot
from paxos.protocol import NodeId
from paxos.simulator.multi.moves import Stall
from paxos.simulator.multi.node import MultiNode, Packet
from paxos.simulator.multi.world import MultiWorld

_OVERTAKING_AGE_NS: Final = 25_000_000
"""A younger message has probably not outlived its ballot yet, so it stays in the network."""


class _Stalled(NamedTuple):
    receiver: MultiNode
    packet: Packet
    message_id: str
    incarnation: int
    since_ns: int


@dataclass(slots=True)
class _ActiveStall:
    """A stall whose nodes have been selected. ``None`` matches any node or slot."""

    stall: Stall
    source: NodeId | None
    to: NodeId | None
    side: frozenset[NodeId]
    slot: int | None = None
    is_suspended: bool = False
    kept: list[_Stalled] = field(default_factory=list)

    def matches(self, receiver: MultiNode, packet: Packet) -> bool:
        stall = self.stall
        return (
            not self.is_suspended
            and (not stall.kinds or packet.kind in stall.kinds)
            and self.source in (None, packet.source)
            and self.to in (None, receiver.node_id)
            and (not self.side or (packet.source in self.side) != (receiver.node_id in self.side))
            and self.slot in (None, packet.instance)
            and (not stall.only_own or packet.source == receiver.node_id)
            and (not stall.only_deposing or _deposes(receiver, packet))
        )


class Stalls:
    """The active stalls of a cluster. They see each message just before it is delivered.

    Attributes:
        counts: how many stalled messages were delivered to a running node, by their names in
            ``coverage``.
    """

    def __init__(self, world: MultiWorld) -> None:
        self._world = world
        self._active: dict[str, _ActiveStall] = {}
        self.counts: Counter[str] = Counter()

    def begin(
        self, stall: Stall, source: NodeId | None, to: NodeId | None, side: frozenset[NodeId]
    ) -> None:
        """Activate a stall for the messages between these nodes."""
        self._active[stall.name] = _ActiveStall(stall, source, to, side)

    def suspend(self, name: str, overtaking_percent: int) -> bool:
        """Let new messages pass a stall, and return whether the stall exists."""
        if active := self._active.get(name):
            active.is_suspended = True
            active.stall = replace(active.stall, overtaking_percent=overtaking_percent)
        return active is not None

    def deliver(self, name: str, pick: int | None) -> bool:
        """Deliver one stalled message. If ``pick`` is ``None``, deliver all and end the stall.

        Returns:
            Whether a message was delivered or the stall was ended.
        """
        if name not in self._active:
            return False
        kept = self._active[name].kept
        if pick is None:
            del self._active[name]
            for stalled in kept:
                self._world.after(self._world.latency_ns(), self._arrive, stalled)
        elif kept:
            self._hand_over(kept.pop(pick % len(kept)))
        else:
            return False
        return True

    def end_all(self, *, drops: bool = False) -> None:
        """End every stall. Deliver the kept messages, unless ``drops`` is set or they are copies."""
        for name, active in list(self._active.items()):
            if drops or active.stall.copies:
                active.kept.clear()
            self.deliver(name, None)

    def intercept(self, receiver: MultiNode, packet: Packet, message_id: str) -> bool:
        """Take a message that is about to arrive, and return whether it is kept or lost."""
        world = self._world
        for active in self._active.values():
            stall = active.stall
            if stall.overtaking_percent and world.rng.percent(stall.overtaking_percent):
                self._deliver_similar(active.kept, receiver, packet)
            if not active.matches(receiver, packet):
                continue
            if stall.only_one_slot:
                active.slot = packet.instance
            if not world.rng.percent(stall.percent):
                continue
            if not stall.drops:
                kept = _Stalled(receiver, packet, message_id, receiver.incarnation, world.now_ns)
                active.kept.append(kept)
            if not stall.copies:
                # A failpoint that waits for this message must not wait for the stall to end.
                world.network.received(message_id)
                return True
        return False

    def _deliver_similar(self, kept: list[_Stalled], receiver: MultiNode, new: Packet) -> None:
        """Deliver an old message of the new one's kind, for the same slot if there is one."""
        until_ns = self._world.now_ns - _OVERTAKING_AGE_NS
        similar = [
            s
            for s in kept
            if s.receiver is receiver and s.packet.kind == new.kind and s.since_ns < until_ns
        ]
        if similar:
            same_slot = [s for s in similar if s.packet.instance == new.instance]
            kept.remove(old := self._world.rng.among(same_slot or similar))
            self._hand_over(old)

    def _arrive(self, stalled: _Stalled) -> None:
        if not self.intercept(stalled.receiver, stalled.packet, stalled.message_id):
            self._hand_over(stalled)

    def _hand_over(self, stalled: _Stalled) -> None:
        receiver = stalled.receiver
        packet = stalled.packet
        counts = self.counts
        if receiver.replica is not None:
            epoch_count = receiver.replica.learner.epoch - self._world.limits.epoch_of(
                packet.instance
            )
            counts["late_messages"] += 1
            counts["late_own_messages"] += packet.source == receiver.node_id
            counts["messages_across_restarts"] += stalled.incarnation != receiver.incarnation
            counts["messages_across_epochs"] += epoch_count > 1
        receiver.enqueue(packet, stalled.message_id)


def _deposes(receiver: MultiNode, packet: Packet) -> bool:
    """Return whether a message would make a leader or candidate give up its ballot."""
    if receiver.replica is None or (current_ballot := receiver.replica.leader.ballot) is None:
        return False
    match packet.received.message:
        case Prepare(ballot=other) | Accept(ballot=other) | Commit(ballot=other):
            return other > current_ballot
        case Nack(promised=other) | Route(ballot=other):
            return other > current_ballot
        case Entries():
            return not receiver.replica.leader.leads
        case message:
            return isinstance(message, Snapshot)
