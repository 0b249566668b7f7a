"""The releases and their code, from the git history."""

import io
import re
import subprocess
import zipfile
from pathlib import Path

from tests.support.paths import ROOT

_TABLE = ROOT / "docs/reference/compatibility.md"


class NotInHistoryError(Exception):
    """Git cannot provide a commit."""


def release_commits() -> dict[str, str]:
    """Return the commit of each release, oldest first, as the manual lists them."""
    text = _TABLE.read_text(encoding="utf-8")
    return dict(re.findall(r"(?m)^\| (\d+\.\d+\.\d+) \| `([0-9a-f]+)` \|", text))


def unpack(commit: str, folder: Path) -> None:
    """Write a commit's files to a folder, without ``tests``, which would hide today's generator."""
    words = ["git", "archive", "--format=zip", "-0", "--end-of-options", commit, ":!tests"]
    try:
        archive = subprocess.run(words, cwd=ROOT, capture_output=True, check=True).stdout
    except (FileNotFoundError, subprocess.CalledProcessError) as error:
        raise NotInHistoryError(commit) from error
    with zipfile.ZipFile(io.BytesIO(archive)) as files:
        files.extractall(folder)
