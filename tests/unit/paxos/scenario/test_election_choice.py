"""The election of a Multi-Paxos scenario: ``pre_vote``, ``release``, and files with neither."""

import json

import pytest

from orchestrator.cli.commands.scenario import run_scenarios
from orchestrator.harness.planned_run import plan_run
from orchestrator.scenarios.reading import read_scenario, read_with_data
from orchestrator.scenarios.scenario_file import ScenarioFile
from orchestrator.utils.paths import PROJECT
from paxos import sandbox
from paxos.checker import merge
from paxos.events import encode
from paxos.runner.recipe_commands import MAX_EVENTS
from paxos.scenario import ScenarioError, parse
from paxos.simulator.old_elections import EARLIER_ELECTIONS
from paxos.simulator.player import play

OLD_FILES = sorted((PROJECT / "tests/data/before_pre_vote").glob("*.yaml"))
DUEL = PROJECT / "tests/data/before_pre_vote/duel.yaml"
NO_PRE_VOTE = "PAXOS_UNSAFE_NO_PRE_VOTE"
LEADER_CRASH = [
    {"put": {"key": "x", "value": "1", "at": "n1"}},
    {"kill": "n1"},
    {"put": {"key": "x", "value": "2", "at": "n2"}},
    {"start": "n1"},
    {"get": {"key": "x", "at": "n1"}},
]
COMMANDS = [{"after": MAX_EVENTS, "do": step} for step in LEADER_CRASH]
INTERRUPTION = {"after": 5, "do": {"put": {"key": "y", "value": "1", "at": "n1"}}}


@pytest.fixture
def run_file(tmp_path, monkeypatch, capsys):
    """Return a function that simulates a file with this text, and returns the printed JSON."""
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))

    def run(text):
        path = tmp_path / "mine.yaml"
        path.write_text(text, encoding="utf-8")
        run_scenarios([ScenarioFile.named(str(path))], "sim", [], None, 0, 1, as_json=True)
        return json.loads(capsys.readouterr().out)[0]

    return run


def leader_crash(**fields):
    """Return the data of a scenario that passes with and without the pre-vote."""
    return {"title": "Crash", "protocol": "multi", "nodes": 3, "steps": LEADER_CRASH, **fields}


def has_pre_vote(events):
    return any(event["event"] == "multi_prevote_sent" for event in events)


def sandbox_run(release, stories=None, **fields):
    recipe = {"v": 1, "release": release, "seed": 7, "nodes": 3, "protocol": "multi"}
    result = sandbox.run({**recipe, "commands": COMMANDS, **fields}, stories or {})
    return result, [json.loads(line) for line in result["lines"].splitlines()]


def assert_same_node_events(run, events):
    own = [event for event in events if event["node"] != "orchestrator"]
    other = [json.loads(encode(e)) for e in merge(run.events) if e["node"] != "orchestrator"]
    assert run.failure is None
    assert other[: len(own)] == own


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({}, True),
        ({"pre_vote": True}, True),
        ({"pre_vote": False}, False),
        ({"release": "0.9.0"}, False),
        ({"release": "0.10.0"}, True),
        ({"release": "0.10.0", "pre_vote": False}, False),
        ({"release": "7.0.0"}, True),
    ],
)
def test_fields_select_the_election_in_the_simulator_and_on_real_nodes(fields, expected):
    scenario = parse("crash", leader_crash(**fields))
    assert has_pre_vote(play(scenario, 3, 1).events) is expected
    assert (NO_PRE_VOTE not in plan_run(scenario, "local", 3).spec.environment) is expected


@pytest.mark.parametrize(
    ("data", "field"),
    [
        (leader_crash(pre_vote="maybe"), "pre_vote"),
        (leader_crash(release=0.9), "release"),
        (leader_crash(release="latest"), "release"),
        ({"title": "Single", "pre_vote": True, "steps": [{"kill": "n1"}]}, "pre_vote"),
    ],
)
def test_invalid_field_is_rejected(data, field):
    with pytest.raises(ScenarioError) as caught:
        parse("bad", data)
    assert caught.value.path == (field,)


@pytest.mark.parametrize("path", OLD_FILES, ids=lambda path: path.stem)
def test_old_file_fails_until_it_has_the_line_that_the_note_names(path, run_file):
    text = path.read_text(encoding="utf-8")
    failed = run_file(text)
    assert (failed["exit_code"], failed.get("election")) == (1, None)
    assert NO_PRE_VOTE not in plan_run(read_scenario(path), "local", 3).spec.environment
    line = failed["warnings"][-1]["text"].split("`")[1]
    assert run_file(f"{text}{line}\n")["exit_code"] == 0


@pytest.mark.parametrize(
    "data",
    [
        leader_crash(must_happen=[{"fact": "f", "lines": {"event": "snapshot_installed"}}]),
        {**read_with_data(DUEL)[1], "pre_vote": True},
        {**read_with_data(DUEL)[1], "release": "0.10.0"},
    ],
)
def test_no_line_is_named_if_it_would_not_help_or_the_file_has_chosen(data, run_file):
    failed = run_file(json.dumps(data))
    assert (failed["exit_code"], failed["warnings"]) == (1, [])


def test_written_wait_for_an_event_number_does_not_make_a_file_an_export():
    data = read_with_data(DUEL)[1]
    steps = [{"wait": {"event": "gate_changed", "seq": 10}}, *data["steps"]]
    run = play(parse("duel", {**data, "steps": steps}), 3, 1)
    assert run.scenario.release is None
    assert run.failure is not None


def test_step_that_is_appended_to_an_export_selects_no_older_release():
    data = sandbox_run("0.10.0", commands=COMMANDS[:1])[0]["scenario"]
    del data["release"]
    data["steps"] += read_with_data(DUEL)[1]["steps"][1:]
    assert play(parse("export", {**data, "release": "0.9.0"}), 3, 7).failure is None
    run = play(parse("export", data), 3, 7)
    assert run.scenario.release == "0.10.0"
    assert run.failure is not None


@pytest.mark.parametrize("release", [*EARLIER_ELECTIONS, "7.0.0"])
def test_export_names_its_release_and_gives_the_same_log(release):
    result, lines = sandbox_run(release)
    assert (result["scenario"]["release"], result["scenario_why"]) == (release, "")
    assert_same_node_events(play(parse("export", result["scenario"]), 3, 7), lines)


@pytest.mark.parametrize("release", ["0.10.0", "0.9.0"])
def test_export_without_a_release_gets_the_newest_that_fits(release):
    result, lines = sandbox_run(release)
    del result["scenario"]["release"]
    run = play(parse("export", result["scenario"]), 3, 7)
    assert run.scenario.release == release
    assert_same_node_events(run, lines)


@pytest.mark.parametrize(
    ("pre_vote", "release", "expected"),
    [(True, "7.0.0", True), (False, "7.0.0", False), (True, "0.9.0", False)],
)
@pytest.mark.parametrize("commands", [[], [INTERRUPTION, *COMMANDS]])
def test_recipe_and_export_follow_scenario_and_release(pre_vote, release, expected, commands):
    stories = {"crash": leader_crash(pre_vote=pre_vote)}
    result, lines = sandbox_run(release, stories, scenario="crash", commands=commands)
    assert has_pre_vote(lines) is expected
    assert result["scenario"]["release"] == release
    assert_same_node_events(play(parse("export", result["scenario"]), 3, 7), lines)
