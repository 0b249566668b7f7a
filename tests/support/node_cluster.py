"""Real node processes on loopback, with helpers that wait for their log events."""

import json
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any, Final, Self

import grpc

from node.state.formatting import format_all
from node.wire import control_pb2, control_pb2_grpc, paxos_pb2, paxos_pb2_grpc
from orchestrator.backends.local.cluster import free_ports
from orchestrator.backends.local.fork_server import FORK_SERVER, Process
from paxos.events import Event, problems

PATIENCE_S: Final = 60.0
"""Timeout after which a test fails. A passing test never waits this long."""

UNHURRIED: Final = {
    "PAXOS_PATIENCE_MS": "10000",
    "PAXOS_CALL_TIMEOUT_MS": "10000",
    "PAXOS_KEEPALIVE_TIMEOUT_MS": "20000",
}
"""Long timeouts. On a busy machine the defaults would cause retries and link changes,
which break tests that count messages or name ballots.
"""


class Node:
    """One node: its addresses, state directory and process."""

    def __init__(self, name: str, cluster: Cluster, ports: tuple[int, int]) -> None:
        self.name = name
        self.id = int(name[1:])
        self.state_dir = cluster.root / name
        self.address = f"127.0.0.1:{ports[0]}"
        self.control_address = f"127.0.0.1:{ports[1]}"
        self.logged: list[Event] = []
        self.errors = ""
        self._cluster = cluster
        self._process: Process | None = None
        self._complaints = -1
        self._news = threading.Condition()
        self._reader: threading.Thread | None = None
        self._channels: list[grpc.Channel] = []

    @property
    def environment(self) -> dict[str, str]:
        """The settings that every node needs."""
        nodes = self._cluster.nodes.values()
        return {
            "PAXOS_NODE": self.name,
            "PAXOS_MEMBERS": ",".join(node.name for node in nodes),
            "PAXOS_CLUSTER": "test",
            "PAXOS_STATE_DIR": str(self.state_dir),
            "PAXOS_LISTEN": self.address,
            "PAXOS_CONTROL_LISTEN": self.control_address,
            "PAXOS_PEERS": ",".join(
                f"{node.name}={node.address}" for node in nodes if node is not self
            ),
            **UNHURRIED,
            **self._cluster.settings,
        }

    def start(self, *flags: str, ready: bool = True, **settings: str) -> Self:
        """Start the process and, by default, wait until it serves."""
        self.logged = []
        self.errors = ""
        log, out = os.pipe()
        self._complaints, errors = os.pipe()
        try:
            self._process = FORK_SERVER.start({**self.environment, **settings}, out, errors, flags)
        finally:
            os.close(out)
            os.close(errors)
        self._reader = threading.Thread(target=self._read, args=(log,))
        self._reader.start()
        if ready:
            self.wait_for("node_ready")
            # node_ready is logged before the ports are served.
            self.control.Info(control_pb2.InfoRequest(), wait_for_ready=True, timeout=PATIENCE_S)
        return self

    def _read(self, log: int) -> None:
        with os.fdopen(log, "rb") as rows:
            for data in rows:
                with self._news:
                    self.logged.append(json.loads(data))
                    self._news.notify_all()
        with self._news:
            self._news.notify_all()

    def wait_for(
        self, event: str, *, where: Callable[[Event], bool] | None = None, **fields: Any
    ) -> Event:
        """Wait for a matching event of this incarnation, or fail."""

        def found() -> Event | None:
            for log_event in self.logged:
                if (
                    log_event["event"] == event
                    and all(log_event.get(name) == value for name, value in fields.items())
                    and (where is None or where(log_event))
                ):
                    return log_event
            return None

        deadline = time.monotonic() + PATIENCE_S
        with self._news:
            while (log_event := found()) is None:
                alive = self._reader is not None and self._reader.is_alive()
                left_s = deadline - time.monotonic()
                if not alive or left_s <= 0:
                    tail = "\n".join(str(log_event) for log_event in self.logged[-10:])
                    raise AssertionError(
                        f"{self.name} wrote no {event} with {fields}; it "
                        f"{'runs' if alive else 'has ended'}; its last lines:\n{tail}"
                    )
                self._news.wait(left_s)
        return log_event

    def read_on(self) -> None:
        """Read all events logged so far, because a reply can arrive before its events."""
        if self._process is None:
            return
        info = self.control.Info(control_pb2.InfoRequest(), timeout=PATIENCE_S)
        deadline = time.monotonic() + PATIENCE_S
        with self._news:
            while not self.logged or self.logged[-1]["seq"] < info.seq:
                left_s = deadline - time.monotonic()
                assert left_s > 0, f"line {info.seq} of {self.name} does not come"
                self._news.wait(left_s)

    def events(self, event: str, **fields: Any) -> list[Event]:
        """Return the matching events that the node has logged so far."""
        self.read_on()
        return self._read_so_far(event, **fields)

    def _read_so_far(self, event: str, **fields: Any) -> list[Event]:
        return [
            log_event
            for log_event in self.logged
            if log_event["event"] == event and all(log_event.get(k) == v for k, v in fields.items())
        ]

    @property
    def paxos(self) -> paxos_pb2_grpc.PaxosStub:
        """The Paxos service, on the address that peers use."""
        return paxos_pb2_grpc.PaxosStub(self.channel(self.address))

    @property
    def control(self) -> control_pb2_grpc.ControlStub:
        """The Control service."""
        return control_pb2_grpc.ControlStub(self.channel(self.control_address))

    def channel(self, address: str) -> grpc.Channel:
        """Open a channel, which is closed with the cluster."""
        options = [("grpc.max_reconnect_backoff_ms", 200), ("grpc.use_local_subchannel_pool", 1)]
        channel = grpc.insecure_channel(address, options=options)
        self._channels.append(channel)
        return channel

    def status(self, instance: int) -> paxos_pb2.InstanceStatus | None:
        """Return the node's in-memory state of an instance."""
        request = paxos_pb2.StatusRequest(instance=instance)
        reply = self.paxos.Status(request, timeout=PATIENCE_S, wait_for_ready=True)
        return reply.instances[0] if reply.instances else None

    def propose(
        self, instance: int, value: str, timeout_ms: int = 30_000
    ) -> paxos_pb2.ProposeReply:
        """Propose a value and return the outcome."""
        return self.paxos.Propose(
            paxos_pb2.ProposeRequest(
                instance=instance, value=value.encode(), timeout_ms=timeout_ms
            ),
            timeout=PATIENCE_S,
            wait_for_ready=True,
        )

    def gate(self, *rules: control_pb2.GateRule) -> None:
        """Replace the rules of the message filter."""
        self.control.SetGate(control_pb2.SetGateRequest(rules=rules), timeout=PATIENCE_S)

    def wait_for_links(self) -> None:
        """Wait until the links to all other nodes are up."""
        self.read_on()
        for peer in self._cluster.nodes.values():
            if peer is not self:
                self.wait_for(
                    "link_up",
                    where=lambda up, name=peer.name: (  # type: ignore[misc]
                        up["peer"] == name and self._last_of_link(name) == "link_up"
                    ),
                )

    def _last_of_link(self, peer: str) -> str:
        reported = [
            event["event"]
            for event in self.logged
            if event["event"] in {"link_up", "link_down"} and event["peer"] == peer
        ]
        return str(reported[-1])

    def held(self, instance: int, count: int) -> Sequence[control_pb2.HeldMessage]:
        """Wait until ``count`` messages of an instance are held, and return the held ones."""
        self.wait_for(
            "message_held",
            where=lambda _: len(self._read_so_far("message_held", instance=instance)) >= count,
        )
        held = self.control.Held(control_pb2.HeldRequest(), timeout=PATIENCE_S).messages
        return [message for message in held if message.instance == instance]

    def release(self, *numbers: int) -> None:
        """Release held messages."""
        self.control.Release(control_pb2.ReleaseRequest(numbers=numbers), timeout=PATIENCE_S)

    def arm(
        self,
        failpoint: control_pb2.ArmFailpointRequest.Failpoint.ValueType,
        kind: str = "",
        instance: int = 0,
        *,
        power: bool = False,
    ) -> None:
        """Arm a failpoint."""
        request = control_pb2.ArmFailpointRequest(
            failpoint=failpoint, kind=kind, instance=instance, power=power
        )
        self.control.ArmFailpoint(request, timeout=PATIENCE_S)

    def kill(self) -> int:
        """Send SIGKILL and return the exit code."""
        assert self._process is not None
        self._process.kill()
        return self.ended()

    def terminate(self) -> int:
        """Send SIGTERM and return the exit code."""
        assert self._process is not None
        self._process.terminate()
        return self.ended()

    def ended(self) -> int:
        """Wait for the process to exit, validate its log and return the exit code."""
        assert self._process is not None
        assert self._reader is not None
        code = self._process.wait(PATIENCE_S)
        with os.fdopen(self._complaints, encoding="utf-8") as complaints:
            self.errors = complaints.read()
        self._reader.join(PATIENCE_S)
        self._process = None
        self.check_lines()
        return code

    def check_lines(self) -> None:
        """Assert that every event matches the schema and no sequence number is missing."""
        for event in self.logged:
            assert problems(event) == [], event
        assert [event["seq"] for event in self.logged] == list(range(1, len(self.logged) + 1))

    def close(self) -> None:
        """Close the channels, and kill the process if it is running."""
        for channel in self._channels:
            channel.close()
        self._channels.clear()
        if self._process is not None:
            self.kill()


