"""Keys and values as the log shows them: text, or ``{"base64": ...}`` if they are not UTF-8."""

import base64
import hashlib
import json
from json.encoder import encode_basestring
from typing import Final

from paxos.events import Event, logged_value

Data = str | Event
"""A key or a value in the form of the log."""
Key = str | bytes
"""A key in a form that can be hashed."""

compact: Final = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode


def json_size(data: Data) -> int:
    """Return the number of bytes of a key or a value in compact JSON."""
    return len((encode_basestring(data) if isinstance(data, str) else compact(data)).encode())


def sha256(text: str) -> str:
    """Return the digest by which events refer to a store, a result or a watch's changes."""
    return hashlib.sha256(text.encode()).hexdigest()


def key_of(data: Data) -> Key:
    """Return a logged key or value as text or bytes. Invalid base64 counts as no bytes."""
    if isinstance(data, str):
        return data
    try:
        return base64.b64decode(data["base64"], validate=True)
    except ValueError, KeyError:
        return b""


def data_of(key: Key) -> Data:
    """Undo :func:`key_of`."""
    return key if isinstance(key, str) else {"base64": base64.b64encode(key).decode()}


def bytes_of(key: Key) -> bytes:
    """Return the bytes by which keys and values are ordered."""
    return key.encode() if isinstance(key, str) else key


def is_in_full(data: object) -> bool:
    """Return whether this is text or binary data, and not a number or the digest of a value."""
    if not isinstance(data, dict):
        return isinstance(data, str)
    try:
        bytes_of(key_of(data)).decode()
    except UnicodeDecodeError:
        return True
    return False


def shortened(value: Data) -> Data:
    """Return a value as arrivals and results show it: only its digest if it is long or binary."""
    if isinstance(value, str):
        return logged_value(value)
    if "base64" not in value:
        return value
    raw = bytes_of(key_of(value))
    return {"bytes": len(raw), "sha256": hashlib.sha256(raw).hexdigest()}


class Range:
    """The keys that an operation or a watch names: its ``key``, or all from there up to ``end``.

    Attributes:
        only: the key, if there is no ``end``.
    """

    def __init__(self, named: Event) -> None:
        first = key_of(named["key"])
        self.only = None if "end" in named else first
        self._first, self._end = bytes_of(first), bytes_of(key_of(named.get("end", "")))

    def __contains__(self, key: Key) -> bool:
        """Return whether a key is in the range. As in etcd, a zero byte means no end."""
        if self.only is not None:
            return key == self.only
        raw = bytes_of(key)
        return raw >= self._first and (raw < self._end or self._end == b"\0")
