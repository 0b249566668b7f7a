"""A node's stable storage: an append-only log of JSON records, readable with ``jq``.

An acceptor may send a Promise or an Accepted only after the state that the reply reports is
synced to disk ("Paxos Made Simple" §2.5). The guarantee is that the next start
reads back everything that was synced, or else fails. An acceptor that restarts without
one of its promises can let two values be chosen.

**Format** (details in ``docs/reference/stored-formats.md``). A directory holds the segments
``segment-000001.jsonl``, ``-000002`` and so on. Each has records, padding and a newline::

    {"number":17,"crc":"a1b2c3d4","record":{"kind":"acceptor","instance":7,...},"synced":15}

Records are numbered from 1 across all segments, and a *batch* is the records of one write.
``synced`` is the *mark*: the number of the last record that was durable before this line's
batch was written. ``crc`` is the CRC-32 of record and mark. The record kinds are
``format`` (record 1: cluster, identity, node, members, whether it votes), ``incarnation``
(a start), ``acceptor`` (the acceptor's state in one instance; the last one counts),
``round`` (the proposer's highest round), ``learned``, and ``sealed`` (end of a segment).

A Multi-Paxos disk (version 3) also has ``checkpoint`` records. Each begins a segment and
replaces all earlier segments, which are removed once it is durable.

**Why nothing is lost.** A record overwrites padding and never changes the file's length, so a sync
has only the record's bytes to flush. Every other change replaces a file atomically: write a
temporary file, sync it, rename it, sync the directory. That is how a new segment is created, and
how each start rewrites the last segment to remove any torn (partly written) record and to add the
new incarnation. A segment is sealed only after the next one exists, and the next one gets records
only after the seal is synced. So recovery keeps a prefix of what was written that includes all
synced records.

**Why damage is not mistaken for a crash.** After a crash, the last non-empty segment holds
complete records, possibly followed by some disk blocks of unsynced records. A line with a newline
and no padding is complete and must verify. A line that lacks only its newline is kept if it
verifies. A record never contains padding. So if record 15 is partly padding while a later line
says ``"synced":15``, record 15 was damaged after its sync. A segment always ends with padding, so
a file that ends otherwise was truncated. Record numbers expose missing records, and seals expose
missing files. Recovery raises a :class:`StorageError` for each kind of damage, and changes
nothing.

**What cannot be detected.** Synced records that turn back into padding are noticed only if
a surviving mark or a later segment shows that they were synced. So if the end of the last
segment is blanked, any number of batches can be lost, up to all records of that segment.
The directory then looks valid but is out of date, like a directory restored from an older copy. In
both cases the node starts without its latest promises.

**The driver's duties.** The *driver* is the code that runs the protocol and performs its I/O.
All disk I/O goes through :class:`Files`. A driver appends, syncs, and only then replies. On
:class:`StorageFailed` it exits and never retries.

Modules:

- ``storage``, ``recovery``, ``formatting``: writing, reading and initialising a directory.
- ``records``, ``segments``, ``tail``: one line, one file, and a file's torn end.
- ``format``, ``fields``, ``segment_names``: record 1, the fields of a record, and file names.
- ``checkpoints``: the checkpoint record, and removal of the segments before it.
- ``version_tags``: the format version that a Multi-Paxos record needs.
- ``files``, ``virtual``: the file system interface and an in-memory implementation.
- ``fsync``, ``directory``, ``spare_descriptors``: helpers for implementations on a real disk.
- ``operations``: the storage operations that a broken variant can replace.
- ``errors``, ``damage``: exceptions and disk fault injection.

Part: the core.
"""

from paxos.storage.errors import (
    Damaged,
    ForeignDirectory,
    NotCommitted,
    NotEmpty,
    NotFormatted,
    StorageError,
    StorageFailed,
    Unsupported,
)
from paxos.storage.files import Files
from paxos.storage.formatting import format_directory
from paxos.storage.operations import (
    STORAGE_OPS,
    CorruptRecord,
    DiskFaults,
    FailedSync,
    LostDisk,
    StorageOps,
    Synced,
    TornRecord,
)
from paxos.storage.recovery import Recovered, Torn, read_storage
from paxos.storage.storage import Storage, open_storage

__all__ = [
    "STORAGE_OPS",
    "CorruptRecord",
    "Damaged",
    "DiskFaults",
    "FailedSync",
    "Files",
    "ForeignDirectory",
    "LostDisk",
    "NotCommitted",
    "NotEmpty",
    "NotFormatted",
    "Recovered",
    "Storage",
    "StorageError",
    "StorageFailed",
    "StorageOps",
    "Synced",
    "Torn",
    "TornRecord",
    "Unsupported",
    "format_directory",
    "open_storage",
    "read_storage",
]
