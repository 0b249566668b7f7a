"""``paxos-lab scenario FILE`` repeats an exported run without flags."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands.scenario_plan import choose_world_and_seed
from orchestrator.cli.main import app
from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.live.scenario_export import as_yaml
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import PROJECT
from paxos import sandbox
from tests.released.compare.cases import KINDS, ForkingUser, random_case
from tests.support.thorough import THOROUGH

APPLE = {"propose": {"at": "n1", "value": "apple"}}
OUTCOMES = {"value_learned", "propose_answered"}
OLD_EXPORTS = [
    path
    for path in sorted(PROJECT.glob("tests/released/*/**/scenarios/*.yaml"))
    if "--world sim --seed" in path.read_text("utf-8")
]


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))


@pytest.fixture
def replay(tmp_path):
    """Return a function that saves a scenario, and runs ``paxos-lab scenario`` on the file."""

    def run_file(data, *options):
        path = tmp_path / "export.yaml"
        path.write_text(as_yaml(data), "utf-8")
        return CliRunner().invoke(app, ["scenario", str(path), "--json", *options])

    return run_file


def run(*commands, **fields):
    """Run a recipe with these pairs of an event count and a step."""
    commands = [{"after": after, "do": step} for after, step in commands]
    recipe = {"v": 1, "seed": 11, "nodes": 5, "commands": commands, **fields}
    return sandbox.run(recipe, scenario_data())


def node_events(text):
    events = map(json.loads, text.splitlines())
    return [event for event in events if event["node"] != "orchestrator"]


def assert_same_outcome(result, replay):
    """Compare the verdict, the exit code and every event of the nodes."""
    command = replay(result["scenario"])
    assert command.stdout.startswith("["), command.output or command.exception
    (report,) = json.loads(command.stdout)
    verdict = result["verdict"]
    assert (report["world"], report["seed"]) == ("sim", result["seed"])
    expected = node_events(result["lines"])
    replayed = node_events(Path(report["folder"], "events.jsonl").read_text("utf-8"))
    # When its steps have ended, a scenario undoes its faults, which the nodes may log.
    assert replayed[: len(expected)] == expected
    assert not {event["event"] for event in replayed[len(expected) :]} & OUTCOMES
    assert report["verdict"] == verdict["verdict"]
    rules = [[entry["rule"] for entry in checked["violations"]] for checked in (report, verdict)]
    assert rules[0] == rules[1]
    if result["failure"] is None:
        assert command.exit_code == {"ok": 0, "violated": 1, "unknown": 3}[verdict["verdict"]]


@pytest.mark.parametrize("number", range(1, len(KINDS) + 1) if THOROUGH else (4, 7, 12, 14))
def test_random_run_is_repeated(number, replay):
    _, user = random_case("2.0.0", 1, number, scenario_data())
    assert_same_outcome(user.result, replay)


@pytest.mark.parametrize("protocol", ["single", "multi"])
@pytest.mark.parametrize("seed", range(10 if THOROUGH else 2))
def test_run_with_overlapping_cuts_is_repeated_by_steps(protocol, seed, replay):
    user = ForkingUser("2.0.0", seed, is_manual=False, protocol=protocol)
    for _ in range(2):
        user.move({"isolate": user.random.choice(user.nodes)})
        user.move({"cut": user.random.sample(user.nodes, 2)})
        user.cut()
    user.move({"heal": ["isolate-2", "cut"]})
    user.request()
    user.move({"heal": "all"}, user.middle())
    steps = user.result["scenario"]["steps"]
    assert {"isolate-2", "cut-2"} <= {step.get("name") for step in steps}
    assert_same_outcome(user.result, replay)


@pytest.mark.parametrize(
    ("commands", "fields"),
    [
        ([(6, APPLE), (14, {"by_hand": True})], {}),
        ([(9_999, {"kill": "n1"})], {"scenario": "basic"}),
        ([(6, {"pause": "n3"}), (6, APPLE)], {}),
        ([(6, {"hold": {"name": "late", "to": "n3"}}), (6, APPLE)], {}),
        ([(6, APPLE)], {"limits": {"lines": 30}}),
        ([(6, APPLE), (14, {"by_hand": True}), (14, {"start": "n1"})], {}),
    ],
    ids=["manual delivery", "after the scenario", "paused", "held", "full log", "refused command"],
)
def test_run_that_steps_cannot_express_is_repeated(commands, fields, replay):
    result = run(*commands, **fields)
    assert "sandbox" in result["scenario"]
    assert_same_outcome(result, replay)


def test_skipped_command_gets_a_warning_with_its_line(replay, tmp_path):
    data = run((6, {"by_hand": True}), (14, {"start": "n1"}))["scenario"]
    (report,) = json.loads(replay(data).stdout)
    (warning,) = report["warnings"]
    rows = (tmp_path / "export.yaml").read_text("utf-8").splitlines()
    assert "after: 14" in rows[warning["line"] - 1]


@pytest.mark.parametrize("fields", [{}, {"scenario": "basic"}])
def test_safe_run_of_a_variant_passes(fields, replay):
    result = run(*([] if fields else [(6, APPLE)]), variant="ignore-accepted", **fields)
    assert result["verdict"]["verdict"] == "ok"
    assert_same_outcome(result, replay)


def test_scenario_of_several_sizes_keeps_only_the_size_of_the_run(replay):
    assert_same_outcome(run(scenario="sizes", nodes=3), replay)


def test_seed_option_overrides_the_file(replay):
    (report,) = json.loads(replay(run(scenario="basic")["scenario"], "--seed", "0").stdout)
    assert (report["world"], report["seed"]) == ("sim", 0)


def test_world_option_overrides_the_file(tmp_path):
    path = tmp_path / "basic.yaml"
    path.write_text(as_yaml(run(scenario="basic")["scenario"]), "utf-8")
    assert choose_world_and_seed([read_scenario(path)], "local", None) == ("local", None)


@pytest.mark.parametrize("step", [APPLE, {"by_hand": True}])
def test_export_is_refused_on_real_nodes(step, tmp_path):
    data = run((6, step))["scenario"]
    del data["world"], data["seed"]
    path = tmp_path / "export.yaml"
    path.write_text(as_yaml(data), "utf-8")
    for world in (None, "local", "docker"):
        with pytest.raises(LabError, match="--world sim"):
            choose_world_and_seed([read_scenario(path)], world, None)


def test_mistake_in_a_command_is_reported_with_its_line(tmp_path):
    path = tmp_path / "export.yaml"
    path.write_text("title: t\nsandbox:\n  commands:\n  - {after: 6, do: {kill: n6}}\n")
    with pytest.raises(LabError, match=r"export.yaml:4: .*n6"):
        read_scenario(path)


def test_counterexample_of_the_fuzzer_is_repeated():
    words = ["fuzz", "--variant", "promise-omits-accepted", "--jobs", "1", "--json"]
    fuzzed = CliRunner().invoke(app, [*words, "--seeds", f"{10**18}..{10**18 + 300}"])
    found = json.loads(fuzzed.stdout)["found"]
    command = CliRunner().invoke(app, ["scenario", found["scenario"], "--json"])
    (report,) = json.loads(command.stdout)
    assert (report["world"], report["seed"]) == ("sim", found["seed"])
    assert report["violations"][0]["rule"] == found["rule"]


def test_exports_of_earlier_releases_select_their_world_and_seed():
    assert len(OLD_EXPORTS) >= 19
    for path in OLD_EXPORTS:
        scenario = read_scenario(path)
        world, seed = choose_world_and_seed([scenario], None, None)
        assert f"--world {world} --seed {seed}" in scenario.notice, path
