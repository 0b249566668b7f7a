"""The README's steps on containers, a kill with a restart, and Multi-Paxos."""

import subprocess
from dataclasses import dataclass

import pytest

from orchestrator.backends.docker.engine import containers_of, networks_of, volumes_of
from tests.support.docker_lab import COMMAND_LIMIT_S, Lab, lab_of
from tests.support.multi.etcdctl import etcdctl, needs_etcdctl
from tests.support.paths import ROOT
from tests.support.terminal import latest_verdict
from tests.support.views import assert_views_are_true

pytestmark = [pytest.mark.cold, pytest.mark.timeout(900)]


def one_line(text):
    """Undo the wrapping of a command's output."""
    return " ".join(text.split())


def make(words):
    """Run a target that must succeed, without installing anything, and return its output."""
    done = subprocess.run(
        ["make", "--old-file=setup", *words.split()],
        cwd=ROOT,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=COMMAND_LIMIT_S,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return one_line(done.stdout)


def volume_contents(lab, number):
    """Read a node's volume through the engine, without the lab's help."""
    chunks, _ = lab.api.get_archive(lab.layout.container_name(number), "/state")
    return b"".join(chunks)


@dataclass(frozen=True)
class AfterPartition:
    """A stopped cluster of five, and what the user saw while it was up."""

    lab: Lab
    scenario: str
    verdict: dict
    state: str
    records_of_n4: str
    volumes: list[bytes]


@pytest.fixture(scope="class")
def after_partition(tmp_path_factory):
    with lab_of(5, tmp_path_factory.mktemp("home")) as lab:
        try:
            make("up")
            scenario = make("scenario-partition")
            assert_views_are_true(lab.home / "logs/latest")
            seen = AfterPartition(
                lab,
                scenario,
                latest_verdict(lab.home),
                make("state"),
                make("state RECORDS=n4"),
                [volume_contents(lab, number) for number in lab.layout.node_ids],
            )
        finally:
            make("down")
        yield seen


class TestSingleDecree:
    def test_partition_chooses_apple_and_down_keeps_it_on_the_volumes(self, after_partition):
        seen, lab = after_partition, after_partition.lab
        assert "World: docker" in seen.scenario
        assert "'apple' is chosen; 'pear' is not" in seen.scenario
        assert (seen.verdict["verdict"], seen.verdict["conformance"]["verdict"]) == ("ok", "ok")
        assert "apple" in seen.state
        assert "learned 'apple'" in seen.records_of_n4
        assert [b"apple" in volume for volume in seen.volumes] == [True] * 5
        assert [*containers_of(lab.api, lab.layout), *networks_of(lab.api, lab.layout)] == []
        assert len(volumes_of(lab.api, lab.layout)) == 5

    def test_decision_survives_new_containers_and_a_kill_with_a_restart(self, after_partition):
        lab = after_partition.lab
        try:
            make("up")
            lab.done("kill", "n3")
            state = lab.inspect(3)["State"]
            assert (state["Running"], state["ExitCode"]) == (False, 137)
            assert "'fig' is chosen" in one_line(lab.done("propose", "n1", "fig"))
            lab.done("start", "n3")
            for instance, value in (("1", "apple"), ("2", "fig")):
                reply = lab.done("propose", "n3", "pear", "--instance", instance)
                assert f"'{value}' is chosen" in one_line(reply)
        finally:
            make("down")
        assert latest_verdict(lab.home)["verdict"] == "ok"


@pytest.fixture
def lab(tmp_path):
    """A lab for three nodes, without a cluster."""
    with lab_of(3, tmp_path) as new_lab:
        yield new_lab
        new_lab.run("down", "--nodes", "3")


@needs_etcdctl
def test_etcdctl_session_on_multi_paxos_is_checked_and_its_volumes_are_kept(lab):
    """The live run starts with `up`, so it has the write that precedes the first command."""
    port = lab.layout.paxos_port
    assert f"127.0.0.1:{port(1)}" in make("up PROTOCOL=multi NODES=3")
    assert etcdctl(port(1), "put", "fruit", "apple") == ["OK"]
    lab.done("kill", "n1")
    assert etcdctl(port(2), "get", "fruit") == ["fruit", "apple"]
    assert lab.json("status")["leader"] == "n2"
    make("down")
    verdict = latest_verdict(lab.home)
    assert (verdict["verdict"], verdict["operation_count"]) == ("ok", 2)

    assert volumes_of(lab.api, lab.layout) == [f"paxos-test-3_multi-n{n}" for n in (1, 2, 3)]
    assert lab.json("state")["store"]["entries"][0]["value"] == "apple"
    make("up PROTOCOL=multi NODES=3")
    assert lab.json("get", "fruit")["answers"][0]["value"] == "apple"
    lab.done("clean", "--nodes", "3", "--force")
    assert volumes_of(lab.api, lab.layout) == []
