"""Every bundled scenario, run and checked in the simulator."""

import contextlib
import hashlib
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from itertools import product
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.results.writer import Result
from orchestrator.scenarios.catalog import BROKEN, FOLDER, broken_names, scenario_names
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import HOME_VARIABLE, PROJECT, LabPaths
from orchestrator.verification.simulation import play_sim
from paxos.checker import OK, check_path, merge
from paxos.scenario import IndexedEvents, Run, check_expectations, parse
from paxos.simulator.player import play
from tests.support.core.scenarios import log_of, played
from tests.support.thorough import THOROUGH

SEEDS = range(1, 4 if THOROUGH else 2)


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The directory in which runs are stored."""
    return tmp_path_factory.mktemp("home")


def describe_failure(result: Result) -> str:
    """Describe a failed run, for assertion messages."""
    unmet = [f"{finding.expectation}: {finding.evidence}" for finding in result.unmet]
    return "\n".join([result.verdict.as_text(), *unmet, str(result.folder)])


@contextlib.contextmanager
def session(home: Path, seed: int) -> Iterator[Session]:
    """Return a session that uses the simulator."""
    with contextlib.closing(
        Session(LabPaths(home), silent=True, seed=seed, simulate=play_sim)
    ) as simulated:
        yield simulated


# The longest by far is played, and judged by the same judges, as a story, too.
@pytest.mark.parametrize(
    "name", [name for name in scenario_names() if THOROUGH or name != "degrade"]
)
def test_scenario_passes_in_the_simulator(home: Path, name: str) -> None:
    """For every seed, safety holds, all expectations are met and `must_happen` matches.

    Every transition must also match the protocol core. The checker validates all events against
    the schema, including those of the runner and filters, and otherwise reports `unknown`.
    """
    scenario = read_scenario(FOLDER / f"{name}.yaml")
    for seed, count in product(SEEDS, scenario.node_counts):
        with session(home, seed) as simulated:
            result = simulated.run_and_print(plan_run(scenario, "sim", count))
        assert result.verdict.verdict == OK, describe_failure(result)
        assert not result.unmet, describe_failure(result)
        assert result.exit_code == 0, describe_failure(result)
        conformance = result.verdict.as_json()["conformance"]
        assert conformance["verdict"] == "ok", describe_failure(result)
        assert conformance["steps"] > 20


@pytest.mark.parametrize("seed", [6, 54])
def test_duplicate_waits_for_the_last_copy_of_the_held_accept(home, seed):
    """With these seeds, every node has learned the value before that copy arrives."""
    with session(home, seed) as simulated:
        result = simulated.run_and_print(
            plan_run(read_scenario(FOLDER / "duplicate.yaml"), "sim", 5)
        )
    assert result.exit_code == 0, describe_failure(result)


@pytest.mark.parametrize("name", broken_names())
def test_broken_variant_violates_its_rule_first_in_the_simulator(home: Path, name: str) -> None:
    """The checker finds the same rule as on real nodes, with or without manual delivery."""
    scenario = read_scenario(BROKEN / f"{name}.yaml")
    for seed in SEEDS:
        with session(home, seed) as simulated:
            result = simulated.run_and_print(plan_run(scenario, "sim", scenario.node_counts[0]))
        assert result.failure is None, describe_failure(result)
        assert result.caught, describe_failure(result)
        # There it is expected; it is counted, and no finding.
        conformance = result.verdict.as_json()["conformance"]
        assert conformance["verdict"] == "skipped"
        assert conformance["departure_count"] > 0, describe_failure(result)


def test_simulated_run_writes_the_usual_run_directory(home: Path) -> None:
    with session(home, 7) as simulated:
        result = simulated.run_and_print(
            plan_run(read_scenario(FOLDER / "crash-minority.yaml"), "sim", 5)
        )
    names = {path.name for path in result.folder.iterdir()}
    assert names == {
        *(f"n{number}.jsonl" for number in range(1, 6)),
        "orchestrator.jsonl",
        "events.jsonl",
        "history.jsonl",
        "run.json",
        "verdict.json",
        "why.json",
    }
    assert (home / "logs" / "latest").resolve() == result.folder.resolve()
    table = json.loads((result.folder / "run.json").read_text(encoding="utf-8"))
    assert table["world"] == "sim"
    assert table["pieces"]["n4"][-1]["incarnation"] == 2
    assert check_path(result.folder).verdict == OK


def test_equal_seeds_give_equal_bytes_whatever_the_clock_and_the_hash_seed(home: Path) -> None:
    """Run directories are named by the clock, but their logs do not depend on it."""
    names = ("lossy", "crash-after-accept", "duel")
    program = (
        "import hashlib\n"
        "from tests.support.core.scenarios import log_of, played\n"
        f"for name in {names}:\n"
        "    print(hashlib.sha256(log_of(played(name, 5))).hexdigest())\n"
    )
    # Python picks a random hash seed for each process, unless PYTHONHASHSEED is set.
    another = "4711" if os.environ.get("PYTHONHASHSEED") != "4711" else "0"
    completed = subprocess.run(
        [sys.executable, "-c", program],
        env={**os.environ, "PYTHONHASHSEED": another},
        cwd=PROJECT,
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    assert completed.split() == [
        hashlib.sha256(log_of(played(name, 5))).hexdigest() for name in names
    ]
    bytes_of = []
    for _ in range(2):
        with session(home, 5) as simulated:
            result = simulated.run_and_print(
                plan_run(read_scenario(FOLDER / "lossy.yaml"), "sim", 5)
            )
        bytes_of.append((result.folder / "events.jsonl").read_bytes())
        bytes_of.append((result.folder / "history.jsonl").read_bytes())
    assert bytes_of[:2] == bytes_of[2:]


def test_different_seed_gives_a_different_run() -> None:
    assert log_of(played("basic", 1)) != log_of(played("basic", 2))


def test_cli_prints_the_seed_first_and_the_replay_command_last(home: Path) -> None:
    """The user can reproduce the output."""
    runner = CliRunner(env={HOME_VARIABLE: str(home)})
    first = runner.invoke(app, ["scenario", "basic", "--world", "sim", "-v"])
    assert first.exit_code == 0, first.output
    lines = first.output.splitlines()
    seed = lines[0].removeprefix("Seed ").removesuffix(".")
    assert lines[-1] == f"Again: make scenario-basic WORLD=sim SEED={seed}"
    words = ["scenario", "basic", "--world", "sim", "--seed", seed, "-v"]
    again = runner.invoke(app, words)
    story = [line for line in lines if " ms " in line]
    assert story == [line for line in again.output.splitlines() if " ms " in line]
    assert len(story) > 10


def test_seed_is_rejected_outside_the_simulator() -> None:
    """A seed has no effect on real processes."""
    result = CliRunner().invoke(app, ["scenario", "basic", "--world", "local", "--seed", "1"])
    assert result.exit_code != 0
    assert "a seed only applies to the simulator" in str(result.exception)


WAITS = """\
version: 1
title: It waits for what does not come
predict: how long does it wait?
nodes: 3
steps:
  - propose: {name: apple, at: n1, value: apple}
  - wait: {event: nack_sent}
    limit_s: 600
