"""Preparation for ``replace`` if a node's container is gone, as it is when its volume was removed."""

import contextlib
from dataclasses import replace

from orchestrator.admin import live_session
from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.live_client import ensure_daemon
from orchestrator.backends.docker import engine
from orchestrator.backends.docker.compose.compose_cli import compose_up, find_compose
from orchestrator.backends.docker.containers import with_current_names
from orchestrator.backends.docker.disk_commands import survey_volumes
from orchestrator.backends.docker.lock import own
from orchestrator.backends.docker.provision import make_disks_ready
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.topology import Layout
from orchestrator.utils.container import START_MULTI_NODES, need_host
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.events import node_key
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName


def with_container(paths: LabPaths, client: LiveClient, node: str) -> LiveClient:
    """Return the client of a live run that controls a container for the node.

    A live run controls a new container only if its disk is intact. So if the node's container
    was removed, the run is ended and another is started. The other nodes keep serving meanwhile.

    Raises:
        LabError: the container cannot be created.
    """
    layout = replace(engine.layout_of(client.node_count), protocol=ProtocolName.MULTI)
    if node not in layout.members:
        return client
    with engine.connect() as api:
        containers = engine.containers_of(api, layout)
    exists = with_current_names(layout, containers).container_name(node_key(node)) in containers
    if exists and _controls(client, node):
        return client
    if not exists:
        need_host(
            f"creating the container of {node}",
            "it needs Compose",
            f"run `{START_MULTI_NODES} {node}` on the host, and then repeat this command",
        )
    _require_majority(client, layout, node)
    live_session.print_paragraphs(
        f"Restarting the live run, because {node} lost its container.", aside=True
    )
    live_session.end(paths, client, aside=True)
    if not exists:
        with own(paths, layout), engine.connect() as api:
            compose = find_compose()
            make_disks_ready(api, layout, compose)
            compose_up(api, layout, compose, [node])
    return ensure_daemon(
        paths, ClusterSpec(WorldName.DOCKER, client.node_count, protocol=ProtocolName.MULTI)
    )


def _controls(client: LiveClient, node: str) -> bool:
    """Return whether a live run knows the node's current container."""
    with contextlib.suppress(LabError):
        return node not in client.look()["no_container"]
    return False


def _require_majority(client: LiveClient, layout: Layout, node: str) -> None:
    """Refuse before anything is changed if the other disks cannot admit a new one."""
    with engine.connect() as api:
        disks = survey_volumes(api, layout, layout.image)
    voters = [number for number in disks.voters if number != node_key(node)]
    if len(voters) < disks.quorum:
        raise LabError(
            f"cannot replace {node}: no quorum. Admitting a new disk takes {disks.quorum} other "
            f"nodes with a voting disk, but the {client.cluster} have {len(voters)}. No disk was "
            "changed. Run `make status` for details"
        )
