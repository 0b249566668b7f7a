"""Stopping and removal of container clusters, their data and their images.

A ``Layout`` holds the names and addresses of one cluster. A lab directory is where one user's runs
and state are stored. Several can share a Docker engine, so each cluster records its owner.
"""

import contextlib
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from itertools import compress
from pathlib import Path
from typing import Final

import docker
from docker.errors import APIError, NotFound

from orchestrator.backends import own_files
from orchestrator.backends.docker import engine
from orchestrator.backends.docker.compose.compose_file import made_path
from orchestrator.backends.docker.containers import with_current_names
from orchestrator.backends.docker.images.builder import (
    IMAGE_OF_TARGET,
    build_leftovers,
    has_image,
    remove_images,
)
from orchestrator.backends.docker.images.commands import Say
from orchestrator.backends.docker.in_use import remove_unused_network, volume_users
from orchestrator.backends.docker.lab import lab_service
from orchestrator.backends.docker.lock import GONE_OR_BUSY, need_unlocked
from orchestrator.backends.docker.names import (
    LAB_IMAGE,
    LAB_LABEL,
    LABEL,
    identity_volume_name,
    lab_network_name,
)
from orchestrator.backends.docker.ownership import note_of, other_owner, release
from orchestrator.backends.docker.trial_resources import abandoned
from orchestrator.backends.docker.volume_files import disk_folder
from orchestrator.backends.topology import Layout
from orchestrator.utils.container import IN_CONTAINER
from orchestrator.utils.counts import counted
from orchestrator.utils.errors import LabError
from orchestrator.utils.locks import WAIT_FOR_IT, in_use
from orchestrator.utils.paths import PROJECT, LabPaths
from orchestrator.utils.permissions import owner_problem
from orchestrator.utils.threads import at_once
from paxos.protocols import PROTOCOL_NAMES

_STOP_TIMEOUT_S: Final = 5
_REMOVAL_TIMEOUT_S: Final = 60


@dataclass(frozen=True, slots=True)
class LabResources:
    """The Docker objects and local files that the orchestrator has created.

    Attributes:
        containers: the containers of the nodes, and of the services ``format`` and ``lab``.
        notes: the volumes that record a cluster's owner.
        folders: paths under ``state/``.
        others: a message for each cluster that another lab directory owns. The objects of
            those clusters are not listed.
        identities: the volumes that record a cluster's ID.
    """

    containers: tuple[str, ...] = ()
    networks: tuple[str, ...] = ()
    volumes: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    images: tuple[str, ...] = ()
    folders: tuple[Path, ...] = ()
    others: tuple[str, ...] = ()
    identities: tuple[str, ...] = ()

    def __bool__(self) -> bool:
        on_engine = (self.containers, self.networks, self.volumes, self.notes, self.images)
        return any((*on_engine, self.identities, self.folders))

    def rows(self) -> list[str]:
        """Return one line of text for each kind of object."""
        kinds = {
            "container": self.containers,
            "network": self.networks,
            "volume": self.volumes,
            "owner record": self.notes,
            "identity record": self.identities,
            "image": self.images,
            "folder": [LabPaths.shown(path) for path in self.folders if not path.is_file()],
            "file": [LabPaths.shown(path) for path in self.folders if path.is_file()],
        }
        return [
            f"{counted(len(names), kind)}: {', '.join(names)}"
            for kind, names in kinds.items()
            if names
        ]


def take_over(node_counts: Sequence[int]) -> None:
    """Remove the owner records of these clusters, so that this lab directory may use them.

    Raises:
        LabError: no engine answers.
    """
    with engine.connect() as api:
        for layout in _layouts(node_counts):
            release(api, layout)


def take_down(paths: LabPaths, node_counts: Sequence[int], say: Say) -> LabResources:
    """Remove the containers and networks of these clusters, whatever their state.

    Throwaway volumes are removed too, unless a user's container mounts one.

    Args:
        paths: the lab directory. Clusters that another lab directory owns are left alone.

    Returns:
        What was removed, and the volumes that are kept.

    Raises:
        LabError: a run uses a cluster, or something could not be removed.
    """
    containers: list[str] = []
    networks: list[str] = []
    volumes: list[str] = []
    with engine.connect() as api:
        layouts, others = _own_layouts(api, paths, node_counts)
        for layout in layouts:
            need_unlocked(api, layout)
        for layout in layouts:
            # If `down` runs in a `lab` container, it must not remove those containers, because it
            # would kill its own process.
            if not IN_CONTAINER:
                containers += _remove_lab_containers(api, layout, say)
            removed, network_names = _take_down(api, layout, say)
            containers += removed
            networks += network_names
            disks = engine.volumes_of(api, layout)
            if layout.unsafe and disks and not volume_users(api, disks):
                say(f"{layout.project}: removing {counted(len(disks), 'throwaway volume')}")
                _remove_volumes(api, disks)
                disks = []
            volumes += disks
            if not disks:
                release(api, layout)
    return LabResources(tuple(containers), tuple(networks), tuple(volumes), others=tuple(others))


