"""Clusters of containers as a whole: brought up, taken down, and removed with all they left."""

import contextlib
import os
import re
import shutil
import socket
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

import docker

from node.survey import Health, Survey
from orchestrator.base_image import (
    IMAGE_OF_TARGET,
    ImageError,
    build_images,
    has_image,
    remove_images,
)
from orchestrator.clients import Clients, at_once
from orchestrator.cluster import LabError, Unsafe
from orchestrator.compose import compose_file, made_path
from orchestrator.docker_world import DockerCluster, disk_folder, need_answer, own
from orchestrator.engine import (
    LABEL,
    connect,
    containers_of,
    doing,
    layout_of,
    layouts_of,
    missing_limits,
    networks_of,
    unsafe_layout_of,
    volumes_of,
)
from orchestrator.inside import in_use
from orchestrator.layout import (
    IDENTITY_VARIABLE,
    PORT_BASE_VARIABLE,
    SUBNET_PREFIX_VARIABLE,
    Layout,
)
from orchestrator.own.rack import abandoned
from orchestrator.owner import claim, has_note, need_own, note_of, other_owner, release
from orchestrator.places import PROJECT, Places
from orchestrator.roster import Roster
from orchestrator.runner import make_whole
from orchestrator.volumes import answer_of

_COMPOSE_LIMIT_S: Final = 300.0
_ASK_LIMIT_S: Final = 20.0
_HEALTHY_LIMIT_S: Final = 90.0
_LOOK_EVERY_S: Final = 0.1
_STOP_LIMIT_S: Final = 5

_COMPOSE_SINCE: Final = (1, 29)
_REPLACES_SINCE: Final = (2, 0)

# Of what refuses to make disks, what only disks made anew can help.
_LOST: Final = "format all nodes of the cluster anew"

_PLUGIN: Final = "install Docker's plugin `docker compose`"
_OTHER_PORTS: Final = f"choose other ports: set {PORT_BASE_VARIABLE}=9000 for `make up`"
# What Docker says, and what it takes to get on; the first that fits.
_HINTS: Final = {
    "forbidden by its access permissions": "Windows keeps a port for itself (`netsh interface ipv4 "
    f"show excludedportrange protocol=tcp` lists them); {_OTHER_PORTS}",
    "ports are not available": _OTHER_PORTS,
    "port is already allocated": _OTHER_PORTS,
    "address already in use": _OTHER_PORTS,
    "pool overlaps": f"choose other addresses: set {SUBNET_PREFIX_VARIABLE}=10.214 for `make up`",
    "minimum supported api version": f"this Compose is too old for the engine: {_PLUGIN}",
    "needs to be recreated": "it was made under other settings: `make down` first",
}

Say = Callable[[str], None]
"""Takes a sentence for the person who waits."""

_Compose = tuple[list[str], tuple[int, int]]
"""The words that begin a command of Compose, and its version."""


def bring_up(places: Places, node_count: int, say: Say) -> Layout:
    """:func:`start_majority`, for who wants names and ports, and not who takes part."""
    start_majority(places, node_count, say)
    return layout_of(node_count)


def start_majority(places: Places, node_count: int, say: Say) -> Roster:
    """Start the nodes whose disks are sound; returns when they are healthy, and their links ready.

    Args:
        say: told one sentence about each step, as it begins.

    Raises:
        LabError: there is no engine or no image, too many disks are lost, or a node
            does not come up. What is there stays, to be looked at, unless
            Compose refused to make a cluster of which nothing was there.
    """
    layout = layout_of(node_count)
    with contextlib.closing(own(places, layout)), contextlib.closing(connect()) as api:
        build(layout, say)
        return start_cluster(api, places, layout, say)


def build(layout: Layout, say: Say) -> None:
    """Build the image of a cluster's nodes.

    Raises:
        LabError: that failed.
    """
    try:
        build_images(PROJECT, say, [layout.target])
    except ImageError as error:
        raise LabError(str(error)) from error


def start_cluster(api: docker.APIClient, places: Places, layout: Layout, say: Say) -> Roster:
    """:func:`start_majority`, for who holds the lock and has built the image."""
    # Compose can start what has ended, but not what is frozen.
    for name, container in containers_of(api, layout).items():
        if container["State"] == "paused":
            say(f"{name} was paused and goes on")
            with doing(f"resuming {name}"):
                api.unpause(name)
    _start(api, places, layout, say)
    say("waiting until every link is ready")
    cluster = DockerCluster(places, layout.node_count, only_look=True)
    with contextlib.closing(cluster), contextlib.closing(Clients(cluster)) as clients:
        for done in make_whole(cluster, clients):
            say(done)
    return cluster.roster


