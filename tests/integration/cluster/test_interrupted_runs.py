"""Ctrl-C at any moment of a scenario undoes the faults and keeps the log.

Each case interrupts one step, at its start or at one of its calls to a node.
"""

import contextlib
import os
import signal
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from orchestrator.backends.base import Condition
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.recording import Recording
from orchestrator.harness.runner import Runner
from orchestrator.results.writer import Result, collect
from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.signals import braked
from paxos.runner.step_executor import StepExecutor
from paxos.scenario import Step


@contextlib.contextmanager
def opened(home: Path, spec: ClusterSpec) -> Iterator[tuple[LocalCluster, Clients]]:
    """Five real nodes, and channels to them."""
    cluster = LocalCluster(LabPaths(home), spec)
    with contextlib.closing(cluster):
        cluster.open()
        with contextlib.closing(Clients(cluster)) as clients:
            repair_cluster(cluster, clients)
            yield cluster, clients


def play(cluster: LocalCluster, clients: Clients, home: Path, name: str) -> tuple[bool, Result]:
    """Run and save a scenario, and return whether it was interrupted."""
    with braked() as brake:
        played = Runner(cluster, clients).record_run(
            read_scenario(FOLDER / f"{name}.yaml"), name, brake=brake
        )
        return played.is_interrupted, collect(LabPaths(home), cluster, played)


def interrupt(monkeypatch: pytest.MonkeyPatch, at: int, question: int) -> None:
    """Press Ctrl-C in a step, before its nth call to a node. 0 means at once."""
    left: list[int] = []
    perform, ask = StepExecutor.tick_and_run, Clients.call_control

    def press() -> None:
        left.clear()
        os.kill(os.getpid(), signal.SIGINT)

    def performed(self: StepExecutor, number: int, step: Step) -> None:
        if number == at:
            left[:] = [question]
            if not question:
                press()
        perform(self, number, step)

    def asked(self: Clients, *given: Any, **settings: Any) -> Any:
        if left:
            left[0] -= 1
            if not left[0]:
                press()
        return ask(self, *given, **settings)

    monkeypatch.setattr(StepExecutor, "tick_and_run", performed)
    monkeypatch.setattr(Clients, "call_control", asked)


@pytest.mark.parametrize(
    ("name", "at", "question"),
    [
        ("crash-after-promise", 3, 0),
        # A killed node starts again just then.
        ("crash-after-promise", 8, 3),
        # A failpoint is armed that may strike while everything is undone.
        ("power-loss", 7, 0),
        # A node is down, and the next step would have been a disk fault.
        ("disk-faults", 7, 0),
    ],
)
def test_interrupted_run_keeps_its_log_and_leaves_no_fault(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str, at: int, question: int
) -> None:
    scenario = read_scenario(FOLDER / f"{name}.yaml")
    spec = plan_run(scenario, "local", 5).spec
    # Then the lab brings nodes back itself.
    monkeypatch.setattr(LocalCluster, "outlives_run", not spec.reserved_for)
    with opened(tmp_path, spec) as (cluster, clients):
        with monkeypatch.context() as patched:
            interrupt(patched, at, question)
            is_interrupted, result = play(cluster, clients, tmp_path, name)
        assert is_interrupted
        assert result.verdict.verdict == "ok", result.verdict.as_text()
        assert not result.verdict.departed
        if spec.reserved_for:
            return
        for node in cluster.members:
            assert cluster.condition(node) is Condition.RUNNING
            info = clients.info(node)
            assert not info.gate
            assert not info.failpoints
        _, following = play(cluster, clients, tmp_path, "basic")
        assert following.exit_code == 0


def test_interrupt_after_the_last_step_keeps_the_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    end = Recording.end

    def ended(self: Recording, *given: Any, **named: Any) -> None:
        os.kill(os.getpid(), signal.SIGINT)
        end(self, *given, **named)

    monkeypatch.setattr(Recording, "end", ended)
    with opened(tmp_path, ClusterSpec("local", 5)) as (cluster, clients):
        is_interrupted, result = play(cluster, clients, tmp_path, "basic")
    assert is_interrupted
    assert result.exit_code == 0
