"""The error that cluster commands print when no Docker engine is available."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.timeout(600)


@pytest.mark.parametrize("command", ["up", "down", "status"])
@pytest.mark.parametrize(("from_make", "advice"), [("1", "WORLD=local"), ("", "--world local")])
def test_command_without_an_engine_suggests_local_processes(
    command: str, from_make: str, advice: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PAXOS_LAB_FROM_MAKE", from_make)
    monkeypatch.setenv("DOCKER_HOST", "unix:///nowhere/docker.sock")
    words = [command, *(["--world", "docker"] if command != "up" else [])]
    done = subprocess.run(
        [sys.executable, "-m", "orchestrator", *words],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=240,
        check=False,
    )
    assert done.returncode == 2
    assert "no Docker engine answers" in done.stderr
    assert advice in done.stderr
    assert "Traceback" not in done.stderr
