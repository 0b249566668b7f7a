"""Removal of a user's source code from what the server sends without the token, and from sites.

The description of a run with ``--classes`` holds the whole file, which may be a student's solution.
"""

import json
from typing import Any


def without_source(description: dict[str, Any]) -> dict[str, Any]:
    """Return a run's description with only the name and the hash of the user's file."""
    if not isinstance(classes := description.get("classes"), dict):
        return description
    return description | {"classes": {key: classes[key] for key in classes if key != "text"}}


def json_without_source(data: bytes) -> bytes:
    """Apply :func:`without_source` to the content of ``run.json`` or ``live.json``.

    A damaged description is cut off before its field ``classes``.
    """
    before, field, _ = data.partition(b'"classes"')
    if not field:
        return data
    try:
        description = json.loads(data)
    except ValueError, RecursionError:
        return before
    return (
        json.dumps(without_source(description)).encode()
        if isinstance(description, dict)
        else before
    )