def _start(api: docker.APIClient, places: Places, layout: Layout, say: Say) -> None:
    _need_ports(api, layout)
    compose = _find_compose()
    is_new = not containers_of(api, layout) and not volumes_of(api, layout)
    claim(api, places, layout)
    try:
        say("looking at the disks")
        disks = make_disks_ready(api, layout, compose)
        sound, out = disks.having(Health.SOUND), [found.node_id for found in disks.out]
        say(f"starting {len(sound)} nodes, {len(layout.cables)} cables and a control network")
        # All, for Compose 1 gives a container its networks only as it starts it. Told the
        # identity, a node refuses every disk that is not sound before it serves.
        _compose_up(api, layout, compose, [f"n{n}" for n in layout.node_ids], disks.identity)
    except BaseException:
        # Also after Ctrl-C: of a cluster that never was nothing may keep others off.
        if is_new:
            with contextlib.suppress(LabError):
                _remove_with_disks(api, layout)
                release(api, layout)
        raise
    say("waiting until Docker calls every node healthy")
    _await_healthy(api, [layout.container_name(number) for number in sound])
    # One may still run on what it had read before the damage.
    stop_nodes(api, layout, out)
    need_answer(f"n{sound[0]}", f"127.0.0.1:{layout.control_port(sound[0])}")


def make_disks_ready(
    api: docker.APIClient, layout: Layout, compose: _Compose | None = None
) -> Survey:
    """Make the volumes that are missing, and format a new cluster; no node is started.

    Raises:
        LabError: no majority of the disks is sound, or they can't be written.
    """
    maker = f"{layout.project}_format"
    # A container that has ended can't start again on a network that is made anew.
    is_pruned = len(networks_of(api, layout)) <= len(layout.cables)
    for name, container in containers_of(api, layout).items():
        if name == maker or (is_pruned and container["State"] == "exited"):
            _remove_container(api, name)
    _compose_up(api, layout, compose or _find_compose(), [])
    try:
        return Survey.from_json(answer_of(api, maker))
    except LabError as error:
        if _LOST in str(error):
            clean = f"make clean NODES={layout.node_count}"
            raise LabError(f"{error}. `{clean}` gives up all of them") from error
        raise LabError(f"the disks of {layout.project} can't be made ready: {error}") from error


def stop_nodes(api: docker.APIClient, layout: Layout, numbers: Sequence[int]) -> None:
    """End those of these nodes that run.

    Raises:
        LabError: the engine refused.
    """
    for name in containers_of(api, layout).keys() & map(layout.container_name, numbers):
        with doing(f"stopping {name}"):
            _stop_container(api, name)


def _need_ports(api: docker.APIClient, layout: Layout) -> None:
    """Refuse to begin where another program has a port.

    Containers that fail to start together can leave a network behind which some
    engines don't remove until they are started anew.

    Raises:
        LabError: a port is taken.
    """
    found = containers_of(api, layout)
    for number in layout.node_ids:
        if found.get(layout.container_name(number), {}).get("State") == "running":
            continue
        for port in (layout.control_port(number), layout.paxos_port(number)):
            with contextlib.closing(socket.socket()) as probe:
                probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                try:
                    probe.bind(("127.0.0.1", port))
                except OSError as error:
                    raise LabError(
                        f"port {port} of 127.0.0.1 is wanted for n{number} and can't be had "
                        f"({error.strerror}): {_OTHER_PORTS}"
                    ) from error


class UnsafeDockerCluster(DockerCluster):
    """Containers that are unfit for data, made for one lab and removed with all they wrote.

    Their image, names, addresses and disks are others than those of `make up`.

    Args:
        say: told one sentence about each step, as it begins.

    Raises:
        LabError: there is no engine or no image, or a node does not come up;
            what was made is removed.
    """

    outlives_run = False

    def __init__(self, places: Places, node_count: int, unsafe: Unsafe, say: Say) -> None:
        layout = unsafe_layout_of(node_count, unsafe)
        self._places = places
        self._held = own(places, layout)
        try:
            build(layout, say)
            with contextlib.closing(connect()) as api:
                need_own(api, places, layout)
                _remove_with_disks(api, layout)
                _start(api, places, layout, say)
            super().__init__(places, node_count, only_look=True, layout=layout)
        except BaseException:
            # Also after Ctrl-C: nothing of it may stay.
            self._let_go(layout)
            raise
        self.state_place = "volumes of their own, which are gone"

    def close(self) -> None:
        """Remove containers, networks and volumes."""
        super().close()
        self._let_go(self._layout)

    def _let_go(self, layout: Layout) -> None:
        with contextlib.closing(self._held), contextlib.closing(connect()) as api:
            if other_owner(api, self._places, layout) is None:
                _remove_with_disks(api, layout)
                release(api, layout)


