"""What ``up --protocol multi`` prints when the cluster is ready."""

from collections.abc import Sequence

from orchestrator.utils.command_hints import command


def print_endpoints(ports: Sequence[int], *, flag: str = "") -> None:
    """Print the addresses for etcdctl, and commands to try.

    Args:
        ports: each node's client port on 127.0.0.1.
        flag: ``manual``, ``disk-faults`` or empty.
    """
    endpoints = [f"127.0.0.1:{port}" for port in ports]
    print(f"etcdctl endpoints of n1 to n{len(ports)}: {','.join(endpoints)}\n\nTry next:")
    if flag == "manual":
        hints = {
            "paxos-lab put fruit apple --at n1": "send a write to n1",
            "paxos-lab deliver prepare n1 n2": "deliver a message",
        }
    else:
        print(f"  etcdctl --endpoints {endpoints[0]} put fruit apple")
        fault = "disk-fault n3 fail_sync" if flag else "kill n1"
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
