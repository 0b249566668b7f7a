"""A cluster of local processes, with gRPC on loopback, real files and real signals."""

import contextlib
import os
import random
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import IO, Any, Final

from node.state.file_names import PENDING_RULES
from node.state.files import OTHER_DISK, NoLock
from node.state.formatting import DiskLost, make_ready
from node.state.inspection import Survey, survey
from orchestrator.backends import base, own_files
from orchestrator.backends.base import DiskChecks
from orchestrator.backends.disk_guard import DiskGuard
from orchestrator.backends.disk_owner import directory_problem
from orchestrator.backends.local.fork_server import FORK_SERVER, Process
from orchestrator.backends.log_files import FileFollower
from orchestrator.backends.membership import Membership, ThrowawayMembership
from orchestrator.backends.multi.directory_swapper import DirectorySwapper
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.backends.state_directory import read_state_directory
from orchestrator.backends.timeouts import WAIT_LIMIT_S, LabTimeout
from orchestrator.backends.topology import PORT_BASE_VARIABLE
from orchestrator.utils.errors import LabError
from orchestrator.utils.locks import own_folder
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from paxos.events import node_key
from paxos.protocols import ProtocolName, protocol_info
from paxos.runner.outcomes import Exit
from paxos.storage import StorageError
from paxos.worlds import WorldName

# Below the kernel's range of ephemeral ports, so that a node that was down for a while
# still finds its port free.
_PORTS: Final = range(20_000, 32_000)
PORT_BASE: Final = 7000
"""The default port base of a live cluster, as in docs/how-to/run-a-cluster.md."""
CONTROL_PORT_OFFSET: Final = 100
_STOP_TIMEOUT_S: Final = WAIT_LIMIT_S
_PAUSE_TIMEOUT_S: Final = WAIT_LIMIT_S
_CLOSE_TIMEOUT_S: Final = 10.0
_LOG_LIMIT_BYTES: Final = 32_000_000
_HOME_HINT: Final = f"which {HOME_VARIABLE}=FOLDER names"
_EXITED_STATES: Final = frozenset({"", "X", "Z"})
"""The results of :func:`_state` for a process that is gone, dead or a zombie."""
_PROCESSES: Final = Path("/proc")
"""The source of process states on Linux. Other systems use ``ps``."""


