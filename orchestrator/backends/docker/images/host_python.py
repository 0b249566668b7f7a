"""A copy of the running Python for the fallback base image, because Debian's is too old.

The copy has the interpreter, the standard library and the shared libraries that they load. It
leaves out the packages and other programs that the user installed beside them.
"""

import re
import sys
import sysconfig
import tarfile
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from orchestrator.backends.docker.images.commands import run

PREFIX: Final = Path("opt/python")
"""The place of the copy, relative to the image's root. Python finds its library from there."""

_LEFT_OUT: Final = (
    "__pycache__",
    "_test*",
    "_tkinter.*",
    "config-*",
    "idlelib",
    "site-packages",
    "sitecustomize.py",
    "test",
)

# The parts of glibc only work with the loader that they were built with, so the image's are used.
_GLIBC: Final = re.compile(r"lib(c|dl|m|pthread|resolv|rt|util)\.so|ld-linux")


def write_archive(archive: Path) -> None:
    """Write the copy as a tar file that is unpacked in the image's root."""
    home = Path(sys.base_prefix)
    interpreter = home / "bin" / f"python{sysconfig.get_python_version()}"
    stdlib = Path(sysconfig.get_path("stdlib"))
    modules = [path for path in stdlib.glob("lib-dynload/*.so") if not _is_left_out(path)]
    sources = {PREFIX / "bin" / "python3": interpreter, PREFIX / stdlib.relative_to(home): stdlib}
    for library in _shared_libraries([interpreter, *modules]):
        sources[PREFIX / "lib" / library.name] = library
    # A distribution keeps the wheel of pip outside the standard library.
    if pip_folder := sysconfig.get_config_var("WHEEL_PKG_DIR"):
        sources |= {wheel.relative_to("/"): wheel for wheel in Path(pip_folder).glob("*.whl")}
    with tarfile.open(archive, "w", dereference=True) as tar:
        for target, source in sources.items():
            tar.add(source, target, filter=_readable_entry)


def _shared_libraries(programs: Sequence[Path]) -> set[Path]:
    """Return the libraries that the programs load, except those of glibc."""
    # ldd fails for a statically linked interpreter, which needs no library.
    listing = run(["ldd", *map(str, programs)], check=False).stdout
    libraries = map(Path, re.findall(r"=> (/.+) \(0x", listing))
    return {library for library in libraries if not _GLIBC.match(library.name)}


def _is_left_out(path: Path) -> bool:
    return any(map(path.match, _LEFT_OUT))


def _readable_entry(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
    """Give a file to root and let a node's user read it, or leave it out."""
    if _is_left_out(Path(entry.name)):
        return None
    mode = 0o755 if entry.mode & 0o100 else 0o644
    return entry.replace(mode=mode, uid=0, gid=0, uname="root", gname="root", deep=False)
