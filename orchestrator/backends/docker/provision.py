"""Start-up of container clusters: those of ``up``, and temporary ones for a single run.

Both kinds go through the same steps: ensure the image, take the lock, format the disks, run
``docker compose up``, and wait until the nodes are ready.

A ``Layout`` holds the names and addresses of one cluster. A cluster with unsafe settings, such
as a deliberately broken variant of Paxos, gets throwaway disks, which are deleted with it.
"""

import contextlib
from collections.abc import Sequence
from typing import Final

import docker

from node.state.failure_codes import FailureCode
from node.state.inspection import Health, Survey
from orchestrator.backends.docker import engine, teardown
from orchestrator.backends.docker.cluster import DockerCluster, need_answer
from orchestrator.backends.docker.compose.compose_cli import (
    Compose,
    compose_up,
    find_compose,
    need_ports,
)
from orchestrator.backends.docker.compose.override import override_notices
from orchestrator.backends.docker.containers import protocol_of
from orchestrator.backends.docker.disk_commands import (
    CommandFailed,
    answer_of,
    parse_survey,
    run_disk_command,
)
from orchestrator.backends.docker.images.builder import build_images
from orchestrator.backends.docker.images.commands import Say
from orchestrator.backends.docker.lock import need_unlocked, own
from orchestrator.backends.docker.ownership import claim, need_own, other_owner, release
from orchestrator.backends.docker.restore import remove_stranded, restore_containers
from orchestrator.backends.docker.throwaway import spec_of_up, temporary_layout
from orchestrator.backends.membership import Membership
from orchestrator.backends.readiness import await_links, await_serving, repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.timeouts import LabTimeout, NodesIsolated
from orchestrator.backends.topology import Layout
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.container import need_host
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes, option
from orchestrator.utils.paths import PROJECT, LabPaths
from orchestrator.utils.protocol_errors import other_is_running
from paxos.events.older_disk import older_disk_sentence
from paxos.protocol import node_name
from paxos.worlds import WorldName

_ANSWER_TIMEOUTS_S: Final = (2.0, 15.0, 160.0)
"""The lengths of successive waits for the nodes. Between waits, their ports are checked."""

_LINK_NOTICE_S: Final = 10.0
"""If no link is ready after this time, the likely cause is printed while the wait continues."""


def start_majority(
    paths: LabPaths, spec: ClusterSpec, say: Say, *, allows_older_disks: bool = False
) -> Membership:
    """Start the nodes that have usable disks, and wait until they and their links are ready.

    Args:
        allows_older_disks: start nodes on outdated disks too, which is unsafe.

    Raises:
        LabError: there is no engine or no image, too many disks are lost, or a node does not
            start. A new cluster is then removed if it has throwaway disks, or if Compose failed
            to create it. Any other is kept for inspection.
    """
    layout = engine.layout_for(spec)
    with engine.connect() as api:
        compose = ensure_image(api, paths, layout, say)
        with own(paths, layout):
            is_new_throwaway = spec.is_throwaway and spec_of_up(api, spec.node_count) != spec
            if is_new_throwaway:
                _need_no_cluster_of_up(api, spec.node_count)
                _remove_earlier_cluster(api, layout, compose, say)
            _need_same_protocol(api, layout)
            if allows_older_disks:
                _allow_older_disks(api, layout, say)
            try:
                return start_cluster(api, paths, layout, compose, say)
            except BaseException:
                # Also on Ctrl-C: the containers would block an `up` with a corrected file.
                if is_new_throwaway:
                    say("removing the containers, because the cluster did not start")
                    with contextlib.suppress(LabError):
                        _remove_if_own(api, paths, layout)
                raise


