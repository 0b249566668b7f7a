"""The local backend confirms and undoes faults on real processes, and leaves none behind."""

import contextlib
import json
import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final
from unittest.mock import Mock

import psutil
import pytest

from orchestrator.__main__ import main
from orchestrator.backends.base import Condition
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.log_files import FileFollower
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.harness.log_watcher import Watch
from orchestrator.harness.message_filters import GateTable
from orchestrator.harness.network_faults import NetworkFaults
from orchestrator.harness.real_backend import RealBackend
from orchestrator.harness.runner import Runner
from orchestrator.results.journal import Journal
from orchestrator.results.writer import collect
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from paxos.checker import check_path
from paxos.events import Event, problems
from paxos.runner.faults import Faults
from paxos.runner.undo_log import UndoLog
from paxos.scenario.model import Cut, Failpoint, GateRule, Release

LIMIT_S: Final = 120.0
# For a probe that must be answered: a busy machine may take long.
PROBE_MS: Final = 4_000

WAITS: Final = """\
version: 1
title: A scenario that waits for what never comes
predict: when does it end?
nodes: 3
steps:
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


LEAVES_ONE_DOWN: Final = """\
version: 1
title: A node is killed and stays down
predict: what can be said of it?
nodes: 3
instances: [fruit]
steps:
  - propose: {name: apple, at: n1, value: apple}
  - learned: {by: all, value: apple}
  - kill: n3
expectations: []
must_happen:
  - fact: it was killed
    lines: {event: node_exited, of: n3, exit_code: 137}
notice: nothing.
"""


class Boom(Exception):
    """An unexpected error in the middle of a step."""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalCluster]:
    """Three real nodes."""
    local = LocalCluster(
        LabPaths(tmp_path_factory.mktemp("a home with blanks")), ClusterSpec("local", 3)
    )
    with contextlib.closing(local):
        local.open()
        yield local


@pytest.fixture(scope="module")
def clients(cluster: LocalCluster) -> Iterator[Clients]:
    node_clients = Clients(cluster)
    with contextlib.closing(node_clients):
        repair_cluster(cluster, node_clients)
        yield node_clients


class LoggedEvents:
    def __init__(self) -> None:
        self.events: list[Event] = []

    def __call__(self, events: list[Event]) -> None:
        self.events.extend(events)

    def of(self, event_type: str) -> list[Event]:
        return [event for event in self.events if event["event"] == event_type]


@pytest.fixture
def logged() -> LoggedEvents:
    return LoggedEvents()


@pytest.fixture
def faults(cluster: LocalCluster, clients: Clients, logged: LoggedEvents) -> Faults:
    repair_cluster(cluster, clients)
    world = RealBackend(cluster, clients, Watch({"fruit": 1}), Journal(logged))
    # These tests have no run, so there are no settings to give to a restarted node.
    world.give_settings = lambda _node: None
    return Faults(world)


def inject_and_raise(faults: Faults) -> None:
    """Inject a fault of every kind, and then raise an unexpected error."""
    faults.rule(GateRule("hold", "late", sources=("n1",), kinds=("accept",)))
    faults.rule(GateRule("delay", "slow", delay_ms=5, delay_most_ms=9))
    faults.cut(Cut("partition", "split", (("n1",), ("n2", "n3"))))
    faults.failpoint(Failpoint("n1", "after_sync", "prepare", "fruit"))
    faults.kill(["n3"])
    faults.pause(["n2"])
    raise Boom


def is_sound(cluster: LocalCluster, clients: Clients) -> bool:
    """Return whether every node runs, every link is up, and no fault is active."""
    for node in cluster.members:
        if cluster.condition(node) is not Condition.RUNNING:
            return False
        info = clients.info(node)
        if len(info.links_up) != 2 or info.gate or info.failpoints:
            return False
    return True


def test_kill_logs_the_exit_code_and_ends_with_the_next_incarnation(
    cluster: LocalCluster, clients: Clients, faults: Faults, logged: LoggedEvents
) -> None:
    before = clients.info("n3").incarnation
    with faults:
        faults.kill(["n3"])
        assert cluster.condition("n3") is Condition.EXITED
        faults.start(["n3"])
    (exited,) = logged.of("node_exited")
    assert (exited["of"], exited["exit_code"], exited["reason"]) == ("n3", 137, "SIGKILL")
    (applied,) = logged.of("fault_applied")
    assert applied["mechanism"] == "signal"
    assert applied["evidence"] == "exit code 137 (SIGKILL)"
    assert applied["elapsed_ms"] >= 0
    (undone,) = logged.of("fault_undone")
    assert f"incarnation {before + 1}" in undone["evidence"]
    assert is_sound(cluster, clients)


def test_stop_lets_a_node_exit_gracefully(
    cluster: LocalCluster, clients: Clients, faults: Faults, logged: LoggedEvents
) -> None:
    with faults:
        faults.stop(["n2"])
        faults.start(["n2"])
    assert [event["exit_code"] for event in logged.of("node_exited")] == [0]
    assert [event["fault"] for event in logged.of("fault_undone")] == ["stop"]
    assert is_sound(cluster, clients)


def test_every_fault_is_undone_when_a_step_raises(
    cluster: LocalCluster,
    clients: Clients,
    faults: Faults,
    logged: LoggedEvents,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    # As on containers, which run on when the lab ends.
    monkeypatch.setattr(cluster, "outlives_run", True)
    with pytest.raises(Boom), faults:
        inject_and_raise(faults)
    assert is_sound(cluster, clients)
    applied = [event["fault"] for event in logged.of("fault_applied")]
    undone = [event["fault"] for event in logged.of("fault_undone")]
    assert applied == ["hold", "delay", "partition", "kill", "pause"]
    # The last one first.
    assert undone == ["pause", "kill", "partition", "delay", "hold"]
    assert [problems(event) for event in logged.events] == [[] for _ in logged.events]


def test_failed_undo_does_not_hide_the_error_of_its_fault(
    faults: Faults, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Benchmarks and library users inject faults without a scenario runner."""
    first = LabError("cut failed")
    monkeypatch.setattr(NetworkFaults, "cut", Mock(side_effect=first))
    monkeypatch.setattr(NetworkFaults, "remove_cut", Mock(side_effect=LabError("heal failed")))
    with pytest.raises(LabError, match=r"^cut failed; not .*heal failed") as raised, faults:
        faults.cut(Cut("cut", "cut", (("n1",), ("n2",))))
    assert raised.value.__cause__ is first


