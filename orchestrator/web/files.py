"""Read-only access to the web UI's static files, the list of runs, and the files of a run.

No request can reach other files on this machine: names must match a pattern, symbolic links
are not followed, and only the static files that were listed at start-up are served.
"""

import hashlib
import re
import stat
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

from starlette.responses import FileResponse, PlainTextResponse, Response

from orchestrator.results.store import is_of_another_run, is_partly_checked
from orchestrator.results.whole_run import StoredRuns, WholeRun, worst_verdict
from orchestrator.utils import json_io
from orchestrator.utils.paths import PROJECT
from paxos.protocols import ProtocolName

PAGE: Final = PROJECT / "web"
"""The directory with the web UI's static files."""

TYPES: Final = {
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".mjs": "text/javascript; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".svg": "image/svg+xml",
    ".json": "application/json",
    ".jsonl": "application/x-ndjson; charset=utf-8",
    ".yaml": "application/yaml; charset=utf-8",
    ".bin": "application/octet-stream",
    ".zip": "application/zip",
    ".wasm": "application/wasm",
    ".woff2": "font/woff2",
}
PACKED: Final = ("application/octet-stream", "application/wasm", "font/woff2")
"""Content types that are sent uncompressed: over loopback, compressing them only costs time."""

_PAGE_TYPES: Final = {".html", ".js", ".css", ".svg", ".woff2"}
_RUN_NAME: Final = re.compile(r"[A-Za-z0-9][A-Za-z0-9._+-]{0,127}")
_FILE_NAME: Final = re.compile(r"[a-z0-9_-]{1,64}\.jsonl?|scenario\.yaml")
_SUMMARY_LIMIT_BYTES: Final = 10_000_000
_MAX_LISTED_RUNS: Final = 500
"""The maximum number of runs to list. The newest are listed."""


class PageError(Exception):
    """The web UI cannot be served. The message says why and what to do."""


def list_runs(logs: Path) -> list[dict[str, Any]]:
    """List the runs in a directory, newest first, with the fields that the web UI shows.

    A run is a directory that contains at least one log. Symbolic links such as ``latest`` are
    skipped, because their target is listed already. Unreadable metadata is left empty.
    """
    if not logs.is_dir():
        return []
    runs = []
    for folder in logs.iterdir():
        if folder.is_symlink() or not _RUN_NAME.fullmatch(folder.name):
            continue
        try:
            modified_ns, files = _contents(folder)
        except OSError:
            # Not a directory, or removed in the meantime.
            continue
        if any(name.endswith(".jsonl") and name != "history.jsonl" for name in files):
            runs.append((modified_ns, folder, files))
    runs.sort(key=lambda item: (item[0], item[1].name), reverse=True)
    stored = StoredRuns(logs)
    return [
        _entry(folder, files, stored.whole_run(folder))
        for _, folder, files in runs[:_MAX_LISTED_RUNS]
    ]


def find_run(logs: Path, run: str) -> Path | None:
    """Return a run's directory, or ``None`` if it is not a real directory in ``logs``."""
    folder = logs / run
    if not _RUN_NAME.fullmatch(run) or folder.is_symlink() or not folder.is_dir():
        return None
    return folder


def find_file(logs: Path, run: str, file: str) -> Path | None:
    """Return a run's file, or ``None`` if it is not a regular file in a run directory."""
    folder = find_run(logs, run)
    if folder is None or not _FILE_NAME.fullmatch(file):
        return None
    path = folder / file
    return None if path.is_symlink() or not path.is_file() else path


def page_files() -> dict[str, Path]:
    """Map the URL path of each static file in ``web/`` to its path on disk.

    Raises:
        PageError: ``index.html`` is missing.
    """
    files = {
        path.relative_to(PAGE).as_posix(): path
        for path in PAGE.rglob("*")
        if path.suffix in _PAGE_TYPES and path.is_file() and "node_modules" not in path.parts
    }
    if "index.html" not in files:
        raise PageError(f"{PAGE} has no index.html: reinstall Paxos Lab, or run it from a clone")
    return files


def code_json(files: Mapping[str, Path]) -> dict[str, str]:
    """Return ``code.json``: a hash of the scripts among these files, as they are on disk now."""
    digest = hashlib.sha256()
    for name, path in sorted(files.items()):
        if name.endswith(".js"):
            # The file may have been removed since it was listed.
            with suppress(OSError):
                digest.update(name.encode() + b"\0" + path.read_bytes() + b"\0")
    return {"sha256": digest.hexdigest()}


