"""``try --image``: programs under test in containers, with images based on the node's image."""

import contextlib
import json
import signal
import subprocess
import sys
import time
from ipaddress import IPv4Network
from pathlib import Path

import pytest

from orchestrator.backends.docker import trial_resources
from orchestrator.backends.docker.images.builder import build_images
from orchestrator.cli.commands.trial import PARTS
from orchestrator.trial import image
from orchestrator.trial.cluster import checks, schedules
from orchestrator.trial.cluster.relayed_backend import RelayedBackend
from orchestrator.trial.report import Outcome
from orchestrator.trial.runner import Part
from orchestrator.trial.targets.base import MEMBERS, TrialError
from orchestrator.utils import paths
from tests.support.docker_lab import PROJECT, lab_of
from tests.support.thorough import if_thorough
from tests.support.trial import programs
from tests.support.trial.forwarding import LIMIT_S, relay
from tests.support.trial.patched_node import whole_node

__all__ = ["relay"]

AS_USER, AS_ROOT = f"{PROJECT}/own:user", f"{PROJECT}/own:root"
# The node's image has the stubs, and no compiler.
STUBS = (
    'pb, rpc = grpc.protos_and_services("paxos.proto")',
    "from node.wire import paxos_pb2 as pb, paxos_pb2_grpc as rpc",
)
CALL = """import os, socket, sys
host, port = dict(it.split("=") for it in os.environ["PAXOS_ACCEPTORS"].split(","))[sys.argv[1]].split(":")
way = socket.create_connection((host, port), 20)
print(way.recv(5).decode())"""
HOLD = f"""import sys
from orchestrator.utils.signals import interruptible
from orchestrator.trial.image import opened
with interruptible(), opened({AS_ROOT!r}) as program, program.node() as node:
    node.start()
    node.pause()
    print("up", flush=True)
    sys.stdin.read()"""


@pytest.fixture(scope="module")
def built(tmp_path_factory):
    """Build a lab and two images with all programs. Both run the correct acceptor by default."""
    folder = tmp_path_factory.mktemp("image")
    texts = {"acceptor": (programs.EXAMPLES / "acceptor.py").read_text()}
    texts["frame"] = (programs.EXAMPLES / "skeletons/python/acceptor.py").read_text()
    for name, patches in {"whole": (), "small_quorum": ("small quorum",)}.items():
        whole_node(folder, *patches)
        texts[name] = (folder / "patched_node.py").read_text()
    texts["mute"] = texts["whole"].replace(
        "insecure_channel(address)", 'insecure_channel("unix:x")'
    )
    for name, text in texts.items():
        (folder / f"{name}.py").write_text(text.replace(*STUBS))
        (folder / f"{name}.py").chmod(0o644)
    with lab_of(3, tmp_path_factory.mktemp("home")) as lab, contextlib.ExitStack() as held:
        build_images(paths.PROJECT, print)
        first = f'FROM {lab.layout.image}\nCOPY *.py ./\nENTRYPOINT ["python", "acceptor.py"]\n'
        for tag, text in {AS_USER: first, AS_ROOT: f"{first}USER 0\nVOLUME /more\n"}.items():
            (folder / "Dockerfile").write_text(text)
            subprocess.run(["docker", "build", "-qt", tag, folder], check=True, timeout=LIMIT_S)
            held.callback(lab.api.remove_image, tag)
        yield lab


def made(api):
    """List the Docker resources of these tests' trials."""
    names = [container["Names"][0][1:] for container in api.containers(all=True)]
    names += [resource["Name"] for resource in api.networks() + (api.volumes()["Volumes"] or [])]
    return {name for name in names if name.startswith(f"{PROJECT}_try-")}


@pytest.fixture
def lab(built):
    """Verify that the test leaves no Docker resources behind."""
    yield built
    assert not made(built.api)


def played(name, tag, *words):
    """Run a part on an image."""
    (part,) = (part for part in PARTS if part.name == name)
    with image.opened(tag, words) as program:
        serves = {"Prepare", "Accept", "Propose", "Learn"}
        return program.guarded(part).play(programs.trial(program, serves))


