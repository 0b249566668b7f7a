"""The identity of each node's container during a run.

A live run can last for hours. Meanwhile its containers may be removed, and unrelated ones may
take their names. So the run uses only IDs, which Docker never reuses. It follows a new container
only if the container's labels and its disk both show that it is a node of this cluster.
"""

import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Final

import docker

from orchestrator.backends.docker import engine
from orchestrator.backends.docker.containers import with_aliases, without_aliases
from orchestrator.backends.docker.disk_commands import STATE_FOLDER
from orchestrator.backends.docker.engine import Container, inspect_if_exists
from orchestrator.backends.docker.engine_events import EngineEvents
from orchestrator.backends.docker.names import LABEL
from orchestrator.backends.docker.partitions import Wiring
from orchestrator.backends.docker.volume_files import copy_steadily
from orchestrator.backends.topology import Layout
from orchestrator.utils.container import START_MULTI_NODES, START_NODES, need_host
from orchestrator.utils.errors import LabError
from paxos.events import node_key
from paxos.protocols import PROTOCOL_LABEL, ProtocolName

_NEVER_STARTED: Final = "created"

Process = tuple[str, str]
"""One start of a container: its ID and the time."""


def process_of(container: Container) -> Process:
    """Identify a container's current or last process."""
    return container["Id"], container["State"]["StartedAt"]


class Tracker:
    """Keeps track of which container belongs to each node.

    Args:
        removed: the nodes that have no container. The tracker keeps this list up to date.

    Attributes:
        layout: the cluster's layout, with the containers' current IDs in place of their names.
        processes: each node's latest process that the run knows of.
        identity: the cluster ID on the nodes' disks, once the run has started.
        is_replaced: whether a cluster with other disks has taken this cluster's names.
    """

    def __init__(self, api: docker.APIClient, layout: Layout, removed: list[str]) -> None:
        self._api = api
        self._named_layout = without_aliases(layout)
        self._removed = removed
        self._rejected: dict[str, Process] = {}
        existing = engine.containers_of(api, layout)
        names = {number: layout.container_name(number) for number in layout.node_ids}
        self._ids = {
            number: existing[name]["Id"] for number, name in names.items() if name in existing
        }
        removed[:] = [node for node in layout.members if node_key(node) not in self._ids]
        self.layout = with_aliases(layout, self._ids)
        self.wiring = Wiring(api, self.layout, removed)
        self.note_processes()
        self.identity: str | None = None
        self.is_replaced = False
        self.events = EngineEvents(api, layout.project)

    def inspect(self) -> dict[str, Container]:
        """Inspect the tracked containers, and stop using those that were removed."""
        containers = self.wiring.containers()
        self._removed[:] = [node for node in self.layout.members if node not in containers]
        return containers

    def note_processes(self) -> None:
        """Record each node's current process, before a run starts."""
        self.processes = {node: process_of(container) for node, container in self.inspect().items()}

    def note_start(self, node: str) -> None:
        """Record the process that the lab has just started."""
        for container in self.wiring.containers([node]).values():
            self.processes[node] = process_of(container)

    def adopt(self, node: str, *, if_started: bool = True) -> Container | None:
        """Track the successor of a removed container and return it, if there is one.

        Args:
            if_started: ignore a container that has never run, because Compose may still be
                connecting it to its networks.
        """
        container = inspect_if_exists(self._api, self._named_layout.container_name(node_key(node)))
        if container is None or not self._has_labels(node, container["Config"]["Labels"] or {}):
            return None
        is_early = if_started and container["State"]["Status"] == _NEVER_STARTED
        if is_early or (if_started and self._rejected.get(node) == process_of(container)):
            return None
        if not self._has_own_disk(node, container):
            return None
        self._ids[node_key(node)] = container["Id"]
        self._removed.remove(node)
        return container

    def recreate(self, node: str) -> Container:
        """Create and track the container of a removed node, without starting it.

        Raises:
            LabError: its disk is gone too, another container has its name, or Compose is missing.
        """
        from orchestrator.backends.docker.compose import compose_cli  # noqa: PLC0415 - slow to load

        layout = self._named_layout
        up = START_NODES if layout.protocol == ProtocolName.SINGLE else START_MULTI_NODES
        need_host(f"recreating {node}", "it needs Compose", f"run `{up} {node}` on the host")
        name = layout.container_name(node_key(node))
        container = None
        if layout.volume_name(node_key(node)) in engine.volumes_of(self._api, layout):
            other = inspect_if_exists(self._api, name)
            if other is None:
                compose = compose_cli.find_compose()
                compose_cli.compose_up(self._api, layout, compose, [node], start=False)
            elif not self._has_labels(node, other["Config"]["Labels"] or {}):
                raise LabError(f"the container {name} is not part of this cluster: rename it")
            container = self.adopt(node, if_started=False)
        if container is None:
            raise LabError(f"{node} has no usable disk; `make status` shows how to bring it back")
        # Compose 1 connects a container to its networks only when it starts the container.
        ends = [end for both in self.wiring.links.values() for end in both if end.node == node]
        self.wiring.repair([self.wiring.control[node], *ends])
        self.processes[node] = process_of(container)
        return container

    def remove(self, node: str) -> None:
        """Remove the container of a node that is down, but not its volume."""
        with engine.doing(f"removing the container of {node}"):
            self._api.remove_container(self._ids[node_key(node)])

    def _has_labels(self, node: str, labels: Mapping[str, str]) -> bool:
        wanted = {
            LABEL: "1",
            engine.COUNT_LABEL: str(self.layout.node_count),
            f"{LABEL}.node": node,
            "com.docker.compose.project": self.layout.project,
            PROTOCOL_LABEL: self.layout.protocol,
        }
        return wanted.items() <= {PROTOCOL_LABEL: ProtocolName.SINGLE.value, **labels}.items()

    def _has_own_disk(self, node: str, container: Container) -> bool:
        """Return whether a container's disk belongs to this run's cluster.

        After `docker compose down -v` and `up`, the labels are the same but the disks are new. In
        this run's log, such nodes would seem to have forgotten their promises.
        """
        with tempfile.TemporaryDirectory(prefix="paxos-lab-") as folder:
            try:
                disk = copy_steadily(self._api, container["Id"], STATE_FOLDER, Path(folder, node))
            except LabError:
                # The copy of a disk that is being written may be readable next time.
                if not container["State"]["Running"]:
                    self._rejected[node] = process_of(container)
                return False
        if self.identity in {None, disk.get("identity") or ""}:
            return True
        self._rejected[node] = process_of(container)
        self.is_replaced = len(self._removed) == self.layout.node_count
        return False
