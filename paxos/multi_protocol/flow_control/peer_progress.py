"""How far one peer is, and whether this node sends it Accepts or values that are already chosen.

The model is ``tracker.Progress`` in etcd's raft library, with ``Link`` in place of ``Inflights``.

A peer that is far behind can gain on the others only if its link stays busy and carries each value
once. So it gets a *transfer*: the sender does not wait to be asked for each ``Entries``, and sends
the peer no Accepts meanwhile. A ``Ping`` follows each message, and its ``Pong`` makes room for more
or shows that something was lost.

Several nodes could send the peer the same values. So a node first makes an *offer* in a Ping, and
begins a large catch-up only if the Pong names it as the peer's *source* (see ``source``). That Pong
also shows how far the peer really is, which a delayed Accept, Prepare or Forward does not.

The states change as follows. A new connection starts in ``REPLICATE``. A *window* is
``limits.window_bytes``. The rows with a star are checked at each Pong, except one that is outdated,
or that confirms nothing new while bytes are in flight.

=========================  =============  =======================================================
From                       To             When
=========================  =============  =======================================================
``REPLICATE``, ``DRAIN``   ``TRANSFER``   A large catch-up begins with a snapshot, or with an
                                          ``Entries`` that says that more values follow.
``TRANSFER``               ``DRAIN``      All applied values are sent, and at most one window is
                                          in flight. (*)
``TRANSFER``, ``DRAIN``    ``TRANSFER``   A message was lost. The transfer resumes there. (*)
``TRANSFER``               ``REPLICATE``  The next value was discarded, and nothing is in
                                          flight. (*)
``DRAIN``                  ``REPLICATE``  A Pong or a Have shows that the peer has applied the
                                          last value of the transfer.
any                        ``REPLICATE``  A Pong names another source.
``REPLICATE``              ``STAND_BY``   This node makes an offer, and the last Pong named
                                          another source.
``STAND_BY``               ``REPLICATE``  Any Pong arrives. The offer is renewed if necessary.
=========================  =============  =======================================================
"""

from dataclasses import replace
from enum import Enum, auto
from typing import Final

from paxos.multi_protocol.flow_control.back_off import ResendBackOff, SnapshotBackOff
from paxos.multi_protocol.flow_control.items import MessageKind
from paxos.multi_protocol.flow_control.link import Link, message_bytes
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.messages import Entries, Message, Ping, Pong, Promise, Snapshot
from paxos.protocol import Ballot, NodeId

_LARGE_CATCH_UP_BYTES: Final = 4096
"""A peer that lacks at most this much simply gets a reply to each request, without an offer.

It is at least ``limits.small_bytes``, so a large message is never retransmitted while in flight.
"""


class State(Enum):
    """The kind of messages that this node sends to a peer."""

    REPLICATE = auto()
    """The usual state: Accepts, and a reply to each request for missing values."""
    TRANSFER = auto()
    """Chosen values, as fast as the link takes them, and no Accepts."""
    DRAIN = auto()
    """Accepts again, but the peer has yet to report the last value of the transfer."""
    STAND_BY = auto()
    """No Accepts and no large catch-up, because the peer is catching up from another node."""


