"""Reading of raw lines from log files, in the forms in which people share them.

Besides plain JSON lines, it accepts gzip (detected by content, not by name), UTF-16 as
PowerShell writes it, a byte order mark, blank lines, and the prefix of ``docker compose logs``.
For any other kind of file, the error says what the file is. The limits on the size of a file and
of its lines are applied here, before any JSON is parsed.
"""

import gzip
import json
import re
import zlib
from collections.abc import Iterator, Sequence
from functools import partial
from io import BufferedReader
from itertools import chain, compress, count
from operator import not_
from pathlib import Path
from typing import Final

from paxos import limits
from paxos.checker.input import blocks
from paxos.events import LogFormatError
from paxos.text import as_utf8

MERGED: Final = "events.jsonl"
GZ: Final = ".gz"
NODE_FILE: Final = re.compile(r"(n[1-9][0-9]*|g[1-9]|orchestrator)\.jsonl(?:\.gz)?")
"""The name of a file that holds one writer's events."""

LINE_LIMIT_BYTES: Final = limits.JSON_BYTES
"""The longest line that is read, because a line must fit in memory."""
UNPACKED_LIMIT_BYTES: Final = 1 << 33
"""The largest size of a log file, uncompressed: about thirty million events."""
_EXPANSION: Final = 150
"""The highest ratio of unpacked to packed size in a gzip file. For real logs it is about 16."""
# A short log of long, repetitive values compresses far better, so the ratio is not limited
# for a log within both of these sizes.
_FREE_LINES: Final = 20_000
_FREE_BYTES: Final = 128 << 20

_COLOUR: Final = re.compile(rb"\x1b\[[0-9;]*m")
_MARK: Final = b"\xef\xbb\xbf"
_CONTAINER: Final = rb"[\w.-]++ *+\| ?"
# The prefix that `docker compose logs` adds: the container and, optionally, a timestamp.
_PREFIX: Final = re.compile(
    rb"\s*+(?:" + _CONTAINER + rb")?(?:\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:?\d\d) )?\s*"
)
# The usual beginnings of an event. Only the other lines may have to be skipped.
_EVENT_START: Final = re.compile(
    rb"(?:\x1b\[[0-9;]*+m)?(?:" + _CONTAINER + rb")?(?:\x1b\[0m)?"
    rb"(?:\d{4}-\d\d-\d\dT[\d:.]++Z )? *+\{"
)
# A container's other output and the messages of compose itself are not events.
_OTHER_OUTPUT: Final = re.compile(_CONTAINER + rb"|[\w.-]++ exited with code |Attaching to ")

_UNPACK: Final = "unpack it, then check the directory or the .jsonl files in it"
_PACKED: Final = {
    b"PK\x03\x04": "a zip archive",
    b"7z\xbc\xaf\x27\x1c": "a 7z archive",
    b"\xfd7zXZ\0": "compressed with xz",
    b"BZh": "compressed with bzip2",
    b"\x28\xb5\x2f\xfd": "compressed with zstd",
}
_TAR_MARK_AT: Final = 257


def raw_lines(path: Path) -> Iterator[tuple[int, bytes]]:
    """Yield a file's numbered lines, each as UTF-8 that starts with its JSON.

    Blank lines and other output of containers are skipped.

    Raises:
        LogFormatError: the file is not a log (the message says what it is), or it exceeds
            a limit.
    """
    for first, lines, is_bare in _checked_blocks(path):
        if is_bare:
            yield from enumerate(lines, first)
            continue
        for number, raw in enumerate(lines, first):
            if line := raw if raw[:2] == b'{"' else _unwrapped(raw):
                yield number, line


def plain_name(file: Path) -> str:
    """Return a file's name without ``.gz``."""
    return file.name.removesuffix(GZ)


def check_limits(files: Sequence[Path]) -> int | None:
    """Apply the limits to whole files, which takes a small fraction of the time to parse them.

    Returns:
        The number of lines, or ``None`` if there is a pipe, which can be read only once.

    Raises:
        LogFormatError: as :func:`raw_lines`.
    """
    stored = [file for file in files if file.is_file()]
    for file in stored:
        _check_size(file)
    line_count = sum(len(lines) for file in stored for _, lines, _ in _checked_blocks(file))
    return line_count if len(stored) == len(files) else None


def _checked_blocks(path: Path) -> Iterator[tuple[int, list[bytes], bool]]:
    """Yield blocks of lines that are within the limits.

    Each item is (number of the first line, lines, whether all the lines start with JSON).
    """
    try:
        with path.open("rb") as file:
            _check_size(path)
            yield from _blocks_of(path, file)
    except limits.LimitError as error:
        raise LogFormatError(f"{path} {error}") from error
    except EOFError as error:
        raise LogFormatError(
            f"{path} is a truncated gzip file: fetch it again, or extract the readable "
            "part with `zcat` and check that"
        ) from error
    except (gzip.BadGzipFile, zlib.error) as error:
        raise LogFormatError(f"{path} is a damaged gzip file: {error}") from error


