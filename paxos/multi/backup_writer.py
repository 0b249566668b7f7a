"""Writing a backup file, which must never destroy the last copy of a cluster's data.

A backup replaces only a backup of its own cluster that is known to be no later. A name does not
identify a cluster, because a start script can create a new one under the name of a lost one. So two
backups are from the same cluster only if they also name a common directory.

A file may hold an acknowledged write in any of its slots. A new backup is sure to have that write
only if it knows the slot to be chosen, because a mere vote may be a deposed leader's.
"""

import errno
import os
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from os import PathLike
from pathlib import Path
from typing import Final

from paxos.multi.arguments import MAX_SNAPSHOT_LIMIT_BYTES
from paxos.multi.backup_file import Backup, is_backup, read_backup
from paxos.multi.files import sync_folder
from paxos.multi.network.messages import max_message_bytes
from paxos.storage import Damaged, StorageError, Unsupported
from paxos.storage.fsync import sync_content

with suppress(ImportError):  # As in `files`.
    import fcntl

_TEMPORARY_PREFIX: Final = ".paxos-backup-"
_TEMPORARY_SUFFIX: Final = ".new"
_LOCK_TIMEOUT_S: Final = 60
_LOCK_RETRY_INTERVAL_S: Final = 0.01


def write_backup(path: str | PathLike[str], backup: Backup, chosen_slot: int) -> None:
    """Create a backup file or replace an earlier one, atomically and durably. Raise ``OSError``.

    Args:
        chosen_slot: the last of the backup's slots that is known to be chosen.
    """
    target = Path(os.path.realpath(path))
    if any(target.parent.glob("segment-*.jsonl")):
        raise OSError(f"{target} is in a node's directory: write the backup to another folder")
    _remove_leftovers(target.parent)
    try:
        # Without the lock, another member could write a later backup between check and rename.
        with _temporary_file(target.parent, backup.encode()) as temporary, _locked(target.parent):
            reason = _why_keep(target, backup, chosen_slot) if target.exists() else ""
            if not reason:
                temporary.replace(target)
                sync_folder(target.parent)
    except OSError as error:
        raise OSError(
            error.errno,
            f"cannot write the backup {target}: {error.strerror}. Check that its folder exists, is "
            "writable and has room",
        ) from None
    if reason:
        raise FileExistsError(
            f"{target} was not replaced, because it {reason}. To write this backup, give another "
            "file name, or move that file aside"
        )


def file_version(path: Path) -> tuple[int, int] | None:
    """Return a value that changes when a file is replaced, or ``None`` if there is no file."""
    try:
        status = path.stat()
    except OSError:
        return None
    return status.st_ino, status.st_mtime_ns


def _why_keep(target: Path, new: Backup, chosen_slot: int) -> str:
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
    if old.cluster != new.cluster:
        return _belongs_to(f"the cluster {old.cluster!r}, not of {new.cluster!r}")
    if old.source is None:
        return "is a backup of release 2.0.0, which may hold a later state or another cluster's"
    # Directories from before release 0.8.0 all have the empty ID, so it identifies no cluster.
    if not any(old.source.directory_ids & new.source.directory_ids):
        return _belongs_to(
            f"a cluster named {old.cluster!r} that shares no directory ID with this one: another "
            "cluster, or this one before all its disks were replaced"
        )
    # A killed node lacks the mark for its last vote, and its backup may still be repeated.
    is_repeated = old.source.slot <= new.source.slot and old.data == new.data
    if old.source.slot <= chosen_slot or is_repeated:
        return ""
    return (
        f"may hold writes that this backup lacks: it ends at slot {old.source.slot}, and this "
        f"backup is known to be chosen only up to slot {chosen_slot}"
    )


def _belongs_to(owner: str) -> str:
    return (
        f"is a backup of {owner}. If that cluster is lost and has not been restored, this may be "
        "the last copy of its data: restore it as docs/how-to/operate-a-service.md describes"
    )


@contextmanager
def _temporary_file(folder: Path, content: bytes) -> Iterator[Path]:
    """Yield a durable file with this content. Remove it afterwards, unless it has been renamed."""
    # `mkstemp` creates the file with mode 600.
    descriptor, name = tempfile.mkstemp(_TEMPORARY_SUFFIX, _TEMPORARY_PREFIX, folder)
    try:
        with os.fdopen(descriptor, "wb") as file:
            # On a file system without locks, `_remove_leftovers` gets none either.
            with suppress(OSError):
                fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            file.write(content)
            file.flush()
            sync_content(descriptor)
            yield Path(name)
    finally:
        Path(name).unlink(missing_ok=True)


@contextmanager
def _locked(folder: Path) -> Iterator[None]:
    """Keep other backups from renaming a file in this folder, if its file system has locks."""
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        deadline_s = time.monotonic() + _LOCK_TIMEOUT_S
        while _is_locked_elsewhere(descriptor):
            if time.monotonic() >= deadline_s:
                problem = f"another process has held a lock on its folder for {_LOCK_TIMEOUT_S} s"
                raise OSError(errno.ETIMEDOUT, problem)
            time.sleep(_LOCK_RETRY_INTERVAL_S)
        yield
    finally:
        with suppress(OSError):  # Closing alone would leave the lock to a forked process.
            fcntl.flock(descriptor, fcntl.LOCK_UN)
        os.close(descriptor)


def _is_locked_elsewhere(descriptor: int) -> bool:
    """Take a lock unless another backup has it."""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


def _remove_leftovers(folder: Path) -> None:
    """Remove the temporary files of backups that were killed. A running backup has locked its file."""
    for path in folder.glob(f"{_TEMPORARY_PREFIX}????????{_TEMPORARY_SUFFIX}"):
        # An empty file may belong to a backup that is about to lock it.
        with suppress(OSError):
            if path.is_file() and not path.is_symlink() and path.stat().st_size:
                with path.open("r+b") as file:
                    fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    path.unlink()
