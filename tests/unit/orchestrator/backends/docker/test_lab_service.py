"""The Compose service `lab`, without an engine: its definition, its hints and its refusals."""

import os
import subprocess
import sys
from contextlib import nullcontext
from ipaddress import IPv4Network
from types import SimpleNamespace

import pytest
from ruamel.yaml import YAML

from orchestrator.admin import live_client
from orchestrator.admin.clients import container_client
from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.backends.docker import engine
from orchestrator.backends.docker.compose.compose_file import document_of
from orchestrator.backends.docker.lab import lab_service
from orchestrator.backends.docker.names import LAB_LABEL, lab_subnet
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.topology import NODE_COUNTS, ComposeSettings, Layout
from orchestrator.live.controller import Live, LiveController
from orchestrator.utils import container
from orchestrator.utils.command_hints import typed
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths


def parsed(layout):
    """Return a layout's Compose file as plain data."""
    return YAML(typ="safe", pure=True).load(document_of(layout))


def test_only_the_opt_in_service_has_the_socket_and_it_shares_no_network():
    """The socket is as powerful as root."""
    services = parsed(Layout(5))["services"]
    lab = services.pop("lab")
    assert lab["profiles"] == ["lab"]
    assert "docker.sock" in str(lab)
    assert "docker.sock" not in str(services)
    assert lab["networks"] == ["lab"]
    assert not any("lab" in body.get("networks", ()) for body in services.values())
    assert [port.startswith("127.0.0.1:") for port in lab["ports"]] == [True]


def test_run_can_start_a_second_container_and_restarts_no_node():
    """A fixed name would collide, and Compose starts what a service depends on."""
    assert not {"container_name", "depends_on"} & parsed(Layout(5))["services"]["lab"].keys()


def test_unsafe_cluster_has_no_lab_service():
    """It exists for one run only."""
    document = parsed(Layout(5, unsafe=(("PAXOS_UNSAFE_MANUAL", "yes"),)))
    assert "lab" not in {*document["services"], *document["networks"]}


def test_lab_network_overlaps_no_other_network():
    """Each overlaps only itself, so clusters of every size can be up at once."""
    networks = [body for n in NODE_COUNTS for body in parsed(Layout(n))["networks"].values()]
    subnets = [IPv4Network(body["ipam"]["config"][0]["subnet"]) for body in networks]
    for count in NODE_COUNTS:
        assert sum(lab_subnet(Layout(count)).overlaps(other) for other in subnets) == 1


@pytest.mark.parametrize(
    ("written", "shown"),
    [
        ("run `make web`", "run `docker compose --profile lab up`"),
        ("`make up NODES=5`", "`docker compose up -d`"),
        ("`make scenario-basic WORLD=sim`", "`RUN scenario basic --world sim`"),
        ("`paxos-lab heal` or `make down`", "`RUN heal` or `RUN down`"),
        ("`make up WORLD=local` (WORLD=local)", "`make up WORLD=local` (--world local)"),
        ("`make recover NODE=n3`", "`make recover NODE=n3`"),
    ],
)
def test_hints_in_the_container_name_compose_commands(monkeypatch, written, shown):
    """A hint that has been rewritten does not change again."""
    monkeypatch.setattr(container, "IN_CONTAINER", True)
    shown = shown.replace("RUN", "docker compose run --rm lab")
    assert typed(written) == typed(shown) == shown


