"""Helpers that run the web UI's log indexer in Node.js."""

import json
import struct
import tempfile
from pathlib import Path
from typing import Any

from tests.support.web.nodejs import ask_node


def page(ask: str, **request: Any) -> Any:
    return ask_node("columns.mjs", {"ask": ask, **request})


def index_of(data: bytes, piece: int = 1 << 20, members: Any = None) -> bytes | str:
    """Return the web UI's index of a log, or its error message."""
    with tempfile.TemporaryDirectory() as folder:
        log = Path(folder) / "log"
        index = Path(folder) / "index"
        log.write_bytes(data)
        error = page("index", **{"from": str(log)}, to=str(index), piece=piece, members=members)
        return index.read_bytes() if error is None else str(error)


def header_of(index: bytes | str) -> Any:
    """Return the JSON header of an index, which must not be an error message."""
    assert isinstance(index, bytes), index
    return json.loads(index[16 : 16 + int.from_bytes(index[8:12], "little")])


def column_of(index: bytes | str, name: str) -> list[Any]:
    """Return a column of an index, such as ``lines.ms``."""
    assert isinstance(index, bytes), index
    ((kind, count, offset),) = (row[1:] for row in header_of(index)["columns"] if row[0] == name)
    code = {"u8": "B", "i32": "i", "u32": "I", "f64": "d"}[kind]
    begin = 16 + int.from_bytes(index[8:12], "little")
    return list(struct.unpack_from(f"<{count}{code}", index, begin + offset))
