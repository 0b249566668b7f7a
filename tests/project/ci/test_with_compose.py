"""`.ci/with-compose`, which selects a version of Docker Compose, with fake tools."""

import shutil
import subprocess

import pytest

from tests.support.fakes import Programs

NOT_RUN = 77


@pytest.fixture
def programs(root, tmp_path, monkeypatch):
    """A copy of the script, on a machine that has only Docker with its Compose plugin."""
    (tmp_path / ".ci").mkdir()
    shutil.copy(root / ".ci" / "with-compose", tmp_path / ".ci")
    monkeypatch.chdir(tmp_path)
    basics = ("bash", "chmod", "mkdir", "mktemp", "rm")
    paths = {name: shutil.which(name) for name in basics}
    fakes = Programs(tmp_path / "bin", monkeypatch)
    for name, path in paths.items():
        (tmp_path / "bin" / name).symlink_to(path)
    fakes.add("docker", "echo system")
    return fakes


def with_compose(version, script):
    """Run a shell script with a version of Compose."""
    command = ["bash", ".ci/with-compose", version, "bash", "-c", script]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)


def test_missing_version_is_reported_and_the_command_is_not_run(programs):
    """`.ci/run` lists a stage with this exit code as not run."""
    programs.add("docker-compose", "echo 2.24.5")
    done = with_compose("1.29", "echo ran")
    assert (done.returncode, done.stdout) == (NOT_RUN, "")
    assert "NOT RUN with Compose 1.29: docker-compose is version 2.24.5" in done.stderr


def test_version_1_29_hides_only_the_plugin_and_passes_on_the_exit_code(programs):
    """Paxos Lab would otherwise choose the plugin."""
    programs.add("docker-compose", "echo 1.29.2")
    done = with_compose("1.29", "docker compose version || docker ps; exit 3")
    assert (done.returncode, done.stdout) == (3, "system\n")
    assert "docker compose version" not in programs.calls
