"""The transfer of the log to a peer that is far behind.

Such a peer can gain on the others only if its link stays busy and carries each value once. So the
sender does not wait to be asked for each ``Entries``, and sends the peer no Accepts meanwhile. A
``Ping`` follows each message, and its ``Pong`` makes room for more or shows that something was lost.
"""

from paxos._multi.learner import Learner
from paxos._multi.link import Link, message_bytes
from paxos._multi.messages import Entries, Ping


class Transfer:
    """One peer's position in this node's log.

    Attributes:
        is_active: whether the peer gets chosen values instead of Accepts.
        sent_slot: the last slot that the transfer has sent, or 0 once all of it has arrived.
        kept_after: the slot after which the log should be kept for the peer, if any. It outlasts
            the transfer, because the peer lags until its link has drained.
    """

    def __init__(self, learner: Learner, link: Link) -> None:
        self.learner = learner
        self.link = link
        self.is_active = False
        self.sent_slot = 0
        self.kept_after: int | None = None
        self._window_bytes = 0

    @property
    def is_peer_behind(self) -> bool:
        """Whether the peer has needed a transfer, and was behind at its last report."""
        return self.kept_after is not None and self.kept_after < self.learner.applied

    def start(self, kept_after: int, sent_slot: int) -> None:
        """Continue after a slot, once everything that is in flight is confirmed."""
        self.is_active, self.kept_after, self.sent_slot = True, kept_after, sent_slot
        self._window_bytes = 0

    def covers(self, slot: int) -> bool:
        """Return whether the transfer already answers a request for the values from this slot on."""
        return self.is_active or slot <= self.sent_slot

    def on_peer_applied(self, slot: int) -> None:
        """Release the values that the peer no longer needs."""
        if self.kept_after is not None:
            self.kept_after = max(self.kept_after, slot)
        if not self.is_active and slot >= self.sent_slot:
            self.sent_slot = 0

    def on_pong(self, peer_applied: int, confirmed_bytes: int) -> list[Entries | Ping]:
        """Return the messages for which there is room now, and count them as in flight."""
        link, window_bytes = self.link, self.link.limits.window_bytes
        if link.in_flight_bytes and not confirmed_bytes:
            return []
        is_on_its_way = "snapshot" in link.end_offsets or peer_applied + 1 in link.end_offsets
        if peer_applied < self.sent_slot and not is_on_its_way:
            # A message was lost, so the peer cannot use the later ones either.
            self.start(peer_applied, peer_applied)
        elif peer_applied >= self.sent_slot or self._window_bytes:
            # The window starts small and grows, because a transport may drop most of a burst.
            self._window_bytes = min(self._window_bytes + 2 * confirmed_bytes, 2 * window_bytes)
        if not self.is_active:
            return []
        self.sent_slot = max(self.sent_slot, peer_applied)
        messages = self._fill_window()
        if self.sent_slot >= self.learner.applied:
            # The Accepts need a window of their own. One that is withheld would leave a new gap.
            self.is_active = link.in_flight_bytes > window_bytes
        elif not link.in_flight_bytes:
            # The next value was discarded, so the peer needs a snapshot.
            self.is_active, self.sent_slot = False, 0
        return messages

    def _fill_window(self) -> list[Entries | Ping]:
        learner, link = self.learner, self.link
        messages: list[Entries | Ping] = []
        while self.sent_slot + 1 in learner.log and link.in_flight_bytes <= self._window_bytes:
            entries = learner.entries_after(self.sent_slot)
            self.sent_slot += len(entries.values)
            link.sent_offset += message_bytes(entries)
            link.on_entries_sent(entries)
            link.pinged_offset = link.sent_offset
            messages += entries, Ping(learner.applied, link.sent_offset)
        return messages
