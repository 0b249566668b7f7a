"""Location of the project's data files, in a clone or in an installed package.

A clone has the scenarios, the web UI and the Docker build files next to its packages. A wheel
has them in ``orchestrator/carried/``. Once per installation they are copied to the user's cache,
together with the packages that go into an image, to form a directory that looks like a clone.
"""

import contextlib
import errno
import hashlib
import os
import re
import shutil
import tempfile
from pathlib import Path
from typing import Final

NAME: Final = "paxos-lab"
CODE: Final = Path(__file__).resolve().parents[2]
"""The directory that holds the packages."""
_CARRIED: Final = CODE / "orchestrator" / "carried"
_IN_IMAGES: Final = ("node", "paxos")

IS_INSTALLED: Final = _CARRIED.is_dir()
SCHEMA: Final = (_CARRIED if IS_INSTALLED else CODE) / "scenarios" / "schema.json"
"""The scenario schema. Scenario files link to this path, so it must be stable. It therefore does
not point into the cache, whose path changes with each installation."""


def project() -> Path:
    """Return a directory that has the layout of a clone."""
    if not IS_INSTALLED:
        return CODE
    # Reinstalling changes the modification time, which gives a new cache directory.
    location_hash = hashlib.sha256(str(_CARRIED).encode()).hexdigest()[:12]
    modified_ns = _CARRIED.stat().st_mtime_ns
    folder = _cache() / f"{location_hash}-{modified_ns:x}"
    if not folder.is_dir():
        _build_project_copy(folder)
        for older in folder.parent.glob(f"{location_hash}-*"):
            # A name with another ending is the user's copy.
            if older != folder and re.fullmatch(rf"{location_hash}-[0-9a-f]+", older.name):
                shutil.rmtree(older, ignore_errors=True)
    return folder


def _cache() -> Path:
    """Return the user's cache directory, or a temporary one if that is not writable."""
    from platformdirs import user_cache_path  # noqa: PLC0415 - slow, and a clone does not need it

    default = user_cache_path(NAME, appauthor=False)
    with contextlib.suppress(OSError):
        default.mkdir(parents=True, exist_ok=True)
        if os.access(default, os.W_OK):
            return default
    user = os.geteuid()
    folder = Path(tempfile.gettempdir()) / f"{NAME}-{user}"
    folder.mkdir(mode=0o700, exist_ok=True)
    # Check the owner: any user could have created this directory, and we will run code from it.
    if folder.is_symlink() or folder.stat().st_uid != user:
        raise PermissionError(errno.EACCES, "it belongs to another user", str(folder))
    return folder


def _build_project_copy(folder: Path) -> None:
    folder.parent.mkdir(parents=True, exist_ok=True)
    # Build the directory under a temporary name and rename it atomically, because two commands may
    # start at once.
    with tempfile.TemporaryDirectory(dir=folder.parent) as work:
        staged = Path(work) / "made"
        shutil.copytree(_CARRIED, staged)
        for package in _IN_IMAGES:
            unneeded = shutil.ignore_patterns("__pycache__")
            shutil.copytree(CODE / package, staged / package, ignore=unneeded)
        try:
            staged.rename(folder)
        except OSError:
            if not folder.is_dir():
                raise


def enclosing_clone() -> Path | None:
    """Return the clone that contains the working directory, if any."""
    here = Path.cwd()
    for folder in (here, *here.parents):
        if (folder / "orchestrator" / "__main__.py").is_file() and (
            folder / "scenarios" / "schema.json"
        ).is_file():
            return folder
    return None
