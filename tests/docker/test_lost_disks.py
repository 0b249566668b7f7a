"""Clusters in which a node has lost its container or disk, and access to the Control service."""

import contextlib
import io
import shutil
import subprocess

import pytest

from node.state.formatting import make_ready
from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.provision import start_majority
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.state_directory import corrupt_directory
from orchestrator.backends.topology import Layout
from orchestrator.live.bells import Bells
from orchestrator.live.run_source import start_run
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from paxos.storage.segment_names import segment_name
from tests.support.docker_lab import lab_that_is_up

SIZE = ("--nodes", "3")
HERE = (*SIZE, "--world", "docker")
ASK = """
import sys, grpc
from node.wire.control_pb2 import InfoRequest
from node.wire.control_pb2_grpc import ControlStub
channel = grpc.insecure_channel(sys.argv[1], [("grpc.enable_http_proxy", 0)])
print(ControlStub(channel).Info.future(InfoRequest(), timeout=60).code().name)
"""

pytestmark = pytest.mark.timeout(600)


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    """Three nodes that have chosen values. Each test leaves them up, and n1 and n2 voters."""
    with lab_that_is_up(3, tmp_path_factory.mktemp("home")) as new_lab:
        new_lab.done("scenario", "sizes", *HERE)
        yield new_lab


def _said(lab, *words):
    return " ".join(lab.done(*words).split())


def _hurt(lab, node, how):
    with contextlib.closing(DockerCluster(LabPaths(lab.home), 3)) as cluster:
        cluster.kill(node)
        cluster.damage_disk(node, how)


def _inside(lab, number, *words):
    return lab.api.exec_start(
        lab.api.exec_create(lab.layout.container_name(number), words)
    ).decode()


def test_control_answers_the_orchestrator_but_not_a_peer_container(lab):
    address = f"{lab.layout.control_address(2)}:7000"
    assert "PERMISSION_DENIED" in _inside(lab, 1, "python", "-c", ASK, address)
    cluster = DockerCluster(LabPaths(lab.home), 3)
    with contextlib.closing(cluster), contextlib.closing(Clients(cluster)) as clients:
        assert clients.info("n2").node_id == 2


def test_volume_that_root_owns_is_reported_with_a_command_that_repairs_it(lab, tmp_path):
    name = lab.layout.container_name(3)
    lab.api.stop(name)
    for source, target in ((f"{name}:/state/.", tmp_path), (f"{tmp_path}/.", f"{name}:/state")):
        subprocess.run(["docker", "cp", source, target], check=True)
    # Only a real permission error leads to advice, and n3 has not had one yet.
    assert "chown" not in str(lab.json("state")["nodes"])
    (absence,) = lab.json("status")["out"]
    command = absence["reason"].split("`")[1]
    with contextlib.closing(DockerCluster(LabPaths(lab.home), 3)) as cluster:
        cluster.start(["n3"])
        assert cluster.wait_exit("n3", 60).code == 3
        assert command in cluster.complaint("n3")
    assert command in lab.json("state")["nodes"][2]["remark"]
    assert not lab.json("state", "--records", "n3")["can_start"]
    subprocess.run(command.split(), check=True)
    assert ": 3 nodes are healthy" in _said(lab, "up", *SIZE)


def test_node_without_a_container_stays_out_and_the_others_serve(lab):
    lab.api.remove_container(lab.layout.container_name(3), force=True)
    status = lab.json("status")
    assert status["links"] == {"ready": ["n1-n2"], "missing": []}
    assert [(out["node"], out["next"]) for out in status["out"]] == [("n3", "make up NODES=3")]
    assert lab.json("state")["instances"][-1]["nodes"]["n1"]["memory"]
    assert "n1" in lab.done("logs", *HERE, "--no-follow")
    live, _ = start_run(LabPaths(lab.home), ClusterSpec("docker", 3), Bells())
    with contextlib.closing(live.live.feed):
        live.command({"propose": {"at": "n1", "value": "apple"}})
        assert not live._record.operations.await_all(("apple",), 60)
        live.command({"isolate": "n1"})
        ended = live.end()
    assert (ended["verdict"], ended["is_undone"]) == ("ok", True)
    assert not start_majority(LabPaths(lab.home), ClusterSpec("docker", 3), print).out


