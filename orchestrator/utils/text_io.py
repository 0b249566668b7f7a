"""A reader for text files in any Unicode encoding and with any line endings."""

import re
from json import detect_encoding
from pathlib import Path
from typing import Final

from orchestrator.utils.errors import LabError

_LINE_END: Final = re.compile(r"\r\n?|\n")


def read_text(path: Path) -> str:
    """Read a UTF-8, UTF-16 or UTF-32 file, and normalise its line endings.

    The encoding is detected from the first bytes.

    Raises:
        LabError: the file cannot be read, or uses a legacy code page, which cannot be detected.
    """
    try:
        data = path.read_bytes()
    except OSError as error:
        raise LabError(f"{path} cannot be read: {error.strerror}") from error
    encoding = detect_encoding(data)
    try:
        return _LINE_END.sub("\n", data.decode(encoding))
    except UnicodeDecodeError as error:
        rows = _LINE_END.split(error.object[: error.start].decode(encoding, "replace"))
        raise LabError(
            f"{path}:{len(rows)}: not valid UTF-8 (byte 0x{error.object[error.start]:02X} "
            f"in column {len(rows[-1]) + 1}); save the file as UTF-8"
        ) from error
