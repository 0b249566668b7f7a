"""The parts of ``up``: starting a live run, and printing ports and next commands."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from orchestrator.admin import live_client, live_session
from orchestrator.admin._current import make_current
from orchestrator.backends.topology import DEFAULT_NODE_COUNT, Layout
from orchestrator.console.spinner import waiting
from orchestrator.utils._classes_file import ClassesFile
from orchestrator.utils.command_hints import command
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import PROJECT, Places
from paxos._protocols import MULTI
from paxos.events import node_key

if TYPE_CHECKING:
    from orchestrator.backends.membership import Membership

# Slow imports are deferred, to keep the other commands fast.
# ruff: noqa: PLC0415


def variant_flag(variant: str | None, protocol: str) -> str:
    """Return the ``--variant`` suffix for ``DaemonPlan.unsafe``, or "" if ``variant`` is None.

    Raises:
        LabError: there is no such Multi-Paxos variant.
    """
    if variant is None:
        return ""
    if protocol != MULTI.name:
        raise LabError("`up --variant` needs --protocol multi; `scenario --variant` does not")
    from paxos.variants._multi import VARIANTS

    if variant not in VARIANTS:
        raise LabError(f"there is no Multi-Paxos variant {variant!r}; use {', '.join(VARIANTS)}")
    return f" --variant {variant}"


def _print_endpoints(ports: Sequence[int], running: Sequence[str], *, flag: str = "") -> None:
    """Print the addresses for etcdctl, and commands to try.

    Args:
        ports: each node's client port on 127.0.0.1.
        running: the nodes that the commands may name.
        flag: the value of ``DaemonPlan.unsafe``.
    """
    endpoints = [f"127.0.0.1:{port}" for port in ports]
    print(f"etcdctl endpoints of n1 to n{len(ports)}: {','.join(endpoints)}\n\nTry next:")
    hints = {}
    if running:
        first, second, third = _examples(running)
        if flag.startswith("manual"):
            hints[f"paxos-lab put fruit apple --at {first}"] = f"send a write to {first}"
            hints[f"paxos-lab deliver prepare {first} {second}"] = "deliver a message"
        else:
            print(f"  etcdctl --endpoints {endpoints[node_key(first) - 1]} put fruit apple")
            fault = f"disk-fault {third} fail_sync" if flag == "disk-faults" else f"kill {first}"
            hints[f"paxos-lab {fault}"] = "inject a fault; --help-all lists more"
            hints["paxos-lab get fruit"] = "read with the lab's own client"
    _print_hints(hints | {"make state": "show the leader, the slots and the store"})


def _running(seen: Mapping[str, Any]) -> list[str]:
    return [node for node, condition in seen["conditions"].items() if condition == "running"]


def _examples(running: Sequence[str]) -> list[str]:
    """Return the first three running nodes. If there are fewer, repeat the last."""
    return [*running, running[-1], running[-1]][:3]


def _print_hints(hints: Mapping[str, str]) -> None:
    hints = {**hints, "make down": "stop and check"}
    width = max(len(command(hint)) for hint in hints)
    for hint, meaning in hints.items():
        print(f"  {command(hint):<{width}}  {meaning}")


def up_local(places: Places, count: int, port_base: int | None, protocol: str) -> None:
    """Start local processes and their live run, and print how to use them."""
    from orchestrator.backends.local.cluster import CONTROL_ABOVE, PORT_BASE

    was_up = live_client.daemon_of(places, "local", count) is not None
    plan = live_client.DaemonPlan("local", count, port_base or PORT_BASE, protocol=protocol)
    with waiting(f"Starting {count} processes ..."):
        daemon = live_client.ensure_daemon(places, plan)
    make_current(places, plan)
    base, seen = daemon.port_base or PORT_BASE, daemon.look()
    orders, running = seen["standing"], _running(seen)
    live_session.tell(
        f"The cluster is up{' already' if was_up else ''}. {daemon.state()['why']}",
        *([f"Active faults: {'; '.join(orders)}."] if orders else []),
        *([seen["warning"]] if "warning" in seen else []),
    )
    if protocol == MULTI.name:
        _print_endpoints(range(base + 1, base + count + 1), running)
        return
    live_session.tell(
        f"Client ports of n1 to n{count}: 127.0.0.1:{base + 1} to {base + count}. Control ports: "
        f"{base + CONTROL_ABOVE + 1} to {base + CONTROL_ABOVE + count}.",
    )
    _print_next_commands(running)


def up_unsafe(
    places: Places,
    world: str,
    count: int,
    flag: str,
    protocol: str,
    classes: ClassesFile | None = None,
) -> None:
    """Start nodes on throwaway disks; ``flag`` is the value of ``DaemonPlan.unsafe``."""
    from orchestrator.backends.base import Unsafe
    from orchestrator.backends.docker._override import override_notices
    from orchestrator.backends.docker.engine import layout_of, unsafe_layout_of
    from orchestrator.backends.local.cluster import PORT_BASE

    if world == "docker":
        # The daemon starts the containers, and its progress is not shown.
        for notice in override_notices(PROJECT, unsafe_layout_of(count, Unsafe.live(flag)), ()):
            print(notice)
    base = (layout_of(count).settings.port_base or PORT_BASE) if world == "local" else None
    if classes:
        # The daemon watches the file for edits, and has another working directory.
        classes = replace(classes, path=str(Path(classes.path).absolute()))
    plan = live_client.DaemonPlan(
        world, count, base, unsafe=flag, protocol=protocol, classes=classes
    )
    with waiting(f"Starting {count} nodes ..."):
        daemon = live_client.ensure_daemon(places, plan)
    make_current(places, replace(plan, port_base=daemon.port_base))
    live_session.tell(f"{daemon.state()['why']} Their disks are used only until `make down`.")
    seen = daemon.look()
    if "warning" in seen:
        live_session.tell(seen["warning"])
    if protocol == MULTI.name:
        first = (
            unsafe_layout_of(count, Unsafe.live(flag)).paxos_port(1)
            if base is None
            else (daemon.port_base or base) + 1
        )
        _print_endpoints(range(first, first + count), _running(seen), flag=flag)
        return
    _print_next_commands(_running(seen), flag)


def _print_next_commands(running: Sequence[str], flag: str = "") -> None:
    print("\nTry next:")
    hints = {}
    if running:
        first, second, third = _examples(running)
        hints[f"paxos-lab propose {first} apple"] = "propose a value"
        if flag.startswith("manual"):
            deliver = f"paxos-lab deliver prepare {first} {second} --ballot 1.{first}"
            hints[deliver] = "deliver a message"
        elif flag == "disk-faults":
            hints[f"paxos-lab disk-fault {third} fail_sync"] = "fail a sync"
        else:
            hints[f"paxos-lab kill {third}"] = "inject a fault; --help-all lists more"
    _print_hints(hints | {"make web": "open the web UI"})


def _describe_ports(layout: Layout) -> str:
    """Return the range of the nodes' ports, or a line per node if an override file moved any."""
    from orchestrator.backends.docker._containers import published_endpoints
    from orchestrator.backends.docker._override import override_in

    count = layout.node_count
    if override_in(PROJECT) and layout == Layout(DEFAULT_NODE_COUNT):
        from orchestrator.admin.discovery import inside

        with inside(count) as cluster:
            found = {n: published_endpoints(layout, n, it) for n, it in cluster.containers.items()}
        if any(it != published_endpoints(layout, node, None) for node, it in found.items()):
            return "\n".join(
                f"{n}: client {it.paxos}, control {it.control}" for n, it in found.items()
            )
    return (
        f"Client ports of n1 to n{count}: 127.0.0.1:{layout.paxos_port(1)} to "
        f"{layout.paxos_port(count)}. Control ports: {layout.control_port(1)} to "
        f"{layout.control_port(count)}."
    )