class Cluster:
    """Nodes on loopback, formatted but not started."""

    def __init__(
        self, root: Path, count: int, settings: dict[str, str], ports: Iterator[int]
    ) -> None:
        self.root = root
        self.settings = settings
        self.nodes: dict[str, Node] = {}
        for number in range(1, count + 1):
            name = f"n{number}"
            self.nodes[name] = Node(name, self, (next(ports), next(ports)))
        protocol = settings.get("PAXOS_PROTOCOL", "single")
        format_all(root, "test", tuple(range(1, count + 1)), protocol=protocol)

    def __getitem__(self, name: str) -> Node:
        return self.nodes[name]

    def start(self, *names: str) -> None:
        """Start nodes, all by default, and wait until all links among them are up."""
        started = [self.nodes[name] for name in names or self.nodes]
        for node in started:
            node.start(ready=False)
        for node in started:
            for peer in started:
                if peer is not node:
                    node.wait_for("link_up", peer=peer.name)


@contextmanager
def cluster(root: Path, count: int = 3, **settings: str) -> Iterator[Cluster]:
    """Provide a cluster, then stop its nodes and validate their logs."""
    with ExitStack() as stack:
        made = Cluster(root, count, settings, free_ports(stack))
        for node in reversed(made.nodes.values()):
            stack.callback(node.close)
        yield made


def run_node(*arguments: str, check: bool = True) -> subprocess.CompletedProcess[str]:
    """Run ``python -m node`` to completion."""
    return subprocess.run(
        [sys.executable, "-m", "node", *arguments],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=PATIENCE_S,
        check=check,
    )


def prepare(node: Node, instance: int, round_: int, source: int = 101) -> paxos_pb2.PrepareReply:
    """Send a Prepare as a guest."""
    return node.paxos.Prepare(
        paxos_pb2.PrepareRequest(
            instance=instance,
            source=source,
            ballot=paxos_pb2.Ballot(round=round_, node_id=source),
        ),
        timeout=PATIENCE_S,
        wait_for_ready=True,
    )


def accept(
    node: Node, instance: int, round_: int, value: str, source: int = 101
) -> paxos_pb2.AcceptReply:
    """Send an Accept as a guest."""
    return node.paxos.Accept(
        paxos_pb2.AcceptRequest(
            instance=instance,
            source=source,
            ballot=paxos_pb2.Ballot(round=round_, node_id=source),
            value=value.encode(),
        ),
        timeout=PATIENCE_S,
        wait_for_ready=True,
    )
