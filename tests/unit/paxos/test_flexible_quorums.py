"""Runs with a quorum size for each phase: the theorem, the checker, and what refuses the sizes."""

import json
from dataclasses import replace
from itertools import product

import pytest
from click.testing import CliRunner

import paxos
from node import unsafe
from node.config import BadConfiguration, Config
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.cli.main import app
from orchestrator.course.assets.stories import story_files
from orchestrator.harness.planned_run import plan_run
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from paxos import check, sandbox
from paxos.check import check_and_replay, check_and_replay_path
from paxos.checker import merge
from paxos.checker.results.explanations import explain
from paxos.events.fold import empty, fold
from paxos.scenario import ScenarioError, parse
from paxos.simulator.fuzz import SOMETIMES, find
from paxos.simulator.implementation import CORRECT, with_sizes
from paxos.simulator.player import play
from paxos.simulator.seed_loop import Tally
from tests.support.core.scenarios import changed, log_of, played
from tests.support.thorough import THOROUGH

NODES = ("n1", "n2", "n3", "n4", "n5")
PAIRS = list(product(range(1, 6), repeat=2))
RECIPE = {
    "v": 1,
    "seed": 1,
    "nodes": 5,
    "commands": [{"after": 0, "do": {"propose": {"at": "n1", "value": "apple"}}}],
}


def rivals(promise_count, accept_count):
    """Return a run in which n5's phase 1 quorum avoids n1's phase 2 quorum as far as it can."""
    steps = []
    for node, value, order in (("n1", "apple", NODES), ("n5", "pear", NODES[::-1])):
        steps.append({"propose": {"name": value, "at": node, "value": value}})
        is_forced = promise_count + accept_count > len(NODES)
        sent = {"value": "apple" if is_forced else value}
        phases = (
            ("prepare", "promise", promise_count, {}),
            ("accept", "accepted", accept_count, sent),
        )
        for request, reply, count, fields in phases:
            for peer in order[:count]:
                for kind, source, to in ((request, node, peer), (reply, peer, node)):
                    message = {"kind": kind, "from": source, "to": to, "ballot": f"1.{node}"}
                    steps.append({"deliver": message | fields})
    data = {"title": "rivals", "manual": True, "settings": {"own_ballots": False}, "steps": steps}
    run = play(parse("rivals", data | {"quorums": [promise_count, accept_count]}), 5, 1)
    assert run.failure is None
    return merge(run.events)


def relabelled(events, sizes, event_types=("run_started", "node_started")):
    """Return a log that claims other sizes than its nodes used."""
    return [
        event | {"quorums": sizes} if event["event"] in event_types else event for event in events
    ]


def violated(verdict):
    return {violation.rule for violation in verdict.violations}


@pytest.fixture
def cli(tmp_path):
    return lambda *words: CliRunner().invoke(app, words, env={"PAXOS_LAB_HOME": str(tmp_path)})


@pytest.mark.parametrize("sizes", PAIRS, ids=str)
def test_rival_chooses_a_second_value_exactly_if_the_sizes_do_not_overlap(sizes):
    lines = rivals(*sizes)
    verdict = check_and_replay(lines, None)
    assert verdict.conformance["verdict"] == "ok"
    assert (verdict.as_json()["quorums"], verdict.quorum) == (list(sizes), sizes[1])
    state = empty()
    for line in lines:
        state = fold(state, line)
    chosen = [choice["value"] for choice in state["instances"]["1"]["chosen"]]
    if sum(sizes) > 5:
        assert verdict.ok
        assert chosen == ["apple"]
    else:
        # R7 also requires that all clients get the same value.
        assert violated(verdict) == {"agreement", "R7"}
        assert "need not overlap" in verdict.violations[0].sentence
        assert chosen == ["apple", "pear"]


@pytest.mark.parametrize("sizes", [pair for pair in PAIRS if sum(pair) > 5], ids=str)
def test_fuzzer_finds_nothing_if_the_sizes_overlap(sizes):
    tally = Tally(SOMETIMES)
    assert find(range(100 if THOROUGH else 3), with_sizes(CORRECT, sizes), (5,), tally) is None
    assert tally.seen[SOMETIMES[0]]
    assert not tally.unknown_count


def test_fuzzer_expects_no_progress_from_fewer_voters_than_a_quorum():
    implementation = with_sizes(CORRECT, (5, 1))
    assert find(range(5), implementation, (5,), recovers=True) is None


@pytest.mark.parametrize(("claimed", "rule"), [([5, 2], "R4"), ([4, 3], "R5")])
def test_checker_catches_nodes_that_use_smaller_sizes_than_the_log_records(claimed, rule):
    verdict = check_and_replay(relabelled(rivals(4, 2), claimed), None)
    assert verdict.violations[0].rule == rule
    assert verdict.departed


