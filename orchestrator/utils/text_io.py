"""A reader for text files in any Unicode encoding and with any line endings."""

from json import detect_encoding
from pathlib import Path

from orchestrator.utils.errors import LabError
from paxos._limits import LimitError, read_bytes


def read_text(path: Path, most_bytes: int | None = None) -> str:
    """Read a UTF-8, UTF-16 or UTF-32 file, and normalise its line endings.

    The encoding is detected from the first bytes.

    Raises:
        LabError: the file cannot be read, is larger than ``most_bytes``, or uses a legacy code
            page, which cannot be detected.
    """
    try:
        data = path.read_bytes() if most_bytes is None else read_bytes(path, most_bytes)
    except LimitError as error:
        raise LabError(f"{path} cannot be read: {error}") from error
    except OSError as error:
        raise LabError(f"{path} cannot be read: {error.strerror}") from error
    encoding = detect_encoding(data)
    try:
        return _with_line_feeds(data.decode(encoding))
    except UnicodeDecodeError as error:
        before = _with_line_feeds(error.object[: error.start].decode(encoding, "replace"))
        line, column = before.count("\n") + 1, len(before) - before.rfind("\n")
        raise LabError(
            f"{path}:{line}: not valid UTF-8 (byte 0x{error.object[error.start]:02X} "
            f"in column {column}); save the file as UTF-8"
        ) from error


def _with_line_feeds(text: str) -> str:
    return text.replace("\r\n", "\n").replace("\r", "\n")
