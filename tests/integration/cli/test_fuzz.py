"""Tests of parallel fuzzing and of the ``fuzz`` command."""

import json
from dataclasses import replace
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.utils.paths import HOME_VARIABLE
from orchestrator.verification.fuzz_batches import FuzzOrder, FuzzResult, fuzz
from paxos.simulator.fuzz import SOMETIMES


def small_order(**changes: object) -> FuzzOrder:
    return replace(FuzzOrder(1, 40, (), None, None, 1), **changes)  # type: ignore[arg-type]


def ignore(_: FuzzResult) -> None:
    """Discard a progress report."""


def test_result_does_not_depend_on_process_count() -> None:
    """Blocks return in order, so the lowest failing seed is reported."""
    alone = fuzz(small_order(variant="ignore-accepted"), ignore)
    together = fuzz(small_order(variant="ignore-accepted", jobs=2), ignore)
    assert alone.seed is not None
    assert together.seed == alone.seed
    assert together.tally.seed_count == alone.tally.seed_count
    assert together.tally.seen == alone.tally.seen


def test_ctrl_c_returns_partial_result() -> None:
    def interrupt(found: FuzzResult) -> None:
        if found.tally.seed_count >= 20:
            raise KeyboardInterrupt

    result = fuzz(small_order(), interrupt)
    assert result.interrupted
    assert result.tally.seed_count == 20
    assert result.tally.seen[SOMETIMES[0]] > 0


def test_fuzzing_stops_at_time_limit() -> None:
    result = fuzz(small_order(count=1_000_000, seconds=0.0), ignore)
    assert result.tally.seed_count <= 10


@pytest.fixture
def runner(tmp_path: Path) -> CliRunner:
    return CliRunner(env={HOME_VARIABLE: str(tmp_path)})


def test_clean_run_exits_0_and_prints_repeat_command(runner: CliRunner) -> None:
    result = runner.invoke(app, ["fuzz", "--seeds", "1..20", "--jobs", "1"])
    assert result.exit_code == 0, result.output
    lines = result.output.splitlines()
    assert lines[0] == "Seeds 1 to 20."
    assert lines[-1] == "Again: make fuzz SEEDS=1..20"
    assert lines[1].startswith("Safety held in 20 random runs")
    assert "docs/how-to/model-check-and-fuzz.md" in lines[-2]
    assert all(len(line) <= 80 for line in lines)


def test_failure_is_reported_saved_and_reproducible(runner: CliRunner) -> None:
    arguments = ["fuzz", "--seeds", "1..60", "--variant", "ignore-accepted", "--jobs", "1"]
    result = runner.invoke(app, arguments)
    assert result.exit_code == 1, result.output
    assert result.output.splitlines()[1].startswith("Safety was violated: a proposer sent")
    assert "violates R4 (justified accept)" in result.output
    command = result.output.splitlines()[-1]
    assert command.startswith("Again: .venv/bin/paxos-lab scenario ")
    again = runner.invoke(app, command.split()[2:])
    assert again.exit_code == 1, again.output
    assert "Caught: R4 (justified accept) was violated first" in again.output


def test_json_prints_one_object(runner: CliRunner) -> None:
    arguments = ["fuzz", "--seeds", "1..60", "--variant", "sync-lies", "--jobs", "1", "--json"]
    result = runner.invoke(app, arguments)
    report = json.loads(result.stdout)
    assert result.exit_code == 1
    assert report["found"]["rule"] == "R6"
    assert report["found"]["reproduces"] is True
    assert Path(report["found"]["scenario"]).is_file()
    assert (Path(report["found"]["folder"]) / "verdict.json").is_file()
    assert set(report["seen"]) == set(SOMETIMES)


def test_run_without_a_chosen_value_is_inconclusive(runner: CliRunner) -> None:
    """Such a run says nothing about safety."""
    result = runner.invoke(app, ["fuzz", "--seeds", "1..1", "--time", "0", "--jobs", "1"])
    assert result.exit_code == 3, result.output
    assert result.output.splitlines()[1].startswith("Inconclusive: no violation was found")
    assert " 0 seeds\n" not in result.output


@pytest.mark.parametrize("seeds", ["5..1", "apple", "1..", "0", "-3..4"])
def test_invalid_seed_range_is_rejected(runner: CliRunner, seeds: str) -> None:
    result = runner.invoke(app, ["fuzz", f"--seeds={seeds}"])
    assert result.exit_code != 0
    assert "--seeds" in str(result.exception)