@pytest.mark.parametrize("sizes", [[4], [0, 2], [6, 2], [4, True], ["4", 2], {"a": 4, "b": 2}])
def test_invalid_sizes_give_unknown(sizes):
    verdict = check_and_replay(relabelled(rivals(4, 2), sizes), None)
    assert (verdict.verdict, verdict.departed) == ("unknown", False)
    assert "invalid quorum sizes" in verdict.unknown[0].reason


@pytest.mark.parametrize("event", ["run_started", "node_started"])
def test_contradictory_sizes_give_unknown(event):
    events = relabelled(merge(played("flexible-quorums", 1).events), [5, 5], [event])
    verdict = check_and_replay(events, None)
    assert (verdict.verdict, verdict.departed) == ("unknown", False)
    assert "different quorum sizes" in verdict.unknown[0].reason


@pytest.mark.parametrize("in_shards", [False, True])
def test_run_directory_is_checked_with_its_sizes(tmp_path, monkeypatch, in_shards):
    monkeypatch.setattr("paxos.check.needs_shards", lambda _files: in_shards)
    monkeypatch.setattr(check, "SHARD_INSTANCES", 1)
    files = story_files("flexible-quorums")
    for name in ("events.jsonl", "run.json"):
        (tmp_path / name).write_bytes(files[name])
    verdict = check_and_replay_path(tmp_path)
    assert (verdict.verdict, verdict.conformance["verdict"]) == ("ok", "ok")
    table = json.loads(files["run.json"])
    assert table.pop("quorums") == [4, 2]
    (tmp_path / "run.json").write_text(json.dumps(table), encoding="utf-8")
    verdict = check_and_replay_path(tmp_path)
    assert (verdict.verdict, verdict.departed) == ("unknown", False)


def test_stuck_proposal_is_explained_with_the_size_of_its_phase():
    why = explain(merge(played("flexible-quorums", 1).events), None)
    assert "has 3 of the 4 promises" in json.dumps(why)


@pytest.mark.parametrize(("name", "code"), [("flexible-quorums", 0), ("disjoint-quorums", 1)])
@pytest.mark.parametrize("detail", [(), ("-v",)], ids=["flow", "events"])
def test_transcript_never_says_majority(cli, name, code, detail):
    result = cli("scenario", name, "--world", "sim", "--seed", "7", *detail)
    assert result.exit_code == code
    assert "majorit" not in result.output.lower()
    assert "a phase 1 quorum" in " ".join(result.output.split())
    assert ("Warning" in result.output) == ("as expected." in result.output) == bool(code)


def test_run_with_majorities_records_no_sizes():
    assert b'"quorums"' not in b"".join(story_files("basic").values())


def test_world_takes_sizes_and_warns_if_they_do_not_overlap():
    world = paxos.World(1, 3, quorums=(1, 3))
    world.kill(0, 3)
    world.propose(1, 1, "apple")
    world.run(2_000)
    assert world.chosen_by(1) is None
    world.start(2_000, 3)
    world.run()
    assert (world.chosen_by(1), world.verdict().ok) == ("apple", True)
    with pytest.warns(UserWarning, match="need not overlap") as caught:
        paxos.World(1, 3, quorums=(2, 1))
    assert caught[0].filename == __file__
    with pytest.raises(ValueError, match="from 1 to 3"):
        paxos.World(1, 3, quorums=(4, 1))


def test_recipe_keeps_its_sizes_when_it_is_exported():
    result = sandbox.run(RECIPE | {"quorums": [3, 2]}, {})
    assert result["run"]["quorums"] == result["verdict"]["quorums"] == [3, 2]
    assert "need not overlap" in result["warning"]
    again = log_of(play(parse("again", result["scenario"]), 5, 1)).decode()
    of_nodes = [
        [row for row in log.splitlines() if '"node":"n' in row] for log in (again, result["lines"])
    ]
    assert of_nodes[0] == of_nodes[1]


def test_fuzz_command_keeps_the_sizes_in_what_it_prints_and_saves(cli):
    passed = cli("fuzz", "--quorums", "4,2", "--seeds", "1..2", "--jobs", "1")
    assert passed.exit_code == 0
    assert "fuzz --seeds 1..2 --nodes 5 --quorums 4,2" in passed.output
    failed = cli(
        "fuzz", "--quorums", "1,1", "--nodes", "3", "--seeds", "1..20", "--jobs", "1", "--json"
    )
    assert "Warning" in failed.stderr
    failure = json.loads(failed.stdout)["found"]
    saved = read_scenario(find_scenario(failure["scenario"]))
    assert (saved.quorums, saved.breaks, failure["reproduces"]) == ((1, 1), "agreement", True)


