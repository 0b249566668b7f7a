"""The Docker backend confirms and undoes real cuts, kills and pauses."""

import contextlib
import itertools
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from typing import Final

import grpc
import pytest
from docker.errors import NotFound

from node.wire import paxos_pb2, paxos_pb2_grpc
from orchestrator.backends.base import Condition
from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.inventory import running_containers
from orchestrator.backends.docker.lock import locked, need_unlocked
from orchestrator.backends.docker.provision import start_majority
from orchestrator.backends.docker.volume_files import disk_folder
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.harness.log_watcher import Watch
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.real_backend import RealBackend
from orchestrator.harness.session import Session
from orchestrator.results.journal import Journal
from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.locks import LAB_LOCK
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.threads import at_once
from paxos.checker import OK
from paxos.events import Event
from paxos.runner.faults import Faults
from paxos.scenario.model import Cut
from tests.support.docker_lab import Lab, lab_of
from tests.support.thorough import THOROUGH
from tests.support.views import assert_views_are_true

pytestmark = pytest.mark.timeout(600)

LIMIT_S: Final = 240.0
# For probes that may have to be answered: a busy machine may take long. One that is lost
# costs as long only until the signs of life are missed.
PROBE_MS: Final = 4_000
SPLIT: Final = Cut("partition", "split", (("n1", "n2", "n3"), ("n4", "n5")))
PAIRS: Final = tuple(itertools.combinations(["n1", "n2", "n3", "n4", "n5"], 2))
CROSSING: Final = {
    ("n1", "n4"),
    ("n1", "n5"),
    ("n2", "n4"),
    ("n2", "n5"),
    ("n3", "n4"),
    ("n3", "n5"),
}

SAMPLE: Final = ("crash-after-promise",)
"""The scenario of the short list, which covers a failpoint and a restart.

test_journey.py runs the partition, test_live_run.py covers disk faults, and other tests here cover
the engine's remaining faults.
"""
OTHER_FAULTS: Final = (
    "partition",
    "flexible-quorums",
    "bridge",
    "isolate-proposer",
    "pause",
    "restart-all",
    "power-loss",
    "disk-faults",
    "lossy",
)
"""The full list adds these. All scenarios run on local processes, which differ only in faults."""

WAITS: Final = """\
version: 1
title: A scenario that injects faults and waits for an event that never comes
predict: what is left when it is interrupted?
nodes: 5
steps:
  - partition: [[n1, n2, n3], [n4, n5]]
  - kill: n3
  - pause: n2
  - say: now it waits
    wait: {event: nack_sent}
    limit_s: 600
expectations: []
must_happen:
  - fact: it ends
    lines: {event: run_finished}
notice: nothing.
"""


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    """Five nodes in containers."""
    with lab_of(5, tmp_path_factory.mktemp("home")) as new_lab:
        start_majority(LabPaths(new_lab.home), ClusterSpec("docker", 5), print)
        yield new_lab


@pytest.fixture
def cluster(lab: Lab) -> Iterator[DockerCluster]:
    """The cluster, locked against other runs during the test."""
    with contextlib.closing(DockerCluster(LabPaths(lab.home), 5)) as docker_cluster:
        yield docker_cluster


@pytest.fixture
def clients(cluster: DockerCluster) -> Iterator[Clients]:
    with contextlib.closing(Clients(cluster)) as node_clients:
        repair_cluster(cluster, node_clients)
        yield node_clients


class LoggedEvents(list[Event]):
    def of(self, event_type: str) -> list[Event]:
        return [event for event in self if event["event"] == event_type]


@pytest.fixture
def logged() -> LoggedEvents:
    return LoggedEvents()


@pytest.fixture
def faults(cluster: DockerCluster, clients: Clients, logged: LoggedEvents) -> Faults:
    world = RealBackend(cluster, clients, Watch({"fruit": 1}), Journal(logged.extend))
    # These tests have no run, so there are no settings to give to a restarted node.
    world.give_settings = lambda _node: None
    return Faults(world)


def lost(clients: Clients) -> set[tuple[str, str]]:
    """Return the pairs that are cut in both directions. No pair may be cut in only one."""
    directed = [*PAIRS, *(pair[::-1] for pair in PAIRS)]
    replies = at_once(lambda way: clients.probe(*way, PROBE_MS).answered, directed)
    ways = dict(zip(directed, replies, strict=True))
    for low, high in PAIRS:
        assert ways[low, high] == ways[high, low], f"{low} and {high} are cut one way alone"
    return {pair for pair in PAIRS if not ways[pair]}


