"""One run of the Multi-Paxos benchmark."""

import contextlib
import math
import os
import shutil
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from orchestrator.benchmarks.etcd_cluster import NoEtcd
from orchestrator.benchmarks.multi import growth, servers, speed
from orchestrator.benchmarks.multi.growth import Growth
from orchestrator.benchmarks.multi.speed import Speed
from orchestrator.benchmarks.suite import Progress
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.signals import interruptible_once, undisturbed

CLUSTER: Final = "cluster"
NODES: Final = "nodes"
ETCD: Final = "etcd"
NO_PAXOS: Final = "no_paxos"
SUSTAINED_BURSTS: Final = 30
"""The length of the sustained load, in bursts. By default a live cluster fills several parts."""


@dataclass(frozen=True, slots=True)
class StoreBenchmarkPlan:
    """The settings of a benchmark run.

    Attributes:
        call_count: the sequential calls of each kind, in all turns together.
        write_counts: the total numbers of writes after which growth is reported. If this is empty,
            growth is not measured.
    """

    call_count: int
    burst_s: float
    write_counts: Sequence[int]


@dataclass(slots=True)
class StoreFigures:
    """All figures of one run. The dictionaries of speeds have a key for each system.

    Attributes:
        load_before, load_after: the machine's one-minute load average.
        times_etcd: each figure divided by etcd's figure in the same turn, as a median over turns.
        sustained: the figures of one long burst of ``sustained_s`` seconds.
        left_out: maps each measurement that was skipped to the reason.
    """

    core_count: int | None
    load_before: float
    load_after: float = 0.0
    medians: dict[str, Speed] = field(default_factory=dict)
    times_etcd: dict[str, Speed] = field(default_factory=dict)
    turns: dict[str, list[Speed]] = field(default_factory=dict)
    sustained_s: float = 0.0
    sustained: dict[str, Speed] = field(default_factory=dict)
    growth: list[Growth] = field(default_factory=list)
    left_out: dict[str, str] = field(default_factory=dict)


def measure(paths: LabPaths, plan: StoreBenchmarkPlan, progress: Progress) -> StoreFigures:
    """Run the benchmark in a temporary directory in ``state/``. Clean up even after Ctrl-C."""
    figures = StoreFigures(os.cpu_count(), round(os.getloadavg()[0], 2))
    with undisturbed(), contextlib.ExitStack() as stack:
        paths.state.mkdir(parents=True, exist_ok=True)
        folder = Path(tempfile.mkdtemp(prefix="bench-", dir=paths.state))
        stack.callback(shutil.rmtree, folder)
        stack.enter_context(interruptible_once())
        _measure_speed(folder, plan, progress, figures)
        if plan.write_counts:
            with servers.nodes(folder) as nodes, progress("growth", plan.write_counts[-1]) as done:
                figures.growth = growth.measure(nodes, plan.write_counts, done)
    figures.load_after = round(os.getloadavg()[0], 2)
    return figures


def _measure_speed(
    folder: Path, plan: StoreBenchmarkPlan, progress: Progress, figures: StoreFigures
) -> None:
    turn_count = min(speed.TURN_COUNT, plan.call_count)
    call_count = math.ceil(plan.call_count / turn_count)
    with contextlib.ExitStack() as stack:
        nodes = stack.enter_context(servers.nodes(folder))
        recorded = stack.enter_context(contextlib.ExitStack())
        cluster = recorded.enter_context(servers.recorded_nodes(folder / "turns"))
        systems = {CLUSTER: cluster, NODES: nodes.system}
        try:
            systems[ETCD] = stack.enter_context(servers.etcd_members(folder))
        except NoEtcd as why:
            figures.left_out[ETCD] = str(why)
        systems[NO_PAXOS] = stack.enter_context(servers.without_paxos())
        with progress("speed", turn_count) as done:
            for _ in range(turn_count):
                for name, system in systems.items():
                    measured = speed.turn(system, call_count, plan.burst_s)
                    figures.turns.setdefault(name, []).append(measured)
                nodes.drop_events()
                done(1)
        recorded.close()
        if plan.burst_s:
            # Use a new live cluster, so that the parts that it closes hold only this load's events.
            systems[CLUSTER] = stack.enter_context(servers.recorded_nodes(folder / "sustained"))
            figures.sustained_s = plan.burst_s * SUSTAINED_BURSTS
            with progress("sustained load", len(systems)) as done:
                for name, system in systems.items():
                    figures.sustained[name] = speed.sustained(system, figures.sustained_s)
                    done(1)
    for name, turns in figures.turns.items():
        figures.medians[name] = speed.medians(turns)
        if ETCD in systems and name != ETCD:
            figures.times_etcd[name] = speed.ratios(turns, figures.turns[ETCD])