def test_real_nodes_take_sizes_only_as_an_unsafe_setting(tmp_path, monkeypatch):
    scenario = read_scenario(find_scenario("flexible-quorums"))
    spec = plan_run(scenario, "local", 5).spec
    assert spec.environment == {"PAXOS_UNSAFE_QUORUMS": "4,2"}
    other = plan_run(replace(scenario, quorums=(3, 3)), "local", 5).spec
    paths = LabPaths(tmp_path)
    assert LocalCluster(paths, spec).disks[0] != LocalCluster(paths, other).disks[0]
    required = {"cluster": "lab", "state_dir": "/none", "listen": (), "control_listen": None}
    config = Config(node=1, members=(1,), unsafe_quorums=(1, 1), **required)
    monkeypatch.setattr(unsafe.importlib.util, "find_spec", lambda _name: None)
    with pytest.raises(BadConfiguration, match="PAXOS_UNSAFE_QUORUMS is set"):
        unsafe.select_implementation(config)


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"quorums": [4]}, "two whole numbers"),
        ({"quorums": "4,2,1"}, "two whole numbers"),
        ({"quorums": "4,6"}, "phase 2 quorum must be from 1 to 5"),
        ({"quorums": [4, 0]}, "phase 2 quorum must be from 1 to 5"),
        ({"quorums": [4, 2], "nodes": 3}, "phase 1 quorum must be from 1 to 3"),
        ({"quorums": [4, 2], "variant": "small-quorum"}, "variant runs only with majorities"),
        ({"quorums": [4, 2], "protocol": "multi"}, "Multi-Paxos runs only with majorities"),
    ],
)
def test_scenario_and_recipe_refuse_unusable_sizes(fields, reason):
    with pytest.raises(ScenarioError, match=reason):
        parse("bad", {"title": "bad", "steps": [{"kill": "n1"}], **fields})
    with pytest.raises(sandbox.SandboxError, match=reason):
        sandbox.run(RECIPE | fields, {})


@pytest.mark.parametrize(
    "fields",
    [
        {"quorums": [4, 2], "nodes": [5, 3]},
        {"quorums": [4, 2], "breaks": "agreement"},
        {"quorums": [3, 2], "breaks": "R4"},
    ],
)
def test_scenario_refuses_sizes_that_contradict_another_field(fields):
    with pytest.raises(ScenarioError, match="quorum"):
        parse("bad", changed(**fields))


def test_sandbox_refuses_whatif_and_other_sizes_than_its_scenario_has():
    with pytest.raises(sandbox.SandboxError, match="supports only majorities"):
        sandbox.whatif({"recipe": RECIPE | {"quorums": [4, 2]}}, {})
    with pytest.raises(sandbox.SandboxError, match="has its own quorums"):
        sandbox.run(RECIPE | {"scenario": "small", "quorums": [4, 2]}, {"small": changed()})


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        ("fuzz --quorums 4,2 --nodes 3", "from 1 to 3"),
        ("fuzz --quorums 4,2 --variant small-quorum", "only with majorities"),
        ("fuzz --quorums 4,2 --protocol multi", "only to single-decree Paxos"),
        ("fuzz --quorums 4,2 --world local", "only to the simulator"),
        ("scenario flexible-quorums --world sim --variant small-quorum", "only with majorities"),
        ("scenario flexible-quorums --world sim --nodes 3", "5 nodes"),
    ],
)
def test_command_refuses_sizes_that_it_cannot_honour(cli, command, reason):
    result = cli(*command.split())
    assert result.exit_code
    assert reason in f"{result.output}{result.exception}"


@pytest.mark.parametrize("text", ["4,2", "4, 2"])
def test_scenario_takes_sizes_as_on_the_command_line(text):
    data = {"title": "sizes", "steps": [{"kill": "n1"}], "quorums": text}
    assert parse("sizes", data).quorums == (4, 2)


def test_saved_log_of_own_classes_keeps_variant_and_sizes():
    world = paxos.World(0, 3, variant="own-classes", quorums=(3, 1))
    world.propose(0, 1, "apple")
    world.run()
    saved = paxos.check_lines(world.log().decode().splitlines())
    assert (saved.ok, saved.quorums) == (True, (3, 1))
    assert "own-classes" in {event.get("variant") for event in world.lines}


@pytest.mark.parametrize(("sizes", "broken"), [("1,1", "agreement"), ("2,1", None)])
def test_explore_command_finds_two_values_only_with_disjoint_quorums(sizes, broken, tmp_path):
    words = ["explore", "--nodes", "2", "--quorums", sizes, "--json"]
    result = CliRunner().invoke(app, words, env={"PAXOS_LAB_HOME": str(tmp_path)})
    report = json.loads(result.stdout)
    assert (result.exit_code, report.get("first_broken")) == (1 if broken else 0, broken)
    assert "agreement" not in report["untested"]
