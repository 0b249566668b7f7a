"""The lines of a disk's segments, with the verdict of the reader that a node starts with.

That reader stops at damage. The listing goes on, so that a bad line appears in its place.

A segment is a file of records. A torn record is one whose write did not finish.
"""

import re
import time
from collections import Counter
from collections.abc import Iterator, Mapping
from typing import Any, Final, NamedTuple

from node.state.inspection import READ_ATTEMPT_COUNT, READ_PAUSE_S
from orchestrator.admin.records import wording
from orchestrator.admin.records.disks import DiskCopy, Disks
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.protocol import node_name
from paxos.protocols import ProtocolName, protocol_info
from paxos.storage.checkpoints import has_checkpoint, read_checkpoint
from paxos.storage.errors import ForeignDirectory, StorageError, Unsupported, advised
from paxos.storage.fields import BadRecord, UnknownRecord
from paxos.storage.records import decode_line, may_be_torn
from paxos.storage.recovery import Recovered, VerifiedDirectory, read_disk
from paxos.storage.virtual import VirtualFiles

_SEGMENT: Final = re.compile(r"segment-[0-9]{6,}\.jsonl")
_NUMBER: Final = re.compile(rb'\{"number":([0-9]{1,18}),')
_IDENTITY: Final = re.compile(rb'"identity":"([0-9a-f]+)"')
_HEAD_BYTES: Final = 1024

_Verdict = VerifiedDirectory | StorageError


class _Line(NamedTuple):
    file: str
    offset: int
    data: bytes
    is_torn: bool = False


def list_records(
    disks: Disks, node: str, last: int, *, skip: int = 0, raw_bytes: int | None = None
) -> dict[str, Any]:
    """Return a node's records, and the result of a restart, as JSON data.

    Args:
        last: how many records to list; 0 lists all.
        skip: how many of the newest records to leave out.
        raw_bytes: the length at which each raw line is cut.

    Raises:
        LabError: there is no such node, or its disk cannot be read.
    """
    if node not in disks.members:
        raise LabError(f"there is no node {node!r}; choose one of {', '.join(disks.members)}")
    copy, verdict = _stable_copy(disks, node)
    lines = list(_lines(copy.files, verdict))
    end = max(len(lines) - skip, 0)
    start = max(end - last, 0) if last else 0
    records = [_record(line, verdict, disks.protocol, raw_bytes) for line in lines[start:end]]
    if isinstance(verdict, VerifiedDirectory):
        verdict = _foreign_disk_error(disks, node, copy, verdict.recovered) or verdict
    if copy.owner_problem and isinstance(verdict, VerifiedDirectory):
        verdict = StorageError(f"{copy.owner_problem}.")
    return {
        "node": node,
        "place": copy.place,
        "record_count": len(lines),
        "earlier_count": start,
        "records": records,
        "can_start": isinstance(verdict, VerifiedDirectory),
        "restart": wording.restored(verdict.recovered)
        if isinstance(verdict, VerifiedDirectory)
        else wording.refused(node, verdict, disks.protocol),
    }


def _stable_copy(disks: Disks, node: str) -> tuple[DiskCopy, _Verdict]:
    """Copy a disk until it is healthy, or has the same fault twice, unlike a write in progress."""
    previous = None
    for _ in range(READ_ATTEMPT_COUNT):
        copy = disks.copy(node)
        verdict: _Verdict
        try:
            verdict = read_disk(VirtualFiles(copy.files))
        except StorageError as error:
            verdict = error
        fault = verdict.recovered.torn if isinstance(verdict, VerifiedDirectory) else str(verdict)
        if fault is None or previous == (fault, set(copy.files)):
            return copy, verdict
        previous = fault, set(copy.files)
        time.sleep(READ_PAUSE_S)
    raise LabError(f"{node} wrote to its disk during every read; try again, or pause it first")


