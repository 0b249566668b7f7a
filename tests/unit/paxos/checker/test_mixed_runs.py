"""A file of another run among those of one: it is named, and nobody is accused for it."""

import json
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from orchestrator.__main__ import app
from orchestrator.web.assets.core_archive import scenario_data
from paxos.chance import Chance
from paxos.checker import Verdict, check_lines, check_path, explain_path
from paxos.events import encode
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
    """The files of a run's folder, played in virtual time."""
    return files_of(played(scenario=scenario, seed=seed))


def files_of(result: dict[str, Any]) -> Files:
    """A run of the sandbox as the lab writes it."""
    rows = result["lines"].encode().splitlines(keepends=True)
    files = {"events.jsonl": b"".join(rows), "run.json": json.dumps(result["run"]).encode()}
    for row in rows:
        name = f"{json.loads(row)['node']}.jsonl"
        files[name] = files.get(name, b"") + row
    return files


def recorded(name: str) -> Files:
    """The files of a run that a release has written."""
    return {file.name: file.read_bytes() for file in (RELEASED / name).glob("*.json*")}


def put(folder: Path, files: Files, *, left_out: tuple[str, ...] = ()) -> Path:
    """Write the files of a folder but for some."""
    folder.mkdir()
    for name, data in files.items():
        if name not in left_out:
            (folder / name).write_bytes(data)
    return folder


def pick(rng: Chance, names: list[str]) -> str:
    """One of them."""
    return names[rng.between(0, len(names) - 1)]


def mixtures(count: int) -> list[tuple[str, Files]]:
    """Folders of sound runs in which one file is that of another, with its name."""
    rng = Chance(11)
    found = []
    while len(found) < count:
        one = simulated(pick(rng, list(SCENARIOS)), rng.between(1, 4))
        other = simulated(pick(rng, list(SCENARIOS)), rng.between(1, 4))
        if rng.between(0, 3) == 0:
            other = recorded("disks-local")
        name = pick(rng, [name for name in other if name[0] in "no"])
        if one[name] != other[name]:
            found.append((name, {**one, name: other[name]}))
    return found


MIXTURES = mixtures(40)


@pytest.mark.parametrize("number", range(len(MIXTURES)))
def test_a_file_of_another_run_is_named(number: int, tmp_path: Path) -> None:
    """The folder holds its log twice, so the stranger shows whatever it says."""
    name, files = MIXTURES[number]
    verdict = check_path(put(tmp_path / "run", files))
    assert verdict.verdict == "unknown", verdict.as_text()
    assert f"{name} is from a different run than " in reasons(verdict)


@pytest.mark.parametrize("number", range(len(MIXTURES)))
@pytest.mark.parametrize("left_out", [("events.jsonl",), ("events.jsonl", "run.json")])
def test_nobody_is_accused_for_a_file_of_another_run(
    number: int, left_out: tuple[str, ...], tmp_path: Path
) -> None:
    """Also where only the nodes' own files are there to tell."""
    _, files = MIXTURES[number]
    verdict = check_path(put(tmp_path / "run", files, left_out=left_out))
    assert verdict.verdict != "violated", verdict.as_text()


@pytest.mark.parametrize("left_out", [(), ("events.jsonl",), ("events.jsonl", "run.json")])
@pytest.mark.parametrize("name", [*sorted(MANY), *SHORTEST])
def test_files_of_one_run_are_judged_as_ever(
    name: str, left_out: tuple[str, ...], tmp_path: Path
) -> None:
    """Sound runs and broken ones, whatever lies beside the nodes' own files."""
    shortest = {} if name in MANY else {"scenario": name, "nodes": scenario_data()[name]["nodes"]}
    result = run(MANY.get(name) or recipe(**shortest), scenario_data())
    verdict = check_path(put(tmp_path / "run", files_of(result), left_out=left_out))
    assert verdict.verdict == result["verdict"]["verdict"], verdict.as_text()
    broken = [found["sentence"] for found in result["verdict"]["violations"]]
    assert [found.sentence for found in verdict.violations] == broken


@pytest.mark.parametrize("path", LOGS, ids=lambda path: path.stem)
def test_a_line_that_lies_makes_no_stranger(path: Path, tmp_path: Path) -> None:
    """Each hand-made log has the same verdict as a folder, forged Promises included."""
    lines = build(path.read_text("utf-8"))
    assert told(check_path(write(tmp_path, lines))) == told(check_lines(lines))


