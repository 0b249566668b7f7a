"""The terminal output when a scenario waits for Enter (``--step``)."""

import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from textwrap import indent
from typing import Any, Final

from rich.console import Console
from rich.text import Text

from orchestrator.backends.base import Cluster
from orchestrator.console.flow import Flow, disk_text
from orchestrator.console.flow_text import disk_rows, shown_instances
from orchestrator.console.layout import paragraph, whole
from orchestrator.console.multi.facts import Facts
from orchestrator.console.multi.table import closing_table
from orchestrator.utils.enter import wait_for_enter
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.checker import merge
from paxos.events import Event
from paxos.protocols import ProtocolName
from paxos.runner.run import RunRecord
from paxos.worlds import WorldName

_POLL_S: Final = 0.2


@dataclass(frozen=True, slots=True)
class Stop:
    """A run that has reached a step with ``look``.

    Attributes:
        cluster: the real nodes; ``None`` in the simulator, whose time stands still at a stop.
        limit_s: how long the run can wait; ``None`` if there is no limit.
    """

    record: RunRecord
    cluster: Cluster | None = None
    limit_s: float | None = None


def show_stop(console: Console, stop: Stop) -> None:
    """Print the stop's sentence, the disks, and how to continue."""
    scenario = stop.record.scenario
    events = merge(
        event for node_events in stop.record.backend.logs().values() for event in node_events
    )
    reached = [event for event in events if event.get("stop")]
    stop_count = sum(bool(step.look) for step in scenario.steps)
    if scenario.protocol == ProtocolName.MULTI:
        # The run is not checked yet, so the table must leave out the store.
        rows = list(closing_table(events, Facts(events), console.width, is_safe=False, when="now"))
        rows += _docker_commands(stop.cluster, stop.record.backend.members[:1], "record")
    else:
        rows = list(_acceptor_rows(stop, events, console.width))
    # Print all rows at once, so that no event of `-v` comes between them.
    with console:
        console.print()
        paragraph(console, f"Stop {len(reached)} of {stop_count}: {reached[-1]['say']}", "bold")
        for row in rows:
            console.print(row, soft_wrap=True)
        if stop.limit_s is not None:
            paragraph(
                console,
                f"A client is waiting for its reply, so this stop ends after {_duration_text(stop.limit_s)}.",
            )
        paragraph(console, "Press Enter to continue, or Ctrl-C to undo the faults and end.", "bold")


def wait_at_stop(console: Console, stop: Stop) -> None:
    """Wait for Enter, or until the stop's time limit.

    Raises:
        EOFError: the input has ended.
    """
    backend = stop.record.backend
    began_s = time.monotonic()
    while not wait_for_enter(_POLL_S):
        if stop.limit_s is not None and time.monotonic() - began_s >= stop.limit_s:
            whole(console, "The stop has reached its limit, so the scenario continues.", "yellow")
            return
        if stop.cluster is not None:
            # During a wait, even an empty one, the backend logs what Docker's own commands did.
            backend.until(lambda: False, backend.now_ns())


def _duration_text(seconds: float) -> str:
    return f"about {seconds / 60:.0f} minutes" if seconds >= 120 else f"{seconds:.0f} s"


def _acceptor_rows(stop: Stop, events: Sequence[Event], width: int) -> Iterator[Text]:
    """Yield the acceptors' states in each instance so far, and commands that read the last one."""
    record = stop.record
    instances = sorted(shown_instances(record.scenario, events)) or [min(record.instances.values())]
    if stop.cluster is None:
        flow = Flow(events, instances)
        states = {instance: flow.disks(instance) for instance in instances}
    else:
        states = _read_disks(stop.cluster, instances)
    for instance in instances:
        yield Text(f"On disk now, instance {instance}", "bold cyan")
        yield from disk_rows(states[instance], width)
    # Leave out the disks that have no record to print.
    groups = [nodes for state, nodes in states[instances[-1]].items() if state != disk_text(None)]
    if groups:
        pattern = f'"instance":{instances[-1]},'
        yield from _docker_commands(stop.cluster, [nodes[0] for nodes in groups], pattern)
    else:
        yield from _docker_commands(stop.cluster, record.backend.members[:1], "record")


def _read_disks(cluster: Cluster, instances: Sequence[int]) -> dict[int, dict[str, list[str]]]:
    """Return each acceptor state of each instance, with the nodes that have it on disk."""

    def read(node: str) -> Mapping[int, str]:
        try:
            disk: dict[int, Any] = {
                entry["instance"]: entry for entry in cluster.read_disk(node)["instances"]
            }
        except LabError:
            return dict.fromkeys(instances, "the disk cannot be read")
        return {instance: disk_text(disk.get(instance)) for instance in instances}

    states: dict[int, dict[str, list[str]]] = {instance: {} for instance in instances}
    for node, texts in zip(cluster.members, at_once(read, cluster.members), strict=True):
        for instance, text in texts.items():
            states[instance].setdefault(text, []).append(node)
    return states


def _docker_commands(cluster: Cluster | None, nodes: Sequence[str], pattern: str) -> Iterator[Text]:
    """Yield a command for each node that prints the matching records of its volume, if it has one."""
    if cluster is None or cluster.world != WorldName.DOCKER:
        return
    from orchestrator.backends.docker.cluster import DockerCluster  # noqa: PLC0415 - slow to load

    assert isinstance(cluster, DockerCluster), "the world `docker` has one kind of cluster"
    yield Text("To read a volume yourself, in another terminal", "bold cyan")
    for node in nodes:
        yield Text(indent(cluster.grep_command(node, pattern), "  "))
