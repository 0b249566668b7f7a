"""Plain `docker compose` commands and `make up` work on one cluster, also one from a release."""

import contextlib
import io
import shutil
import subprocess
import sys
import zipfile

import grpc
import pytest

from node.runtime.exit_codes import EXIT_STATE_REFUSED
from node.state.formatting import make_ready
from node.wire import paxos_pb2, paxos_pb2_grpc
from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.compose.compose_file import document_of
from orchestrator.backends.docker.engine import missing_limits
from orchestrator.backends.docker.images import builder
from orchestrator.utils.paths import PROJECT, LabPaths
from tests.support.docker_lab import COMMAND_LIMIT_S, compose_command, lab_of

pytestmark = pytest.mark.timeout(600)

RELEASES = {
    "0.1.0": "c0fd5dd",
    "0.2.0": "46acfed",
    "0.5.0": "7783231a",
    "0.6.0": "6edc6a00",
    "0.7.0": "26d9d403",
    "0.8.0": "42a88f96",
    "0.9.0": "e47a48c0",
    "0.10.0": "408793e9",
    "0.11.0": "e7246117",
    "0.12.0": "c5dfab65",
    "1.0.0": "3207af5f",
    "1.1.0": "e6783fdf",
    "2.0.0": "f659a0ff",
    "3.0.0": "fd83c819",
}
OLDEST, *_, LATEST = RELEASES
UP = ("up", "--nodes", "3")


@pytest.fixture
def lab(tmp_path, monkeypatch):
    """A lab without a cluster, whose directory has a Compose file and `.env`, like a clone."""
    base = builder.base_image(print)
    if base != builder.OFFICIAL_IMAGE:
        builder.fill_wheelhouse(PROJECT, base, print)
    monkeypatch.setenv(builder.BASE_IMAGE_VARIABLE, base)
    (tmp_path / "clone").mkdir()
    with lab_of(3, tmp_path / "clone") as new_lab:
        text = document_of(new_lab.layout, str(PROJECT), missing_limits(new_lab.api))
        (new_lab.home / "docker-compose.yml").write_text(text)
        settings = (PROJECT / ".env").read_text().replace("paxos-lab-5", new_lab.layout.project)
        (new_lab.home / ".env").write_text(settings)
        yield new_lab


def run(words, folder):
    """Run a command that must succeed, and return its output."""
    done = subprocess.run(
        words,
        cwd=folder,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=COMMAND_LIMIT_S,
        check=False,
    )
    if "compose build requires buildx" in done.stderr:
        # This includes conda-forge's buildx, which does not report its version.
        pytest.skip("Compose refuses to build with this buildx")
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def compose(lab, *words):
    """Run Compose in the lab directory, without naming a project or a file."""
    return run([*compose_command(), *words], lab.home)


def starts(lab):
    """Return what changes if a node is replaced or restarted."""
    return [(node["Id"], node["State"]["StartedAt"]) for node in map(lab.inspect, (1, 2, 3))]


def propose(lab, value):
    """Propose a value for instance 1, and return the chosen value."""
    address = f"127.0.0.1:{lab.layout.paxos_port(1)}"
    with grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)]) as channel:
        request = paxos_pb2.ProposeRequest(instance=1, value=value.encode(), timeout_ms=60_000)
        stub = paxos_pb2_grpc.PaxosStub(channel)
        return stub.Propose(request, timeout=120, wait_for_ready=True).value.decode()


def leftovers(lab):
    """Return the names of the cluster's containers, networks and volumes."""
    names = [container["Names"][0] for container in lab.api.containers(all=True)]
    names += [r["Name"] for r in (*lab.api.networks(), *(lab.api.volumes()["Volumes"] or ()))]
    return [name for name in names if lab.layout.project in name]


def base_with_python_3_11(checkout):
    """Return a base image for a release before 2.0.0, which fetches wheels only for Python 3.11."""
    if builder.has_image(builder.OFFICIAL_IMAGE):
        return "python:3.11-slim-bookworm"
    image = "paxos-lab/base:bookworm"
    if not builder.has_image(image):
        run([sys.executable, "-m", "orchestrator", "base-image"], checkout)
    return image