def start_temporary(
    paths: LabPaths, spec: ClusterSpec, say: Say, *, is_tracked: bool = False
) -> DockerCluster:
    """Create unsafe containers for one run. Closing the cluster removes them with their disks.

    Their image, names, addresses and disks are separate from those of `make up`.

    Raises:
        LabError: there is no engine or no image, or a node does not start. Everything created
            so far is removed.
    """
    need_host(
        "a cluster of throwaway containers",
        "it needs Compose and an image build",
        f"add {option('world', WorldName.LOCAL)} to use local processes",
    )
    layout = temporary_layout(spec)
    with contextlib.ExitStack() as removal:
        api = removal.enter_context(engine.connect())
        compose = ensure_image(api, paths, layout, say)
        removal.enter_context(own(paths, layout))
        _need_no_cluster_of_up(api, spec.node_count)
        removal.callback(_remove_if_own, api, paths, layout)
        _remove_earlier_cluster(api, layout, compose, say)
        _format_and_compose_up(api, paths, layout, compose, say)
        cluster = DockerCluster(
            paths, spec.node_count, layout=layout, is_tracked=is_tracked, removal=removal.pop_all()
        )
    try:
        with contextlib.closing(Clients(cluster)) as clients:
            _await_answers(cluster, clients, layout.members, say)
    except BaseException:
        # Also on Ctrl-C: leave nothing behind.
        cluster.close()
        raise
    return cluster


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


def start_cluster(
    api: docker.APIClient, paths: LabPaths, layout: Layout, compose: Compose, say: Say
) -> Membership:
    """Do the work of :func:`start_majority`, once the image is built and the lock is held."""
    if engine.containers_of(api, layout):
        restore_containers(api, layout, say)
    disks = _format_and_compose_up(api, paths, layout, compose, say)
    cluster = DockerCluster(paths, layout.node_count, only_look=True, layout=layout)
    with contextlib.closing(cluster), contextlib.closing(Clients(cluster)) as clients:
        _await_answers(cluster, clients, [*map(node_name, disks.having(Health.SOUND))], say)
        # A node with an unusable disk may still be running on state that it loaded before the
        # damage.
        teardown.stop_nodes(api, layout, [finding.node_id for finding in disks.out])
        _await_links(cluster, clients, say)
        for repair in repair_cluster(cluster, clients):
            say(repair)
    return cluster.membership


def _format_and_compose_up(
    api: docker.APIClient, paths: LabPaths, layout: Layout, compose: Compose, say: Say
) -> Survey:
    """Prepare the disks, start all containers, and return the survey of the disks."""
    for notice in override_notices(PROJECT, layout, engine.missing_limits(api)):
        say(notice)
    is_new = not engine.containers_of(api, layout) and not engine.volumes_of(api, layout)
    claim(api, paths, layout)
    try:
        say("inspecting the disks")
        disks = make_disks_ready(api, layout, compose)
        usable_ids = disks.having(Health.SOUND)
        say(
            f"starting {len(usable_ids)} nodes, {len(layout.link_networks)} links and a control network"
        )
        # Start even the nodes with unusable disks, because Compose 1 connects a container to its
        # networks only when the container starts. This is safe, because a node rejects an unusable
        # disk before it serves any request.
        compose_up(api, layout, compose, layout.members)
    except BaseException:
        # Also on Ctrl-C: a new cluster that failed to start must not block other users.
        if is_new:
            with contextlib.suppress(LabError):
                teardown.remove_with_disks(api, layout)
                release(api, layout)
        raise
    return disks


def make_disks_ready(api: docker.APIClient, layout: Layout, compose: Compose) -> Survey:
    """Create missing volumes and format a new cluster, without starting any node.

    Raises:
        LabError: fewer than a majority of the disks are usable, or they cannot be written.
    """
    format_container = f"{layout.project}_format"
    remove_stranded(api, layout)
    if format_container in engine.containers_of(api, layout):
        teardown.remove_container(api, format_container)
    compose_up(api, layout, compose, [])
    try:
        return parse_survey(answer_of(api, format_container), layout)
    except LabError as error:
        code = error.code if isinstance(error, CommandFailed) else FailureCode.OTHER
        if code is FailureCode.DISKS_LOST:
            hints = ClusterHints(node_count=layout.node_count)
            clean = hints.make("down" if layout.unsafe else "clean")
            raise LabError(f"{error}. `{clean}` deletes all disks") from error
        message = f"cannot prepare the disks of {layout.project}: {error}"
        if code is FailureCode.DISKS_INACCESSIBLE:
            state = ClusterHints(WorldName.DOCKER, layout.node_count, layout.protocol).make("state")
            message += f". `{state}` checks who owns them"
        raise LabError(message) from error


