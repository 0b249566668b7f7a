"""How a node that is far behind chooses its *source*, the one peer that sends it what it lacks.

All peers share the node's downlink, so if several sent the same values, they would only delay each
other. A peer therefore first makes an *offer* in a ``Ping``, and the node's ``Pong`` names the
source. The sender's side is in ``peer_progress``.

The node takes the first offer, and keeps that source while its log grows. A snapshot is one
message, so a slow source looks like a dead one until the snapshot arrives. The node therefore
replaces its first source soon, at the risk of a second snapshot, and gives later ones much longer.

With the default election timeout, the *short timeout* of the first source is 2 s plus 1 s per
offered MB, and at most 10 s. The *long timeout* of each later one is 30 s plus 8 s per MB. These
limits remain:

- A third snapshot is possible if two together outlast the long timeout. That takes a downlink below
  about 2 Mbit/s, and more than 15 s per snapshot.
- A source that fails silently delays the node by its timeout.
- Every peer that is asked still sends up to 4 KiB without an offer. On a downlink of about 100
  kbit/s, these replies can put the node behind again.
- The stream of commands must stay below one window per round trip, and the node must apply commands
  faster than they arrive.
- The loss of a snapshot, a new connection or a restart of the sender can cost another snapshot. A
  snapshot below 4 KiB may be repeated.
- A snapshot holds no results of reads. If it covers the slot of a waiting read, the node sends that
  read again at a timeout. So a node that keeps needing snapshots may answer later commands first,
  or never answer that read.
"""

from typing import Final

from paxos.multi_protocol.context import Context
from paxos.multi_protocol.flow_control.poll import CatchUpPoll
from paxos.multi_protocol.messages import Have, Ping
from paxos.protocol import NodeId

# The time for a source, in election timeouts: a fixed part, and a part for each offered megabyte.
_FIRST_TIMEOUT_COUNT: Final = 4
_FIRST_TIMEOUT_COUNT_PER_MB: Final = 2
_MAX_FIRST_TIMEOUT_COUNT: Final = 20
_LATER_TIMEOUT_COUNT: Final = 60
_LATER_TIMEOUT_COUNT_PER_MB: Final = 16


class CatchUpSource:
    """One node's choice among the offers of its peers.

    Attributes:
        peer: the current source, if any.
    """

    def __init__(self, context: Context, poll: CatchUpPoll) -> None:
        self.context = context
        self.poll = poll
        self.peer: NodeId | None = None
        self._offered_bytes = 0
        self._stalled_ms = 0
        self._has_replaced_source = False

    @property
    def awaited_peer(self) -> NodeId | None:
        """The source, unless it has timed out."""
        return self.peer if self._stalled_ms < self._timeout_ms() else None

    def excuses_timeout(self) -> bool:
        """Return whether a catch-up explains an election timeout, because its source is ahead."""
        return self.awaited_peer is not None and self.poll.is_ahead(self.awaited_peer)

    def on_ping(self, peer: NodeId, ping: Ping) -> NodeId | None:
        """Consider a Ping's offer, if it has one. Return the source that the Pong should name."""
        if not ping.offered_bytes:
            # Even the source must make an offer first, because the size sets its timeout.
            return None if peer == self.peer else self.peer
        self.poll.targets[peer] = ping.slot
        if peer != self.peer and self.poll.is_ahead(peer) and self.awaited_peer is None:
            self._change_to(peer)
        if peer == self.peer:
            self._offered_bytes = ping.offered_bytes
        return self.peer

    def on_link_down(self, peer: NodeId) -> None:
        """Stop waiting for a peer. The node asks it again when the link comes up."""
        self.poll.targets.pop(peer, None)
        if peer == self.peer:
            self.peer = None

    def pass_time(self, elapsed_ms: int) -> None:
        """Count the time without progress, and release a source that has nothing more to send."""
        self._stalled_ms = 0 if self.poll.has_log_grown else self._stalled_ms + elapsed_ms
        if self.peer is None or not self.poll.is_ahead(self.peer):
            self._has_replaced_source = False
            if self._stalled_ms:
                self.peer = None

    def _change_to(self, peer: NodeId) -> None:
        if self.peer is not None:
            self._has_replaced_source = True
            # The new source may fail too, so collect offers from the remaining peers.
            for other in self.context.peers:
                if other not in self.poll.targets:
                    self.context.send(other, Have(self.poll.learner.applied, lacks=True))
        self.peer = peer
        self._stalled_ms = 0

    def _timeout_ms(self) -> float:
        megabytes = self._offered_bytes / 1e6
        if self._has_replaced_source:
            count = _LATER_TIMEOUT_COUNT + _LATER_TIMEOUT_COUNT_PER_MB * megabytes
        else:
            count = _FIRST_TIMEOUT_COUNT + _FIRST_TIMEOUT_COUNT_PER_MB * megabytes
            count = min(count, _MAX_FIRST_TIMEOUT_COUNT)
        return count * self.context.settings.election_timeout_ms
