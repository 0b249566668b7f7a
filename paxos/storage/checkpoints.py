"""The checkpoint record of a Multi-Paxos disk, and removal of the segments that it replaces.

A checkpoint is always the first line of a segment, and the segment is created atomically with
that line in it. A crash therefore cannot tear a checkpoint: any defect in one is damage.
"""

import json
import re
import zlib
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Final, Protocol, runtime_checkable

from paxos.multi_protocol.long_json import long_json
from paxos.multi_protocol.records import NO_MARK, Checkpoint
from paxos.protocol import Proposal
from paxos.protocols import ProtocolName
from paxos.storage.fields import (
    MARK,
    BadRecord,
    UnknownRecord,
    chosen_mark_fields,
    damaged_at,
    read_ballot,
    read_chosen_mark,
    read_field,
    read_integer,
    read_text,
    unsupported_at,
)
from paxos.storage.files import Files
from paxos.storage.format import FormatRecord, decode_format, format_fields

_HEAD_BYTES: Final = 256
_SIGNATURES: Final = (b'"kind":"checkpoint"', b'"format":{"version"')
_STORE: Final = b',"store":'
_NO_STORE: Final = b"null"
_LINE_START: Final = re.compile(rb'\{"number":([1-9][0-9]{0,17}),"crc":"([0-9a-f]{8})","record":')


@runtime_checkable
class RemovingFiles(Files, Protocol):
    """A directory that can also remove files, which a Multi-Paxos disk needs for compaction."""

    def remove(self, name: str) -> None:
        """Remove a file. A power loss may bring it back until ``sync_directory`` returns."""
        ...


@dataclass(frozen=True, slots=True)
class CheckpointRecord:
    """A checkpoint, plus the format record and incarnation of the segments that it replaces.

    Attributes:
        segment: the name of the segment that begins with this checkpoint. If segment 3 is copied
            to the name of segment 9, this field still names segment 3, and recovery reports damage.
            Without the field, recovery would take the old checkpoint for the node's latest state.
        version_tag: the version that the content needs, if it is above that of ``format``.
    """

    number: int
    segment: str
    format: FormatRecord
    incarnation: int
    checkpoint: Checkpoint
    version_tag: int | None = None


def require_remove_method(files: Files) -> RemovingFiles:
    """Return ``files`` as a directory that can remove files.

    Raises:
        TypeError: it has no ``remove`` method.
    """
    if not isinstance(files, RemovingFiles):
        raise TypeError(
            f"{type(files).__name__} cannot hold a Multi-Paxos disk: add a remove(name) method"
        )
    return files


def remove_segments(files: Files, names: Sequence[str]) -> None:
    """Durably remove segments that a durable checkpoint has replaced.

    Without the directory sync, the removed segments could reappear after a power loss. If the
    checkpoint's segment were then lost, the old segments would look like a healthy disk that lacks
    the latest promises.
    """
    if names:
        removing = require_remove_method(files)
        for name in names:
            removing.remove(name)
        files.sync_directory()


def encode_checkpoint(record: CheckpointRecord) -> bytes:
    """Encode a checkpoint as a line with its newline. The store is embedded as it is.

    Raises:
        BadRecord: the line could not be read back.
    """
    try:
        head = _encode_head(record)
        store = record.checkpoint.store.encode()
    except UnicodeEncodeError as error:
        raise BadRecord("it contains a lone surrogate, which UTF-8 cannot encode") from error
    # The store is not parsed, because it can be megabytes long and is read back as text.
    if store and (store[:1] + store[-1:] != b"{}" or b"\n" in store or b"\t" in store):
        raise BadRecord("its store is not a compact JSON object")
    _decode_head(head, record.number, "")
    body = b"".join([head, _STORE, store or _NO_STORE, b"}", _mark(record.number)])
    return b'{"number":%d,"crc":"%08x","record":%b}\n' % (record.number, zlib.crc32(body), body)


def has_checkpoint(data: bytes) -> bool:
    """Return whether a segment begins with a checkpoint, intact or not.

    Either of two byte strings identifies a checkpoint, so a checkpoint with one damaged byte is
    still recognised and reported. A value cannot imitate these strings, because JSON escapes the
    quotes in a string.
    """
    return any(signature in data[:_HEAD_BYTES] for signature in _SIGNATURES)


