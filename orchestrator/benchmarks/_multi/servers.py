"""The three systems that the benchmark compares, and the one client that it uses for all."""

import contextlib
import itertools
import os
import subprocess
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

import grpc

from node._multi import kv_names
from node.wire import _kv_pb2 as wire
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.rpc import CHANNEL_OPTIONS, Clients
from orchestrator.benchmarks import latency
from orchestrator.benchmarks._etcd_cluster import etcd_cluster
from orchestrator.utils import interpreter
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import Places
from orchestrator.utils.signals import undisturbed
from paxos._protocols import MULTI

NODE_COUNT: Final = 3
KEY_COUNT: Final = 1000
VALUE_BYTES: Final = 64
_CALL_LIMIT_S: Final = 60.0


class Client:
    """Blocking calls to one server, on one channel. Puts and gets cycle through the keys.

    The requests are encoded in advance, because the client competes with the servers for the CPU.
    """

    def __init__(self, name: str, channel: grpc.Channel) -> None:
        self._name = name
        methods = (kv_names.PUT, kv_names.RANGE, kv_names.STATUS)
        self._calls: dict[str, Any] = {method: channel.unary_unary(method) for method in methods}
        keys = [b"key-%04d" % number for number in range(KEY_COUNT)]
        value = b"v" * VALUE_BYTES
        self._puts = [wire.PutRequest(key=key, value=value).SerializeToString() for key in keys]
        self._gets = [wire.RangeRequest(key=key).SerializeToString() for key in keys]
        self._put_numbers = itertools.count()
        self._last_key = 0

    def put(self) -> None:
        """Write the next key."""
        self._last_key = key = next(self._put_numbers) % KEY_COUNT
        self._call(kv_names.PUT, self._puts[key])

    def get(self) -> None:
        """Read the key that was written last. Wait for the connection if the server restarted."""
        self._call(kv_names.RANGE, self._gets[self._last_key], wait=True)

    def leads(self) -> bool:
        """Return whether the server believes that it is the leader."""
        status = wire.StatusResponse.FromString(self._call(kv_names.STATUS, b""))
        return status.leader == status.header.member_id

    def _call(self, method: str, request: bytes, *, wait: bool = False) -> bytes:
        try:
            reply: bytes = self._calls[method](request, _CALL_LIMIT_S, wait_for_ready=wait)
        except grpc.RpcError as error:
            raise LabError(
                f"a call to {self._name} failed ({error.details()}); run the benchmark again on "
                "a less busy machine"
            ) from error
        return reply


@dataclass(frozen=True, slots=True)
class System:
    """A cluster or a single server: a client for each member, and the members' process IDs."""

    clients: Sequence[Client]
    pids: Sequence[int]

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
        return System(list(self.clients.values()), self.cluster.pids)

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
    cluster = LocalCluster(Places(folder), NODE_COUNT, keeps_disks=False, protocol=MULTI.name)
    with contextlib.ExitStack() as stack:
        stack.callback(_close, cluster)
        cluster.open()
        with contextlib.closing(Clients(cluster)) as control:
            latency.await_whole(cluster, control)
        clients = {
            node: Client(node, _channel(stack, cluster.endpoints(node).paxos))
            for node in cluster.members
        }
        # The node that gets the first command starts an election.
        for client in clients.values():
            client.get()
        yield Nodes(cluster, clients)


@contextlib.contextmanager
def etcd_members(folder: Path) -> Iterator[System]:
    """Start three etcd members with their data in ``folder``, or raise ``NoEtcd``."""
    with etcd_cluster(folder) as members:
        yield System([Client("etcd", one) for one in members.channels.values()], members.pids)


@contextlib.contextmanager
def without_paxos() -> Iterator[System]:
    """Start the server that answers at once."""
    with contextlib.ExitStack() as stack:
        with undisturbed():
            process = subprocess.Popen(
                interpreter.command("orchestrator.benchmarks._multi.no_paxos"),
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
        channel = _channel(stack, f"127.0.0.1:{int(port)}")
        yield System([Client("the server without Paxos", channel)], [process.pid])


def _channel(stack: contextlib.ExitStack, address: str) -> grpc.Channel:
    return stack.enter_context(grpc.insecure_channel(address, CHANNEL_OPTIONS))


def _close(cluster: LocalCluster) -> None:
    with undisturbed():
        cluster.close()
