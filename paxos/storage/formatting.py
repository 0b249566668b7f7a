"""How a directory gets its first record: at once, or in two steps together with others."""

from collections.abc import Collection

from paxos.protocol import NodeId
from paxos.storage.errors import Damaged, NotEmpty
from paxos.storage.files import Files
from paxos.storage.records import FormatRecord, encode_line
from paxos.storage.recovery import located
from paxos.storage.segments import PREPARED, TEMPORARY, make_segment, read_segment, segment_name


def format_directory(
    files: Files, cluster: str, node_id: NodeId, members: Collection[NodeId], identity: str = ""
) -> None:
    """Make an empty directory the state of a node that never promised anything.

    Whole or not at all, and durable when it returns. A node never does this
    at its start: a directory that was lost would pass for one that is new.

    Without an ``identity`` it is of version 1, whose bytes depend on no chance:
    its identity follows from name and members, and its lines have no marks.

    Raises:
        NotEmpty: the directory holds something.
        ValueError: the node is no member, or the cluster's id no text.
        StorageFailed: it could not be read or written.
    """
    content = first_line(FormatRecord(cluster, node_id, tuple(sorted(members)), identity))
    with located(files):
        _need_empty(files, TEMPORARY)
        make_segment(files, segment_name(1), content)


def prepare_directory(files: Files, record: FormatRecord) -> None:
    """The first step: all is written, under a name that no node starts from.

    So a prepared directory has never promised anything, and may be prepared
    anew or committed at any time.

    Raises:
        NotEmpty, StorageFailed: as :func:`format_directory`.
    """
    with located(files):
        _need_empty(files, TEMPORARY, PREPARED)
        make_segment(files, PREPARED, first_line(record))


def commit_directory(files: Files) -> None:
    """The second step, once every directory of the cluster is prepared.

    Raises:
        NotEmpty, StorageFailed: as :func:`format_directory`.
    """
    with located(files):
        _need_empty(files, TEMPORARY, PREPARED)
        files.rename(PREPARED, segment_name(1))
        files.sync_directory()


def read_prepared(files: Files) -> FormatRecord:
    """What a directory is prepared for.

    Raises:
        StorageError: that cannot be read.
    """
    with located(files):
        match read_segment(PREPARED, files.read(PREPARED), 1).entries:
            case (FormatRecord() as record,):
                return record
            case _:
                raise Damaged(f"{PREPARED} holds something other than a format record.")


def first_line(record: FormatRecord) -> bytes:
    """Record 1, with a mark where its version has them."""
    return encode_line(1, record, 0 if record.identity else None)


def _need_empty(files: Files, *left_by_a_crash: str) -> None:
    if found := sorted(set(files.names()).difference(left_by_a_crash)):
        raise NotEmpty(
            f"{found[0]} is there, and only an empty directory may be formatted. Another "
            "directory, or another volume, will do. Should this be the state of a node, "
            "then start that: it needs no format."
        )