def test_failed_undo_does_not_stop_the_others() -> None:
    undone: list[str] = []

    def fails() -> None:
        raise KeyError("\ud800")

    def is_silent() -> None:
        raise LabError("no answer")

    undo_log = UndoLog((LabError,))
    undo_log.enter("first", lambda: undone.append("first"))
    undo_log.enter("second", fails)
    undo_log.enter("third", is_silent)
    undo_log.enter("fourth", lambda: undone.append("fourth"))
    with pytest.raises(LabError, match=r"third \(no answer\); second \(KeyError"):
        undo_log.undo_all()
    assert undone == ["fourth", "first"]


def test_invalid_filter_rule_never_becomes_active(
    cluster: LocalCluster, clients: Clients, faults: Faults
) -> None:
    with faults:
        faults.pause(["n3"])
        with pytest.raises(ValueError, match=r"(?i)surrogate|utf-8"):
            faults.rule(GateRule("hold", "\ud800"))
    assert is_sound(cluster, clients)


def test_fault_names_do_not_collide(
    cluster: LocalCluster, clients: Clients, faults: Faults
) -> None:
    """A user may choose any name, even the one under which a pause is recorded."""
    with faults:
        faults.pause(["n3"])
        faults.rule(GateRule("drop", "the pause of n3", percent=1))
        faults.heal(["the pause of n3"])
    assert is_sound(cluster, clients)


