"""Download and verification of Pyodide, the Python build that runs the sandbox in a browser.

``web/pyodide/package-lock.json`` pins the version, ``make pyodide`` fetches it with npm, and
``web/pyodide/SHA256SUMS`` lists the checksums. A file with a wrong checksum is never served.
"""

import hashlib
import json
import shutil
import sys
import threading
from functools import lru_cache
from pathlib import Path
from typing import Any, Final

import click

from orchestrator.course.assets import pyodide_snapshot
from orchestrator.course.assets.npm import DOWNLOAD_TIMEOUT_S, staged_packages
from orchestrator.course.assets.pyodide_hints import HOW_TO_FETCH, PACKAGE
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import PROJECT
from orchestrator.utils.signals import interruptible_once, undisturbed
from orchestrator.utils.wrapping import print_error

FOLDER: Final = PROJECT / "web" / "pyodide"
_SUMS: Final = "SHA256SUMS"
_NEEDED_FOR: Final = "only edited code and the sandbox of a static site need it"


def version(folder: Path = FOLDER) -> str:
    """Return the pinned Pyodide version."""
    pinned = json.loads((folder / "package.json").read_text(encoding="utf-8"))
    pinned_version: str = pinned["dependencies"]["pyodide"]
    return pinned_version


def sums(folder: Path = FOLDER) -> dict[str, str]:
    """Return the expected SHA-256 of each file, keyed by file name."""
    lines = (folder / _SUMS).read_text(encoding="utf-8").splitlines()
    return {name: digest for digest, name in (line.split() for line in lines)}


def pyodide_files(folder: Path = FOLDER) -> dict[str, Path] | str:
    """Find and verify the files that the web worker loads.

    Returns:
        Their paths by name, or an error message if a file is missing or has a wrong checksum.
    """
    files: dict[str, Path] = {}
    for name, digest in sums(folder).items():
        path = folder / PACKAGE / name
        try:
            status = path.stat()
        except OSError:
            return f"Pyodide is not installed: {HOW_TO_FETCH}."
        if _digest(path, status.st_size, status.st_mtime_ns) != digest:
            return (
                f"The file {path.relative_to(folder.parent.parent)} "
                f"does not match its pinned SHA-256: {HOW_TO_FETCH} again."
            )
        files[name] = path
    return files


def sandbox_json(folder: Path = FOLDER) -> dict[str, Any]:
    """Return the content of ``sandbox.json``: whether Pyodide is available, and why."""
    files = pyodide_files(folder)
    if isinstance(files, str):
        return {"available": False, "why": files, "pyodide": version(folder)}
    size = sum(path.stat().st_size for path in files.values())
    why = f"The sandbox runs in the browser on Pyodide {version(folder)} ({size / 1e6:.1f} MB)."
    return {"available": True, "why": why, "pyodide": version(folder)}


def fetch(folder: Path = FOLDER, *, _cancelled: threading.Event | None = None) -> str | None:
    """Fetch the pinned files with npm unless they are present; return an error or ``None``."""
    files = pyodide_files(folder)
    if not isinstance(files, str):
        return None
    npm = shutil.which("npm")
    if npm is None:
        return f"npm is not installed, so Pyodide cannot be fetched; {_NEEDED_FOR}"
    try:
        # npm has its own session, so a closed terminal does not stop it. This process must do that.
        with (
            undisturbed(),
            interruptible_once(),
            staged_packages(npm, folder, _cancelled or threading.Event()) as staging,
        ):
            _verify_download(folder, staging)
    except (LabError, OSError) as error:
        return f"npm could not fetch Pyodide {version(folder)} ({error}); {_NEEDED_FOR}"
    return None


def _verify_download(folder: Path, staging: Path) -> None:
    shutil.copy(folder / _SUMS, staging)
    if isinstance(pyodide_files(staging), str):
        raise LabError("the download does not match its pinned SHA-256")


def start_ahead(folder: Path = FOLDER) -> None:
    """Build the memory snapshot for browser tabs, but only from verified Pyodide files."""
    if not isinstance(pyodide_files(folder), str):
        pyodide_snapshot.make(folder)


@lru_cache(maxsize=32)
def _digest(path: Path, _size: int, _mtime_ns: int) -> str:
    """Return a file's SHA-256, cached until its size or modification time changes."""
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


@click.command("pyodide")
def pyodide_command() -> None:
    """Download Pyodide for the web sandbox (needs npm)."""
    main()


def main() -> None:
    """Fetch and verify Pyodide, and print the result. This is ``make pyodide``."""
    _install()
    print(sandbox_json()["why"])


def _install() -> None:
    if isinstance(pyodide_files(), str) and shutil.which("npm"):
        click.echo(
            f"Downloading Pyodide {version()} with npm (for at most {DOWNLOAD_TIMEOUT_S} s) ..."
        )
    problem = fetch()
    if problem is not None:
        print_error(problem)
        sys.exit(2)
    with undisturbed(), interruptible_once():
        start_ahead()


if __name__ == "__main__":
    try:
        # `make site` passes this flag, because the export reports the result itself.
        if "--no-summary" in sys.argv[1:]:
            _install()
        else:
            main()
    except KeyboardInterrupt:
        sys.exit(130)
