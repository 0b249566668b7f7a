"""The memory that a live run's daemon and its checker use per decision. Needs Linux.

``python -m tests.benchmarks.live_memory --decisions 2000`` starts local nodes under a daemon, and
proposes in one new instance after another. The proposals go through the daemon, as those of
``paxos-lab propose`` do, or with ``--external`` straight to a node over gRPC.
"""

# ruff: noqa: T201

import argparse
import contextlib
import os
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import grpc

from node.wire import paxos_pb2, paxos_pb2_grpc
from orchestrator.admin.live_client import LiveClient, run_owners
from orchestrator.utils.paths import Places
from tests.support.terminal import terminal_in

_WARM_UP_COUNT: Final = 20
_SAMPLE_EVERY_COUNT: Final = 20
_SETTLE_S: Final = 4.0
_ROLES: Final = {b"results.worker\0follow": "checker", b"close_part": "closing a part"}


def resident_kb(process: int, role: str = "server") -> Counter[str]:
    """Return the resident memory of a daemon and its workers, by role. Nodes are left out."""
    found: Counter[str] = Counter()
    # A worker may exit at any moment.
    with contextlib.suppress(OSError, IndexError):
        status = Path(f"/proc/{process}/status").read_text("utf-8")
        found[role] += int(status.split("VmRSS:")[1].split()[0]) * 1024 // 1000
        for task in Path(f"/proc/{process}/task").iterdir():
            for child in (task / "children").read_text("ascii").split():
                command = Path(f"/proc/{child}/cmdline").read_bytes()
                named = [name for words, name in _ROLES.items() if words in command]
                if named or role != "server":
                    found += resident_kb(int(child), named[0] if named else role)
    return found


def through_daemon(daemon: LiveClient) -> Callable[[int], bool]:
    """Return a function that proposes through the daemon, and says whether a value was chosen."""

    def propose(number: int) -> bool:
        request = {"at": "n1", "value": f"value {number}", "instance": "new", "timeout_ms": 60_000}
        return daemon.ask("/terminal/order", {"propose": request}).get("exit_code") == 0

    return propose


def through_grpc(port: int) -> Callable[[int], bool]:
    """Return a function that proposes as an external client."""
    stub = paxos_pb2_grpc.PaxosStub(grpc.insecure_channel(f"127.0.0.1:{port}"))

    def propose(number: int) -> bool:
        request = paxos_pb2.ProposeRequest(instance=number + 1, value=b"value", timeout_ms=60_000)
        return bool(stub.Propose(request).outcome == paxos_pb2.ProposeReply.CHOSEN)

    return propose


def measure(daemon: LiveClient, propose: Callable[[int], bool], count: int) -> None:
    """Decide values, and print the memory before, after and at its peak."""
    for number in range(_WARM_UP_COUNT):
        propose(number)
    time.sleep(_SETTLE_S)
    before, began = resident_kb(daemon.process), time.monotonic()
    chosen, samples = 0, [before]
    for number in range(count):
        chosen += propose(_WARM_UP_COUNT + number)
        if number % _SAMPLE_EVERY_COUNT == 0:
            samples.append(resident_kb(daemon.process))
    print(f"{chosen:,} of {count:,} values chosen in {time.monotonic() - began:.0f} s")
    time.sleep(_SETTLE_S)
    after = resident_kb(daemon.process)
    samples.append(after)
    print(f"{'resident MB':<16}{'before':>8}{'after':>8}{'peak':>8}")
    for role in ("server", *_ROLES.values()):
        sizes = before[role], after[role], max(one[role] for one in samples)
        print(f"{role:<16}" + "".join(f"{size / 1000:>8.1f}" for size in sizes))
    growth = {
        "server and checker": after["server"] + after["checker"] - before.total(),
        "all three at their peak": max(one.total() for one in samples) - before.total(),
    }
    for what, size in growth.items():
        print(f"{what}: {size / count:.1f} kB per decision")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--decisions", type=int, default=2_000)
    parser.add_argument("--nodes", type=int, default=5)
    parser.add_argument("--external", action="store_true", help="propose over gRPC")
    options = parser.parse_args()
    with TemporaryDirectory() as home, terminal_in(Path(home)) as usual:
        port_base = int(os.environ.get("PAXOS_LAB_PORT_BASE", usual.port_base))
        terminal = replace(usual, port_base=port_base)
        terminal.done(f"up --world local --nodes {options.nodes}")
        [daemon] = run_owners(Places(Path(home)))
        client_port = terminal.port_base + 1
        propose = through_grpc(client_port) if options.external else through_daemon(daemon)
        measure(daemon, propose, options.decisions)
        began = time.monotonic()
        ended = daemon.ask("/live/end")
        print(f"Ending took {time.monotonic() - began:.0f} s. {ended['sentence']}")


if __name__ == "__main__":
    main()
