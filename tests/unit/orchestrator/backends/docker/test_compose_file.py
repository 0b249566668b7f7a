"""The Compose files that one pure function generates for every cluster size."""

import itertools
import os
import re
import subprocess
from copy import deepcopy
from functools import cache
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path
from typing import Any

import pytest
from ruamel.yaml import YAML

from node.rpc.deny_list import is_within
from orchestrator.backends.docker.compose.compose_file import (
    compose_document,
    compose_file,
    document_of,
)
from orchestrator.backends.docker.compose.parts import multi_override
from orchestrator.backends.docker.throwaway import temporary_layout
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.backends.topology import (
    DEFAULT_SETTINGS,
    HEALTH_FILE,
    NODE_COUNTS,
    PAXOS_PORT,
    ComposeError,
    ComposeSettings,
    Layout,
)
from tests.support.docker_lab import layout

__all__ = ["layout"]

# What Compose v1.29 refuses or ignores, or Compose v2 warns of.
FORBIDDEN_KEYS = {"version", "name", "include", "start_interval", "create_host_path"}


def parse(text: str) -> dict[str, Any]:
    """The document as plain dicts and lists, with merge keys resolved."""
    document = YAML(typ="safe", pure=True).load(text)
    assert isinstance(document, dict)
    return document


@pytest.fixture
def document(layout: Layout) -> dict[str, Any]:
    """Return the parsed Compose file for the layout's number of nodes."""
    return deepcopy(read_once(layout.node_count))


@cache
def read_once(node_count: int) -> dict[str, Any]:
    """Parse the file only once, because that is slow. Each test gets a copy."""
    document = parse(compose_document(node_count))
    # These tests are about the cluster. The opt-in service has its own, in test_lab_service.py.
    del document["services"]["lab"], document["networks"]["lab"]
    return document


def test_the_committed_file_is_what_the_generator_writes(root: Path) -> None:
    """If the file was edited or the generator changed, run `make compose`."""
    committed = (root / "docker-compose.yml").read_text(encoding="utf-8")
    assert committed == compose_document(5)


def test_the_committed_override_gives_the_nodes_of_make_up_with_multi_paxos(root: Path) -> None:
    """If the file was edited or the generator changed, run `make compose`."""
    text = (root / "docker-compose.multi.yml").read_text(encoding="utf-8")
    assert text == multi_override(Layout(5))
    override, single = parse(text), parse(compose_document(5))
    multi = parse(document_of(Layout(5, protocol="multi")))
    for name, volume in multi["volumes"].items():
        assert single["volumes"][name] | override["volumes"].get(name, {}) == volume
    assert multi["volumes"]["n1"]["name"] != single["volumes"]["n1"]["name"]
    for name, service in single["services"].items():
        changes = override["services"].get(name, {})
        merged = service | {key: service[key] | more for key, more in changes.items()}
        assert merged == multi["services"][name]


def test_env_file_names_the_project_of_make_up(root: Path) -> None:
    """Otherwise Compose names the project after the directory, and sees no cluster."""
    lines = (root / ".env").read_text(encoding="utf-8").splitlines()
    assert f"COMPOSE_PROJECT_NAME={Layout(5).project}" in lines


def test_each_image_is_built_by_one_service_and_never_pulled(document: dict[str, Any]) -> None:
    """Parallel builds of one name collide, and a registry's image of that name is not ours."""
    services = document["services"].values()
    built = [body["image"] for body in services if "build" in body]
    assert sorted(built) == sorted({body["image"] for body in services})
    assert all(body["pull_policy"] in {"never", "build"} for body in services)


def test_each_pair_of_nodes_has_its_own_network(layout: Layout, document: dict[str, Any]) -> None:
    ends: dict[str, set[str]] = {}
    for service, body in document["services"].items():
        for network in body.get("networks", {}):
            ends.setdefault(network, set()).add(service)
    pairs = itertools.combinations([f"n{i}" for i in layout.node_ids], 2)
    assert ends.pop("control") == {f"n{i}" for i in layout.node_ids}
    assert ends == {f"cable-{low}-{high}": {low, high} for low, high in pairs}


