"""Helpers that run the web UI's log indexer in Node.js."""

from pathlib import Path
from typing import Any

from tests.support.web.nodejs import ask_node


def page(ask: str, **request: Any) -> Any:
    return ask_node("columns.mjs", {"ask": ask, **request})


def theirs(data: bytes, folder: Path, piece: int = 1 << 20, members: Any = None) -> bytes | str:
    """Return the web UI's index of a log, or its error message."""
    (folder / "log").write_bytes(data)
    request = {"from": str(folder / "log"), "to": str(folder / "index"), "piece": piece}
    sentence = page("index", **request, members=members)
    return str(sentence) if sentence is not None else (folder / "index").read_bytes()
