"""Helpers that build and inspect virtual disks for storage tests."""

import pytest

from paxos.protocol import AcceptorRecord, Ballot, Proposal, Record
from paxos.storage import (
    Files,
    Recovered,
    Storage,
    StorageError,
    format_directory,
    open_storage,
    read_storage,
)
from paxos.storage.virtual import VirtualFiles

MEMBERS = (1, 2, 3, 4, 5)
FIRST, SECOND, THIRD = (f"segment-{index:06}.jsonl" for index in (1, 2, 3))


def formatted() -> VirtualFiles:
    """Return the formatted disk of a node that was never started."""
    files = VirtualFiles(name="state/n5")
    format_directory(files, "lab", 5, MEMBERS)
    return files


def opened(files: Files) -> tuple[Storage, Recovered]:
    """Start the node that the disk was formatted for."""
    return open_storage(files, "lab", 5, MEMBERS)


def disk_with(*records: Record) -> VirtualFiles:
    """Return the disk of a node that started once and wrote these records one by one."""
    files = formatted()
    storage, _ = opened(files)
    for record in records:
        storage.append([record])
        storage.sync()
    return files


def contents(files: VirtualFiles) -> dict[str, bytes]:
    """Return the bytes of every file."""
    return {name: files.read(name) for name in files.names()}


def refusal(files: VirtualFiles, error: type[StorageError]) -> str:
    """Return the error with which every reader rejects the disk, leaving it unchanged."""
    before = contents(files)
    with pytest.raises(error) as read:
        read_storage(files)
    with pytest.raises(error) as start:
        opened(files)
    assert str(read.value) == str(start.value)
    assert contents(files) == before
    assert files.verb_count == 0 or not files.names()
    return str(start.value)


def record(instance, length):
    """Return a record with an accepted value of the given length."""
    # It contains every character that a reader could mistake for a mark, a hole or an end.
    value = ('ä🍐\t,"synced":999}\n' + "x" * length)[:length]
    return AcceptorRecord(instance, Ballot(1, 1), Proposal(Ballot(1, 1), value))
