"""Read-only access to the files on a cluster's disks: local directories or Docker volumes."""

import contextlib
import stat
import tempfile
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

from node.state.file_names import START_RECORD_PREFIX
from node.state.files import LOCK
from orchestrator.admin.discovery import FoundCluster
from orchestrator.admin.inspector import local_nodes, open_inspector
from orchestrator.backends.base import Cluster
from orchestrator.backends.disk_owner import directory_problem
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.spec import ClusterSpec
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.events import node_key
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName


@dataclass(frozen=True, slots=True)
class DiskCopy:
    """The files of one disk, the place they came from, and the cluster they should belong to.

    ``owner_problem`` says why the node may not use the files, if they belong to another user.
    """

    place: str
    cluster: str
    files: dict[str, bytes]
    owner_problem: str = ""


@dataclass(frozen=True, slots=True)
class Disks:
    """The disks of a cluster.

    Attributes:
        copy: takes a member's name, and may raise ``LabError``.
    """

    members: tuple[str, ...]
    protocol: ProtocolName
    copy: Callable[[str], DiskCopy]


def disks_of(paths: LabPaths, cluster: FoundCluster) -> Disks:
    """Return the disks of a cluster that was found."""
    if cluster.world == WorldName.DOCKER:
        return volumes(cluster.spec)
    return directories(local_nodes(paths, cluster))


def disks_in_use(cluster: Cluster, spec: ClusterSpec) -> Disks:
    """Return the disks of an open cluster that was created with these settings."""
    if isinstance(cluster, LocalCluster):
        return directories(cluster)
    return volumes(replace(spec, protocol=cluster.membership.protocol))


def directories(cluster: LocalCluster) -> Disks:
    """Return the disks of local processes."""
    folder, name, _ = cluster.disks

    def copy(node: str) -> DiskCopy:
        place = f"directory {LabPaths.shown(folder / node)}"
        return DiskCopy(place, name, files_in(folder / node), directory_problem(folder / node))

    return Disks(cluster.members, cluster.membership.protocol, copy)


def volumes(spec: ClusterSpec) -> Disks:
    """Return the disks of containers, which need not exist any more."""

    def copy(node: str) -> DiskCopy:
        # Local clusters do not need the Docker client, which is slow to import.
        from orchestrator.backends.docker.disk_commands import copy_state  # noqa: PLC0415

        with (
            open_inspector(spec) as cluster,
            cluster.reader(node) as source,
            tempfile.TemporaryDirectory(prefix="paxos-lab-") as folder,
        ):
            problem = copy_state(cluster.api, *source, Path(folder, node)) if source else ""
            place = f"volume {cluster.layout.volume_name(node_key(node))}"
            return DiskCopy(place, cluster.layout.project, files_in(Path(folder, node)), problem)

    return Disks(tuple(f"n{number + 1}" for number in range(spec.node_count)), spec.protocol, copy)


def files_in(folder: Path) -> dict[str, bytes]:
    """Read a state directory's files. A missing directory has none."""
    files = {}
    try:
        for path in sorted(folder.iterdir()) if folder.exists() else ():
            # A running node may rename or remove a segment at any moment.
            with contextlib.suppress(FileNotFoundError):
                is_record = path.name.startswith(START_RECORD_PREFIX)
                if path.name not in {LOCK, "lost+found"} and not is_record:
                    is_log = path.name.startswith("segment") and path.suffix == ".jsonl"
                    files[path.name] = _read_segment(path) if is_log else b""
    except OSError as error:
        raise LabError(
            f"cannot read {LabPaths.shown(folder)}: {error.strerror}; "
            "check that it is a directory that you may read"
        ) from error
    return files


def _read_segment(path: Path) -> bytes:
    try:
        if stat.S_ISREG(path.stat().st_mode):
            return path.read_bytes()
        problem = "it is not a regular file; restore the segment"
    except FileNotFoundError:
        if not path.is_symlink():
            raise
        problem = f"it is a link to {path.readlink()}, which does not exist; restore that file"
    except OSError as error:
        problem = f"{error.strerror}; check the file's owner and permissions"
    raise LabError(f"cannot read {LabPaths.shown(path)}: {problem}")