class LocalCluster:
    """Nodes as child processes that exit with the orchestrator. Implements ``Cluster``.

    If the spec has a port base, each node's Control service is 100 ports above its client port.

    Args:
        keeps_disks: whether the disks are kept after :meth:`close`.
        endpoints: the addresses of nodes that another process has started, to inspect them.
    """

    world = WorldName.LOCAL
    outlives_run = False
    link_networks: base.LinkNetworks | None = None
    process_mechanism = "signal"

    def __init__(
        self,
        paths: LabPaths,
        spec: ClusterSpec,
        *,
        keeps_disks: bool = True,
        endpoints: Mapping[str, base.Endpoints] | None = None,
    ) -> None:
        self.members = tuple(f"n{number}" for number in range(1, spec.node_count + 1))
        self._protocol = spec.protocol
        self.membership = Membership(self.world, self.members, protocol=self._protocol)
        self._log_starts: dict[str, int] = {}
        self._identity = ""
        self._classes_path: Path | None = None
        self._paths = paths
        self._spec = spec
        self._keeps_disks = keeps_disks
        self._folder = paths.state / "local" / _folder_name(spec)
        self.state_place = paths.shown(self._folder)
        self._processes: dict[str, Process] = {}
        self._endpoints: dict[str, base.Endpoints] = {}
        if spec.port_base is not None:
            for port, node in enumerate(self.members, start=spec.port_base + 1):
                self._endpoints[node] = base.Endpoints(
                    f"127.0.0.1:{port}", f"127.0.0.1:{port + CONTROL_PORT_OFFSET}"
                )
        self._endpoints.update(endpoints or {})
        self._ports = contextlib.ExitStack()
        self._lock: IO[bytes] | None = None
        self.disk_guard: DiskChecks = DiskGuard(self)
        self._name_cluster()

    @property
    def disks(self) -> tuple[Path, str, tuple[int, ...]]:
        """The directory, cluster name and members, as :mod:`node.state.inspection` takes them."""
        return self._folder, self._cluster, tuple(node_key(node) for node in self.members)

    @property
    def pids(self) -> list[int]:
        """The process ID of each node's latest start."""
        return [process.pid for process in self._processes.values()]

    def open(self) -> None:
        """Format the disks if there are none, and start every node that has a usable disk.

        This does not wait until the nodes serve.

        Raises:
            LabError: another run uses the disks, or fewer than a majority are usable.
        """
        self.own()
        self._choose_ports()
        if self._spec.disks in {DiskUse.THROWAWAY, DiskUse.TEMPORARY}:
            for node in self.members:
                shutil.rmtree(self._folder / node, ignore_errors=True)
            self._name_cluster()
        self._format()
        self._write_classes()
        for node in self.members:
            self._rotate_log(node)
            if self._protocol == ProtocolName.MULTI:
                self._log_starts[node] = self._log_path(node).stat().st_size
        self.start(self.membership.present)

    def refresh_membership(self) -> Membership:
        """Return the membership found by :meth:`open`. The lock on the disks keeps it current."""
        return self.membership

    def survey_disks(self) -> Membership:
        """Return the membership that the directories show now."""
        return self._membership_of(survey(*self.disks, protocol=self._protocol, keeps_records=True))

    def endpoints(self, node: str) -> base.Endpoints:
        """Return a node's addresses."""
        return self._endpoints[node]

    def condition(self, node: str) -> base.Condition:
        """Return the current state of a node's process."""
        process = self._processes.get(node)
        if process is None or process.poll() is not None:
            return base.Condition.EXITED
        state = _state(process.pid)
        if state in _EXITED_STATES:
            # The fork server is about to report the exit code.
            process.wait()
            return base.Condition.EXITED
        return base.Condition.PAUSED if state == "T" else base.Condition.RUNNING

    def kill(self, node: str) -> Exit:
        """Send SIGKILL and wait for the process to exit."""
        process = self._processes[node]
        process.kill()
        return _exit_of(process.wait())

    def stop(self, node: str) -> Exit:
        """Send SIGTERM and wait for the process to exit."""
        process = self._processes[node]
        process.terminate()
        try:
            return _exit_of(process.wait(_STOP_TIMEOUT_S))
        except subprocess.TimeoutExpired:
            raise LabTimeout(
                f"{node} did not stop within {_STOP_TIMEOUT_S:g} s after SIGTERM"
            ) from None

    def start(self, nodes: Sequence[str]) -> None:
        """Start nodes that are not running."""
        for node in nodes:
            with (
                self._log_path(node).open("ab") as out,
                self._stderr_path(node).open("wb") as stderr,
            ):
                self._processes[node] = FORK_SERVER.start(
                    self._settings(node), out.fileno(), stderr.fileno()
                )

    def write_pending_rules(self, node: str, request: bytes) -> None:
        """Leave a serialized ``SetGate`` request for a node that is down or paused."""
        # If the directory is missing or cannot be written, the node itself reports that.
        with contextlib.suppress(LabError):
            self.write_files(node, {PENDING_RULES: request})

    def write_files(self, node: str, contents: Mapping[str, bytes]) -> None:
        """Write files that are not state into a node's directory."""
        for name, content in contents.items():
            path = self._folder / node / name
            try:
                path.write_bytes(content)
            except OSError as error:
                raise LabError(f"{path} cannot be written: {error.strerror}") from error

    def pause(self, node: str) -> str:
        """Send SIGSTOP and wait until the kernel shows the process as stopped."""
        self._processes[node].send_signal(signal.SIGSTOP)
        self._await_state(node, paused=True)
        return "SIGSTOP, the kernel shows it stopped (state T)"

    def resume(self, node: str) -> str:
        """Send SIGCONT and wait until the kernel shows the process as running."""
        self._processes[node].send_signal(signal.SIGCONT)
        self._await_state(node, paused=False)
        return "SIGCONT, the kernel shows it running"

    def wait_exit(self, node: str, limit_s: float) -> Exit | None:
        """Wait for the process to exit by itself; return ``None`` on timeout."""
        try:
            return _exit_of(self._processes[node].wait(limit_s))
        except subprocess.TimeoutExpired:
            return None

    def complaint(self, node: str) -> str:
        """Return the end of a node's standard error."""
        with contextlib.suppress(OSError):
            text = self._stderr_path(node).read_text(encoding="utf-8", errors="replace")
            # The node does not know about PAXOS_LAB_HOME, so add that hint here.
            return text.replace(OTHER_DISK, f"{OTHER_DISK}, {_HOME_HINT}").strip()[-500:]
        return ""

    def follow(self, sink: base.Sink) -> FileFollower:
        """Stream all future events to ``sink``.

        The first stream of a Multi-Paxos cluster also has the events since :meth:`open`.
        """
        starts, self._log_starts = self._log_starts, {}
        return FileFollower({node: self._log_path(node) for node in self.members}, sink, starts)

    def read_disk(self, node: str) -> dict[str, Any]:
        """Return the contents of a node's state directory."""
        return read_state_directory(self._folder / node)

    def damage_disk(self, node: str, damage: Callable[[Path], str]) -> str:
        """Inject a fault into the state directory of a node that is down."""
        if self.condition(node) is not base.Condition.EXITED:
            raise LabError(f"cannot change the disk of {node} while it is running: stop it first")
        return damage(self._folder / node)

    def close(self) -> None:
        """Stop every node and unlock the disks."""
        for process in self._processes.values():
            if process.poll() is None:
                # A paused process handles SIGTERM only after it resumes.
                process.send_signal(signal.SIGCONT)
                process.terminate()
        for process in self._processes.values():
            try:
                process.wait(_CLOSE_TIMEOUT_S)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        self._ports.close()
        if self._lock is not None:
            if not self._keeps_disks:
                with contextlib.suppress(OSError):
                    for path in own_files.cluster_paths(self._folder, self.members):
                        own_files.delete(path)
            self._lock.close()
            self._lock = None

    def own(self) -> None:
        """Lock the disks until :meth:`close`.

        Raises:
            LabError: another run uses them.
        """
        # The lock lasts while the file is open, so it ends with this process.
        self._lock = own_folder(self._paths, self._folder, self.state_place)
        if self._spec.is_throwaway:
            own_files.record_name(self._folder, self._lock)

    def _name_cluster(self) -> None:
        """Set the cluster's name, which depends on the disks that exist."""
        self._cluster = _cluster_name(self._folder, self.members, self._spec)
        self.disk_swapper = DirectorySwapper(self._paths, *self.disks)

    def _format(self) -> None:
        try:
            disks = make_ready(*self.disks, protocol=self._protocol)
        except NoLock as error:
            raise LabError(f"{error}, {_HOME_HINT}") from error
        except DiskLost as error:
            raise LabError(f"{error}. `make clean` deletes all disks") from error
        except StorageError as error:
            problems = (directory_problem(self._folder / node) for node in self.members)
            raise LabError(". ".join([str(error), *filter(None, problems)])) from error
        self.membership = self._membership_of(disks)
        self._identity = disks.identity

    def _membership_of(self, disks: Survey) -> Membership:
        kind = ThrowawayMembership if self._spec.is_throwaway else Membership
        return kind.of(self.world, disks, protocol=self._protocol)

    def _write_classes(self) -> None:
        """Store the user's classes beside the disks, so that a restart loads the same code."""
        if snapshot := self._spec.classes:
            folder = self._folder / "classes"
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            self._classes_path = folder / snapshot.name
            self._classes_path.write_bytes(snapshot.source())

    def _choose_ports(self) -> None:
        if self._spec.port_base is not None:
            for endpoints in self._endpoints.values():
                for address in (endpoints.paxos, endpoints.control):
                    if not _claim(int(address.partition(":")[2]), self._ports, is_reused=True):
                        raise LabError(
                            f"{address} is in use: run `make down` if it is your cluster, or set "
                            f"{PORT_BASE_VARIABLE}=9000 to use other ports"
                        )
            return
        free = free_ports(self._ports)
        for node in self.members:
            self._endpoints[node] = base.Endpoints(
                f"127.0.0.1:{next(free)}", f"127.0.0.1:{next(free)}"
            )

    def _settings(self, node: str) -> dict[str, str]:
        peers = (f"{peer}={self._endpoints[peer].paxos}" for peer in self.members if peer != node)
        environment = {
            "PAXOS_NODE": node,
            "PAXOS_MEMBERS": ",".join(self.members),
            "PAXOS_CLUSTER": self._cluster,
            "PAXOS_IDENTITY": self._identity,
            "PAXOS_STATE_DIR": str(self._folder / node),
            "PAXOS_LISTEN": self._endpoints[node].paxos,
            "PAXOS_CONTROL_LISTEN": self._endpoints[node].control,
            "PAXOS_PEERS": ",".join(peers),
        }
        if self._classes_path:
            environment["PAXOS_UNSAFE_CLASSES"] = str(self._classes_path)
        return environment | self._spec.environment

    def _log_path(self, node: str) -> Path:
        return self._folder / f"{node}.log"

    def _stderr_path(self, node: str) -> Path:
        return self._folder / f"{node}.stderr"

    def _rotate_log(self, node: str) -> None:
        path = self._log_path(node)
        if path.exists() and path.stat().st_size > _LOG_LIMIT_BYTES:
            path.replace(path.with_suffix(".log.old"))
        path.touch()

    def _await_state(self, node: str, *, paused: bool) -> None:
        deadline = time.monotonic() + _PAUSE_TIMEOUT_S
        wanted = base.Condition.PAUSED if paused else base.Condition.RUNNING
        while (actual := self.condition(node)) is not wanted:
            if actual is base.Condition.EXITED:
                raise LabError(f"{node} should be {wanted}, but it is {actual}")
            if time.monotonic() > deadline:
                raise LabTimeout(f"{node} was not {wanted} within {_PAUSE_TIMEOUT_S:g} s")
            time.sleep(0.002)