def read_checkpoint(name: str, data: bytes) -> tuple[CheckpointRecord, int]:
    """Return the checkpoint that begins a segment, and the offset of the next line.

    Raises:
        Damaged: it is not exactly what :func:`encode_checkpoint` produces for this segment.
        Unsupported: it is intact, but of a later format version.
    """
    end = data.find(b"\n") + 1
    try:
        record = _decode(data[:end])
    except UnknownRecord as error:
        raise unsupported_at(f"{name}, checkpoint", str(error)) from error
    except BadRecord as error:
        raise damaged_at(f"{name}, checkpoint", str(error)) from error
    if record.segment != name:
        raise damaged_at(f"{name}, checkpoint", f"it was written to {record.segment}")
    return record, end


def _mark(number: int) -> bytes:
    """Return a checkpoint's mark: ``number - 1``, because it replaces all earlier records."""
    return b"%b%d" % (MARK, number - 1)


def _decode(line: bytes) -> CheckpointRecord:
    if (start := _LINE_START.match(line)) is None or not line.endswith(b"}\n"):
        raise BadRecord("it is not a complete line")
    number = int(start[1])
    crc = int(start[2], 16)
    body = line[start.end() : -2]
    if (actual_crc := zlib.crc32(body)) != crc:
        raise BadRecord(f"its checksum is {actual_crc:08x}, but should be {crc:08x}")
    # The checksum covers the mark but not the number, and no earlier record confirms the number. So
    # check the number against the mark, which must be one lower.
    if not body.endswith(end := b"}" + _mark(number)):
        raise BadRecord(f"its number, {number}, does not follow its mark")
    head, _, store = body[: -len(end)].partition(_STORE)
    try:
        record = _decode_head(head, number, "" if store == _NO_STORE else store.decode())
    except UnicodeDecodeError as error:
        raise BadRecord("its store is not UTF-8") from error
    if not store or _encode_head(record) != head:
        raise BadRecord("it is not in its canonical form")
    return record


def _encode_head(record: CheckpointRecord) -> bytes:
    """Encode all fields before the store, without the closing brace."""
    state = record.checkpoint
    format_record = format_fields(record.format)
    format_record["version"] = max(format_record["version"], record.version_tag or 0)
    fields = {
        "kind": "checkpoint",
        "slot": state.slot,
        "promised": str(state.promised),
        "round": state.round,
        "format": format_record,
        "segment": record.segment,
        "accepted": [
            {"slot": slot, "ballot": str(proposal.ballot), "value": proposal.value}
            for slot, proposal in state.accepted
        ],
        **chosen_mark_fields(state.chosen),
        "incarnation": record.incarnation,
    }
    return long_json(fields).encode()[:-1]


def _decode_head(head: bytes, number: int, store: str) -> CheckpointRecord:
    try:
        fields = json.loads(head.decode() + "}")
    except (ValueError, RecursionError) as error:
        raise BadRecord(f"it is not valid JSON: {error}") from error
    # Decode the format first, because another version may have other fields.
    format_record = decode_format(_object(read_field(fields, "format"), "format"))
    if format_record.protocol != ProtocolName.MULTI:
        raise BadRecord("its format is not that of a Multi-Paxos disk")
    if not isinstance(accepted := read_field(fields, "accepted"), list):
        raise BadRecord("its accepted proposals are not a list")
    state = Checkpoint(
        read_integer(fields, "slot", 0),
        store,
        read_integer(fields, "round", 0),
        read_ballot(fields, "promised"),
        tuple(_decode_accepted(_object(vote, "accepted proposal")) for vote in accepted),
        read_chosen_mark(fields) if "chosen" in fields else NO_MARK,
    )
    segment = read_text(fields, "segment")
    incarnation = read_integer(fields, "incarnation", 0)
    version = fields["format"]["version"]
    tag = version if version > format_fields(format_record)["version"] else None
    return CheckpointRecord(number, segment, format_record, incarnation, state, tag)


def _decode_accepted(fields: dict[str, Any]) -> tuple[int, Proposal]:
    proposal = Proposal(read_ballot(fields, "ballot"), read_text(fields, "value"))
    return read_integer(fields, "slot", 1), proposal


def _object(value: object, name: str) -> dict[str, Any]:
    if not isinstance(value, dict):
        raise BadRecord(f"its {name} is not a JSON object")
    return value
