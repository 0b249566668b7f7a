"""The project's folder, also where the lab was installed as a package.

A clone has scenarios, the page and what containers are built from beside its
packages. A wheel carries them in ``orchestrator/carried/``; from there, and
with the packages that go into an image, a folder like a clone is laid out once
for each installation, in the user's cache.
"""

import contextlib
import errno
import hashlib
import os
import shutil
import tempfile
from pathlib import Path
from typing import Final

from platformdirs import user_cache_path

NAME: Final = "paxos-lab"
CODE: Final = Path(__file__).resolve().parents[2]
"""The folder that holds the packages."""
_CARRIED: Final = CODE / "orchestrator" / "carried"
_IN_IMAGES: Final = ("node", "paxos")

IS_INSTALLED: Final = _CARRIED.is_dir()
SCHEMA: Final = (_CARRIED if IS_INSTALLED else CODE) / "scenarios" / "schema.json"
"""Files name it, so it is not the copy in the cache, which an upgrade removes."""


def project() -> Path:
    """The folder with everything that a clone has."""
    if not IS_INSTALLED:
        return CODE
    # Another installation at the same place is another folder.
    place = hashlib.sha256(str(_CARRIED).encode()).hexdigest()[:12]
    age = _CARRIED.stat().st_mtime_ns
    folder = _cache() / f"{place}-{age:x}"
    if not folder.is_dir():
        _lay_out(folder)
        for older in folder.parent.glob(f"{place}-*"):
            if older != folder:
                shutil.rmtree(older, ignore_errors=True)
    return folder


def _cache() -> Path:
    """The user's cache; a service or a container may have none that it can write."""
    usual = user_cache_path(NAME, appauthor=False)
    with contextlib.suppress(OSError):
        usual.mkdir(parents=True, exist_ok=True)
        if os.access(usual, os.W_OK):
            return usual
    me = os.geteuid()
    folder = Path(tempfile.gettempdir()) / f"{NAME}-{me}"
    folder.mkdir(mode=0o700, exist_ok=True)
    # Anybody may make a folder there, and this one holds what will be run.
    if folder.is_symlink() or folder.stat().st_uid != me:
        raise PermissionError(errno.EACCES, "it belongs to another user", str(folder))
    return folder


def _lay_out(folder: Path) -> None:
    folder.parent.mkdir(parents=True, exist_ok=True)
    # Whole or not there: two commands may begin at once.
    with tempfile.TemporaryDirectory(dir=folder.parent) as work:
        made = Path(work) / "made"
        shutil.copytree(_CARRIED, made)
        for package in _IN_IMAGES:
            unneeded = shutil.ignore_patterns("__pycache__")
            shutil.copytree(CODE / package, made / package, ignore=unneeded)
        try:
            made.rename(folder)
        except OSError:
            if not folder.is_dir():
                raise


def standing_in() -> Path | None:
    """The clone that one stands in, or in some folder of it."""
    here = Path.cwd()
    for folder in (here, *here.parents):
        if (folder / "orchestrator" / "__main__.py").is_file() and (
            folder / "scenarios" / "schema.json"
        ).is_file():
            return folder
    return None
