"""The Docker engine, and what on it is the lab's.

Whatever the lab makes carries its label and begins with its project's name.
Only what does both is found here, so nothing else can be touched.
"""

import contextlib
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any, Final

import docker
import requests
from docker.context import Context
from docker.errors import APIError, DockerException, NotFound
from docker.utils import kwargs_from_env

from orchestrator.backends.base import Condition, Unsafe
from orchestrator.backends.docker.context import (
    DEFAULT,
    context_name,
    engine_address,
    other_machine,
)
from orchestrator.backends.topology import NODE_COUNTS, ComposeSettings, Layout
from orchestrator.utils.errors import LabError

LABEL: Final = "lab.paxos"
COUNT_LABEL: Final = "lab.paxos.nodes"
HOME_LABEL: Final = "lab.paxos.home"
_COMPOSE_LABEL: Final = "com.docker.compose.project"

# What an engine says of itself, by what the compose file asks for.
_LIMITS: Final = {
    "mem_limit": ("MemoryLimit",),
    "cpus": ("CPUShares", "CpuCfsPeriod", "CpuCfsQuota"),
    "pids_limit": ("PidsLimit",),
}

_CALL_LIMIT_S: Final = 60
_FIRST_LIMIT_S: Final = 10
"""To say its version takes an engine no time; one that hangs keeps nobody for a minute."""
# Nine nodes are followed, each over a connection of its own, while others are asked.
_CONNECTION_COUNT: Final = 64


def connect(limit_s: float = _CALL_LIMIT_S) -> docker.APIClient:
    """A client of the engine, which speaks the newest version that both know.

    Args:
        limit_s: how long a call may take.

    Raises:
        LabError: no engine answers, or not to this user.
    """
    try:
        api = docker.APIClient(
            **_address(),
            version="auto",
            timeout=min(limit_s, _FIRST_LIMIT_S),  # type: ignore[arg-type] # parts of a second, too
            max_pool_size=_CONNECTION_COUNT,
        )
    except (DockerException, requests.RequestException) as error:
        if "Permission denied" in str(error):
            raise LabError(
                "no permission to use the Docker engine: run as a user in the group docker, "
                "or use local processes (WORLD=local)"
            ) from error
        raise LabError(
            f"no Docker engine answers at {engine_address()}: start it (`docker context ls` lists "
            "others), or use local processes (WORLD=local)"
        ) from error
    api.timeout = limit_s  # type: ignore[assignment]
    return api


def need_near_engine() -> None:
    """Refuse an engine whose nodes can't be asked: they publish their ports where it is.

    Raises:
        LabError: it is on another machine.
    """
    machine = other_machine(engine_address())
    if machine is not None:
        raise LabError(
            f"the Docker engine is on another machine, {machine}, where the nodes would be "
            "unreachable: run paxos-lab there, choose a local engine (`docker context ls` lists "
            "them; DOCKER_HOST takes precedence), or use local processes (WORLD=local)"
        )


def _address() -> dict[str, Any]:
    """Where the ``docker`` command would look, as the SDK takes it."""
    name = context_name()
    if name == DEFAULT:
        return dict(kwargs_from_env())
    context = Context.load_context(name)
    if context is None:
        raise LabError(
            f"the Docker context {name!r} does not exist: `docker context ls` lists the contexts"
        )
    return {"base_url": context.Host, "tls": context.TLSConfig}


@contextlib.contextmanager
def doing(what: str) -> Iterator[None]:
    """Turn what the engine says against something into a sentence.

    Args:
        what: what is being done to what, as ``pausing paxos-lab-5_n1``.

    Raises:
        LabError: the engine refused, or does not answer any more.
    """
    try:
        yield
    except NotFound as error:
        raise LabError(
            f"{what}: {reason(error)}. `make status` shows what there is, `make up` makes it whole"
        ) from error
    except APIError as error:
        raise LabError(f"{what}: Docker refused: {reason(error)}") from error
    except (DockerException, requests.RequestException) as error:
        raise LabError(f"{what}: the Docker engine does not answer any more: {error}") from error


