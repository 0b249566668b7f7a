"""Locking of a cluster that is about to start, when the engine may have no image yet."""

import contextlib

import docker

from orchestrator.backends.docker import engine
from orchestrator.backends.docker.cluster import own
from orchestrator.backends.docker.compose.compose_cli import find_compose, need_ports
from orchestrator.backends.docker.images.builder import build_images
from orchestrator.backends.docker.images.commands import Say
from orchestrator.backends.docker.lock import NoImageForLock
from orchestrator.backends.topology import Layout
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes
from orchestrator.utils.paths import PROJECT, LabPaths


def own_for_start(paths: LabPaths, layout: Layout, say: Say) -> contextlib.ExitStack:
    """Lock a cluster. The lock is a container, so on a new engine build the image first.

    Raises:
        LabError: the engine cannot run the nodes, a port is in use, or another run holds the lock.
    """
    with engine.connect() as api:
        _need_supported_engine(api)
    with contextlib.suppress(NoImageForLock):
        return own(paths, layout)
    with engine.connect() as api:
        need_ports(api, layout, find_compose())
    build_images(PROJECT, say, [layout.target])
    return own(paths, layout)


def _need_supported_engine(api: docker.APIClient) -> None:
    """Reject rootless Podman, whose port forwarding does not work for the nodes.

    Rootless Podman forwards a published port to an arbitrary one of a container's addresses. Only
    the address on the control network would work: the Control service listens nowhere else, and a
    partition can remove any of the other addresses.

    Raises:
        LabError: the engine is rootless Podman.
    """
    with engine.doing("querying the kind of engine"):
        is_rootless = "name=rootless" in (api.info().get("SecurityOptions") or ())
        if is_rootless and "Podman" in str(api.version().get("Components")):
            raise LabError(
                "rootless Podman is not supported, because it may forward a node's ports to the "
                "wrong network: use rootful Podman (`podman machine set --rootful`, "
                "or on Linux DOCKER_HOST=unix:///run/podman/podman.sock as root), Docker, "
                f"or {local_processes()}"
            )
