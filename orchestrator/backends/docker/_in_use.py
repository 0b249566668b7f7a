"""Networks and volumes that a user's own containers keep in use. Those containers are never changed."""

from collections.abc import Callable, Collection

import docker

from orchestrator.backends.docker.engine import doing


def remove_unused_network(api: docker.APIClient, name: str, say: Callable[[str], None]) -> bool:
    """Remove a network unless a container is on it, and return whether it was removed."""
    with doing(f"removing the network {name}"):
        attached = api.inspect_network(name).get("Containers") or {}
        for user in sorted(one["Name"] for one in attached.values()):
            say(f"keeping the network {name}, because the container {user} is on it")
            say(f"to free it: docker network disconnect {name} {user}")
        if not attached:
            api.remove_network(name)
    return not attached


def volume_users(api: docker.APIClient, volumes: Collection[str]) -> list[str]:
    """Return the names of the containers that mount any of these volumes."""
    with doing("listing the containers"):
        found = api.containers(all=True)
    return sorted(
        one["Names"][0].removeprefix("/")
        for one in found
        if any(mount.get("Name") in volumes for mount in one.get("Mounts") or ())
    )