def file_response(path: Path) -> Response:
    """Return a response that sends a file, with support for range requests."""
    try:
        status = path.stat()
    except OSError:
        # The file was removed in the meantime.
        return missing()
    if not stat.S_ISREG(status.st_mode):
        return missing()
    # The web UI keeps a log's index while the ETag stays the same. Starlette's own ETag would miss
    # a change that preserves the size and the modification time.
    etag = f'"{status.st_size:x}-{status.st_mtime_ns:x}-{status.st_ctime_ns:x}"'
    return FileResponse(
        path, headers={"ETag": etag}, media_type=TYPES[path.suffix], stat_result=status
    )


def small_file(path: Path) -> Response:
    """Return a response with a static file, which is read synchronously.

    There are about 170 such files, and handing each one to a thread would cost more than the read.
    """
    try:
        return Response(path.read_bytes(), media_type=TYPES[path.suffix])
    except OSError:
        # The file was removed in the meantime.
        return missing()


def missing(sentence: str = "There is no such file here.") -> Response:
    """Return a 404 response."""
    return PlainTextResponse(f"{sentence}\n", status_code=404)


def _contents(folder: Path) -> tuple[int, list[str]]:
    """Return a directory's latest modification time in nanoseconds, and its servable files."""
    paths = [
        path
        for path in folder.iterdir()
        if _FILE_NAME.fullmatch(path.name) and path.is_file() and not path.is_symlink()
    ]
    # why.json is written when a run is viewed, which must not make the run look newer.
    modified_ns = max((p.stat().st_mtime_ns for p in paths if p.name != "why.json"), default=0)
    return modified_ns, sorted(path.name for path in paths)


def _entry(folder: Path, files: list[str], whole_run: WholeRun | None) -> dict[str, Any]:
    run = _summary(folder / "run.json") if "run.json" in files else {}
    verdict = _summary(folder / "verdict.json") if "verdict.json" in files else {}
    if is_of_another_run(verdict, run):
        verdict = {"verdict": "unknown"}
    result = _text(verdict, "verdict")
    entry: dict[str, Any] = {
        "run": folder.name,
        "title": _text(run, "title"),
        "scenario": _text(run, "scenario") or _text(verdict, "scenario"),
        "world": _text(run, "world") or _text(verdict, "world"),
        "protocol": _protocol(run),
        "verdict": result if result in {"ok", "violated", "unknown"} else None,
        **({"partly": True} if is_partly_checked(verdict) else {}),
        **({"is_empty": True} if _is_empty_live_run(verdict, files) else {}),
        "files": files,
        "bytes": _size(folder / "events.jsonl") if "events.jsonl" in files else 0,
    }
    if whole_run is not None and entry["verdict"] is not None:
        entry["part_verdict"] = result
        entry["verdict"] = worst_verdict([result, whole_run.verdict])
        entry.pop("is_empty", None)
    return entry


def _protocol(run: Mapping[str, Any]) -> str:
    """Return the protocol's name, or an empty text if the run has no ``run.json``."""
    return (_text(run, "protocol") or ProtocolName.SINGLE) if run else ""


def _is_empty_live_run(verdict: Mapping[str, Any], files: list[str]) -> bool:
    """Return whether a live run ended as planned, without a command or an event of any instance."""
    not_checked = verdict.get("not_judged")
    expectations = verdict.get("expectations")
    return (
        verdict.get("scenario") == "live"
        and verdict.get("verdict") == "unknown"
        # A live run saves its commands in this file.
        and "scenario.yaml" not in files
        and verdict.get("events") == 0
        and isinstance(not_checked, dict)
        and not_checked.get("lines") == 0
        and isinstance(expectations, list)
        and all(isinstance(check, dict) and check.get("met") for check in expectations)
    )


def _size(path: Path) -> int:
    try:
        return path.stat().st_size
    except OSError:
        return 0


def _summary(path: Path) -> Mapping[str, Any]:
    """Read a small JSON object, or return an empty one if the file is unreadable."""
    # An unfinished or damaged run is listed by name only. Opening it shows the error.
    return json_io.object_in(path) if _size(path) <= _SUMMARY_LIMIT_BYTES else {}


def _text(fields: Mapping[str, Any], name: str) -> str:
    value = fields.get(name)
    # JSON may contain a lone surrogate, which cannot be encoded as UTF-8.
    return value.encode(errors="replace").decode() if isinstance(value, str) else ""