def test_compose_commands_work_on_the_cluster_of_make_up(lab, tmp_path, monkeypatch):
    lab.done(*UP)
    before = starts(lab)
    compose(lab, "up", "--detach")
    assert starts(lab) == before
    assert propose(lab, "apple") == "apple"
    with contextlib.closing(DockerCluster(LabPaths(lab.home), 3)):
        listed = compose(lab, "ps", "--all")
    assert "paxos-test-3_n3" in listed
    assert "_lock" not in listed
    assert "node_started" in compose(lab, "logs", "n2")
    compose(lab, "restart")
    assert propose(lab, "pear") == "apple"

    # n3 gets another cluster's disk, and must refuse it before it logs an event.
    compose(lab, "kill", "n3")
    lab.api.wait(lab.layout.container_name(3))
    make_ready(tmp_path / "other", lab.layout.project, (1, 2, 3))

    def swap(disk):
        shutil.rmtree(disk)
        shutil.move(tmp_path / "other" / "n3", disk)

    with contextlib.closing(DockerCluster(LabPaths(lab.home), 3)) as cluster:
        cluster.damage_disk("n3", swap)
    compose(lab, "down")
    compose(lab, "up", "--detach")
    assert lab.api.wait(lab.layout.container_name(3))["StatusCode"] == EXIT_STATE_REFUSED
    assert b"node_started" not in lab.api.logs(lab.layout.container_name(3))
    assert propose(lab, "pear") == "apple"

    # The released way names the project, and may name the identity.
    compose(lab, "stop")
    monkeypatch.setenv("PAXOS_LAB_IDENTITY", "0" * 16)
    compose(lab, "-p", lab.layout.project, "up", "--detach", "n1")
    assert lab.api.wait(lab.layout.container_name(1))["StatusCode"] == EXIT_STATE_REFUSED
    compose(lab, "down", "-v")
    assert leftovers(lab) == []


def test_make_up_keeps_the_containers_and_the_image_of_compose(lab):
    """The image is missing at first, so Compose must build it instead of pulling it."""
    if builder.has_image(lab.layout.image):
        lab.api.remove_image(lab.layout.image, force=True, noprune=True)
    compose(lab, "up", "--detach")
    before = starts(lab)
    lab.done(*UP)
    assert starts(lab) == before
    compose(lab, "up", "--detach")
    assert starts(lab) == before
    # A scenario ends the live run, which holds the lock, and then takes the lock itself.
    here = ("--world", "docker", "--nodes", "3")
    lab.done("propose", "n1", "apple", *here)
    holder = lab.api.inspect_container(f"{lab.layout.project}_lock")["Config"]["Labels"]
    assert holder["lab.paxos.holder"].startswith("a live run")
    assert "_lock" not in compose(lab, "ps", "--all")
    lab.done("scenario", "sizes", *here)
    lab.done("clean", "--force", "--nodes", "3")
    assert leftovers(lab) == []


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("release", "way"),
    [*((release, "make") for release in RELEASES), (OLDEST, "compose"), (LATEST, "compose")],
)
def test_running_cluster_of_a_release_is_taken_over_with_its_values(lab, tmp_path, release, way):
    """Plain `docker compose up` finds the release's image, and uses it until `--build`."""
    words = ["git", "archive", "--format=zip", RELEASES[release]]
    archive = shutil.which("git") and subprocess.run(
        words, cwd=PROJECT, capture_output=True, check=False
    )
    if not archive or archive.returncode != 0:
        pytest.skip("the git history with the releases is not available")
    old = tmp_path / "release"
    with zipfile.ZipFile(io.BytesIO(archive.stdout)) as files:
        files.extractall(old)
    shutil.copytree(PROJECT / "wheelhouse", old / "wheelhouse", dirs_exist_ok=True)
    # Just after a release, its nodes have the current code, and would get the same image.
    with (old / "node" / "__init__.py").open("a") as module:
        module.write("# An earlier release.\n")
    with pytest.MonkeyPatch.context() as patch:
        if release.startswith(("0.", "1.")):
            patch.setenv(builder.BASE_IMAGE_VARIABLE, base_with_python_3_11(old))
        run([sys.executable, "-m", "orchestrator", *UP], old)
    assert propose(lab, "apple") == "apple"
    old_image = lab.inspect(1)["Image"]
    if way == "make":
        lab.done(*UP)
    else:
        compose(lab, "up", "--detach")
        assert propose(lab, "pear") == "apple"
        compose(lab, "up", "--detach", "--build")
    assert lab.inspect(1)["Image"] != old_image
    assert propose(lab, "pear") == "apple"
    compose(lab, "down", "-v")
    assert leftovers(lab) == []
