"""`.ci/with-engine-28` without usable packages. CI's stage `engine-28` runs the real engine."""

import os
import shutil
import subprocess

import pytest

NOT_RUN = 77
BROKEN_PROGRAM = 'mkdir -p "$1/usr" && cd "$1/usr" && echo "exit 1" >docker && chmod +x docker'


@pytest.mark.parametrize(
    ("unpack", "reason"),
    [("exit 1", "the packages are not available"), (BROKEN_PROGRAM, "docker does not run")],
)
def test_unusable_packages_are_reported_and_not_kept(root, tmp_path, monkeypatch, unpack, reason):
    (tmp_path / ".ci").mkdir()
    script = shutil.copy(root / ".ci" / "with-engine-28", tmp_path / ".ci")
    (tmp_path / ".ci" / "unpack-debian").write_text(unpack)
    (tmp_path / "id").write_text("#!/bin/sh\necho 0\n")
    (tmp_path / "id").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    command = ["bash", script, "echo", "ran"]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)
    assert (done.returncode, done.stdout) == (NOT_RUN, "")
    assert f"NOT RUN: {reason}" in done.stderr
    assert not (tmp_path / ".engine-28").exists()
