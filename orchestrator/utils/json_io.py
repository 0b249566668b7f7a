"""JSON as the lab writes it, and as it reads files that may hold anything."""

import json
from pathlib import Path
from typing import Any


def indented(data: Any) -> str:
    """For what people read, too."""
    return json.dumps(data, ensure_ascii=False, indent=1)


def compact(data: Any) -> bytes:
    """In one row: with an indentation the encoder is slower by far."""
    return json.dumps(data, ensure_ascii=False, separators=(",", ":")).encode()


def object_in(path: Path) -> dict[str, Any]:
    """The object that a file holds; empty if it holds none, or cannot be read."""
    try:
        found = json.loads(path.read_bytes())
    except (OSError, ValueError, RecursionError):
        return {}
    return found if isinstance(found, dict) else {}
