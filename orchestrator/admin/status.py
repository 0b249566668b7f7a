"""The ``status`` command's output: the condition of nodes and links, and the active faults."""

import contextlib
from collections.abc import Iterable, Iterator
from dataclasses import asdict
from typing import Any

from rich.console import Console
from rich.text import Text

from node.state.inspection import Survey, survey
from node.wire import control_pb2
from orchestrator.admin.discovery import FoundCluster
from orchestrator.admin.inspector import (
    IN_A_RUN,
    NO_PROCESS,
    ClusterInspector,
    local_nodes,
    open_inspector,
)
from orchestrator.admin.multi import wording
from orchestrator.backends.base import Cluster, Condition, Pair
from orchestrator.backends.disk_owner import directory_problem
from orchestrator.backends.membership import (
    NO_CONTAINER,
    Membership,
    ThrowawayMembership,
    voters_sentence,
)
from orchestrator.backends.multi.reports import latest_reports, memories_of
from orchestrator.backends.node_api import node_api
from orchestrator.backends.rpc import CALL_TIMEOUT_S, Clients, NodeSilent
from orchestrator.backends.state_directory import read_state_directory
from orchestrator.console.layout import new_table, paragraph, show_table
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.command_hints import typed
from orchestrator.utils.errors import LabError
from orchestrator.utils.locks import in_use
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.threads import at_once
from paxos.events import node_key
from paxos.events.multi.slots import slot_name
from paxos.protocols import ProtocolName, protocol_info
from paxos.worlds import WorldName

# The Docker backend is slow to import, and local clusters do not need it.
# ruff: noqa: PLC0415

_UNAVAILABLE = "unavailable"
_STATES = {
    "paused": "is paused",
    "removed": "has no container",
    "off_control": "is off the control network, or has the wrong address on it",
}
_STYLES = {
    _UNAVAILABLE: "red",
    Condition.RUNNING: "green",
    Condition.PAUSED: "magenta",
    Condition.EXITED: "red",
}


def read_status(paths: LabPaths, found_cluster: FoundCluster) -> dict[str, Any]:
    """Return the nodes, links, faults, ports and excluded nodes as JSON data.

    Raises:
        LabError: the Docker engine does not answer.
    """
    if found_cluster.daemon is None:
        if found_cluster.world != WorldName.DOCKER:
            return _local_status(paths, found_cluster)
        return _docker_status(paths, found_cluster) | _code_warning(found_cluster)
    reply = found_cluster.daemon.try_look()
    if not reply["ok"]:
        if found_cluster.world != WorldName.DOCKER:
            raise LabError(reply["sentence"])
        # Containers can be inspected without the daemon's help.
        unknown_faults = {"run": found_cluster.daemon.run, "standing": []}
        return {**_docker_status(paths, found_cluster), **unknown_faults}
    live = {"run": reply.get("run", found_cluster.daemon.run), "standing": reply["standing"]}
    live |= {key: reply[key] for key in ("log_failure", "warning") if key in reply}
    if found_cluster.world == WorldName.DOCKER:
        return {**_docker_status(paths, found_cluster), **live}
    cluster = local_nodes(paths, found_cluster, reply)
    nodes = [
        {
            "node": node,
            "condition": reply["conditions"].get(node, NO_PROCESS),
            "exit_code": reply["exit_codes"].get(node),
            **asdict(cluster.endpoints(node)),
        }
        for node in cluster.members
    ]
    membership = _local_membership(paths, found_cluster)
    return {**_running_status(cluster, cluster.disks[1], nodes, membership, []), **live}


def _code_warning(cluster: FoundCluster) -> dict[str, str]:
    from orchestrator.backends.docker.images.container_code import containers_warning

    # A scenario's containers cannot be updated, and are removed when it ends.
    warning = "" if cluster.scenario else containers_warning(cluster.spec)
    return {"warning": warning} if warning else {}


def _local_status(paths: LabPaths, cluster: FoundCluster) -> dict[str, Any]:
    """Read the status from the disks. Without a daemon, local nodes live only during a run."""
    folder = local_nodes(paths, cluster).disks[0]
    condition = IN_A_RUN if in_use(folder) else NO_PROCESS
    nodes = []
    for number in range(1, cluster.node_count + 1):
        node: dict[str, Any] = {"node": f"n{number}", "condition": condition}
        with contextlib.suppress(LabError):
            disk = read_state_directory(folder / f"n{number}")
            node["incarnation"] = disk["incarnation"]
            if disk.get("protocol", ProtocolName.SINGLE) == cluster.protocol:
                node |= node_api(cluster.protocol).on_disk(disk)
        nodes.append(node)
    status: dict[str, Any] = {
        "world": WorldName.LOCAL,
        **_stopped_status(nodes, _local_membership(paths, cluster)),
    }
    problems = (directory_problem(folder / node["node"]) for node in nodes)
    status["remarks"] += [f"{problem}." for problem in problems if problem]
    return status


