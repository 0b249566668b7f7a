"""Tests that a file from another run is named, and causes no false violation."""

import json
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.course.assets.core_archive import scenario_data
from paxos.checker import Verdict, check_lines, check_path, explain_path
from paxos.events import encode
from paxos.rng import Rng
from paxos.sandbox import run
from tests.support.core.checker_cases import FAULTS, GOOD, LOGS, reasons, write
from tests.support.core.log_builder import build
from tests.support.core.sandbox_recipes import MANY, played, recipe
from tests.support.paths import ROOT

RELEASED = ROOT / "tests/released/0.1.0/runs"
SCENARIOS = ("basic", "competing", "late-proposer", "lossy", "crash-minority")
SHORTEST = sorted(name for name in scenario_data() if name.endswith("-shortest"))
Files = dict[str, bytes]


@cache
def simulated(scenario: str, seed: int) -> Files:
    """Return the files of a simulated run's directory."""
    return files_of(played(scenario=scenario, seed=seed))


def files_of(result: dict[str, Any]) -> Files:
    """Return the files that the orchestrator would write for a sandbox run."""
    rows = result["lines"].encode().splitlines(keepends=True)
    files = {"events.jsonl": b"".join(rows), "run.json": json.dumps(result["run"]).encode()}
    for row in rows:
        name = f"{json.loads(row)['node']}.jsonl"
        files[name] = files.get(name, b"") + row
    return files


def recorded(name: str) -> Files:
    """Return the files of a run that a release wrote."""
    return {file.name: file.read_bytes() for file in (RELEASED / name).glob("*.json*")}


def put(folder: Path, files: Files, *, left_out: tuple[str, ...] = ()) -> Path:
    """Write a directory's files, except some."""
    folder.mkdir()
    for name, data in files.items():
        if name not in left_out:
            (folder / name).write_bytes(data)
    return folder


def pick(rng: Rng, names: list[str]) -> str:
    """Return one of the runs."""
    return names[rng.between(0, len(names) - 1)]


def mixtures(count: int) -> list[tuple[str, Files]]:
    """Build directories of safe runs in which one file comes from another run."""
    rng = Rng(11)
    mixed_runs = []
    while len(mixed_runs) < count:
        base = simulated(pick(rng, list(SCENARIOS)), rng.between(1, 4))
        other = simulated(pick(rng, list(SCENARIOS)), rng.between(1, 4))
        if rng.between(0, 3) == 0:
            other = recorded("disks-local")
        name = pick(rng, [name for name in other if name[0] in "no"])
        if base[name] != other[name]:
            mixed_runs.append((name, {**base, name: other[name]}))
    return mixed_runs


MIXTURES = mixtures(40)


@pytest.mark.parametrize("number", range(len(MIXTURES)))
def test_file_from_another_run_is_named(number: int, tmp_path: Path) -> None:
    """The directory also has the merged log, which exposes the foreign file."""
    name, files = MIXTURES[number]
    verdict = check_path(put(tmp_path / "run", files))
    assert verdict.verdict == "unknown", verdict.as_text()
    assert f"{name} is from a different run than " in reasons(verdict)


@pytest.mark.parametrize("number", range(len(MIXTURES)))
@pytest.mark.parametrize("left_out", [("events.jsonl",), ("events.jsonl", "run.json")])
def test_file_from_another_run_causes_no_violation(
    number: int, left_out: tuple[str, ...], tmp_path: Path
) -> None:
    """This also holds if only the nodes' own files are present."""
    _, files = MIXTURES[number]
    verdict = check_path(put(tmp_path / "run", files, left_out=left_out))
    assert verdict.verdict != "violated", verdict.as_text()


@pytest.mark.parametrize("left_out", [(), ("events.jsonl",), ("events.jsonl", "run.json")])
@pytest.mark.parametrize("name", [*sorted(MANY), *SHORTEST])
def test_files_of_one_run_keep_their_verdict(
    name: str, left_out: tuple[str, ...], tmp_path: Path
) -> None:
    shortest = {} if name in MANY else {"scenario": name, "nodes": scenario_data()[name]["nodes"]}
    result = run(MANY.get(name) or recipe(**shortest), scenario_data())
    verdict = check_path(put(tmp_path / "run", files_of(result), left_out=left_out))
    assert verdict.verdict == result["verdict"]["verdict"], verdict.as_text()
    broken = [violation["sentence"] for violation in result["verdict"]["violations"]]
    assert [violation.sentence for violation in verdict.violations] == broken


