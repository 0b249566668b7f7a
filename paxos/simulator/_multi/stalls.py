"""Messages that a fuzz plan keeps in the network, across elections and restarts."""

from dataclasses import dataclass, field
from typing import NamedTuple

from paxos._multi.messages import Accept, Commit, Entries, Nack, Prepare, Snapshot
from paxos.protocol import NodeId
from paxos.simulator._multi.moves import Stall
from paxos.simulator._multi.node import MultiNode, Packet
from paxos.simulator._multi.world import MultiWorld


class _Stalled(NamedTuple):
    receiver: MultiNode
    packet: Packet
    message_id: str


@dataclass(slots=True)
class _ActiveStall:
    """A stall whose nodes have been selected. ``None`` matches any node or slot."""

    stall: Stall
    source: NodeId | None
    to: NodeId | None
    slot: int | None = None
    kept: list[_Stalled] = field(default_factory=list)

    def matches(self, receiver: MultiNode, packet: Packet) -> bool:
        stall = self.stall
        return (
            (not stall.kinds or packet.kind in stall.kinds)
            and self.source in (None, packet.source)
            and self.to in (None, receiver.node_id)
            and self.slot in (None, packet.instance)
            and (not stall.only_deposing or _deposes(receiver, packet))
        )


class Stalls:
    """The active stalls of a cluster. They see each message just before it is delivered.

    Attributes:
        late_count: the number of stalled messages that were delivered to a running node.
    """

    def __init__(self, world: MultiWorld) -> None:
        self._world = world
        self._active: dict[str, _ActiveStall] = {}
        self.late_count = 0
        world.intercept = self._intercept

    def begin(self, stall: Stall, source: NodeId | None, to: NodeId | None) -> None:
        """Activate a stall for the messages between these nodes."""
        self._active[stall.name] = _ActiveStall(stall, source, to)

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

    def end_all(self) -> None:
        """End every stall and deliver its messages."""
        for name in list(self._active):
            self.deliver(name, None)

    def _intercept(self, receiver: MultiNode, packet: Packet, message_id: str) -> bool:
        for active in self._active.values():
            stall = active.stall
            if not active.matches(receiver, packet):
                continue
            if stall.only_one_slot:
                active.slot = packet.instance
            if self._world.chance.percent(stall.percent):
                if not stall.drops:
                    active.kept.append(_Stalled(receiver, packet, message_id))
                # A failpoint that waits for this message must not wait for the stall to end.
                self._world.network.received(message_id)
                return True
        return False

    def _arrive(self, stalled: _Stalled) -> None:
        if not self._intercept(*stalled):
            self._hand_over(stalled)

    def _hand_over(self, stalled: _Stalled) -> None:
        self.late_count += stalled.receiver.up
        stalled.receiver.give(stalled.packet, stalled.message_id)


def _deposes(receiver: MultiNode, packet: Packet) -> bool:
    """Return whether a message would make a leader or candidate give up its ballot."""
    if receiver.replica is None or (own := receiver.replica.leader.ballot) is None:
        return False
    match packet.received.message:
        case Prepare(ballot=other) | Accept(ballot=other) | Commit(ballot=other):
            return other > own
        case Nack(promised=other):
            return other > own
        case Entries():
            return not receiver.replica.leader.leads
        case message:
            return isinstance(message, Snapshot)
