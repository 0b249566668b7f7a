"""`.ci/newest-python` without a usable Python. CI's stage of that name runs the real one."""

import os
import subprocess

import pytest

NOT_RUN = 77


@pytest.mark.parametrize(
    ("micromamba", "reason"), [("exit 1", "could not be installed"), ("exit 0", "does not run")]
)
def test_unavailable_python_is_reported_as_not_run(root, tmp_path, monkeypatch, micromamba, reason):
    (tmp_path / "micromamba").write_text(f"#!/bin/sh\n{micromamba}\n")
    (tmp_path / "micromamba").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    command = ["bash", root / ".ci" / "newest-python"]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)
    assert (done.returncode, done.stdout) == (NOT_RUN, "")
    assert reason in done.stderr.partition("NOT RUN: ")[2]
