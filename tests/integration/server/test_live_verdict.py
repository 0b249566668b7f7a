"""The verdict on a live Multi-Paxos run of real processes with external clients."""

import contextlib
import json
import os
import signal

import pytest

from orchestrator.admin.live_client import run_owners
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.harness.multi.initial_state import initial_state
from orchestrator.live.recording import recorder
from orchestrator.utils.paths import LabPaths
from paxos.check import check_and_replay_path
from tests.support.multi.etcdctl import etcdctl, needs_etcdctl
from tests.support.multi.stale_read import (
    PART_SIZE,
    UNSAFE,
    VARIANT,
    assert_stale_reads_are_caught,
    headline,
    live_verdict,
    port_of,
    recording,
)
from tests.support.multi.writers import writing
from tests.support.shifted_clock import nodes_shifted
from tests.support.terminal import UP, terminal
from tests.support.thorough import if_thorough

__all__ = ["terminal"]

pytestmark = [pytest.mark.timeout(600), needs_etcdctl]


CORRECT = ClusterSpec("local", 3, protocol="multi")


def opened(paths, spec=CORRECT):
    cluster = LocalCluster(paths, spec)
    cluster.open()
    return cluster


def verdicts_in(home):
    """Return the stored verdicts, oldest first."""
    paths = sorted(home.glob("logs/2*/verdict.json"), key=lambda path: path.stat().st_mtime_ns)
    return [json.loads(path.read_bytes()) for path in paths]


@pytest.mark.parametrize(
    "keeps_disks",
    [pytest.param(False, id="new disks"), pytest.param(True, id="kept")],
)
def test_stale_read_is_caught_in_the_first_and_a_later_part(tmp_path, monkeypatch, keeps_disks):
    monkeypatch.setenv(PART_SIZE, "400")
    paths = LabPaths(tmp_path)
    assert_stale_reads_are_caught(paths, opened(paths, UNSAFE), keeps_disks=keeps_disks)


@pytest.mark.parametrize("is_stale", [True, False])
def test_exported_scenario_runs_the_same_variant(terminal, is_stale):
    """A run without a violation must not make its replay expect one."""
    terminal.done(f"{UP} --protocol multi --variant {VARIANT}")
    terminal.done("put fruit apple --at n1")
    if is_stale:
        for words in ("isolate n1", "put fruit pear --at n2", "get fruit --at n1"):
            terminal.done(words)
    assert terminal.done("down", is_stale).startswith(headline("fruit") if is_stale else "The run")
    path = (terminal.home / "logs/latest/scenario.yaml").resolve()
    said = terminal.done(f"scenario '{path}' --world sim --seed 1", is_stale)
    assert f"the broken variant {VARIANT}" in said
    assert (headline("fruit") in said, "Caught: L3" in said) == (is_stale, is_stale)


def test_correct_nodes_pass_in_full_although_the_daemon_lags(terminal, monkeypatch):
    monkeypatch.setenv(PART_SIZE, "500")
    terminal.done(f"{UP} --protocol multi")
    (daemon,) = run_owners(LabPaths(terminal.home))
    with writing([terminal.port_base + n for n in (1, 2, 3)]) as writers:
        while not list(terminal.home.glob("logs/*-part-4")):
            os.kill(daemon.process, signal.SIGSTOP)
            try:
                writers.await_more(30)
            finally:
                os.kill(daemon.process, signal.SIGCONT)
            writers.await_more(10)
    terminal.done("down")
    verdicts = verdicts_in(terminal.home)
    assert len(verdicts) >= 4
    assert [(v["verdict"], v["not_checked"]) for v in verdicts] == [("ok", [])] * len(verdicts)
    assert sum(verdict["operation_count"] for verdict in verdicts) == len(writers.acknowledged)


