"""The order and the filters of the list of clusters."""

import pytest

from orchestrator.admin.current import make_current, mark_borrowed
from orchestrator.admin.discovery import FoundCluster, current_cluster, list_clusters
from orchestrator.backends.docker import inventory
from orchestrator.backends.spec import ClusterSpec
from orchestrator.utils.paths import LabPaths

LOCAL = ClusterSpec("local", 3)
CONTAINERS = ClusterSpec("docker", 5, protocol="multi")


@pytest.fixture
def paths(tmp_path, monkeypatch):
    monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/none")
    return LabPaths(tmp_path)


def test_engine_is_not_asked_if_the_current_cluster_is_local(paths, monkeypatch):
    for name in ("running_containers", "throwaway_containers"):
        monkeypatch.setattr(inventory, name, lambda *_: pytest.fail("the engine was asked"))
    make_current(paths, CONTAINERS)
    make_current(paths, LOCAL)
    with mark_borrowed(paths, LOCAL):
        assert current_cluster(paths) == FoundCluster(LOCAL)


def test_protocol_of_containers_is_the_one_that_the_engine_reports(paths, monkeypatch):
    monkeypatch.setattr(inventory, "running_containers", lambda: [CONTAINERS])
    make_current(paths, ClusterSpec("docker", 5, protocol="single"))
    assert list(list_clusters(paths, protocol="multi")) == [FoundCluster(CONTAINERS)]
    assert list(list_clusters(paths, protocol="single")) == []


def test_stopped_disks_count_only_on_request_and_after_running_clusters(paths, monkeypatch):
    monkeypatch.setattr(inventory, "running_containers", lambda: [CONTAINERS])
    for count in (3, 5):
        disk = paths.state / "local" / str(count) / "n1"
        disk.mkdir(parents=True)
        (disk / "segment-1").touch()
    make_current(paths, LOCAL)
    assert list(list_clusters(paths)) == [FoundCluster(CONTAINERS)]
    assert list(list_clusters(paths, with_stopped=True)) == [
        FoundCluster(CONTAINERS),
        FoundCluster(LOCAL, is_stopped=True),
        FoundCluster(ClusterSpec("local", 5), is_stopped=True),
    ]