@pytest.mark.parametrize("path", LOGS, ids=lambda path: path.stem)
def test_one_false_event_does_not_mark_a_file_as_foreign(path: Path, tmp_path: Path) -> None:
    """Each example log has the same verdict as a directory, even with forged Promises."""
    events = build(path.read_text("utf-8"))
    assert compared_parts(check_path(write(tmp_path, events))) == compared_parts(
        check_lines(events)
    )


@pytest.mark.parametrize(("rule", "sound", "faulty"), FAULTS)
def test_a_planted_fault_is_found_in_files(
    rule: str, sound: str, faulty: str, tmp_path: Path
) -> None:
    verdict = check_path(write(tmp_path, build(GOOD.replace(sound, faulty, 1))))
    assert verdict.violations[0].rule == rule, verdict.as_text()


@pytest.mark.parametrize("left_out", [(), ("events.jsonl",)])
def test_promise_edited_in_one_file_is_a_violation(
    left_out: tuple[str, ...], tmp_path: Path
) -> None:
    """A single false event is the node's fault, not a sign of another run."""
    files = dict(simulated("late-proposer", 1))
    events = [json.loads(row) for row in files["n5.jsonl"].splitlines()]
    forged = [
        event for event in events if event["event"] == "promise_received" and event["accepted"]
    ]
    assert forged
    forged[0]["accepted"] = {**forged[0]["accepted"], "value": "forged"}
    files["n5.jsonl"] = b"".join(map(encode, events))
    verdict = check_path(put(tmp_path / "run", files, left_out=left_out))
    assert verdict.verdict == "violated", verdict.as_text()
    assert {violation.at["node"] for violation in verdict.violations} == {"n5"}


@pytest.mark.parametrize("left_out", [(), ("events.jsonl",), ("events.jsonl", "run.json")])
def test_later_guest_activity_is_not_another_run(left_out: tuple[str, ...], tmp_path: Path) -> None:
    """Two values are chosen in a separate instance, which is reported as not checked."""
    files = dict(simulated("basic", 1))
    for node in ("n1", "n2", "n3"):
        events = [json.loads(row) for row in files[f"{node}.jsonl"].splitlines()]
        said = next(event for event in events if event["event"] == "accepted_sent")
        files[f"{node}.jsonl"] += b"".join(
            encode({**said, "seq": events[-1]["seq"] + more, "instance": 99, "value": value})
            for more, value in ((1, "fig"), (2, "kiwi"))
        )
    verdict = check_path(put(tmp_path / "run", files, left_out=left_out))
    assert verdict.verdict == "ok", verdict.as_text()
    assert verdict.summary().endswith("; 6 events of 1 other instance were not checked")


@pytest.mark.parametrize("left_out", [(), ("events.jsonl",)])
def test_run_json_from_another_run_causes_no_violation(
    left_out: tuple[str, ...], tmp_path: Path
) -> None:
    """The orchestrator's events do not match it, and few of the nodes' events do."""
    files = {**recorded("disks-local"), "run.json": simulated("competing", 1)["run.json"]}
    verdict = check_path(put(tmp_path / "run", files, left_out=left_out))
    assert verdict.verdict == "unknown", verdict.as_text()
    assert reasons(verdict).startswith("orchestrator.jsonl is from a different run than run.json: ")


def test_check_command_reports_no_violation_for_a_foreign_file(tmp_path: Path) -> None:
    files = {**simulated("basic", 1), "n1.jsonl": simulated("competing", 2)["n1.jsonl"]}
    done = CliRunner().invoke(app, ["check", str(put(tmp_path / "run", files))])
    assert done.exit_code == 3, done.output
    said = " ".join(done.output.split())
    assert "- n1.jsonl is from a different run than the other files" in said
    assert "The nodes did exactly what Paxos Lab's own protocol code does" in said


def test_two_runs_in_one_file_are_reported_as_mixed(tmp_path: Path) -> None:
    """Their event IDs collide, so no violation can be attributed."""
    path = tmp_path / "both.jsonl"
    both = [simulated(name, 1)["events.jsonl"] for name in ("basic", "competing")]
    path.write_bytes(b"".join(both))
    done = CliRunner().invoke(app, ["check", str(path)])
    assert done.exit_code == 3, done.output
    said = " ".join(done.output.split())
    assert "- this log mixes 2 runs (" in said
    assert "check each run separately" in said
    assert "not compared with Paxos Lab's own protocol code: the log mixes several runs" in said
    asked = CliRunner().invoke(app, ["check", str(path), "--why", "all"])
    assert "it mixes several runs" in str(asked.exception)
    assert explain_path(path)["whys"] == []


def compared_parts(verdict: Verdict) -> tuple[str, list[str], str]:
    """Return the parts of a verdict that the tests compare."""
    return verdict.verdict, [v.sentence for v in verdict.violations], reasons(verdict)
