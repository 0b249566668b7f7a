"""One peer's flow control counters: the bytes in flight, what must wait, and when to send a Ping.

The *outbox* (``outbox``) decides which of a node's messages leave, and keeps one ``Link`` for each
peer. A *step* is the handling of one input, such as a message or a timer. A *window* is
``limits.window_bytes``, and the link is *full* while two windows or more are in flight.

A node counts the bytes that it sends to a peer. A ``Ping`` carries that count, its *offset*, and
the peer's ``Pong`` confirms it: on a link that keeps the order, everything before the Ping has
arrived or is lost. A network that reorders messages merely causes some needless retransmissions.

An *item* names what a message carries (see ``items``). The link remembers two kinds of item, and an
item can be of both kinds at once:

- *in flight*: it was sent, and its first transmission is not confirmed yet. ``try_send`` allows a
  retransmission only if it is small.
- *withheld*: it could not be sent. After the next Pong, the outbox decides whether to try again.

An item that is not in flight may be sent unless the link is full.
"""

from dataclasses import dataclass, field
from typing import Final

from paxos.multi_protocol.flow_control.items import Item
from paxos.multi_protocol.limits import Limits
from paxos.multi_protocol.messages import Entries, Message, payload_bytes

_HEADER_BYTES: Final = 100
"""The estimated size of a message without its commands."""


def message_bytes(message: Message) -> int:
    """Return the size with which a message counts as in flight."""
    return _HEADER_BYTES + payload_bytes(message)


@dataclass(slots=True)
class Link:
    """The traffic to one peer. Other classes read these fields, and only this class changes them.

    Attributes:
        sent_offset: the estimated size of all items sent since this node started. It never falls.
        confirmed_offset: the bytes up to here have arrived or are lost. It never falls, and is at
            most ``sent_offset``.
        pinged_offset: the ``sent_offset`` at the last Ping that followed items, or at the start of
            the connection.
        end_offsets: the offset at which each item in flight ends. Each is above
            ``confirmed_offset`` and at most ``sent_offset``, so the table is empty once the peer
            has confirmed everything.
        withheld: the withheld items, oldest first. There are at most as many as a leader queues.
        repeated_bytes: the size of the retransmissions that the current step has sent. It is at
            most ``limits.small_bytes``, and 0 between steps.
        wants_ping: whether a Ping was requested since ``end_step`` last ran.
        may_repeat_ping: whether a Ping may leave although no bytes were sent since the last one.
            ``end_step`` uses this up with each Ping, which bounds the Pings to a silent peer.
    """

    limits: Limits
    sent_offset: int = 0
    confirmed_offset: int = 0
    pinged_offset: int = 0
    end_offsets: dict[Item, int] = field(default_factory=dict)
    withheld: dict[Item, None] = field(default_factory=dict)
    repeated_bytes: int = 0
    wants_ping: bool = False
    may_repeat_ping: bool = False

    def reconnected(self) -> Link:
        """Return the link of a new connection, on which nothing is in flight or withheld.

        The offsets continue, so that a late Pong from the old connection confirms nothing.
        """
        offset = self.sent_offset
        return Link(self.limits, sent_offset=offset, confirmed_offset=offset, pinged_offset=offset)

    @property
    def in_flight_bytes(self) -> int:
        """The bytes that were sent and are not confirmed yet."""
        return self.sent_offset - self.confirmed_offset

    def is_in_flight(self, item: Item) -> bool:
        """Return whether an item was sent, and its first transmission is not confirmed yet."""
        return item in self.end_offsets

    # --- sending ----------------------------------------------------------------------

    def try_send(self, item: Item, size_bytes: int, *, withheld_as: Item) -> bool:
        """Return whether an item may be sent now. Count it as in flight, or else as withheld.

        ``withheld_as`` is the item to remember if the message must wait. Several messages can share
        such an item, if the outbox would look up the same thing for each of them.
        """
        limits = self.limits
        is_resend = item in self.end_offsets
        # Twice the leader's window, so that only a peer that lags behind a majority reaches it.
        is_full = self.in_flight_bytes >= 2 * limits.window_bytes
        # A few small retransmissions cost about as little as a Ping, and save a round trip.
        if is_full or (is_resend and self.repeated_bytes + size_bytes > limits.small_bytes):
            self.withhold(withheld_as)
            return False
        self.withheld.pop(withheld_as, None)
        self.sent_offset += size_bytes
        if is_resend:
            self.repeated_bytes += size_bytes
        else:
            self.end_offsets[item] = self.sent_offset
        return True

    def on_entries_sent(self, entries: Entries) -> None:
        """Count each slot of the message that was just sent as in flight."""
        slots = range(entries.slot, entries.slot + len(entries.values))
        self.end_offsets |= dict.fromkeys(slots, self.sent_offset)

    def on_entries_sent_with_ping(self, entries: Entries, size_bytes: int) -> None:
        """Count a message of a transfer, which has its own limit and sends its own Pings."""
        self.sent_offset += size_bytes
        self.pinged_offset = self.sent_offset
        self.on_entries_sent(entries)

    def withhold(self, item: Item) -> None:
        """Remember an item until the next Pong, and ask for that Pong."""
        self.request_ping()
        self.withheld[item] = None
        if len(self.withheld) > self.limits.queued_command_count:
            # Forgetting an item is like losing its message, which the roles repeat.
            del self.withheld[next(iter(self.withheld))]

    def take_withheld(self) -> dict[Item, None]:
        """Return the withheld items, and forget them."""
        withheld, self.withheld = self.withheld, {}
        return withheld

    # --- confirming -------------------------------------------------------------------

    def confirm(self, offset: int) -> int:
        """Record that the bytes up to an offset have arrived or are lost. Return how many are new."""
        # An offset that was never sent answers a Ping from before this node restarted.
        if not self.confirmed_offset <= offset <= self.sent_offset:
            return 0
        new_bytes = offset - self.confirmed_offset
        self.confirmed_offset = offset
        if offset == self.sent_offset:
            # Empty the table, so that not even a wrong offset could block an item forever.
            self.end_offsets = {}
        elif new_bytes:
            self.end_offsets = {item: end for item, end in self.end_offsets.items() if end > offset}
        return new_bytes

    def on_accepted(self, slot: int) -> int:
        """Confirm the bytes up to a slot's Accept, as a Pong would. Return how many are new."""
        self.withheld.pop(slot, None)
        return self.confirm(self.end_offsets[slot]) if slot in self.end_offsets else 0

    # --- Pings ------------------------------------------------------------------------

    def request_ping(self) -> None:
        """Ask for a Pong. ``end_step`` decides whether that needs another Ping."""
        self.wants_ping = True

    def allow_repeated_ping(self) -> None:
        """Allow one more Ping with the last Ping's offset, since that Ping may be lost or outdated."""
        self.may_repeat_ping = True

    def end_step(self) -> bool:
        """End a step that had a message for the peer. Return whether a Ping must follow it.

        A Ping is due if it was requested, unless it would only repeat the last one and that is not
        allowed. It is also due after a quarter of a window, so that a busy link does not fill up.
        """
        new_bytes = self.sent_offset - max(self.pinged_offset, self.confirmed_offset)
        is_requested = self.wants_ping and (new_bytes > 0 or self.may_repeat_ping)
        self.wants_ping = False
        self.repeated_bytes = 0
        if is_requested or 4 * new_bytes > self.limits.window_bytes:
            self.pinged_offset = self.sent_offset
            self.may_repeat_ping = False
            return True
        return False
