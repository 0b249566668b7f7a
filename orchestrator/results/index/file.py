"""``columns.bin``: the index that lets the web UI open a long run immediately.

The JSON log remains the source of truth. The index holds numbers, names and the offset of every
line, and the web UI fetches only the events that it shows. ``web/log/columns.js`` documents the
format, and writes the same bytes for a log that is opened in the browser.
"""

import io
import json
import os
import tempfile
import zlib
from collections.abc import Callable
from functools import partial
from itertools import compress, count
from pathlib import Path
from typing import Any, BinaryIO, Final

from orchestrator.results.index.indexer import Indexer
from orchestrator.results.index.tables import EVENTS, TABLES, TooLarge
from orchestrator.utils.json_io import object_in
from paxos import limits
from paxos.checker.input.blocks import BLOCK_BYTES, split_lines
from paxos.events import Event, problems
from paxos.events.event_format import CATALOGUE, INT_LIMIT, KINDS, SCHEMA_VERSION

NAME: Final = "columns.bin"
LOG: Final = "events.jsonl"

_MAGIC: Final = b"PXLCOL01"
_SAMPLE_BYTES: Final = 4096
_SAMPLE_COUNT: Final = 16
_MAX_CACHED_VALUES: Final = 10_000
_MAX_RUN_JSON_BYTES: Final = 10_000_000


class ColumnsError(Exception):
    """A log cannot be indexed. The message says where and why."""


def write_columns(folder: Path) -> Path:
    """Write the index next to a run's merged log, and return its path.

    The file is written under another name and renamed, so readers never see a partial file.

    Raises:
        ColumnsError: the log is missing or malformed. The message names the line.
    """
    log = folder / LOG
    try:
        data = log.read_bytes()
    except OSError as error:
        raise ColumnsError(f"{LOG} cannot be read: {error.strerror}") from error
    index = encode_columns(data, _members(folder), LOG)
    handle, part = tempfile.mkstemp(prefix=".columns-", dir=folder)
    try:
        with os.fdopen(handle, "wb") as out:
            out.write(index)
        Path(part).chmod(0o644)
        path = folder / NAME
        Path(part).replace(path)
    except OSError as error:
        Path(part).unlink(missing_ok=True)
        raise ColumnsError(f"{NAME} cannot be written: {error.strerror}") from error
    return path


def is_current(folder: Path) -> bool:
    """Return whether the index has the current format and matches the log next to it."""
    try:
        with (folder / NAME).open("rb") as index:
            head = index.read(16)
            if head[:8] != _MAGIC:
                return False
            header = json.loads(index.read(int.from_bytes(head[8:12], "little")))
        log = folder / LOG
        size = log.stat().st_size
        if header["size"] != size:
            return False
        with log.open("rb") as lines:
            return bool(header["digest"] == _digest(size, lines))
    except OSError, ValueError, KeyError, TypeError, RecursionError:
        return False


def encode_columns(data: bytes, members: list[str], name: str) -> bytes:
    """Build the index of a log.

    Args:
        members: the acceptors, if ``run.json`` lists them.
        name: the name of the log in error messages.

    Raises:
        ColumnsError: a line is not a valid event, or the log exceeds a limit.
    """
    _check_limits(data, name)
    indexer = Indexer(members)
    passes = _checker()
    # A blank line is added to the size of the next line.
    blank_bytes = 0
    torn = False
    for number, line in enumerate(io.BytesIO(data), start=1):
        if line.isspace():
            blank_bytes += len(line)
            continue
        event, problem = _parsed(line, passes)
        if problem is not None and number > 1 and not line.endswith(b"\n"):
            # A complete line ends in a newline, so text after the last newline is a truncated line.
            torn = True
        elif problem := problem or _add(indexer, event, line, blank_bytes):
            raise ColumnsError(f"{name}, line {number}: {problem}")
        blank_bytes = 0
    if indexer.count == 0:
        raise ColumnsError(f"{name} contains no events")
    indexer.clocks.settle()
    return _encode_file(indexer, len(data), _digest(len(data), io.BytesIO(data)), torn=torn)


def _check_limits(data: bytes, name: str) -> None:
    """Apply the limits to the whole log, which takes a small fraction of the time to index it."""
    blocks = iter(partial(io.BytesIO(data).read, BLOCK_BYTES), b"")
    skipped = limits.SkippedLines()
    first = 1
    number = 1
    try:
        for block_lines in split_lines(blocks, limits.scaled(limits.JSON_BYTES)):
            for index in limits.lines_to_measure(block_lines, limits.JSON_BYTES):
                number = first + index
                limits.check_length(block_lines[index])
                limits.check_json(block_lines[index])
            for number in compress(count(first), map(bytes.isspace, block_lines)):
                skipped.add(number, block_lines[number - first])
            first += len(block_lines)
    except limits.LimitError as error:
        raise ColumnsError(f"{name}, line {number}: {error}") from error


