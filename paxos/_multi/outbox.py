"""Flow control: the stage between the roles and the driver, which decides what may leave now.

A timeout cannot tell a lost message from one that still waits on a slow link. If a node repeated
large messages by the clock, the copies would fill the link and cause further timeouts. The roles
send whatever Paxos needs, and this stage applies one rule to every message that carries commands or
a snapshot:

**It is not sent while an earlier copy is in flight, or while too many bytes are.**

A ``Ping`` leaves instead, and its ``Pong`` shows that the link has drained. No message is queued
here: the stage then looks up what the peer still needs, and sends that.

The stage only withholds messages, which the network could also lose, so it cannot affect safety.
"""

from typing import Final

from paxos._multi.clients import Clients
from paxos._multi.commands import encoded_bytes
from paxos._multi.context import Context
from paxos._multi.effects import (
    Effect,
    Input,
    LinkChanged,
    Received,
    Send,
    SetTimer,
    Timer,
    TimerFired,
)
from paxos._multi.leader import Leader
from paxos._multi.learner import Learner
from paxos._multi.link import Link
from paxos._multi.messages import (
    Accept,
    Accepted,
    Entries,
    Forward,
    Have,
    Message,
    Ping,
    Pong,
    Promise,
    Snapshot,
    payload_bytes,
)
from paxos.protocol import NodeId

_HEADER_BYTES: Final = 100
"""The estimated size of a message without its commands."""
_CATCH_UP: Final = "catch-up"
"""Stands for any withheld ``Entries`` or ``Snapshot``."""