@pytest.mark.parametrize(
    ("words", "alternative"),
    [
        ("up", "`docker compose up -d`"),
        ("clean --force", "`docker compose --profile lab down -v`"),
        ("recover n3", "`make recover NODE=n3` on the host"),
        ("base-image", "`make base-image` on the host"),
        ("try --image mine", "`docker compose run --rm lab try -- COMMAND`"),
        ("fuzz --world docker", "add --world local"),
    ],
)
def test_command_that_needs_the_host_names_the_alternative(tmp_path, words, alternative):
    """It fails before it changes anything."""
    variables = {
        "PAXOS_LAB_IN_CONTAINER": "1",
        "PAXOS_LAB_HOME": str(tmp_path),
        # If the refusal were missing, the command must not find an engine to change.
        "DOCKER_HOST": f"unix://{tmp_path}/none",
    }
    done = subprocess.run(
        [sys.executable, "-m", "orchestrator", *words.split()],
        env=os.environ | variables,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    said = " ".join(done.stderr.split())
    assert done.returncode == 2
    assert "does not work in the lab container" in said
    assert alternative in said


def test_run_whose_containers_were_removed_ends_with_the_reason_and_not_as_a_bug():
    """`docker compose down` removes the containers while the daemon is ending its run."""

    def end():
        raise LabError("no such container")

    live = Live("run", SimpleNamespace(close=lambda: None, count=0, epoch="e"))
    run = SimpleNamespace(live=live, state=dict, end=end)
    controller = LiveController(lambda *_: run)
    controller.ask("begin", {})
    controller.stop()
    controller.work()
    with pytest.raises(LabError, match="The run was aborted: no such container"):
        controller.close()


def published_on(monkeypatch, bindings):
    """Make the engine report these bindings for the port of the web UI."""
    settings = {"Ports": {"8642/tcp": bindings}, "Networks": {"lab": {"IPAddress": "10.213.58.2"}}}
    api = SimpleNamespace(inspect_container=lambda _name: {"NetworkSettings": settings})
    monkeypatch.setattr(engine, "connect", lambda: nullcontext(api))


def test_server_listens_on_its_own_network_and_prints_the_host_port(monkeypatch):
    """PAXOS_LAB_WEB_PORT changes only the host's port."""
    published_on(monkeypatch, [{"HostIp": "127.0.0.1", "HostPort": "9000"}])
    assert lab_service.web_address(8642) == ("10.213.58.2", 9000)


@pytest.mark.parametrize(
    ("bindings", "advice"),
    [(None, "--profile lab up"), ([{"HostIp": "", "HostPort": "8642"}], "on 127.0.0.1 only")],
)
def test_server_refuses_a_port_that_is_not_published_on_loopback(monkeypatch, bindings, advice):
    """`docker compose run` publishes no port, and an edited file may publish it to everyone."""
    published_on(monkeypatch, bindings)
    with pytest.raises(LabError, match=advice):
        lab_service.web_address(8642)


def test_container_keeps_a_discovery_file_of_the_host_whose_lock_it_cannot_see(
    monkeypatch, tmp_path
):
    """Deleting the file would end the host's live run."""
    note = tmp_path / "state" / "live" / "20260101-120000-live-abcd1234.json"
    note.parent.mkdir(parents=True)
    note.write_text("{}")
    with monkeypatch.context() as patch:
        patch.setattr(live_client, "IN_CONTAINER", True)
        assert live_client.run_owners(LabPaths(tmp_path)) == []
    assert note.exists()
    assert live_client.run_owners(LabPaths(tmp_path)) == []
    assert not note.exists()


def test_host_does_not_start_its_daemon_from_the_service_of_another_project(tmp_path):
    """That daemon would inherit the other project's name, and kill the other project's nodes."""
    server = {
        "Id": "a",
        "State": "running",
        "Labels": {LAB_LABEL: "paxos-lab-5"},
        "Mounts": [{"Destination": "/lab", "Source": str(tmp_path)}],
    }
    api = SimpleNamespace(containers=lambda **_: [server], inspect_container=lambda _: server)
    mine = Layout(5, ComposeSettings(project="mine"))
    assert container_client._template_container(api, Layout(5), tmp_path) == server
    assert container_client._template_container(api, mine, tmp_path) is None


def test_settings_of_the_caller_reach_the_service_and_the_daemon(monkeypatch):
    """An error may tell the user to set one of them."""
    name = "PAXOS_LAB_PART_EVENTS"
    assert parsed(Layout(5))["services"]["lab"]["environment"][name] == f"${{{name}:-}}"
    monkeypatch.setenv(name, "500")
    model = {"Config": {"Env": [f"{name}=", "A=b=c"]}}
    assert container_client._environment(model) == {name: "500", "A": "b=c"}


def test_container_says_that_it_cannot_reach_a_daemon_on_the_host(monkeypatch):
    """The host's loopback interface is not the container's."""
    monkeypatch.setattr("orchestrator.admin.clients.http_client.IN_CONTAINER", True)
    with pytest.raises(LabError, match="run this command on the host"):
        LiveClient("run", ClusterSpec("docker", 5), 1, 0, "token").state()
