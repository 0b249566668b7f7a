"""The benchmark measures and reports the right things. No test asserts a speed."""

import json
import os
import shutil
import signal
import sys
import threading
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.benchmarks import latency, report, suite, throughput
from orchestrator.benchmarks.throughput import Contender, Rate
from orchestrator.cli.main import app
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE


def test_bench_reports_latency_lower_bound_and_fault_times(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The lower bound is three syncs and two round trips, measured in the same run."""
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    words = ["bench", "--nodes", "3", "--decisions", "3", "--rounds", "1", "--json"]
    result = CliRunner().invoke(app, [*words, "--burst-ms", "0"])
    assert result.exit_code == 0, result.output
    figures = json.loads(result.stdout)
    times = figures["decisions"]
    limit_us = 3 * times["sync_p50_us"] + 2 * times["round_trip_p50_us"]
    assert abs(times["limit_us"] - limit_us) <= 5
    assert times["p99_us"] >= times["p50_us"] > 0
    # All three figures are rounded, so allow for the rounding error.
    least = (times["p50_us"] - 0.5) / (times["limit_us"] + 0.5)
    most = (times["p50_us"] + 0.5) / (times["limit_us"] - 0.5)
    assert least - 0.006 < times["p50_ratio"] < most + 0.006
    faults = [fault["fault"] for fault in figures["faults"]]
    assert faults == ["pause", "kill", "cut", "isolate", "partition"]


needs_etcd = pytest.mark.needs("etcd")


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Return a function that runs a short benchmark, and verify that it leaves no state."""
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    monkeypatch.setattr(throughput, "TURN_COUNT", 1)
    short = ["bench", "--nodes", "3", "--decisions", "1", "--rounds", "0", "--burst-ms", "1"]
    yield lambda *words: CliRunner().invoke(app, [*short, *words])
    assert list(tmp_path.glob("state/*")) == []


@needs_etcd
def test_nodes_and_etcd_get_the_same_client_counts(run, monkeypatch):
    monkeypatch.setenv("ETCD_NAME", "mine")
    figures = json.loads(run("--json").stdout)
    assert figures["left_out"] == {}
    [size] = figures["sizes"]
    for rates in (size["rates"], size["etcd"]["rates"]):
        assert [rate["client_count"] for rate in rates] == [1, 8, 64]
        assert all(rate["client_cpu_us"] for rate in rates)
        assert all(bool(rate["cpu_us"]) == (sys.platform == "linux") for rate in rates)


@pytest.mark.parametrize(
    ("script", "why"),
    [("", "it is not on the PATH"), ("echo no room; exit 3", "it exited with code 3 (no room)")],
)
def test_a_missing_or_broken_etcd_is_named_and_left_out(run, tmp_path, monkeypatch, script, why):
    program = tmp_path / "etcd"
    program.write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
    program.chmod(0o700)
    monkeypatch.setattr(shutil, "which", lambda _: str(program) if script else None)
    output = run("--burst-ms", "0").stdout
    assert f"Not measured: etcd, because {why}" in output
    assert "times the lower bound" in output
    assert "times etcd" not in output


@needs_etcd
def test_an_interrupt_leaves_no_process(run, monkeypatch):
    pids = []

    def interrupted(contenders, *_):
        pids.extend(pid for contender in contenders for pid in contender.pids)
        signal.raise_signal(signal.SIGINT)

    monkeypatch.setattr(throughput, "rates", interrupted)
    assert run().exit_code != 0
    assert len(pids) == 6
    for pid in pids:
        with pytest.raises(ProcessLookupError):
            os.kill(pid, 0)


@pytest.mark.parametrize("words", ["--decisions 0", "--rounds -1", "--all-sizes --world sim"])
def test_bench_rejects_invalid_options(run, words):
    result = run(*words.split())
    assert result.exit_code == 2
    assert words.split()[0] in result.stderr


def test_burst_runs_clients_concurrently_and_raises_on_failure():
    """No client gets a reply until all have sent a request."""
    together = threading.Barrier(64)

    def refuse():
        together.wait(60)
        raise LabError("full")

    with pytest.raises(LabError, match="full"):
        throughput.burst(Contender(refuse, []), 64, 0)


def test_contenders_take_turns_and_the_median_counts(monkeypatch):
    """One noisy burst does not change the result."""
    figures = iter([1, 50, 900, 60, 2, 7] * 3)
    monkeypatch.setattr(throughput, "burst", lambda _, count, _s: Rate(count, next(figures), None))
    first, second = throughput.rates(["nodes", "etcd"], 0, lambda _: None)
    assert (first[2], second[2]) == (Rate(64, 2, None), Rate(64, 50, None))


def test_the_table_has_a_column_for_each_size_and_fits_a_terminal():
    peer = suite.PeerFigures(1000, 4000, [Rate(64, 12_000, 100)])
    sizes = [
        suite.SizeFigures(
            latency.DecisionTimes("local", count, 300, 400, 400, 2000, count * 1000, 20_000, 1, 10),
            [Rate(64, 600, 4000)],
            peer,
        )
        for count in (3, 5, 7, 9)
    ]
    plan = suite.BenchmarkPlan("local", (3, 5, 7, 9), 300, 1, 5, 0)
    rows = list(report.rows(plan, suite.Figures(128, 100.25, 100.25, sizes)))
    assert max(map(len, rows)) <= 80
    ratios = [[*map(float, row.split()[2:])] for row in rows if "times etcd" in row]
    assert ratios == [[3, 5, 7, 9], [5] * 4, [0.05] * 4, [40] * 4]