def _remove_with_disks(api: docker.APIClient, layout: Layout) -> None:
    _take_down(api, layout, lambda _sentence: None)
    for name in volumes_of(api, layout):
        with doing(f"removing the volume {name}"):
            api.remove_volume(name)


def _compose_up(
    api: docker.APIClient,
    layout: Layout,
    compose: _Compose,
    nodes: Sequence[str],
    identity: str = "",
) -> None:
    """Make the containers of these nodes; without any, the one that sees to the disks."""
    program, version = compose
    file = compose_file(PROJECT, layout, missing_limits(api))
    command = [*program, "-p", layout.project, "-f", str(file)]
    told = {**os.environ, IDENTITY_VARIABLE: identity}
    wanted = {}
    there = containers_of(api, layout)
    if version < _REPLACES_SINCE and any(f"{layout.project}_{node}" in there for node in nodes):
        rows = _run([*command, "config", "--hash", "*"], _ASK_LIMIT_S, told).stdout.splitlines()
        hashes = {row.split()[0]: row.split()[-1] for row in rows if row}
        wanted = {f"{layout.project}_{node}": hashes[node] for node in nodes if node in hashes}
    _remove_old(api, layout, wanted)
    words = ["up", "--detach", "--no-build", "--no-deps", *(nodes or ["format"])]
    done = _run([*command, *words], _COMPOSE_LIMIT_S, told)
    if done.returncode == 0:
        return
    said = (done.stderr + done.stdout).strip()
    hint = next((f"; {hint}" for words, hint in _HINTS.items() if words in said.lower()), "")
    last = "\n".join(said.splitlines()[-8:])
    raise LabError(f"`{' '.join(program)} … up` ended with code {done.returncode}{hint}:\n{last}")


def _remove_old(api: docker.APIClient, layout: Layout, wanted: Mapping[str, str]) -> None:
    """Remove containers that an earlier start was about to replace, and those to be replaced now.

    Args:
        wanted: the hash that each container should have, for Compose 1, which can't
            replace one on newer engines.
    """
    there = containers_of(api, layout)
    old = [name for name in there if not name.startswith(f"{layout.project}_")]
    old += [name for name in wanted if name in there and _hash(there[name]) != wanted[name]]
    at_once(lambda name: _remove_container(api, name), old)


def _hash(container: Mapping[str, Any]) -> str:
    """Of which settings Compose made a container."""
    return str(container["Labels"].get("com.docker.compose.config-hash"))


def _find_compose() -> _Compose:
    """Compose as Docker's plugin, or as the program that it was before; and its version.

    Raises:
        LabError: there is neither, or it is too old.
    """
    for words in (["docker", "compose"], ["docker-compose"]):
        if shutil.which(words[0]) is None:
            continue
        done = _run([*words, "version", "--short"], _ASK_LIMIT_S)
        if done.returncode != 0:
            continue
        said = re.search(r"(\d+)\.(\d+)", done.stdout)
        version = (int(said[1]), int(said[2])) if said else _REPLACES_SINCE
        if version < _COMPOSE_SINCE:
            raise LabError(
                f"`{' '.join(words)}` is version {done.stdout.strip()}, and 1.29 is the first that "
                f"can start the lab: {_PLUGIN}, or play on local processes (WORLD=local)"
            )
        return words, version
    raise LabError(
        "neither `docker compose` nor `docker-compose` is installed: install one of them, "
        "or play on local processes (WORLD=local)"
    )


def _run(
    command: Sequence[str], limit_s: float, environment: Mapping[str, str] | None = None
) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(
            command,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=limit_s,
            check=False,
        )
    except subprocess.TimeoutExpired:
        raise LabError(
            f"`{' '.join(command[:2])}` was not done within {limit_s:g} s: "
            "is the engine overloaded? `make down` tidies up"
        ) from None


