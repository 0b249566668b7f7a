"""The lab directory's current cluster: of those that are running, the one that ``up`` started last.

Commands use this module to choose their default cluster. If each command chose for itself, a
scenario could report on our code while the user's code was up.

``state/current.json`` records only the order and the settings of the ``up`` commands. Whether a
cluster still runs is checked each time, so an outdated record does no harm. The Docker engine says
which containers exist, and whose code they run.

Local processes end with their daemon, so a scenario borrows them: it takes a lock
(:func:`mark_borrowed`), ends the live run, and starts a new one afterwards.
"""

import json
import os
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import IO

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.live_client import cluster_daemons
from orchestrator.admin.spec_wording import describe_cluster
from orchestrator.admin.stored_spec import read_spec, spec_record
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.backends.topology import DEFAULT_NODE_COUNT, NODE_COUNTS
from orchestrator.utils.errors import LabError
from orchestrator.utils.locks import WAIT_FOR_IT, in_use, own_folder, writing
from orchestrator.utils.paths import LabPaths
from paxos.protocols import SINGLE

# The Docker backend is slow to import, and a command to a daemon does not need it.
# ruff: noqa: PLC0415


@dataclass(frozen=True, slots=True)
class RunningCluster:
    """A cluster that is up.

    Attributes:
        daemon: the daemon of its live run. Containers may have none yet, and no cluster has one
            while a scenario borrows it.
    """

    spec: ClusterSpec
    daemon: LiveClient | None = None


def record_path(paths: LabPaths) -> Path:
    """Return the path of the file that each ``up`` writes."""
    return paths.state / "current.json"


def make_current(paths: LabPaths, spec: ClusterSpec) -> None:
    """Record that ``up`` has started this cluster, or has found it running."""
    specs = [spec, *(other for other in started_clusters(paths) if _key(other) != _key(spec))]
    path = record_path(paths)
    temporary = path.with_suffix(f".{os.getpid()}")
    with writing(paths, paths.state):
        paths.state.mkdir(parents=True, exist_ok=True)
        temporary.write_text(
            json.dumps([spec_record(started) for started in specs]), encoding="utf-8"
        )
        temporary.replace(path)


def started_clusters(paths: LabPaths) -> list[ClusterSpec]:
    """List the clusters that ``up`` has started, the latest first. They may have stopped since."""
    try:
        return [read_spec(record)[0] for record in json.loads(record_path(paths).read_bytes())]
    except OSError, ValueError, TypeError:
        # Without the record, the clusters that are running are still found.
        return []


def container_sizes(paths: LabPaths) -> list[int]:
    """List all sizes of the ordinary container clusters, in the order in which they are used."""
    started = [spec.node_count for spec in started_clusters(paths) if spec.is_ordinary_docker]
    return list(dict.fromkeys([*started, DEFAULT_NODE_COUNT, *NODE_COUNTS]))


def running_clusters(
    paths: LabPaths, world: str | None = None, node_count: int | None = None, *, tidies: bool = True
) -> Iterator[RunningCluster]:
    """Yield the running clusters that match the user's options, the current one first.

    Clusters that ``up`` did not start, such as those of ``docker compose up``, come last.

    Args:
        tidies: as for :func:`run_owners`.
    """
    daemons = {_key(owner.spec): owner for owner in cluster_daemons(paths, tidies=tidies)}
    specs = {_key(spec): spec for spec in started_clusters(paths)}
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
        for count in container_sizes(paths):
            spec = ClusterSpec("docker", count, disks=disks)
            specs.setdefault(_key(spec), spec)

    ordinary = cache(running_containers)
    throwaway = cache(lambda: throwaway_containers(paths))
    for key, spec in specs.items():
        if world not in {None, spec.world} or node_count not in {None, spec.node_count}:
            continue
        is_throwaway = spec.world == "docker" and spec.is_throwaway
        if is_throwaway and (actual_spec := throwaway().get(spec.node_count)):
            # Prefer an equal record, because it also has the path of the user's file.
            yield RunningCluster(spec if spec == actual_spec else actual_spec, daemons.get(key))
        elif key in daemons or is_borrowed(paths, spec):
            yield RunningCluster(spec, daemons.get(key))
        elif spec.is_ordinary_docker and spec.node_count in ordinary():
            yield RunningCluster(ordinary()[spec.node_count])


