"""Writing a backup file, which must never destroy the last copy of a cluster's data.

A backup replaces only an earlier backup of its own cluster, or the one that its cluster started from.
A name does not identify a cluster, because a start script can create a new one under the name of a
lost one. So two backups are from the same cluster only if they also name a common directory.
"""

import os
import tempfile
from contextlib import suppress
from os import PathLike
from pathlib import Path
from typing import Final

from paxos.multi.arguments import MAX_SNAPSHOT_LIMIT_BYTES
from paxos.multi.backup_file import Backup, Source, is_backup, read_backup
from paxos.multi.disk import DIRECTORY_ID_DIGIT_COUNT
from paxos.multi.files import sync_folder
from paxos.multi.network.messages import max_message_bytes
from paxos.storage import Damaged, StorageError, Unsupported
from paxos.storage.fsync import sync_content

with suppress(ImportError):  # As in `files`.
    import fcntl

_TEMPORARY_PREFIX: Final = ".paxos-backup-"
_TEMPORARY_SUFFIX: Final = ".new"


def write_backup(path: str | PathLike[str], backup: Backup) -> None:
    """Create a backup file or replace an earlier one, atomically and durably. Raise ``OSError``."""
    target = Path(os.path.realpath(path))
    _check_target(target, backup)
    _remove_leftovers(target.parent)
    try:
        _replace(target, backup.encode())
    except OSError as error:
        raise OSError(
            error.errno,
            f"cannot write the backup {target}: {error.strerror}. Check that its folder exists, is "
            "writable and has room",
        ) from None


def file_version(path: Path) -> tuple[int, int] | None:
    """Return a value that changes when a file is replaced, or ``None`` if there is no file."""
    try:
        status = path.stat()
    except OSError:
        return None
    return status.st_ino, status.st_mtime_ns


def _check_target(target: Path, backup: Backup) -> None:
    if any(target.parent.glob("segment-*.jsonl")):
        raise OSError(f"{target} is in a node's directory: write the backup to another folder")
    if target.exists() and (reason := _why_keep(target, backup)):
        raise FileExistsError(
            f"{target} was not replaced, because it {reason}. To write this backup, give another "
            "file name, or move that file aside"
        )


def _why_keep(target: Path, new: Backup) -> str:
    """Return why an existing file must not be replaced by a backup, or an empty text."""
    assert new.source is not None, "only a stored backup can lack its source"
    try:
        if not is_backup(target):
            return "is not a backup"
        old = read_backup(target, max_message_bytes(1, MAX_SNAPSHOT_LIMIT_BYTES))
    except Damaged:
        return "is a damaged backup, which may be of another cluster"
    except Unsupported:
        return "is a backup of a later release"
    except OSError, StorageError:
        return "cannot be read, and may be the backup of another cluster"
    if old.cluster == new.cluster and _share_a_directory(old.source, new.source):
        if old.source and old.source.slot > new.source.slot:
            return f"holds a later state: slot {old.source.slot}, not {new.source.slot}"
        return ""
    if new.source.origin and old.digest == new.source.origin:
        return ""
    if old.cluster == new.cluster:
        owner = (
            f"a cluster named {old.cluster!r} with other directories: another cluster, or this one "
            "before all its disks were replaced"
        )
    else:
        owner = f"the cluster {old.cluster!r}, not of {new.cluster!r}"
    return (
        f"is a backup of {owner}. If that cluster is lost and has not been restored, this may be "
        "the last copy of its data: restore it as docs/how-to/back-up-a-service.md describes"
    )


def _share_a_directory(old: Source | None, new: Source) -> bool:
    if old is None:
        # Release 2.0.0 wrote that file, so its cluster had directories with the shorter IDs.
        return any(len(name) < DIRECTORY_ID_DIGIT_COUNT for name in new.directory_ids)
    return not old.directory_ids.isdisjoint(new.directory_ids)


def _replace(target: Path, content: bytes) -> None:
    # `mkstemp` creates the file with mode 600.
    descriptor, temporary = tempfile.mkstemp(_TEMPORARY_SUFFIX, _TEMPORARY_PREFIX, target.parent)
    try:
        with os.fdopen(descriptor, "wb") as file:
            # On a file system without locks, `_remove_leftovers` gets none either.
            with suppress(OSError):
                fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            file.write(content)
            file.flush()
            sync_content(descriptor)
            Path(temporary).replace(target)
    finally:
        Path(temporary).unlink(missing_ok=True)
    sync_folder(target.parent)


def _remove_leftovers(folder: Path) -> None:
    """Remove the temporary files of backups that were killed. A running backup has locked its file."""
    for path in folder.glob(f"{_TEMPORARY_PREFIX}????????{_TEMPORARY_SUFFIX}"):
        # An empty file may belong to a backup that is about to lock it.
        with suppress(OSError):
            if path.is_file() and not path.is_symlink() and path.stat().st_size:
                with path.open("r+b") as file:
                    fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    path.unlink()
