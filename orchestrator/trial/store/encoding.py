"""The encoding of messages and records. It accepts the same data as the skeleton's JSON.

The runs repeat the same few messages, so each is passed through JSON only once, and is then kept
in the much faster format of ``marshal``.
"""

import json
import marshal
from functools import lru_cache
from typing import Any


def encode(data: Any) -> bytes:
    """Return data as it would come back from JSON, and refuse data that would be changed."""
    try:
        exact = marshal.dumps(data)
    except ValueError:  # JSON also takes subclasses, such as defaultdict.
        return _through_json(data)
    return _cached(exact)


def decode(encoded: bytes) -> Any:
    """Return a new copy of the data."""
    return marshal.loads(encoded)  # noqa: S302 - only this process has written it


@lru_cache(maxsize=20_000)
def _cached(exact: bytes) -> bytes:
    return _through_json(decode(exact))


def _through_json(data: Any) -> bytes:
    if (copy := json.loads(json.dumps(data))) != data:
        raise TypeError(f"JSON would change {data!r}. Use no tuples, and only strings as keys.")
    return marshal.dumps(copy)