def throwaway_containers(paths: LabPaths) -> dict[int, ClusterSpec]:
    """Ask the engine for the throwaway containers of this lab directory's ``up``, by size.

    They count even if all have exited, so that a restart of Docker does not make the next
    scenario run the built-in code instead of the user's.
    """
    from orchestrator.backends.docker.context import engine_address, other_machine
    from orchestrator.backends.selection import engine_answers

    if other_machine(engine_address()) is not None or not engine_answers():
        return {}
    from orchestrator.backends.docker.engine import connect, layout_for
    from orchestrator.backends.docker.ownership import other_owner
    from orchestrator.backends.docker.throwaway import spec_of_up

    specs = {}
    with connect() as api:
        for count in NODE_COUNTS:
            spec = spec_of_up(api, count)
            if spec and not other_owner(api, paths, layout_for(spec)):
                specs[count] = spec
    return specs


def current_throwaway(
    paths: LabPaths, is_wanted: Callable[[ClusterSpec], bool]
) -> ClusterSpec | None:
    """Return the first running cluster that is wanted, if it consists of throwaway containers."""
    specs = (cluster.spec for cluster in running_clusters(paths, tidies=False))
    spec = next(filter(is_wanted, specs), None)
    return spec if spec and spec.world == "docker" and spec.is_throwaway else None


def current_cluster(
    paths: LabPaths, world: str | None = None, node_count: int | None = None
) -> RunningCluster | None:
    """Return the first of :func:`running_clusters`, if there is one."""
    return next(running_clusters(paths, world, node_count), None)


def mark_borrowed(paths: LabPaths, spec: ClusterSpec) -> IO[bytes]:
    """Mark a daemon's cluster as borrowed by this process, until the returned file is closed.

    The cluster then stays current without its daemon. A daemon that starts meanwhile continues
    with its throwaway disks.

    Raises:
        LabError: another command has borrowed the cluster.
    """
    return own_folder(paths, _lock_folder(paths, spec), f"the {describe_cluster(spec)}")


def is_borrowed(paths: LabPaths, spec: ClusterSpec) -> bool:
    """Return whether a running process has called :func:`mark_borrowed` for this cluster."""
    return in_use(_lock_folder(paths, spec))


def need_not_borrowed(paths: LabPaths, world: str | None, node_count: int | None) -> None:
    """Check that no command has borrowed a cluster that matches the user's options.

    Raises:
        LabError: a command has borrowed one.
    """
    for spec in started_clusters(paths):
        matches = world in {None, spec.world} and node_count in {None, spec.node_count}
        if matches and is_borrowed(paths, spec):
            raise borrowed_error(spec)


def borrowed_error(spec: ClusterSpec) -> LabError:
    """Return the error for a command that needs a borrowed cluster."""
    return LabError(f"another run uses the {describe_cluster(spec)}: {WAIT_FOR_IT}")


def running_containers() -> dict[int, ClusterSpec]:
    """Ask the engine for the ordinary clusters of containers that are up, by size."""
    from orchestrator.backends.docker.containers import containers_protocol
    from orchestrator.backends.selection import clusters_up

    return {
        count: ClusterSpec("docker", count, protocol=containers_protocol(count) or SINGLE.name)
        for count in clusters_up()
    }


def _key(spec: ClusterSpec) -> str:
    """Return a name that no two clusters can have while both are running."""
    return f"{spec.world}-{spec.node_count}{'-unsafe' if spec.is_throwaway else ''}"


def _lock_folder(paths: LabPaths, spec: ClusterSpec) -> Path:
    return paths.state / "borrowed" / _key(spec)