def _layouts(node_counts: Sequence[int]) -> list[Layout]:
    return [layout for count in node_counts for layout in engine.layouts_of(count)]


def _own_layouts(
    api: docker.APIClient, paths: LabPaths, node_counts: Sequence[int]
) -> tuple[list[Layout], list[str]]:
    """Return the clusters that this lab directory may change, and messages about the rest."""
    layouts = _layouts(node_counts)
    owners = at_once(lambda layout: other_owner(api, paths, layout), layouts)
    owned = [layout for layout, owner in zip(layouts, owners, strict=True) if owner is None]
    return owned, [owner for owner in owners if owner is not None]


def _take_down(api: docker.APIClient, layout: Layout, say: Say) -> tuple[list[str], list[str]]:
    """Remove a cluster's containers and networks, and return their names."""
    containers = engine.containers_of(api, layout)
    if containers:
        say(f"{layout.project}: stopping and removing {counted(len(containers), 'container')}")
    at_once(lambda name: remove_container(api, name), containers)
    lab_service.release_networks(api, layout, say)
    network_names = engine.networks_of(api, layout)
    if network_names:
        say(f"{layout.project}: removing {counted(len(network_names), 'network')}")
    are_removed = at_once(lambda name: remove_unused_network(api, name, say), network_names)
    # Each `up` writes this volume again.
    identity = identity_volume_name(layout)
    if _has_volume(api, identity) and not volume_users(api, [identity]):
        with engine.doing(f"removing the volume {identity}"):
            api.remove_volume(identity)
    return list(containers), list(compress(network_names, are_removed))


def _lab_networks(api: docker.APIClient, layout: Layout) -> list[str]:
    with engine.doing(f"listing the networks of {layout.project}"):
        networks = api.networks(filters={"label": LAB_LABEL})
    ours = [net["Name"] for net in networks if net["Labels"].get(LAB_LABEL) == layout.project]
    return [name for name in ours if name == lab_network_name(layout)]


def _remove_lab_containers(api: docker.APIClient, layout: Layout, say: Say) -> list[str]:
    """Remove the containers of the Compose service ``lab``, and return their names."""
    names = lab_service.removable_containers(api, layout)
    for name in names:
        say(f"{layout.project}: stopping and removing {name}")
        try:
            remove_container(api, name)
        except LabError as error:
            # A container of `docker compose run --rm` removes itself when it stops.
            cause = error.__cause__
            if not isinstance(cause, APIError) or cause.status_code not in GONE_OR_BUSY:
                raise
            with engine.doing(f"removing {name}"), contextlib.suppress(NotFound):
                api.wait(name, timeout=_REMOVAL_TIMEOUT_S, condition="removed")
    return names


def _has_volume(api: docker.APIClient, name: str) -> bool:
    with engine.doing(f"inspecting the volume {name}"), contextlib.suppress(NotFound):
        return bool(api.inspect_volume(name))
    return False


def remove_with_disks(api: docker.APIClient, layout: Layout) -> None:
    """Remove a cluster's containers, networks and volumes, without progress messages."""
    _take_down(api, layout, lambda _sentence: None)
    _remove_volumes(api, engine.volumes_of(api, layout))


def _remove_volumes(api: docker.APIClient, names: Iterable[str]) -> None:
    for name in names:
        with engine.doing(f"removing the volume {name}"):
            api.remove_volume(name)


def stop_nodes(api: docker.APIClient, layout: Layout, numbers: Sequence[int]) -> None:
    """Stop those of these nodes that are running.

    Raises:
        LabError: the engine refused.
    """
    containers = engine.containers_of(api, layout)
    for name in containers.keys() & map(
        with_current_names(layout, containers).container_name, numbers
    ):
        with engine.doing(f"stopping {name}"):
            _stop_container(api, name)


def remove_container(api: docker.APIClient, name: str) -> None:
    """Stop a container gracefully, then remove it."""
    with engine.doing(f"removing {name}"):
        _stop_container(api, name)
        api.remove_container(name, force=True)


def _stop_container(api: docker.APIClient, name: str) -> None:
    state = api.inspect_container(name)["State"]
    if state["Paused"]:
        # A paused process cannot handle signals.
        api.unpause(name)
    if state["Running"]:
        api.stop(name, timeout=_STOP_TIMEOUT_S)


def everything(
    lab_paths: LabPaths, node_counts: Sequence[int], *, engine: bool, images: bool
) -> LabResources:
    """List what :func:`remove` would remove.

    Args:
        engine: whether to include objects on the Docker engine.
        images: whether to include the node images.
    """
    resources = _on_engine(lab_paths, node_counts, images=images) if engine else LabResources()
    paths = [path for count in node_counts for path in _paths(lab_paths, count, resources.notes)]
    paths += own_files.announcement_paths(lab_paths)
    return replace(resources, folders=tuple(paths))


