"""Local live runs in which a node starts on an older copy of its own disk."""

import contextlib
import json
import shutil

import pytest

from node.state.formatting import make_ready
from node.state.outdated import allow_outdated
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.live.bells import Bells
from orchestrator.live.refusal import Refusal
from orchestrator.live.run import LiveRun
from orchestrator.utils.paths import LabPaths
from paxos.checker import check_path

WRITES = {
    "single": {"propose": {"name": "write", "at": "n1", "value": "apple"}},
    "multi": {"put": {"name": "write", "at": "n1", "key": "fruit", "value": "apple"}},
}


@contextlib.contextmanager
def live_run(home, protocol="single"):
    """Yield a live run and the folder of its disks."""
    with contextlib.closing(
        LocalCluster(LabPaths(home), ClusterSpec("local", 3, protocol=protocol))
    ) as cluster:
        cluster.open()
        live = LiveRun(LabPaths(home), cluster, Clients(cluster), Bells(), hurts_disks=False)
        with contextlib.closing(live.live.feed):
            yield live, cluster.disks[0]


def restore(copy, disk):
    shutil.rmtree(disk)
    shutil.copytree(copy, disk)


def older_disks_of_next_run(home):
    with live_run(home) as (live, _):
        return live.end()["parts"][0].get("older_disks", [])


@pytest.mark.parametrize("protocol", WRITES)
def test_verdict_names_the_node_that_restarted_on_an_older_disk(tmp_path, protocol):
    with live_run(tmp_path, protocol) as (live, disks):
        live.command({"stop": ["n2", "n3"]})
        shutil.copytree(disks / "n2", tmp_path / "copy")
        live.command({"start": "n2"})
        live.command(WRITES[protocol])
        live.wait({"await": "write"})
        live.command({"restart": "n2"})
        live.command({"stop": "n2"})
        assert not live.older_disk_warning
        restore(tmp_path / "copy", disks / "n2")
        with pytest.raises(Refusal):
            live.command({"start": "n2"})
        assert not live.older_disk_warning
        live.command({"start": "n2", "unsafe_older_disk": True})
        assert "n2" in live.older_disk_warning
        ended = live.end()
    assert "The likely cause is that n2 started on an older copy" in ended["sentence"]
    run = tmp_path / "logs" / "latest"
    events = [json.loads(row) for row in (run / "n2.jsonl").read_text().splitlines()]
    assert {event["incarnation"] for event in events} == {1, 2, 3, 4}
    for log in (run, run / "events.jsonl"):
        verdict = check_path(log)
        assert verdict.as_json()["older_disks"] == ["n2"]
        assert {(v.rule, v.at["node"]) for v in verdict.violations} == {("R6", "n2")}


def test_run_warns_of_one_restored_disk_but_not_of_all(tmp_path):
    with live_run(tmp_path) as (live, disks):
        live.end()
    shutil.copytree(disks, tmp_path / "copy")
    assert older_disks_of_next_run(tmp_path) == []
    for node in ("n1", "n2", "n3"):
        restore(tmp_path / "copy" / node, disks / node)
    assert older_disks_of_next_run(tmp_path) == []
    restore(tmp_path / "copy" / "n2", disks / "n2")
    for node in ("n1", "n2"):
        # A large log is rotated like this.
        (disks / f"{node}.log").rename(disks / f"{node}.log.old")
    assert allow_outdated(disks, "paxos-lab-local-3", (1, 2, 3), protocol="single") == [2]
    assert older_disks_of_next_run(tmp_path) == ["n2"]
    assert older_disks_of_next_run(tmp_path) == []


def test_disk_of_another_cluster_is_not_changed_or_called_older(tmp_path):
    other = LocalCluster(LabPaths(tmp_path / "other"), ClusterSpec("local", 3)).disks
    make_ready(*other)
    with live_run(tmp_path) as (live, disks):
        live.command({"stop": "n2"})
        restore(other[0] / "n2", disks / "n2")
        with pytest.raises(Refusal):
            live.command({"start": "n2"})
        assert not live.older_disk_warning
        for segment in (other[0] / "n2").glob("segment*"):
            assert (disks / "n2" / segment.name).read_bytes() == segment.read_bytes()
        live.end()