expectations: []
must_happen:
  - fact: a client asked
    lines: {event: propose_invoked}
notice: nothing.
"""


def test_timed_out_wait_takes_only_virtual_time() -> None:
    """Ten minutes pass at once, and the failure names the missing event."""
    from ruamel.yaml import YAML  # noqa: PLC0415

    run = play(parse("waits", YAML(typ="safe").load(WAITS)), 3, 1)
    assert run.failure == "step 2: waited 600 s, but the log still lacks nack_sent"
    assert run.elapsed_s > 600


def test_sequential_workload_is_measured_in_virtual_time() -> None:
    run = played("sizes", 1)
    (row,) = run.rows.values()
    assert [operation.outcome for operation in row] == ["ok"] * 10
    latencies_ms = [((op.ended_ns or 0) - op.invoked_ns) / 1e6 for op in row]
    assert all(1 < latency < 60 for latency in latencies_ms)


def test_expectations_are_checked_from_the_log_alone() -> None:
    """The same code checks them on every backend."""
    run = played("partition", 3)
    events = IndexedEvents(run.instances)
    events.extend(merge(run.events))
    numbers = {operation.name: operation.number for operation in run.operations}
    findings = check_expectations(run.scenario, Run(run.members, events, numbers))
    assert all(finding.met for finding in findings), findings
