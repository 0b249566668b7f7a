"""Confinement of a graded submission with Landlock, Linux's sandbox for unprivileged processes."""

import mimetypes
import os
import shutil
import site
import sys
import sysconfig
import tempfile
import zoneinfo
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from orchestrator.utils.resources import CODE

PACKAGES: Final = ("node", "orchestrator", "paxos")

_SYSTEM_PATHS: Final = (
    "/bin",
    "/dev/urandom",
    "/dev/zero",
    "/etc/ld.so.cache",
    "/etc/localtime",
    "/lib",
    "/lib64",
    "/usr/bin",
    "/usr/lib",
    "/usr/lib64",
    "/usr/share/zoneinfo",
)
_KEPT_VARIABLES: Final = (
    # Where Python and Paxos Lab find and cache their own files.
    "HOME",
    "LD_LIBRARY_PATH",
    "PYTHONDONTWRITEBYTECODE",
    "PYTHONHOME",
    "PYTHONPYCACHEPREFIX",
    "PYTHONTZPATH",
    "XDG_CACHE_HOME",
    # How file names are encoded.
    "LANG",
    "LC_ALL",
    "LC_CTYPE",
    "PYTHONUTF8",
)


def can_confine() -> bool:
    """Return whether this system has Landlock, and lets this process use it."""
    if sys.platform == "linux":
        import landlockpy  # noqa: PLC0415 - it is installed only on Linux

        try:
            return landlockpy.supported()
        except OSError:  # A container's filter may forbid the system call.
            return False
    else:
        return False


@contextmanager
def copied_packages() -> Iterator[str]:
    """Yield a temporary folder with a copy of Paxos Lab's packages, for the workers to import.

    Landlock's rules have no effect on some file systems, such as Docker Desktop's bind mounts. A
    confined process could read nothing of a clone that is stored there.
    """
    # A worker needs no data of an installed package, and no bytecode that is still being written.
    unneeded = shutil.ignore_patterns("carried", "*.pyc.*")
    with tempfile.TemporaryDirectory(prefix="paxos-grade-", ignore_cleanup_errors=True) as folder:
        for name in PACKAGES:
            shutil.copytree(
                CODE / name, Path(folder, name), ignore=unneeded, ignore_dangling_symlinks=True
            )
        yield folder


def worker_environment(packages: str) -> dict[str, str]:
    """Return the variables that a worker needs. Its forks could find any others in their memory."""
    kept = {name: os.environ[name] for name in _KEPT_VARIABLES if name in os.environ}
    return kept | {"PATH": os.defpath, "PYTHONPATH": os.pathsep.join([packages, *sys.path])}


def readable_paths() -> list[Path]:
    """Return the installation: Python, its packages, and the system's programs and libraries.

    It includes neither a whole clone nor all of ``sys.path``, where the submissions may be.
    """
    prefixes = (sys.prefix, sys.base_prefix)
    paths: list[str | Path] = [
        *_SYSTEM_PATHS,
        *zoneinfo.TZPATH,
        *map(Path, mimetypes.knownfiles),
        *(Path(prefix, name) for prefix in prefixes for name in ("bin", "lib", "pyvenv.cfg")),
        *(sysconfig.get_path(name) for name in ("stdlib", "platstdlib")),
        *site.getsitepackages(),
        site.getusersitepackages(),
        *(CODE / package for package in PACKAGES),
    ]
    # Unlike Path.exists, this raises no error for a folder that the user may not enter.
    return [Path(path).resolve() for path in paths if os.path.exists(path)]  # noqa: PTH110


def confine(readable: Iterable[Path], writable: Iterable[Path]) -> None:
    """Restrict this process and its descendants for good. The process must have no other thread.

    The network, and signals to other processes, are denied too if the kernel can do that.
    """
    assert sys.platform == "linux", "Landlock is a feature of Linux"
    from landlockpy import AccessFS, Ruleset, Scope  # noqa: PLC0415 - as above

    read_file = AccessFS.READ_FILE | AccessFS.EXECUTE
    with Ruleset(scoped=Scope.SIGNAL | Scope.ABSTRACT_UNIX_SOCKET) as rules:
        for path in readable:
            rules.allow_path(path, read_file | AccessFS.READ_DIR if path.is_dir() else read_file)
        for path in writable:
            # With a device file of its own, root could open the whole disk.
            rules.allow_path(path, rules.handled_fs & ~(AccessFS.MAKE_BLOCK | AccessFS.MAKE_CHAR))
        rules.allow_path(os.devnull, AccessFS.READ_FILE | AccessFS.WRITE_FILE)
        rules.restrict()
