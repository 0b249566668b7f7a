"""The scenarios on local nodes, run one after another on the same disks.

With the short lists, fewer proposals are measured, on one cluster size, and a broken variant runs
only if real processes matter to its bug. ``test_simulated_scenarios`` runs all in the simulator.
"""

import contextlib
import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.results.writer import Result
from orchestrator.scenarios.catalog import BROKEN, FOLDER, broken_names, scenario_names
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from paxos.check import check_and_replay_path
from paxos.checker import OK, VIOLATED
from paxos.variants import GROUPS
from tests.support.thorough import THOROUGH
from tests.support.views import assert_views_are_true

STAYS_DOWN = """\
version: 1
title: Two are killed and stay down
predict: is that known?
nodes: 5
steps:
  - kill: [n4, n5]
  - propose: {name: apple, at: n1, value: apple}
expectations:
  - answer: {of: apple, outcome: ok}
must_happen:
  - fact: two were killed
    lines: {event: node_exited, exit_code: 137, count: 2, each: of}
notice: nothing.
"""


MEASURED = {"proposals: 20": "proposals: 4", "least: 20": "least: 4", "count: 40": "count: 8"}
"""The sample sizes of `degrade`, and their replacements for the short lists."""


def measures_less(path: Path, folder: Path) -> Path:
    """A copy of a scenario with fewer proposals."""
    text = path.read_text("utf-8")
    for whole, less in MEASURED.items():
        assert whole in text
        text = text.replace(whole, less)
    copy = folder / path.name
    copy.write_text(text, "utf-8")
    return copy


def on_processes() -> list[str]:
    """Return all broken scenarios, or only a sample whose bugs depend on real processes."""
    if THOROUGH:
        return broken_names()
    disks = {variant.name for variant in GROUPS["storages"]}
    chosen: dict[str, str] = {}
    for name in broken_names():
        scenario = scenario_data()[f"broken/{name}"]
        if not scenario.get("manual") or scenario["variant"] in disks:
            chosen.setdefault(scenario["variant"], name)
    return sorted(chosen.values())


def describe_failure(result: Result) -> str:
    """Describe a failed run, for assertion messages."""
    unmet = [f"{finding.expectation}: {finding.evidence}" for finding in result.unmet]
    return "\n".join([result.verdict.as_text(), *unmet, str(result.folder)])


@pytest.fixture(scope="module")
def session(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Session]:
    """One cluster at a time, kept from test to test."""
    new_session = Session(LabPaths(tmp_path_factory.mktemp("home")), silent=True)
    with contextlib.closing(new_session):
        yield new_session


@pytest.mark.parametrize("name", scenario_names())
def test_scenario_meets_its_expectations_on_local_processes(
    session: Session, name: str, tmp_path: Path
) -> None:
    path = FOLDER / f"{name}.yaml"
    if name == "degrade" and not THOROUGH:
        path = measures_less(path, tmp_path)
    scenario = read_scenario(path)
    for count in scenario.node_counts if THOROUGH else scenario.node_counts[-1:]:
        result = session.run_and_print(plan_run(scenario, "local", count))
        assert result.verdict.verdict == OK, describe_failure(result)
        assert not result.unmet, describe_failure(result)
        # Message by message, it was the core that ran.
        conformance = result.verdict.as_json()["conformance"]
        assert conformance["verdict"] == "ok", describe_failure(result)
        assert conformance["steps"] > 20
        assert_views_are_true(result.folder)


@pytest.mark.parametrize("name", on_processes())
def test_broken_variant_violates_its_expected_rule_first(session: Session, name: str) -> None:
    scenario = read_scenario(BROKEN / f"{name}.yaml")
    result = session.run_and_print(plan_run(scenario, "local", scenario.node_counts[0]))
    assert result.verdict.verdict == VIOLATED, describe_failure(result)
    assert result.first_broken == scenario.breaks, describe_failure(result)
    assert result.verdict.violations[0].lines, "a violation comes with the lines that prove it"
    assert not result.unmet, describe_failure(result)
    assert result.exit_code == 1
    # Where the broken part acted, the log departs from the core.
    conformance = result.verdict.as_json()["conformance"]
    assert conformance["verdict"] == "skipped"
    assert conformance["departure_count"] > 0, describe_failure(result)


def test_run_directory_can_be_checked_again(session: Session) -> None:
    result = session.run_and_print(
        plan_run(read_scenario(FOLDER / "crash-proposer.yaml"), "local", 5)
    )
    folder = result.folder
    names = {path.name for path in folder.iterdir()}
    nodes = {f"n{number}.jsonl" for number in range(1, 6)}
    assert names >= nodes | {
        "run.json",
        "orchestrator.jsonl",
        "events.jsonl",
        "history.jsonl",
        "verdict.json",
        "why.json",
    }
    assert (folder.parent / "latest").resolve() == folder.resolve()
    assert check_and_replay_path(folder).as_json() == {
        **result.verdict.as_json(),
        "expectations": check_and_replay_path(folder).as_json()["expectations"],
    }
    table = json.loads((folder / "run.json").read_text(encoding="utf-8"))
    # n1 was killed: its first piece has no end, its second begins with line 1.
    first, second = table["pieces"]["n1"]
    assert first["last"] is None
    assert (second["incarnation"], second["first"]) == (first["incarnation"] + 1, 1)
    assert second["last"] is not None
    history = [json.loads(row) for row in (folder / "history.jsonl").read_text().splitlines()]
    assert [entry["type"] for entry in history] == ["invoked", "unknown", "invoked", "ok"]
    verdict = json.loads((folder / "verdict.json").read_text(encoding="utf-8"))
    kinds = {entry["kind"] for entry in verdict["expectations"]}
    assert kinds == {"expectation", "must_happen"}
    assert verdict["scenario"] == "crash-proposer"
    assert verdict["world"] == "local"


def test_disk_completes_the_log_of_a_node_that_stays_down(session: Session, tmp_path: Path) -> None:
    """The disk shows how its last batch ended, so the verdict is not `unknown`."""
    file = tmp_path / "stays-down.yaml"
    file.write_text(STAYS_DOWN, encoding="utf-8")
    result = session.run_and_print(plan_run(read_scenario(file), "local", 5))
    assert result.verdict.verdict == OK, describe_failure(result)
    events = [
        json.loads(row) for row in (result.folder / "orchestrator.jsonl").read_text().splitlines()
    ]
    assert {event["of"] for event in events if event["event"] == "disk_read"} == {"n4", "n5"}


def test_wait_that_times_out_fails_the_run_and_names_the_condition(
    session: Session, tmp_path: Path
) -> None:
    file = tmp_path / "vain.yaml"
    text = (FOLDER / "basic.yaml").read_text(encoding="utf-8")
    vain = "steps:\n  - pause: n3\n  - wait: {event: nack_sent, node: n2}\n    limit_s: 1\n"
    file.write_text(text.replace("steps:\n", vain), encoding="utf-8")
    result = session.run_and_print(plan_run(read_scenario(file), "local", 5))
    assert result.exit_code == 1
    assert result.failure is not None
    assert "step 2: waited 1 s, but the log still lacks nack_sent (node n2)" in result.failure
    # The cluster is whole again: the next run needs nothing.
    again = session.run_and_print(plan_run(read_scenario(FOLDER / "basic.yaml"), "local", 5))
    assert again.exit_code == 0, describe_failure(again)
