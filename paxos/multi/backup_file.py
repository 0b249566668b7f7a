"""The backup file: a cluster's data, without its members, disks and sessions.

Its first line has a fixed word, the format's version and the SHA-256 of the rest. The rest is one
JSON object. Users store these files, so every later release must read them.
"""

import hashlib
import json
import re
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final, Self

from paxos.multi_protocol.data import to_json
from paxos.multi_protocol.learner import Learner
from paxos.storage import Damaged, StorageError, Unsupported

_SIGNATURE: Final = b"paxos-backup "
_VERSION: Final = 1
_HEADER: Final = re.compile(_SIGNATURE + rb"([1-9][0-9]{0,8}) (.*)\n")
_MAX_HEADER_BYTES: Final = 256
_ORIGIN_DIGIT_COUNT: Final = 16
_DATA_FIELDS: Final = ("machine", "revision", "entries", "binary", "stamp", "leases")
"""The fields of a dumped store that are data. The others describe the cluster that holds it."""


@dataclass(frozen=True, slots=True)
class Source:
    """The cluster and the slot that a backup was taken from. A restore ignores this.

    Attributes:
        slot: the last slot that is applied to the data. It may not be chosen.
        directory_ids: the random IDs of the cluster's directories, as far as the node knew them.
            Unlike the cluster's name, a later cluster cannot have them too.
        origin: the :attr:`Backup.digest` of the backup that the cluster started from, if any.
    """

    slot: int
    directory_ids: frozenset[str]
    origin: str


@dataclass(frozen=True, slots=True)
class Backup:
    """The content of a backup file.

    Attributes:
        cluster: the name of the cluster that the data is from.
        data: the machine's snapshot or the store's keys, in the JSON fields of a checkpoint.
        source: ``None`` in a file of release 2.0.0.
    """

    cluster: str
    data: dict[str, Any]
    source: Source | None

    @classmethod
    def of_learner(cls, cluster: str, learner: Learner, directory_ids: Iterable[str]) -> Self:
        """Return the backup of the store or the machine to which a learner has applied the log."""
        fields = json.loads(learner.store.dump())
        data = {name: fields[name] for name in _DATA_FIELDS if name in fields}
        source = Source(learner.applied, frozenset(directory_ids), learner.store.origin)
        return cls(cluster, data, source)

    @property
    def digest(self) -> str:
        """A checksum of the name and the data, which a restored cluster keeps as its origin."""
        return _checksum(_line({"cluster": self.cluster, "data": self.data}))[:_ORIGIN_DIGIT_COUNT]

    def encode(self) -> bytes:
        """Return the content of the file."""
        fields: dict[str, Any] = {"cluster": self.cluster, "data": self.data}
        if source := self.source:
            fields["source"] = {
                "slot": source.slot,
                "directory_ids": sorted(source.directory_ids),
                "origin": source.origin,
            }
        body = _line(fields)
        return _SIGNATURE + f"{_VERSION} {_checksum(body)}\n".encode() + body


def _line(fields: dict[str, Any]) -> bytes:
    return f"{to_json(fields)}\n".encode()


def _checksum(body: bytes) -> str:
    return hashlib.sha256(body).hexdigest()


def is_backup(path: Path) -> bool:
    """Return whether a path names a file that starts like a backup."""
    if not path.is_file():
        return False
    with path.open("rb") as file:
        return file.read(len(_SIGNATURE)) == _SIGNATURE


def read_backup(path: Path, limit_bytes: int) -> Backup:
    """Read and verify a backup file of at most this size. Raise ``StorageError``."""
    try:
        size_bytes = path.stat().st_size
        if not is_backup(path):
            raise StorageError(
                f"{path} is not a backup: pass a file that Node.backup or backup_directory wrote"
            )
        if size_bytes > limit_bytes:
            raise too_large(path, size_bytes)
        return _decode(path, path.read_bytes())
    except OSError as error:
        raise StorageError(
            f"cannot read the backup {path}: {error.strerror}. Check the path, and that this user "
            "may read the file. If this node has started before, leave out backup= and create=True"
        ) from error


def too_large(path: Path, size_bytes: int) -> StorageError:
    """Return the error for a backup that exceeds the snapshot limit."""
    return StorageError(
        f"the backup {path} is too large, with {size_bytes:,} bytes: give all nodes a higher "
        "snapshot_limit_bytes, such as that of the old cluster"
    )


def _decode(path: Path, content: bytes) -> Backup:
    header = _HEADER.match(content[:_MAX_HEADER_BYTES])
    if header and (version := int(header[1])) > _VERSION:
        raise Unsupported(
            f"the backup {path} has version {version}, but this release reads up to version "
            f"{_VERSION}: use a later release"
        )
    if not header or header[2] != _checksum(content[header.end() :]).encode():
        raise Damaged(
            f"the backup {path} is damaged or truncated, because its checksum is wrong: copy it "
            "again, or use another backup"
        )
    fields = json.loads(content[header.end() :])
    source = None
    if stored := fields.get("source"):
        source = Source(stored["slot"], frozenset(stored["directory_ids"]), stored["origin"])
    return Backup(fields["cluster"], fields["data"], source)
