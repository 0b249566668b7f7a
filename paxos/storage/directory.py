"""The check that a path still names the directory that a node has locked."""

import os
from pathlib import Path


def check_same_directory(descriptor: int, path: Path) -> None:
    """Raise ``OSError`` unless the path names the open directory.

    A restart reads whatever the path names then. Records in another directory would be lost to it.
    """
    try:
        is_same = os.path.samestat(os.fstat(descriptor), path.stat())
    except FileNotFoundError, NotADirectoryError:
        is_same = False
    if not is_same:
        raise OSError(
            "this path no longer names the directory that the node locked: a volume was mounted "
            "or unmounted, or the directory was moved or deleted. Mount the volume before the "
            "node starts"
        )
