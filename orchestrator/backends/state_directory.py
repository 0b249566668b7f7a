"""Functions that read, corrupt or empty a node's state directory, or a copy of it."""

from pathlib import Path
from typing import Any

from node.state.files import LOCK, RealFiles
from node.state.formatting import read_directory
from orchestrator.utils.errors import LabError
from paxos.storage import StorageError
from paxos.storage.damage import corrupt, emptied
from paxos.storage.errors import advised


def read_state_directory(folder: Path) -> dict[str, Any]:
    """Return the contents of a state directory as a JSON object.

    Raises:
        LabError: it is not a state directory, or is damaged.
    """
    try:
        return read_directory(folder)
    except (OSError, StorageError) as error:
        raise LabError(f"the disk of {folder.name} cannot be read: {advised(error)}") from error


def corrupt_directory(folder: Path) -> str:
    """Change one byte of the last acceptor record, and describe the change.

    Raises:
        LabError: there is no such record.
    """
    files = RealFiles(folder)
    try:
        place = corrupt(files)
    except (OSError, StorageError, LookupError) as error:
        raise LabError(f"the disk of {folder.name} cannot be corrupted: {error}") from error
    finally:
        files.close()
    return f"one byte of its last record is another: {place}"


def empty_directory(folder: Path) -> str:
    """Delete everything that a node has written, and describe what was deleted.

    Raises:
        LabError: the directory held no state.
    """
    try:
        kept = emptied(RealFiles(folder))
        state_names = RealFiles(folder).names()
        # Subdirectories hold earlier disks, which were set aside.
        lost = sorted(path for path in folder.iterdir() if path.name != LOCK and path.is_file())
        for path in lost:
            path.unlink()
        for name, content in kept.items():
            (folder / name).write_bytes(content)
    except (OSError, StorageError) as error:
        raise LabError(f"the disk of {folder.name} cannot be emptied: {error}") from error
    gone = ", ".join(path.name for path in lost if path.name in state_names)
    return f"its directory is empty; gone are {gone}"
