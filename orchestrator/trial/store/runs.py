"""One simulated run: its faults, the checks at its end, and the shrinking of a run that fails."""

import enum
import random
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from orchestrator.trial.store.cluster import NodeRaised, RunSetup, SimulatedCluster
from orchestrator.trial.store.faults import SHARED_KEY, RandomFaults
from orchestrator.trial.store.network import (
    StoppedServing,
    TimedNetwork,
    await_reads,
    await_write,
    connecting,
)
from orchestrator.trial.store.steps import RunStep
from orchestrator.trial.store.suspects import suspect_keys
from paxos.checker.registers import History, Violation, check_history

Problem = NodeRaised | StoppedServing | Violation

_SHRINKING_STEP_COUNT: Final = 300_000


class FaultLevel(enum.Enum):
    """The worst that can happen in a run."""

    NONE = enum.auto()
    NETWORK = enum.auto()
    POWER = enum.auto()


@dataclass(frozen=True)
class FailedRun:
    """A run and its problem.

    Attributes:
        steps: the steps that lead to the problem. Those of a store that has stopped serving end
            where the faults end.
        majority: the nodes that then had to serve while the others were cut off, or all nodes.
    """

    cluster: SimulatedCluster
    problem: Problem
    steps: Sequence[RunStep]
    majority: Sequence[str] = ()

    @property
    def kind(self) -> type:
        """What a shorter run must have in common with this one."""
        problem = self.problem
        return type(problem.error if isinstance(problem, NodeRaised) else problem)


def random_run(setup: RunSetup, level: FaultLevel) -> FailedRun | None:
    """Play the run of a seed. Afterwards the store must serve, and all replies are checked."""
    rng = random.Random(f"faults {setup.seed}")  # noqa: S311
    cluster = SimulatedCluster(setup)
    faults = RandomFaults(cluster, rng, restarts=level is FaultLevel.POWER)
    group = cluster.names
    try:
        cluster.start()
        if level is FaultLevel.NONE:
            faults.run_without_faults()
        else:
            (faults.run_with_partitions if rng.random() < 0.1 else faults.run_with_takeovers)()
            faults.deliver_stale_messages()
            if rng.random() < 0.6:
                group = sorted(faults.next_majority())
    except NodeRaised as raised:
        return FailedRun(cluster, raised, cluster.steps)
    return _served(cluster, group)


def repeated(failed: FailedRun, steps: Sequence[RunStep], *, describe: bool) -> FailedRun | None:
    """Take some of a failed run's steps on a new cluster, and check the result in the same way."""
    cluster = SimulatedCluster(failed.cluster.setup, is_described=describe)
    try:
        for step in steps:
            cluster.repeat(step)
    except NodeRaised as raised:
        return FailedRun(cluster, raised, cluster.steps)
    if isinstance(failed.problem, StoppedServing):
        return _served(cluster, failed.majority)
    return _checked(cluster)


def shrunk(failed: FailedRun) -> FailedRun:
    """Remove steps and power losses, as long as the run still fails in the same way."""
    start_count = failed.cluster.setup.node_count
    surroundings = failed.cluster.setup.surroundings
    last_call = surroundings.call_count + _SHRINKING_STEP_COUNT

    def fails_with(steps: Sequence[RunStep]) -> bool:
        nonlocal failed
        has_budget = surroundings.call_count < last_call
        shorter = repeated(failed, steps, describe=False) if has_budget else None
        if shorter and shorter.kind == failed.kind:
            failed = shorter
        return failed is shorter

    length = 0
    while length != (length := len(failed.steps)):
        for size in (length, 256, 64, 16, 8, 4, 3, 2, 1):
            end = len(failed.steps)
            while end > start_count:
                start = max(end - size, start_count)
                is_removed = fails_with([*failed.steps[:start], *failed.steps[end:]])
                end = min(start if is_removed or size > 4 else end - 1, len(failed.steps))
    for step in [step for step in failed.steps if step.failing_save]:
        fails_with([x._replace(failing_save=None) if x is step else x for x in failed.steps])
    return failed


def _served(cluster: SimulatedCluster, group: Sequence[str]) -> FailedRun | None:
    """Require a write within a majority, and then answers from all nodes on a healed network."""
    faulty_steps = list(cluster.steps)
    cluster.now_s = faulty_steps[-1].at_s  # As in a repetition, which has only the steps.
    try:
        if group != cluster.names:
            await_write(connecting(cluster, group), group)
        network = connecting(cluster, cluster.names)
        await_write(network, cluster.names)
        _read_everywhere(network, SHARED_KEY)
        for key in suspect_keys(cluster):
            _read_everywhere(network, key)
    except NodeRaised as raised:
        return FailedRun(cluster, raised, cluster.steps)
    except StoppedServing as stopped:
        return _checked(cluster) or FailedRun(cluster, stopped, faulty_steps, group)
    return _checked(cluster)


def _read_everywhere(network: TimedNetwork, key: int) -> None:
    # A late write can explain two values once, but not twice.
    if len(await_reads(network, key)) > 1:
        await_reads(network, key)


def _checked(cluster: SimulatedCluster) -> FailedRun | None:
    violation = check_history(History(cluster.clients.operations)).violation
    return FailedRun(cluster, violation, cluster.steps) if violation else None