class PeerProgress:
    """This node's view of one peer. Only the ``_become`` methods change ``state``.

    Attributes:
        sent_slot: the slot up to which the peer needs nothing more from the transfer, unless a
            message is lost. It is 0 in ``REPLICATE`` and ``STAND_BY``, and above 0 in ``DRAIN``.
        transfer_window_bytes: the transfer sends another message while at most this much is in
            flight. It is 0 whenever a transfer starts or resumes, and at most two windows.
        offered_bytes: the size of the last message of a large catch-up that was offered or sent.
            Each Ping carries it. It is above 0 in ``STAND_BY``. A Pong sets it to 0, unless the
            state is ``TRANSFER`` and the Pong names no other source.
        has_other_source: whether the last Pong named another node as the source. It is true in
            ``STAND_BY``.
        kept_after: the slot after which the log should be kept for the peer, or ``None``. It
            outlasts the transfer, because the peer lags until its link has drained.
    """

    def __init__(self, learner: Learner, link: Link) -> None:
        self.learner = learner
        self.link = link
        self.resend_back_off = ResendBackOff()
        self.snapshot_back_off = SnapshotBackOff()
        self.state = State.REPLICATE
        self.sent_slot = 0
        self.transfer_window_bytes = 0
        self.offered_bytes = 0
        self.has_other_source = False
        self.kept_after: int | None = None
        # The ballot and the first slot of the furthest part of a Promise for the peer. It only grows.
        self._furthest_promise = Ballot.ZERO, 0

    @property
    def takes_accepts(self) -> bool:
        """Whether Accepts may be sent to the peer."""
        return self.state is State.REPLICATE or self.state is State.DRAIN

    def ping(self) -> Ping:
        """Return a Ping whose offset covers everything sent so far, with the current offer."""
        return Ping(self.learner.applied, self.link.sent_offset, self.offered_bytes)

    # --- transitions ------------------------------------------------------------------

    def _become_replicate(self) -> None:
        self.state = State.REPLICATE
        self.sent_slot = 0

    def _become_transfer(self, *, kept_after: int, sent_slot: int) -> None:
        self.state = State.TRANSFER
        self.sent_slot = sent_slot
        self.kept_after = kept_after
        self.transfer_window_bytes = 0

    def _become_drain(self) -> None:
        self.state = State.DRAIN

    def _become_stand_by(self) -> None:
        self.state = State.STAND_BY

    # --- messages from the peer -------------------------------------------------------

    def on_peer_heard(self, message: Message) -> None:
        """Record that the peer is not silent."""
        self.resend_back_off.on_peer_heard()
        # If each Pong could repeat a Ping, their number would never fall on a busy link.
        if type(message) is not Pong:
            self.link.allow_repeated_ping()

    def on_peer_applied(self, slot: int) -> None:
        """Record the last applied slot that the peer reports."""
        self.snapshot_back_off.on_peer_applied(slot)
        if self.kept_after is not None:
            self.kept_after = max(self.kept_after, slot)
        if self.state is State.DRAIN and slot >= self.sent_slot:
            self._become_replicate()

    def on_pong(self, pong: Pong) -> list[Entries | Ping]:
        """Handle a Pong. Return the transfer's next messages, which already count as in flight."""
        link = self.link
        self.on_peer_applied(pong.slot)
        self._on_source_named(pong.source)
        confirmed_bytes = link.confirm(pong.offset)
        is_outdated = pong.offset != link.confirmed_offset
        is_repeated = confirmed_bytes == 0 and link.in_flight_bytes > 0
        if is_outdated or is_repeated or self.state is State.REPLICATE:
            return []
        self._adjust_transfer(pong.slot, confirmed_bytes)
        return self._continue_transfer(pong.slot) if self.state is State.TRANSFER else []

    def _on_source_named(self, source: NodeId | None) -> None:
        """Handle a Pong's answer to the offer, and stop a transfer if the peer has another source."""
        self.has_other_source = source not in (None, self.learner.context.node_id)
        if self.has_other_source and self.state is State.TRANSFER:
            self.link.withhold(MessageKind.CATCH_UP)
        if self.has_other_source or self.state is State.STAND_BY:
            self._become_replicate()
        if self.state is not State.TRANSFER:
            # The outbox now retries the withheld message, which renews the offer if necessary.
            self.offered_bytes = 0

    def _adjust_transfer(self, peer_applied: int, confirmed_bytes: int) -> None:
        """Go back after a loss. Otherwise enlarge the window, once the first message has arrived."""
        link = self.link
        has_all = peer_applied >= self.sent_slot
        is_snapshot_in_flight = link.is_in_flight(MessageKind.SNAPSHOT)
        is_next_in_flight = is_snapshot_in_flight or link.is_in_flight(peer_applied + 1)
        has_first_message_arrived = has_all or self.transfer_window_bytes > 0
        if not has_all and not is_next_in_flight:
            # A message was lost, so the peer cannot use the later ones either.
            self._become_transfer(kept_after=peer_applied, sent_slot=peer_applied)
        elif has_first_message_arrived:
            # The window starts small and grows, because a transport may drop most of a burst.
            grown_bytes = self.transfer_window_bytes + 2 * confirmed_bytes
            self.transfer_window_bytes = min(grown_bytes, 2 * link.limits.window_bytes)

    def _continue_transfer(self, peer_applied: int) -> list[Entries | Ping]:
        """Return the messages for which there is room, and end the transfer if none are left."""
        learner = self.learner
        link = self.link
        messages: list[Entries | Ping] = []
        self.sent_slot = max(self.sent_slot, peer_applied)
        while (
            self.sent_slot + 1 in learner.log and link.in_flight_bytes <= self.transfer_window_bytes
        ):
            entries = learner.entries_after(self.sent_slot)
            self.sent_slot += len(entries.values)
            self.offered_bytes = message_bytes(entries)
            link.on_entries_sent_with_ping(entries, self.offered_bytes)
            messages += entries, self.ping()
        if self.sent_slot >= learner.applied:
            # The Accepts need a window of their own. One that is withheld would leave a new gap.
            if link.in_flight_bytes <= link.limits.window_bytes:
                self._become_drain()
        elif not link.in_flight_bytes:
            # The next value was discarded, so the peer needs a snapshot.
            self._become_replicate()
        return messages

    # --- messages that the roles have for the peer ------------------------------------

    def allowed_entries(self, entries: Entries, *, is_source: bool) -> Entries | None:
        """Return as many of the values as may leave now, and count them as in flight.

        ``is_source`` says whether the current step handles a Pong that names this node as the
        peer's source. An earlier Pong does not count, because the peer may have advanced since.
        """
        link = self.link
        first = entries.slot
        if self.state is State.TRANSFER or first <= self.sent_slot:
            # Only a Ping leaves. Its Pong shows whether a part of the transfer was lost.
            link.request_ping()
            return None
        is_large = message_bytes(entries) > _LARGE_CATCH_UP_BYTES
        if is_large and not link.is_in_flight(first):
            entries = self._gap_only(entries)
            if self._needs_offer(entries, is_source=is_source):
                self._offer(message_bytes(entries))
                return None
        size_bytes = message_bytes(entries)
        if not link.try_send(first, size_bytes, withheld_as=MessageKind.CATCH_UP):
            return None
        link.on_entries_sent(entries)
        if is_large and entries.more:
            self._become_transfer(kept_after=first - 1, sent_slot=first + len(entries.values) - 1)
        if is_large and is_source:
            self._on_offered_message_sent(size_bytes)
        return entries

    def _gap_only(self, entries: Entries) -> Entries:
        """Return the values before the first slot that is in flight already."""
        for count in range(1, len(entries.values)):
            if self.link.is_in_flight(entries.slot + count):
                return replace(entries, values=entries.values[:count], more=False)
        return entries

    def _needs_offer(self, _entries: Entries, *, is_source: bool) -> bool:
        """Return whether large values must be offered first.

        The simulator overrides this in ``old_elections/v0_8.py``, to replay the recipes of that release.
        """
        return not is_source

    def try_snapshot(self, snapshot: Snapshot, *, is_source: bool) -> bool:
        """Return whether a snapshot may leave now. If so, count it as in flight."""
        link = self.link
        size_bytes = message_bytes(snapshot)
        is_large = size_bytes + self.learner.bytes_since_checkpoint > _LARGE_CATCH_UP_BYTES
        if self.state is State.TRANSFER:
            link.withhold(MessageKind.CATCH_UP)
            return False
        if is_large and not is_source:
            self._offer(size_bytes)
            return False
        if self.snapshot_back_off.delay_ms:
            return False  # The snapshot is dropped. The peer keeps asking, as after any loss.
        if not link.try_send(MessageKind.SNAPSHOT, size_bytes, withheld_as=MessageKind.CATCH_UP):
            return False
        if size_bytes > link.limits.small_bytes:
            interval_ms = self.learner.context.settings.resend_interval_ms
            self.snapshot_back_off.on_snapshot_sent(snapshot.slot, interval_ms)
        if is_large:
            self._become_transfer(kept_after=snapshot.slot, sent_slot=snapshot.slot)
            self._on_offered_message_sent(size_bytes)
        return True

    def _offer(self, size_bytes: int) -> None:
        """Withhold a large message, and offer it in the next Ping."""
        self.link.withhold(MessageKind.CATCH_UP)
        if self.has_other_source:
            self._become_stand_by()
        elif not self.offered_bytes:
            # The last Ping had no offer, so this one is not a mere repetition.
            self.link.allow_repeated_ping()
        self.offered_bytes = size_bytes
        if self.kept_after is None:
            # This node can then take over from another source without a further snapshot.
            self.kept_after = min(self.learner.log, default=self.learner.applied + 1) - 1

    def _on_offered_message_sent(self, size_bytes: int) -> None:
        """Follow the offered message with a Ping, whose Pong shows whether it has arrived."""
        self.link.request_ping()
        self.offered_bytes = size_bytes

    def continues_promise(self, promise: Promise) -> bool:
        """Note a Promise for the peer. Return whether it is a new part, and not its ballot's first."""
        ballot, slot = self._furthest_promise
        self._furthest_promise = max(self._furthest_promise, (promise.ballot, promise.slot))
        return promise.ballot == ballot and promise.slot > slot

    # --- timers and checkpoints -------------------------------------------------------

    def pass_time(self, elapsed_ms: int) -> None:
        """Count the time that the resend timer has run."""
        self.resend_back_off.pass_time(elapsed_ms)
        self.snapshot_back_off.pass_time(elapsed_ms)

    def try_resend(self) -> bool:
        """Return whether the messages of a resend timeout may go to the peer. If so, count that."""
        if not self.resend_back_off.try_resend(self.learner.context.settings.resend_interval_ms):
            return False
        self.link.allow_repeated_ping()
        return True

    def limit_kept_log(self) -> None:
        """Stop keeping the log for the peer if that has become too large."""
        if self.kept_after is not None and not self.learner.may_keep(self.kept_after):
            self.kept_after = None
