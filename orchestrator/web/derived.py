"""``why.json``, the explanations that are computed from a run's log on demand.

The file is computed on a server thread, cached in the run directory, and computed again when the
log is newer. If the directory is read-only, it is computed for every request.
"""

import os
import threading
from contextlib import suppress
from pathlib import Path
from typing import Final
from weakref import WeakValueDictionary

from orchestrator.utils import json_io
from paxos.checker import LogFormatError

NAME: Final = "why.json"
_WHY_LIMIT_BYTES: Final = 100_000_000
"""The largest log that is explained. A larger one would take minutes."""


class CannotMake(Exception):
    """The file cannot be computed from this log. The message gives the reason."""


class Derived:
    """Computes ``why.json``, with one computation per run at a time. Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        # A file's lock exists only while a thread holds it or waits for it.
        self._file_locks: WeakValueDictionary[Path, threading.Lock] = WeakValueDictionary()

    def find(self, folder: Path) -> Path | bytes:
        """Return a run's ``why.json``, computing it if it is missing or out of date.

        Returns:
            Its path, or its content if it cannot be saved.

        Raises:
            CannotMake: the log is unreadable or too large, or a file is not a regular file.
        """
        path = folder / NAME
        for used in (path, folder / "run.json", *folder.glob("*.jsonl")):
            if used.is_symlink():
                raise CannotMake(
                    f"{used.name} of this run is a symbolic link, which is not followed"
                )
            # Opening a named pipe would block forever.
            if used.exists() and not used.is_file():
                raise CannotMake(f"{used.name} of this run is not a regular file")
        with self._lock:
            file_lock = self._file_locks.setdefault(path, threading.Lock())
        try:
            with file_lock:
                return _why(path)
        except (LogFormatError, OSError, RecursionError) as error:
            raise CannotMake(
                f"cannot build {NAME} for this run: {_describe_error(error, folder)}"
            ) from error


def _describe_error(error: Exception, folder: Path) -> str:
    """Describe an error without revealing the run's path on this machine."""
    if isinstance(error, OSError):
        return error.strerror or "one of its files cannot be read"
    if isinstance(error, RecursionError):
        return "its JSON is nested too deeply"
    return str(error).replace(f"{folder}/", "").replace(str(folder), "this folder")


def _why(path: Path) -> Path | bytes:
    from paxos.checker.results.explanations import explain_path  # noqa: PLC0415 - loaded when first asked for

    folder = path.parent
    if _is_fresh(path):
        return path
    merged = folder / "events.jsonl"
    logs = [merged] if merged.is_file() else [folder]
    size = sum(log.stat().st_size for log in folder.glob("*.jsonl"))
    if size > 2 * _WHY_LIMIT_BYTES:
        raise CannotMake(
            f"cannot explain a log of {size // 2_000_000} MB: the limit is "
            f"{_WHY_LIMIT_BYTES // 1_000_000} MB, so use a shorter run"
        )
    return _save(path, json_io.compact(explain_path(*logs)))


def _is_fresh(path: Path) -> bool:
    """Return whether the file exists and no log in its directory is newer."""
    try:
        modified_ns = path.stat().st_mtime_ns
        logs = [log.stat().st_mtime_ns for log in path.parent.glob("*.jsonl")]
    except OSError:
        return False
    return all(log <= modified_ns for log in logs)


def _save(path: Path, content: bytes) -> Path | bytes:
    """Write a file atomically and return its path, or return the content if that fails."""
    temporary = path.with_name(f".{path.name}.{os.getpid()}.{threading.get_ident()}")
    try:
        temporary.write_bytes(content)
        temporary.replace(path)
    except OSError:
        with suppress(OSError):
            temporary.unlink()
        return content
    return path
