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
from dataclasses import asdict, dataclass
from functools import cache
from pathlib import Path
from typing import IO, Any

from orchestrator.admin.clients.http_client import DaemonPlan, LiveClient, up_options
from orchestrator.admin.live_client import run_owners
from orchestrator.backends.topology import DEFAULT_NODE_COUNT, NODE_COUNTS
from orchestrator.utils.classes_file import ClassesFile
from orchestrator.utils.errors import LabError
from orchestrator.utils.locks import WAIT_FOR_IT, in_use, own_folder, writing
from orchestrator.utils.paths import LabPaths
from paxos.protocols import MULTI, SINGLE

# The Docker backend is slow to import, and a command to a daemon does not need it.
# ruff: noqa: PLC0415


@dataclass(frozen=True, slots=True)
class RunningCluster:
    """A cluster that is up.

    Attributes:
        plan: its world, size and settings.
        daemon: the daemon of its live run. Containers may have none yet, and no cluster has one
            while a scenario borrows it.
    """

    plan: DaemonPlan
    daemon: LiveClient | None = None

    @property
    def description(self) -> str:
        """A phrase such as ``5 containers with my_paxos.py``."""
        plan = self.plan
        protocol = "Multi-Paxos " if plan.protocol == MULTI.name else ""
        kind = "containers" if plan.world == "docker" else "local processes"
        nodes = f"{plan.node_count} {protocol}{kind}"
        if plan.classes:
            return f"{nodes} with {plan.classes.name}"
        return f"{nodes} with {up_options(plan.unsafe)}" if plan.unsafe else nodes


def world_sentence(world: str, node_count: int, protocol: str) -> str:
    """Return the first line of ``status``, ``state`` and ``logs``, which names their cluster."""
    world_name = "docker" if world == "docker" else "local processes"
    return f"World: {world_name}, {node_count} nodes{', Multi-Paxos' if protocol == MULTI.name else ''}."


def record_path(paths: LabPaths) -> Path:
    """Return the path of the file that each ``up`` writes."""
    return paths.state / "current.json"


def make_current(paths: LabPaths, plan: DaemonPlan) -> None:
    """Record that ``up`` has started this cluster, or has found it running."""
    plans = [plan, *(other for other in started_clusters(paths) if _key(other) != _key(plan))]
    path = record_path(paths)
    temporary = path.with_suffix(f".{os.getpid()}")
    with writing(paths, paths.state):
        paths.state.mkdir(parents=True, exist_ok=True)
        temporary.write_text(json.dumps([asdict(started) for started in plans]), encoding="utf-8")
        temporary.replace(path)


def started_clusters(paths: LabPaths) -> list[DaemonPlan]:
    """List the clusters that ``up`` has started, the latest first. They may have stopped since."""
    try:
        return [_read_plan(**fields) for fields in json.loads(record_path(paths).read_bytes())]
    except OSError, ValueError, TypeError:
        # Without the record, the clusters that are running are still found.
        return []


def container_sizes(paths: LabPaths) -> list[int]:
    """List all sizes of the ordinary container clusters, in the order in which they are used."""
    started = [plan.node_count for plan in started_clusters(paths) if is_ordinary_docker(plan)]
    return list(dict.fromkeys([*started, DEFAULT_NODE_COUNT, *NODE_COUNTS]))


def needs_no_daemon(plan: DaemonPlan) -> bool:
    """Return whether the nodes keep running without a daemon, as containers do."""
    return plan.world == "docker"


def is_ordinary_docker(plan: DaemonPlan) -> bool:
    """Return whether a plan is for the containers whose volumes ``down`` keeps."""
    return plan.world == "docker" and not plan.unsafe


def running_clusters(
    paths: LabPaths, world: str | None = None, node_count: int | None = None, *, tidies: bool = True
) -> Iterator[RunningCluster]:
    """Yield the running clusters that match the user's options, the current one first.

    Clusters that ``up`` did not start, such as those of ``docker compose up``, come last.

    Args:
        tidies: as for :func:`run_owners`.
    """
    daemons = {_key(owner): owner for owner in run_owners(paths, tidies=tidies) if owner.is_daemon}
    plans = {_key(plan): plan for plan in started_clusters(paths)}
    for key, daemon in daemons.items():
        recorded = plans.get(key)
        if recorded is None or (recorded.unsafe, recorded.protocol) != (
            daemon.unsafe,
            daemon.protocol,
        ):
            plans[key] = plan_of(daemon)
    for flag in ("disk-faults", ""):
        for plan in (DaemonPlan("docker", count, unsafe=flag) for count in container_sizes(paths)):
            plans.setdefault(_key(plan), plan)

    ordinary = cache(_running_containers)
    throwaway = cache(lambda: throwaway_containers(paths))
    for key, plan in plans.items():
        if world not in {None, plan.world} or node_count not in {None, plan.node_count}:
            continue
        is_throwaway = plan.world == "docker" and plan.unsafe
        if is_throwaway and (actual_plan := throwaway().get(plan.node_count)):
            # Prefer an equal record, because it also has the path of the user's file.
            yield RunningCluster(plan if plan == actual_plan else actual_plan, daemons.get(key))
        elif key in daemons or is_borrowed(paths, plan):
            yield RunningCluster(plan, daemons.get(key))
        elif is_ordinary_docker(plan) and plan.node_count in ordinary():
            yield RunningCluster(ordinary()[plan.node_count])