def is_sound(cluster: DockerCluster, clients: Clients) -> bool:
    """Return whether every node runs, every link is up, and no fault is active."""
    for node in cluster.members:
        if cluster.condition(node) is not Condition.RUNNING:
            return False
        info = clients.info(node)
        if len(info.links_up) != 4 or info.gate or info.failpoints:
            return False
    return True


def promise(cluster: DockerCluster, node: str, instance: int, round_: int) -> None:
    """Have an acceptor promise a ballot of the guest g1."""
    with grpc.insecure_channel(cluster.endpoints(node).paxos) as channel:
        request = paxos_pb2.PrepareRequest(
            instance=instance, source=101, ballot=paxos_pb2.Ballot(round=round_, node_id=101)
        )
        reply = paxos_pb2_grpc.PaxosStub(channel).Prepare(
            request, timeout=LIMIT_S, wait_for_ready=True
        )
    assert reply.WhichOneof("reply") == "promise"


def test_pause_is_confirmed_although_the_engine_first_reports_the_earlier_state(
    cluster: DockerCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    condition, outdated = cluster.condition, [Condition.RUNNING]
    monkeypatch.setattr(
        cluster, "condition", lambda node: outdated.pop() if outdated else condition(node)
    )
    try:
        cluster.pause("n3")
        assert (outdated, condition("n3")) == ([], Condition.PAUSED)
    finally:
        cluster.resume("n3")


def test_killed_acceptor_restarts_with_its_promise(
    cluster: DockerCluster, clients: Clients, faults: Faults, logged: LoggedEvents
) -> None:
    """Section 2.5 of "Paxos Made Simple" requires this."""
    instance = clients.info("n3").highest_instance + 1
    promise(cluster, "n3", instance, 7)
    before = clients.info("n3").incarnation
    with faults:
        faults.kill(["n3"])
        assert cluster.condition("n3") is Condition.EXITED
        # Also while it is down, its volume can be read.
        (on_disk,) = (
            state for state in cluster.read_disk("n3")["instances"] if state["instance"] == instance
        )
        assert on_disk["promised"] == "7.g1"
        faults.start(["n3"])
    (exited,) = logged.of("node_exited")
    assert (exited["exit_code"], exited["reason"]) == (137, "SIGKILL")
    assert clients.info("n3").incarnation == before + 1
    (in_memory,) = clients.status("n3", instance)
    assert (in_memory.promised.round, in_memory.promised.node_id) == (7, 101)


def test_stop_lets_a_node_exit_gracefully(
    cluster: DockerCluster, clients: Clients, faults: Faults, logged: LoggedEvents
) -> None:
    events: list[Event] = []
    with faults, contextlib.closing(cluster.follow(events.extend)) as follower:
        faults.stop(["n2"])
        assert follower.drain("n2", LIMIT_S)
        assert [event for event in events if event["node"] == "n2"][-1]["event"] == "node_stopped"
        faults.start(["n2"])
    assert [event["exit_code"] for event in logged.of("node_exited")] == [0]
    assert is_sound(cluster, clients)


def test_partition_cuts_only_the_links_between_its_sides(
    lab: Lab, clients: Clients, faults: Faults, logged: LoggedEvents
) -> None:
    before = lab.addresses()
    with faults:
        faults.cut(SPLIT)
        assert lost(clients) == CROSSING
        faults.heal(["split"])
        assert lost(clients) == set()
    assert lab.addresses() == before
    (applied,) = logged.of("fault_applied")
    assert applied["mechanism"] == "cable"
    assert applied["evidence"].endswith("all 12 probes over it failed")
    (undone,) = logged.of("fault_undone")
    assert "all 12 probes over it answered" in undone["evidence"]


def test_disconnecting_and_reconnecting_are_idempotent(
    lab: Lab, cluster: DockerCluster, clients: Clients
) -> None:
    """A partly applied fault can then be applied or undone in full."""
    before = lab.addresses()
    assert cluster.link_networks is not None
    cluster.link_networks.unplug([("n1", "n2")])
    cluster.link_networks.unplug([("n1", "n2"), ("n1", "n3")])
    assert lost(clients) == {("n1", "n2"), ("n1", "n3")}
    cluster.link_networks.plug([("n1", "n2")])
    cluster.link_networks.plug([("n1", "n2")])
    assert cluster.link_networks.replug() == [("n1", "n3")]
    assert cluster.link_networks.replug() == []
    assert lab.addresses() == before


@pytest.mark.thorough
def test_partition_can_leave_a_bridge_node(clients: Clients, faults: Faults) -> None:
    """Each pair has its own link, so n3 reaches both sides, which cannot reach each other."""
    with faults:
        faults.cut(Cut("partition", "bridge", (("n1", "n2", "n3"), ("n3", "n4", "n5"))))
        assert lost(clients) == {pair for pair in CROSSING if "n3" not in pair}
    assert lost(clients) == set()


def test_healing_one_of_two_overlapping_cuts_keeps_the_shared_link_cut(
    clients: Clients, faults: Faults
) -> None:
    with faults:
        faults.cut(Cut("cut", "one", (("n1", "n2", "n3", "n5"), ("n2", "n3", "n4", "n5"))))
        faults.cut(SPLIT)
        faults.heal(["split"])
        assert lost(clients) == {("n1", "n4")}
    assert lost(clients) == set()


def test_cut_restores_the_links_of_the_cut_that_it_replaces(
    clients: Clients, faults: Faults
) -> None:
    with faults:
        faults.cut(Cut("isolate", "isolate", (("n5",), ("n1", "n2", "n3", "n4"))))
        faults.cut(Cut("isolate", "isolate", (("n4",), ("n1", "n2", "n3", "n5"))))
        assert lost(clients) == {pair for pair in PAIRS if "n4" in pair}
    assert lost(clients) == set()


def test_node_started_while_disconnected_is_reachable_after_the_heal(
    cluster: DockerCluster, clients: Clients, faults: Faults
) -> None:
    """The node listens on an address that it does not have yet."""
    with faults:
        faults.cut(Cut("isolate", "alone", (("n5",), ("n1", "n2", "n3", "n4"))))
        faults.kill(["n5"])
        faults.start(["n5"])
        assert lost(clients) == {pair for pair in PAIRS if "n5" in pair}
    assert is_sound(cluster, clients)


def test_pause_keeps_the_incarnation(
    lab: Lab, cluster: DockerCluster, clients: Clients, faults: Faults, logged: LoggedEvents
) -> None:
    before = clients.info("n2").incarnation
    with faults:
        faults.pause(["n2"])
        assert cluster.condition("n2") is Condition.PAUSED
        assert lab.inspect(2)["State"]["Paused"]
        assert not clients.probe("n1", "n2", 300).answered
        assert cluster.wait_exit("n2", 0.2) is None
    assert cluster.condition("n2") is Condition.RUNNING
    assert clients.info("n2").incarnation == before
    assert [event["mechanism"] for event in logged.of("fault_applied")] == ["docker"]
    assert is_sound(cluster, clients)


def test_no_event_is_lost_across_kills_and_starts(
    cluster: DockerCluster, clients: Clients, faults: Faults
) -> None:
    events: list[Event] = []
    first = clients.info("n4")
    with contextlib.closing(cluster.follow(events.extend)) as follower, faults:
        for _ in range(2):
            clients.set_gate("n4", [])
            faults.kill(["n4"])
            assert follower.drain("n4", LIMIT_S)
            faults.start(["n4"])
        faults.kill(["n4"])
        assert follower.drain("n4", LIMIT_S)
        seen = [
            (event["incarnation"], event["seq"])
            for event in events
            if event["node"] == "n4" and event["incarnation"] >= first.incarnation
        ]
    assert {incarnation for incarnation, _ in seen} == {first.incarnation + n for n in range(3)}
    assert (first.incarnation, first.seq) in seen
    for previous, other in itertools.pairwise(seen):
        assert other in {(previous[0], previous[1] + 1), (previous[0] + 1, 1)}


def test_a_cluster_serves_one_run_at_a_time(lab: Lab, cluster: DockerCluster) -> None:
    assert cluster.members[0] == "n1"
    with pytest.raises(LabError, match="another run uses the cluster paxos-test-5"):
        DockerCluster(LabPaths(lab.home), 5)
    assert len(lab.json("status")["links"]["ready"]) == 10


def test_status_detects_faults_of_every_kind(lab: Lab, faults: Faults) -> None:
    """``status`` inspects the cluster instead of reading a record of the faults."""
    with faults:
        faults.cut(Cut("cut", "one", (("n1", "n2", "n3", "n5"), ("n2", "n3", "n4", "n5"))))
        faults.pause(["n2"])
        faults.kill(["n3"])
        detected = lab.json("status")["faults"]
    assert {"fault": "unplugged", "cable": "n1-n4"} in detected
    assert {"fault": "paused", "node": "n2"} in detected
    assert {"fault": "down", "node": "n3", "exit_code": 137} in detected
    assert lab.json("status")["faults"] == []


def begin_waiting(lab: Lab) -> subprocess.Popen[str]:
    """Start an orchestrator that cuts a link, kills and pauses nodes, and then waits forever."""
    file = lab.home / "waits.yaml"
    file.write_text(WAITS, encoding="utf-8")
    words = ["scenario", str(file), "--world", "docker", "-v"]
    process = subprocess.Popen(
        [sys.executable, "-m", "orchestrator", *words],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        env={**os.environ, "PYTHONUNBUFFERED": "1"},
    )
    assert process.stdout is not None, "its output is piped"
    for row in process.stdout:
        if "now it waits" in row:
            return process
    _, complaint = process.communicate(timeout=LIMIT_S)
    pytest.fail(f"the lab ended early: {complaint}")


@pytest.mark.cold
def test_lock_ends_with_its_killed_holder_and_the_next_run_undoes_the_faults(lab: Lab) -> None:
    """The lock must not depend on the lock file, which Docker Desktop may not honour.

    SIGKILL prevents any clean-up. The next run, which names no world, detects the faults.
    """
    paths = LabPaths(lab.home)
    before = lab.addresses()
    process = begin_waiting(lab)
    try:
        (disk_folder(paths, lab.layout) / LAB_LOCK).unlink()
        holder = rf"another run uses .*`paxos-lab scenario`; process {process.pid} on .*{lab.home}"
        with pytest.raises(LabError, match=holder):
            DockerCluster(paths, 5)
        refusal = lab.run("clean", "--force", "--nodes", "5").stderr
        assert f"process {process.pid} " in " ".join(refusal.split())
    finally:
        process.kill()
        process.communicate(timeout=LIMIT_S)
    with contextlib.closing(DockerCluster(paths, 5)):
        assert lab.api.inspect_container("paxos-test-5_lock")["State"]["Running"]
    assert lab.api.containers(all=True, filters={"name": "paxos-test-5_lock"}) == []
    assert [spec.node_count for spec in running_containers()] == [5]
    said = lab.done("scenario", "basic")
    assert "World: docker (a cluster of 5 is up)" in said
    assert "n2 was paused and was resumed" in said
    assert "n3 was down and was started" in said
    assert "the link n1-n4 was reconnected" in said
    assert lab.addresses() == before


def test_one_of_several_simultaneous_runs_gets_the_lock(lab: Lab) -> None:
    """The runs also find a lock container whose creator was killed before it could start it."""
    lab.api.create_container(lab.layout.image, name="paxos-test-5_lock")
    with contextlib.ExitStack() as held:

        def gets_lock(number: int) -> bool:
            with contextlib.suppress(LabError):
                held.enter_context(locked(LabPaths(lab.home / str(number)), lab.layout))
                return True
            return False

        assert sorted(at_once(gets_lock, range(4))) == [False, False, False, True]


def test_lock_container_that_is_about_to_start_is_not_removed(
    lab: Lab, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Otherwise simultaneous runs could remove each other's, and none would get the lock."""
    name, wait = "paxos-test-5_lock", lab.api.wait
    lab.api.create_container(lab.layout.image, name=name, entrypoint=["cat"], stdin_open=True)

    def start_during_wait(container: str, **options: object) -> object:
        lab.api.start(container)
        return wait(container, **options)

    try:
        with monkeypatch.context() as patch:
            patch.setattr(lab.api, "wait", start_during_wait)
            with pytest.raises(LabError, match="another run uses"):
                need_unlocked(lab.api, lab.layout)
    finally:
        with contextlib.suppress(NotFound):
            lab.api.remove_container(name, force=True)


@pytest.mark.cold
def test_interrupt_undoes_every_fault(lab: Lab) -> None:
    before = lab.addresses()
    process = begin_waiting(lab)
    assert len(lab.addresses()["n5"]) == 2
    process.send_signal(signal.SIGINT)
    _, complaint = process.communicate(timeout=LIMIT_S)
    assert process.returncode == 130
    assert "every fault was undone" in complaint
    assert lab.addresses() == before
    status = lab.json("status")
    assert status["faults"] == []
    assert len(status["links"]["ready"]) == 10


@pytest.fixture(scope="module")
def session(lab: Lab) -> Iterator[Session]:
    """A session whose scenarios share one cluster and its disks."""
    with contextlib.closing(Session(LabPaths(lab.home), silent=True)) as new_session:
        yield new_session


@pytest.mark.parametrize("name", SAMPLE + OTHER_FAULTS if THOROUGH else SAMPLE)
def test_scenario_meets_its_expectations_on_containers(session: Session, name: str) -> None:
    scenario = read_scenario(FOLDER / f"{name}.yaml")
    result = session.run_and_print(plan_run(scenario, "docker", 5))
    unmet = [f"{finding.expectation}: {finding.evidence}" for finding in result.unmet]
    assert result.verdict.verdict == OK, result.verdict.as_text()
    assert not unmet, "\n".join([*unmet, str(result.folder)])
    # Message by message, it was the core that ran in the containers.
    conformance = result.verdict.as_json()["conformance"]
    assert conformance["verdict"] == "ok", result.verdict.as_text()
    assert_views_are_true(result.folder)
