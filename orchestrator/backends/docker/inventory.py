"""The clusters that exist on the Docker engine."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any, Final

from orchestrator.backends.docker.containers import protocol_of, with_current_names
from orchestrator.backends.docker.context import engine_address, other_machine
from orchestrator.backends.docker.probe import engine_answers, may_have_lab_containers
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.topology import NODE_COUNTS, Layout
from orchestrator.utils.paths import LabPaths
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

# The Docker SDK is slow to import, and is not needed if there are no containers.
# ruff: noqa: PLC0415

_UP_STATES: Final = frozenset({"running", "paused"})


def running_containers() -> list[ClusterSpec]:
    """List the ordinary clusters in which a node is running or paused, smallest first."""
    if not _may_have_local_containers():
        return []
    from orchestrator.backends.docker import engine

    specs = []
    with engine.connect() as api:
        for layout in engine.all_layouts():
            containers = engine.containers_of(api, layout)
            if _node_states(layout, containers) & _UP_STATES:
                protocol = protocol_of(layout, containers) or ProtocolName.SINGLE
                specs.append(ClusterSpec(WorldName.DOCKER, layout.node_count, protocol=protocol))
    return specs


def throwaway_containers(paths: LabPaths) -> dict[int, ClusterSpec]:
    """Return the throwaway containers of this lab directory's ``up``, by size.

    They count even if all have exited, so that a restart of Docker does not make the next
    scenario run the built-in code instead of the user's.
    """
    if not _may_have_local_containers():
        return {}
    from orchestrator.backends.docker import engine
    from orchestrator.backends.docker.ownership import other_owner
    from orchestrator.backends.docker.throwaway import spec_of_up

    specs = {}
    with engine.connect() as api:
        for count in NODE_COUNTS:
            spec = spec_of_up(api, count)
            if spec and not other_owner(api, paths, engine.layout_for(spec)):
                specs[count] = spec
    return specs


def sizes_with_containers() -> list[int]:
    """List the sizes of the ordinary clusters that have containers, even if all have exited.

    Raises:
        LabError: the engine does not answer.
    """
    from orchestrator.backends.docker import engine

    with engine.connect() as api:
        return [
            layout.node_count
            for layout in engine.all_layouts()
            if _node_states(layout, engine.containers_of(api, layout))
        ]


def existing_clusters(
    counts: Sequence[int], protocols: Sequence[ProtocolName]
) -> list[ClusterSpec]:
    """List the ordinary clusters that have containers or volumes, running ones first.

    Raises:
        LabError: the engine does not answer.
    """
    from orchestrator.backends.docker import engine

    running: list[ClusterSpec] = []
    stopped: list[ClusterSpec] = []
    with engine.connect() as api:
        for layout in map(engine.layout_of, counts):
            containers = engine.containers_of(api, layout)
            is_up = any(container["State"] in _UP_STATES for container in containers.values())
            container_protocol = protocol_of(layout, containers)
            volumes = set(engine.volumes_of(api, layout))
            for name in sorted(protocols, key=lambda name: name != container_protocol):
                disks = map(replace(layout, protocol=name).volume_name, layout.node_ids)
                if name == container_protocol or not volumes.isdisjoint(disks):
                    spec = ClusterSpec(WorldName.DOCKER, layout.node_count, protocol=name)
                    (running if is_up and name == container_protocol else stopped).append(spec)
    return running + stopped


def _may_have_local_containers() -> bool:
    # The nodes of a remote engine cannot be reached from here.
    return (
        other_machine(engine_address()) is None and engine_answers() and may_have_lab_containers()
    )


def _node_states(layout: Layout, containers: Mapping[str, Mapping[str, Any]]) -> set[str]:
    names = map(with_current_names(layout, containers).container_name, layout.node_ids)
    return {containers[name]["State"] for name in names if name in containers}
