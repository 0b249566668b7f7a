"""One run of the benchmark, which compares clusters of several sizes with etcd."""

import contextlib
import os
import shutil
import tempfile
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median

from orchestrator.backends.base import Cluster
from orchestrator.backends.docker.containers import containers_protocol
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.benchmarks import latency, throughput
from orchestrator.benchmarks.etcd import etcd
from orchestrator.benchmarks.etcd_cluster import NoEtcd
from orchestrator.benchmarks.load import Load
from orchestrator.benchmarks.proposals import proposals
from orchestrator.benchmarks.throughput import Contender, Rate
from orchestrator.harness.instances import first_free
from orchestrator.utils.option_hints import local_processes
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.protocol_errors import need_single
from orchestrator.utils.signals import interruptible_once, undisturbed
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

Progress = Callable[[str, int], contextlib.AbstractContextManager[Callable[[int], None]]]
"""A progress display. It takes a label and a step count, and yields a callback to count steps."""


@dataclass(frozen=True, slots=True)
class BenchmarkPlan:
    """The settings of a benchmark run. Faults are measured ``rounds`` times on ``fault_size`` nodes."""

    world: WorldName
    sizes: Sequence[int]
    decision_count: int
    burst_s: float
    fault_size: int
    rounds: int


@dataclass(frozen=True, slots=True)
class PeerFigures:
    """The latency and throughput of etcd puts."""

    p50_us: int
    p99_us: int
    rates: list[Rate]


@dataclass(frozen=True, slots=True)
class SizeFigures:
    """The figures of one cluster and of etcd, which were measured in alternating turns."""

    decisions: latency.DecisionTimes
    rates: list[Rate]
    etcd: PeerFigures | None


@dataclass(slots=True)
class Figures:
    """All figures of one benchmark run.

    Attributes:
        load_before, load_after: the machine's one-minute load average.
        left_out: maps each measurement that was skipped to the reason.
    """

    core_count: int | None
    load_before: float
    load_after: float = 0.0
    sizes: list[SizeFigures] = field(default_factory=list)
    faults: list[dict[str, object]] = field(default_factory=list)
    left_out: dict[str, str] = field(default_factory=dict)


def measure(paths: LabPaths, plan: BenchmarkPlan, progress: Progress) -> Figures:
    """Run the benchmark in a temporary directory in ``state/``. Clean up even after Ctrl-C."""
    figures = Figures(os.cpu_count(), round(os.getloadavg()[0], 2))
    if plan.world == WorldName.DOCKER and plan.burst_s:
        figures.left_out["decisions a second"] = "they would fill the containers' volumes"
    with undisturbed(), contextlib.ExitStack() as stack:
        paths.state.mkdir(parents=True, exist_ok=True)
        # The disks are new, because thousands of instances would slow every later start. They are
        # not in /tmp, which may be in memory, where a sync costs nothing.
        folder = Path(tempfile.mkdtemp(prefix="bench-", dir=paths.state))
        stack.callback(shutil.rmtree, folder)
        stack.enter_context(interruptible_once())
        etcd_contender = None
        try:
            etcd_contender = stack.enter_context(etcd(folder, latency.VALUE))
        except NoEtcd as why:
            figures.left_out["etcd"] = str(why)
        for size in plan.sizes:
            with _opened(paths, folder, plan.world, size) as nodes:
                figures.sizes.append(_size_figures(nodes, etcd_contender, folder, plan, progress))
        if plan.rounds:
            # Use new local nodes, because a restart would read everything that the bursts wrote.
            with (
                _opened(paths, folder, plan.world, plan.fault_size) as nodes,
                progress("faults", plan.rounds) as advance,
            ):
                latency.await_healthy(*nodes)
                figures.faults = latency.fault_times(*nodes, plan.rounds, advance)
    figures.load_after = round(os.getloadavg()[0], 2)
    return figures


@contextlib.contextmanager
def _opened(
    paths: LabPaths, folder: Path, world: WorldName, size: int
) -> Iterator[tuple[Cluster, Clients]]:
    cluster: Cluster
    if world == WorldName.DOCKER:
        from orchestrator.backends.docker.cluster import DockerCluster  # noqa: PLC0415 - slow to load

        protocol = containers_protocol(size) or ProtocolName.SINGLE
        need_single("this benchmark", protocol, f"use {local_processes()}")
        cluster = DockerCluster(paths, size)
    else:
        cluster = LocalCluster(
            LabPaths(folder), ClusterSpec(WorldName.LOCAL, size), keeps_disks=False
        )
    clients = Clients(cluster)
    try:
        if isinstance(cluster, LocalCluster):
            cluster.open()
        yield cluster, clients
    finally:
        with undisturbed():
            clients.close()
            cluster.close()


def _size_figures(
    nodes: tuple[Cluster, Clients],
    etcd_contender: Contender | None,
    folder: Path,
    plan: BenchmarkPlan,
    progress: Progress,
) -> SizeFigures:
    cluster, clients = nodes
    name = f"{len(cluster.members)} nodes"
    puts_us: list[float] = []
    with progress(f"{name}, latency", plan.decision_count) as advance:

        def measure_etcd(count: int) -> None:
            if etcd_contender:
                assert isinstance(etcd_contender.decide, Load), (
                    "etcd must be measured with the load client"
                )
                puts_us.extend(taken_s * 1e6 for taken_s in etcd_contender.decide.sequential(count))
            advance(count)

        decisions = latency.decision_times(
            cluster, clients, folder, plan.decision_count, measure_etcd
        )
    rates: list[list[Rate]] = [[]]
    if plan.burst_s and isinstance(cluster, LocalCluster):
        load = proposals(cluster, first_free(clients, cluster.members, 1), latency.VALUE)
        paxos_contender = Contender(load, cluster.pids)
        step_count = len(throughput.CLIENT_COUNTS) * throughput.TURN_COUNT
        with progress(f"{name}, throughput", step_count) as advance:
            rates = throughput.rates(
                [paxos_contender, etcd_contender] if etcd_contender else [paxos_contender],
                plan.burst_s,
                advance,
            )
    if etcd_contender is None:
        return SizeFigures(decisions, rates[0], None)
    puts = PeerFigures(round(median(puts_us)), round(latency.p99(puts_us)), rates[-1])
    return SizeFigures(decisions, rates[0], puts)
