"""Formatting of a state directory: in one step, or in two phases for a whole cluster."""

from collections.abc import Collection

from paxos.protocol import NodeId
from paxos.protocols import ProtocolName
from paxos.storage.errors import Damaged, NotEmpty
from paxos.storage.files import Files
from paxos.storage.format import FormatRecord, original_format
from paxos.storage.records import encode_line
from paxos.storage.recovery import located
from paxos.storage.segment_names import PREPARED, TEMPORARY, segment_name
from paxos.storage.segments import make_segment, read_segment


def format_directory(
    files: Files,
    cluster: str,
    node_id: NodeId,
    members: Collection[NodeId],
    identity: str = "",
    *,
    protocol: ProtocolName = ProtocolName.SINGLE,
) -> None:
    """Initialise an empty directory as the state of a node that has promised nothing.

    This is atomic, and durable when it returns. A node never formats at start-up,
    because it would mistake a lost directory for a new one.

    Without an ``identity`` the directory gets format version 1, which is deterministic:
    its identity is derived from the cluster's name and members, and its records have no
    marks (``synced`` fields). With ``protocol="multi"`` it gets version 3, always with marks,
    and the identity is derived in the same way if none is given.

    Raises:
        NotEmpty: the directory is not empty.
        ValueError: the node is not a member, or the cluster ID or the protocol is invalid.
        StorageFailed: the directory could not be read or written.
    """
    content = first_line(
        original_format(cluster, node_id, tuple(sorted(members)), identity, protocol)
    )
    with located(files):
        _need_empty(files, TEMPORARY)
        make_segment(files, segment_name(1), content)


def prepare_directory(files: Files, record: FormatRecord) -> None:
    """Run phase one of formatting: write the first segment as ``prepared.jsonl``.

    No node starts from that file, so a prepared directory holds no promises. It is therefore
    always safe to prepare the directory again or to commit it.

    Raises:
        NotEmpty, StorageFailed: as :func:`format_directory`.
    """
    with located(files):
        _need_empty(files, TEMPORARY, PREPARED)
        make_segment(files, PREPARED, first_line(record))


def commit_directory(files: Files) -> None:
    """Run phase two, once every directory of the cluster is prepared: rename the segment.

    Raises:
        NotEmpty, StorageFailed: as :func:`format_directory`.
    """
    with located(files):
        _need_empty(files, TEMPORARY, PREPARED)
        files.rename(PREPARED, segment_name(1))
        files.sync_directory()


def read_prepared(files: Files) -> FormatRecord:
    """Return the format record of a prepared directory.

    Raises:
        StorageError: it cannot be read.
    """
    with located(files):
        match read_segment(PREPARED, files.read(PREPARED), 1).entries:
            case (FormatRecord() as record,):
                return record
            case _:
                raise Damaged(f"{PREPARED} holds something other than a format record.")


def first_line(record: FormatRecord) -> bytes:
    """Encode record 1, with a mark if its format version has marks."""
    return encode_line(1, record, 0 if record.identity else None)


def _need_empty(files: Files, *left_by_a_crash: str) -> None:
    if unexpected := sorted(set(files.names()).difference(left_by_a_crash)):
        raise NotEmpty(
            f"{unexpected[0]} is there, and only an empty directory may be formatted. Another "
            "directory, or another volume, will do. Should this be the state of a node, "
            "then start that: it needs no format."
        )
