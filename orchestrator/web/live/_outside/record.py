"""The part of a live run that the reconciler reads and updates."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from orchestrator.backends.docker._tracked_cluster import TrackedCluster
from orchestrator.backends.docker.logs import ContainerFollower
from orchestrator.backends.rpc import Clients
from orchestrator.harness.world import RealWorld
from orchestrator.web.live.commands import Order, Situation
from paxos.events._faults import DONE_OUTSIDE, OUTSIDE
from paxos.lab.faults import Faults
from paxos.scenario import model as do


@dataclass(slots=True)
class Record:
    """A live run's record of its faults.

    Attributes:
        add_order: records a command as if the lab had carried it out.
        log_crash: logs the exit of a node that nobody stopped.
        outside: the nodes whose last exit or pause was caused outside the lab.
        origin: the words with which the log marks a change.
    """

    cluster: TrackedCluster
    clients: Clients
    follower: ContainerFollower
    world: RealWorld
    faults: Faults
    situation: Situation
    add_order: Callable[[Order], None]
    log_crash: Callable[[str], object]
    outside: set[str] = field(default_factory=set)
    origin: str = DONE_OUTSIDE

    def add(self, action: do.Action, *steps: Mapping[str, Any]) -> None:
        """Record an action, with the steps that repeat it in the exported scenario."""
        self.add_order(Order(do.Step(action), steps))

    def log(self, fault: str, node: str, *, is_active: bool, by_lab: str = "") -> None:
        """Log a fault that no step can inject. ``by_lab`` is the evidence of the lab's repair."""
        self.world.write(
            "fault_applied" if is_active else "fault_undone",
            fault=fault,
            targets=[node],
            mechanism="docker" if by_lab else OUTSIDE,
            detail={"object": "container" if fault == "remove" else "control network"},
            evidence=by_lab or self.origin,
            elapsed_ms=0,
        )
