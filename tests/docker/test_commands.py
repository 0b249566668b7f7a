"""up, down, clean, state, status and logs on containers, as a user types them."""

import contextlib
import json
import re
import subprocess
from collections.abc import Iterator
from typing import Any, Final

import pytest

from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.engine import containers_of, layout_of, networks_of, volumes_of
from orchestrator.backends.docker.images.builder import NODE_IMAGE
from orchestrator.backends.docker.provision import start_majority
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.checker import OK
from paxos.events import decode, problems
from tests.support.docker_lab import PROJECT, Lab, lab_of

SIZE: Final = ("--nodes", "3")

pytestmark = pytest.mark.timeout(600)


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    """Three nodes, which each test finds up or brings up."""
    with lab_of(3, tmp_path_factory.mktemp("home")) as new_lab:
        yield new_lab


@pytest.fixture
def up(lab: Lab) -> Lab:
    """Return a healthy cluster. It is restarted only if a test has left it unhealthy."""
    try:
        with (
            contextlib.closing(DockerCluster(LabPaths(lab.home), 3)) as cluster,
            contextlib.closing(Clients(cluster)) as clients,
        ):
            repair_cluster(cluster, clients)
            is_complete = cluster.membership.is_complete
    except LabError:
        is_complete = False
    if not is_complete:
        start_majority(LabPaths(lab.home), ClusterSpec("docker", 3), print)
    return lab


def run_sizes(lab: Lab) -> None:
    """Choose values with the scenario ``sizes``, which must pass."""
    with contextlib.closing(Session(LabPaths(lab.home), silent=True)) as session:
        result = session.run_and_print(plan_run(read_scenario(FOLDER / "sizes.yaml"), "docker", 3))
    assert result.verdict.verdict == OK, result.verdict.as_text()
    assert not result.unmet, [finding.evidence for finding in result.unmet]


def test_up_returns_when_nodes_and_links_are_ready_and_can_be_repeated(lab: Lab) -> None:
    said = lab.done("up", *SIZE)
    status = lab.json("status")
    assert [node["condition"] for node in status["nodes"]] == ["running"] * 3
    assert sorted(status["links"]["ready"]) == ["n1-n2", "n1-n3", "n2-n3"]
    assert status["faults"] == []
    assert f"127.0.0.1:{lab.layout.paxos_port(1)}" in said
    lab.done("up", *SIZE)
    # `up` does not wait for the engine's health checks, but they must pass too.
    healths = ([node["health"] for node in lab.json("status")["nodes"]] for _ in range(60))
    assert ["healthy"] * 3 in healths
    # No container was recreated.
    assert [node["incarnation"] for node in lab.json("status")["nodes"]] == [1, 1, 1]


def test_node_container_is_unprivileged_and_published_on_loopback(up: Lab) -> None:
    container = up.inspect(1)
    assert container["Config"]["User"] == "10001:10001"
    host = container["HostConfig"]
    assert host["CapDrop"] == ["ALL"]
    assert host["ReadonlyRootfs"]
    assert not host["Privileged"]
    assert host["SecurityOpt"] == ["no-new-privileges:true"]
    assert host["RestartPolicy"]["Name"] in {"no", ""}
    places = [place for bound in host["PortBindings"].values() for place in bound]
    assert {place["HostIp"] for place in places} == {"127.0.0.1"}


@pytest.mark.usefixtures("up")
def test_image_has_bytecode_for_every_module_that_a_node_imports() -> None:
    """The root file system is read-only, so a node would compile missing modules at every start."""
    run = ["docker", "run", "--rm", "--network=none", "--entrypoint=python", NODE_IMAGE]
    done = subprocess.run(
        [*run, "-v", "-c", "import node.serve, node.__main__"],
        capture_output=True,
        text=True,
        timeout=240,
        check=True,
    )
    loaded = re.findall(r"^# code object from '?(.*?)'?$", done.stderr, re.MULTILINE)
    assert any(re.search(r"/serve\.cpython-\d+\.pyc$", path) for path in loaded)
    assert [path for path in loaded if path.endswith(".py")] == []


