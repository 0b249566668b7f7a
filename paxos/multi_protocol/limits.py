"""The limits on a replica's queues, messages and store.

They are not settings: all nodes of a cluster must have the same limits for as long as it exists,
because a write that one store refuses must be refused by all. Only the fuzzer lowers them, for a
new cluster, so that a short run reaches them.
"""

from dataclasses import asdict, dataclass
from typing import Final

from paxos.multi_protocol.commands import MAX_BATCH_BYTES

MAX_STORE_BYTES: Final = 8 * 1024 * 1024
MAX_CLIENT_SESSION_COUNT: Final = 4096
MAX_MESSAGE_BYTES: Final = MAX_BATCH_BYTES
MAX_OPEN_CALL_COUNT: Final = 1024
MAX_LEASE_COUNT: Final = 1024

EPOCH_SLOT_COUNT: Final = 1_000_000_000
"""The length of an *epoch*, a range of slots with fixed voters, each on one fixed disk.

Epoch e has the numbers from ``e * EPOCH_SLOT_COUNT`` up to the next epoch's. No value is proposed
in the first of them: it stands for the state with which the epoch starts, as slot 0 does.

A replacement disk lacks the old disk's promises and votes, so it may vote only in later slots. When
the nodes apply the ``admit`` command for the new disk, they all skip ahead to the next epoch. They
also move on after a change of members, and after the epoch's last slot.
"""


@dataclass(frozen=True, slots=True)
class Limits:
    """The limits of one cluster.

    Attributes:
        store_bytes: the total size of keys and values. Sessions have a separate limit, so they
            never use up the space that a write needs.
        client_session_count: the number of sessions that clients name themselves.
        message_bytes: the size of a batch, and the total size of the values in one message. Only a
            snapshot may exceed it. Every single command must fit.
        open_call_count: the number of client calls that wait at one node.
        queued_command_count: the number of commands that wait for a slot at the leader.
        recovery_window_slot_count: how many of the slots that earlier leaders left unfinished may
            be in phase 2 at once. All of them must finish before the first answer, and on a disk
            without a chosen mark they can include every slot since the checkpoint.
        unapplied_vote_count: the number of accepted proposals at which a node that is behind stops
            accepting more. A node can discard a proposal only once it has applied its slot.
        window_bytes: the size of the commands that a node has admitted, and of the slots that the
            leader has open. The other sizes of flow control follow from it.
        lease_count: the number of leases that exist at once.
        history_revision_count, history_bytes: how many changes a node keeps for watches.
        watch_reply_bytes: the size of the changes in one reply to a watch.
        epoch_slot_count: the length of an epoch. It must be at least 2, so that an epoch has a slot.
    """

    store_bytes: int = MAX_STORE_BYTES
    client_session_count: int = MAX_CLIENT_SESSION_COUNT
    message_bytes: int = MAX_MESSAGE_BYTES
    open_call_count: int = MAX_OPEN_CALL_COUNT
    queued_command_count: int = 4096
    recovery_window_slot_count: int = 64
    unapplied_vote_count: int = 1024
    window_bytes: int = 1024 * 1024
    lease_count: int = MAX_LEASE_COUNT
    history_revision_count: int = 10_000
    history_bytes: int = 16 * 1024 * 1024
    watch_reply_bytes: int = 1024 * 1024
    epoch_slot_count: int = EPOCH_SLOT_COUNT

    def epoch_of(self, slot: int) -> int:
        """Return a slot's epoch. The slot determines the epoch, so no message has to carry one."""
        return slot // self.epoch_slot_count

    def start_of(self, epoch: int) -> int:
        """Return the number before an epoch's first slot."""
        return epoch * self.epoch_slot_count

    @property
    def batch_bytes(self) -> int:
        """The size of a full batch. It is small enough for the log to grow steadily on a slow link."""
        return min(self.window_bytes // 16, self.message_bytes)

    @property
    def promise_bytes(self) -> int:
        """The size of the values in one Promise.

        All peers report at once. On a slow link, a part from each must arrive within a timeout.
        The cost is a round trip for each part.
        """
        return min(2 * self.batch_bytes, self.message_bytes)

    @property
    def small_bytes(self) -> int:
        """The size up to which a message may be retransmitted while it is still in flight."""
        return self.window_bytes // 256

    def event_fields(self) -> dict[str, dict[str, int]]:
        """Return the field of ``node_started`` that lists the lowered limits, if there are any."""
        defaults = asdict(LIMITS)
        lowered = {name: limit for name, limit in asdict(self).items() if limit != defaults[name]}
        return {"limits": lowered} if lowered else {}


LIMITS: Final = Limits()
"""The limits of every cluster outside the fuzzer."""
