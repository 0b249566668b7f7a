"""No route calls a stored run safe if it has violated safety."""

import json

import pytest

from orchestrator.utils.errors import LabError
from tests.support.terminal import terminal_in
from tests.support.thorough import THOROUGH
from tests.support.web.violated_runs import (
    assert_every_route_says_violated,
    continue_in_new_part,
    kill_daemon,
    read,
    violate,
)

CASES = [("single", "parts"), ("multi", "parts killed")]
if THOROUGH:
    CASES += [("single", "killed")]
    CASES += [("multi", "parts"), ("single", "parts killed"), ("multi", "killed")]
    CASES += [("single", "plain"), ("multi", "plain")]


@pytest.mark.parametrize(("protocol", "case"), CASES)
def test_every_route_reports_the_violation(tmp_path, monkeypatch, protocol, case):
    if "parts" in case:
        monkeypatch.setenv("PAXOS_LAB_PART_EVENTS", "250")
    with terminal_in(tmp_path) as terminal:
        violate(terminal, protocol)
        if "parts" in case:
            continue_in_new_part(terminal, protocol)
        if "killed" in case:
            kill_daemon(terminal)
            assert terminal.json("check", 1)["verdict"] == "violated"
            terminal.done("down --nodes 5")
        assert "Safety was violated" in terminal.done("down", 1)
        assert "Safety" not in terminal.done("down")
    assert_every_route_says_violated(tmp_path)
    if case == "parts":
        last = json.loads((tmp_path / "logs/latest/verdict.json").read_bytes())
        assert (last["verdict"], last["covers"]) == ("ok", "part")


def test_whatif_does_not_hide_a_violation_in_another_part_or_after_its_event(tmp_path):
    parts = {"live": "broken/ignore-accepted", "live-part-2": "basic"}
    for part, scenario in parts.items():
        read(tmp_path, "scenario", scenario, "--world", "sim", "--seed", 1)
        folder = (tmp_path / "logs/latest").resolve().rename(tmp_path / f"20260101-120000-{part}")
        description = json.loads((folder / "run.json").read_bytes())
        (folder / "run.json").write_text(json.dumps(description | {"run": folder.name}))
        options = "--at", "chosen", "--ballots", 0
        result = json.loads(read(tmp_path, "whatif", folder, *options, "--json").stdout)
        assert (result["verdict"], result["run_verdict"]) == ("safe within bounds", "violated")
    printed = " ".join(read(tmp_path, "whatif", folder, *options).stdout.split())
    assert "The recorded run violated safety" in printed


def test_killed_run_is_reported_after_a_new_run_has_started(tmp_path):
    with terminal_in(tmp_path) as terminal:
        violate(terminal, "single")
        kill_daemon(terminal)
        terminal.done("up --world local --nodes 3")
        assert "Safety was violated" in terminal.done("down", 1)


def test_killed_run_without_a_violation_is_unknown(tmp_path):
    with terminal_in(tmp_path) as terminal:
        terminal.done("up --world local --nodes 3")
        terminal.done("propose n1 apple")
        with pytest.raises(LabError, match="still open"):
            read(tmp_path, "check")
        kill_daemon(terminal)
        assert "Safety is unknown" in terminal.done("down", 3)
    assert read(tmp_path, "check").exit_code == 3
    assert [run["verdict"] for run in json.loads(read(tmp_path, "runs", "--json").stdout)] == [
        "unknown"
    ]
