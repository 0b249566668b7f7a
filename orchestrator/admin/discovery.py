"""Discovery and read-only inspection of an existing cluster.

A cluster's *world* says whether its nodes are Docker containers or local processes. Nodes that are
started with unsafe settings, such as a broken variant or disk faults, use *throwaway disks*, which
are kept apart from the ordinary cluster's data. A place is *unchecked* if the search could not look
there, because the Docker engine did not answer or a directory could not be read.
"""

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.current import (
    RunningCluster,
    current_cluster,
    record_path,
    running_clusters,
    started_clusters,
)
from orchestrator.admin.live_client import run_owners
from orchestrator.admin.live_session import print_paragraphs
from orchestrator.admin.spec_wording import describe_cluster, describe_options, world_sentence
from orchestrator.admin.unchecked import (
    incomplete_search_error,
    unchecked_clusters,
    unchecked_disks,
    unchecked_newer_containers,
)
from orchestrator.backends.base import Endpoints
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.membership import NO_CONTAINER
from orchestrator.backends.own_files import local_folders
from orchestrator.backends.selection import engine_answers
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.topology import DEFAULT_NODE_COUNT, NODE_COUNTS, Layout
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import option
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.wrapping import text_width, wrapped
from paxos.events import node_key
from paxos.protocols import MULTI, PROTOCOL_NAMES, SINGLE, protocol_info

if TYPE_CHECKING:
    import docker

# The Docker backend is slow to import, and local clusters do not need it.
# ruff: noqa: PLC0415

NO_PROCESS: Final = "no process"
IN_A_RUN: Final = "in a run"


@dataclass(frozen=True, slots=True)
class FoundCluster:
    """A cluster that was found.

    Attributes:
        why: the text that tells the user which cluster was selected.
        daemon: the client for the daemon of its live run, if there is one.
    """

    spec: ClusterSpec
    why: str
    daemon: LiveClient | None = None

    @property
    def world(self) -> str:
        """The cluster's world."""
        return self.spec.world

    @property
    def node_count(self) -> int:
        """The cluster's size."""
        return self.spec.node_count

    @property
    def protocol(self) -> str:
        """The cluster's protocol."""
        return self.spec.protocol

    def local(self, paths: LabPaths, inside: Mapping[str, Any] | None = None) -> LocalCluster:
        """Return the local cluster, for inspection.

        Args:
            inside: the daemon's reply to ``look``, which has the addresses of running nodes.
        """
        addresses = (inside or {}).get("endpoints", {})
        endpoints = {node: Endpoints(**ports) for node, ports in addresses.items()}
        return LocalCluster(paths, self.spec, endpoints=endpoints)


def find_shown(
    paths: LabPaths, world: str | None, node_count: int | None, *, protocol: str | None = None
) -> FoundCluster:
    """Do the same as :func:`find`, but prefer nodes that the web UI has started itself."""
    for owner in run_owners(paths, world, node_count):
        if owner.is_of_web_ui and protocol in {None, owner.protocol}:
            if current := current_cluster(paths, world, node_count):
                print_paragraphs(
                    f"Not showing the current cluster ({describe_cluster(current.spec)}), because "
                    "the web UI has started nodes of its own.",
                    aside=True,
                )
            origin = "The web UI started these nodes, on throwaway disks."
            if variant := owner.spec.variant:
                origin += f" They run the broken variant {variant}."
            lines = [world_sentence(owner.spec), *wrapped(origin, text_width())]
            return FoundCluster(owner.spec, "\n".join(lines), owner)
    return find(paths, world, node_count, protocol=protocol)