def free_ports(claims: contextlib.ExitStack) -> Iterator[int]:
    """Yield free TCP ports, reserved against other runs until ``claims`` is closed.

    A node's TCP port is unbound while the node starts or is down, so another run could take it.
    To prevent that, every run reserves a port by binding the UDP port with the same number.
    """
    begin = random.randrange(len(_PORTS))  # noqa: S311 - no secret
    for port in (*_PORTS[begin:], *_PORTS[:begin]):
        if _claim(port, claims):
            yield port
    raise LabError(f"no port from {_PORTS.start} to {_PORTS.stop - 1} is free on 127.0.0.1")


def _claim(port: int, claims: contextlib.ExitStack, *, is_reused: bool = False) -> bool:
    """Try to reserve a port. With ``is_reused``, ignore connections that are still closing."""
    with socket.socket() as probe, socket.socket(type=socket.SOCK_DGRAM) as claim:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, is_reused)
        try:
            claim.bind(("127.0.0.1", port))
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
        claims.callback(os.close, claim.detach())
    return True


def _state(pid: int) -> str:
    """Return the kernel's state letter for a process: T if stopped, empty if it is gone."""
    if (_PROCESSES / "self" / "stat").exists():
        try:
            # The process name may contain any bytes. The fields after it are ASCII.
            stat = (_PROCESSES / str(pid) / "stat").read_text(encoding="latin-1")
        except FileNotFoundError, ProcessLookupError:
            return ""
        # The name is in parentheses, and may itself contain spaces and parentheses.
        return stat.rpartition(")")[2].split()[0]
    done = subprocess.run(
        ["ps", "-o", "state=", "-p", str(pid)], capture_output=True, text=True, check=False
    )
    return done.stdout.strip()[:1]


