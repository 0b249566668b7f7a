"""The learner: applies chosen values in slot order, and helps other nodes to catch up.

A slot costs only one sync, for the acceptor's vote. After a restart the node continues from its
last *checkpoint*, a periodic copy of its store on disk, and applies the slots that its disk marks as
chosen (see ``marker``). It gets the later values from a peer or from phase 1.
"""

from collections.abc import Container
from itertools import count, takewhile
from typing import ClassVar, Final

from paxos.multi_protocol.commands import READS, Name, Result, decode_batch
from paxos.multi_protocol.context import Context, ScaledSlotCount
from paxos.multi_protocol.data import byte_count
from paxos.multi_protocol.effects import Applied, EpochStarted, Installed
from paxos.multi_protocol.membership import Membership
from paxos.multi_protocol.messages import Entries, Snapshot
from paxos.multi_protocol.records import Checkpoint
from paxos.multi_protocol.store import Store
from paxos.protocol import NodeId, node_name

_CHECKPOINT_BYTES_PER_SLOT: Final = 4096
"""Writing this much of a checkpoint takes about as long as handling one slot."""
_KEPT_LOG_FACTOR: Final = 4


class Learner:
    """One node's copy of the state machine.

    Attributes:
        applied: the last slot that is applied to ``store``.
        membership: the voters of the next slot.
        log: the values of recent slots, for peers that are behind.
        snapshot: the store at the last checkpoint, for peers that are further behind.
        bytes_since_checkpoint: the size of the values that were applied after ``snapshot``.
    """

    store_class: ClassVar[type[Store]] = Store

    def __init__(self, context: Context, stored: Checkpoint) -> None:
        self.context = context
        self.applied = stored.slot
        self.store = self.store_class.load(stored.store, context.limits)
        self.membership = self.stored_membership()
        self.log: dict[int, str] = {}
        self.snapshot = Snapshot(stored.slot, stored.store)
        self.bytes_since_checkpoint = 0

    @property
    def epoch(self) -> int:
        """The epoch of the last applied slot. The node votes and proposes in no other."""
        return self.context.limits.epoch_of(self.applied)

    def is_in_epoch(self, slot: int) -> bool:
        """Return whether a slot belongs to the epoch that this node has reached."""
        return self.context.limits.epoch_of(slot) == self.epoch

    @property
    def votes(self) -> bool:
        """Whether this node may vote: it is not a spare, and it has its voting disk."""
        return self.has_voting_disk and self.context.node_id not in self.membership.spares

    @property
    def has_voting_disk(self) -> bool:
        """Whether the store lists this node's disk as the node's voting disk.

        Safety depends on this, because a new disk has forgotten the votes of the old one.
        """
        context = self.context
        return self.store.configuration.voting_disk(node_name(context.node_id)) == context.disk

    def stored_membership(self) -> Membership:
        """Return the membership that the store records."""
        return self.store.configuration.membership(self.context.founders)

    def apply(self, value: str, awaited: Container[Name]) -> list[tuple[Name, Result]]:
        """Run the batch of the next slot, and return the results of the awaited commands."""
        self.applied += 1
        self.log[self.applied] = value
        self.bytes_since_checkpoint += byte_count(value)
        results = []
        for command in decode_batch(value):
            if command.name in awaited:
                results.append((command.name, self.store.run(command)))
            elif command.op not in READS:
                self.store.run(command)
        self.context.emit(Applied(self.applied, value))
        return results

    def has_epoch_ended(self) -> bool:
        """Return whether the last applied slot changed the configuration, or filled the epoch."""
        return self.store.configuration.epoch > self.epoch or self.is_epoch_full()

    def is_epoch_full(self) -> bool:
        """Return whether the last applied slot is the last slot of its epoch."""
        return (self.applied + 1) % self.context.limits.epoch_slot_count == 0

    def skip_to_next_epoch(self) -> None:
        """Skip the remaining slots of the epoch, even those in which a value was chosen.

        Nothing is lost: no node applies those slots, so no client has had a reply from one.
        """
        configuration = self.store.configuration
        # A command that changed the configuration has already counted the new epoch.
        configuration.epoch = max(configuration.epoch, self.epoch + 1)
        self.applied = self.context.limits.start_of(configuration.epoch)
        self.membership = self.stored_membership()
        disks = tuple(sorted(configuration.disks.items()))
        voters = self.membership.logged_voters
        self.context.emit(EpochStarted(self.applied, self.epoch, disks, voters))

    def catch_up(self, peer: NodeId, peer_applied: int) -> int:
        """Send a peer the slots after ``peer_applied``, or a snapshot if they were discarded.

        Return the last slot that the peer will have applied once the values or the snapshot arrive.
        """
        if peer_applied >= self.applied:
            return peer_applied
        context = self.context
        first = peer_applied + 1
        if first not in self.log:
            context.send(peer, self.snapshot)
            return self.snapshot.slot
        entries = self.entries_after(peer_applied)
        context.send(peer, entries)
        return peer_applied + len(entries.values)

    def entries_after(self, peer_applied: int) -> Entries:
        """Return as many of the values after a slot as fit in one message."""
        first = peer_applied + 1
        slots = takewhile(self.log.__contains__, count(first))
        logged = map(self.log.__getitem__, slots)
        limit_bytes = self.context.limits.message_bytes
        last = peer_applied + self.context.fitting_count(logged, limit_bytes)
        values = tuple(self.log[slot] for slot in range(first, last + 1))
        return Entries(first, values, more=last < self.applied)

    def is_ahead(self, snapshot: Snapshot) -> bool:
        """Return whether a snapshot is newer than the store. An older one would undo writes."""
        return snapshot.slot > self.applied

    def install(self, snapshot: Snapshot) -> None:
        """Replace the store with a peer's snapshot."""
        self.applied = snapshot.slot
        self.log = {}
        history = self.store.history
        self.store = self.store_class.load(snapshot.store, self.context.limits)
        self.membership = self.stored_membership()
        # A restarted node often gets a snapshot of revisions that it had already applied. Without
        # their changes, it would have to cancel the watches that resume here.
        if history.extend_to(self.store.revision):
            self.store.history = history
        self.context.emit(Installed(snapshot.slot, snapshot.store))

    def is_checkpoint_due(self) -> bool:
        """Return whether enough slots were applied to make writing the whole store worthwhile."""
        settings = self.context.settings
        slot_count = settings.checkpoint_slot_count
        if isinstance(slot_count, ScaledSlotCount):
            slot_count = max(slot_count, len(self.snapshot.store) // _CHECKPOINT_BYTES_PER_SLOT)
        if self.applied - self.snapshot.slot >= slot_count:
            return True
        return self.bytes_since_checkpoint >= max(settings.checkpoint_bytes, self.store.byte_count)

    def may_keep(self, after: int) -> bool:
        """Return whether the values after a slot are few enough to keep for a peer that is behind.

        A snapshot can be outdated by its own size when it leaves. Encoding can double it, and it
        can wait behind two windows. If the link is faster than the stream of new values, the log
        grows by less than that until the snapshot has arrived.
        """
        state_bytes = max(byte_count(self.snapshot.store), self.store.byte_count)
        kept_bytes = sum(byte_count(value) for slot, value in self.log.items() if slot > after)
        return kept_bytes <= _KEPT_LOG_FACTOR * (state_bytes + self.context.limits.window_bytes)

    def discard_up_to(self, last: int) -> None:
        """Discard the values up to a slot. A peer that needs them will get a snapshot."""
        self.log = {slot: value for slot, value in self.log.items() if slot > last}

    def take_snapshot(self) -> Snapshot:
        """Serialise the store."""
        self.snapshot = Snapshot(self.applied, self.store.dump())
        self.bytes_since_checkpoint = 0
        return self.snapshot
