"""The list of a lab directory's clusters, from which every command chooses its default.

The *current* cluster is the running one that ``up`` started last. If each command chose for itself,
a scenario could report on our code while the user's code was up. The Docker engine says which
containers exist, and whose code they run. This module prints nothing; see ``inspected_cluster``.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from typing import Final

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.current import cluster_key, is_borrowed, started_clusters
from orchestrator.admin.live_client import run_owners
from orchestrator.backends.docker import inventory, probe
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.backends.topology import DEFAULT_NODE_COUNT, NODE_COUNTS
from orchestrator.results.announcements import running_scenarios
from orchestrator.utils.paths import LabPaths
from paxos.protocols import PROTOCOL_NAMES, ProtocolName, protocol_info
from paxos.worlds import WorldName

_SIZES: Final = tuple(dict.fromkeys([DEFAULT_NODE_COUNT, *NODE_COUNTS]))
"""All cluster sizes, the default first."""


@dataclass(frozen=True, slots=True)
class FoundCluster:
    """A cluster that exists.

    Attributes:
        daemon: the daemon of its live run. Containers may have none yet, and no cluster has one
            while a scenario borrows it.
        is_stopped: whether only its disks or exited containers are left. A cluster with a daemon
            counts as running, even if all its containers have exited.
        scenario: the name of the scenario that has started these nodes for itself, or "".
    """

    spec: ClusterSpec
    daemon: LiveClient | None = None
    is_stopped: bool = False
    scenario: str = ""

    @property
    def world(self) -> WorldName:
        """The cluster's world."""
        return self.spec.world

    @property
    def node_count(self) -> int:
        """The cluster's size."""
        return self.spec.node_count

    @property
    def protocol(self) -> ProtocolName:
        """The cluster's protocol."""
        return self.spec.protocol


def list_clusters(
    paths: LabPaths,
    world: WorldName | None = None,
    node_count: int | None = None,
    protocol: ProtocolName | None = None,
    *,
    with_web_ui: bool = False,
    with_scenarios: bool = False,
    with_stopped: bool = False,
    tidies: bool = True,
) -> Iterator[FoundCluster]:
    """Yield the clusters that match a user's options, the preferred one first.

    The Docker engine is asked only when the turn of containers comes, so a command whose cluster
    is local does not wait for it.

    Args:
        with_web_ui: begin with the nodes that the web UI has started itself.
        with_scenarios: after the other running clusters, add the nodes that a scenario has started.
        with_stopped: end with the ordinary clusters that have stopped. A cluster that is running
            appears again here, so use them only if none is.
        tidies: as for :func:`run_owners`.
    """
    daemons = {}
    for owner in run_owners(paths, tidies=tidies):
        if not owner.is_of_web_ui:
            daemons[cluster_key(owner.spec)] = owner
        elif with_web_ui and owner.spec.matches(world, node_count, protocol):
            yield FoundCluster(owner.spec, owner)
    for cluster in _running(paths, daemons, world, node_count):
        # Only now is the protocol known: the engine may contradict the record.
        if protocol in {None, cluster.protocol}:
            yield cluster
    if with_scenarios:
        for cluster in scenario_clusters(paths):
            if cluster.spec.matches(world, node_count, protocol):
                yield cluster
    if with_stopped:
        for spec in _stopped(paths, world, node_count, protocol):
            yield FoundCluster(spec, is_stopped=True)


def current_cluster(
    paths: LabPaths, world: WorldName | None = None, node_count: int | None = None
) -> FoundCluster | None:
    """Return the first running cluster that matches a user's options, if there is one."""
    return next(list_clusters(paths, world, node_count), None)


def scenario_clusters(paths: LabPaths) -> list[FoundCluster]:
    """List the nodes that running scenarios have started for themselves, the latest first."""
    return [
        FoundCluster(scenario.cluster, scenario=scenario.name)
        for scenario in running_scenarios(paths)
        if scenario.cluster.disks is DiskUse.TEMPORARY
        or (scenario.cluster.needs_daemon and not is_borrowed(paths, scenario.cluster))
    ]


def usable_containers(paths: LabPaths) -> list[ClusterSpec]:
    """List the ordinary containers in which a node runs, in order of preference.

    Unlike :func:`list_clusters`, this leaves out a daemon whose containers have all exited.
    """
    sizes = _container_sizes(paths)
    return sorted(inventory.running_containers(), key=lambda spec: sizes.index(spec.node_count))


def _container_sizes(paths: LabPaths) -> list[int]:
    """List all sizes of the ordinary container clusters, in the order in which they are used."""
    started = [spec.node_count for spec in started_clusters(paths) if spec.is_ordinary_docker]
    return list(dict.fromkeys([*started, *_SIZES]))


def _running(
    paths: LabPaths, daemons: dict[str, LiveClient], world: WorldName | None, node_count: int | None
) -> Iterator[FoundCluster]:
    """Yield the running clusters, the current one first.

    Clusters that ``up`` did not start, such as those of ``docker compose up``, come last.
    """
    specs = {cluster_key(spec): spec for spec in started_clusters(paths)}
    for key, daemon in daemons.items():
        recorded = specs.get(key)
        # Prefer a record that fits, because a discovery file lacks the user's classes.
        if not (
            recorded
            and recorded.protocol == daemon.protocol
            and recorded.has_options_of(daemon.spec)
        ):
            specs[key] = daemon.spec
    for disks in (DiskUse.THROWAWAY, DiskUse.KEPT):
        for count in _container_sizes(paths):
            spec = ClusterSpec(WorldName.DOCKER, count, disks=disks)
            specs.setdefault(cluster_key(spec), spec)

    ordinary = cache(lambda: {spec.node_count: spec for spec in inventory.running_containers()})
    throwaway = cache(lambda: inventory.throwaway_containers(paths))
    for key, spec in specs.items():
        if not spec.matches(world, node_count):
            continue
        is_throwaway = spec.world == WorldName.DOCKER and spec.is_throwaway
        if is_throwaway and (actual_spec := throwaway().get(spec.node_count)):
            # Prefer an equal record, because it also has the path of the user's file.
            yield FoundCluster(spec if spec == actual_spec else actual_spec, daemons.get(key))
        elif key in daemons or is_borrowed(paths, spec):
            yield FoundCluster(spec, daemons.get(key))
        elif spec.is_ordinary_docker and spec.node_count in ordinary():
            yield FoundCluster(ordinary()[spec.node_count])


def _stopped(
    paths: LabPaths, world: WorldName | None, node_count: int | None, protocol: ProtocolName | None
) -> list[ClusterSpec]:
    """List the clusters that have kept disks. Without options, the latest of ``up`` comes first.

    Raises:
        LabError: ``world`` is ``docker``, and the engine does not answer.
    """
    counts = _SIZES if node_count is None else (node_count,)
    protocols = [protocol] if protocol else list(PROTOCOL_NAMES)
    specs = []
    if world == WorldName.DOCKER or (world != WorldName.LOCAL and probe.engine_answers()):
        specs = inventory.existing_clusters(counts, protocols)
    if world != WorldName.DOCKER:
        local = paths.state / "local"
        specs += [
            ClusterSpec(WorldName.LOCAL, count, protocol=name)
            for name in protocols
            for count in counts
            if any((local / f"{count}{protocol_info(name).path_suffix}").glob("n*/segment-*"))
        ]
    last = next(iter(started_clusters(paths)), None)
    if last and not last.is_throwaway and not (world or node_count or protocol):
        specs.sort(key=lambda spec: not spec.matches(last.world, last.node_count, last.protocol))
    return specs
