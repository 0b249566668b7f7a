"""The Multi-Paxos benchmark measures and reports the right things. No test asserts a speed."""

import json
import shutil
import sys

import pytest
from click.testing import CliRunner

from orchestrator.benchmarks.multi import growth, report, servers, speed
from orchestrator.benchmarks.multi.growth import Growth
from orchestrator.benchmarks.multi.speed import Speed
from orchestrator.benchmarks.multi.suite import StoreFigures
from orchestrator.cli.main import app
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE

MIB = 1024 * 1024


@pytest.fixture
def bench(tmp_path, monkeypatch):
    """Yield a function that runs a short benchmark, and verify that it leaves no state."""
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    monkeypatch.setattr(growth, "RESTART_COUNT", 1)
    short = ["bench", "--protocol", "multi", "--decisions", "1", "--burst-ms", "1"]
    yield lambda *words: CliRunner().invoke(app, [*short, *words])
    assert list(tmp_path.glob("state/*")) == []


def test_all_systems_and_both_stages_are_measured(bench):
    result = bench("--growth-writes", "10", "100", "--json")
    assert result.exit_code == 0, result.output
    figures = json.loads(result.stdout)
    assert {*figures["medians"], *figures["left_out"]} == {"cluster", "nodes", "etcd", "no_paxos"}
    assert figures["sustained"].keys() == figures["medians"].keys()
    if sys.platform == "linux":
        # The live cluster's figure includes the check at the end of its run.
        assert figures["sustained"]["cluster"]["cpu_us"] > figures["sustained"]["nodes"]["cpu_us"]
    assert all(median["client_cpu_us"] for median in figures["medians"].values())
    assert bool(figures["times_etcd"]) == bool(shutil.which("etcd"))
    assert all(median["puts_per_s"] and median["get_us"] for median in figures["medians"].values())
    assert [stage["write_count"] for stage in figures["growth"]] == [10, 100]
    assert all(stage["disk_bytes"] and stage["start_ms"] for stage in figures["growth"])


def test_growth_makes_exactly_the_writes_and_keeps_no_events(tmp_path, monkeypatch):
    """The totals need not be multiples of the number of clients or restarts."""
    monkeypatch.setattr(growth, "RESTART_COUNT", 2)
    done = []
    with servers.nodes(tmp_path) as nodes:
        growth.measure(nodes, [1, 131], done.append)
        assert nodes.clients["n3"].revision() == 1 + 131
        with pytest.raises(LabError, match="132 puts, but its revision grew by 131"):
            nodes.clients["n3"].verify_revision(1, 132)
        assert b"node_started" not in nodes.event_log("n1").read_bytes()
    assert sum(done) == 131


@pytest.mark.parametrize(
    "words",
    [
        "--world sim",
        "--nodes 5",
        "--all-sizes",
        "--rounds 5",
        "--growth-writes 5 5",
        "--growth-writes 0 5",
        "--growth-writes 1 2 --protocol single",
    ],
)
def test_option_that_does_not_apply_is_refused(bench, words):
    result = bench(*words.split())
    assert result.exit_code == 2
    assert words.split()[0] in result.output.rpartition("Error")[2]


def test_disk_peak_counts_old_and_new_segments_together(tmp_path):
    """Both segments existed at some moment between the samples."""
    disks = growth._DiskPeak([tmp_path])
    (tmp_path / "old").write_bytes(bytes(100))
    disks.sample()
    (tmp_path / "new").write_bytes(bytes(30))
    (tmp_path / "old").unlink()
    disks.sample()
    disks.sample()
    assert disks.peak == 130


def test_disk_peak_counts_a_renamed_segment_once(tmp_path):
    """A sample may see a new segment under its temporary name."""
    disks = growth._DiskPeak([tmp_path])
    (tmp_path / "temporary").write_bytes(bytes(100))
    disks.sample()
    (tmp_path / "temporary").rename(tmp_path / "new")
    disks.sample()
    assert disks.peak == 100


def test_ratios_compare_within_each_turn():
    """The ratio of the medians would be 1 here."""
    own, other = ([Speed(us, None, 1, None, None) for us in t] for t in ((2, 4, 6), (1, 8, 4)))
    assert speed.ratios(own, other) == Speed(1.5, None, 1, None, None)


def _report(turns, **more):
    figures = StoreFigures(128, 100.0, 100.0, turns=turns, **more)
    figures.medians = {name: speed.medians(own) for name, own in turns.items()}
    rows = list(report.rows(figures))
    assert max(map(len, rows)) <= 80
    return [" ".join(row.split()) for row in rows]


def test_report_compares_each_system_with_etcd_the_limit_and_the_nodes_alone():
    rates = {"cluster": 400, "nodes": 500, "no_paxos": 800, "etcd": 1000}
    rows = _report(
        {name: [Speed(6000, 7000, 5000, rate, 900, 20)] for name, rate in rates.items()},
        sustained={name: Speed(None, None, None, 100, 2000, 20) for name in rates},
        growth=[Growth(20_000, 40 * MIB, MIB, 50), Growth(200_000, 60 * MIB, 2 * MIB, 50)],
    )
    first = rows.index("puts per second 400 500 800 1,000")
    assert rows[first + 1 : first + 4] == [
        "times etcd 0.40 0.50 0.80 1.00",
        "times no Paxos 0.50 0.62 1.00 1.25",
        "times nodes alone 0.80 1.00 1.60 2.00",
    ]
    assert "puts per second 100 100 100 100" in rows
    assert "client's CPU per put, ms 0.020 0.020 0.020 0.020" in rows
    assert "peak memory, MiB 40.0 60.0 1.50" in rows


def test_report_without_etcd_gives_no_ratios_to_it():
    rows = _report({"nodes": [Speed(6000, 1, 1, None, None)]}, left_out={"etcd": "it is gone"})
    assert not [row for row in rows if "times etcd" in row]
    assert rows[-1] == "Not measured: etcd, because it is gone."
