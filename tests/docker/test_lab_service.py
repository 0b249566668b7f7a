"""The Compose service `lab`: the command line and the web UI in containers, on one cluster."""

import contextlib
import json
import os
import platform
import re
import subprocess
import sys
import urllib.error
import urllib.request
from dataclasses import dataclass
from pathlib import Path

import pytest
from docker.errors import NotFound

from orchestrator.backends.docker.compose.compose_file import document_of
from orchestrator.backends.docker.images import builder
from orchestrator.backends.docker.images.lock_file import requirements_for
from orchestrator.backends.docker.lab import lab_service
from orchestrator.utils.paths import PROJECT
from tests.support.docker_lab import COMMAND_LIMIT_S, Lab, compose_command, lab_that_is_up

pytestmark = pytest.mark.timeout(900)

NODE_COUNT = 3
# Only root can give the lab directory to another user.
OWNER = os.geteuid() or 4321
WEB_PORT = 18_642
CONNECT = "import socket, sys; socket.create_connection((sys.argv[1], int(sys.argv[2])), 2)"


@dataclass(frozen=True)
class Service:
    lab: Lab
    file: Path

    def compose(self, *words, code=0):
        """Run Compose, and return its output. After a failure, that is both streams on one line."""
        done = subprocess.run(
            [*compose_command(), "-p", self.lab.layout.project, "-f", str(self.file), *words],
            env=os.environ | {"PAXOS_LAB_WEB_PORT": str(WEB_PORT)},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=COMMAND_LIMIT_S,
            check=False,
        )
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout if code == 0 else " ".join((done.stdout + done.stderr).split())

    def run(self, *words, code=0):
        """Run a paxos-lab command in a new container."""
        return self.compose("run", "--rm", "-T", "lab", *words, code=code)

    def containers(self, part):
        """Return the service's containers whose command contains this text."""
        containers = lab_service.containers(self.lab.api, self.lab.layout)
        return [container for container in containers if part in container["Command"]]

    def await_daemon_exit(self):
        """Wait until the daemon's container, if there is one, is gone."""
        for daemon in self.containers("--daemon"):
            with contextlib.suppress(NotFound):
                self.lab.api.wait(daemon["Id"], condition="removed")

    def remove_containers(self):
        """Kill and remove all of the service's containers."""
        for container in self.containers(""):
            with contextlib.suppress(NotFound):
                self.lab.api.remove_container(container["Id"], force=True)


def build_image(folder):
    """Build the service's image, with wheels from the host in case a build has no network."""
    for name in ("Dockerfile.lab", "requirements.txt", "pyproject.toml"):
        (folder / name).write_bytes((PROJECT / name).read_bytes())
    (folder / "wheelhouse").mkdir()
    base = builder.base_image(print)
    if base != builder.OFFICIAL_IMAGE:
        python = builder._python_version(base)
        lock = (folder / "requirements.txt").read_text(encoding="utf-8")
        (folder / "wanted.txt").write_text(requirements_for(lock, python, platform.machine()))
        fetch = ["download", "--quiet", "--only-binary=:all:", "--no-deps"]
        fetch += [f"--python-version={python}", "--dest=wheelhouse", "--requirement=wanted.txt"]
        subprocess.run([sys.executable, "-m", "pip", *fetch], cwd=folder, check=True, timeout=600)
    build = ["docker", "build", "--quiet", "--file=Dockerfile.lab", "--tag=paxos-lab/lab:latest"]
    subprocess.run([*build, f"--build-arg=BASE_IMAGE={base}", "."], cwd=folder, check=True)


@pytest.fixture(scope="module")
def service(tmp_path_factory):
    """A cluster that `paxos-lab up` created and owns, and a Compose file for it."""
    build_image(tmp_path_factory.mktemp("image"))
    with lab_that_is_up(NODE_COUNT, tmp_path_factory.mktemp("home")) as lab:
        for path in (lab.home, *lab.home.rglob("*")):
            os.chown(path, OWNER, -1)
        file = tmp_path_factory.mktemp("compose") / "docker-compose.yml"
        file.write_text(document_of(lab.layout, str(PROJECT)))
        new_service = Service(lab, file)
        yield new_service
        new_service.remove_containers()


@pytest.fixture(scope="module")
def web(service):
    """The URL and the token that the service prints."""
    service.compose("--profile", "lab", "up", "--detach", "lab")
    (server,) = service.containers("web")
    said = ""
    log = service.lab.api.logs(server["Id"], stream=True, follow=True)
    # The stream's own close() leaks its socket.
    with log._response:
        for piece in log:
            said += piece.decode()
            if match := re.search(r"The web UI is at (\S+)#token=(\S+)\n", said):
                return match[1], match[2]
    pytest.fail(said)