def reason(error: APIError) -> str:
    """What the engine said, without the call that it said it to."""
    return str(error.explanation or error).strip().rstrip(".")


def layout_of(node_count: int) -> Layout:
    """The layout of a cluster under the settings of the environment.

    Raises:
        LabError: a setting cannot be used.
    """
    return Layout(node_count, ComposeSettings.from_environment())


def unsafe_layout_of(node_count: int, unsafe: Unsafe) -> Layout:
    """The layout of a cluster beside, whose nodes are unfit for data.

    Raises:
        LabError: a setting cannot be used.
    """
    return replace(layout_of(node_count), unsafe=tuple(sorted(unsafe.environment.items())))


def layouts_of(node_count: int) -> list[Layout]:
    """The layout of a cluster, and of the unsafe one of its size: all that the lab may have made.

    Raises:
        LabError: a setting cannot be used.
    """
    return [layout_of(node_count), unsafe_layout_of(node_count, Unsafe(manual=True))]


def all_layouts() -> list[Layout]:
    """The layouts of all sizes."""
    return [layout_of(count) for count in NODE_COUNTS]


def containers_of(api: docker.APIClient, layout: Layout) -> dict[str, dict[str, Any]]:
    """The containers of a cluster by name, those that ended included, as the engine lists them."""
    with doing(f"listing the containers of {layout.project}"):
        found = api.containers(all=True, filters={"label": f"{LABEL}=1"})
    named = {name.removeprefix("/"): entry for entry in found for name in entry["Names"]}
    return {name: entry for name, entry in named.items() if _is_of(layout, name, entry)}


def inspect(api: docker.APIClient, container: str, called: str = "") -> dict[str, Any]:
    """All that the engine says of a container; ``called`` is another name for it in an error."""
    with doing(f"looking at {called or container}"):
        return dict(api.inspect_container(container))


def condition_of(state: Mapping[str, Any]) -> Condition:
    """How a container is, by its ``State``."""
    if state["Paused"]:
        return Condition.PAUSED
    return Condition.RUNNING if state["Running"] else Condition.EXITED


def missing_limits(api: docker.APIClient) -> list[str]:
    """The limits of the compose file that the engine can't set, as some NAS and rootless ones."""
    with doing("querying the resource limits that the engine supports"):
        said = api.info()
    return [limit for limit, needs in _LIMITS.items() if any(said.get(it) is False for it in needs)]


def networks_of(api: docker.APIClient, layout: Layout) -> dict[str, dict[str, Any]]:
    """The networks of a cluster by name."""
    with doing(f"listing the networks of {layout.project}"):
        found = api.networks(filters={"label": f"{LABEL}=1"})
    return {entry["Name"]: entry for entry in found if _is_of(layout, entry["Name"], entry)}


def volumes_of(api: docker.APIClient, layout: Layout) -> list[str]:
    """The names of the volumes of a cluster that hold a disk."""
    with doing(f"listing the volumes of {layout.project}"):
        found = api.volumes(filters={"label": f"{LABEL}=1"})["Volumes"] or []
    disks = [entry for entry in found if HOME_LABEL not in (entry["Labels"] or {})]
    return sorted(entry["Name"] for entry in disks if _is_of(layout, entry["Name"], entry))


def _is_of(layout: Layout, name: str, entry: Mapping[str, Any]) -> bool:
    labels = entry.get("Labels") or {}
    # Whoever runs the lab's image by hand has its first label from there. And a
    # project's name holds no underscore, so no other one begins like this.
    ours = labels.get(LABEL) == "1" and labels.get(COUNT_LABEL) == str(layout.node_count)
    # A container that Compose was about to replace has another name in front of its own.
    made = labels.get(_COMPOSE_LABEL) == layout.project
    return ours and (made or name.startswith(f"{layout.project}_"))
