"""The parts of ``up`` that only Multi-Paxos has: ``--variant``, and the hints for etcdctl."""

from collections.abc import Sequence

from orchestrator.utils._protocols import MULTI
from orchestrator.utils.command_hints import command
from orchestrator.utils.errors import LabError


def variant_flag(variant: str | None, protocol: str) -> str:
    """Return the end of ``KeeperPlan.unsafe`` for a broken variant; empty if there is none.

    Raises:
        LabError: there is no such Multi-Paxos variant.
    """
    if variant is None:
        return ""
    if protocol != MULTI:
        raise LabError("`up --variant` needs --protocol multi; `scenario --variant` does not")
    from paxos.variants._multi import VARIANTS  # noqa: PLC0415 - slow to load

    if variant not in VARIANTS:
        raise LabError(f"there is no Multi-Paxos variant {variant!r}; use {', '.join(VARIANTS)}")
    return f" --variant {variant}"


def print_endpoints(ports: Sequence[int], *, flag: str = "") -> None:
    """Print the addresses for etcdctl, and commands to try.

    Args:
        ports: each node's client port on 127.0.0.1.
        flag: the value of ``KeeperPlan.unsafe``.
    """
    endpoints = [f"127.0.0.1:{port}" for port in ports]
    print(f"etcdctl endpoints of n1 to n{len(ports)}: {','.join(endpoints)}\n\nTry next:")
    if flag.startswith("manual"):
        hints = {
            "paxos-lab put fruit apple --at n1": "send a write to n1",
            "paxos-lab deliver prepare n1 n2": "deliver a message",
        }
    else:
        print(f"  etcdctl --endpoints {endpoints[0]} put fruit apple")
        fault = "disk-fault n3 fail_sync" if flag == "disk-faults" else "kill n1"
        hints = {
            f"paxos-lab {fault}": "inject a fault; see --help for more",
            "paxos-lab get fruit": "read with the lab's own client",
        }
    hints |= {
        "make state": "show the leader, the slots and the store",
        "make down": "stop and check",
    }
    width = max(len(command(words)) for words in hints)
    for words, meaning in hints.items():
        print(f"  {command(words):<{width}}  {meaning}")