def disks(state: dict[str, Any]) -> dict[str, Any]:
    """Return each disk's last instance from the output of ``state``."""
    nodes: dict[str, Any] = state["instances"][-1]["nodes"]
    return {node: entry["disk"] for node, entry in nodes.items()}


def test_state_shows_disk_and_memory_of_running_and_killed_nodes(up: Lab) -> None:
    run_sizes(up)
    whole = up.json("state")
    running = up.json("state", "--records", "n2", "--last", "0")
    assert running["place"] == f"volume {up.layout.volume_name(2)}"
    assert running["can_start"]
    assert any("accepted" in record["text"] for record in running["records"])
    for entry in whole["instances"][-1]["nodes"].values():
        assert entry["memory"] is not None
        assert {key: entry["disk"][key] for key in entry["memory"]} == entry["memory"]
        assert entry["disk"]["accepted"]["ballot"] == entry["disk"]["promised"]
    up.api.kill(up.layout.container_name(2))
    killed = up.json("state")
    assert disks(killed) == disks(whole)
    assert killed["instances"][-1]["nodes"]["n2"]["memory"] is None
    copy = up.home / "state" / "docker" / f"{PROJECT}-3" / "n2"
    records = [
        json.loads(row) for row in (copy / "segment-000001.jsonl").read_text().split("\n")[:2]
    ]
    assert records[0]["record"]["kind"] == "format"
    assert "memory is gone" in up.done("state", *SIZE, "--world", "docker")


def test_logs_prints_merged_events_as_text_or_json(up: Lab) -> None:
    run_sizes(up)
    with (
        contextlib.closing(DockerCluster(LabPaths(up.home), 3)) as cluster,
        contextlib.closing(Clients(cluster)) as clients,
    ):
        # Each node's gate is cleared, and says so: whichever had little to do, each has
        # written one of the last lines.
        repair_cluster(cluster, clients)
    words = ("logs", *SIZE, "--world", "docker", "--no-follow", "--last", "50")
    events = [decode(row.encode()) for row in up.done(*words, "--json").splitlines()]
    assert len(events) == 50
    assert [problems(event) for event in events] == [[] for _ in events]
    assert {event["node"] for event in events} == {"n1", "n2", "n3"}
    times = [event["at_ns"] for event in events]
    assert times == sorted(times)
    assert "'" in up.done(*words)


def test_down_works_in_any_state_and_keeps_the_volumes_for_state_and_up(up: Lab) -> None:
    run_sizes(up)
    before = disks(up.json("state", "--last", "1"))
    running = up.json("state", "--records", "n2", "--last", "0")
    names = [up.layout.container_name(number) for number in (1, 2, 3)]
    network_name = up.layout.network_name(up.layout.link_networks[0])
    up.api.disconnect_container_from_network(names[1], network_name)
    up.api.remove_container(names[0], force=True)
    up.api.pause(names[1])
    up.api.kill(names[2])
    assert "3 volumes are kept: `make up NODES=3` reuses them" in up.done("down", *SIZE)
    assert containers_of(up.api, up.layout) == {}
    assert networks_of(up.api, up.layout) == {}
    assert "Nothing is running." in up.done("down", *SIZE)

    left = up.json("state")
    assert disks(left) == before
    stopped = up.json("state", "--records", "n2", "--last", "0")
    assert stopped["records"][: running["record_count"]] == running["records"]
    assert [node["condition"] for node in left["nodes"]] == ["no container"] * 3
    # The container through which the volumes were read is gone.
    assert containers_of(up.api, up.layout) == {}

    up.done("up", *SIZE)
    assert disks(up.json("state", "--last", "1")) == before