def post(url, path, token, data):
    """Send a command as the web UI does."""
    headers = {"Origin": url[:-1], "X-Paxos-Lab-Token": token, "Content-Type": "application/json"}
    body = json.dumps(data).encode()
    return fetch(urllib.request.Request(url + path, body, headers))  # noqa: S310 - our server


def fetch(request):
    """Return the JSON of a response, whatever its status."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with direct.open(request, timeout=120) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        with error:
            return json.load(error)


def test_faults_outlive_their_command_and_files_belong_to_the_user(service):
    lab = service.lab
    before = lab.addresses()
    service.run("kill", "n1")
    service.run("cut", "n2", "n3")
    assert not lab.inspect(1)["State"]["Running"]
    assert lab.addresses()["n3"].keys() < before["n3"].keys()
    assert "n1 is down" in service.run("status")
    assert "docker compose run --rm lab heal" in service.run("scenario", "sizes", code=2)
    service.run("heal")
    # This fails if a lab container has taken the address of the node that was down.
    lab.done("start", "n1")
    assert lab.addresses() == before
    (result,) = json.loads(service.run("scenario", "sizes", "--json"))
    assert result["exit_code"] == 0
    assert "World: docker" in service.run("state")
    written = [*lab.home.glob("logs/*/*"), *lab.home.glob("state/docker/*/n*/*")]
    assert {path.relative_to(lab.home).parts[0] for path in written} == {"logs", "state"}
    assert {path.stat().st_uid for path in written} == {OWNER}


def test_container_owns_the_cluster_by_its_path_and_a_killed_daemon_is_reported(service):
    """The owner record was written on the host, and the ID in state/ is lost."""
    (service.lab.home / "state" / "home-id").unlink()
    assert "'apple' is chosen" in service.run("propose", "n1", "apple", "--instance", "new")
    service.remove_containers()
    assert "controlled the live run was killed" in service.lab.run("status").stderr


def test_web_ui_host_and_container_control_one_live_run(service, web):
    url, token = web
    assert url == f"http://127.0.0.1:{WEB_PORT}/"
    service.lab.done("kill", "n3")
    assert fetch(url + "live.json")["down"] == ["n3"]
    assert "token" in post(url, "live/commands", "wrong", {"start": ["n3"]})["sentence"]
    assert post(url, "live/commands", token, {"start": ["n3"]})["ok"]
    service.run("pause", "n2")
    state = fetch(url + "live.json")
    assert (state["down"], state["paused"]) == ([], ["n2"])
    assert post(url, "live/end", token, {})["is_undone"]
    assert not service.lab.inspect(2)["State"]["Paused"]


def test_node_has_no_socket_and_cannot_connect_to_the_server_or_the_daemon(service, web):
    """As a control, the same probe connects to a peer, and from inside both containers."""
    service.await_daemon_exit()
    assert post(web[0], "live/begin", web[1], {})["ok"]
    (note,) = service.lab.home.glob("state/live/*.container")
    node = service.lab.inspect(1)

    def connects(container, address, port):
        probe = ["docker", "exec", container["Id"], "python", "-c", CONNECT, address, str(port)]
        return subprocess.run(probe, capture_output=True, timeout=120, check=False).returncode == 0

    def addresses(container):
        return [net["IPAddress"] for net in container["NetworkSettings"]["Networks"].values()]

    (server,), (daemon,) = service.containers("web"), service.containers("--daemon")
    daemon_port = json.loads(note.read_text())["port"]
    assert {mount["Type"] for mount in node["Mounts"]} == {"volume"}
    assert connects(node, str(service.lab.layout.control_address(2)), 7100)
    assert connects(server, *addresses(server), 8642)
    assert connects(daemon, "127.0.0.1", daemon_port)
    for container, port in ((server, 8642), (daemon, daemon_port)):
        assert {connects(node, address, port) for address in addresses(container)} == {False}


@pytest.mark.usefixtures("web")
def test_compose_stop_ends_the_live_run_and_down_leaves_nothing(service):
    lab = service.lab
    before = lab.addresses()
    service.run("propose", "n1", "pear", "--instance", "new")
    service.run("isolate", "n3")
    (server,) = service.containers("web")
    assert b"`docker compose --profile lab stop`" in lab.api.logs(server["Id"])
    service.compose("--profile", "lab", "stop")
    service.await_daemon_exit()
    assert not any(lab.inspect(number)["State"]["Running"] for number in lab.layout.node_ids)
    assert lab.inspect(3)["NetworkSettings"]["Networks"].keys() == before["n3"].keys()
    assert lab.run("check").returncode == 0
    assert "live" in (lab.home / "logs" / "latest").resolve().name
    service.compose("up", "--detach")
    service.run("kill", "n2")
    service.compose("--profile", "lab", "down", "--volumes")
    service.await_daemon_exit()
    assert service.containers("") == []
    assert not [net for net in lab.api.networks() if net["Name"].startswith(lab.layout.project)]
