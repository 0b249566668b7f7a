"""The summary that ``up`` prints: the state of the cluster, its ports, and commands to try."""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final

from orchestrator.admin import live_session
from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.clients.replies import LookReply
from orchestrator.admin.spec_wording import describe_options
from orchestrator.backends.spec import BUILT_IN, ClusterSpec, VariantCode
from orchestrator.backends.topology import DEFAULT_NODE_COUNT, Layout
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.command_hints import command
from orchestrator.utils.paths import PROJECT
from paxos.events import node_key
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

if TYPE_CHECKING:
    from orchestrator.backends.membership import Membership

# Slow imports are deferred, to keep the other commands fast.
# ruff: noqa: PLC0415

_THROWAWAY_NOTE: Final = "The disks are used only until `make down`."
_DOWN_HINT: Final = {"make down": "stop and check"}


def print_docker_summary(
    spec: ClusterSpec, layout: Layout, membership: Membership, elapsed_s: float
) -> None:
    """Print the state and the ports of a cluster of containers, and commands to try."""
    count = layout.node_count
    hints = ClusterHints(node_count=None if count == DEFAULT_NODE_COUNT else count)
    scenario = "partition" if count == DEFAULT_NODE_COUNT and membership.is_complete else "sizes"
    up_count = len(membership.present)
    link_count = up_count * (up_count - 1) // 2
    healthy = f"{up_count} of {count}" if membership.out else count
    links = "1 link is" if link_count == 1 else f"{link_count} links are"
    print()
    live_session.print_paragraphs(
        f"{layout.project} is up after {elapsed_s:.1f} s: {healthy} nodes are healthy, {links} ready."
    )
    live_session.print_paragraphs(*membership.sentences())
    if spec.is_throwaway:
        code = spec.classes.name if spec.classes else f"with {describe_options(spec)}"
        live_session.print_paragraphs(
            f"These nodes are separate from the ordinary ones. They run {code}. {_THROWAWAY_NOTE}",
            *_variant_warning(spec),
        )
    if membership.protocol == ProtocolName.MULTI:
        ports = [layout.paxos_port(number) for number in layout.node_ids]
        _print_endpoints(ports, membership.present, spec)
        return
    live_session.print_paragraphs(*_describe_ports(layout).splitlines())
    if spec.is_throwaway:
        _print_next_commands(membership.present, spec)
        return
    print("\nTry next:")
    commands = {
        f"scenario-{scenario}": "run a scenario",
        "state": "show each acceptor's disk and memory",
        "status": "show nodes, links and faults",
        "web": "watch it and inject faults in the web UI",
        "down": "stop it; the volumes keep the disks",
    }
    if "n1" in membership.out or not membership.can_choose:
        del commands[f"scenario-{scenario}"]
    _print_hints({hints.make(verb): meaning for verb, meaning in commands.items()})


def print_local_summary(
    spec: ClusterSpec, daemon: LiveClient, erased: Sequence[str], *, was_up: bool
) -> None:
    """Print the state and the ports of a cluster of local processes, and commands to try.

    Args:
        erased: sentences about the throwaway disks that the start has erased.
    """
    from orchestrator.backends.local.cluster import CONTROL_PORT_OFFSET, PORT_BASE

    count = spec.node_count
    base = daemon.spec.port_base or PORT_BASE
    live_state = daemon.look()
    active_faults = live_state["standing"]
    running = _running(live_state)
    live_session.print_paragraphs(
        f"The cluster is up{' already' if was_up else ''}. {daemon.state()['why']}",
        *_variant_warning(spec),
        *erased,
        *([_THROWAWAY_NOTE] if spec.is_throwaway else []),
        *([f"Active faults: {'; '.join(active_faults)}."] if active_faults else []),
        *([live_state["warning"]] if "warning" in live_state else []),
    )
    if spec.protocol == ProtocolName.MULTI:
        _print_endpoints(range(base + 1, base + count + 1), running, spec)
        return
    live_session.print_paragraphs(
        f"Client ports of n1 to n{count}: 127.0.0.1:{base + 1} to {base + count}. Control ports: "
        f"{base + CONTROL_PORT_OFFSET + 1} to {base + CONTROL_PORT_OFFSET + count}.",
    )
    _print_next_commands(running, spec)


