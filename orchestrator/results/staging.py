"""Staging of run directories, and clean-up after an orchestrator that was killed.

A run directory is written under a unique hidden name, ``.<run>.lab-part.<process>``, and is
renamed when it is complete. Its writer holds a lock on it. A directory counts as left over only
if its process is gone *and* the lock is free, because a process ID alone is unreliable: each
container has its own IDs.
"""

import contextlib
import fcntl
import os
import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from orchestrator.utils.locks import lock
from orchestrator.utils.system import is_running

_PART: Final = "lab-part"
_FEED: Final = "lab-feed"
_RUN: Final = r"\d{8}-\d{6}-.+"
_STAGING_NAME: Final = re.compile(rf"\.({_RUN})\.({_PART}|{_FEED})\.(\d{{1,10}})")
_LATEST: Final = re.compile(r"\.latest-(\d{1,10})")


def part_of(logs: Path, run: str) -> Path:
    """Return the staging path at which this process writes a run directory."""
    return logs / f".{run}.{_PART}.{os.getpid()}"


def aside_of(logs: Path, run: str) -> Path:
    """Return the path that holds a live run's events while its directory is being written."""
    return logs / f".{run}.{_FEED}.{os.getpid()}"


@contextlib.contextmanager
def made(folder: Path) -> Iterator[None]:
    """Create a directory and lock it.

    Before the lock is taken, an orchestrator in another container, which cannot see this
    process, may remove the directory as left over. The directory is then created again.

    Raises:
        OSError: the directory already exists or cannot be created.
    """
    while True:
        folder.mkdir(parents=True)
        with contextlib.ExitStack() as stack:
            try:
                stack.enter_context(held(folder))
            except FileNotFoundError:
                continue
            if folder.is_dir():
                yield
                return


@contextlib.contextmanager
def held(folder: Path) -> Iterator[None]:
    """Lock a directory against clean-up. The lock survives a rename."""
    handle = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    try:
        lock(handle, fcntl.LOCK_SH)
        yield
    finally:
        os.close(handle)


def clear_leftovers(logs: Path) -> None:
    """Remove a killed orchestrator's partial directories, and restore a live run's events.

    Anything that cannot be removed is left for the next call.
    """
    with contextlib.suppress(OSError):
        for path in sorted(logs.glob(".*")):
            with contextlib.suppress(OSError):
                _clear(path)


def _clear(path: Path) -> None:
    latest = _LATEST.fullmatch(path.name)
    is_leftover = latest is not None and path.is_symlink() and not is_running(int(latest[1]))
    if is_leftover and re.fullmatch(_RUN, str(path.readlink())):
        path.unlink()
    match = _STAGING_NAME.fullmatch(path.name)
    if match is None or path.is_symlink() or not path.is_dir() or is_running(int(match[3])):
        return
    with contextlib.ExitStack() as locks:
        handle = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
        locks.callback(os.close, handle)
        # If the file system does not support locks, this call raises, and the directory is kept.
        fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
        run = path.with_name(match[1])
        if match[2] == _FEED and not run.exists():
            # These events are the only record of that run.
            path.rename(run)
        else:
            shutil.rmtree(path)
