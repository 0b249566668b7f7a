"""The format of the files ``starts`` and ``refusals``: one line with a CRC-32 and a JSON object."""

import json
import zlib
from collections.abc import Mapping
from typing import Any


def encode_line(fields: Mapping[str, Any]) -> bytes:
    """Return a file's content."""
    text = json.dumps(fields).encode()
    return b"%08x %b\n" % (zlib.crc32(text), text)


def decode_line(content: bytes) -> Any:
    """Undo :func:`encode_line`, or raise ``ValueError``. Padding is ignored."""
    checksum, text = content.strip().split(b" ", 1)
    if int(checksum, 16) != zlib.crc32(text):
        raise ValueError("the checksum is wrong")
    return json.loads(text)