def _lines(files: Mapping[str, bytes], verdict: _Verdict) -> Iterator[_Line]:
    torn = verdict.recovered.torn if isinstance(verdict, VerifiedDirectory) else None
    for name in sorted(filter(_SEGMENT.fullmatch, files), key=lambda name: (len(name), name)):
        data = files[name].removesuffix(b"\t\n").rstrip(b"\t")
        end = len(data) - (torn.byte_count if torn and torn.segment == name else 0)
        for match in re.finditer(rb"[^\n]+\n?|\n", data[:end]):
            yield _Line(name, match.start(), match[0])
        if end < len(data):
            yield _Line(name, end, data[end:], is_torn=True)


def _record(
    line: _Line, verdict: _Verdict, protocol: ProtocolName, raw_bytes: int | None
) -> dict[str, Any]:
    number = int(match[1]) if (match := _NUMBER.match(line.data)) else None
    status, text = _decode(line, number or 0, protocol)
    if isinstance(verdict, VerifiedDirectory):
        status = "obsolete" if line.file in verdict.leftovers else status
    elif status in {"ok", "torn"}:
        # Only the reader knows whether a line is allowed at its position.
        location_pattern = (
            rf"{re.escape(line.file)}, (record {number}|(record \d+ at )?offset {line.offset}): "
        )
        if location_match := re.match(location_pattern, reason := advised(verdict)):
            status = "damaged"
            text = reason[location_match.end() :].partition(". ")[0]
    raw = line.data.removesuffix(b"\n")
    return {
        "file": line.file,
        "offset": line.offset,
        "bytes": len(raw),
        "number": number,
        "status": status,
        "text": text,
        "raw": raw[:raw_bytes].decode(errors="replace") + ("" if raw[:raw_bytes] == raw else "…"),
    }


def _decode(line: _Line, number: int, protocol: ProtocolName) -> tuple[str, str]:
    """Return a line's status and description."""
    if line.is_torn or (not line.data.endswith(b"\n") and may_be_torn(line.data, number)):
        return "torn", f"{wording.count(len(line.data), 'byte')} of an unfinished write"
    try:
        if line.offset == 0 and has_checkpoint(line.data):
            record, _ = read_checkpoint(line.file, line.data)
            return "ok", f"checkpoint: {wording.replica(record.checkpoint)}"
        return "ok", wording.entry(decode_line(line.data.removesuffix(b"\n"), number), protocol)
    except (BadRecord, UnknownRecord, StorageError) as error:
        status = "unsupported" if isinstance(error, UnknownRecord | Unsupported) else "damaged"
        return status, advised(error).removeprefix(f"{line.file}, ").partition(". ")[0]


def _foreign_disk_error(
    disks: Disks, node: str, copy: DiskCopy, recovered: Recovered
) -> StorageError | None:
    """Return an error if a healthy disk is not this node's."""
    owner = node_name(recovered.node_id)
    members = tuple(map(node_name, recovered.members))
    expected = copy.cluster, node, disks.members, disks.protocol
    if (recovered.cluster, owner, members, recovered.protocol) != expected:
        return ForeignDirectory(
            f"the disk belongs to {owner} of the cluster {recovered.cluster!r} "
            f"({len(members)} nodes, {protocol_info(recovered.protocol).title})."
        )
    if recovered.checkpoint and recovered.checkpoint.has_machine:
        return ForeignDirectory("the disk holds a state machine of paxos.multi, not the store.")
    peers = [member for member in members if member != node]
    counts = Counter(
        [recovered.identity, *filter(None, at_once(lambda n: _identity(disks, n), peers))]
    )
    if counts[recovered.identity] < max(counts.values()):
        return ForeignDirectory("the disk belongs to another cluster of the same name.")
    return None


def _identity(disks: Disks, node: str) -> str | None:
    """Return the cluster identity in a disk's format record or checkpoint, if there is one."""
    try:
        heads = (data[:_HEAD_BYTES] for data in disks.copy(node).files.values())
    except LabError:
        return None
    return next((match[1].decode() for match in map(_IDENTITY.search, heads) if match), None)
