"""Broken variant: a node saves its state by truncating the file and rewriting it."""

from collections.abc import Collection, Sequence
from typing import override

from paxos.protocol import NodeId, Record
from paxos.storage import (
    DiskFaults,
    Files,
    Recovered,
    Storage,
    StorageOps,
    TornRecord,
    open_storage,
)
from paxos.storage.damage import STARTS
from paxos.storage.recovery import located, read_disk
from paxos.storage.segment_names import segment_name
from paxos.variants.storages.reformatting import FIRST_SEGMENT, format_again
from paxos.variants.variant import ModelBounds, Principle, Variant


class WritesInPlace(Storage):
    """A storage that, like ``open(name, "w")``, erases the old state before writing the new."""

    @override
    def append(self, records: Sequence[Record]) -> list[int]:
        """Truncate the file, then write its old content and the new records."""
        name = segment_name(self._index)
        held = self._files.read(name)
        _truncate(self._files, name)
        self._files.write(name, 0, held)
        return super().append(records)


def open_in_place(
    files: Files, cluster: str, node_id: NodeId, members: Collection[NodeId]
) -> tuple[Storage, Recovered]:
    """Open the storage, treating an empty or partly written file as that of a new node."""
    with located(files):
        if FIRST_SEGMENT in files.names() and not files.read(FIRST_SEGMENT).endswith(b"\t\n"):
            format_again(files, cluster, node_id, members)
    _, recovered = open_storage(files, cluster, node_id, members)
    with located(files):
        files.write(STARTS, 0, b"%d\n" % recovered.incarnation)
        files.sync(STARTS)
        files.sync_directory()
    return WritesInPlace(files, read_disk(files)), recovered


def _truncate(files: Files, name: str) -> None:
    # ``Files`` cannot truncate, because the correct storage never does. Renaming an empty file
    # over this one has the same result.
    files.write("truncated", 0, b"")
    files.rename("truncated", name)
    files.sync_directory()


IN_PLACE = StorageOps(open=open_in_place, faults=DiskFaults(torn=TornRecord.EMPTY))


VARIANT = Variant(
    name="written-in-place",
    change="A node saves its state by truncating the file and rewriting it.",
    violates="R6",
    principle=Principle.PERSISTENCE,
    seen_in="RedisRaft #127",
    story=(
        "The issue asks what a crash in the middle of a write leaves behind. It proposes a "
        "separate file for mutable state, and an append-only log."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=1, crashes=1, disk_faults=1),
    counterexample_steps=7,
    max_fuzzer_seed=5,
    storage_ops=IN_PLACE,
    correct_and_broken_code=(Storage.append, WritesInPlace.append),
)