def _await_healthy(api: docker.APIClient, names: Sequence[str]) -> None:
    deadline = time.monotonic() + _HEALTHY_LIMIT_S

    def health(name: str) -> str:
        with doing(f"looking at {name}"):
            state = api.inspect_container(name)["State"]
        if state["Status"] == "exited":
            said = api.logs(name, stdout=False, stderr=True, tail=3).decode(errors="replace")
            raise LabError(f"{name} ended, exit code {state['ExitCode']}: {said.strip()}")
        return str(state.get("Health", {}).get("Status", state["Status"]))

    while True:
        found = dict(zip(names, at_once(health, names), strict=True))
        late = {name: state for name, state in found.items() if state != "healthy"}
        if not late:
            return
        if time.monotonic() > deadline:
            told = ", ".join(f"{name} is {state}" for name, state in late.items())
            raise LabError(f"after {_HEALTHY_LIMIT_S:g} s not every node is healthy: {told}")
        time.sleep(_LOOK_EVERY_S)


@dataclass(frozen=True, slots=True)
class Belongings:
    """What the lab has made and not yet removed.

    Attributes:
        containers: those of nodes and of the service that makes disks.
        notes: volumes that say whose a cluster is.
        folders: below ``state/``.
        others: a sentence about each cluster of another home, none of which is here.
    """

    containers: tuple[str, ...] = ()
    networks: tuple[str, ...] = ()
    volumes: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    images: tuple[str, ...] = ()
    folders: tuple[Path, ...] = ()
    others: tuple[str, ...] = ()

    def __bool__(self) -> bool:
        on_engine = (self.containers, self.networks, self.volumes, self.notes, self.images)
        return any((*on_engine, self.folders))

    def rows(self) -> list[str]:
        """What there is, a row a kind."""
        kinds = {
            "containers": self.containers,
            "networks": self.networks,
            "volumes": self.volumes,
            "notes": self.notes,
            "images": self.images,
            "folders": [Places.shown(folder) for folder in self.folders],
        }
        return [
            f"{len(names)} {kind if len(names) > 1 else kind[:-1]}: {_shortened(names)}"
            for kind, names in kinds.items()
            if names
        ]


def take_over(node_counts: Sequence[int]) -> None:
    """Let clusters be this home's that may be another's.

    Raises:
        LabError: no engine answers.
    """
    with contextlib.closing(connect()) as api:
        for layout in (layout for count in node_counts for layout in layouts_of(count)):
            release(api, layout)


def take_down(places: Places, node_counts: Sequence[int], say: Say) -> Belongings:
    """Remove containers and networks of these clusters, whatever state they are in.

    Args:
        places: whose clusters; those of other homes are left alone.
        say: told one sentence about each step, as it begins.

    Returns:
        What was removed, and the volumes that are kept.

    Raises:
        LabError: something could not be removed; all else is.
    """
    containers: list[str] = []
    networks: list[str] = []
    volumes: list[str] = []
    with contextlib.closing(connect()) as api:
        layouts, others = _own_layouts(api, places, node_counts)
        for layout in layouts:
            found, cables = _take_down(api, layout, say)
            containers += found
            networks += cables
            disks = volumes_of(api, layout)
            volumes += disks
            if not disks:
                release(api, layout)
    return Belongings(tuple(containers), tuple(networks), tuple(volumes), others=tuple(others))


def _own_layouts(
    api: docker.APIClient, places: Places, node_counts: Sequence[int]
) -> tuple[list[Layout], list[str]]:
    """The clusters that one may touch, and a sentence about each other one."""
    layouts = [layout for count in node_counts for layout in layouts_of(count)]
    owners = at_once(lambda layout: other_owner(api, places, layout), layouts)
    own = [layout for layout, owner in zip(layouts, owners, strict=True) if owner is None]
    return own, [owner for owner in owners if owner is not None]


def _take_down(api: docker.APIClient, layout: Layout, say: Say) -> tuple[list[str], list[str]]:
    """Remove containers and networks; their names."""
    found = containers_of(api, layout)
    if found:
        say(f"{layout.project}: stopping and removing {len(found)} containers")
    at_once(lambda name: _remove_container(api, name), found)
    cables = networks_of(api, layout)
    if cables:
        say(f"{layout.project}: removing {len(cables)} networks")
    at_once(lambda name: _remove_network(api, name), cables)
    return list(found), list(cables)