@pytest.mark.parametrize(("rule", "sound", "faulty"), FAULTS)
def test_a_planted_fault_is_found_in_files(
    rule: str, sound: str, faulty: str, tmp_path: Path
) -> None:
    """One that lies is accused, though others quote it rightly."""
    verdict = check_path(write(tmp_path, build(GOOD.replace(sound, faulty, 1))))
    assert verdict.violations[0].rule == rule, verdict.as_text()


@pytest.mark.parametrize("left_out", [(), ("events.jsonl",)])
def test_a_promise_that_was_changed_in_one_file_is_a_breach(
    left_out: tuple[str, ...], tmp_path: Path
) -> None:
    """One line of a whole run lies: that is its node's doing, and no other run's."""
    files = dict(simulated("late-proposer", 1))
    lines = [json.loads(row) for row in files["n5.jsonl"].splitlines()]
    forged = [line for line in lines if line["event"] == "promise_received" and line["accepted"]]
    assert forged
    forged[0]["accepted"] = {**forged[0]["accepted"], "value": "forged"}
    files["n5.jsonl"] = b"".join(map(encode, lines))
    verdict = check_path(put(tmp_path / "run", files, left_out=left_out))
    assert verdict.verdict == "violated", verdict.as_text()
    assert {found.at["node"] for found in verdict.violations} == {"n5"}


@pytest.mark.parametrize("left_out", [(), ("events.jsonl",), ("events.jsonl", "run.json")])
def test_what_a_guest_did_later_is_no_other_run(left_out: tuple[str, ...], tmp_path: Path) -> None:
    """Two values are chosen in an instance of its own: that is not judged, and is told."""
    files = dict(simulated("basic", 1))
    for node in ("n1", "n2", "n3"):
        lines = [json.loads(row) for row in files[f"{node}.jsonl"].splitlines()]
        said = next(line for line in lines if line["event"] == "accepted_sent")
        files[f"{node}.jsonl"] += b"".join(
            encode({**said, "seq": lines[-1]["seq"] + more, "instance": 99, "value": value})
            for more, value in ((1, "fig"), (2, "kiwi"))
        )
    verdict = check_path(put(tmp_path / "run", files, left_out=left_out))
    assert verdict.verdict == "ok", verdict.as_text()
    assert verdict.summary().endswith("; 6 events of 1 other instance were not checked")


@pytest.mark.parametrize("left_out", [(), ("events.jsonl",)])
def test_a_table_of_another_run_accuses_nobody(left_out: tuple[str, ...], tmp_path: Path) -> None:
    """Then the runner's own lines do not fit it, and few of the nodes'."""
    files = {**recorded("disks-local"), "run.json": simulated("competing", 1)["run.json"]}
    verdict = check_path(put(tmp_path / "run", files, left_out=left_out))
    assert verdict.verdict == "unknown", verdict.as_text()
    assert reasons(verdict).startswith("orchestrator.jsonl is from a different run than run.json: ")


def test_the_command_accuses_nobody_either(tmp_path: Path) -> None:
    """Neither the rules nor the replay through the core: exit code 3, and the file's name."""
    files = {**simulated("basic", 1), "n1.jsonl": simulated("competing", 2)["n1.jsonl"]}
    done = CliRunner().invoke(app, ["check", str(put(tmp_path / "run", files))])
    assert done.exit_code == 3, done.output
    said = " ".join(done.output.split())
    assert "- n1.jsonl is from a different run than the other files" in said
    assert "every state, record and message matches" in said


def test_two_runs_in_one_file_are_called_so(tmp_path: Path) -> None:
    """Their lines have the same names, so nothing can be said of anybody."""
    path = tmp_path / "both.jsonl"
    both = [simulated(name, 1)["events.jsonl"] for name in ("basic", "competing")]
    path.write_bytes(b"".join(both))
    done = CliRunner().invoke(app, ["check", str(path)])
    assert done.exit_code == 3, done.output
    said = " ".join(done.output.split())
    assert "- this log mixes 2 runs (" in said
    assert "check each run separately" in said
    assert "Conformance: not checked: the log mixes several runs that use the same event" in said
    asked = CliRunner().invoke(app, ["check", str(path), "--why", "all"])
    assert "it mixes several runs" in str(asked.exception)
    assert explain_path(path)["whys"] == []


def told(verdict: Verdict) -> tuple[str, list[str], str]:
    """What a verdict says of whom."""
    return verdict.verdict, [found.sentence for found in verdict.violations], reasons(verdict)
