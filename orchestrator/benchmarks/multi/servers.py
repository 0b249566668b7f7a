"""The systems that the benchmark compares, and the one client that it uses for all."""

import contextlib
import os
import random
import subprocess
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any, Final

import grpc

from node.multi.etcd_api import kv_names
from node.wire import kv_pb2 as wire
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.rpc import CHANNEL_OPTIONS, Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.benchmarks import cpu, latency
from orchestrator.benchmarks.etcd_cluster import etcd_cluster
from orchestrator.benchmarks.load import Load
from orchestrator.benchmarks.multi.live_cluster import live_cluster
from orchestrator.utils import interpreter
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.signals import undisturbed
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

NODE_COUNT: Final = 3
KEY_COUNT: Final = 1000
VALUE_BYTES: Final = 64
_CALL_TIMEOUT_S: Final = 60.0


class Client:
    """The loads for one server, and ordinary gRPC calls that ask about its state.

    Attributes:
        puts, gets: requests for random keys. They are encoded in advance, because the client
            competes with the servers for the CPU.
    """

    def __init__(self, name: str, address: str, channel: grpc.Channel) -> None:
        self._name = name
        methods = (kv_names.RANGE, kv_names.STATUS)
        self._calls: dict[str, Any] = {method: channel.unary_unary(method) for method in methods}
        rng = random.Random(0)  # noqa: S311 - no secret
        keys = [b"key-%04d" % number for number in range(KEY_COUNT)]
        values = (rng.randbytes(VALUE_BYTES // 2).hex().encode() for _ in keys)
        puts = [wire.PutRequest(key=key, value=next(values)).SerializeToString() for key in keys]
        gets = [wire.RangeRequest(key=key).SerializeToString() for key in keys]
        self.puts = Load(name, address, kv_names.PUT, partial(rng.choice, puts))
        self.gets = Load(name, address, kv_names.RANGE, partial(rng.choice, gets))

    def revision(self) -> int:
        """Read the store's revision. Wait for the connection if the server restarted."""
        reply = self._call(kv_names.RANGE, self.gets.request(), wait=True)
        return wire.RangeResponse.FromString(reply).header.revision

    def verify_revision(self, before: int, put_count: int) -> None:
        """Raise ``LabError`` unless each put since revision ``before`` took effect exactly once."""
        if (grown := self.revision() - before) != put_count:
            raise LabError(
                f"{self._name} acknowledged {put_count:,} puts, but its revision grew by "
                f"{grown:,}; make sure that no other client uses it, and run the benchmark again"
            )

    def leads(self) -> bool:
        """Return whether the server believes that it is the leader."""
        status = wire.StatusResponse.FromString(self._call(kv_names.STATUS, b""))
        return status.leader == status.header.member_id

    def _call(self, method: str, request: bytes, *, wait: bool = False) -> bytes:
        try:
            reply: bytes = self._calls[method](request, _CALL_TIMEOUT_S, wait_for_ready=wait)
        except grpc.RpcError as error:
            raise LabError(
                f"a call to {self._name} failed ({error.details()}); run the benchmark again on "
                "a less busy machine"
            ) from error
        return reply


@dataclass(frozen=True, slots=True)
class System:
    """A cluster or a single server, with a client for each member.

    Attributes:
        idle_cpu_s: waits until the system is idle, and returns the CPU time of all its processes.
        end: makes the system finish the work that it has put off, and returns the final CPU time.
    """

    clients: Sequence[Client]
    idle_cpu_s: Callable[[], float]
    end: Callable[[], float] | None = None

    @property
    def has_store(self) -> bool:
        """Whether puts have an effect. The only single server is the one without Paxos."""
        return len(self.clients) > 1

    def leader_and_follower(self) -> tuple[Client, Client]:
        """Return clients of the current leader and of another member, if there is one."""
        if len(self.clients) == 1:
            return self.clients[0], self.clients[0]
        leader, follower, *_ = sorted(self.clients, key=Client.leads, reverse=True)
        return leader, follower


class Nodes:
    """A local Multi-Paxos cluster, with a client for each node."""

    def __init__(self, cluster: LocalCluster, clients: dict[str, Client]) -> None:
        self.cluster = cluster
        self.clients = clients
        self._folder = cluster.disks[0]

    @property
    def system(self) -> System:
        """The nodes as a ``System``, with their current process IDs."""
        return System(list(self.clients.values()), _idle_cpu_s(self.cluster.pids))

    def state_directory(self, node: str) -> Path:
        """Return a node's state directory."""
        return self._folder / node

    def event_log(self, node: str) -> Path:
        """Return the file to which a node appends its events."""
        return self._folder / f"{node}.log"

    def drop_events(self) -> None:
        """Empty the event logs. Nothing reads them, and a long run would fill the disk."""
        for node in self.clients:
            os.truncate(self.event_log(node), 0)


@contextlib.contextmanager
def nodes(folder: Path) -> Iterator[Nodes]:
    """Start nodes on new disks in ``folder``, and make the first one the leader."""
    spec = ClusterSpec(WorldName.LOCAL, NODE_COUNT, protocol=ProtocolName.MULTI)
    cluster = LocalCluster(LabPaths(folder), spec, keeps_disks=False)
    with contextlib.ExitStack() as stack:
        stack.callback(_close, cluster)
        cluster.open()
        with contextlib.closing(Clients(cluster)) as control:
            latency.await_healthy(cluster, control)
        clients = {
            node: _client(stack, node, cluster.endpoints(node).paxos) for node in cluster.members
        }
        _elect_first(list(clients.values()))
        yield Nodes(cluster, clients)


@contextlib.contextmanager
def recorded_nodes(home: Path) -> Iterator[System]:
    """Start nodes as ``up`` does, with the daemon, in a new lab directory."""
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(live_cluster(home, NODE_COUNT))
        clients = [_client(stack, "the live cluster", address) for address in cluster.addresses]
        _elect_first(clients)
        yield System(clients, cluster.idle_cpu_s, cluster.end)


@contextlib.contextmanager
def etcd_members(folder: Path) -> Iterator[System]:
    """Start three etcd members with their data in ``folder``, or raise ``NoEtcd``."""
    with etcd_cluster(folder) as members:
        clients = [Client("etcd", *member) for member in members.channels.items()]
        yield System(clients, _idle_cpu_s(members.pids))


@contextlib.contextmanager
def without_paxos() -> Iterator[System]:
    """Start the server that answers at once."""
    with contextlib.ExitStack() as stack:
        with undisturbed():
            process = subprocess.Popen(
                interpreter.command("orchestrator.benchmarks.multi.no_paxos"),
                env=interpreter.surroundings(),
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                start_new_session=True,  # Otherwise Ctrl-C would make it print a traceback.
            )
            stack.enter_context(process)
            stack.callback(process.kill)
        assert process.stdout is not None, "stdout must be a pipe"
        port = process.stdout.readline().strip()
        if not port.isdigit():
            raise LabError("the server without Paxos did not start; see its error above")
        client = _client(stack, "the server without Paxos", f"127.0.0.1:{int(port)}")
        yield System([client], _idle_cpu_s([process.pid]))


def _client(stack: contextlib.ExitStack, name: str, address: str) -> Client:
    channel = stack.enter_context(grpc.insecure_channel(address, CHANNEL_OPTIONS))
    return Client(name, address, channel)


def _elect_first(clients: Sequence[Client]) -> None:
    # The node that gets the first command starts an election.
    for client in clients:
        client.revision()


def _idle_cpu_s(pids: Sequence[int]) -> Callable[[], float]:
    return partial(cpu.at_rest, partial(cpu.of_processes, pids))


def _close(cluster: LocalCluster) -> None:
    with undisturbed():
        cluster.close()