def find(
    paths: LabPaths, world: str | None, node_count: int | None, *, protocol: str | None = None
) -> FoundCluster:
    """Find the cluster to inspect. Prefer the current one, and else the disks of a stopped one.

    If the cluster that the user means may be in an unchecked place, warn on standard error.

    Args:
        protocol: the protocol to look for. The default is the protocol of the running nodes, or
            else the first protocol for which disks exist.

    Raises:
        LabError: there is no cluster.
    """
    protocols = [protocol] if protocol else list(PROTOCOL_NAMES)
    for running in running_clusters(paths, world, node_count):
        if running.spec.protocol in protocols:
            print_paragraphs(*unchecked_newer_containers(paths, world, running.spec), aside=True)
            return _describe_running(running)
    # Try the default size first.
    all_counts = sorted(NODE_COUNTS, key=lambda count: (count != DEFAULT_NODE_COUNT, count))
    counts = all_counts if node_count is None else [node_count]
    candidates = []
    if world != "local" and (world == "docker" or engine_answers()):
        candidates = _in_docker(counts, protocols)
        if world == "docker" and not candidates:
            up = ClusterHints(world, node_count, protocols[0]).up
            raise LabError(f"no Docker cluster found; start one with `{up}`")
    if world != "docker":
        local = paths.state / "local"
        candidates += [
            ClusterSpec("local", count, protocol=name)
            for name in protocols
            for count in counts
            if any((local / f"{count}{protocol_info(name).path_suffix}").glob("n*/segment-*"))
        ]
    unchecked = unchecked_clusters(paths, world) + unchecked_disks(paths, world)
    if candidates:
        print_paragraphs(*unchecked, aside=True)
        is_default = not (world or node_count or protocol)
        return _choose_stopped(paths, candidates, world, is_default=is_default)
    size = "" if node_count is None else f" of {node_count} nodes"
    start = ClusterHints(world, node_count, protocols[0]).how_to_start()
    if unchecked:
        raise incomplete_search_error(unchecked, start)
    if protocol == MULTI.name:
        raise LabError(f"found no Multi-Paxos cluster{size}; {start}")
    raise LabError(f"found no running cluster{size} and no state directories; {start}")


def _describe_running(running: RunningCluster) -> FoundCluster:
    """Describe a running cluster, and mention any custom role classes or unsafe options."""
    spec = running.spec
    sentences = [world_sentence(spec)]
    if spec.classes:
        sentences.append(spec.classes.sentence)
    elif spec.is_throwaway:
        sentences.append(f"The nodes were started with {describe_options(spec)}.")
    lines = [line for text in filter(None, sentences) for line in wrapped(text, text_width())]
    return FoundCluster(spec, "\n".join(lines), running.daemon)


def _choose_stopped(
    paths: LabPaths, candidates: list[ClusterSpec], world: str | None, *, is_default: bool
) -> FoundCluster:
    """Choose among stopped clusters. Without options, prefer the one that ``up`` started last."""
    last = next(iter(started_clusters(paths)), None)
    if last and is_default and last.is_throwaway:
        other = _first(candidates)
        notice = (
            f"The {describe_cluster(last)} have stopped, and their throwaway disks are "
            "no longer used. The following is another cluster, which ran the built-in code."
        )
        return replace(other, why="\n".join([*wrapped(notice, text_width()), other.why]))
    if world != "docker":
        print_paragraphs(*_later_disks_notice(paths), aside=True)
    if last and is_default:
        preferred = ClusterSpec(last.world, last.node_count, protocol=last.protocol)
        return _first(sorted(candidates, key=lambda candidate: candidate != preferred))
    return _first(candidates)


def _first(candidates: Sequence[ClusterSpec]) -> FoundCluster:
    """Describe the first cluster, and mention any Multi-Paxos disks that were skipped."""
    spec = candidates[0]
    why = world_sentence(spec)
    if spec.protocol == SINGLE.name and any(other.protocol == MULTI.name for other in candidates):
        why += f"\nFor the Multi-Paxos disks, add {option('protocol', MULTI.name)}."
    return FoundCluster(spec, why)


def _in_docker(counts: Sequence[int], protocols: Sequence[str]) -> list[ClusterSpec]:
    """List the clusters that have containers or volumes, running ones first."""
    from orchestrator.backends.docker import engine
    from orchestrator.backends.docker.containers import protocol_of

    with engine.connect() as api:
        running: list[ClusterSpec] = []
        stopped: list[ClusterSpec] = []
        for layout in map(engine.layout_of, counts):
            existing = engine.containers_of(api, layout)
            is_up = any(
                container["State"] in {"running", "paused"} for container in existing.values()
            )
            container_protocol = protocol_of(layout, existing)
            volumes = set(engine.volumes_of(api, layout))
            for name in sorted(protocols, key=lambda name: name != container_protocol):
                disks = map(replace(layout, protocol=name).volume_name, layout.node_ids)
                if name == container_protocol or not volumes.isdisjoint(disks):
                    candidate = ClusterSpec("docker", layout.node_count, protocol=name)
                    (running if is_up and name == container_protocol else stopped).append(candidate)
    return running + stopped


