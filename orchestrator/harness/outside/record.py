"""The part of a run that the reconciler reads and updates."""

from collections.abc import Callable
from dataclasses import dataclass, field

from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.logs import ContainerFollower
from orchestrator.backends.rpc import Clients
from orchestrator.harness.real_backend import RealBackend
from paxos.events.faults import DONE_OUTSIDE, OUTSIDE
from paxos.runner.faults import Faults
from paxos.scenario import model as do


@dataclass(slots=True)
class Record:
    """A run's record of its faults.

    Attributes:
        log_crash: logs the exit of a node that nobody stopped.
        outside: the nodes whose last exit or pause was caused outside the lab.
        origin: the words with which the log marks a change.
        on_change: called with each change after it was logged. A live run lists and exports them.
    """

    cluster: DockerCluster
    clients: Clients
    follower: ContainerFollower
    backend: RealBackend
    faults: Faults
    log_crash: Callable[[str], object]
    outside: set[str] = field(default_factory=set)
    origin: str = DONE_OUTSIDE
    on_change: Callable[[do.Command | do.Cut | do.Heal], None] = lambda _action: None

    def log(self, fault: str, node: str, *, is_active: bool, by_lab: str = "") -> None:
        """Log a fault that no step can inject. ``by_lab`` is the evidence of the lab's repair."""
        self.backend.write(
            "fault_applied" if is_active else "fault_undone",
            fault=fault,
            targets=[node],
            mechanism="docker" if by_lab else OUTSIDE,
            detail={"object": "container" if fault == "remove" else "control network"},
            evidence=by_lab or self.origin,
            elapsed_ms=0,
        )
