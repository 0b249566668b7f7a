"""Polling of nodes until they serve and their links are ready."""

import time
from collections.abc import Collection, Iterable
from functools import partial
from typing import Final

from orchestrator.backends.base import (
    Cluster,
    Condition,
    Pair,
    disconnected_links,
    is_reachable,
)
from orchestrator.backends.rpc import CALL_TIMEOUT_S, Clients, NodeSilent
from orchestrator.backends.timeouts import LabTimeout, NodesIsolated
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes
from orchestrator.utils.threads import at_once
from paxos.events import node_key
from paxos.runner.backend import KILLED

SERVE_LIMIT_S: Final = 120.0
_MIN_POLL_INTERVAL_S: Final = 0.01
_MIN_CALL_TIMEOUT_S: Final = 0.5
_MAX_POLL_INTERVAL_S: Final = 0.5


def repair_cluster(cluster: Cluster, clients: Clients, *, keeps_cuts: bool = False) -> list[str]:
    """Undo all faults that an earlier run left behind, and describe what was done.

    An orchestrator that was killed could not undo its faults, so they are still active on a
    cluster that outlived it. Nodes without a usable disk are not started. With ``keeps_cuts``,
    disconnected Docker links stay disconnected.

    Raises:
        LabError: a node does not come back, or fewer than a majority take part.
    """
    membership = cluster.refresh_membership()
    membership.need_majority()
    repairs = []
    if cluster.link_networks is not None:
        reconnected = cluster.link_networks.restore_addresses()
        repairs += [f"{node} was reconnected to the control network" for node in reconnected]
    for node in membership.out:
        if cluster.condition(node) is not Condition.EXITED:
            cluster.kill(node)
            repairs.append(f"{node} was running on an unusable disk and was killed")
    for node in membership.present:
        condition = cluster.condition(node)
        if condition is Condition.PAUSED:
            cluster.resume(node)
            repairs.append(f"{node} was paused and was resumed")
        elif condition is Condition.EXITED:
            cluster.disk_guard.need_current([node])
            cluster.start([node])
            repairs.append(f"{node} was down and was started")
    if cluster.link_networks is not None and not keeps_cuts:
        repairs.extend(
            f"the link {low}-{high} was reconnected" for low, high in cluster.link_networks.replug()
        )
    # Disarm before releasing held messages, which could fire a failpoint.
    survivals = at_once(partial(_survives_disarming, cluster, clients), membership.present)
    for node, has_survived in zip(membership.present, survivals, strict=True):
        if not has_survived:
            cluster.kill(node)
            cluster.start([node])
            await_serving(cluster, clients, [node], SERVE_LIMIT_S)
            repairs.append(f"{node} was crashing and was restarted")

    incarnations = at_once(lambda node: clients.info(node).incarnation, membership.present)
    cluster.disk_guard.record_starts(dict(zip(membership.present, incarnations, strict=True)))

    def clear(node: str) -> None:
        clients.set_gate(node, [])
        numbers = [message.number for message in clients.held(node)]
        if numbers:
            clients.release(node, numbers)

    # A killed run also leaves settings and filter rules that would affect later instances.
    at_once(clients.restore_settings, membership.present)
    at_once(clear, membership.present)
    await_links(cluster, clients, (), SERVE_LIMIT_S)
    return repairs


def _survives_disarming(cluster: Cluster, clients: Clients, node: str) -> bool:
    """Wait until a node serves, and disarm its failpoints.

    Returns:
        ``False`` if the node has reached a failpoint, or has just been killed, as by a failpoint
        that was waiting for a paused peer.
    """
    try:
        await_serving(cluster, clients, [node], SERVE_LIMIT_S)
        clients.disarm_failpoints(node)
        return not clients.info(node).failpoints
    except LabError, NodeSilent:
        exit_ = cluster.wait_exit(node, _MIN_CALL_TIMEOUT_S)
        if exit_ is None or exit_.code != KILLED:
            raise
        return False


def running(cluster: Cluster) -> list[str]:
    """Return the running nodes to which the orchestrator has a route, in order."""
    return [node for node in cluster.members if is_reachable(cluster, node)]