@dataclass(slots=True)
class ClusterInspector:
    """A view of one cluster's containers and volumes, whether they are running or not.

    Attributes:
        containers: the engine's description of each node's container, if it has one.
    """

    api: docker.APIClient
    layout: Layout
    members: tuple[str, ...]
    containers: dict[str, dict[str, Any]] = field(default_factory=dict)

    def condition(self, node: str) -> str:
        """Return a node's :class:`Condition`, or ``NO_CONTAINER``."""
        from orchestrator.backends.docker import engine

        if node not in self.containers:
            return NO_CONTAINER
        return engine.condition_of(self.containers[node]["State"])

    @property
    def removed(self) -> list[str]:
        """The nodes that have no container."""
        return [node for node in self.members if node not in self.containers]

    @property
    def has_containers(self) -> bool:
        """Whether any node has a container, so that the cluster can be queried."""
        return bool(self.containers)

    @contextlib.contextmanager
    def reader(self, node: str) -> Iterator[tuple[str, str] | None]:
        """Yield the container and path from which to copy a node's disk, or ``None`` if no disk.

        For a node without a container, this creates a temporary container. That container is
        never started, but the engine can still copy files from the volume that it mounts.
        """
        from orchestrator.backends.docker import engine
        from orchestrator.backends.docker.images.builder import NODE_IMAGE

        if node in self.containers:
            yield self.layout.container_name(node_key(node)), "/state"
            return
        volume = self.layout.volume_name(node_key(node))
        if volume not in engine.volumes_of(self.api, self.layout):
            yield None
            return
        name = f"{self.layout.project}_reader-{node}"
        with engine.doing(f"reading the volume {volume}"):
            self._remove_reader(name)
            self.api.create_container(
                NODE_IMAGE,
                command=["read", "/state"],
                name=name,
                labels={engine.LABEL: "1", engine.COUNT_LABEL: str(self.layout.node_count)},
                host_config=self.api.create_host_config(
                    binds={volume: {"bind": "/state", "mode": "ro"}}, network_mode="none"
                ),
            )
        try:
            yield name, "/state"
        finally:
            self._remove_reader(name)

    def _remove_reader(self, name: str) -> None:
        from docker.errors import APIError

        with contextlib.suppress(APIError):
            self.api.remove_container(name, force=True)


@contextlib.contextmanager
def open_inspector(spec: ClusterSpec) -> Iterator[ClusterInspector]:
    """Open an inspector for a cluster of containers.

    Raises:
        LabError: the Docker engine does not answer.
    """
    from orchestrator.backends.docker import engine
    from orchestrator.backends.docker.containers import protocol_of, with_current_names

    layout = engine.layout_for(spec)
    with engine.connect() as api:
        containers = engine.containers_of(api, layout)
        if protocol_of(layout, containers) != layout.protocol:
            # Containers of the other protocol have the same names, but other volumes.
            containers = {}
        layout = with_current_names(layout, containers)
        inspector = ClusterInspector(api, layout, layout.members)
        for node in layout.members:
            name = layout.container_name(node_key(node))
            if name in containers:
                inspector.containers[node] = engine.inspect(api, name)
        yield inspector


def _later_disks_notice(paths: LabPaths) -> list[str]:
    """Return a sentence if local nodes have used throwaway disks since any other cluster ran.

    Neither the web UI nor a scenario records the nodes that it starts, so this compares the times
    of the nodes' logs with each other, and with the time of the last ``up``.
    """
    local = paths.state / "local"
    suffixes = [protocol_info(name).path_suffix for name in PROTOCOL_NAMES]
    ordinary = [local / f"{count}{suffix}" for count in NODE_COUNTS for suffix in suffixes]
    since_ns = max(_modified_ns(record_path(paths)), *map(_last_log_ns, ordinary))
    # The list of our own directories is slow to make, and is usually not needed.
    if all(_last_log_ns(folder) <= since_ns for folder in local.glob("*")):
        return []
    lab_folders = [folder for count in NODE_COUNTS for folder in local_folders(paths, count)]
    later = [folder for folder in lab_folders if _last_log_ns(folder) > since_ns]
    if not later:
        return []
    place = LabPaths.shown(max(later, key=_last_log_ns))
    last_nodes = f"The local nodes that ran last used throwaway disks, in {place}."
    return [f"{last_nodes} The following is another cluster."]


def _last_log_ns(folder: Path) -> int:
    return max(map(_modified_ns, folder.glob("n?.log")), default=0)


def _modified_ns(path: Path) -> int:
    with contextlib.suppress(OSError):
        return path.stat().st_mtime_ns
    return 0
