"""A live run whose log disk fills up is reported, and counts as not checked."""

import contextlib
import errno
import os
import shutil
import subprocess

import pytest

from orchestrator.results import feed, writer
from tests.support.terminal import UP, terminal
from tests.support.web.server import local_run

__all__ = ["terminal"]

NO_SPACE = os.strerror(errno.ENOSPC)


@pytest.fixture
def small_logs(terminal):
    """The logs directory, on a file system of its own."""
    logs = terminal.home / "logs"
    logs.mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", "size=2m", "tmpfs", logs]
    if not shutil.which("mount") or subprocess.run(mount, check=False).returncode:
        # The tests with an injected error cover such machines.
        pytest.skip("this user may not mount a tmpfs")
    yield logs
    subprocess.run(["umount", "--lazy", logs], check=True)


def fill(folder):
    with contextlib.suppress(OSError), (folder / "filler").open("wb", buffering=0) as file:
        while True:
            file.write(bytes(4096))


def test_full_disk_is_reported_by_status_down_check_and_up(terminal, small_logs):
    terminal.done(f"{UP} --protocol multi")
    terminal.done("put k 1")
    assert "log_failure" not in (status := terminal.json("status"))
    fill(small_logs)
    terminal.done("put k 2")
    terminal.done("put k 3")
    for words, code in (("status", 0), ("down", 3)):
        said = terminal.done(words, code)
        assert (status["run"] in said, NO_SPACE in said, "bug" in said) == (True, True, False)
    assert NO_SPACE in terminal.done(f"{UP} --protocol multi", 2)
    assert terminal.json(f"check '{small_logs / status['run']}'", 3)["verdict"] == "unknown"


def test_disk_without_room_for_the_last_part_is_reported(terminal, small_logs, monkeypatch):
    """The events fit, but the process that writes the part's other files fails."""
    monkeypatch.setenv("PAXOS_LAB_PART_EVENTS", "300")
    run = local_run(terminal.home, protocol="multi")
    try:
        while not run.live.run.endswith("-part-2"):
            run.command({"put": {"key": "k", "value": "v"}})
            run.wait({"await": run.last_request_name})
        run.recorder._closer._thread.submit(fill, small_logs).result()
        # Leave room for the last events and the job, but not for a run directory.
        os.truncate(small_logs / "filler", (small_logs / "filler").stat().st_size - 20_000)
    finally:
        result = run.end()
    assert [(part["verdict"], part["exit_code"]) for part in result["parts"]] == [
        ("ok", 0),
        ("unknown", 3),
    ]
    assert NO_SPACE in result["log_failure"]


@pytest.mark.parametrize(
    ("module", "name"), [(feed, "_write_all"), (writer, "write_logs")], ids=["during", "at end"]
)
def test_failed_write_makes_the_verdict_unknown(tmp_path, monkeypatch, module, name):
    def fail(*_):
        raise OSError(errno.ENOSPC, NO_SPACE)

    run = local_run(tmp_path)
    try:
        monkeypatch.setattr(module, name, fail)
        run.command({"propose": {"at": "n1", "value": "v"}})
        run.wait({"await": run.last_request_name})
        assert ("log_failure" in run.inside()) == (module is feed)
    finally:
        result = run.end()
    assert (result["verdict"], result["exit_code"]) == ("unknown", 3)
    assert NO_SPACE in result["log_failure"]
    assert (tmp_path / "logs" / result["run"] / "events.jsonl").stat().st_size
