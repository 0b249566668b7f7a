"""Helpers to write JSON, and to read JSON files that may be missing or invalid."""

import json
from pathlib import Path
from typing import Any

from paxos.limits import read_json


def indented(data: Any) -> str:
    """Encode as indented JSON, for output that people also read."""
    return json.dumps(data, ensure_ascii=False, indent=1)


def compact(data: Any) -> bytes:
    """Encode as one line of JSON, which is much faster than indenting."""
    return json.dumps(data, ensure_ascii=False, separators=(",", ":")).encode()


def object_in(path: Path) -> dict[str, Any]:
    """Return the JSON object in a file, or ``{}`` if it has none or cannot be read."""
    try:
        data = read_json(path)
    except OSError, ValueError, RecursionError:
        return {}
    return data if isinstance(data, dict) else {}