def throwaway_containers(paths: LabPaths) -> dict[int, DaemonPlan]:
    """Ask the engine for the throwaway containers of this lab directory's ``up``, by size.

    They count even if all have exited, so that a restart of Docker does not make the next
    scenario run the built-in code instead of the user's.
    """
    from orchestrator.backends.docker.context import engine_address, other_machine
    from orchestrator.backends.selection import engine_answers

    if other_machine(engine_address()) is not None or not engine_answers():
        return {}
    from orchestrator.backends.docker.engine import connect
    from orchestrator.backends.docker.ownership import other_owner
    from orchestrator.backends.docker.throwaway import layout_for, settings_of_up

    plans = {}
    with connect() as api:
        for count in NODE_COUNTS:
            settings = settings_of_up(api, count)
            if settings and not other_owner(api, paths, layout_for(count, settings)):
                flag = throwaway_flag(settings.variant, settings.snapshot, manual=settings.manual)
                plans[count] = DaemonPlan(
                    "docker",
                    count,
                    unsafe=flag,
                    protocol=settings.protocol,
                    classes=settings.snapshot,
                )
    return plans


def throwaway_flag(variant: str | None, classes: ClassesFile | None, *, manual: bool) -> str:
    """Return the value of ``DaemonPlan.unsafe`` for nodes with throwaway disks."""
    if classes:
        return "manual --classes" if manual else "classes"
    return ("manual" if manual else "disk-faults") + (f" --variant {variant}" if variant else "")


def current_throwaway(
    paths: LabPaths, is_wanted: Callable[[DaemonPlan], bool]
) -> DaemonPlan | None:
    """Return the first running cluster that is wanted, if it consists of throwaway containers."""
    plans = (cluster.plan for cluster in running_clusters(paths, tidies=False))
    plan = next(filter(is_wanted, plans), None)
    return plan if plan and plan.world == "docker" and plan.unsafe else None


def current_cluster(
    paths: LabPaths, world: str | None = None, node_count: int | None = None
) -> RunningCluster | None:
    """Return the first of :func:`running_clusters`, if there is one."""
    return next(running_clusters(paths, world, node_count), None)


def plan_of(daemon: LiveClient) -> DaemonPlan:
    """Return the settings that a daemon's discovery file gives. It lacks the user's classes."""
    cluster = daemon.world, daemon.node_count, daemon.port_base
    return DaemonPlan(*cluster, unsafe=daemon.unsafe, protocol=daemon.protocol)


def mark_borrowed(paths: LabPaths, plan: DaemonPlan) -> IO[bytes]:
    """Mark a daemon's cluster as borrowed by this process, until the returned file is closed.

    The cluster then stays current without its daemon. A daemon that starts meanwhile continues
    with its throwaway disks.

    Raises:
        LabError: another command has borrowed the cluster.
    """
    return own_folder(paths, _lock_folder(paths, plan), f"the {RunningCluster(plan).description}")


def is_borrowed(paths: LabPaths, plan: DaemonPlan) -> bool:
    """Return whether a running process has called :func:`mark_borrowed` for this cluster."""
    return in_use(_lock_folder(paths, plan))


def need_not_borrowed(paths: LabPaths, world: str | None, node_count: int | None) -> None:
    """Check that no command has borrowed a cluster that matches the user's options.

    Raises:
        LabError: a command has borrowed one.
    """
    for plan in started_clusters(paths):
        matches = world in {None, plan.world} and node_count in {None, plan.node_count}
        if matches and is_borrowed(paths, plan):
            raise borrowed_error(plan)


def borrowed_error(plan: DaemonPlan) -> LabError:
    """Return the error for a command that needs a borrowed cluster."""
    return LabError(f"another run uses the {RunningCluster(plan).description}: {WAIT_FOR_IT}")


def _running_containers() -> dict[int, DaemonPlan]:
    from orchestrator.backends.docker.containers import containers_protocol
    from orchestrator.backends.selection import clusters_up

    return {
        count: DaemonPlan("docker", count, protocol=containers_protocol(count) or SINGLE.name)
        for count in clusters_up()
    }


def _key(cluster: DaemonPlan | LiveClient) -> str:
    """Return a name that no two clusters can have while both are running."""
    return f"{cluster.world}-{cluster.node_count}{'-unsafe' if cluster.unsafe else ''}"


def _read_plan(classes: dict[str, str] | None, **fields: Any) -> DaemonPlan:
    return DaemonPlan(**fields, classes=ClassesFile(**classes) if classes else None)


def _lock_folder(paths: LabPaths, plan: DaemonPlan) -> Path:
    return paths.state / "borrowed" / _key(plan)
