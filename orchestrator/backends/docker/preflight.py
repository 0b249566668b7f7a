"""Checks of the engine, the ports and the image, before a cluster is locked and started."""

import docker

from orchestrator.backends.docker import engine
from orchestrator.backends.docker.compose.compose_cli import Compose, find_compose, need_ports
from orchestrator.backends.docker.images.builder import build_images
from orchestrator.backends.docker.images.commands import Say
from orchestrator.backends.docker.lock import need_unlocked
from orchestrator.backends.docker.ownership import need_own
from orchestrator.backends.topology import Layout
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes
from orchestrator.utils.paths import PROJECT, LabPaths


def ensure_image(api: docker.APIClient, paths: LabPaths, layout: Layout, say: Say) -> Compose:
    """Build a cluster's image unless it is up to date, and return the Compose that will start it.

    Call this before taking the cluster's lock, which is a container and needs an image itself.
    A build can take minutes, so the quick checks that could refuse the start come first.

    Raises:
        LabError: the engine cannot run the nodes, another run or lab directory has the cluster,
            Compose is missing, a port is in use, or the build failed.
    """
    _need_supported_engine(api)
    engine.need_near_engine()
    need_own(api, paths, layout)
    need_unlocked(api, layout)
    compose = find_compose()
    need_ports(api, layout, compose)
    if build_images(PROJECT, say, [layout.target]):
        # Another program may have taken a port during the build.
        need_ports(api, layout, compose)
    return compose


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