def test_link_networks_are_internal_and_control_is_not(document: dict[str, Any]) -> None:
    """Links lead nowhere else. Ports can only be published on a non-internal network."""
    internal = {name: body.get("internal", False) for name, body in document["networks"].items()}
    assert internal.pop("control") is False
    assert all(internal.values())
    assert internal


def test_no_two_networks_of_all_clusters_overlap() -> None:
    """Clusters of every size can be up at once."""
    layouts = [Layout(count) for count in NODE_COUNTS]
    subnets = [link.subnet for layout in layouts for link in layout.link_networks]
    subnets += [layout.control_subnet for layout in layouts]
    for subnet, other in itertools.combinations(subnets, 2):
        assert not subnet.overlaps(other), f"{subnet} overlaps {other}"


def test_no_two_nodes_of_all_clusters_share_a_port() -> None:
    """Clusters of every size can be up at once."""
    layouts = [Layout(count) for count in NODE_COUNTS]
    ports = [
        port
        for layout in layouts
        for node_id in layout.node_ids
        for port in (layout.control_port(node_id), layout.paxos_port(node_id))
    ]
    assert len(ports) == len(set(ports))


def test_every_address_is_a_host_of_its_network(document: dict[str, Any]) -> None:
    subnets = {
        name: IPv4Network(body["ipam"]["config"][0]["subnet"])
        for name, body in document["networks"].items()
    }
    given: set[IPv4Address] = set()
    for body in document["services"].values():
        for network, place in body.get("networks", {}).items():
            address = IPv4Address(place["ipv4_address"])
            assert address in list(subnets[network].hosts())[1:]
            assert address not in given
            given.add(address)
    assert given


def test_peers_are_addressed_on_their_shared_link(layout: Layout, document: dict[str, Any]) -> None:
    """n1 calls n2 at n2's address on the link n1-n2, where n2 listens."""
    for node_id in layout.node_ids:
        body = document["services"][f"n{node_id}"]
        peers = dict(peer.split("=") for peer in body["environment"]["PAXOS_PEERS"].split(","))
        assert set(peers) == {f"n{i}" for i in layout.node_ids if i != node_id}
        for peer, place in peers.items():
            network_key = f"cable-n{min(node_id, int(peer[1:]))}-n{max(node_id, int(peer[1:]))}"
            other = document["services"][peer]
            assert place == f"{other['networks'][network_key]['ipv4_address']}:{PAXOS_PORT}"
            assert place in other["environment"]["PAXOS_LISTEN"].split(",")


def test_the_control_service_listens_on_the_control_network_only(
    document: dict[str, Any],
) -> None:
    """On a link network, any peer could control the node."""
    for name, body in document["services"].items():
        if name != "format":
            address = body["networks"]["control"]["ipv4_address"]
            assert body["environment"]["PAXOS_CONTROL_LISTEN"] == f"{address}:7000"


def test_control_denies_all_peer_addresses_but_not_the_orchestrator(
    layout: Layout, document: dict[str, Any]
) -> None:
    """The orchestrator calls from the bridge, or on some rootless engines the node's address."""
    nodes = [document["services"][f"n{number}"] for number in layout.node_ids]
    for node, peer in itertools.permutations(nodes, 2):
        refused = list(map(IPv4Network, node["environment"]["PAXOS_CONTROL_REFUSES"].split(",")))
        for place in peer["networks"].values():
            assert is_within(f"ipv4:{place['ipv4_address']}:1", refused)
            assert is_within(f"ipv6:%5B::ffff:{place['ipv4_address']}%5D:1", refused)
        for lab in (layout.control_subnet[1], node["networks"]["control"]["ipv4_address"]):
            assert not is_within(f"ipv4:{lab}:1", refused)


def test_state_is_on_named_volumes_only(document: dict[str, Any]) -> None:
    """The folders that Docker Desktop shares with its host don't lock reliably."""
    for name, body in document["services"].items():
        mounts = dict(mount.split(":", 1) for mount in body["volumes"])
        assert mounts.keys() <= document["volumes"].keys()
        if name != "format":
            assert mounts == {
                name: body["environment"]["PAXOS_STATE_DIR"],
                "identity": "/identity:ro",
            }
    # A driver's options could make a shared folder of a named volume.
    assert all(body.keys() == {"name", "labels"} for body in document["volumes"].values())