def await_serving(cluster: Cluster, clients: Clients, nodes: Iterable[str], limit_s: float) -> None:
    """Wait until each of these nodes answers on its Control service and its Paxos service.

    Raises:
        LabError: a node exited, or did not answer in time.
    """
    began = time.monotonic()

    def wait(node: str) -> None:
        while True:
            try:
                clients.info(node, _call_timeout_s(began))
                clients.connect(node, max(CALL_TIMEOUT_S, _call_timeout_s(began)))
            except NodeSilent as silent:
                if (condition := cluster.condition(node)) is Condition.EXITED:
                    raise _exit_error(cluster, node) from silent
                if condition is Condition.PAUSED:
                    raise LabError(f"{node} was paused while it was starting") from silent
                if time.monotonic() > began + limit_s:
                    raise LabTimeout(
                        f"{node} did not start answering requests within {limit_s:g} s: {silent}"
                    ) from silent
            else:
                return

    at_once(wait, nodes)


def await_links(cluster: Cluster, clients: Clients, cut: Collection[Pair], limit_s: float) -> int:
    """Wait until every link between running nodes is ready, except those in ``cut``.

    Returns:
        The number of ready links, counting each pair of nodes once.

    Raises:
        LabError: some links were not ready in time. The message names them.
    """
    began = time.monotonic()
    nodes = running(cluster)
    while True:
        missing = at_once(
            partial(_unready_links, clients, nodes=nodes, cut=cut, began=began), nodes
        )
        lacking = [link for links in missing for link in links]
        if not lacking:
            pairs = len(nodes) * (len(nodes) - 1) // 2
            return pairs - sum(low in nodes and high in nodes for low, high in cut)
        for node in nodes:
            if cluster.condition(node) is Condition.EXITED:
                raise _exit_error(cluster, node)
        # Do not wait for a node or a link that a Docker command has taken away.
        nodes = [node for node in nodes if is_reachable(cluster, node)]
        cut = {*cut, *disconnected_links(cluster)}
        waited_s = time.monotonic() - began
        if waited_s > limit_s:
            if cluster.link_networks is not None and _are_isolated(clients, nodes):
                raise NodesIsolated(
                    f"the nodes answer, but none has reached another within {limit_s:g} s. The "
                    "likely cause is a firewall that drops traffic on Docker's bridges; see "
                    '"Docker" in docs/how-to/troubleshooting.md, or use '
                    f"{local_processes()}"
                )
            link_names = ", ".join(lacking)
            raise LabTimeout(f"these links were not ready within {limit_s:g} s: {link_names}")
        # Poll less often over time, because the calls take CPU time from slow nodes.
        time.sleep(min(_MIN_POLL_INTERVAL_S + waited_s / 20, _MAX_POLL_INTERVAL_S))


def _are_isolated(clients: Clients, nodes: list[str]) -> bool:
    """Return whether all these nodes answer, and none has a link to a peer."""
    try:
        return bool(nodes) and not any(info.links_up for info in at_once(clients.info, nodes))
    except NodeSilent:
        return False


def _call_timeout_s(began: float) -> float:
    """Return the timeout of the next poll. It grows over time, so that a slow node can reply."""
    return max(_MIN_CALL_TIMEOUT_S, (time.monotonic() - began) / 2)


def _unready_links(
    clients: Clients, node: str, nodes: list[str], cut: Collection[Pair], began: float
) -> list[str]:
    try:
        up = set(clients.info(node, _call_timeout_s(began)).links_up)
    except NodeSilent:
        up = set()
    return [
        f"{node} to {peer}"
        for peer in nodes
        if peer != node and pair_of(node, peer) not in cut and node_key(peer) not in up
    ]


def pair_of(one: str, other: str) -> Pair:
    """Return the two ends of a link, lower node first."""
    return (one, other) if node_key(one) < node_key(other) else (other, one)


def _exit_error(cluster: Cluster, node: str) -> LabError:
    exit_ = cluster.wait_exit(node, 1.0)
    code = "no exit code" if exit_ is None else f"exit code {exit_.code} ({exit_.reason})"
    complaint = cluster.complaint(node)
    return LabError(f"{node} stopped with {code}" + (f": {complaint}" if complaint else ""))