@pytest.mark.parametrize("checkpoint_slot_count", [1000, 4], ids=["log only", "checkpoint"])
def test_run_on_kept_disks_omits_only_the_earlier_slots(
    tmp_path, monkeypatch, checkpoint_slot_count
):
    monkeypatch.setenv(PART_SIZE, "400")
    paths, setting = LabPaths(tmp_path), {"checkpoint_slot_count": checkpoint_slot_count}
    with recording(paths, cluster := opened(paths)) as run:
        run.command({"configure": setting})
        for number in range(6):
            etcdctl(port_of(cluster, "n1"), "put", "k", str(number))
    with recording(paths, cluster := opened(paths)) as run:
        run.command({"configure": setting})
        first = run.live.run
        assert etcdctl(port_of(cluster, "n2"), "get", "k") == ["k", "5"]
        assert live_verdict(run, lambda live: live["operation_count"])["verdict"] == "ok"
        while run.live.run == first:
            etcdctl(port_of(cluster, "n3"), "put", "k", "x")
            run.look()
        assert etcdctl(port_of(cluster, "n1"), "get", "k") == ["k", "x"]
        assert live_verdict(run, lambda live: live["operation_count"])["not_checked"] == []
        parts = run.end()["parts"]
    assert [(part["verdict"], part["linearizable"]) for part in parts] == [("ok", "ok")] * 2
    for omission in parts[0]["not_checked"]:
        count, _, rest = omission["reason"].removeprefix("the earlier events of ").partition(" ")
        assert (int(count) <= 6, rest.endswith("began before this log")) == (True, True)
    assert parts[1]["not_checked"] == []


def test_nodes_that_write_while_their_disks_are_read_cause_no_violation(tmp_path):
    paths, memories = LabPaths(tmp_path), []
    with (
        contextlib.closing(opened(paths)) as cluster,
        contextlib.closing(Clients(cluster)) as clients,
    ):
        repair_cluster(cluster, clients)
        with (
            writing([port_of(cluster, node) for node in cluster.members]) as writers,
            recording(paths, cluster) as run,
        ):
            run.command({"configure": {"checkpoint_slot_count": 5}})
            for _ in range(30):
                writers.await_more(1)
                memories += initial_state(cluster, clients, cluster.members).memories.values()
            assert run.end()["verdict"] == "ok"
    assert {memory.difference for memory in memories} - {None} == {""}
    assert all(memory.slot >= memory.checkpoint_slot for memory in memories)


@pytest.mark.parametrize("step_s", [-3600, *if_thorough(3600)])
def test_stepped_wall_clock_causes_no_violation(tmp_path, step_s):
    """Each node's clock steps at another point of the history, because the leader logs more."""
    paths, nodes = LabPaths(tmp_path), ["n1", "n2", "n3"] * 3
    with nodes_shifted(0, step_s, after=60), recording(paths, cluster := opened(paths)) as run:
        for number, node in enumerate(nodes):
            etcdctl(port_of(cluster, node), "put", "k", str(number))
            assert etcdctl(port_of(cluster, nodes[number - 1]), "get", "k") == ["k", str(number)]
        (part,) = run.end()["parts"]
    assert (part["linearizable"], part["operations"], part["not_checked"]) == ("ok", 18, [])
    assert part["verdict"] == "ok"
    rows = (paths.logs / part["run"] / "n1.jsonl").read_bytes().splitlines()
    assert (json.loads(rows[-1])["at_ns"] - json.loads(rows[0])["at_ns"]) / step_s > 0.9e9


def test_part_is_bounded_in_bytes(tmp_path, monkeypatch):
    limit_bytes, paths = 60_000, LabPaths(tmp_path)
    monkeypatch.setattr(recorder, "MULTI_PART_BYTES", limit_bytes)
    with recording(paths, cluster := opened(paths)) as run:
        while not run.live.run.endswith("-part-3"):
            etcdctl(port_of(cluster, "n1"), "put", "k", "v")
            run.look()
        folders = [paths.logs / part["run"] for part in run.end()["parts"]]
    for folder in folders:
        assert (folder / "events.jsonl").stat().st_size < 1.5 * limit_bytes
        assert check_and_replay_path(folder).verdict == "ok"


def test_run_with_only_a_refused_command_has_nothing_to_check(terminal):
    terminal.done(UP)
    terminal.done("kill n9", 2)
    said = terminal.done("down")
    assert "there was nothing to check" in said
    assert ("could not" in said, "For details" in said) == (False, False)
