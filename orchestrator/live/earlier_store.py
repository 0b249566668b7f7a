"""The key-value store that Multi-Paxos nodes hold when a live run starts, for the web UI."""

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from orchestrator.admin.multi.replicas import rebuild_store
from orchestrator.backends.multi.reports import Data
from paxos.multi_protocol.data import packed, to_json
from paxos.multi_protocol.store import Store

# The store is sent to the web UI again with every change of ``live.json``, so it must be small.
_MAX_ENTRIES_CHARS: Final = 64_000


class AppliedStore(NamedTuple):
    """A store, and the last slot that was applied to it."""

    slot: int
    store: Store


def newest_store(
    disks: Mapping[str, Data], slots: Sequence[Data], in_memory: Mapping[int, str]
) -> AppliedStore:
    """Return the store from the disks, unless a node has applied more slots than they prove.

    Args:
        disks: each node's disk.
        slots: the slots on those disks.
        in_memory: the serialized stores of the running nodes, by the last applied slot.
    """
    on_disks = AppliedStore(*rebuild_store(disks, slots))
    applied_slot = max(in_memory, default=0)
    if applied_slot > on_disks.slot:
        return AppliedStore(applied_slot, Store.load(in_memory[applied_slot]))
    return on_disks


def store_fields(slot: int, store: Store) -> Data:
    """Describe the store after a slot. Of a large store, list only the latest keys that fit."""
    return {
        "slot": slot,
        "revision": store.revision,
        "key_count": len(store.entries),
        "entries": _latest_entries(store),
        "sessions": {name: number for name, (number, _) in store.sessions.items()},
        "leases": {name: lease._asdict() for name, lease in store.leases.items()},
        "stamp": store.stamp,
        "epoch": store.configuration.epoch,
        "disks": store.configuration.disks,
        **({"voters": store.configuration.voters} if store.configuration.voters else {}),
    }


def _latest_entries(store: Store) -> list[Data]:
    """Return the most recently modified entries that fit the limit, oldest first."""
    entries = []
    free_chars = _MAX_ENTRIES_CHARS
    for key in sorted(store.entries, key=lambda key: store.entries[key].modified, reverse=True):
        unpacked = {"key": key, **store.entries[key].fields()}
        fields = {name: packed(field) for name, field in unpacked.items()}
        if (size := len(to_json(fields))) <= free_chars:
            entries.append(fields)
            free_chars -= size
    return entries[::-1]
