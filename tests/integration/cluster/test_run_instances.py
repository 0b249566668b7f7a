"""Each run gets unused instances, and its settings end with it, however it ends."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

import pytest

from node.wire.limits import NUMBER_LIMIT
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.harness import recording
from orchestrator.harness.runner import Runner
from orchestrator.results.writer import Result, collect
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from paxos.checker import check_path

PATIENT = """\
version: 1
title: Patient nodes, and an instance that is named and not used
predict: what will the next run be like?
nodes: 3
instances: [a, b]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - propose: {name: apple, at: n1, value: apple, instance: a}
  - learned: {by: all, value: apple, instance: a}
expectations: []
must_happen:
  - fact: a is chosen
    lines: {event: value_learned, value: apple}
notice: nothing.
"""
PLAIN = PATIENT.replace("settings: {patience_ms: 60000, own_ballots: false}\n", "")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalCluster]:
    """Three real nodes."""
    local = LocalCluster(LabPaths(tmp_path_factory.mktemp("home")), ClusterSpec("local", 3))
    with contextlib.closing(local):
        local.open()
        yield local


@pytest.fixture(scope="module")
def clients(cluster: LocalCluster) -> Iterator[Clients]:
    node_clients = Clients(cluster)
    with contextlib.closing(node_clients):
        repair_cluster(cluster, node_clients)
        yield node_clients


def play(cluster: LocalCluster, clients: Clients, folder: Path, text: str) -> Result:
    file = folder / "scenario.yaml"
    file.write_text(text, encoding="utf-8")
    played = Runner(cluster, clients).record_run(read_scenario(file), "run")
    return collect(LabPaths(folder), cluster, played)


def is_sound(result: Result) -> bool:
    """Whether rules, replay and expectations agree that nothing is wrong."""
    conformance = result.verdict.conformance
    return result.exit_code == 0 and conformance is not None and conformance["verdict"] == "ok"


def test_settings_end_with_their_run(
    cluster: LocalCluster, clients: Clients, tmp_path: Path
) -> None:
    for name, text in (("patient", PATIENT), ("plain", PLAIN)):
        (tmp_path / name).mkdir()
        assert is_sound(play(cluster, clients, tmp_path / name, text))


def test_killed_run_leaves_no_settings_to_the_next_run(
    cluster: LocalCluster, clients: Clients, tmp_path: Path
) -> None:
    """The killed run's settings apply to instances that are still unused."""
    used = clients.info("n1").highest_instance
    for node in cluster.members:
        clients.configure(node, used + 1, used + 9, {"patience_ms": 60_000})
    repair_cluster(cluster, clients)
    assert is_sound(play(cluster, clients, tmp_path, PLAIN))


def test_instances_of_another_client_are_left_alone(
    cluster: LocalCluster,
    clients: Clients,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    assert clients.propose("n1", 500, "mine", 10_000, None).outcome == "ok"
    first_free = recording.first_free
    first_answers = [500]
    monkeypatch.setattr(
        recording,
        "first_free",
        lambda *asked: first_answers.pop() if first_answers else first_free(*asked),
    )
    result = play(cluster, clients, tmp_path, PLAIN)
    assert is_sound(result)
    assert min(result.verdict.chosen) > 500


def test_run_works_after_the_highest_instance_is_used(
    cluster: LocalCluster, clients: Clients, tmp_path: Path
) -> None:
    assert clients.propose("n2", NUMBER_LIMIT, "last", 10_000, None).outcome == "ok"
    result = play(cluster, clients, tmp_path, PLAIN)
    assert is_sound(result)
    assert max(result.verdict.chosen) < NUMBER_LIMIT // 2


@pytest.mark.parametrize("left_out", [(), ("events.jsonl", "run.json")])
@pytest.mark.parametrize("name", ["n1.jsonl", "orchestrator.jsonl"])
def test_each_log_file_identifies_its_run(
    cluster: LocalCluster, clients: Clients, tmp_path: Path, name: str, left_out: tuple[str, ...]
) -> None:
    folders = []
    for run in ("one", "other"):
        (tmp_path / run).mkdir()
        folders.append(play(cluster, clients, tmp_path / run, PLAIN).folder)
    first, other = folders
    (first / name).write_bytes((other / name).read_bytes())
    for file in left_out:
        (first / file).unlink()
    verdict = check_path(first)
    assert (verdict.verdict, verdict.violations) == ("unknown", ())
    assert any(
        f"{name} is from a different run" in uncertainty.reason for uncertainty in verdict.unknown
    )