def _remove_container(api: docker.APIClient, name: str) -> None:
    with doing(f"removing {name}"):
        _stop_container(api, name)
        api.remove_container(name, force=True)


def _stop_container(api: docker.APIClient, name: str) -> None:
    state = api.inspect_container(name)["State"]
    if state["Paused"]:
        # A frozen process hears no signal.
        api.unpause(name)
    if state["Running"]:
        api.stop(name, timeout=_STOP_LIMIT_S)


def _remove_network(api: docker.APIClient, name: str) -> None:
    with doing(f"removing the network {name}"):
        api.remove_network(name)


def everything(
    places: Places, node_counts: Sequence[int], *, engine: bool, images: bool
) -> Belongings:
    """What :func:`remove` would remove.

    Args:
        places: where ``state/`` is.
        engine: whether to ask one.
        images: whether those of the nodes belong to it.
    """
    containers: list[str] = []
    networks: list[str] = []
    volumes: list[str] = []
    notes: list[str] = []
    others: list[str] = []
    layouts = [layout for count in node_counts for layout in layouts_of(count)]
    if engine:
        with contextlib.closing(connect()) as api:
            own_ones, others = _own_layouts(api, places, node_counts)
            for layout in own_ones:
                containers += sorted(containers_of(api, layout))
                networks += sorted(networks_of(api, layout))
                volumes += volumes_of(api, layout)
                notes += [note_of(layout)] if has_note(api, layout) else []
            left = abandoned(api)
            containers += left.containers
            networks += left.networks
            volumes += left.volumes
            images = images and not _others_live(api, containers)
    names = [image for image in IMAGE_OF_TARGET.values() if engine and images and has_image(image)]
    return Belongings(
        tuple(containers),
        tuple(networks),
        tuple(volumes),
        tuple(notes),
        tuple(names),
        tuple(_folders(places, layouts)),
        tuple(others),
    )


def _others_live(api: docker.APIClient, ours: Sequence[str]) -> bool:
    """Whether another project of the lab on this machine runs from the same images."""
    with doing("listing the lab's containers"):
        found = api.containers(all=True, filters={"label": f"{LABEL}=1"})
    return any(entry["Names"][0].removeprefix("/") not in ours for entry in found)


def _folders(places: Places, layouts: Sequence[Layout]) -> list[Path]:
    found: list[Path] = []
    for layout in layouts:
        count = layout.node_count
        # Broken variants keep theirs beside: 5-promise-forgotten.
        found += sorted((places.state / "local").glob(f"{count}*"))
        found += sorted((places.state / "live").glob(f"*-{count}.stderr"))
        found.append(disk_folder(places, layout))
        found.append(made_path(PROJECT, layout))
    return [path for path in dict.fromkeys(found) if path.exists()]


def remove(places: Places, node_counts: Sequence[int], found: Belongings, say: Say) -> None:
    """Remove what :func:`everything` found.

    Raises:
        LabError: a run uses a local disk, or something could not be removed.
    """
    for folder in found.folders:
        if in_use(folder):
            raise LabError(
                f"a run uses {Places.shown(folder)}: wait until it is done, "
                "or end it with Ctrl-C in its terminal"
            )
    if found.containers or found.networks or found.volumes or found.notes:
        take_down(places, node_counts, say)
        say(f"removing {len(found.volumes)} volumes")
        with contextlib.closing(connect()) as api:
            left = abandoned(api)
            left.remove(api)
            for name in sorted({*found.volumes} - {*left.volumes}):
                with doing(f"removing the volume {name}"):
                    api.remove_volume(name)
            for layout in (layout for count in node_counts for layout in layouts_of(count)):
                if note_of(layout) in found.notes:
                    release(api, layout)
    if found.images:
        say("removing the images, and what their builds left")
        try:
            remove_images()
        except ImageError as error:
            raise LabError(str(error)) from error
    if found.folders:
        say(f"removing {len(found.folders)} folders below {Places.shown(places.state)}")
    for path in found.folders:
        try:
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        except OSError as error:
            raise LabError(f"{Places.shown(path)} cannot be removed: {error.strerror}") from error


def _shortened(names: Sequence[Any]) -> str:
    if len(names) <= 4:
        return ", ".join(map(str, names))
    return f"{names[0]}, {names[1]}, … {names[-1]}"