def print_docker_summary(layout: Layout, roster: "Membership", elapsed_s: float) -> None:
    """Print the state and the ports of a cluster of containers, and commands to try."""
    count = layout.node_count
    sized = "" if count == DEFAULT_NODE_COUNT else f" NODES={count}"
    scenario = "partition" if count == DEFAULT_NODE_COUNT and roster.is_whole else "sizes"
    up_count = len(roster.present)
    link_count = up_count * (up_count - 1) // 2
    healthy = f"{up_count} of {count}" if roster.out else count
    links = "1 link is" if link_count == 1 else f"{link_count} links are"
    print(
        f"\n{layout.project} is up after {elapsed_s:.1f} s: {healthy} nodes are healthy, {links} ready."
    )
    live_session.tell(*roster.sentences())
    if roster.protocol == MULTI.name:
        _print_endpoints([layout.paxos_port(number) for number in layout.node_ids], roster.present)
        return
    print(f"{_describe_ports(layout)}\n\nTry next:")
    commands = {
        f"scenario-{scenario}": "",
        "state": "show each acceptor's state, on disk and in memory",
        "status": "show nodes, links and faults",
        "web": "watch it and inject faults in the web UI",
        "down": "stop it; the volumes keep the acceptors' state",
    }
    if "n1" in roster.out or not roster.can_choose:
        del commands[f"scenario-{scenario}"]
    for verb, meaning in commands.items():
        print(f"  {command(f'make {verb}{sized}'):<25}  {meaning}".rstrip())
