"""Recovery of a local or Docker node whose disk is lost, damaged or from another cluster.

An incarnation is the number of a node's start. The new disk continues above the highest known one,
so that the IDs of the node's events do not repeat.
"""

import contextlib
from collections.abc import Iterator
from dataclasses import dataclass

import docker

from node.state.files import RealFiles
from node.state.inspection import Survey, survey
from node.state.recovery import need_replacement, replace_disk
from orchestrator.admin.discovery import FoundCluster
from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.containers import with_current_names
from orchestrator.backends.docker.disk_commands import replace_volume, survey_volumes, survey_with
from orchestrator.backends.docker.engine import connect, containers_of, doing, layout_of
from orchestrator.backends.docker.images.commands import Say
from orchestrator.backends.docker.lock import own
from orchestrator.backends.docker.provision import ensure_image, make_disks_ready, start_cluster
from orchestrator.backends.docker.streams import with_timeout
from orchestrator.backends.docker.teardown import stop_nodes
from orchestrator.backends.docker.volume_files import disk_folder
from orchestrator.backends.incarnations import highest_in, highest_in_files, logs_of_runs
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.membership import Membership
from orchestrator.backends.multi.directory_swapper import DirectorySwapper
from orchestrator.backends.readiness import running
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.topology import Layout
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.events import node_key
from paxos.storage import StorageError
from paxos.storage.damage import starts_of
from paxos.worlds import WorldName


@dataclass(frozen=True, slots=True)
class Recovery:
    """The result of a recovery.

    Attributes:
        incarnation: the incarnation of the node's first start with its new disk.
        kept: the location of the old disk; empty if nothing was left of it.
    """

    incarnation: int
    kept: str
    membership: Membership


def recover(paths: LabPaths, found_cluster: FoundCluster, node: str, say: Say) -> Recovery:
    """Give a node a new disk as a non-voting node. A Docker cluster is running afterwards.

    Raises:
        LabError: the cluster is in use or belongs to someone else, the disk is healthy, or too
            few voting nodes would remain.
    """
    with _checking_node(found_cluster, node):
        recover_in_world = (
            _recover_container if found_cluster.world == WorldName.DOCKER else _recover_local
        )
        return recover_in_world(paths, found_cluster.node_count, node, say)


def need_cause(paths: LabPaths, found_cluster: FoundCluster, node: str) -> None:
    """Run the checks of :func:`recover`, so that a live run is ended only if they pass."""
    with _checking_node(found_cluster, node):
        if found_cluster.world == WorldName.LOCAL:
            disks: Survey | None = survey(
                *LocalCluster(paths, ClusterSpec(WorldName.LOCAL, found_cluster.node_count)).disks
            )
        else:
            layout = layout_of(found_cluster.node_count)
            with connect() as api:
                disks = survey_with(api, layout, layout.image)
        # Without an image the disks cannot be read. `recover` then builds the image and checks
        # the disks itself.
        if disks is not None:
            need_replacement(disks, node_key(node))


@contextlib.contextmanager
def _checking_node(cluster: FoundCluster, node: str) -> Iterator[None]:
    count = cluster.node_count
    if node not in (f"n{number}" for number in range(1, count + 1)):
        raise LabError(f"there is no node {node!r}: this cluster has n1 to n{count}")
    try:
        yield
    except StorageError as error:
        status = ClusterHints(cluster.world, count).make("status")
        raise LabError(f"{error}. For the next step, run `{status}`") from error


def _recover_local(paths: LabPaths, count: int, node: str, say: Say) -> Recovery:
    with contextlib.closing(LocalCluster(paths, ClusterSpec(WorldName.LOCAL, count))) as cluster:
        cluster.own()
        need_replacement(survey(*cluster.disks), node_key(node))
        folder = cluster.disks[0]
        say(f"searching all logs for the highest incarnation of {node}")
        highest_incarnation = DirectorySwapper(paths, *cluster.disks).logged_incarnation(node)
        replaced = replace_disk(*cluster.disks, node_key(node), highest_incarnation)
        kept = replaced.aside and LabPaths.shown(folder / node / replaced.aside)
        return Recovery(
            replaced.incarnation, kept, Membership.of(WorldName.LOCAL, survey(*cluster.disks))
        )


def _recover_container(paths: LabPaths, count: int, node: str, say: Say) -> Recovery:
    layout = layout_of(count)
    number = node_key(node)
    with connect() as api:
        compose = ensure_image(api, paths, layout, say)
    with own(paths, layout), connect() as api:
        need_replacement(survey_volumes(api, layout, layout.image), number)
        # The node may still be running on state that it read before the damage.
        stop_nodes(api, layout, [number])
        say(f"searching all logs and asking peers for the highest incarnation of {node}")
        highest_incarnation = max(_known_incarnations(api, paths, layout, node))
        # Let Compose recreate a missing volume, so that Compose accepts the volume later.
        make_disks_ready(api, layout, compose)
        replaced = replace_volume(api, layout, number, highest_incarnation)
        say(f"{node} has a new disk")
        kept = replaced.aside and f"{replaced.aside}/ of the volume {layout.volume_name(number)}"
        return Recovery(replaced.incarnation, kept, start_cluster(api, paths, layout, compose, say))


def _known_incarnations(
    api: docker.APIClient, paths: LabPaths, layout: Layout, node: str
) -> Iterator[int]:
    """Yield a node's highest incarnation according to each source that may know it."""
    yield highest_in_files(node, logs_of_runs(paths.logs, WorldName.DOCKER, layout.node_count))
    copy = disk_folder(paths, layout) / node
    if copy.is_dir():
        yield starts_of(RealFiles(copy))
    containers = containers_of(api, layout)
    names = containers.keys() & map(
        with_current_names(layout, containers).container_name, layout.node_ids
    )
    for name in names:
        with doing(f"reading the log of {name}"):
            log = api.logs(name, stderr=False, stream=True, follow=False)
            yield highest_in(node, with_timeout(log, api.timeout))
    if names:
        cluster = DockerCluster(paths, layout.node_count, only_look=True)
        with contextlib.closing(cluster), contextlib.closing(Clients(cluster)) as clients:
            for peer in running(cluster):
                with contextlib.suppress(NodeSilent):
                    yield clients.info(peer).peer_incarnations.get(node_key(node), 0)
