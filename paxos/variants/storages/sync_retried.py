"""Broken variant: a failed sync is retried, and the retry's success is trusted."""

from collections.abc import Collection
from typing import override

from paxos import storage
from paxos.protocol import NodeId
from paxos.storage import Files, Recovered, Storage, StorageFailed, StorageOps, open_storage
from paxos.storage.recovery import read_disk
from paxos.variants.variant import ModelBounds, Principle, Variant


class RetriesSync(Storage):
    """A storage that retries a failed sync, although the kernel has marked the pages clean."""

    @override
    def sync(self) -> None:
        """Retry a failed sync once."""
        try:
            super().sync()
        except StorageFailed:
            self._failure = None
            super().sync()


def open_retrying(
    files: Files, cluster: str, node_id: NodeId, members: Collection[NodeId]
) -> tuple[Storage, Recovered]:
    """Open the storage with a sync that retries."""
    _, recovered = open_storage(files, cluster, node_id, members)
    return RetriesSync(files, read_disk(files)), recovered


RETRIES = StorageOps(
    open=open_retrying, faults=storage.DiskFaults(failed_sync=storage.FailedSync.GOES_ON)
)


VARIANT = Variant(
    name="sync-retried",
    change="A failed sync is retried, and the retry's success is trusted.",
    violates="R6",
    principle=Principle.PERSISTENCE,
    seen_in='"fsyncgate", PostgreSQL 2018',
    story=(
        "After a failed sync the kernel may discard the data and mark the pages clean, so the "
        "retry succeeds without writing anything."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=1, disk_faults=1),
    counterexample_steps=2,
    max_fuzzer_seed=50,
    storage_ops=RETRIES,
    correct_and_broken_code=(Storage.sync, RetriesSync.sync),
)
