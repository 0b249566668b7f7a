"""Repairs that let Compose start a cluster whose containers a user or a fault has changed."""

import contextlib

import docker

from orchestrator.backends.docker import engine, teardown
from orchestrator.backends.docker.containers import with_current_names
from orchestrator.backends.docker.images.commands import Say
from orchestrator.backends.docker.partitions import DockerLinkNetworks
from orchestrator.backends.topology import Layout
from orchestrator.utils.errors import LabError


def restore_containers(api: docker.APIClient, layout: Layout, say: Say) -> None:
    """Rename, resume and reconnect those of a cluster's existing containers that need it."""
    _restore_names(api, layout, say)
    # Compose can start an exited container, but not a paused one.
    for name, container in engine.containers_of(api, layout).items():
        if container["State"] == "paused":
            say(f"{name} was paused; resuming it")
            with engine.doing(f"resuming {name}"):
                api.unpause(name)
    # Compose cannot start a node whose address another node has taken. This fails if the networks
    # do not exist yet, and then there is nothing to repair.
    with contextlib.suppress(LabError):
        containers = engine.containers_of(api, layout)
        removed = [f"n{n}" for n in layout.node_ids if layout.container_name(n) not in containers]
        link_networks = DockerLinkNetworks(api, layout, removed)
        for node in link_networks.restore_addresses():
            say(f"{node} was reconnected to the control network")
        for low, high in link_networks.replug():
            say(f"the link {low}-{high} was reconnected")


def _restore_names(api: docker.APIClient, layout: Layout, say: Say) -> None:
    current = with_current_names(layout, engine.containers_of(api, layout))
    for number in layout.node_ids:
        name = current.container_name(number)
        usual = layout.container_name(number)
        if name != usual:
            say(f"renaming {name} back to {usual}")
            with engine.doing(f"renaming {name} back to {usual}"):
                api.rename(name, usual)


def remove_stranded(api: docker.APIClient, layout: Layout) -> None:
    """Remove the containers that cannot start, because one of their networks was removed.

    A container refers to a network by its ID, so a new network of the same name does not help.
    """
    networks = engine.networks_of(api, layout)
    needed = {layout.control_network_name, *map(layout.network_name, layout.link_networks)}
    for name, container in engine.containers_of(api, layout).items():
        joined = (container.get("NetworkSettings") or {}).get("Networks") or {}
        # The ID is empty before the first start, and Podman reports the name instead.
        is_stranded = not needed <= networks.keys() or any(
            joined[network].get("NetworkID", "") not in {"", network, networks[network]["Id"]}
            for network in needed.intersection(joined)
        )
        if is_stranded and container["State"] in {"exited", "created"}:
            teardown.remove_container(api, name)
