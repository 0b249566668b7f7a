"""The one way to the disk: every sync of nodes and lab goes through here.

Linux and BSD promise durability by fsync. Apple's fsync leaves data in the
drive's cache, its Python has no fdatasync, and ``F_FULLFSYNC`` is the promise.
"""

import errno
import fcntl
import functools
import os
import sys
from typing import Final

_NO_SUCH_SERVICE: Final = frozenset({errno.ENOTSUP, errno.EOPNOTSUPP, errno.ENOTTY, errno.EINVAL})
"""What a file system says that has no ``F_FULLFSYNC``; any other error is a failed sync."""


def sync_content(descriptor: int) -> None:
    """Return once content and length of a file are durable."""
    if not _flushed(descriptor):
        getattr(os, "fdatasync", os.fsync)(descriptor)


def sync_names(descriptor: int) -> None:
    """Return once the names in a directory are durable."""
    if not _flushed(descriptor):
        os.fsync(descriptor)


def _flushed(descriptor: int) -> bool:
    """Whether Apple's own service did it, which only Apple's Python names."""
    command = getattr(fcntl, "F_FULLFSYNC", None)
    if command is None:
        return False
    try:
        fcntl.fcntl(descriptor, command)
    except OSError as error:
        if error.errno not in _NO_SUCH_SERVICE:
            raise
        _say_weaker()
        return False
    return True


@functools.cache
def _say_weaker() -> None:
    print(  # noqa: T201 - standard output is the log, and this is no line of it.
        "warning: this file system does not support F_FULLFSYNC. Falling back to\n"
        "fsync, so a power loss may lose data that is still in the drive's cache.",
        file=sys.stderr,
    )