def test_interrupted_heal_is_repeated_at_the_end(
    cluster: LocalCluster,
    clients: Clients,
    faults: Faults,
    logged: LoggedEvents,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def interrupted(_nodes: object) -> None:
        raise KeyboardInterrupt

    with faults:
        faults.cut(Cut("partition", "split", (("n1",), ("n2", "n3"))))
        faults.rule(GateRule("hold", "late", kinds=("accept",)))
        with monkeypatch.context() as patch:
            patch.setattr(GateTable, "set_at", lambda _self, nodes: interrupted(nodes))
            for name in ("split", "late"):
                with pytest.raises(KeyboardInterrupt):
                    faults.heal([name])
        assert not is_sound(cluster, clients)
    assert is_sound(cluster, clients)
    assert [event["fault"] for event in logged.of("fault_undone")] == ["hold", "partition"]


@pytest.mark.parametrize(("drained", "verdict"), [(True, "ok"), (False, "unknown")])
def test_stopped_node_is_checked_only_if_all_its_events_arrived(
    cluster: LocalCluster,
    clients: Clients,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    *,
    drained: bool,
    verdict: str,
) -> None:
    """A node's disk shows how its last batch ended, but not the events that were never read."""
    repair_cluster(cluster, clients)
    file = tmp_path / "leaves-one-down.yaml"
    file.write_text(LEAVES_ONE_DOWN, encoding="utf-8")
    if not drained:
        monkeypatch.setattr(FileFollower, "drain", lambda *_: False)
    played = Runner(cluster, clients).record_run(read_scenario(file), "run")
    assert collect(LabPaths(tmp_path), cluster, played).verdict.verdict == verdict


def test_each_fault_is_logged_once_at_its_start_and_once_at_its_end(
    faults: Faults, logged: LoggedEvents
) -> None:
    """Both events have the same name, targets and detail, so a reader can pair them."""
    with faults:
        faults.rule(GateRule("hold", "one", sources=("n1",), kinds=("accept",)))
        faults.rule(GateRule("hold", "two", sources=("n1",), kinds=("learn",)))
        faults.cut(Cut.isolation("isolate", "n2", ("n1", "n2", "n3")))
        faults.pause(["n1", "n3"])

    def named(event: str) -> list[tuple[Any, ...]]:
        return [(f["fault"], f["targets"], f["detail"]) for f in logged.of(event)]

    assert len(named("fault_applied")) == 5
    assert sorted(named("fault_applied"), key=str) == sorted(named("fault_undone"), key=str)


def test_cut_is_logged_only_after_its_probes_fail(
    clients: Clients, faults: Faults, logged: LoggedEvents
) -> None:
    with faults:
        faults.cut(Cut("partition", "partition", (("n1", "n2"), ("n3",))))
        assert not clients.probe("n1", "n3", 200).answered
        assert not clients.probe("n3", "n2", 200).answered
        assert clients.probe("n1", "n2", PROBE_MS).answered
        faults.heal(["partition"])
        assert clients.probe("n1", "n3", PROBE_MS).answered
    (applied,) = logged.of("fault_applied")
    assert applied["mechanism"] == "gate"
    assert applied["detail"]["pairs"] == [["n1", "n3"], ["n2", "n3"]]
    assert "all 4 probes over it failed" in applied["evidence"]
    (undone,) = logged.of("fault_undone")
    assert "all 4 probes over it answered" in undone["evidence"]


def test_a_one_way_cut_leaves_the_other_way_open(clients: Clients, faults: Faults) -> None:
    """The message filter can do this, unlike a real link: n1's requests are lost, n2's arrive."""
    with faults:
        faults.rule(GateRule("cut", "deaf", sources=("n1",), to=("n2",)))
        probe = clients.probe("n1", "n2", 200)
        assert not probe.answered
        assert "gate" in probe.status


def test_releasing_more_than_is_held_is_refused(faults: Faults) -> None:
    with faults:
        faults.rule(GateRule("hold", "late", kinds=("accept",)))
        with pytest.raises(LabError, match="cannot release 1 messages: 1"):
            faults.release(Release("late", first=1))


def test_pause_is_logged_when_the_kernel_confirms_it(
    cluster: LocalCluster, clients: Clients, faults: Faults, logged: LoggedEvents
) -> None:
    before = clients.info("n2").incarnation
    with faults:
        faults.pause(["n2"])
        assert cluster.condition("n2") is Condition.PAUSED
        assert "state T" in logged.of("fault_applied")[0]["evidence"]
    assert cluster.condition("n2") is Condition.RUNNING
    assert clients.info("n2").incarnation == before


def test_node_that_fails_to_start_is_reported_with_its_error(tmp_path: Path) -> None:
    local = LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 3))
    with contextlib.closing(local):
        local.open()
    segment = next((tmp_path / "state" / "local" / "3" / "n2").glob("*segment*"), None)
    assert segment is not None, "a formatted directory has a segment"
    data = bytearray(segment.read_bytes())
    data[5] ^= 1
    segment.write_bytes(data)
    again = LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 3))
    with contextlib.closing(again):
        again.open()
        assert (
            f"n2 is unavailable: its disk is damaged ({segment.name}"
            in again.membership.why_not_voting("n2")
        )


def test_lost_disk_is_rejected_and_never_reformatted(tmp_path: Path) -> None:
    """An acceptor that forgot what it promised must not come back empty."""
    first = LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 3))
    with contextlib.closing(first):
        first.open()
    folder = tmp_path / "state" / "local" / "3" / "n3"
    folder.rename(tmp_path / "taken away")
    second = LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 3))
    with contextlib.closing(second):
        second.open()
        assert second.membership.present == ("n1", "n2")
    assert not folder.exists()


