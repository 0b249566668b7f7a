"""One segment: its name, its layout, how it is made and how it is read.

A segment has its full length from the start: records, then padding, then one
newline. So a record that is written later changes no length, and a file that
was cut short is known by its end. Padding is tabs: blanks to JSON, a terminal
shows nothing of them, and no record has one, for JSON escapes it in a text.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from paxos.storage import records
from paxos.storage.errors import STAY_DOWN, Damaged, StrayFile, Unsupported
from paxos.storage.files import Files
from paxos.storage.tail import verify_torn

SEGMENT_BYTES: Final = 16 * 1024
"""The length of a segment; that of one with a larger batch in it is a multiple."""
RESERVE_BYTES: Final = 128
"""What stays free in a segment in use, so that there is always room to seal it."""
TEMPORARY: Final = "segment.new"
"""What a segment is called while it is made. Left behind by a crash it means nothing."""
PREPARED: Final = "prepared.jsonl"
"""What the first segment is called until all directories of its cluster have one."""
RECOVERING: Final = "segment.recovering"
"""What it is called while the disk that it replaces is moved aside. Every version refuses it."""

_PADDING: Final = b"\t"
_END: Final = b"\t\n"
_NAME: Final = re.compile(r"segment-(?!0+\.)([0-9]{6}|[1-9][0-9]{6,})\.jsonl")


def segment_name(index: int) -> str:
    """What a segment is called, counted from 1."""
    return f"segment-{index:06}.jsonl"


def list_segments(names: Iterable[str]) -> list[str]:
    """The segments among the names of a directory, in order.

    Raises:
        Damaged: one is missing between others, or a name is nearly a segment's.
    """
    numbers = set()
    for name in sorted(names):
        match = _NAME.fullmatch(name)
        if match:
            numbers.add(int(match[1]))
        elif name == RECOVERING:
            raise Damaged("its recovery was begun and not finished. Recover it again.")
        elif name.startswith("segment") and name != TEMPORARY:
            raise StrayFile(
                f"{name} is not the name of a segment, and might be the newest one renamed. "
                f"If somebody put it there, move it away. Else: {STAY_DOWN}."
            )
    segments = [segment_name(index) for index in range(1, len(numbers) + 1)]
    for index, name in enumerate(segments, 1):
        if index not in numbers:
            newest = segment_name(max(numbers))
            raise Damaged(f"{name} is missing, and {newest} is there. {STAY_DOWN}.")
    return segments


def is_blank(data: bytes) -> bool:
    """Whether a segment's bytes are padding alone."""
    return data.endswith(_END) and not data[:-1].strip(_PADDING)


@dataclass(frozen=True, slots=True)
class Segment:
    """What one segment holds.

    Attributes:
        byte_count: its full length.
        content: the lines of its whole records.
        sealed: whether the last of them is the seal.
        torn: what there is from the first record on that is not whole.
        marked: whether the last whole record so far has a mark.
    """

    name: str
    byte_count: int
    content: bytes
    entries: tuple[records.Entry, ...]
    sealed: bool
    torn: bytes
    marked: bool = False


def read_segment(name: str, data: bytes, first_number: int, *, marked: bool = False) -> Segment:
    """Read and verify a segment whose first record has the given number.

    ``marked`` says whether the record before it has a mark.

    Raises:
        Damaged: there is anything but whole records, what a crash leaves of
            unsynced ones, and padding.
        Unsupported: a sound record of a kind or version unknown here.
    """
    if not data.endswith(_END):
        raise Damaged(
            f"{name} is too short or was changed: its {len(data)} bytes do not end in a tab and "
            f"a newline. No crash shortens a segment. {STAY_DOWN}."
        )
    entries: list[records.Entry] = []
    end, last = 0, len(data) - 1
    while (stop := data.find(b"\n", end, last)) >= 0:
        line = data[end:stop]
        if marked and _PADDING in line:
            break
        entries.append(_read_record(name, line, end, first_number + len(entries)))
        end, marked = stop + 1, records.has_mark(line)
        if isinstance(entries[-1], records.SealedRecord):
            break
    content, torn = data[:end], data[end:last].rstrip(_PADDING)
    sealed = bool(entries) and isinstance(entries[-1], records.SealedRecord)
    if torn and sealed:
        raise Damaged(
            f"{name}, offset {end}: something stands behind the seal, which is the last record of "
            f"a segment. {STAY_DOWN}."
        )
    number = first_number + len(entries)
    if marked and _PADDING in torn:
        try:
            verify_torn(torn, end, number)
        except records.BadRecord as error:
            raise _damaged(name, end, number, str(error)) from error
    elif torn and not records.may_be_torn(torn, number):
        # Whole but for its newline, or nothing that a crash leaves. The former
        # is kept: its checksum says that it is all there, and this way a
        # newline that is lost later cannot take a promise with it.
        entries.append(_read_record(name, torn, end, number))
        sealed = isinstance(entries[-1], records.SealedRecord)
        content, torn, marked = content + torn + b"\n", b"", records.has_mark(torn)
    return Segment(name, len(data), content, tuple(entries), sealed, torn, marked)


def make_segment(files: Files, name: str, content: bytes, size: int = 0) -> int:
    """Make a segment beside its place, and put it there when it is durable.

    The place holds what it held before, or the whole of the new, at every
    moment; and the new when this returns, whatever crash comes.

    Args:
        name: the segment's name. One that has it is replaced.
        content: the lines that it begins with.
        size: how many bytes of further lines there shall be room for.

    Returns:
        Its length.

    Raises:
        OSError: as :class:`Files`.
    """
    needed = len(content) + size + RESERVE_BYTES
    byte_count = -(-needed // SEGMENT_BYTES) * SEGMENT_BYTES
    # A crash may have left a temporary file that is longer. Written over to
    # its end it is as good as new.
    if TEMPORARY in files.names():
        byte_count = max(byte_count, len(files.read(TEMPORARY)))
    padding = _PADDING * (byte_count - len(content) - len(_END))
    files.write(TEMPORARY, 0, content + padding + _END)
    files.sync(TEMPORARY)
    files.rename(TEMPORARY, name)
    files.sync_directory()
    return byte_count


def _read_record(name: str, line: bytes, offset: int, number: int) -> records.Entry:
    try:
        return records.decode_line(line, number)
    except records.UnknownRecord as error:
        raise Unsupported(
            f"{name}, record {number} at offset {offset}: {error}. Start the version that wrote "
            "it; the directory is unchanged."
        ) from error
    except records.BadRecord as error:
        what = "something stands behind the padding" if line[:1] == _PADDING else str(error)
        raise _damaged(name, offset, number, what) from error


def _damaged(name: str, offset: int, number: int, what: str) -> Damaged:
    where = f"{name}, record {number} at offset {offset}"
    return Damaged(f"{where}: {what}. No crash does this. {STAY_DOWN}.")
