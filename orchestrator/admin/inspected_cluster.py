"""The heading and the notices that name the cluster of ``status``, ``state``, ``logs``, ``recover``.

A place is *unchecked* if the search could not look there, because the Docker engine did not answer
or a directory could not be read.
"""

import contextlib
from collections.abc import Iterable, Iterator
from pathlib import Path

from orchestrator.admin.current import record_path, started_clusters
from orchestrator.admin.discovery import (
    FoundCluster,
    current_cluster,
    list_clusters,
    scenario_clusters,
)
from orchestrator.admin.live_session import print_paragraphs
from orchestrator.admin.spec_wording import describe_cluster, describe_options, world_sentence
from orchestrator.admin.unchecked import (
    incomplete_search_error,
    unchecked_clusters,
    unchecked_disks,
    unchecked_newer_containers,
)
from orchestrator.backends.own_files import local_folders
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.topology import NODE_COUNTS
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import option
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.wrapping import text_width, wrapped
from paxos.protocols import PROTOCOL_NAMES, ProtocolName, protocol_info
from paxos.worlds import WorldName


def find(
    paths: LabPaths,
    world: WorldName | None,
    node_count: int | None,
    *,
    protocol: ProtocolName | None = None,
    is_read_only: bool = False,
) -> tuple[FoundCluster, str]:
    """Return the first cluster, running or stopped, and a heading that names it.

    If the user may mean another cluster, warn on standard error.

    Args:
        is_read_only: also consider the nodes that the web UI or a scenario has started for itself.

    Raises:
        LabError: there is no cluster.
    """
    clusters = list_clusters(
        paths,
        world,
        node_count,
        protocol,
        with_web_ui=is_read_only,
        with_scenarios=is_read_only,
        with_stopped=True,
    )
    cluster = next(clusters, None)
    if cluster is None:
        raise _no_cluster_error(paths, world, node_count, protocol)
    if is_read_only and not (world or node_count or protocol):
        print_paragraphs(*_other_scenario_notices(paths, cluster), aside=True)
    if cluster.scenario:
        origin = f"The scenario {cluster.scenario} started these nodes, and is using them."
        return cluster, f"{world_sentence(cluster.spec)}\n{_wrapped(origin)}"
    if cluster.is_stopped:
        has_options = bool(world or node_count or protocol)
        heading = _stopped_heading(cluster.spec, others=clusters)
        print_paragraphs(*_unchecked_places(paths, world), aside=True)
        if not has_options and (notice := _stopped_throwaway_notice(paths)):
            return cluster, f"{_wrapped(notice)}\n{heading}"
        if world != WorldName.DOCKER:
            print_paragraphs(*_later_disks_notice(paths), aside=True)
        return cluster, heading
    if cluster.daemon and cluster.daemon.is_of_web_ui:
        if current := current_cluster(paths, world, node_count):
            print_paragraphs(
                f"Not showing the current cluster ({describe_cluster(current.spec)}), because the "
                "web UI has started nodes of its own.",
                aside=True,
            )
        return cluster, _web_ui_heading(cluster.spec)
    print_paragraphs(*unchecked_newer_containers(paths, world, cluster.spec), aside=True)
    return cluster, running_heading(cluster.spec)


def running_heading(spec: ClusterSpec) -> str:
    """Name a running cluster, and mention any custom role classes or unsafe options."""
    sentences = [world_sentence(spec)]
    if spec.classes:
        sentences.append(spec.classes.sentence)
    elif spec.is_throwaway:
        sentences.append(f"The nodes were started with {describe_options(spec)}.")
    return "\n".join(map(_wrapped, filter(None, sentences)))


def _web_ui_heading(spec: ClusterSpec) -> str:
    origin = "The web UI started these nodes, on throwaway disks."
    if spec.variant:
        origin += f" They run the broken variant {spec.variant}."
    return f"{world_sentence(spec)}\n{_wrapped(origin)}"


def _other_scenario_notices(paths: LabPaths, shown: FoundCluster) -> Iterator[str]:
    """Name each scenario that runs on other nodes, and the options that select those, if any."""
    for cluster in scenario_clusters(paths):
        if cluster == shown:
            continue
        differences = [
            option(name, value)
            for name, value, shown_value in (
                ("world", cluster.world, shown.world),
                ("nodes", cluster.node_count, shown.node_count),
                ("protocol", cluster.protocol, shown.protocol),
            )
            if value != shown_value
        ]
        advice = f" To see them, add {' '.join(differences)}." if differences else ""
        yield f"Not showing the scenario {cluster.scenario}, which runs on nodes of its own.{advice}"


def _stopped_heading(spec: ClusterSpec, others: Iterable[FoundCluster]) -> str:
    """Name a stopped cluster, and mention any Multi-Paxos disks that were skipped."""
    heading = world_sentence(spec)
    if spec.protocol == ProtocolName.SINGLE and any(
        other.protocol == ProtocolName.MULTI for other in others
    ):
        heading += f"\nFor the Multi-Paxos disks, add {option('protocol', ProtocolName.MULTI)}."
    return heading


def _wrapped(text: str) -> str:
    return "\n".join(wrapped(text, text_width()))


def _unchecked_places(paths: LabPaths, world: WorldName | None) -> list[str]:
    return unchecked_clusters(paths, world) + unchecked_disks(paths, world)


def _no_cluster_error(
    paths: LabPaths, world: WorldName | None, node_count: int | None, protocol: ProtocolName | None
) -> LabError:
    hints = ClusterHints(world, node_count, protocol or ProtocolName.SINGLE)
    if world == WorldName.DOCKER:
        return LabError(f"no Docker cluster found; start one with `{hints.up}`")
    start = hints.how_to_start()
    if unchecked := _unchecked_places(paths, world):
        return incomplete_search_error(unchecked, start)
    size = "" if node_count is None else f" of {node_count} nodes"
    if protocol == ProtocolName.MULTI:
        return LabError(f"found no Multi-Paxos cluster{size}; {start}")
    return LabError(f"found no running cluster{size} and no state directories; {start}")


def _stopped_throwaway_notice(paths: LabPaths) -> str:
    """Return a sentence if the cluster that ``up`` started last had throwaway disks."""
    last = next(iter(started_clusters(paths)), None)
    if last is None or not last.is_throwaway:
        return ""
    return (
        f"The {describe_cluster(last)} have stopped, and their throwaway disks are "
        "no longer used. The following is another cluster, which ran the built-in code."
    )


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