def test_ports_are_published_on_loopback_only(document: dict[str, Any]) -> None:
    ports = [port for body in document["services"].values() for port in body.get("ports", [])]
    assert len(ports) == 2 * (len(document["services"]) - 1)
    for port in ports:
        assert port.startswith("127.0.0.1:")


def test_five_nodes_have_the_default_ports() -> None:
    ports = parse(compose_document(5))["services"]["n3"]["ports"]
    assert ports == ["127.0.0.1:7003:7000", "127.0.0.1:7103:7100"]


def test_every_container_is_confined(document: dict[str, Any]) -> None:
    for name, body in document["services"].items():
        assert body["user"] == "10001:10001", name
        assert body["read_only"] is True, name
        assert body["cap_drop"] == ["ALL"], name
        assert body["security_opt"] == ["no-new-privileges:true"], name
        assert body["restart"] == "no", name
        assert body["init"] is True, name
        assert {"pids_limit", "mem_limit", "cpus"} <= set(body), name
        assert "privileged" not in body, name
        assert "cap_add" not in body, name


def test_nodes_wait_until_all_directories_are_made(
    layout: Layout, document: dict[str, Any]
) -> None:
    """One service mounts every volume and makes all of them, or refuses."""
    condition = {"format": {"condition": "service_completed_successfully"}}
    nodes = [f"n{i}" for i in layout.node_ids]
    assert all(document["services"][node]["depends_on"] == condition for node in nodes)
    maker = document["services"]["format"]
    disks = [f"{node}:/states/{node}" for node in nodes]
    assert maker["volumes"] == [*disks, "identity:/identity", "home:/owner:ro"]
    assert maker["command"][maker["command"].index("--members") + 1] == ",".join(nodes)


def test_everything_carries_the_labels_of_its_cluster(
    layout: Layout, document: dict[str, Any]
) -> None:
    """The orchestrator touches only labelled objects, so it must label all that it creates."""
    for kind in ("services", "networks", "volumes"):
        for name, body in document[kind].items():
            labels = body["labels"]
            assert labels["lab.paxos"] == "1", name
            assert labels["lab.paxos.nodes"] == str(layout.node_count), name
    for link in layout.link_networks:
        labels = document["networks"][f"cable-{link.name}"]["labels"]
        assert labels["lab.paxos.cable"] == link.name


def test_cluster_size_is_part_of_every_name(layout: Layout, document: dict[str, Any]) -> None:
    """Restarting five nodes as seven could choose a second value, so each size has its volumes."""
    prefix = f"paxos-lab-{layout.node_count}_"
    for kind in ("networks", "volumes"):
        for body in document[kind].values():
            assert body["name"].startswith(prefix)
    for body in document["services"].values():
        assert body["container_name"].startswith(prefix)


def test_no_key_that_one_of_the_two_composes_lacks(document: dict[str, Any]) -> None:
    """The same file serves Compose v1.29 and v2."""
    assert not FORBIDDEN_KEYS & set(document)
    for body in document["services"].values():
        assert "start_interval" not in body.get("healthcheck", {})
        assert all("restart" not in value for value in body.get("depends_on", {}).values())


def test_control_is_the_primary_network_of_each_node():
    services = parse(compose_document(3))["services"]
    for node in ("n1", "n2", "n3"):
        networks = services[node]["networks"]
        assert [name for name in networks if networks[name].get("priority", 0) > 0] == ["control"]


