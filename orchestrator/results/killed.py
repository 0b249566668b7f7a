"""The mark on a live run whose daemon was killed, which stays until ``down`` has checked the run.

Any command may be the first to notice the dead daemon, so the mark is a file. It is empty, and
therefore fits on a full disk.
"""

import contextlib
from pathlib import Path
from typing import Final

from orchestrator.results.staging import clear_leftovers
from orchestrator.results.truncated import mark_truncated
from orchestrator.results.whole_run import StoredRuns

KILLED_MARK: Final = ".killed"


def mark_killed(logs: Path, run: str) -> None:
    """Mark the last directory of a live run, and mark its unchecked parts as truncated."""
    # If the daemon was killed while it saved a part, the part's events are in a hidden directory.
    clear_leftovers(logs)
    folders = StoredRuns(logs).folders_of(run)
    for folder in folders:
        if not (folder / "verdict.json").exists():
            mark_truncated(folder)
    for last in folders[-1:]:
        with contextlib.suppress(OSError):
            (last / KILLED_MARK).touch()


def killed_runs(logs: Path) -> list[Path]:
    """Return the marked directories, oldest first."""
    folders = (mark.parent for mark in logs.glob(f"[0-9]*/{KILLED_MARK}"))
    return sorted(folder for folder in folders if not folder.is_symlink())
