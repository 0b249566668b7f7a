"""The lab's own files: locks that keep two runs off one cluster, and whose they are."""

import contextlib
import errno
import fcntl
import functools
import os
import pwd
import shlex
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Final

from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, Places

LAB_LOCK: Final = "lab.lock"
"""Its name in the folder of a cluster."""
WAIT_FOR_IT: Final = "wait for it to finish, or stop it with Ctrl-C in its terminal"

_NO_LOCKS: Final = frozenset({errno.ENOLCK, errno.ENOSYS, errno.ENOTSUP, errno.EOPNOTSUPP})
_NO_RIGHT: Final = frozenset({errno.EACCES, errno.EPERM, errno.EROFS})


def lock(handle: IO[bytes] | int, how: int) -> None:
    """Lock an open file or folder, or go on without where its file system has no locks.

    Raises:
        BlockingIOError: another process has it.
    """
    try:
        fcntl.flock(handle, how)
    except OSError as error:
        if error.errno not in _NO_LOCKS:
            raise
        _say_without()


@functools.cache
def _say_without() -> None:
    print(
        "The state directory is on a file system without locks, so concurrent runs are not "
        "detected. Start only one run at a time.",
        file=sys.stderr,
    )


def own_folder(places: Places, folder: Path, what: str) -> IO[bytes]:
    """Keep other runs off a folder below ``state/``, as long as what is returned is open.

    Args:
        folder: is made where it is missing.
        what: is said to be in use when another run has it.

    Raises:
        LabError: another run has it, or it cannot be written.
    """
    try:
        folder.mkdir(parents=True, exist_ok=True)
        held = (folder / LAB_LOCK).open("ab")
    except OSError as error:
        raise LabError(refusal(places.home, folder, error)) from error
    try:
        lock(held, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        held.close()
        raise LabError(f"another run uses {what}: {WAIT_FOR_IT}") from None
    return held


def in_use(folder: Path) -> bool:
    """Whether a run that goes on now has locked these disks."""
    path = folder / LAB_LOCK
    if not path.is_file():
        return False
    with path.open("rb") as held:
        try:
            lock(held, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


@contextlib.contextmanager
def writing(places: Places, folder: Path) -> Iterator[None]:
    """Say in a sentence whose a folder is, or that it is read-only, where that stops a run.

    Raises:
        LabError: it cannot be written.
    """
    try:
        yield
    except OSError as error:
        if error.errno not in _NO_RIGHT:
            raise
        raise LabError(refusal(places.home, folder, error)) from error


def refusal(home: Path, path: Path, error: OSError) -> str:
    """Why a path below the lab's home cannot be written, and what to do."""
    me, owner = os.geteuid(), _owner(Path(error.filename or path))
    if isinstance(error, PermissionError) and _owner(home) == me != owner:
        return (
            f"{path} belongs to {_name(owner)}, probably after `sudo make`; "
            f"fix it with `sudo chown -R {_name(me)} {shlex.quote(str(home))}`"
        )
    return (
        f"{path} cannot be written: {error.strerror}. "
        f"Set {HOME_VARIABLE}=FOLDER to store runs and disks elsewhere"
    )


def _owner(path: Path) -> int:
    """Whose a path is, or else the folder in which it would be made."""
    there = next(one for one in (path, *path.parents) if os.path.lexists(one))
    return there.lstat().st_uid


def _name(user: int) -> str:
    try:
        return pwd.getpwuid(user).pw_name
    except KeyError:
        return str(user)
