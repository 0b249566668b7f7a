"""``scenario --step`` on local processes."""

import json
import signal
import subprocess

import pytest

from tests.support.terminal import terminal_in


@pytest.fixture
def at_stop(tmp_path):
    """Provide a run that waits inside the partition, and its output so far."""
    words = "scenario partition --world local --step"
    with terminal_in(tmp_path) as terminal, terminal.begin(words, stdin=subprocess.PIPE) as run:
        printed = ""
        while "Press Enter" not in printed:
            row = run.stdout.readline()
            assert row, printed + run.stderr.read()
            printed += row
        yield run, " ".join(printed.split())


def logged(home, name):
    rows = (home / "logs/latest/events.jsonl").read_bytes().splitlines()
    return [event for event in map(json.loads, rows) if event["event"] == name]


def test_stop_shows_both_sides_and_slows_retries_until_enter(at_stop, tmp_path):
    run, printed = at_stop
    disks = printed.partition("On disk now")[2]
    assert "n1 n2 n3 promised" in disks
    assert "accepted nothing" in disks
    assert "this stop ends after" in disks
    rest = run.communicate("\n", timeout=240)
    assert run.returncode == 0, rest
    changes = [event for event in logged(tmp_path, "settings_changed") if event["node"] == "n5"]
    assert [change["settings"]["backoff_most_ms"] for change in changes] == [300, 40_000, 300]
    assert [e["step"] for e in logged(tmp_path, "step_started") if e.get("stop")] == [5]


@pytest.mark.cold
def test_interrupt_at_a_stop_undoes_the_partition(at_stop, tmp_path):
    run, _ = at_stop
    run.send_signal(signal.SIGINT)
    assert run.wait(240) == 130
    assert [event["fault"] for event in logged(tmp_path, "fault_undone")] == ["partition"]
