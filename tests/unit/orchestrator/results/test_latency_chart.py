"""Tests of ``latency.json`` and ``latency.svg``."""

import json
from xml.etree import ElementTree as ET

import pytest

from orchestrator.results.latency.chart import FaultSpan, Request, summarize, write_latency
from tests.support.web.sample_logs.latency import write_chart


def texts(folder):
    """Return all texts of the image, which must be well-formed XML."""
    return list(ET.parse(folder / "latency.svg").getroot().itertext())  # noqa: S314


def test_bucket_counts_all_outcomes_and_measures_chosen_requests():
    """A request that starts after the end belongs to the last bucket."""
    requests = [Request(0.05, ms, "chosen", "n1") for ms in range(1, 201)]
    requests += [Request(0.05, 9_000, "unknown", "n1"), Request(7, 1, "failed", "n2")]
    none = {"chosen": 0, "failed": 0, "unknown": 0, "unavailable": 0}
    assert summarize(iter(requests), [], 0.2)["buckets"] == [
        none | {"chosen": 200, "unknown": 1, "p50_ms": 100, "p99_ms": 198, "max_ms": 200},
        none | {"failed": 1, "p50_ms": None, "p99_ms": None, "max_ms": None},
    ]


def test_few_faults_are_listed_and_end_with_the_workload():
    assert summarize([], [FaultSpan("kill", ("n1",), 1, 99)], 10)["faults"] == [
        {"kind": "kill", "count": 1, "spans": [{"start_s": 1, "end_s": 10, "nodes": ["n1"]}]}
    ]


def test_many_faults_give_the_share_of_each_bucket():
    """Overlapping faults count once, and a very short one is not rounded away."""
    faults = [FaultSpan("pause", ["n1"], 0.05, 0.225)] * 400
    faults.append(FaultSpan("pause", ["n2"], 0.45, 0.450001))
    assert summarize([], faults, 0.5)["faults"] == [
        {"kind": "pause", "count": 401, "active_percent": [50, 100, 25, 0, 1]}
    ]


@pytest.mark.parametrize("fault_count", [0, 5, 300, 50_000])
def test_files_stay_small_and_count_everything(fault_count, tmp_path):
    write_chart(tmp_path, fault_count, 86_400)
    assert max(path.stat().st_size for path in tmp_path.iterdir()) < 150_000
    assert len(json.loads((tmp_path / "latency.json").read_text())["buckets"]) == 150
    assert {
        (
            "Requests in 86,400.0 s: 4,499 chosen, 1 failed, 0 unknown, 500 unavailable. "
            f"Faults: {fault_count:,}."
        ),
        "10 ms",
        "Time since the workload started (s)",
    } <= set(texts(tmp_path))


def test_run_without_requests_gets_a_chart_whose_labels_are_escaped(tmp_path):
    """A run may be interrupted at once."""
    write_latency(tmp_path, [], [FaultSpan("<b>&", [], 0, 0)], 0)
    assert "<b>& (1)" in texts(tmp_path)
