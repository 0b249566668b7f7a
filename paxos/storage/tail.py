"""What stands behind the last whole record of a segment: left by a crash, or by damage?

Blocks of a write that was not synced reach the disk in any order, so a power
loss may leave padding, a *hole*, with later bytes behind it. Lost blocks of
synced records would look the same, were it not for the marks: each line ends
with the last number that was synced before its batch. A mark behind the hole
that reaches it proves that what is missing had been durable.
"""

import re
from typing import Final

from paxos.storage.records import BadRecord, decode_line, has_mark, may_be_torn

BLOCK_BYTES: Final = 512
"""The least that a disk writes or leaves unwritten; every larger block is a multiple."""

_PIECE: Final = re.compile(rb"[^\t]+")
# No value can imitate it, for JSON escapes a newline. Of a mark whose first
# digits are in the hole it finds a lower number, which was synced all the more.
_MARK: Final = re.compile(rb"([0-9]{1,18})\}\n")
_NUMBER: Final = re.compile(rb'\{"number":([0-9]{1,18}),')


def verify_torn(tail: bytes, offset: int, number: int) -> None:
    """See that bytes with holes are what a power loss leaves of batches that were never synced.

    Args:
        tail: from the first record that is not whole to the last byte that is no padding.
        offset: where that is in its segment.

    Raises:
        BadRecord: they are not.
    """
    synced = max(map(int, _MARK.findall(tail)), default=0)
    if synced >= number:
        raise BadRecord(f"some of it is missing, and a later one says that {synced} was synced")
    for piece in _PIECE.finditer(tail):
        # A block holds what some write left in it. One byte that turned into a
        # tab is damage, also in the last batch.
        begins_well = piece.start() == 0 or (offset + piece.start()) % BLOCK_BYTES == 0
        ends_well = (
            piece.end() == len(tail)
            or piece[0].endswith(b"\n")
            or (offset + piece.end()) % BLOCK_BYTES == 0
        )
        if not (begins_well and ends_well):
            raise BadRecord("something stands behind padding that is no block of a disk")
        first, *lines = piece[0].split(b"\n")
        if piece.start() == 0 and not may_be_torn(first, number):
            decode_line(first, number)
        for line in lines[:-1]:
            number = _verify_later(line, number)


def _verify_later(line: bytes, after: int) -> int:
    """The number of a whole line behind a hole."""
    found = _NUMBER.match(line)
    if found is None or int(found[1]) <= after or not has_mark(line):
        raise BadRecord("what stands behind the padding is no later record with a mark")
    decode_line(line, int(found[1]))
    return int(found[1])
