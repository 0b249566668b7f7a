"""`.ci/python` without a usable Python. CI's stage `newcomer` installs a real one."""

import os
import subprocess

import pytest

USAGE_ERROR, NOT_RUN = 2, 77


def install(root, directory):
    command = ["bash", root / ".ci" / "python", "3.15", directory]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)


@pytest.fixture
def micromamba(tmp_path, monkeypatch):
    """An empty script on the PATH, in place of micromamba."""
    program = tmp_path / "micromamba"
    program.write_text("#!/bin/sh\n")
    program.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    return program


@pytest.mark.parametrize(
    ("script", "reason"), [("exit 1", "could not be installed"), ("exit 0", "does not run")]
)
def test_unavailable_python_is_reported_as_not_run(root, tmp_path, micromamba, script, reason):
    micromamba.write_text(f"#!/bin/sh\n{script}\n")
    done = install(root, tmp_path / "python")
    assert (done.returncode, done.stdout) == (NOT_RUN, "")
    assert reason in done.stderr.partition("NOT RUN: ")[2]


@pytest.mark.usefixtures("micromamba")
def test_existing_directory_is_refused(root, tmp_path):
    """`micromamba create` would replace an environment in it."""
    assert install(root, tmp_path).returncode == USAGE_ERROR
