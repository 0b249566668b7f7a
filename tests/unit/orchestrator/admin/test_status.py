"""The ``status`` command on the disks of a local cluster that is not running."""

import shutil

import pytest
from rich.console import Console

from node.state.formatting import make_ready
from orchestrator.admin.discovery import FoundCluster
from orchestrator.admin.status import read_status, show_status
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.spec import ClusterSpec
from orchestrator.utils.paths import LabPaths


@pytest.mark.parametrize(
    ("protocol", "other", "field"),
    [("single", "multi", "highest_instance"), ("multi", "single", "on_disk")],
)
def test_status_reports_a_disk_of_the_other_protocol_as_foreign(tmp_path, protocol, other, field):
    paths, folders = LabPaths(tmp_path), {}
    for name in (protocol, other):
        disks = LocalCluster(paths, ClusterSpec("local", 3, protocol=name)).disks
        make_ready(*disks, protocol=name)
        folders[name] = disks[0]
    shutil.rmtree(folders[protocol] / "n3")
    shutil.copytree(folders[other] / "n3", folders[protocol] / "n3")

    status = read_status(paths, FoundCluster(ClusterSpec("local", 3, protocol=protocol)))
    console = Console(record=True)
    show_status(console, status)

    assert [(node["node"], node["cause"]) for node in status["out"]] == [("n3", "foreign")]
    assert [field in node for node in status["nodes"]] == [True, True, False]
    assert "unavailable" in console.export_text()


def test_status_calls_an_empty_disk_lost_only_if_another_has_state(tmp_path):
    paths, cluster = LabPaths(tmp_path), FoundCluster(ClusterSpec("local", 3))
    disks = LocalCluster(paths, ClusterSpec("local", 3)).disks
    for node in ("n1", "n2", "n3"):
        (disks[0] / node).mkdir(parents=True)
    (remark,) = read_status(paths, cluster)["remarks"]
    assert "lost" not in remark

    make_ready(*disks)
    shutil.rmtree(disks[0] / "n3")
    assert "its disk is lost" in read_status(paths, cluster)["remarks"][0]