@pytest.mark.thorough
def test_node_with_a_foreign_disk_never_serves_until_its_own_is_restored(lab, tmp_path):
    make_ready(tmp_path, lab.layout.project, (1, 2, 3))

    def swap(disk):
        shutil.move(disk, tmp_path / "between")
        shutil.move(tmp_path / "n3", disk)
        (tmp_path / "between").rename(tmp_path / "n3")

    _hurt(lab, "n3", swap)
    lines = lab.api.logs(lab.layout.container_name(3), stderr=False)
    for words in (("scenario", "sizes", *HERE), ("up", *SIZE)):
        assert "n3 is unavailable: its disk is of another cluster" in _said(lab, *words)
    assert lab.api.logs(lab.layout.container_name(3), stderr=False) == lines
    _hurt(lab, "n3", swap)
    assert "n3 was down and was started" in _said(lab, "scenario", "sizes", *HERE)


def _delete_the_image_of_the_running_nodes(lab):
    """Leave the image's name on another ID, as a build in the containerd image store does."""
    name = lab.layout.image
    original = lab.api.inspect_image(name)["Id"]
    dockerfile = io.BytesIO(f"FROM {name}\nLABEL lab.paxos.test=1\n".encode())
    list(lab.api.build(fileobj=dockerfile, tag=name, rm=True))
    try:
        start_majority(LabPaths(lab.home), ClusterSpec("docker", 3), print)
    finally:
        lab.api.tag(original, *name.split(":"))
    used = lab.inspect(1)["Image"]
    assert used != original
    with contextlib.closing(DockerCluster(LabPaths(lab.home), 3)) as cluster:
        # The classic image store deletes an image only while its containers are stopped.
        for node in cluster.members:
            cluster.kill(node)
        lab.api.remove_image(used, force=True, noprune=True)
        cluster.start(cluster.members)


def test_lost_disk_is_noticed_after_the_image_of_the_nodes_was_deleted(lab, tmp_path):
    if "Podman" in str(lab.api.version()):
        pytest.skip("Podman removes an image's containers together with the image")
    _delete_the_image_of_the_running_nodes(lab)

    def empty(disk):
        shutil.move(disk, tmp_path / "kept")
        disk.mkdir()

    _hurt(lab, "n3", empty)
    assert "n3 is unavailable: its disk is lost" in _said(lab, "scenario", "sizes", *HERE)
    cluster = DockerCluster(LabPaths(lab.home), 3)
    with contextlib.closing(cluster), pytest.MonkeyPatch.context() as patch:
        patch.setattr(Layout, "image", "paxos-test/missing:latest")
        membership = cluster.refresh_membership()
    assert (membership.voters, membership.out["n3"].cause) == (("n1", "n2"), "lost")
    _hurt(lab, "n3", lambda disk: shutil.copytree(tmp_path / "kept", disk, dirs_exist_ok=True))
    assert start_majority(LabPaths(lab.home), ClusterSpec("docker", 3), print).is_complete


def test_damaged_disk_is_set_aside_and_its_node_returns_as_non_voting(lab, tmp_path):
    before = lab.json("status")["nodes"][2]["incarnation"]
    _hurt(lab, "n3", corrupt_directory)
    assert "n3 is unavailable: its disk is damaged" in _said(lab, "up", *SIZE)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv(HOME_VARIABLE, str(tmp_path))
        assert "belongs to the lab in" in lab.run("recover", "n3", *HERE).stderr
    output = _said(lab, "recover", "n3", *HERE)
    assert f"aside-1/ of the volume {lab.layout.volume_name(3)}" in output
    assert segment_name(1) in _inside(lab, 3, "ls", "/state/aside-1")
    n3 = lab.json("state")["nodes"][2]
    assert (n3["condition"], n3["incarnation"], n3["remark"]) == ("running", before + 1, "")
    assert "n3 never votes" in _said(lab, "scenario", "sizes", *HERE)


def test_node_with_a_removed_volume_is_recovered_with_a_higher_incarnation(lab):
    """The node's log is gone, and no run recorded its last start, so the peers' logs decide."""
    name = lab.layout.container_name(3)
    lab.api.kill(name)
    lab.api.wait(name)
    start_majority(LabPaths(lab.home), ClusterSpec("docker", 3), print)
    before = lab.json("status")["nodes"][2]["incarnation"]
    lab.api.remove_container(name, force=True)
    lab.api.remove_container(f"{lab.layout.project}_format")
    lab.api.remove_volume(lab.layout.volume_name(3))
    output = _said(lab, "up", *SIZE)
    assert "n3 is unavailable: its disk is lost. `make recover NODE=n3 NODES=3`" in output
    assert f"as incarnation {before + 1}." in _said(lab, "recover", "n3", *HERE)
    status = lab.json("status")
    assert (status["out"], status["never_vote"], status["can_choose"]) == ([], ["n3"], True)