class TestHealth:
    """The health check, run by a shell in which ``sleep`` only prints its argument."""

    @staticmethod
    def visit(tmp_path: Path) -> tuple[bool, bool]:
        """Whether the node was found healthy, and whether it was watched for a while before."""
        check = parse(compose_document(3))["services"]["n1"]["healthcheck"]["test"]
        script = check[1].replace("$$", "$").replace(HEALTH_FILE, str(tmp_path / "healthy"))
        done = subprocess.run(
            ["sh", "-c", f"sleep() {{ echo slept; }}; {script}"],
            capture_output=True,
            text=True,
            check=False,
        )
        return done.returncode == 0, done.stdout == "slept\n"

    def test_healthy_node_is_checked_rarely(self, tmp_path: Path) -> None:
        """The first check returns at once, and later checks wait."""
        (tmp_path / "healthy").touch()
        assert self.visit(tmp_path) == (True, False)
        assert self.visit(tmp_path) == (True, True)

    def test_node_that_stops_serving_is_detected(self, tmp_path: Path) -> None:
        """It is then checked without delay until it serves again."""
        assert self.visit(tmp_path) == (False, False)
        (tmp_path / "healthy").touch()
        self.visit(tmp_path)
        for name in ("healthy", "healthy.seen"):
            os.utime(tmp_path / name, (0, 0))
        assert self.visit(tmp_path) == (False, False)
        (tmp_path / "healthy").touch()
        assert self.visit(tmp_path) == (True, False)


def test_settings_move_addresses_and_ports() -> None:
    """Where 10.213 or port 7001 is taken, others can be named."""
    settings = ComposeSettings(subnet_prefix="10.99", port_base=17000)
    document = parse(compose_document(3, settings))
    body = document["services"]["n2"]
    assert body["ports"] == ["127.0.0.1:17002:7000", "127.0.0.1:17102:7100"]
    assert body["networks"]["control"]["ipv4_address"] == "10.99.39.3"
    assert "10.213" not in compose_document(3, settings)


@pytest.mark.parametrize(
    ("environment", "sentence"),
    [
        ({"PAXOS_LAB_SUBNET_PREFIX": "10"}, "PAXOS_LAB_SUBNET_PREFIX is '10'"),
        ({"PAXOS_LAB_SUBNET_PREFIX": "8.8"}, "private range"),
        ({"PAXOS_LAB_PORT_BASE": "many"}, "PAXOS_LAB_PORT_BASE is 'many'"),
        ({"PAXOS_LAB_PORT_BASE": "80"}, "from 1024 to"),
        ({"PAXOS_LAB_PORT_BASE": "65500"}, "from 1024 to"),
    ],
)
def test_invalid_setting_is_named(environment: dict[str, str], sentence: str) -> None:
    with pytest.raises(ComposeError, match=sentence):
        ComposeSettings.from_environment(environment)


def test_an_empty_environment_gives_the_defaults() -> None:
    assert ComposeSettings.from_environment({}) == DEFAULT_SETTINGS
    assert ComposeSettings.from_environment({"PAXOS_LAB_PORT_BASE": ""}) == DEFAULT_SETTINGS


@pytest.mark.parametrize("node_count", [0, 1, 2, 4, 6, 11])
def test_other_numbers_of_nodes_are_refused(node_count: int) -> None:
    """An even cluster tolerates no more failures than the odd one below it."""
    with pytest.raises(ComposeError, match="3, 5, 7 or 9 nodes"):
        compose_document(node_count)


def test_only_the_default_cluster_has_a_committed_file(tmp_path: Path) -> None:
    """All others go to a folder that git ignores, and build from the tree's root."""
    assert compose_file(tmp_path, Layout(5)) == tmp_path / "docker-compose.yml"
    assert list(tmp_path.iterdir()) == []
    path = compose_file(tmp_path, Layout(7))
    assert path == tmp_path / "state" / "compose" / "docker-compose.7.yml"
    context = parse(path.read_text(encoding="utf-8"))["services"]["format"]["build"]["context"]
    assert (path.parent / context).resolve() == tmp_path


def test_header_explains_a_network_and_the_ports_that_the_file_defines():
    header, _, body = compose_document(5).partition("\n\n")
    assert "cable-n1-n2" in header
    assert "  cable-n1-n2:" in body
    published = set(re.findall(r'"127.0.0.1:\d+:(\d+)"', body))
    assert set(re.findall(r"container port (\d+)", header)) == published != set()


def test_every_temporary_node_gets_the_quorum_sizes():
    layout = temporary_layout(ClusterSpec("docker", 5, quorums=(4, 2), disks=DiskUse.TEMPORARY))
    services = parse(document_of(layout))["services"]
    sizes = [services[node]["environment"]["PAXOS_UNSAFE_QUORUMS"] for node in layout.members]
    assert sizes == ["4,2"] * 5