def _exit_of(code: int) -> Exit:
    if code >= 0:
        return Exit(code, "it ended by itself")
    return Exit(128 - code, signal.Signals(-code).name)


def _folder_name(spec: ClusterSpec) -> str:
    """Return the name of the directory in ``state/local/`` that holds a cluster's disks."""
    ordinary = f"{spec.node_count}{protocol_info(spec.protocol).path_suffix}"
    if not spec.is_throwaway:
        return ordinary
    # Unsafe nodes get separate disks: a correct node must never load what a variant wrote.
    sizes = spec.quorums and f"quorums-{'-'.join(map(str, spec.quorums))}"
    code = spec.variant or sizes or "correct"
    parts = [ordinary, code, "manual" if spec.manual else "", spec.reserved_for]
    return "-".join(part for part in parts if part)


def _cluster_name(folder: Path, members: Sequence[str], spec: ClusterSpec) -> str:
    """Return the name of the cluster whose disks are, or will be, in ``folder``.

    It leaves out the name of a scenario, because a cluster name has a length limit.
    """
    ordinary = f"paxos-lab-local-{len(members)}"
    if not spec.is_throwaway:
        return ordinary
    unsafe_name = f"{ordinary}-unsafe"
    if spec.variant or spec.quorums:
        return unsafe_name
    # Releases up to 1.0.0 gave that name to all throwaway disks, and those disks must still open.
    return unsafe_name if _stored_name(folder, members) == unsafe_name else f"{ordinary}-throwaway"


def _stored_name(folder: Path, members: Sequence[str]) -> str:
    """Return the cluster name on the first readable disk, or "" if there is none."""
    for node in members:
        with contextlib.suppress(LabError):
            return str(read_state_directory(folder / node)["cluster"])
    return ""
