"""The record of the clusters that ``up`` has started, and the marks of borrowed clusters.

``state/current.json`` records only the order and the settings of the ``up`` commands. ``discovery``
checks each time whether a cluster still runs, so an outdated record does no harm.

Local processes end with their daemon, so a scenario borrows them: it takes a lock
(:func:`mark_borrowed`), ends the live run, and starts a new one afterwards.
"""

import json
import os
from pathlib import Path
from typing import IO

from orchestrator.admin.spec_wording import describe_cluster
from orchestrator.admin.stored_spec import read_spec, spec_record
from orchestrator.backends.spec import ClusterSpec
from orchestrator.utils.errors import LabError
from orchestrator.utils.locks import WAIT_FOR_IT, in_use, own_folder, writing
from orchestrator.utils.paths import LabPaths
from paxos.worlds import WorldName


def record_path(paths: LabPaths) -> Path:
    """Return the path of the file that each ``up`` writes."""
    return paths.state / "current.json"


def make_current(paths: LabPaths, spec: ClusterSpec) -> None:
    """Record that ``up`` has started this cluster, or has found it running."""
    specs = [
        spec,
        *(other for other in started_clusters(paths) if cluster_key(other) != cluster_key(spec)),
    ]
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


def need_not_borrowed(paths: LabPaths, world: WorldName | None, node_count: int | None) -> None:
    """Check that no command has borrowed a cluster that matches the user's options.

    Raises:
        LabError: a command has borrowed one.
    """
    for spec in started_clusters(paths):
        if spec.matches(world, node_count) and is_borrowed(paths, spec):
            raise borrowed_error(spec)


def borrowed_error(spec: ClusterSpec) -> LabError:
    """Return the error for a command that needs a borrowed cluster."""
    return LabError(f"another run uses the {describe_cluster(spec)}: {WAIT_FOR_IT}")


def cluster_key(spec: ClusterSpec) -> str:
    """Return a name that no two clusters can have while both are running."""
    return f"{spec.world}-{spec.node_count}{'-unsafe' if spec.is_throwaway else ''}"


def _lock_folder(paths: LabPaths, spec: ClusterSpec) -> Path:
    return paths.state / "borrowed" / cluster_key(spec)
