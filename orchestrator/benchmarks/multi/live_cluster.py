"""A cluster as ``up`` starts it: nodes under a daemon, which records and checks their events."""

import contextlib
import os
import resource
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.live_client import ensure_daemon
from orchestrator.backends.local.cluster import CONTROL_PORT_OFFSET, free_ports
from orchestrator.backends.spec import ClusterSpec
from orchestrator.benchmarks import cpu
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.signals import undisturbed
from orchestrator.utils.system import is_running
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

_QUIET_S: Final = 0.6
"""Longer than the live checker's usual pause between two checks."""
_EXIT_LIMIT_S: Final = 60.0
_EXIT_POLL_S: Final = 0.01


class LiveCluster:
    """A running daemon, and the client addresses of its nodes."""

    def __init__(self, daemon: LiveClient, addresses: list[str]) -> None:
        self.addresses = addresses
        self._daemon = daemon
        self._has_ended = False

    def idle_cpu_s(self) -> float:
        """Wait until the daemon, its workers and the nodes are idle; return their CPU time."""
        return cpu.at_rest(lambda: cpu.of_tree(self._daemon.process), _QUIET_S)

    def end(self) -> float:
        """End the run as ``down`` does, which closes and checks the remaining parts.

        Returns:
            The final value of :meth:`idle_cpu_s`.

        Raises:
            LabError: the checker found a violation, or failed.
        """
        before_s = _children_cpu_s()
        ended = self._daemon.end()
        self._await_exit()
        if not ended["ok"] or ended["exit_code"] not in {0, 3}:
            raise LabError(f"the benchmark's live run did not pass: {ended['sentence']}")
        return _children_cpu_s() - before_s if sys.platform == "linux" else 0.0

    def close(self) -> None:
        """End the run if it is still going, whatever its result."""
        if not self._has_ended:
            with undisturbed():
                with contextlib.suppress(LabError):
                    self._daemon.end()
                self._await_exit()

    def _await_exit(self) -> None:
        # ``ensure_daemon`` has started a thread that reaps the process.
        deadline = time.monotonic() + _EXIT_LIMIT_S
        while is_running(self._daemon.process) and time.monotonic() < deadline:
            time.sleep(_EXIT_POLL_S)
        self._has_ended = True


@contextlib.contextmanager
def live_cluster(home: Path, node_count: int) -> Iterator[LiveCluster]:
    """Start a daemon and its nodes, with ``home`` as their lab directory."""
    base = _free_port_base(node_count)
    spec = ClusterSpec(WorldName.LOCAL, node_count, protocol=ProtocolName.MULTI, port_base=base)
    addresses = [f"127.0.0.1:{base + number}" for number in range(1, node_count + 1)]
    with contextlib.ExitStack() as stack:
        with undisturbed():
            # With an owner, the daemon exits if this process is killed.
            daemon = ensure_daemon(LabPaths(home), spec, owner_pid=os.getpid())
            cluster = LiveCluster(daemon, addresses)
            stack.callback(cluster.close)
        yield cluster


def _free_port_base(node_count: int) -> int:
    offsets = [above + n for above in (0, CONTROL_PORT_OFFSET) for n in range(1, node_count + 1)]
    # The daemon reserves the ports itself, so release them again.
    with contextlib.ExitStack() as claims:
        free: set[int] = set()
        for port in free_ports(claims):
            free.add(port)
            base = port - offsets[-1]
            if all(base + offset in free for offset in offsets):
                return base
    raise AssertionError("free_ports must raise when it runs out of ports")


def _children_cpu_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime
