"""Comparison of text with its stored copy, which ``pytest --rewrite`` regenerates.

The text must be the same in every run, so it comes from the simulator or from stored input.
"""

import contextlib
import difflib
import io
import re
import shlex
import subprocess
from pathlib import Path

import pytest

from orchestrator.__main__ import main
from orchestrator.utils.paths import HOME_VARIABLE
from tests.support.paths import DATA, ROOT

REWRITE = False
"""Whether to overwrite the stored copies. ``pytest --rewrite`` sets it."""


def assert_stored(file: Path, text: str) -> None:
    """Assert that a file has this text. With ``--rewrite``, write it first."""
    if REWRITE:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, "utf-8")
    stored = file.read_text("utf-8") if file.exists() else ""
    if text != stored:
        rows = difflib.unified_diff(
            stored.splitlines(), text.splitlines(), "stored", "now", lineterm=""
        )
        advice = f"{file.relative_to(ROOT)} differs. If that is intended, run pytest --rewrite."
        pytest.fail("\n".join([advice, *rows]), pytrace=False)


def assert_transcript(name: str, text: str) -> None:
    """Compare a text with ``tests/data/transcripts/NAME.txt``."""
    assert_stored(DATA / "transcripts" / f"{name}.txt", text)


class Shell:
    """Runs ``paxos-lab`` in this process, and records the commands and their output."""

    def __init__(self) -> None:
        self._parts: list[str] = []

    def run(self, words: str, code: int = 0) -> str:
        """Run a command and return its output. No rewrite can change the expected exit code."""
        output, exit_code = io.StringIO(), 0
        with contextlib.redirect_stdout(output), contextlib.redirect_stderr(output):
            try:
                main(shlex.split(words))
            except SystemExit as ended:
                exit_code = ended.code or 0
        assert exit_code == code, output.getvalue()
        self._parts.append(f"$ paxos-lab {words}\n{output.getvalue()}")
        return output.getvalue()

    def assert_transcript(self, name: str) -> None:
        """Compare all output so far with a transcript, without dates and durations."""
        text = re.sub(r"\b\d{8}-\d{6}\b", "YYYYMMDD-HHMMSS", "\n".join(self._parts))
        text = re.sub(r"\b\d+\.\d s\b", "N.N s", text)
        assert_transcript(name, re.sub(r"(?m) +$", "", text))


@pytest.fixture
def shell(tmp_path, monkeypatch):
    """A shell in an empty lab directory, with default settings and no Docker engine."""
    monkeypatch.chdir(tmp_path)
    # Outside the clone, a suggested command would have this machine's path of the program.
    monkeypatch.setattr("orchestrator.utils.command_hints.is_in_clone", lambda: True)
    for name in ("WORLD", "FORCE_COLOR", "PAXOS_LAB_PORT_BASE", "PAXOS_LAB_PROJECT"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setenv("DOCKER_HOST", "unix:///nowhere/docker.sock")
    # A command that escapes a test's stand-ins would otherwise leave a real cluster running.
    monkeypatch.setattr(subprocess.Popen, "__init__", _refuse_process)
    return Shell()


def _refuse_process(_process, words, **_options):
    pytest.fail(f"a command in a transcript must start no process, but it tried to run {words}")
