"""Replies to common mistakes on the command line."""

import pytest
from click.testing import CliRunner

from orchestrator.backends.docker import inventory
from orchestrator.backends.spec import ClusterSpec
from orchestrator.cli.commands.scenario_cluster import Placement
from orchestrator.cli.commands.steps import command_of, step_of
from orchestrator.cli.main import app
from orchestrator.live.not_sent import was_not_sent
from orchestrator.live.refusal import sentence
from orchestrator.results.latest import newer_unfinished_run
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from paxos.scenario.verbs import VERBS


@pytest.mark.parametrize("words", ["n1,n2 n3", "n1, n2 n3", "n1 , n2 n3", "n1 ,n2 n3"])
def test_partition_ignores_spaces_around_commas(words):
    verb = VERBS["partition"]
    values = command_of(verb).make_context("partition", words.split()).params
    assert step_of(verb, values) == {"partition": [["n1", "n2"], ["n3"]]}


def test_only_a_call_without_a_connection_counts_as_not_sent():
    assert was_not_sent("UNAVAILABLE: failed to connect to all addresses; last error: refused")
    assert not was_not_sent("UNAVAILABLE: Socket closed")


def test_cluster_of_another_size_is_named(monkeypatch, tmp_path):
    monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/none")
    monkeypatch.setattr(inventory, "running_containers", lambda: [ClusterSpec("docker", 3)])
    scenario = read_scenario(find_scenario("basic"))
    placement = Placement(LabPaths(tmp_path), [scenario], None, [5], None)
    choice = placement.choose(scenario)
    assert choice.world == "local"
    assert "a cluster of 3 is up; this run needs 5 nodes" in placement.explain(scenario, choice)


def test_question_gets_no_full_stop():
    assert sentence("did you mean n3?") == "did you mean n3?"


def test_help_is_not_taken_for_heal():
    output = CliRunner().invoke(app, ["help"]).output
    assert "COMMAND --help" in output
    assert "heal" not in output


@pytest.mark.parametrize("event", ["propose_received", "commands_received", "fault_applied"])
def test_check_does_not_pass_an_older_run_in_place_of_an_active_one(tmp_path, event):
    runner = CliRunner(env={HOME_VARIABLE: str(tmp_path)})
    assert runner.invoke(app, "scenario basic --world sim --seed 1").exit_code == 0
    live = tmp_path / "logs" / "29990101-000000-live"
    live.mkdir()
    (live / "events.jsonl").write_text('{"v":1,"event":"run_started"}\n')
    assert runner.invoke(app, "check").exit_code == 0
    (live / "events.jsonl").write_text(f'{{"v":1,"event":"{event}"}}\n')
    error = runner.invoke(app, "check").exception
    assert isinstance(error, LabError)
    assert live.name in str(error)
    assert runner.invoke(app, ["check", str(tmp_path / "logs" / "latest")]).exit_code == 0


def test_newer_run_is_reported_until_it_has_a_verdict(tmp_path):
    runs = [tmp_path / f"20260101-00000{second}-live" for second in range(3)]
    for run in runs:
        run.mkdir()
    (tmp_path / "latest").symlink_to(runs[1].name)
    assert newer_unfinished_run(tmp_path / "latest") == runs[2]
    assert newer_unfinished_run(runs[1]) is None
    assert runs[2].name in CliRunner().invoke(app, ["check", str(tmp_path / "latest")]).stderr
    (runs[2] / "verdict.json").write_text("{}")
    assert newer_unfinished_run(tmp_path / "latest") is None
