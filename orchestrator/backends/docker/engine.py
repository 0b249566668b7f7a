"""The connection to the Docker engine, and queries for this project's objects on it.

The queries go by the exact names that the orchestrator gives its objects. Labels alone prove
nothing, because a user's copy of a container or a volume inherits them.
"""

import base64
import contextlib
from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from typing import Any, Final

import docker
import requests
from docker.errors import APIError, DockerException, NotFound
from docker.tls import TLSConfig
from docker.utils import kwargs_from_env

from orchestrator.backends.base import Condition
from orchestrator.backends.docker.context import (
    DEFAULT,
    NO_PERMISSION,
    context_name,
    engine_address,
    other_machine,
    tls_settings,
)
from orchestrator.backends.docker.names import LABEL, disk_volume_names, is_container_name
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.backends.timeouts import LabTimeout
from orchestrator.backends.topology import NODE_COUNTS, ComposeSettings, Layout
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes
from paxos.worlds import WorldName

COUNT_LABEL: Final = "lab.paxos.nodes"
HOME_LABEL: Final = "lab.paxos.home"
_NODE_LABEL: Final = "lab.paxos.node"
_COMPOSE_LABEL: Final = "com.docker.compose.project"

# For each limit in the Compose file, the `docker info` fields that report support for it.
_LIMITS: Final = {
    "mem_limit": ("MemoryLimit",),
    "cpus": ("CPUShares", "CpuCfsPeriod", "CpuCfsQuota"),
    "pids_limit": ("PidsLimit",),
}

_CALL_TIMEOUT_S: Final = 60
_CONNECT_TIMEOUT_S: Final = 10
"""The timeout of the version query. It is short, so that a hung engine is reported quickly."""
# Following nine nodes takes nine connections, in addition to those for parallel calls.
_CONNECTION_COUNT: Final = 64


Container = Mapping[str, Any]
"""The engine's description of a container."""


class UnusableEngine(LabError):
    """The engine is absent, forbidden or remote. The message also offers local processes.

    Attributes:
        problem: what is wrong and how to fix it, for a command that has another alternative.
    """

    def __init__(self, problem: str) -> None:
        super().__init__(problem)
        self.problem = problem

    def __str__(self) -> str:
        """Return the problem, followed by the alternative."""
        return f"{self.problem}, or use {local_processes()}"


def connect(limit_s: float = _CALL_TIMEOUT_S) -> docker.APIClient:
    """Connect to the engine, with the newest API version that both sides support.

    Args:
        limit_s: the timeout of each call.

    Raises:
        LabError: no engine answers, or this user has no access to it.
    """
    try:
        api = docker.APIClient(
            **_address(),
            version="auto",
            timeout=min(limit_s, _CONNECT_TIMEOUT_S),  # type: ignore[arg-type] # fractions work
            max_pool_size=_CONNECTION_COUNT,
        )
    except (DockerException, requests.RequestException) as error:
        if "Permission denied" in str(error):
            raise UnusableEngine(NO_PERMISSION) from error
        raise UnusableEngine(
            f"no Docker engine answers at {engine_address()}: start it (`docker context ls` lists "
            "others)"
        ) from error
    api.timeout = limit_s  # type: ignore[assignment]
    return api


def need_near_engine() -> None:
    """Reject a remote engine, because nodes publish their ports only on the engine's loopback.

    Raises:
        LabError: the engine is on another machine.
    """
    machine = other_machine(engine_address())
    if machine is not None:
        raise UnusableEngine(
            f"the Docker engine is on another machine, {machine}, where the nodes would be "
            "unreachable: run paxos-lab there, choose a local engine (`docker context ls` lists "
            "them; DOCKER_HOST takes precedence)"
        )


def _address() -> dict[str, Any]:
    """Return the SDK arguments for the engine that the ``docker`` command would use."""
    name = context_name()
    if name == DEFAULT:
        return dict(kwargs_from_env())
    # The SDK's own reader finds no context unless config.json exists.
    address = engine_address()
    if address is None:
        raise LabError(
            f"the Docker context {name!r} does not exist: `docker context ls` lists the contexts"
        )
    tls = tls_settings(name)
    return {"base_url": address, "tls": TLSConfig(**tls) if tls else False}


@contextlib.contextmanager
def doing(what: str) -> Iterator[None]:
    """Turn Docker errors in the block into ``LabError``.

    Args:
        what: the action and its object, such as ``pausing paxos-lab-5_n1``.

    Raises:
        LabError: the engine refused, or no longer answers.
    """
    try:
        yield
    except NotFound as error:
        raise LabError(
            f"{what}: {reason(error)}. Run `make status` to inspect the cluster, or `make up` to "
            "recreate its missing parts"
        ) from error
    except APIError as error:
        raise LabError(f"{what}: Docker refused: {reason(error)}") from error
    except (DockerException, requests.RequestException) as error:
        kind = LabTimeout if "timed out" in str(error) else LabError
        raise kind(f"{what}: the Docker engine has stopped responding: {error}") from error


def reason(error: APIError) -> str:
    """Return the engine's explanation of an error, without the HTTP request."""
    return str(error.explanation or error).strip().rstrip(".")


def layout_of(node_count: int) -> Layout:
    """Return the layout of a cluster, with the settings from the environment.

    Raises:
        LabError: a setting is invalid.
    """
    return Layout(node_count, ComposeSettings.from_environment())