def test_up_repairs_a_partial_cluster(up: Lab) -> None:
    names = [up.layout.container_name(number) for number in (1, 2, 3)]
    addresses = up.addresses()
    up.api.disconnect_container_from_network(
        names[2], up.layout.network_name(up.layout.link_networks[2])
    )
    up.api.kill(names[2])
    up.api.pause(names[1])
    up.api.remove_container(names[0], force=True)
    up.done("up", *SIZE)
    assert up.addresses() == addresses
    assert len(up.json("status")["links"]["ready"]) == 3


def test_port_in_use_is_reported_with_advice(up: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PAXOS_LAB_SUBNET_PREFIX", "10.220")
    monkeypatch.setenv("PAXOS_LAB_PROJECT", f"{PROJECT}-b")
    refused = up.run("up", *SIZE)
    assert refused.returncode == 2
    assert f"port {up.layout.control_port(1)} of 127.0.0.1" in refused.stderr
    assert "PAXOS_LAB_PORT_BASE" in refused.stderr
    assert "Traceback" not in refused.stderr
    assert networks_of(up.api, layout_of(3)) == {}


def test_copies_survive_up_down_and_clean_and_a_restored_volume_is_a_disk(up: Lab) -> None:
    """The fake engine of the unit tests cannot show what a copy inherits, or what Compose does."""
    node, mine = up.layout.container_name(1), f"{PROJECT}-copy"
    with contextlib.ExitStack() as planted:
        image = up.api.commit(node)["Id"]
        planted.callback(up.api.remove_image, image)
        up.api.create_container(image, name=mine)
        planted.callback(up.api.remove_container, mine, v=True)
        up.api.create_volume(mine, labels=up.api.inspect_volume(node)["Labels"])
        planted.callback(up.api.remove_volume, mine)
        assert mine in up.run("up", *SIZE).stderr
        up.done("down", *SIZE)
        up.api.remove_volume(node)
        up.api.create_volume(node)
        assert node in volumes_of(up.api, up.layout)
        up.done("clean", *SIZE, "--force")
        assert up.api.volumes({"name": node})["Volumes"] in (None, [])
        # The callbacks raise if a copy is gone.


def test_clean_asks_first_and_removes_only_objects_with_our_name_and_label(up: Lab) -> None:
    foreign_name, foreign_label = f"{PROJECT}-3_foreign", f"{PROJECT}-33_n1"
    up.api.create_container(NODE_IMAGE, ["read", "/state"], name=foreign_name)
    up.api.create_volume(foreign_name)
    up.api.create_network(foreign_name, driver="bridge")
    up.api.create_volume(foreign_label, labels={"lab.paxos": "1"})
    try:
        asked = up.run("clean", *SIZE, answer="n\n")
        assert asked.returncode == 0
        assert "4 containers" in asked.stdout
        # Compose 1.29 also creates the network of the `lab` service, which is not running.
        lab_network = [f"{PROJECT}-3_lab"]
        assert f"{4 + len(up.api.networks(lab_network))} networks" in asked.stdout
        assert "3 volumes" in asked.stdout
        assert "Nothing was removed." in asked.stdout
        assert len(volumes_of(up.api, up.layout)) == 3
        up.done("clean", *SIZE, "--force")
        assert containers_of(up.api, up.layout) == {}
        assert networks_of(up.api, up.layout) == {}
        assert up.api.networks(lab_network) == []
        assert volumes_of(up.api, up.layout) == []
        assert "There is nothing to remove." in up.done("clean", *SIZE, "--force")
        assert up.run("status", *SIZE, "--world", "docker").returncode == 2
        # These raise when they are gone.
        up.api.inspect_container(foreign_name)
        up.api.inspect_network(foreign_name)
        up.api.inspect_volume(foreign_name)
        up.api.inspect_volume(foreign_label)
    finally:
        up.api.remove_container(foreign_name)
        up.api.remove_network(foreign_name)
        up.api.remove_volume(foreign_name)
        up.api.remove_volume(foreign_label)
