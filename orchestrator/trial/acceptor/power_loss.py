"""A power loss for a folder: what provably never reached the disk is taken back.

``cachestat`` (Linux 6.5) says that a file has unsynced pages. That is not enough: a correct
program may sync its record and then write a note behind it. So there must be proof that
*nothing* was synced of what is taken back:

- Pages that were there before are mapped for writing. The kernel withdraws that right when it
  writes a page out, so asking for it once more is a page fault if, and only if, it did.
- Pages that are new have no place on the disk yet, which ``FIEMAP`` tells.

In doubt a file stays as it is, and names always do.
"""

import contextlib
import ctypes
import fcntl
import mmap
import os
import resource
import struct
import sys
import tempfile
from pathlib import Path
from typing import Final

from node.state.fsync import sync_content

_SYS_CACHESTAT: Final = 451
_MADV_POPULATE_WRITE: Final = 23
_RUSAGE_THREAD: Final = 1
_FS_IOC_FIEMAP: Final = 0xC020660B
_EXTENT_DELALLOC: Final = 4
_FIEMAP: Final = struct.Struct("=QQIII4x")
_EXTENT_FLAGS: Final = struct.Struct("=40xI12x")
_EXTENT_LIMIT_COUNT: Final = 64
_FILE_LIMIT_BYTES: Final = 64 << 20


class Power(contextlib.ExitStack):
    """Syncs a folder, and watches it from then on, until it is closed."""

    def __init__(self, folder: Path) -> None:
        super().__init__()
        self._folder = folder
        self._before: dict[int, tuple[mmap.mmap, bytes]] = {}
        for path in files(folder):
            with contextlib.suppress(OSError, ValueError), path.open("r+b") as file:
                sync_content(file.fileno())
                about = os.fstat(file.fileno())
                if 0 < about.st_size <= _FILE_LIMIT_BYTES:
                    pages = self.enter_context(mmap.mmap(file.fileno(), about.st_size))
                    pages.madvise(_MADV_POPULATE_WRITE)
                    if len(held := file.read()) == len(pages):
                        self._before[about.st_ino] = pages, held

    def lose(self) -> list[str]:
        """Once nobody writes any more: the names of the files that have lost something."""
        lost = []
        for path in files(self._folder):
            with contextlib.suppress(OSError), path.open("r+b") as file:
                if not _dirty_count(file.fileno()):
                    continue
                pages, held = self._before.get(path.stat().st_ino, (None, b""))
                if pages is None or _was_written_out(pages):
                    held = b""
                if _has_no_place(file.fileno(), len(held)) and file.read(len(held) + 1) != held:
                    file.seek(0)
                    file.write(held)
                    file.truncate()
                    lost.append(str(path.relative_to(self._folder)))
        return lost


def can_be_lost(folder: Path) -> bool:
    """Whether this system, on this folder's disk, takes what is unsynced and nothing else."""
    # More than once: anybody's `sync` spoils a try.
    return sys.platform == "linux" and any(_passes(folder) for _ in range(3))


def files(folder: Path) -> list[Path]:
    """The plain files below a folder; no link is followed."""
    found = (Path(place, name) for place, _, names in os.walk(folder) for name in names)
    return sorted(path for path in found if path.is_file() and not path.is_symlink())


def _passes(folder: Path) -> bool:
    with tempfile.TemporaryDirectory(dir=folder) as place:
        for name in ("old", "old-synced"):
            Path(place, name).write_bytes(b"before")
        with Power(Path(place)) as power:
            for name in ("old-synced", "new-synced", "old", "new"):
                with Path(place, name).open("ab", buffering=0) as file:
                    file.write(b"record")
                    if name.endswith("synced"):
                        sync_content(file.fileno())
                    file.write(b"note")
            return power.lose() == ["new", "old"]


def _dirty_count(file: int) -> int:
    """Of its pages; 0 where the system does not say."""
    whole, counts = (ctypes.c_uint64 * 2)(), (ctypes.c_uint64 * 5)()
    ctypes.CDLL(None).syscall(_SYS_CACHESTAT, file, whole, counts, 0)
    return int(counts[1])


def _was_written_out(pages: mmap.mmap) -> bool:
    before = resource.getrusage(_RUSAGE_THREAD)
    pages.madvise(_MADV_POPULATE_WRITE)
    after = resource.getrusage(_RUSAGE_THREAD)
    return (before.ru_minflt, before.ru_majflt) != (after.ru_minflt, after.ru_majflt)


def _has_no_place(file: int, behind_bytes: int) -> bool:
    start = behind_bytes + -behind_bytes % mmap.PAGESIZE
    asked = bytearray(_FIEMAP.pack(start, 1 << 62, 0, 0, _EXTENT_LIMIT_COUNT))
    asked += bytes(_EXTENT_FLAGS.size * _EXTENT_LIMIT_COUNT)
    fcntl.ioctl(file, _FS_IOC_FIEMAP, asked)
    count = _FIEMAP.unpack_from(asked)[3]
    extents = list(_EXTENT_FLAGS.iter_unpack(asked[_FIEMAP.size :]))[:count]
    return count < _EXTENT_LIMIT_COUNT and all(flags & _EXTENT_DELALLOC for (flags,) in extents)
