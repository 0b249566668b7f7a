"""The files under ``state/`` that Paxos Lab creates, recognised by their exact names.

Users keep notes and backups beside these files. A copy has the contents of its original, so only
the name tells the two apart.
"""

import contextlib
import os
import re
import shutil
from collections.abc import Collection, Iterable
from pathlib import Path
from typing import IO, Final

from orchestrator.utils.json_io import object_in
from orchestrator.utils.locks import LAB_LOCK
from orchestrator.utils.paths import PROJECT, LabPaths
from paxos.events.rules import OWN_CLASSES
from paxos.worlds import WorldName

_ANNOUNCEMENT: Final = re.compile(r"[0-9]{19}-[0-9]{1,9}")
"""The name of a directory in ``state/scenarios/``: a time in nanoseconds, and a process ID."""

# The variants of releases up to 3.0.0, which did not always call `record_name` for their disks.
# A new variant needs no entry.
_UNRECORDED_VARIANTS: Final = """
    accept-below-promise accepted-counted-twice accepted-forgotten accepts-once across-ballots
    answer-when-promised applied-slot-reused checkpoint-drops-tail commit-any-ballot corrupt-skipped
    counts-once-accepted disk-reformatted edited-lists expire-ignores-renewal expire-without-log
    half-quorum ignore-accepted late-promise leader-reads-alone lowest-report mark-covers-lost-vote
    most-reported never-retries new-disk-votes no-backoff no-sessions number-reused number-shared
    one-promise own-value-told past-the-stop promise-counted-twice promise-forgotten
    promise-not-raised promise-omits-accepted promise-one-slot promised-as-accepted promises-copied
    ranges-starve removed-node-votes reply-before-write skips-phase-1 small-quorum
    snapshot-without-sessions snapshot-without-voters stale-nack stale-promises strict-accept
    sync-lies sync-retried unknown-as-failed votes-after-compaction watch-skips-gap written-in-place
"""


def local_folders(paths: LabPaths, node_count: int) -> list[Path]:
    """Return the existing directories of all local clusters of one size."""
    folders = sorted((paths.state / "local").glob(f"{node_count}*/"))
    if not folders:
        return []
    codes = _any_of(["correct", OWN_CLASSES, *_UNRECORDED_VARIANTS.split()])
    runs = _any_of(["live", "fuzz", *_scenario_names(paths)])
    # See ``_folder_name`` in ``local/cluster.py``.
    unsafe = rf"-({codes}|quorums-[1-9]-[1-9])(-manual)?(-({runs}))?"
    known = re.compile(f"{node_count}(-multi)?({unsafe})?")
    return [path for path in folders if known.fullmatch(path.name) or _has_recorded_name(path)]


def record_name(folder: Path, lock: IO[bytes]) -> None:
    """Write a directory's name into its open lock file, which distinguishes it from a copy.

    The name may contain that of a variant, or that of a user's scenario, which is unknown once its
    runs are deleted.
    """
    # A node reports a full disk itself. Without the record, the directory is only kept.
    with contextlib.suppress(OSError):
        lock.truncate(0)
        os.write(lock.fileno(), os.fsencode(folder.name))


def _has_recorded_name(folder: Path) -> bool:
    try:
        return (folder / LAB_LOCK).read_bytes() == os.fsencode(folder.name)
    except OSError:
        return False


def _scenario_names(paths: LabPaths) -> set[str]:
    """Return the names of the bundled scenarios, and of those that have a recorded run."""
    bundled = {path.stem for path in (PROJECT / "scenarios").rglob("*.yaml")}
    recorded = {str(object_in(path).get("scenario")) for path in paths.logs.glob("*/run.json")}
    return bundled | {f"multi-{name}" for name in bundled} | recorded


def _any_of(names: Iterable[str]) -> str:
    return "|".join(map(re.escape, names))


def cluster_paths(folder: Path, members: Collection[str]) -> list[Path]:
    """Return the paths to delete in order to remove a cluster's directory; see :func:`_paths`."""
    forms = ("{}", "{}.log", "{}.log.old", "{}.stderr", ".{}.new")
    names = [LAB_LOCK, "classes", *(form.format(node) for form in forms for node in members)]
    return _paths(folder, re.compile(_any_of(names)))


def announcement_paths(paths: LabPaths) -> list[Path]:
    """Return the paths to delete in order to remove the copies of recent scenarios' events."""
    return _paths(paths.state / "scenarios", _ANNOUNCEMENT)


def _paths(folder: Path, own_name: re.Pattern[str]) -> list[Path]:
    """Return a directory if all its entries are ours, and otherwise only those entries.

    A directory that is a symbolic link is never returned, because a user made the link.
    """
    if not folder.is_dir():
        return []
    entries = sorted(folder.glob("*"))
    own = [path for path in entries if own_name.fullmatch(path.name)]
    return [folder] if own == entries and not folder.is_symlink() else own


def delete(path: Path) -> None:
    """Delete a file or a directory if it exists. Of a symbolic link, delete only the link."""
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


def remaining_entries(lab_paths: LabPaths, node_counts: Iterable[int]) -> list[Path]:
    """Return what lies in and beside the directories of clusters that have been deleted."""
    state = lab_paths.state
    paths = sorted((state / "scenarios").glob("*"))
    for count in node_counts:
        for world in (WorldName.LOCAL, WorldName.DOCKER):
            paths += sorted((state / world).glob(f"{count}*"))
    return paths