def _local_membership(paths: LabPaths, cluster: FoundCluster) -> Membership:
    disks = survey(*local_nodes(paths, cluster).disks, protocol=cluster.protocol)
    return _membership_of(cluster, disks)


def _membership_of(cluster: FoundCluster, disks: Survey) -> Membership:
    kind = ThrowawayMembership if cluster.spec.is_throwaway else Membership
    return kind.of(cluster.world, disks, protocol=cluster.protocol)


def _stopped_status(nodes: list[dict[str, Any]], membership: Membership) -> dict[str, Any]:
    links: dict[str, list[str]] = {"ready": [], "missing": []}
    return {
        "nodes": nodes,
        "links": links,
        "faults": [],
        "ports": {},
        **_membership_fields(membership, nodes),
    }


def _membership_fields(membership: Membership, nodes: list[dict[str, Any]]) -> dict[str, Any]:
    fields = {**membership.as_json(), "remarks": [typed(text) for text in membership.sentences()]}
    return fields | node_api(membership.protocol).cluster_fields(nodes)


def _docker_status(paths: LabPaths, found_cluster: FoundCluster) -> dict[str, Any]:
    from orchestrator.backends.docker.cluster import DockerCluster
    from orchestrator.backends.docker.containers import published_endpoints
    from orchestrator.backends.docker.disk_commands import survey_volumes
    from orchestrator.backends.docker.partitions import DockerLinkNetworks

    with open_inspector(found_cluster.spec) as cluster:
        nodes = [_container_report(cluster, node) for node in cluster.members]
        name = cluster.layout.project
        if not cluster.has_containers:
            disks = survey_volumes(cluster.api, cluster.layout, cluster.layout.image)
            membership = _membership_of(found_cluster, disks)
            return {
                "world": WorldName.DOCKER,
                "cluster": name,
                **_stopped_status(nodes, membership),
            }
        link_networks = DockerLinkNetworks(cluster.api, cluster.layout, cluster.removed)
        unplugged = link_networks.unplugged()
        for node in nodes:
            if node["node"] in cluster.containers and not link_networks.has_control(node["node"]):
                node["off_control"] = True
    # In the lab container, too, show the ports that are published on the host, not the addresses
    # on the control network that this process calls.
    for node in nodes:
        container = cluster.containers.get(node["node"])
        node.update(asdict(published_endpoints(cluster.layout, node["node"], container)))
    with contextlib.closing(
        DockerCluster(paths, found_cluster.node_count, only_look=True, layout=cluster.layout)
    ) as docker_cluster:
        return _running_status(
            docker_cluster, name, nodes, docker_cluster.refresh_membership(), unplugged
        )


def _running_status(
    cluster: Cluster,
    name: str,
    nodes: list[dict[str, Any]],
    membership: Membership,
    unplugged: Iterable[Pair],
) -> dict[str, Any]:
    infos = _query_nodes(cluster, nodes)
    up = {node: {f"n{peer}" for peer in info.links_up} for node, info in infos.items()}
    pairs = [(node, other) for node in up for other in up if node_key(node) < node_key(other)]
    ready = [pair for pair in pairs if pair[1] in up[pair[0]] and pair[0] in up[pair[1]]]
    return {
        "world": cluster.world,
        "cluster": name,
        "nodes": nodes,
        "links": {
            "ready": ["-".join(pair) for pair in ready],
            "missing": ["-".join(pair) for pair in pairs if pair not in ready],
        },
        "faults": [
            *({"fault": "unplugged", "cable": "-".join(pair)} for pair in unplugged),
            *_node_faults([node for node in nodes if node["node"] not in membership.out]),
            *(
                {"fault": "removed", "node": node["node"]}
                for node in nodes
                if node["condition"] == NO_CONTAINER
            ),
            *_filter_faults(infos),
        ],
        "ports": {node["node"]: _ports(node) for node in nodes},
        **_membership_fields(membership, nodes),
    }


