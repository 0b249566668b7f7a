"""Records as bytes. Each is a line of the disk format, with its number and checksum.

A replica's first record is a checkpoint, which names the format's version, the cluster and the
node. Users store these bytes, so every later release must read them.
"""

import json
from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from paxos.multi_protocol.records import ORIGINAL_DISK, Checkpoint, Record
from paxos.storage import Damaged, ForeignDirectory, NotFormatted, Recovered, StorageError
from paxos.storage.checkpoints import (
    CheckpointRecord,
    encode_checkpoint,
    has_checkpoint,
    read_checkpoint,
)
from paxos.storage.errors import CHECK_THE_DISK, STAY_DOWN, advised
from paxos.storage.fields import BadRecord, UnknownRecord, unsupported_at
from paxos.storage.format import FormatRecord
from paxos.storage.records import Entry, IncarnationRecord, decode_line, encode_line
from paxos.storage.recovery import Replay
from paxos.storage.version_tags import version_tag, versioned

_SEGMENT: Final = "records"
"""A checkpoint must name its segment, although these records are not kept in segments."""

_FRESH_NAME: Final = (
    "Give each new cluster a fresh name (cluster=), because a node of an earlier cluster with the "
    "same name could overwrite its state"
)
_REJOIN: Final = (
    "Do not repair or restore the records: an acceptor that forgets a promise can let two values "
    "be chosen. Keep them, and start this node once on a new, empty directory with rejoin=True. If "
    "the other nodes are no majority, copy your data to a new cluster, as "
    "docs/how-to/operate-a-service.md describes"
)
_CHECK_THE_OWNER: Final = (
    "Check the path, and use the account that owns the directory and its files, or give them to "
    "this account. A new directory needs a parent that this account may write to"
)
_CHECK_THE_PATH: Final = (
    "Check the path, which leads to a file or a broken link instead of a directory, and that its "
    "volume is mounted"
)


def on_disk(owner: FormatRecord, disk: str, directory_id: str) -> FormatRecord:
    """Return the record that identifies a node on this disk."""
    return replace(owner, disk=disk, votes=disk == ORIGINAL_DISK, directory_id=directory_id)


def origin_of(state: Checkpoint) -> str:
    """Return the digest of the backup that a state's cluster started from, or an empty text."""
    return str(json.loads(state.store or "{}").get("origin", ""))


def encode_record(
    number: int, record: Record | IncarnationRecord, owner: FormatRecord, incarnation: int
) -> bytes:
    """Encode a record. Only a checkpoint includes the owner and its count of starts."""
    if isinstance(record, Checkpoint):
        return encode_checkpoint(
            CheckpointRecord(number, _SEGMENT, owner, incarnation, record, version_tag(record))
        )
    entry = record if isinstance(record, IncarnationRecord) else versioned(record)
    return encode_line(number, entry)


def decode_record(data: bytes, number: int) -> CheckpointRecord | Entry:
    """Decode a checkpoint, or else the record with this number. Raise ``StorageError``."""
    # Without this check, records that were joined to a checkpoint would be dropped silently.
    if not data or data.find(b"\n") != len(data) - 1:
        raise _damaged(number, "it is not exactly one complete record")
    if has_checkpoint(data):
        return read_checkpoint(_SEGMENT, data)[0]
    try:
        return decode_line(data[:-1], number)
    except UnknownRecord as error:
        raise unsupported_at(f"record {number}", str(error)) from None
    except BadRecord as error:
        raise _damaged(number, str(error)) from None


def read_records(records: Iterable[bytes], owner: FormatRecord) -> Recovered:
    """Verify a node's records, and return the state that they hold."""
    try:
        return _replay(records, owner)
    except StorageError as error:
        reword(error)
        raise


def _replay(records: Iterable[bytes], owner: FormatRecord) -> Recovered:
    replay = Replay(owner)
    for data in records:
        if not isinstance(data, bytes | bytearray | memoryview):
            raise ValueError(f"each record must be bytes, not {type(data).__name__}")  # noqa: TRY004
        number = replay.record_count + 1
        record = decode_record(bytes(data), number)
        if not isinstance(record, CheckpointRecord):
            replay.take(record, _SEGMENT, "")
        elif record.format != on_disk(owner, record.format.disk, record.format.directory_id):
            raise ForeignDirectory(
                f"these are the records of {_describe(record.format)}, not of {_describe(owner)}; "
                "give each node its own records"
            )
        elif replay.record_count and record.format != replay.first:
            raise _damaged(number, "it is from another disk than the records before it")
        elif record.number < number:
            raise _damaged(number, f"it has the number {record.number}")
        else:
            replay = Replay(record.format, record.incarnation, {}, record.number, record.checkpoint)
    return replay.result(None)


def reword(error: StorageError, *, if_damaged: str = _REJOIN) -> None:
    """Replace the advice in a storage error, which is meant for the lab's own nodes."""
    text = str(error).replace(STAY_DOWN, if_damaged)
    about_the_disk = f"Nothing is tried again; {CHECK_THE_DISK}"
    if isinstance(error.__cause__, PermissionError):
        text = text.replace(about_the_disk, _CHECK_THE_OWNER)
    if isinstance(error.__cause__, NotADirectoryError | FileExistsError):
        text = text.replace(about_the_disk, _CHECK_THE_PATH)
    text = advised(StorageError(text))
    if isinstance(error, NotFormatted) or _REJOIN in text:
        text = f"{text.removesuffix('.')}. {_FRESH_NAME}."
    error.args = (text,)


def _describe(owner: FormatRecord) -> str:
    return f"node {owner.node_id} of {len(owner.members)} in cluster {owner.cluster!r}"


def _damaged(number: int, what: str) -> Damaged:
    return Damaged(
        f"record {number}: {what}. Pass the records unchanged and in order. If a synced record is "
        "lost, leave this node down, or start it from an empty Disk with rejoin=True: an acceptor "
        "that forgets a promise can let two values be chosen."
    )
