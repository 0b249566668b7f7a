"""Copies of the nodes' volumes on the host, and the writing of files back into a volume."""

import contextlib
import io
import tarfile
from pathlib import Path
from typing import Any, Final

import docker

from orchestrator.backends.disk_owner import NODE_USER, OWNER_PROBLEM
from orchestrator.backends.docker import engine
from orchestrator.backends.docker.disk_commands import copy_state
from orchestrator.backends.state_directory import read_state_directory
from orchestrator.backends.topology import DEFAULT_PROJECT, Layout
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.protocols import protocol_info

_COPY_ATTEMPTS: Final = 3


def disk_folder(paths: LabPaths, layout: Layout) -> Path:
    """Return the directory for copies of a container cluster's disks."""
    default = layout.settings.project == DEFAULT_PROJECT and not layout.unsafe
    name = str(layout.node_count) if default else layout.project
    return paths.state / "docker" / f"{name}{protocol_info(layout.protocol).path_suffix}"


def write_state(api: docker.APIClient, container: str, folder: str, source: Path) -> None:
    """Copy files into the state directory of a stopped container.

    Args:
        folder: the path of the state directory in the container.

    Raises:
        LabError: the engine refused.
    """
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w") as archive:
        for path in sorted(source.iterdir()):
            member = archive.gettarinfo(path, arcname=path.name)
            member.uid = NODE_USER
            member.gid = NODE_USER
            member.mode = 0o644
            with path.open("rb") as content:
                archive.addfile(member, content)
    with engine.doing(f"writing {folder} of {container}"):
        api.put_archive(container, folder, data.getvalue())


def copy_steadily(
    api: docker.APIClient, container: str, folder: str, target: Path
) -> dict[str, Any]:
    """Copy a state directory out of a container, and return its parsed contents.

    A copy can be inconsistent if the node was writing at the time, so a copy that cannot be
    parsed is made again.

    Raises:
        LabError: the engine refused, or the copy is damaged.
    """

    def read(problem: str) -> dict[str, Any]:
        return read_state_directory(target) | ({OWNER_PROBLEM: problem} if problem else {})

    for _ in range(_COPY_ATTEMPTS - 1):
        problem = copy_state(api, container, folder, target)
        with contextlib.suppress(LabError):
            return read(problem)
    return read(copy_state(api, container, folder, target))