def _add(indexer: Indexer, event: Event, line: bytes, blank_bytes: int) -> str | None:
    """Index an event; return an error message, or ``None`` on success."""
    try:
        if indexer.add(event, len(line) + blank_bytes):
            indexer.tables["sharedText"].columns["byte"].frombytes(line.removesuffix(b"\n") + b"\n")
            indexer.tables["shared"].add(indexer.count - 1)
    except TooLarge as error:
        return str(error)
    except TypeError, ValueError, KeyError, AttributeError, IndexError:
        return "this line contradicts the ones before it, so the log cannot be shown."
    return None


def _encode_file(indexer: Indexer, size: int, digest: str, *, torn: bool) -> bytes:
    columns = []
    parts = []
    end = 0
    for table, types in TABLES.items():
        for name, kind in types.items():
            numbers = indexer.tables[table].columns[name]
            columns.append([f"{table}.{name}", kind, len(numbers), end])
            part = _padded(numbers.tobytes(), b"\0")
            parts.append(part)
            end += len(part)
    header = {
        "size": size,
        "digest": digest,
        "torn": torn,
        "events": EVENTS,
        "nodes": indexer.nodes,
        "ballots": indexer.ballots,
        "values": indexer.values,
        "quorums": indexer.quorums,
        "members": indexer.world["members"],
        "nodeSpans": indexer.node_spans,
        "walls": indexer.partitions,
        "steps": indexer.steps,
        "columns": columns,
    }
    text = _padded(json.dumps(header, separators=(",", ":")).encode("ascii"), b" ")
    head = _MAGIC + len(text).to_bytes(4, "little") + bytes(4)
    return b"".join([head, text, *parts])


def _padded(data: bytes, filler: bytes) -> bytes:
    return data + filler * (-len(data) % 8)


def _digest(size: int, log: BinaryIO) -> str:
    """Return the CRC-32 of samples of a log, including its start and its end."""
    if size <= _SAMPLE_BYTES * _SAMPLE_COUNT:
        return f"{zlib.crc32(log.read(size)):08x}"
    crc = 0
    for index in range(_SAMPLE_COUNT):
        log.seek((size - _SAMPLE_BYTES) * index // (_SAMPLE_COUNT - 1))
        crc = zlib.crc32(log.read(_SAMPLE_BYTES), crc)
    return f"{crc:08x}"


def _members(folder: Path) -> list[str]:
    """Return the acceptors that ``run.json`` lists, if any."""
    path = folder / "run.json"
    if not path.is_file() or path.stat().st_size > _MAX_RUN_JSON_BYTES:
        return []
    members = object_in(path).get("members")
    # An untrusted run.json may contain anything. Then the members are taken from the log.
    if not isinstance(members, list) or not all(map(KINDS["node"], members)):
        return []
    return [] if "orchestrator" in members else members


def _parsed(row: bytes, passes: Callable[[Any], bool]) -> tuple[Event, str | None]:
    try:
        line = json.loads(row)
    except ValueError, RecursionError:
        return {}, "it is not JSON"
    if passes(line):
        return line, None
    errors = problems(line)
    return line, errors[0] if errors else None


def _checker() -> Callable[[Any], bool]:
    """Return a fast validity check for events. The caller fully validates any event that fails."""

    def remembering(kind: str) -> Callable[[Any], bool]:
        check = KINDS[kind]
        valid_values: set[Any] = set()

        def fits(field: Any) -> bool:
            if isinstance(field, str) and field in valid_values:
                return True
            if not check(field):
                return False
            if len(valid_values) < _MAX_CACHED_VALUES:
                valid_values.add(field)
            return True

        return fits

    fast_checks: dict[str, Callable[[Any], bool]] = {
        **KINDS,
        "node": remembering("node"),
        "ballot": remembering("ballot"),
        "int": lambda field: type(field) is int and -INT_LIMIT < field < INT_LIMIT,
        "instance": lambda field: type(field) is int and 1 <= field < INT_LIMIT,
        "text": lambda field: type(field) is str,
    }

    def of(kind: str) -> Callable[[Any], bool]:
        plain: Callable[[Any], bool] = fast_checks[kind.removesuffix("?")]
        if not kind.endswith("?"):
            return plain
        return lambda field: field is None or plain(field)

    kinds = {
        event: {
            **{name: of(kind) for name, kind in CATALOGUE["header"].items()},
            **{name.removesuffix("?"): of(kind) for name, kind in entry["fields"].items()},
        }
        for event, entry in CATALOGUE["events"].items()
    }
    required_fields = {
        event: frozenset(
            [*CATALOGUE["header"], *(name for name in entry["fields"] if not name.endswith("?"))]
        )
        for event, entry in CATALOGUE["events"].items()
    }

    def passes(event: Any) -> bool:
        try:
            event_type = event["event"]
            fields = kinds[event_type]
            return (
                event["v"] == SCHEMA_VERSION
                and event["incarnation"] >= 1
                and event["seq"] >= 1
                and required_fields[event_type] <= event.keys()
                and all(fields[name](field) for name, field in event.items())
            )
        except KeyError, TypeError:
            return False

    return passes
