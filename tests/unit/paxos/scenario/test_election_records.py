"""No older election hides a failure, and a run records the election it used."""

import json

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands.scenario import run_scenarios
from orchestrator.cli.main import app
from orchestrator.scenarios.scenario_file import ScenarioFile
from paxos import sandbox
from paxos.check import check_and_replay_path
from paxos.checker import LogFormatError
from paxos.checker.run_description import Run
from paxos.events.election import OtherElection
from paxos.events.subject import BUILT_IN, subject_sentence
from paxos.multi_protocol.election import Elector
from paxos.runner.recipe_commands import MAX_EVENTS
from paxos.scenario import parse
from paxos.scenario.multi.election import election_on_real_nodes
from paxos.simulator.player import play

BUGS = {
    "no majority": ("_is_majority", lambda _self, _replies: False),
    "no reply": ("reply", lambda _self: None),
    "replies ignored": ("on_route", lambda _self, _peer, _reply: None),
    "requests ignored": ("on_pre_vote", lambda _self, _peer, _message: None),
}
CRASH = [{"put": {"key": "x", "value": "1", "at": "n1"}}, {"applied": {}}, {"kill": "n1"}]
WRITE = {"key": "x", "value": "2", "at": "n2", "name": "second", "timeout_ms": 5000}
ELECTED = {"event": "leader_elected", "node": "n2"}
ANSWERED = [{"answer": {"of": "second"}}]
FAILOVERS = {
    "expectation": {"steps": [*CRASH, {"put": WRITE}], "expectations": ANSWERED},
    "must_happen": {
        "steps": [*CRASH, {"put": WRITE}],
        "must_happen": [{"fact": "n2 leads", "lines": ELECTED}],
    },
    "fault ends after the wait": {
        "steps": [
            *CRASH[:2],
            {"isolate": "n1"},
            {"put": {**WRITE, "background": True}},
            {"wait": ELECTED, "limit_s": 4},
            {"heal": "all"},
            {"await": "second"},
        ],
        "expectations": ANSWERED,
    },
    "event number": {
        "steps": [{"wait": {"event": "gate_changed", "seq": 10}}, *CRASH, {"put": WRITE}],
        "expectations": ANSWERED,
    },
}
NO_PRE_VOTE = {"release": None, "pre_vote": False}


def file_data(**fields):
    return {"title": "Failover", "protocol": "multi", "nodes": 3, **fields}


def unnamed_export(release):
    """Return an export of a failover as releases before 0.11.0 wrote it."""
    steps = [CRASH[0], CRASH[2], {"put": WRITE}]
    commands = [{"after": MAX_EVENTS, "do": step} for step in steps]
    recipe = {"v": 1, "release": release, "seed": 7, "nodes": 3, "protocol": "multi"}
    data = sandbox.run({**recipe, "commands": commands}, {})["scenario"]
    del data["release"]
    return data


def run_file(tmp_path, monkeypatch, data, *, as_json, seed=1, exit_code=0):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    path = tmp_path / "failover.yaml"
    path.write_text(json.dumps(data), encoding="utf-8")
    assert (
        run_scenarios([ScenarioFile.named(str(path))], "sim", [], None, 0, seed, as_json=as_json)
        == exit_code
    )


@pytest.mark.parametrize("name", FAILOVERS)
def test_correct_election_passes(name, tmp_path, monkeypatch):
    run_file(tmp_path, monkeypatch, file_data(**FAILOVERS[name]), as_json=True)


@pytest.mark.parametrize("bug", BUGS)
@pytest.mark.parametrize("name", FAILOVERS)
def test_planted_bug_fails_the_file(name, bug, tmp_path, monkeypatch):
    monkeypatch.setattr(Elector, *BUGS[bug])
    run_file(tmp_path, monkeypatch, file_data(**FAILOVERS[name]), as_json=True, exit_code=1)


@pytest.mark.parametrize("release", ["0.9.0", "0.10.0"])
@pytest.mark.parametrize(("outcome", "exit_code"), [("ok", 0), ("failed", 1)])
def test_export_keeps_its_release_whatever_it_expects(
    release, outcome, exit_code, tmp_path, monkeypatch, capsys
):
    expectations = [{"answer": {"of": "second", "outcome": outcome}}]
    data = {**unnamed_export(release), "expectations": expectations}
    run_file(tmp_path, monkeypatch, data, as_json=True, seed=7, exit_code=exit_code)
    output = capsys.readouterr()
    assert json.loads(output.out)[0]["election"]["release"] == release
    assert f"`release: {release}`" in " ".join(output.err.split())


def test_run_has_the_number_of_the_failed_step():
    scenario = parse("failover", file_data(steps=[*CRASH, {"wait": ELECTED}]))
    assert play(scenario, 3, 1).failed_step == 4


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({}, None),
        ({"release": "7.0.0"}, None),
        ({"pre_vote": False}, NO_PRE_VOTE),
        ({"release": "0.11.0"}, {"release": "0.11.0", "pre_vote": True}),
        ({"release": "0.10.0"}, {"release": "0.10.0", "pre_vote": True}),
        ({"release": "0.9.0"}, {"release": "0.9.0", "pre_vote": False}),
    ],
)
def test_json_and_run_directory_record_the_election(
    fields, expected, tmp_path, monkeypatch, capsys
):
    run_file(tmp_path, monkeypatch, file_data(steps=CRASH, **fields), as_json=True)
    (printed,) = json.loads(capsys.readouterr().out)
    folder = tmp_path / printed["folder"]
    stored = [json.loads((folder / name).read_bytes()) for name in ("run.json", "verdict.json")]
    for data in (printed, *stored, check_and_replay_path(folder).as_json()):
        assert data.get("election") == expected
        assert ("election" in data) is (expected is not None)


@pytest.mark.parametrize(("release", "expected"), [("0.9.0", NO_PRE_VOTE), ("0.10.0", None)])
def test_real_nodes_record_no_release(release, expected):
    scenario = parse("failover", file_data(steps=CRASH, release=release))
    election = election_on_real_nodes(scenario)
    assert election == (expected and OtherElection(**expected))


def test_verdict_names_the_election_also_in_a_later_check(tmp_path, monkeypatch, capsys):
    run_file(tmp_path, monkeypatch, file_data(steps=CRASH, release="0.10.0"), as_json=False)
    clause = "but with the election of release 0.10.0, not the current election."
    assert clause in " ".join(capsys.readouterr().out.split())
    assert f"{clause} Run: " in " ".join(CliRunner().invoke(app, ["check"]).output.split())


def test_sentence_on_a_series_counts_the_runs_with_another_election():
    sentence = subject_sentence(BUILT_IN, elections=[None, OtherElection(**NO_PRE_VOTE), None])
    assert "but in 1 of 3 runs with an election that has no pre-vote" in sentence


@pytest.mark.parametrize("election", ["old", {}, {"release": "\x1b[2J", "pre_vote": True}])
def test_malformed_election_is_rejected(election):
    table = {"members": [], "instances": {}, "pieces": {}, "election": election}
    with pytest.raises(LogFormatError, match="election"):
        Run.parse(table)