def _ports(node: dict[str, Any]) -> dict[str, int]:
    """Return the port of each of a node's services that has an address."""
    keys = {"client": "paxos", "control": "control"}
    return {name: int(node[key].rpartition(":")[2]) for name, key in keys.items() if node.get(key)}


def _container_report(cluster: ClusterInspector, node: str) -> dict[str, Any]:
    report: dict[str, Any] = {"node": node, "condition": str(cluster.condition(node))}
    if node in cluster.containers:
        state = cluster.containers[node]["State"]
        report["health"] = state.get("Health", {}).get("Status")
        report["exit_code"] = None if state["Running"] else state["ExitCode"]
    return report


def _query_nodes(cluster: Cluster, nodes: list[dict[str, Any]]) -> dict[str, control_pb2.InfoReply]:
    infos: dict[str, control_pb2.InfoReply] = {}
    api = node_api(cluster.membership.protocol)
    with contextlib.closing(Clients(cluster)) as clients:

        def ask(node: dict[str, Any]) -> None:
            name = node["node"]
            if node["condition"] != Condition.RUNNING or node.get("off_control"):
                return
            try:
                info = clients.info(name, CALL_TIMEOUT_S)
                node |= api.in_memory(clients, name, info, CALL_TIMEOUT_S)
            except NodeSilent as silent:
                node["remark"] = str(silent)
                return
            infos[name] = info
            node["links_up"] = [f"n{peer}" for peer in sorted(info.links_up)]
            node["failpoints"] = list(info.failpoints)

        at_once(ask, nodes)
    return infos


def _node_faults(nodes: list[dict[str, Any]]) -> Iterator[dict[str, Any]]:
    for node in nodes:
        if node["condition"] == Condition.PAUSED:
            yield {"fault": "paused", "node": node["node"]}
        if node["condition"] == Condition.EXITED:
            yield {"fault": "down", "node": node["node"], "exit_code": node["exit_code"]}
        if node.get("off_control"):
            yield {"fault": "off_control", "node": node["node"]}
        for failpoint in node.get("failpoints", ()):
            yield {"fault": "failpoint", "node": node["node"], "point": failpoint.lower()}


def _filter_faults(infos: dict[str, control_pb2.InfoReply]) -> Iterator[dict[str, Any]]:
    nodes_by_rule: dict[tuple[str, str], list[str]] = {}
    for node, info in infos.items():
        for rule in info.gate:
            nodes_by_rule.setdefault((rule.name, rule_in_words(rule)), []).append(node)
    for (name, description), nodes in nodes_by_rule.items():
        yield {"fault": "gate", "rule": name, "does": description, "at": nodes}


def rule_in_words(rule: control_pb2.GateRule) -> str:
    """Describe a message filter rule, for example ``hold accept from n1``."""
    text = control_pb2.GateRule.Action.Name(rule.action).lower()
    if rule.percent:
        text += f" {rule.percent} % of"
    text += " " + (" and ".join(rule.kinds) or "everything")
    if rule.source:
        text += f" from n{rule.source}"
    if rule.to:
        text += f" to n{rule.to}"
    if rule.delay_most_ms:
        text += f" by {rule.delay_ms} to {rule.delay_most_ms} ms"
    if rule.first_instance:
        text += f" of instance {rule.first_instance}"
        if rule.last_instance != rule.first_instance:
            text += f" to {rule.last_instance}"
    return text


