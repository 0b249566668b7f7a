"""What may happen to a directory while its node is down: a corrupt record, a lost disk.

Not for nodes: for whoever injects such faults, over real files or virtual ones.
"""

import re
from contextlib import suppress
from typing import Final

from paxos.storage.files import Files
from paxos.storage.segments import list_segments

STARTS: Final = "starts"
"""A file that stands in for what is known beside a lost disk: how often its node was started.

A start counts from it, if it starts at all, and so gives none of its lines a
name that was given before. It makes no directory less empty.
"""

_INCARNATION: Final = re.compile(rb',"(?:incarnation|starts)":([0-9]{1,10})\}')
_PROMISED: Final = re.compile(
    rb'"record":\{"kind":"acceptor","instance":[0-9]+,"promised":"([0-9])'
)


def corrupt(files: Files) -> str:
    """Change one byte of the last acceptor record: the first digit of its promise.

    Returns:
        Where: the name of the file and the offset of the byte.

    Raises:
        LookupError: the directory holds no acceptor record.
        StorageError, OSError: it could not be read or written.
    """
    for name in reversed(list_segments(files.names())):
        found = [match.start(1) for match in _PROMISED.finditer(files.read(name))]
        if found:
            offset = found[-1]
            digit = files.read(name)[offset]
            files.write(name, offset, bytes([digit ^ 1]))
            files.sync(name)
            return f"{name}, offset {offset}"
    raise LookupError(f"{files} holds no acceptor record that could be corrupted")


def emptied(files: Files) -> dict[str, bytes]:
    """What the empty disk holds that takes the place of a lost one: :data:`STARTS`.

    Raises:
        OSError: it could not be read.
    """
    return {STARTS: b"%d\n" % starts_of(files)}


def starts_of(files: Files) -> int:
    """The last incarnation of a directory in any state, by what can be read of it.

    Raises:
        OSError: it could not be listed.
    """
    starts = [0]
    for name in files.names():
        with suppress(OSError, ValueError):
            content = files.read(name)
            starts += map(int, _INCARNATION.findall(content))
            if name == STARTS:
                starts.append(int(content))
    return max(starts)