def _await_answers(
    cluster: DockerCluster, clients: Clients, nodes: Sequence[str], say: Say
) -> None:
    """Wait until these nodes answer requests.

    The engine's health checks are not awaited. Podman runs none without systemd, and Docker 27
    and later check a starting container only every five seconds.

    Raises:
        LabError: a node exited, its ports cannot be reached, or it did not answer in time.
    """
    say("waiting until every node answers")
    *first_limits_s, last_limit_s = _ANSWER_TIMEOUTS_S
    for limit_s in first_limits_s:
        with contextlib.suppress(LabTimeout):
            return await_serving(cluster, clients, nodes, limit_s)
        for node in filter(cluster.is_healthy, nodes):
            need_answer(node, cluster.endpoints(node).control)
    return await_serving(cluster, clients, nodes, last_limit_s)


def _await_links(cluster: DockerCluster, clients: Clients, say: Say) -> None:
    """Wait until every link is ready. If that takes long, say what is missing, and return."""
    say("waiting until every link is ready")
    try:
        await_links(cluster, clients, (), _LINK_NOTICE_S)
    except NodesIsolated as isolated:
        say(f"still waiting: {isolated}")
    except LabTimeout:
        say("still waiting for some links")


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


def _allow_older_disks(api: docker.APIClient, layout: Layout, say: Say) -> None:
    if node_ids := run_disk_command(api, layout, layout.image, ["allow-older"])["nodes"]:
        say(older_disk_sentence(map(node_name, node_ids)))


def _remove_earlier_cluster(
    api: docker.APIClient, layout: Layout, compose: Compose, say: Say
) -> None:
    """Remove what is left of a throwaway cluster, because other code may have written its disks."""
    if disks := engine.volumes_of(api, layout):
        say("erasing the throwaway disks of an earlier cluster; its decisions are lost")
        for name in disks:
            say(f"erasing the volume {name}")
    had_containers = bool(engine.containers_of(api, layout))
    teardown.remove_with_disks(api, layout)
    if had_containers:
        # The first check skipped the ports of the nodes that were running.
        need_ports(api, layout, compose)


def _remove_if_own(api: docker.APIClient, paths: LabPaths, layout: Layout) -> None:
    """Remove a cluster with its disks and owner record, unless another lab directory owns it."""
    if other_owner(api, paths, layout) is None:
        teardown.remove_with_disks(api, layout)
        release(api, layout)


def _need_no_cluster_of_up(api: docker.APIClient, node_count: int) -> None:
    """Check that new throwaway containers would not replace those of ``up``.

    Raises:
        LabError: they would.
    """
    if spec_of_up(api, node_count):
        raise LabError(
            f"cannot create {node_count} throwaway containers, because those of an earlier `up` "
            f"have their names; remove those with `{ClusterHints(WorldName.DOCKER, node_count).make('down')}`, "
            f"or use {local_processes()}"
        )


def _need_same_protocol(api: docker.APIClient, layout: Layout) -> None:
    """Check that the cluster has no containers of the other protocol, which Compose would replace.

    Raises:
        LabError: the cluster has such containers.
    """
    running = protocol_of(layout, engine.containers_of(api, layout)) or layout.protocol
    if running != layout.protocol:
        raise other_is_running(f"{layout.node_count} containers", running, layout.protocol)