def _on_engine(paths: LabPaths, node_counts: Sequence[int], *, images: bool) -> LabResources:
    with engine.connect() as api:
        layouts, others = _own_layouts(api, paths, node_counts)
        leftovers = abandoned(api)

        def names(list_names: Callable[[docker.APIClient, Layout], Iterable[str]]) -> list[str]:
            return [name for layout in layouts for name in sorted(list_names(api, layout))]

        lab_containers = names(lab_service.removable_containers)
        containers = (*names(engine.containers_of), *lab_containers, *leftovers.containers)
        images = images and not _image_users(api, containers)
        return LabResources(
            containers=containers,
            networks=(*names(engine.networks_of), *names(_lab_networks), *leftovers.networks),
            volumes=(*names(engine.volumes_of), *leftovers.volumes),
            notes=tuple(name for name in map(note_of, layouts) if _has_volume(api, name)),
            images=_removable_images() if images else (),
            others=tuple(others),
            identities=tuple(
                name for name in map(identity_volume_name, layouts) if _has_volume(api, name)
            ),
        )


def _paths(lab_paths: LabPaths, node_count: int, notes: Sequence[str]) -> list[Path]:
    """Return the files and directories of the clusters of one size.

    Args:
        notes: the owner records of this lab directory's clusters.
    """
    layouts = engine.layouts_of(node_count)
    folders = own_files.local_folders(lab_paths, node_count)
    for layout in layouts:
        folders += [
            disk_folder(lab_paths, replace(layout, protocol=name)) for name in PROTOCOL_NAMES
        ]
    members = layouts[0].members
    paths = [path for folder in folders for path in own_files.cluster_paths(folder, members)]
    kinds = ("local", "docker", "docker-unsafe")
    files = [lab_paths.state / "live" / f"{kind}-{node_count}.stderr" for kind in kinds]
    # All lab directories write their Compose files into the project's directory.
    is_project = lab_paths.home.resolve() == PROJECT.resolve()
    if is_project or any(note_of(layout) in notes for layout in layouts):
        files += [made_path(PROJECT, layout) for layout in layouts]
    return paths + [path for path in files if path.is_file()]


def remove(paths: LabPaths, node_counts: Sequence[int], resources: LabResources, say: Say) -> None:
    """Remove what :func:`everything` found.

    Raises:
        LabError: a run uses a cluster, or something could not be removed.
    """
    for folder in (*resources.folders, *(path.parent for path in resources.folders)):
        if in_use(folder):
            raise LabError(f"a run uses {LabPaths.shown(folder)}: {WAIT_FOR_IT}")
    if (
        resources.containers
        or resources.networks
        or resources.volumes
        or resources.notes
        or resources.identities
    ):
        kept = take_down(paths, node_counts, say).volumes
        if resources.volumes:
            say(f"removing {counted(len(resources.volumes), 'volume')}")
        with engine.connect() as api:
            leftovers = abandoned(api)
            leftovers.remove(api)
            # Remove all disks or none, because a cluster cannot start with a few old disks.
            if users := " ".join(volume_users(api, resources.volumes)):
                raise LabError(
                    "the nodes' volumes were kept, because other containers mount them: "
                    f"remove those with `docker rm -f {users}`, and repeat this command"
                )
            _remove_volumes(api, sorted({*resources.volumes} & {*kept}))
            for layout in _layouts(node_counts):
                if note_of(layout) in resources.notes:
                    release(api, layout)
    if resources.images:
        say("removing the images and their build leftovers")
        remove_images()
    if resources.folders:
        say(f"removing the files in {LabPaths.shown(paths.state)}")
    for path in resources.folders:
        try:
            # A daemon that has just been stopped may have removed its own file.
            own_files.delete(path)
        except OSError as error:
            raise LabError(
                owner_problem(paths, path, error)
                or f"{LabPaths.shown(path)} cannot be removed: {error.strerror}"
            ) from error


def _removable_images() -> tuple[str, ...]:
    """Return the images of Paxos Lab that exist, and the leftovers of their builds."""
    return *filter(has_image, (*IMAGE_OF_TARGET.values(), LAB_IMAGE)), *build_leftovers()


def _image_users(api: docker.APIClient, ours: Sequence[str]) -> list[str]:
    """Return the containers, running or not, that may need the images and are not in ``ours``."""
    with engine.doing("listing the containers of Paxos Lab"):
        containers = api.containers(all=True, filters={"label": f"{LABEL}=1"})
    names = (container["Names"][0].removeprefix("/") for container in containers)
    return sorted(name for name in names if name not in ours)


def kept_images(ours: Sequence[str]) -> tuple[Sequence[str], Sequence[str]]:
    """Return the images that are kept for containers not in ``ours``, and those containers."""
    with engine.connect() as api:
        containers = _image_users(api, ours)
    return _removable_images() if containers else (), containers
