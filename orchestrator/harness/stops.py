"""The stops of a scenario on real nodes, which keep running while the user looks at them.

A stop is a point between two steps at which the run waits for the user to press Enter.
"""

import contextlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, Final

from orchestrator.backends.base import Cluster
from orchestrator.backends.readiness import running
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.console.stops import Stop
from orchestrator.harness.real_backend import RealBackend
from orchestrator.harness.step_limits import CLIENT_TIMEOUT_MS, STEPPING_TIMEOUT_MS
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.protocols import ProtocolName
from paxos.runner.backend import MS, SECOND
from paxos.runner.errors import StepFailed
from paxos.runner.run import RunRecord
from paxos.scenario import Step

_SLOW_RETRIES: Final = {
    "backoff_base_ms": 1_000,
    "backoff_most_ms": 40_000,
    "learn_interval_ms": 10_000,
}
"""The minimum settings at a stop. A timer that is set there still fires within a step's limit."""


def stop_on_real_nodes(
    cluster: Cluster,
    clients: Clients,
    record: RunRecord,
    steps: Sequence[Step],
    on_stop: Callable[[Stop], None],
) -> None:
    """Slow the nodes' retries, and call ``on_stop``, which waits for the user.

    Raises:
        StepFailed: the cluster could not be reached during the stop.
    """
    try:
        with _slow_retries(cluster, clients, record):
            on_stop(Stop(record, cluster, _max_stop_s(record, steps)))
    except (LabError, NodeSilent) as error:
        raise StepFailed(f"while waiting for Enter: {error}") from error


def _max_stop_s(record: RunRecord, steps: Sequence[Step]) -> float | None:
    """Return how long a stop may last, so that each waiting client still has its usual timeout."""
    extended = {
        getattr(step.action, "name", None)
        for step in steps
        if getattr(step.action, "timeout_ms", None) == STEPPING_TIMEOUT_MS
    }
    waiting = [op for op in record.operations.all if op.name in extended and not op.outcome]
    if not waiting:
        return None
    invoked_ns = min(op.invoked_ns for op in waiting)
    until_ns = invoked_ns + (STEPPING_TIMEOUT_MS - CLIENT_TIMEOUT_MS) * MS
    return max(0.0, (until_ns - record.backend.now_ns()) / SECOND)


@contextlib.contextmanager
def _slow_retries(cluster: Cluster, clients: Clients, record: RunRecord) -> Iterator[None]:
    """Keep a proposer without a majority, or an unacknowledged Learn, from filling the log."""
    backend = record.backend
    instances = record.instances.values()
    assert isinstance(backend, RealBackend), "only real nodes run during a stop"
    if record.scenario.protocol != ProtocolName.SINGLE or backend.manual:
        yield
        return
    usual_settings = {node: initial | backend.settings for node, initial in record.settings.items()}

    def configure(node: str, minimums: Mapping[str, Any]) -> None:
        settings = {
            name: max(usual_settings[node][name], minimums.get(name, 0)) for name in _SLOW_RETRIES
        }
        # The user may have just killed this node. The next step reports that if it matters.
        with contextlib.suppress(NodeSilent):
            clients.configure(node, min(instances), max(instances), settings)

    at_once(lambda node: configure(node, _SLOW_RETRIES), running(cluster))
    # An exception ends the run, and the runner then restores all settings.
    yield
    at_once(lambda node: configure(node, {}), running(cluster))
