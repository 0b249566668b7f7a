"""Ownership of container clusters, for users or checkouts that share a Docker engine.

Everyone has the same default names, so one user could pause, recreate or delete another's
cluster. `make up` therefore creates an owner record: an empty volume whose labels name the lab
directory that created the cluster. The record lasts as long as the disks. The Compose file declares
the volume, so that `docker compose down -v` removes it. A cluster without these labels, such as
one from `docker compose up` or from release 0.1.0, can be used by anyone.

The labels are not on a data volume, because Compose offers to recreate a volume whose labels have
changed, which would erase promises. The cost is that `docker volume prune` can remove the record.
"""

import contextlib
import secrets
import socket
from typing import Any, Final

import docker
from docker.errors import NotFound

from orchestrator.backends.docker.engine import COUNT_LABEL, HOME_LABEL, containers_of, doing
from orchestrator.backends.docker.lab.lab_service import own_home_on_host
from orchestrator.backends.docker.names import LABEL
from orchestrator.backends.topology import Layout
from orchestrator.utils.container import IN_CONTAINER
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.permissions import owner_problem

_FOLDER_LABEL: Final = f"{HOME_LABEL}.folder"
_MACHINE_LABEL: Final = f"{HOME_LABEL}.machine"
_ID_FILE: Final = "home-id"


def note_of(layout: Layout) -> str:
    """Return the name of the volume that records a cluster's owner."""
    return f"{layout.project}_home"


def other_owner(api: docker.APIClient, paths: LabPaths, layout: Layout) -> str | None:
    """Return an error message if another lab directory owns the cluster, or else ``None``."""
    return _conflict_message(paths, layout, _read(api, layout))


def need_own(api: docker.APIClient, paths: LabPaths, layout: Layout) -> None:
    """Check that no other lab directory owns the cluster.

    Raises:
        LabError: another lab directory owns the cluster.
    """
    sentence = other_owner(api, paths, layout)
    if sentence is not None:
        raise LabError(sentence)


def claim(api: docker.APIClient, paths: LabPaths, layout: Layout) -> None:
    """Record this lab directory as the cluster's owner.

    Raises:
        LabError: another lab directory claimed it first.
    """
    wanted = {
        LABEL: "1",
        COUNT_LABEL: str(layout.node_count),
        HOME_LABEL: _identity(paths),
        _FOLDER_LABEL: str(paths.home),
        _MACHINE_LABEL: socket.gethostname(),
        # Compose warns about a declared volume that lacks these.
        "com.docker.compose.project": layout.project,
        "com.docker.compose.volume": "home",
    }
    need_own(api, paths, layout)
    if _read(api, layout) != wanted:
        # The labels differ if Compose created the volume, or if the lab directory has moved.
        # A volume's labels cannot be changed, so remove the volume and create it again.
        release(api, layout)
    with doing(f"recording the owner of {layout.project}"):
        # If two commands race, the engine keeps the first volume and returns it to both.
        made = api.create_volume(note_of(layout), labels=wanted)
    sentence = _conflict_message(paths, layout, made["Labels"] or {})
    if sentence is not None:
        raise LabError(sentence)


def release(api: docker.APIClient, layout: Layout) -> None:
    """Remove a cluster's owner record."""
    with doing(f"removing the owner record of {layout.project}"), contextlib.suppress(NotFound):
        api.inspect_volume(note_of(layout))
        # The container that formats the disks mounts the record, so remove that container first.
        # This is safe, because the container has exited and each `up` recreates it.
        for name in containers_of(api, layout):
            if name.endswith(f"{layout.project}_format"):
                api.remove_container(name, force=True)
        api.remove_volume(note_of(layout))


def _read(api: docker.APIClient, layout: Layout) -> dict[str, Any]:
    """Return the labels of a cluster's owner record, or ``{}`` if it has none."""
    with doing(f"reading the owner of {layout.project}"):
        try:
            labels: dict[str, Any] = api.inspect_volume(note_of(layout))["Labels"] or {}
        except NotFound:
            return {}
    return labels if HOME_LABEL in labels else {}


def _conflict_message(paths: LabPaths, layout: Layout, labels: dict[str, Any]) -> str | None:
    folder = labels.get(_FOLDER_LABEL)
    machine = labels.get(_MACHINE_LABEL)
    # The cluster is ours if either the path or the ID matches. The path still matches after
    # `state/` was deleted, and the ID still matches after the directory was moved.
    here = (folder, machine) == (str(paths.home), socket.gethostname())
    if not labels or here or labels.get(HOME_LABEL) == _identity(paths):
        return None
    # The lab container has its own host name, and mounts the directory at another path.
    if IN_CONTAINER and folder == own_home_on_host():
        return None
    elsewhere = "" if machine == socket.gethostname() else f" on {machine}"
    return (
        f"the cluster {layout.project} belongs to the lab in {folder}{elsewhere}. If that is "
        "yours, add --take-over to `paxos-lab up`, `down` or `clean`. Otherwise use "
        f'{local_processes()}, or see "Several clusters" in docs/how-to/run-a-cluster.md'
    )


def _identity(paths: LabPaths) -> str:
    """Return this lab directory's random ID, which is stored in ``state/`` and survives a move.

    Raises:
        LabError: the ID file cannot be read or written.
    """
    path = paths.state / _ID_FILE
    try:
        with contextlib.suppress(FileNotFoundError):
            return path.read_text(encoding="utf-8")
        path.parent.mkdir(parents=True, exist_ok=True)
        with contextlib.suppress(FileExistsError), path.open("x", encoding="utf-8") as file:
            file.write(secrets.token_hex(16))
        return path.read_text(encoding="utf-8")
    except OSError as error:
        raise LabError(
            owner_problem(paths, path, error)
            or f"{LabPaths.shown(path)} cannot be used: {error.strerror}"
        ) from error