def _blocks_of(path: Path, file: BufferedReader) -> Iterator[tuple[int, list[bytes], bool]]:
    unpacker = blocks.Unpacker(file) if file.peek(2).startswith(blocks.GZIP) else None
    chunks = unpacker.blocks() if unpacker else iter(partial(file.read, blocks.BLOCK_BYTES), b"")
    begin = next(chunks, b"")
    if begin.startswith(blocks.GZIP):
        raise LogFormatError(f"{path} is compressed with gzip twice: unpack it once")
    chunks = as_utf8(chain([begin], chunks))
    has_events = False
    first = 1
    byte_count = 0
    skipped = limits.SkippedLines()
    for lines in blocks.split_lines(chunks, limits.scaled(LINE_LIMIT_BYTES)):
        if not has_events:
            has_events = _check_first_line(path, begin, first, lines)
        for index in limits.lines_to_measure(lines, LINE_LIMIT_BYTES):
            _check_line(path, first + index, lines[index], _unwrapped(lines[index]))
        if unpacker:
            byte_count += sum(map(len, lines))
            _check_unpacked(path, unpacker.packed_bytes, first + len(lines) - 1, byte_count)
        # If the first and the last line in sort order share a prefix, then all lines have it.
        is_bare = min(lines)[:2] == max(lines)[:2] == b'{"'
        if not is_bare:
            _count_skipped(path, first, lines, skipped)
        yield first, lines, is_bare
        first += len(lines)


def _check_size(path: Path) -> None:
    if path.stat().st_size > (most := limits.scaled(UNPACKED_LIMIT_BYTES)):
        raise _too_large(path, f"is larger than {most >> 30} GB")


def _check_first_line(path: Path, begin: bytes, first: int, lines: list[bytes]) -> bool:
    """Check the first line that is not skipped, and return whether there is one."""
    for number, raw in enumerate(lines, first):
        if line := _unwrapped(raw):
            _check_line(path, number, raw, line)
            _look_for_other_form(path, begin, line)
            return True
    return False


def _count_skipped(
    path: Path, first: int, lines: list[bytes], skipped: limits.SkippedLines
) -> None:
    for index in compress(count(), map(not_, map(_EVENT_START.match, lines))):
        raw = lines[index]
        if raw.isspace() or not _unwrapped(raw):
            try:
                skipped.add(first + index, raw)
            except limits.LimitError as error:
                raise LogFormatError(f"{path}:{first + index}: {error}") from error


def _check_line(path: Path, number: int, raw: bytes, line: bytes) -> None:
    """Apply the limits to a line as it was read (``raw``) and without its prefix (``line``)."""
    try:
        limits.check_length(raw, LINE_LIMIT_BYTES)
        limits.check_json(line)
    except limits.LimitError as error:
        raise LogFormatError(f"{path}:{number} is not a log event: {error}") from error


def _check_unpacked(path: Path, packed_bytes: int, line_count: int, byte_count: int) -> None:
    """Apply the limits to what has been unpacked from the first ``packed_bytes`` of a file."""
    factor = limits.factor()
    if byte_count > UNPACKED_LIMIT_BYTES * factor:
        raise _too_large(path, f"unpacks to more than {UNPACKED_LIMIT_BYTES * factor >> 30} GB")
    is_due = byte_count > _FREE_BYTES or line_count > _FREE_LINES
    if is_due and byte_count > _EXPANSION * factor * packed_bytes:
        raise _too_large(path, f"unpacks to more than {_EXPANSION * factor} times its size")


def _too_large(path: Path, problem: str) -> LogFormatError:
    return LogFormatError(f"{path} {problem}: check a part of it, or, {limits.how_to_raise()}")


def _unwrapped(raw: bytes) -> bytes:
    """Strip any prefix from a line. Return ``b""`` if the line is not part of the log."""
    brace = raw.find(b"{")
    before = _COLOUR.sub(b"", raw[: brace if brace >= 0 else len(raw)]).replace(_MARK, b"")
    if not before.strip():
        return raw[brace:] if brace >= 0 else b""
    if brace >= 0 and _PREFIX.fullmatch(before):
        return raw[brace:]
    return b"" if raw.endswith(b"\n") and _OTHER_OUTPUT.match(before) else raw


def _look_for_other_form(path: Path, begin: bytes, line: bytes) -> None:
    """Reject a file whose first line shows that it is not a log.

    Raises:
        LogFormatError: the message says what the file is and what to do.
    """
    text = line.removeprefix(_MARK).strip()
    if text != b"{" and text.startswith(b"{"):
        if _is_other_object(text):
            raise LogFormatError(
                f"{path} is not a log: its JSON is not an event; to check a run, pass its directory"
            )
        return
    for mark, what in _PACKED.items():
        if begin.startswith(mark):
            raise LogFormatError(f"{path} is {what}: {_UNPACK}")
    if begin[_TAR_MARK_AT:].startswith(b"ustar"):
        raise LogFormatError(f"{path} is a tar archive: {_UNPACK}")
    raise LogFormatError(f"{path} is not a log: {_other_text(text)}")


def _is_other_object(text: bytes) -> bool:
    try:
        parsed = json.loads(text)
    except ValueError, RecursionError:
        return False  # the reader reports a better error
    return isinstance(parsed, dict) and "event" not in parsed


def _other_text(text: bytes) -> str:
    """Describe a file by its first non-blank line, and say what to do."""
    if text.startswith(b"["):
        return "it is a JSON array, but a log has one event per line; convert it with `jq -c '.[]'`"
    if text == b"{":
        return (
            "it is multi-line JSON, but a log has one event per line; convert events with "
            "`jq -c .`, or pass the run directory"
        )
    if text.startswith(b"<"):
        return "it is a page (HTML or XML); save the log itself, not the page that shows it"
    shown = text.decode("utf-8", "replace").expandtabs(1)
    if "\N{REPLACEMENT CHARACTER}" in shown or not shown.isprintable():
        return "it is not text; pass a run directory, or the .jsonl files in it"
    shown = shown[:40]
    if text.count(b",") + text.count(b";") + text.count(b"\t") >= 2:
        return f"it is a table ({shown!r}), but a log has one JSON event per line"
    return f"it is plain text ({shown!r}), but a log has one JSON event per line"