def _print_endpoints(ports: Sequence[int], running: Sequence[str], spec: ClusterSpec) -> None:
    """Print the addresses for etcdctl, and commands to try.

    Args:
        ports: each node's client port on 127.0.0.1.
        running: the nodes that the commands may name.
    """
    endpoints = [f"127.0.0.1:{port}" for port in ports]
    print(f"etcdctl endpoints of n1 to n{len(ports)}: {','.join(endpoints)}\n\nTry next:")
    hints = {}
    if running:
        first, second, third = _examples(running)
        if spec.manual:
            hints[f"paxos-lab put fruit apple --at {first}"] = f"send a write to {first}"
            hints[f"paxos-lab deliver prepare {first} {second}"] = "deliver a message"
        else:
            print(f"  etcdctl --endpoints {endpoints[node_key(first) - 1]} put fruit apple")
            if spec.is_throwaway and spec.code == BUILT_IN:
                hints[f"paxos-lab disk-fault {third} fail_sync"] = "fail a sync"
            else:
                hints[f"paxos-lab kill {first}"] = "inject a fault; --help-all lists more"
            hints["paxos-lab get fruit"] = "read with the lab's own client"
    _print_hints(hints | {"make state": "show the leader, slots and store"} | _DOWN_HINT)


def _running(live_state: LookReply) -> list[str]:
    return [node for node, condition in live_state["conditions"].items() if condition == "running"]


def _examples(running: Sequence[str]) -> list[str]:
    """Return the first three running nodes. If there are fewer, repeat the last."""
    return [*running, running[-1], running[-1]][:3]


def _print_hints(hints: Mapping[str, str]) -> None:
    width = max(len(command(hint)) for hint in hints)
    for hint, meaning in hints.items():
        print(f"  {command(hint):<{width}}  {meaning}")


def _variant_warning(spec: ClusterSpec) -> list[str]:
    """Return a sentence that says that the code is broken, if the nodes run a variant."""
    if not isinstance(spec.code, VariantCode):
        return []
    return [f"The code is broken on purpose: `paxos-lab variant {spec.code.name}` shows how."]


def _print_next_commands(running: Sequence[str], spec: ClusterSpec) -> None:
    print("\nTry next:")
    hints = {}
    if running:
        first, second, third = _examples(running)
        hints[f"paxos-lab propose {first} apple"] = "propose a value"
        if spec.manual:
            deliver = f"paxos-lab deliver prepare {first} {second} --ballot 1.{first}"
            hints[deliver] = "deliver a message"
        elif spec.is_throwaway and spec.code == BUILT_IN:
            hints[f"paxos-lab disk-fault {third} fail_sync"] = "fail a sync"
        else:
            hints[f"paxos-lab kill {third}"] = "inject a fault; --help-all lists more"
    _print_hints(hints | {"make web": "open the web UI"} | _DOWN_HINT)


def _describe_ports(layout: Layout) -> str:
    """Return the range of the nodes' ports, or a line per node if an override file moved any."""
    from orchestrator.backends.docker.compose.override import override_in
    from orchestrator.backends.docker.containers import published_endpoints

    count = layout.node_count
    if override_in(PROJECT) and layout == Layout(DEFAULT_NODE_COUNT):
        from orchestrator.admin.inspector import open_inspector

        with open_inspector(ClusterSpec(WorldName.DOCKER, count)) as cluster:
            endpoints = {
                n: published_endpoints(layout, n, container)
                for n, container in cluster.containers.items()
            }
        if any(
            ports != published_endpoints(layout, node, None) for node, ports in endpoints.items()
        ):
            return "\n".join(
                f"{n}: client {ports.paxos}, control {ports.control}"
                for n, ports in endpoints.items()
            )
    return (
        f"Client ports of n1 to n{count}: 127.0.0.1:{layout.paxos_port(1)} to "
        f"{layout.paxos_port(count)}. Control ports: {layout.control_port(1)} to "
        f"{layout.control_port(count)}."
    )