def layout_for(spec: ClusterSpec) -> Layout:
    """Return the layout of a cluster. With throwaway disks, it has its own names and addresses.

    Raises:
        LabError: a setting is invalid.
    """
    layout = replace(layout_of(spec.node_count), protocol=spec.protocol)
    if not spec.is_throwaway:
        return layout
    environment = spec.environment
    if spec.classes:
        # A container's environment needs no image build or shared folder, and survives a restart.
        environment |= {
            "PAXOS_UNSAFE_CLASSES": spec.classes.name,
            "PAXOS_UNSAFE_CLASSES_BASE64": base64.b64encode(spec.classes.source()).decode(),
            # The user's file may have other line endings than this copy, and so another hash.
            "PAXOS_LAB_CLASSES_SHA256": spec.classes.sha256,
        }
    return replace(layout, unsafe=tuple(sorted(environment.items())))


def layouts_of(node_count: int) -> list[Layout]:
    """Return both layouts that may exist for a size: the normal one and the unsafe one.

    Raises:
        LabError: a setting is invalid.
    """
    unsafe = ClusterSpec(WorldName.DOCKER, node_count, disks=DiskUse.TEMPORARY, manual=True)
    return [layout_of(node_count), layout_for(unsafe)]


def all_layouts() -> list[Layout]:
    """Return the normal layout of each size."""
    return [layout_of(count) for count in NODE_COUNTS]


def containers_of(api: docker.APIClient, layout: Layout) -> dict[str, dict[str, Any]]:
    """Return a cluster's containers by name, including those that have exited."""
    with doing(f"listing the containers of {layout.project}"):
        containers = api.containers(all=True, filters={"label": f"{LABEL}=1"})
    by_name = {name.removeprefix("/"): entry for entry in containers for name in entry["Names"]}
    return {
        name: entry
        for name, entry in by_name.items()
        if _has_labels(layout, entry)
        if is_container_name(layout, name) or _is_renamed_node(api, layout, entry, by_name)
    }


def _is_renamed_node(
    api: docker.APIClient, layout: Layout, container: Mapping[str, Any], names: Collection[str]
) -> bool:
    """Return whether a container is a node that `docker rename` has renamed, rather than a copy.

    Args:
        names: the names of all containers that have our label.
    """
    labels = container["Labels"]
    node = labels.get(_NODE_LABEL)
    is_service = labels.get("com.docker.compose.oneoff") != "True"
    if node not in layout.members or labels.get(_COMPOSE_LABEL) != layout.project or not is_service:
        return False
    mounted = {mount.get("Name") for mount in container.get("Mounts") or ()}
    if f"{layout.project}_{node}" in names or mounted.isdisjoint(disk_volume_names(layout)):
        return False
    # Compose puts this label on the container. An image has it only after `docker commit`.
    with doing(f"inspecting the image of {node}"), contextlib.suppress(NotFound):
        image = api.inspect_image(container["ImageID"])  # type: ignore[no-untyped-call]
        return _NODE_LABEL not in (image["Config"].get("Labels") or {})
    return True


def inspect(api: docker.APIClient, container: str, called: str = "") -> dict[str, Any]:
    """Inspect a container. Error messages refer to it as ``called``, unless that is empty."""
    with doing(f"inspecting {called or container}"):
        return dict(api.inspect_container(container))


def inspect_if_exists(api: docker.APIClient, container: str) -> Container | None:
    """Inspect a container; return ``None`` if it was removed or is being removed."""
    try:
        details = inspect(api, container)
    except LabError as error:
        if isinstance(error.__cause__, docker.errors.NotFound):
            return None
        raise
    return None if details["State"].get("Status") in {"removing", "dead"} else details


def condition_of(state: Mapping[str, Any]) -> Condition:
    """Convert a container's ``State`` to a :class:`Condition`."""
    if state["Paused"]:
        return Condition.PAUSED
    return Condition.RUNNING if state["Running"] else Condition.EXITED


def missing_limits(api: docker.APIClient) -> list[str]:
    """Return the resource limits that the engine does not support (some NAS or rootless ones)."""
    with doing("querying the resource limits that the engine supports"):
        info = api.info()
    return [limit for limit, needs in _LIMITS.items() if any(info.get(k) is False for k in needs)]


def networks_of(api: docker.APIClient, layout: Layout) -> dict[str, dict[str, Any]]:
    """Return a cluster's networks by name."""
    with doing(f"listing the networks of {layout.project}"):
        networks = api.networks(filters={"label": f"{LABEL}=1"})
    names = {layout.control_network_name, *map(layout.network_name, layout.link_networks)}
    return {n["Name"]: n for n in networks if n["Name"] in names and _has_labels(layout, n)}


def volumes_of(api: docker.APIClient, layout: Layout) -> list[str]:
    """Return the names of a cluster's volumes that hold a disk.

    Labels are not required. A volume that was restored from a backup has none, and Compose mounts
    it all the same.
    """
    with doing(f"listing the volumes of {layout.project}"):
        volumes = api.volumes()["Volumes"] or []
    return sorted(disk_volume_names(layout).intersection(entry["Name"] for entry in volumes))


def _has_labels(layout: Layout, entry: Mapping[str, Any]) -> bool:
    labels = entry.get("Labels") or {}
    # A container that a user starts from our image inherits LABEL, so require COUNT_LABEL too.
    return labels.get(LABEL) == "1" and labels.get(COUNT_LABEL) == str(layout.node_count)
