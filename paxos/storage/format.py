"""The format record, which is record 1 of a disk and a part of each checkpoint."""

import hashlib
from dataclasses import dataclass
from typing import Any, Final

from paxos.multi_protocol.records import ORIGINAL_DISK
from paxos.protocol.ballot import NodeId, node_name
from paxos.protocols import ProtocolName, protocol_info
from paxos.storage.fields import (
    BadRecord,
    UnknownRecord,
    parse_node,
    read_field,
    read_integer,
    read_nodes,
    read_text,
)

VERSION: Final = 2
"""The newest format version of a single-decree disk. This program also reads version 1."""
_MULTI_VERSION: Final = 3
"""The format version of a Multi-Paxos disk, whose promise holds for all slots."""
_DIRECTORY_ID_VERSION: Final = 7
"""The format version of a disk with a ``directory_id``."""
NEWEST_VERSION: Final = 10
"""The highest version that the content of a checkpoint can need (see ``version_tags``)."""

IDENTITY_DIGIT_COUNT: Final = 16
"""The number of hexadecimal digits in a cluster identity."""


@dataclass(frozen=True, slots=True)
class FormatRecord:
    """Record 1, which names the cluster and the node. ``members`` is sorted.

    Format version 1 stores none of the attributes listed below, and version 2 stores only
    ``identity``, ``votes`` and ``starts``.

    Attributes:
        identity: distinguishes clusters that have the same name. Empty in version 1.
        votes: false on a disk that replaces a lost one. Its node never promises,
            accepts or starts a ballot, unless a Multi-Paxos cluster admits the disk.
        starts: the highest incarnation that the lost disk may have had.
        protocol: Multi-Paxos needs format version 3.
        disk: the disk's name: ``ORIGINAL_DISK``, or a random name for a replacement.
        epoch: the epoch in which a replacement was formatted.
        directory_id: a random name that ``paxos.multi.Disk`` gives each directory that it formats.
    """

    cluster: str
    node_id: NodeId
    members: tuple[NodeId, ...]
    identity: str = ""
    votes: bool = True
    starts: int = 0
    protocol: ProtocolName = ProtocolName.SINGLE
    disk: str = ""
    epoch: int = 0
    directory_id: str = ""


def derived_identity(cluster: str, members: tuple[NodeId, ...]) -> str:
    """Derive the identity of a cluster formatted without one. All nodes get the same result."""
    names = " ".join([cluster, *map(node_name, members)])
    return hashlib.sha256(names.encode()).hexdigest()[:IDENTITY_DIGIT_COUNT]


def format_fields(entry: FormatRecord) -> dict[str, Any]:
    """Return the fields of a format record, in the oldest version that can hold it."""
    fields: dict[str, Any] = {
        "version": VERSION if entry.identity else 1,
        "cluster": entry.cluster,
        "node": node_name(entry.node_id),
        "members": [node_name(member) for member in entry.members],
    }
    if (entry.protocol, entry.disk, entry.epoch) != (ProtocolName.SINGLE, "", 0):
        fields["version"] = _MULTI_VERSION
        fields |= {"protocol": entry.protocol, "disk": entry.disk, "epoch": entry.epoch}
    if entry.identity:
        fields |= {"identity": entry.identity, "votes": entry.votes, "starts": entry.starts}
    if entry.directory_id:
        fields |= {"version": _DIRECTORY_ID_VERSION, "directory_id": entry.directory_id}
    return fields


def decode_format(fields: dict[str, Any]) -> FormatRecord:
    """Build a format record from its fields."""
    # Check the version first, because another version may have other fields.
    if (version := read_integer(fields, "version", 1)) > NEWEST_VERSION:
        raise UnknownRecord(
            f"it is of version {version}, this program reads up to {NEWEST_VERSION}"
        )
    node_id = parse_node(read_text(fields, "node"))
    members = read_nodes(fields, "members")
    if node_id not in members or members != tuple(sorted(set(members))):
        raise BadRecord("its members are not a sorted list of nodes with its own in it")
    cluster = read_text(fields, "cluster")
    if version == 1:
        return FormatRecord(cluster, node_id, members)
    identity = read_text(fields, "identity")
    votes = read_field(fields, "votes") is True
    common = cluster, node_id, members, identity, votes, read_integer(fields, "starts", 0)
    if version == VERSION:
        return FormatRecord(*common)
    is_multi = read_text(fields, "protocol") == ProtocolName.MULTI
    if not is_multi or not (disk := read_text(fields, "disk")):
        raise BadRecord(f"version {version} needs the protocol 'multi' and a disk name")
    directory_id = read_text(fields, "directory_id") if "directory_id" in fields else ""
    return FormatRecord(
        *common, ProtocolName.MULTI, disk, read_integer(fields, "epoch", 0), directory_id
    )


def original_format(
    cluster: str,
    node_id: NodeId,
    members: tuple[NodeId, ...],
    identity: str,
    protocol: ProtocolName,
) -> FormatRecord:
    """Return the format record of a disk that is formatted together with its cluster."""
    protocol_info(protocol)  # Reject an unknown name.
    if protocol == ProtocolName.SINGLE:
        return FormatRecord(cluster, node_id, members, identity)
    identity = identity or derived_identity(cluster, members)
    return FormatRecord(cluster, node_id, members, identity, protocol=protocol, disk=ORIGINAL_DISK)
