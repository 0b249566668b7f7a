"""Flow control: the stage between the roles and the driver, which decides what may leave now.

A timeout cannot tell a lost message from one that still waits on a slow link. If a node repeated
large messages by the clock, the retransmissions would fill the link and cause further timeouts. The
roles send whatever Paxos needs, and this stage applies one rule to every message that carries
commands or a snapshot:

**It is not sent while too many bytes are in flight. Nor is it retransmitted while it is still in
flight, unless it is small.** A message is *in flight* until the peer confirms it (see ``link``).

The node then waits for the ``Pong`` of a ``Ping``, which shows that everything before that Ping has
arrived or is lost. No message is queued here: after the Pong, the stage looks up what the peer
still needs, and sends that. It also drops some repeated messages to a peer that does not seem to
receive them (see ``back_off``).

The stage withholds messages, which the network could also lose. It also sends chosen values before
a peer asks for them, within a limit of their own (see ``peer_progress``). Neither can affect safety.
"""

from dataclasses import dataclass, replace

from paxos.multi_protocol.clients import Clients
from paxos.multi_protocol.commands import encoded_bytes
from paxos.multi_protocol.context import Context
from paxos.multi_protocol.effects import (
    Effect,
    Input,
    LinkChanged,
    Received,
    Send,
    SetTimer,
    Timer,
    TimerFired,
)
from paxos.multi_protocol.election import Phase
from paxos.multi_protocol.flow_control.items import MessageKind, PromisePart
from paxos.multi_protocol.flow_control.link import Link, message_bytes
from paxos.multi_protocol.flow_control.peer_progress import PeerProgress
from paxos.multi_protocol.flow_control.poll import CatchUpPoll
from paxos.multi_protocol.flow_control.source import CatchUpSource
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.messages import (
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


@dataclass(slots=True)
class Traffic:
    """The data that has moved during one election timeout.

    Attributes:
        moved_bytes: the bytes that have arrived here, or that a peer has confirmed.
        has_long_report: whether a Promise in parts, to or from this node, has advanced. Sending the
            last part of a Promise clears it.
    """

    moved_bytes: int = 0
    has_long_report: bool = False


class Outbox:
    """Flow control for one replica. It sees each input before the roles, and their effects after.

    Attributes:
        peers: the state of flow control for each peer. Messages to the node itself always pass.
        poll: the peers that are ahead of this node.
        source: the choice of the peer from which this node catches up.
        kept_slot_count: how many values the last checkpoint kept only for peers that are behind.
        traffic: the data that has moved in the current election timeout.
    """

    def __init__(
        self, context: Context, learner: Learner, leader: Leader, clients: Clients
    ) -> None:
        self.context = context
        self.learner = learner
        self.leader = leader
        self.clients = clients
        self.peers = {peer: self._new_progress(Link(context.limits)) for peer in context.peers}
        self.poll = CatchUpPoll(context, learner)
        self.source = CatchUpSource(context, self.poll)
        self.kept_slot_count = 0
        self.traffic = Traffic()
        # The delay with which the resend timer was last set. That time has passed when it fires.
        self._resend_delay_ms = 0

    def add_peer(self, peer: NodeId) -> None:
        """Begin flow control for a peer that was not known at the start."""
        self.peers[peer] = self._new_progress(Link(self.context.limits))

    def remove_peer(self, peer: NodeId) -> None:
        """End flow control for a node that is no longer a peer."""
        self.source.on_link_down(peer)
        del self.peers[peer]

    def _new_progress(self, link: Link) -> PeerProgress:
        return PeerProgress(self.learner, link)

    def reset_traffic(self) -> None:
        """Forget the traffic so far, because another election timeout begins."""
        self.traffic = Traffic()

    def trim_log(self) -> None:
        """Discard old values before a checkpoint, except those that a lagging peer still needs.

        The values after the previous snapshot always stay, so a peer that is slightly behind needs
        no snapshot.
        """
        last = self.learner.snapshot.slot
        for progress in self.peers.values():
            progress.limit_kept_log()
            if progress.kept_after is not None:
                last = min(last, progress.kept_after)
        self.learner.discard_up_to(last)
        self.kept_slot_count = sum(slot <= self.learner.snapshot.slot for slot in self.learner.log)

    # --- before the roles -------------------------------------------------------------

    def on_input(self, step_input: Input) -> list[Effect]:
        """Record what an input shows about the peers, and handle a Ping or a Pong.

        Return the messages with which a Pong lets a transfer continue. They already count as in
        flight, so they must leave before the effects that ``take_effects`` returns.
        """
        match step_input:
            case Received(peer, message) if peer in self.peers:
                self.peers[peer].on_peer_heard(message)
                if type(message) is Pong:
                    return self._on_pong(peer, message)
                self._on_message(peer, message)
            case LinkChanged(peer, is_up=True):
                self.peers[peer] = self._new_progress(self.peers[peer].link.reconnected())
            case LinkChanged(peer):
                self.source.on_link_down(peer)
            case TimerFired(Timer.RESEND):
                for progress in self.peers.values():
                    progress.pass_time(self._resend_delay_ms)
                self.source.pass_time(self._resend_delay_ms)
                self.poll.on_resend_timer(self.peers, self.source.awaited_peer)
            case TimerFired(Timer.ELECTION):
                for progress in self.peers.values():
                    progress.link.allow_repeated_ping()
            case _:
                pass
        return []

    def _on_message(self, peer: NodeId, message: Message) -> None:
        match message:
            case Accepted(slot):
                self.traffic.moved_bytes += self.peers[peer].link.on_accepted(slot)
            case Have(applied):
                self.peers[peer].on_peer_applied(applied)
            case Ping(_, offset):
                source = self.source.on_ping(peer, message)
                self.context.send(peer, Pong(self.learner.applied, offset, source))
            case _:
                self.traffic.moved_bytes += payload_bytes(message)
                if type(message) is Promise and message.last is not None:
                    self.traffic.has_long_report = True

    def _on_pong(self, peer: NodeId, pong: Pong) -> list[Effect]:
        progress = self.peers[peer]
        confirmed_before = progress.link.confirmed_offset
        transferred = progress.on_pong(pong)
        self.traffic.moved_bytes += progress.link.confirmed_offset - confirmed_before
        self.poll.on_pong(peer, pong.slot)
        self.clients.on_round_trip(peer)
        self._send_withheld(peer, pong.slot)
        return [Send(peer, message) for message in transferred]

    def _send_withheld(self, peer: NodeId, peer_applied: int) -> None:
        """Send again what was withheld, if the peer still needs it.

        Catch-up goes first, so that Accepts cannot starve it. A Promise is left out, because the
        candidate repeats its Prepare. So is a command relayed for another node, which repeats it.
        """
        withheld = self.peers[peer].link.take_withheld()
        if MessageKind.CATCH_UP in withheld:
            self.learner.catch_up(peer, peer_applied)
        for accept in self.leader.unanswered_accepts(peer):
            if accept.slot in withheld:
                self.context.send(peer, accept)
        if withheld:
            waiting = self.clients.waiting.items()
            self.clients.forward([command for name, command in waiting if name in withheld], [peer])

    # --- after the roles --------------------------------------------------------------

    def take_effects(self, step_input: Input | None = None) -> list[Effect]:
        """Return the effects so far without the messages that must wait, and with the due Pings.

        ``step_input`` is the input that caused the effects, if there was one.
        """
        is_resend = type(step_input) is TimerFired and step_input.timer is Timer.RESEND
        leaving: list[Effect] = []
        addressed: set[NodeId] = set()
        backed_off: set[NodeId] = set()
        for effect in self.context.take_effects():
            if type(effect) is not Send or effect.to not in self.peers:
                leaving.append(effect)
                if type(effect) is SetTimer:
                    self._on_timer_set(effect)
                continue
            peer = effect.to
            # The back-off decides once per step, for all retransmissions to a peer.
            if is_resend and peer not in addressed and not self.peers[peer].try_resend():
                backed_off.add(peer)
            addressed.add(peer)
            if peer in backed_off:
                continue
            if message := self._allowed_part(peer, effect.message, step_input):
                leaving.append(effect if message is effect.message else Send(peer, message))
        for peer, progress in self.peers.items():
            if peer in addressed and progress.link.end_step():
                leaving.append(Send(peer, progress.ping()))
            is_catching_up = peer in self.poll.targets or peer == self.source.peer
            needs_clock = is_catching_up or progress.snapshot_back_off.delay_ms
            if needs_clock and Timer.RESEND not in self.context.timers:
                leaving.append(self._start_resend_timer())
        return leaving

    def _allowed_part(
        self, peer: NodeId, message: Message, step_input: Input | None
    ) -> Message | None:
        """Return as much of a message as may leave now, and count it as in flight."""
        progress = self.peers[peer]
        match message:
            case Accept():
                return message if self._try_accept(progress, message) else None
            case Forward():
                return self._allowed_commands(progress.link, message)
            case Promise():
                return message if self._try_promise(progress, message) else None
            case Entries():
                is_source = self._names_source(step_input, peer)
                return progress.allowed_entries(message, is_source=is_source)
            case Snapshot():
                is_source = self._names_source(step_input, peer)
                return message if progress.try_snapshot(message, is_source=is_source) else None
            case _:
                return message

    def _try_accept(self, progress: PeerProgress, accept: Accept) -> bool:
        if not progress.takes_accepts:
            progress.link.withhold(accept.slot)
            return False
        return progress.link.try_send(accept.slot, message_bytes(accept), withheld_as=accept.slot)

    def _try_promise(self, progress: PeerProgress, promise: Promise) -> bool:
        may_leave = progress.link.try_send(
            PromisePart(promise.slot), message_bytes(promise), withheld_as=MessageKind.PROMISE
        )
        # A candidate that hears nothing keeps asking for the first part.
        if progress.continues_promise(promise):
            self.traffic.has_long_report = promise.last is not None
        return may_leave

    def _allowed_commands(self, link: Link, forward: Forward) -> Forward | None:
        """Return a Forward without the commands that must wait, or ``None`` if all must."""
        allowed = tuple(
            command
            for command in forward.commands
            if link.try_send(command.name, encoded_bytes(command), withheld_as=command.name)
        )
        if len(allowed) == len(forward.commands):
            return forward
        return replace(forward, commands=allowed) if allowed else None

    def _names_source(self, step_input: Input | None, peer: NodeId) -> bool:
        """Return whether the input is a Pong in which this peer names this node as its source."""
        match step_input:
            case Received(sender, Pong(source=source)):
                return sender == peer and source == self.context.node_id
            case _:
                return False

    def _on_timer_set(self, effect: SetTimer) -> None:
        if effect.timer is Timer.ELECTION and self.clients.elector.phase is Phase.WAIT:
            # A new timeout begins. The same timer also measures the pre-vote at a timeout's end.
            self.reset_traffic()
        elif effect.timer is Timer.RESEND:
            self._resend_delay_ms = effect.least_ms

    def _start_resend_timer(self) -> SetTimer:
        """Start the timer even at a follower, because the core has no other clock for its delays."""
        interval_ms = self.context.settings.resend_interval_ms
        self.context.timers.add(Timer.RESEND)
        self._resend_delay_ms = interval_ms
        return SetTimer(Timer.RESEND, interval_ms, interval_ms)