def show_status(console: Console, status: dict[str, Any], *, brief: bool = False) -> None:
    """Print the nodes, the links and the faults. ``brief`` omits incarnations and epoch 0."""
    protocol = protocol_info(status.get("protocol", ProtocolName.SINGLE))
    headings = (
        "condition",
        *(() if brief else ("incarnation",)),
        "highest\ninstance" if protocol.has_instances else "role and\nlast slot",
        "links ready",
    )
    table = new_table("", *headings, "client\nport", "control\nport")
    unavailable = {absent["node"] for absent in status["out"]}
    for node in status["nodes"]:
        is_up = node["condition"] in {Condition.RUNNING, Condition.PAUSED}
        is_out = node["node"] in unavailable and not is_up
        shown = {"node": node["node"], "condition": _UNAVAILABLE} if is_out else node
        table.add_row(*_row(shown, with_incarnation=not brief))
    show_table(console, table)
    if memories := memories_of(status["nodes"]):
        newest = max(memories.values(), key=lambda memory: memory["applied_slot"])
        paragraph(console, wording.leader_sentence(memories))
        paragraph(
            console,
            f"Store in memory: revision {newest['revision']}, {wording.contents_text(newest)}, "
            f"after slot {slot_name(newest['applied_slot'])}.",
        )
    if disks := {node: report["disk"] for node, report in latest_reports(status["nodes"]).items()}:
        sentence = wording.disks_sentence(status["epoch"], disks, status["non_voting"])
        if not brief or sentence != wording.NO_REPLACEMENT:
            paragraph(console, sentence)
    # If there are spares, the remarks name the voters.
    if status.get("epoch") and not status.get("spares"):
        paragraph(console, voters_sentence([node["node"] for node in status["nodes"]], ()))
    for remark in status["remarks"]:
        paragraph(console, remark, "yellow")
    if "warning" in status:
        paragraph(console, status["warning"], "yellow")
    if any(node["condition"] == IN_A_RUN for node in status["nodes"]):
        paragraph(
            console,
            "Only the run can query its nodes, so this table was read from their disks. "
            f"`{typed('paxos-lab logs')}` shows the faults of a scenario.",
        )
        return
    if status["world"] == WorldName.LOCAL and "run" not in status:
        up = ClusterHints(WorldName.LOCAL, len(status["nodes"]), protocol.name).up
        paragraph(
            console,
            "Local nodes exit when their run ends, so this table was read from their disks. "
            f"`{up}` starts nodes that keep running.",
        )
        return
    links = status["links"]
    count = len(links["ready"]) + len(links["missing"])
    missing = f"; not ready: {', '.join(links['missing'])}" if links["missing"] else ""
    paragraph(console, f"Links: {len(links['ready'])} of {count} are ready{missing}.")
    if not status["faults"] and not status.get("standing"):
        paragraph(console, "Faults: none.")
    # Prefer the faults as the user entered them over those that the nodes report, because the nodes
    # report a single partition as a dozen filter rules.
    entered_faults = status.get("standing")
    for text in entered_faults or map(_describe_fault, status["faults"]):
        paragraph(console, f"{'Active fault' if entered_faults else 'Fault'}: {text}.", "yellow")
    if "log_failure" in status:
        text = (
            f"The live run {status['run']} cannot be fully checked, because "
            f"{status['log_failure']}. End it with `make down`, and make room on that disk, for "
            "example with `paxos-lab runs --keep 5`."
        )
        paragraph(console, text, "red")
    elif "run" in status:
        paragraph(console, f"The live run {status['run']} continues until `make down`.")
    for node in status["nodes"]:
        if "remark" in node:
            paragraph(console, f"{node['node']}: {node['remark']}.", "red")


def _row(node: dict[str, Any], *, with_incarnation: bool) -> list[Text]:
    condition = node["condition"]
    text = condition
    # A node that answered has started, even if the engine has not run a health check yet.
    unremarkable_health = {None, "", "healthy", "starting" if "links_up" in node else None}
    if node.get("health") not in unremarkable_health and condition == Condition.RUNNING:
        text += f", {node['health']}"
    if node.get("exit_code") is not None:
        text += f" ({node['exit_code']})"
    links = node.get("links_up")
    ports = _ports(node)
    cells = [
        *([str(node.get("incarnation", "-"))] if with_incarnation else []),
        _progress(node),
        "-" if links is None else " ".join(links) or "none",
        str(ports.get("client", "-")),
        str(ports.get("control", "-")),
    ]
    return [Text(node["node"]), Text(text, _STYLES.get(condition, "")), *map(Text, cells)]


def _progress(node: dict[str, Any]) -> str:
    """Return a node's highest instance, or its Multi-Paxos role and last slot."""
    if memory := node.get("in_memory"):
        return f"{memory['role']} {slot_name(memory['applied_slot'])}"
    if disk := node.get("on_disk"):
        return f"on disk {slot_name(max([disk['checkpoint_slot'], *disk['accepted_slots']]))}"
    return str(node.get("highest_instance", "-"))


def _describe_fault(fault: dict[str, Any]) -> str:
    match fault["fault"]:
        case "unplugged":
            return f"the link {fault['cable']} is disconnected"
        case "paused" | "removed" | "off_control":
            return f"{fault['node']} {_STATES[fault['fault']]}"
        case "down":
            return f"{fault['node']} is down, exit code {fault['exit_code']}"
        case "failpoint":
            return f"{fault['node']} will kill itself at the failpoint {fault['point']}"
        case _:
            nodes = ", ".join(fault["at"])
            return f"the message filters of {nodes} {fault['does']} ({fault['rule']})"