def test_unwritable_directory_is_an_environment_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Exit code 1 means a violation, so environment errors exit with 2."""
    file = tmp_path / "file"
    file.touch()
    monkeypatch.setenv(HOME_VARIABLE, str(file))
    with pytest.raises(SystemExit) as ended:
        main(["scenario", "basic", "--world", "local"])
    assert ended.value.code == 2
    complaint = capsys.readouterr().err
    assert complaint.startswith(f"error: {file}")
    assert complaint.count("\n") == 1


def test_two_runs_cannot_share_the_disks_of_one_cluster(cluster: LocalCluster) -> None:
    home = cluster._folder.parents[2]
    other = LocalCluster(LabPaths(home), ClusterSpec("local", 3))
    with contextlib.closing(other), pytest.raises(LabError, match="another run uses"):
        other.open()


def begin_waiting(home: Path) -> subprocess.Popen[str]:
    """Start an orchestrator that pauses n2 and then waits forever."""
    file = home / "waits.yaml"
    file.write_text(WAITS, encoding="utf-8")
    lab = subprocess.Popen(
        [sys.executable, "-m", "orchestrator", "scenario", str(file), "--world", "local", "-v"],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        env={**os.environ, "PAXOS_LAB_HOME": str(home)},
    )
    assert lab.stdout is not None, "its output is piped"
    for row in lab.stdout:
        if "now it waits" in row:
            return lab
    _, complaint = lab.communicate(timeout=LIMIT_S)
    pytest.fail(f"the lab ended early: {complaint}")


def nodes_of(lab: int) -> list[int]:
    """Return an orchestrator's node processes, which are the children of its fork server."""
    return [node for server in _children(lab) for node in _children(server)]


def _children(process: int) -> list[int]:
    children = Path(f"/proc/{process}/task/{process}/children")
    return [int(child) for child in children.read_text().split()] if children.exists() else []


def all_end(processes: list[int], limit_s: float) -> bool:
    """Whether these processes end in time; they need not be our children."""
    running = [process for process in psutil.process_iter() if process.pid in processes]
    _, survivors = psutil.wait_procs(running, limit_s)
    return not survivors


needs_linux = pytest.mark.skipif(
    not sys.platform.startswith("linux"), reason="looks at processes through /proc"
)


@needs_linux
@pytest.mark.cold
def test_killing_the_orchestrator_leaves_no_node_even_if_paused(tmp_path: Path) -> None:
    lab = begin_waiting(tmp_path)
    nodes = nodes_of(lab.pid)
    assert len(nodes) == 3
    lab.kill()
    assert all_end(nodes, LIMIT_S)
    lab.communicate(timeout=LIMIT_S)
    assert nodes_of(lab.pid) == []


@needs_linux
@pytest.mark.parametrize(
    "number",
    [signal.SIGINT, signal.SIGTERM, signal.SIGHUP],
)
@pytest.mark.cold
def test_an_interrupt_undoes_the_faults_and_ends_the_nodes(
    tmp_path: Path, number: signal.Signals
) -> None:
    lab = begin_waiting(tmp_path)
    nodes = nodes_of(lab.pid)
    lab.send_signal(number)
    out, complaint = lab.communicate(timeout=LIMIT_S)
    assert lab.returncode == 130
    assert re.search(r"n2 resumed: SIGCONT", out)
    assert "every fault was undone" in complaint
    assert all_end(nodes, LIMIT_S)
    # What had happened is a run like any other, and says why it is short.
    (folder,) = (path for path in (tmp_path / "logs").iterdir() if not path.is_symlink())
    events = [json.loads(row) for row in (folder / "events.jsonl").read_text("utf-8").splitlines()]
    (finished,) = (event for event in events if event["event"] == "run_finished")
    assert (finished["completed"], finished["reason"]) == (False, "it was interrupted")
    alone = tmp_path / "alone.jsonl"
    alone.write_bytes((folder / "events.jsonl").read_bytes())
    # Nothing was asked for, and no line is missing.
    (uncertainty,) = check_path(folder).unknown
    assert check_path(alone).unknown == (uncertainty,)
    assert uncertainty.reason.startswith("the log has no event of any instance")
    assert folder.name in "".join(out[out.index("The run so far is saved in") :].split())


def test_orchestrator_events_are_numbered_without_gaps(
    faults: Faults, logged: LoggedEvents
) -> None:
    """The checker requires this, as it does of a node's log."""
    with faults:
        faults.rule(GateRule("hold", "late", kinds=("accept",)))
    sequence: list[Any] = [event["seq"] for event in logged.events]
    assert sequence == list(range(1, len(sequence) + 1))
