"""Broken variant: a sync reports success but leaves the data in the page cache."""

from collections.abc import Collection
from typing import override

from paxos.protocol import NodeId
from paxos.storage import DiskFaults, Files, Recovered, Storage, StorageOps, Synced, open_storage
from paxos.storage.recovery import read_disk
from paxos.variants.variant import ModelBounds, Principle, Variant


class NeverSyncs(Storage):
    """A storage that leaves writes in the page cache and reports them as durable."""

    @override
    def sync(self) -> None:
        """Report success without syncing."""


def open_lying(
    files: Files, cluster: str, node_id: NodeId, members: Collection[NodeId]
) -> tuple[Storage, Recovered]:
    """Open the storage with a sync that does nothing."""
    _, recovered = open_storage(files, cluster, node_id, members)
    return NeverSyncs(files, read_disk(files)), recovered


LIES = StorageOps(open=open_lying, faults=DiskFaults(synced=Synced.CACHED))


VARIANT = Variant(
    name="sync-lies",
    change="A sync reports success but leaves the data in the page cache.",
    violates="R6",
    principle=Principle.PERSISTENCE,
    seen_in="NATS #7564, #7567",
    story=(
        "JetStream acknowledged writes immediately and synced every two minutes. A power failure "
        "on one node was enough to produce two histories. Killing the process does not expose the "
        "bug."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=1),
    counterexample_steps=2,
    max_fuzzer_seed=5,
    storage_ops=LIES,
    correct_and_broken_code=(Storage.sync, NeverSyncs.sync),
)
