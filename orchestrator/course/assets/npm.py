"""``npm ci`` with a time limit, in a staging directory, so that a failure changes nothing."""

import contextlib
import os
import shutil
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import click

from orchestrator.utils.errors import LabError
from orchestrator.utils.signals import interruptible_once, undisturbed

DOWNLOAD_TIMEOUT_S: Final = 120
_POLL_S: Final = 0.1
_MODULES: Final = "node_modules"
_OPTIONS: Final = (
    "--no-audit",
    "--no-fund",
    "--no-update-notifier",
    "--ignore-scripts",
    "--loglevel=error",
)


def fetch(name: str, folder: Path) -> str | None:
    """Download the tool that a folder pins. Return why that failed, or ``None``."""
    npm = shutil.which("npm")
    if npm is None:
        return "npm is not installed"
    click.echo(f"Downloading {name} with npm (for at most {DOWNLOAD_TIMEOUT_S} s) ...", err=True)
    try:
        with undisturbed(), interruptible_once(), staged_packages(npm, folder, threading.Event()):
            pass
    except (LabError, OSError) as error:
        return f"npm could not fetch {name} ({error})"
    return None


@contextlib.contextmanager
def staged_packages(npm: str, folder: Path, cancelled: threading.Event) -> Iterator[Path]:
    """Download the packages that a folder pins, and yield a temporary folder that has them.

    If the block raises no exception, they replace the folder's own packages.

    Raises:
        LabError: npm failed, reached the time limit or was cancelled.
        OSError: the folder is not writable, or npm cannot be started.
    """
    modules = folder / _MODULES
    modules.mkdir(exist_ok=True)
    # Git, the wheel and the static site all ignore node_modules, so a leftover there is harmless.
    with tempfile.TemporaryDirectory(prefix=".download-", dir=modules) as name:
        staging = Path(name)
        for manifest in folder.glob("package*.json"):
            shutil.copy(manifest, staging)
        _run(npm, staging, cancelled)
        yield staging
        # The package that the folder is named after comes last, when its dependencies are there.
        for package in sorted(staging.glob(f"{_MODULES}/*"), key=lambda p: p.name == folder.name):
            with contextlib.suppress(FileNotFoundError):
                (modules / package.name).rename(staging / f"old-{package.name}")
            package.rename(modules / package.name)


def _run(npm: str, staging: Path, cancelled: threading.Event) -> None:
    deadline = time.monotonic() + DOWNLOAD_TIMEOUT_S
    with tempfile.TemporaryFile("w+", errors="replace", encoding="utf-8") as errors:
        # npm may be a wrapper script, so it gets a process group that can be killed as a whole.
        process = subprocess.Popen(
            [npm, "ci", *_OPTIONS],
            cwd=staging,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=errors,
            start_new_session=True,
        )
        try:
            while process.poll() is None:
                if cancelled.wait(_POLL_S):
                    raise LabError("cancelled")
                if time.monotonic() > deadline:
                    raise LabError(f"timed out after {DOWNLOAD_TIMEOUT_S} s")
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        if process.returncode != 0:
            errors.seek(0)
            raise LabError(errors.readline(100).strip() or f"exit code {process.returncode}")