@pytest.mark.timeout(600)
class TestOnTheEngine:
    @pytest.mark.usefixtures("lab")
    @pytest.mark.parametrize("tag", [AS_USER, *if_thorough(AS_ROOT)])
    def test_correct_acceptor_passes(self, tag):
        result = played("acceptor.sequences", tag)
        assert result.outcome is Outcome.KEPT, result

    def test_a_broken_acceptor_is_caught(self, lab):
        done = lab.run(
            "try", "--json", "--time=300", "--image", AS_USER, "--", "python", "frame.py"
        )
        assert done.returncode == 1, done.stdout + done.stderr
        first = json.loads(done.stdout)["parts"][0]
        assert first["outcome"] == "broken"
        assert events_of(first["run"], "run_started")[0]["world"] == "docker"

    @pytest.mark.usefixtures("lab")
    @pytest.mark.parametrize("name", ["killed", "power", "overwrite"])
    def test_parts_that_need_host_access_are_not_checked(self, name):
        """These parts must not pass, because this acceptor saves nothing."""
        result = played(f"acceptor.{name}", AS_USER, "python", "frame.py")
        assert result.outcome is Outcome.NOT_CHECKED
        assert result.detail

    @pytest.mark.parametrize(
        ("name", "outcome"), [("small_quorum", "broken"), *if_thorough(("whole", "kept"))]
    )
    def test_partition_disconnects_the_docker_networks(self, lab, name, outcome, monkeypatch):
        remove_cut, link_networks = RelayedBackend.remove_cut, []

        def look_and_remove_cut(*arguments):
            for container in lab.api.containers(filters={"name": program.rack.name}):
                node = container["Names"][0].rpartition("_")[2][:2]
                networks = container["NetworkSettings"]["Networks"]
                link_networks.extend(
                    f"{node} {network[-2:]}" for network in networks if "_to-" in network
                )
            return remove_cut(*arguments)

        monkeypatch.setattr(RelayedBackend, "remove_cut", look_and_remove_cut)
        halves = [play for play in schedules.traps(10) if play.name == "two halves"]
        part = Part(
            "", lambda trial: checks.check_schedules(trial, "traps", 4, halves), 1, {"Propose"}
        )
        with image.opened(AS_USER, ["python", f"{name}.py"]) as program:
            result = program.guarded(part).play(programs.trial(program))
        assert result.outcome == outcome, result
        assert sorted(link_networks) == ["n1 n2", "n2 n1", "n3 n4", "n4 n3"]
        assert events_of(result.run, "fault_applied")[0]["mechanism"] == "cable"

    def test_disconnected_link_blocks_calls_across_a_restart(self, lab, relay):
        """There is no message filter here, so only Docker can block the call."""
        with image.opened(AS_USER, ["sleep", "600"]) as program, program.node() as node:

            def reaches(peer):
                call = lab.api.exec_create(node.container_name, ["python", "-c", CALL, peer])
                return lab.api.exec_start(call) == b"hello\n"

            node.start(dict.fromkeys(MEMBERS, relay))
            assert reaches("n2")
            node.unplug("n2")
            node.kill()
            node.start(dict.fromkeys(MEMBERS, relay))
            networks = lab.api.inspect_container(node.container_name)["NetworkSettings"]["Networks"]
            assert {name.rpartition("_")[2] for name in networks} == {"control", "to-n3"}
            assert [peer for peer in MEMBERS if reaches(peer)] == ["n1", "n3"]
            node.plug("n2")
            assert reaches("n2")

    def test_a_container_is_confined_and_published_on_loopback(self, lab):
        with image.opened(AS_ROOT) as program, program.node() as node:
            node.start()
            container = lab.api.inspect_container(node.container_name)
            node.pause()
            node.kill()
            assert node.ended() == "was killed"
        host, ports = container["HostConfig"], container["NetworkSettings"]["Ports"]
        assert (host["ReadonlyRootfs"], host["CapDrop"]) == (True, ["ALL"])
        assert [binding["HostIp"] for port in ports.values() for binding in port] == ["127.0.0.1"]
        volumes = {mount["Name"] for mount in container["Mounts"]}
        assert len(volumes) == 2
        assert not volumes & {volume["Name"] for volume in lab.api.volumes()["Volumes"] or []}

    @pytest.mark.parametrize("end", ["Ctrl-C", "next run", "clean"])
    def test_cleanup_removes_dead_trials_and_spares_running_ones(self, lab, end):
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        with subprocess.Popen([sys.executable, "-c", HOLD], **pipes) as other:
            assert other.stdout.readline() == b"up\n"
            theirs = made(lab.api)
            with image.opened(AS_USER) as beside:
                beside.rack.control()
            assert made(lab.api) == theirs != set()
            other.send_signal(signal.SIGINT if end == "Ctrl-C" else signal.SIGKILL)
            other.wait(LIMIT_S)
        assert bool(made(lab.api)) == (end != "Ctrl-C")
        if end == "clean":
            assert min(theirs) in lab.done("clean", "--nodes", "3", "--force")
        elif end == "next run":
            with image.opened(AS_USER):
                assert not made(lab.api)

    @pytest.mark.usefixtures("lab")
    def test_output_of_a_program_that_does_not_start_is_shown(self):
        with image.opened(AS_USER, ["python", "absent.py"]) as program, program.node() as node:
            node.start()
            with pytest.raises(TrialError, match="ended with exit code 2") as caught:
                node.await_ready(time.monotonic() + LIMIT_S)
        assert "absent.py" in caught.value.output

    def test_missing_image_is_an_error(self, lab):
        done = lab.run("try", "--image", f"{PROJECT}/absent")
        assert done.returncode == 2
        assert "has no image" in done.stderr

    @pytest.mark.usefixtures("lab")
    def test_unreachable_docker_networks_are_an_error_not_a_failure(self, monkeypatch):
        """As with Docker Desktop's virtual machine, the bridge's address is not the host's."""
        elsewhere = trial_resources.TrialNetwork("elsewhere", IPv4Network("10.219.255.224/27"))
        monkeypatch.setattr(trial_resources.TrialResources, "towards", lambda *_: elsewhere)
        with pytest.raises(TrialError, match="cannot reach Paxos Lab's proxies"):
            played(PARTS[-1].name, AS_USER, "python", "whole.py")

    @pytest.mark.usefixtures("lab")
    def test_node_whose_calls_never_arrive_does_not_fail(self, monkeypatch):
        """Such a node cannot be distinguished from one behind a firewall."""
        monkeypatch.setattr(image, "_CALL_LIMIT_S", 1)
        with pytest.raises(TrialError, match="firewall"):
            played(PARTS[-1].name, AS_USER, "python", "mute.py")


def events_of(run, event_type):
    """Read the events of one type from a run directory."""
    rows = (row for file in Path(run).glob("*.jsonl") for row in file.read_text().splitlines())
    return [event for event in map(json.loads, rows) if event["event"] == event_type]
