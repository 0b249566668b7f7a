"""The crash-safe steps that set a disk aside. :mod:`node.state.recovery` describes them."""

from itertools import count
from pathlib import Path
from typing import Final

from node.state.files import RealFiles, sync_folder
from node.state.inspection import Health, Survey
from paxos.protocol import NodeId, node_name
from paxos.storage.formatting import first_line
from paxos.storage.records import FormatRecord
from paxos.storage.segments import RECOVERING, make_segment, segment_name

ASIDE: Final = "aside"
"""Name prefix of a directory that holds an old disk, such as ``aside-1``."""


def why_not_replaceable(found: Survey, node_id: NodeId) -> str | None:
    """Describe a problem of the disk that a new disk in the same place would not solve, if any."""
    refusals = {
        Health.UNWRITABLE: "has lost nothing: free some space on it, or make it writable",
        Health.PREPARED: "was never used: start the cluster to finish formatting it",
        Health.UNSUPPORTED: "was written by another version of Paxos Lab: run that version",
    }
    for health, refusal in refusals.items():
        if node_id in found.having(health):
            return f"the disk of {node_name(node_id)} {refusal}"
    return None


def swap_disk(folder: Path, files: RealFiles, record: FormatRecord) -> str:
    """Carry out the three steps. Return the subdirectory with the old disk, or "" if none."""
    make_segment(files, RECOVERING, first_line(record))
    return finish_swap(folder, files)


def finish_swap(folder: Path, files: RealFiles) -> str:
    """Carry out the steps after the first, or what an interruption left of them."""
    aside = move_aside(folder, files)
    files.rename(RECOVERING, segment_name(1))
    files.sync_directory()
    return aside


def move_aside(folder: Path, files: RealFiles) -> str:
    """Move a disk into a new subdirectory. Return its name, or "" if nothing was left to move."""
    filling = folder / f"{ASIDE}.new"
    for name in files.names():
        # Subdirectories are not state: they hold older disks or belong to the file system.
        if name != RECOVERING and (name.startswith("segment") or not (folder / name).is_dir()):
            if not filling.is_dir():
                filling.mkdir()
                files.sync_directory()
            (folder / name).rename(_free(filling / name))
    if not filling.is_dir():
        return ""
    sync_folder(filling)
    kept = filling.rename(folder / f"{ASIDE}-{last_aside(folder) + 1}")
    files.sync_directory()
    return kept.name


def last_aside(folder: Path) -> int:
    """Return the number of the disk that was set aside last, or 0."""
    suffixes = (path.name.removeprefix(f"{ASIDE}-") for path in folder.glob(f"{ASIDE}-*"))
    return max((int(suffix) for suffix in suffixes if suffix.isdecimal()), default=0)


def _free(path: Path) -> Path:
    """Return ``path``, or a numbered variant if it exists.

    ``path`` can exist if an interrupted replacement moved the file aside, and someone then restored
    a copy to the state directory.
    """
    if not path.exists():
        return path
    names = (path.with_name(f"{path.name}-{number}") for number in count(1))
    return next(name for name in names if not name.exists())
