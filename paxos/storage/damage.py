"""Disk fault injection while a node is down: a corrupt record or a lost disk.

It works on real and virtual files. Correct nodes do not use it.
"""

import re
from contextlib import suppress
from typing import Final

from paxos.storage.files import Files
from paxos.storage.segments import _segment_indexes, segment_name

STARTS: Final = "starts"
"""The file that records how often the node was started. Only a replacement disk has it.

The file stands in for a start count that a real system would store elsewhere. A node that starts
from such a disk continues
its incarnation numbers from that count, so event IDs are never reused. A directory with
only this file counts as empty.
"""

_INCARNATION: Final = re.compile(rb',"(?:incarnation|starts)":([0-9]{1,10})\}')
# In a checkpoint record, the field ``store`` comes after the field ``incarnation``. The store is
# left out of the search for
# incarnations, because it holds clients' keys, which can be any text.
_STORE: Final = re.compile(rb',"store":[^\n]*')
_PROMISED: Final = re.compile(
    rb'"record":\{"kind":"(?:acceptor","instance|checkpoint","slot)":[0-9]+,"promised":"([0-9])'
)


def corrupt(files: Files) -> str:
    """Change the first digit of the promised ballot in the last acceptor record or checkpoint.

    Returns:
        The file name and the byte's offset, as text.

    Raises:
        LookupError: the directory holds no acceptor record.
        StorageError, OSError: it could not be read or written.
    """
    for name in map(segment_name, reversed(_segment_indexes(files.names()))):
        found = [match.start(1) for match in _PROMISED.finditer(files.read(name))]
        if found:
            offset = found[-1]
            digit = files.read(name)[offset]
            files.write(name, offset, bytes([digit ^ 1]))
            files.sync(name)
            return f"{name}, offset {offset}"
    raise LookupError(f"{files} holds no acceptor record that could be corrupted")


def emptied(files: Files) -> dict[str, bytes]:
    """Return the contents of the empty disk that replaces a lost one: only :data:`STARTS`.

    Raises:
        OSError: the directory could not be read.
    """
    return {STARTS: b"%d\n" % starts_of(files)}


def starts_of(files: Files) -> int:
    """Return the highest incarnation that can be read from a directory, even a damaged one.

    Raises:
        OSError: the directory could not be listed.
    """
    starts = [0]
    for name in files.names():
        with suppress(OSError, ValueError):
            content = files.read(name)
            starts += map(int, _INCARNATION.findall(_STORE.sub(b"}", content)))
            if name == STARTS:
                starts.append(int(content))
    return max(starts)