class Outbox:
    """The edge of one replica. It sees each input before the roles, and their effects afterwards.

    Attributes:
        links: the accounts for each peer. Messages to the node itself always pass.
        moved_bytes: the bytes that have arrived here or were confirmed in this election timeout.
    """

    def __init__(
        self, context: Context, learner: Learner, leader: Leader, clients: Clients
    ) -> None:
        self.context = context
        self.learner = learner
        self.leader = leader
        self.clients = clients
        self.links = {peer: Link(context.limits) for peer in context.peers}
        self.moved_bytes = 0
        self._resend_delay_ms = 0
        self._is_resending = False

    # --- before the roles -------------------------------------------------------------

    def on_input(self, given: Input) -> None:
        """Record what an input shows about the links, and handle a Ping or a Pong."""
        self._is_resending = False
        match given:
            case Received(source, message) if source in self.links:
                self._on_message(source, self.links[source], message)
            case LinkChanged(peer, is_up=True):
                # Nothing is in flight on a new connection.
                offset = self.links[peer].sent_offset
                self.links[peer] = Link(self.context.limits, offset, offset, offset)
            case TimerFired(Timer.RESEND):
                self._is_resending = True
                for link in self.links.values():
                    link.pass_time(self._resend_delay_ms)
            case TimerFired(Timer.ELECTION):
                for link in self.links.values():
                    link.may_repeat_ping = True  # The last one may be lost.
            case _:
                pass

    def _on_message(self, peer: NodeId, link: Link, message: Message) -> None:
        link.resend_count = 0
        # If each Pong could repeat a Ping, their number would never fall on a busy link.
        link.may_repeat_ping |= type(message) is not Pong
        match message:
            case Accepted(slot):
                # It confirms the bytes up to its Accept, as a Pong would.
                link.withheld.pop(slot, None)
                if slot in link.end_offsets:
                    self.moved_bytes += link.confirm(link.end_offsets[slot])
            case Have(applied):
                link.on_peer_applied(applied)
            case Ping(_, offset):
                self.context.send(peer, Pong(self.learner.applied, offset))
            case Pong(applied, offset):
                link.on_peer_applied(applied)
                self.moved_bytes += link.confirm(offset)
                self.clients.on_round_trip(peer)
                self._send_withheld(peer, link, applied)
            case _:
                self.moved_bytes += payload_bytes(message)

    def _send_withheld(self, peer: NodeId, link: Link, peer_applied: int) -> None:
        """Send again what was withheld, if the peer still needs it.

        Catch-up goes first, so that Accepts cannot starve it. A Promise or a relayed command is
        left out, because the candidate or the command's own node repeats its request.
        """
        withheld, link.withheld = link.withheld, {}
        if _CATCH_UP in withheld:
            self.learner.catch_up(peer, peer_applied)
        for accept in self.leader.unanswered_accepts(peer):
            if accept.slot in withheld:
                self.context.send(peer, accept)
        if withheld:
            waiting = self.clients.waiting.items()
            self.clients.forward([one for name, one in waiting if name in withheld], [peer])

    # --- after the roles --------------------------------------------------------------

    def take_effects(self) -> list[Effect]:
        """Return the step's effects without the messages that must wait, and with the due Pings."""
        context, interval_ms = self.context, self.context.settings.resend_interval_ms
        passed: list[Effect] = []
        may_send: dict[NodeId, bool] = {}
        for effect in context.effects:
            if type(effect) is not Send or (link := self.links.get(effect.to)) is None:
                passed.append(effect)
                if type(effect) is SetTimer:
                    self._on_timer_set(effect)
                continue
            peer = effect.to
            if peer not in may_send:
                may_send[peer] = not self._is_resending or link.try_resend(interval_ms)
            if may_send[peer] and (message := self._allowed_part(link, effect.message)):
                passed.append(effect if message is effect.message else Send(peer, message))
        context.effects = passed
        for peer, link in self.links.items():
            if peer in may_send and link.end_step():
                context.send(peer, Ping(self.learner.applied, link.sent_offset))
            if link.snapshot_delay_ms and Timer.RESEND not in context.timers:
                # The core has no clock, so this timer measures the delay, even at a follower.
                context.set_timer(Timer.RESEND, interval_ms, interval_ms)
                self._resend_delay_ms = interval_ms
        context.effects = []
        return passed

    def _on_timer_set(self, effect: SetTimer) -> None:
        if effect.timer is Timer.ELECTION:
            self.moved_bytes = 0
        elif effect.timer is Timer.RESEND:
            self._resend_delay_ms = effect.least_ms

    def _allowed_part(self, link: Link, message: Message) -> Message | None:
        """Return as much of a message as may leave now, and count it as in flight."""
        match message:
            case Accept(slot):
                passes = link.try_send(slot, _size_bytes(message), withheld_as=slot)
            case Forward(slot, commands, relayed):
                allowed = tuple(
                    one
                    for one in commands
                    if link.try_send(one.name, encoded_bytes(one), withheld_as=one.name)
                )
                if len(allowed) < len(commands):
                    return Forward(slot, allowed, relayed) if allowed else None
                passes = True
            case Promise(slot):
                item = "promise", slot
                passes = link.try_send(item, _size_bytes(message), withheld_as="promise")
            case Entries(first, values):
                if passes := link.try_send(first, _size_bytes(message), withheld_as=_CATCH_UP):
                    slots = range(first, first + len(values))
                    link.end_offsets |= dict.fromkeys(slots, link.sent_offset)
            case Snapshot():
                passes = self._try_snapshot(link, message)
            case _:
                passes = True
        return message if passes else None

    def _try_snapshot(self, link: Link, snapshot: Snapshot) -> bool:
        size_bytes = _size_bytes(snapshot)
        # During a delay the snapshot is dropped. The peer keeps asking, as after any loss.
        if link.snapshot_delay_ms or not link.try_send(
            "snapshot", size_bytes, withheld_as=_CATCH_UP
        ):
            return False
        if size_bytes > self.context.limits.small_bytes:
            link.on_snapshot_sent(snapshot.slot, self.context.settings.resend_interval_ms)
        return True


def _size_bytes(message: Message) -> int:
    return _HEADER_BYTES + payload_bytes(message)
