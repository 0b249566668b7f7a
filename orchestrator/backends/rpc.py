"""gRPC clients for the nodes' Control service and public Paxos service.

All calls are synchronous. Use ``orchestrator.utils.threads.at_once`` to make several in parallel.
"""

import contextlib
import time
from collections.abc import Sequence
from typing import Any, Final

import grpc
from grpc_health.v1 import health_pb2, health_pb2_grpc

from node.rpc.logged_reason import REASON_KEY
from node.wire import control_pb2, control_pb2_grpc, paxos_pb2, paxos_pb2_grpc
from node.wire.limits import NUMBER_LIMIT
from orchestrator.backends.base import Cluster, is_reachable
from orchestrator.backends.node_api import node_api
from orchestrator.backends.timeouts import MANUAL_LIMIT_S, WAIT_LIMIT_S
from paxos.events import node_key
from paxos.protocol import Ballot
from paxos.runner.errors import TimedOut
from paxos.runner.outcomes import ClientAnswer

CALL_TIMEOUT_S: Final = 5.0
_WIRE_GRACE_S: Final = 3.0

_REPEATABLE: Final = frozenset({"Info", "Held", "Probe", "DisarmFailpoints", "ReplicaState"})
"""The Control methods that are safe to retry. The others get one attempt of ``WAIT_LIMIT_S``."""
_ATTEMPTS_S: Final = (1.0, 2.0, 4.0, 8.0, 15.0, 30.0)
"""The deadline of each attempt. Early ones are short, so that a node's exit is noticed soon."""
_TRANSIENT: Final = frozenset({"DEADLINE_EXCEEDED", "UNAVAILABLE", "CANCELLED"})

_MAX_REPLY_BYTES: Final = 64 << 20
"""Enough for the whole store of a Multi-Paxos node."""
CHANNEL_OPTIONS: Final = (
    # A restarted node has the same address, so reconnect often. gRPC raises smaller values to 100.
    ("grpc.initial_reconnect_backoff_ms", 100),
    # Despite its name, this is the timeout of one connection attempt. It allows for a busy machine.
    ("grpc.min_reconnect_backoff_ms", 2_000),
    ("grpc.max_reconnect_backoff_ms", 200),
    ("grpc.enable_http_proxy", 0),
)


class NodeSilent(Exception):
    """A node did not answer a call. The message names the call and its gRPC status."""


class _NodeTimedOut(NodeSilent, TimedOut):
    """A call to a node reached its deadline."""


class Clients:
    """Channels to every node of a cluster, opened when first needed."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._channels: dict[str, grpc.Channel] = {}

    def close(self) -> None:
        """Close every channel."""
        for channel in self._channels.values():
            channel.close()
        self._channels.clear()

    def channel(self, node: str) -> grpc.Channel:
        """Return the channel to a node's client port, for a stub of your own."""
        return self._channel(self._cluster.endpoints(node).paxos)

    def info(
        self, node: str, timeout_s: float | None = None, *, below: int = 0
    ) -> control_pb2.InfoReply:
        """Return a node's identity, log position and active faults.

        Args:
            timeout_s: the deadline of a single attempt. By default the call is retried for up to
                a minute, while the node is running.
            below: the reply's ``highest_instance`` counts only instances with a lower number than
                this. 0 means no limit.

        Raises:
            NodeSilent: the node did not answer in time.
        """
        reply: control_pb2.InfoReply = self.call_control(
            node, "Info", control_pb2.InfoRequest(below_instance=below), timeout_s, wait=True
        )
        return reply

    def connect(self, node: str, timeout_s: float = CALL_TIMEOUT_S) -> None:
        """Connect to the public service, so that the first proposal need not wait for that.

        Raises:
            NodeSilent: the node could not be reached in time.
        """
        # Use the health service, not gRPC's channel watcher, whose thread may query a channel
        # after it has been closed.
        stub: Any = health_pb2_grpc.HealthStub(self.channel(node))
        try:
            stub.Check(health_pb2.HealthCheckRequest(), timeout=timeout_s, wait_for_ready=True)
        except grpc.RpcError as error:
            raise NodeSilent(
                f"{node}'s public service cannot be reached: {_code(error)}, {_details(error)}"
            ) from error

    def set_gate(self, node: str, rules: Sequence[control_pb2.GateRule], identity: str = "") -> int:
        """Replace a node's message filter rules; return the ``seq`` of the logged event.

        Args:
            identity: if a run starts with that event, the run's ID, which the event records.
        """
        request = control_pb2.SetGateRequest(rules=rules, identity=identity)
        reply: control_pb2.SetGateReply = self.call_control(node, "SetGate", request)
        return reply.seq

    def held(self, node: str) -> list[control_pb2.HeldMessage]:
        """Return the messages that a node's message filter holds, oldest first."""
        return list(self.call_control(node, "Held", control_pb2.HeldRequest()).messages)

    def release(self, node: str, numbers: Sequence[int]) -> int:
        """Release held messages in this order, and return how many were released."""
        request = control_pb2.ReleaseRequest(numbers=numbers)
        return int(self.call_control(node, "Release", request).released)

    def arm_failpoint(
        self, node: str, point: str, instance: int, kind: str, *, power: bool = False
    ) -> None:
        """Arm a failpoint to fire once. With ``power``, it simulates a power loss."""
        failpoint = control_pb2.ArmFailpointRequest.Failpoint.Value(point.upper())
        request = control_pb2.ArmFailpointRequest(
            failpoint=failpoint, instance=instance, kind=kind, power=power
        )
        self.call_control(node, "ArmFailpoint", request)

    def disarm_failpoints(self, node: str) -> None:
        """Disarm every failpoint."""
        self.call_control(node, "DisarmFailpoints", control_pb2.DisarmFailpointsRequest())

    def lose_power(self, node: str) -> None:
        """Simulate a power loss. The node cannot reply, so the caller must wait for its exit."""
        with contextlib.suppress(NodeSilent):
            self.call_control(node, "LosePower", control_pb2.LosePowerRequest())

    def fail_disk(self, node: str, fault: str) -> None:
        """Make the disk of an unsafe node fail once.

        Args:
            fault: ``fail_sync`` or ``tear``.
        """
        number = control_pb2.FailDiskRequest.Fault.Value(fault.upper())
        self.call_control(node, "FailDisk", control_pb2.FailDiskRequest(fault=number))

    def settle(self, node: str, taken: int, timeout_s: float) -> control_pb2.SettleReply:
        """In manual mode, return what a node has sent since message number ``taken``.

        Raises:
            NodeSilent: the node has exited, or it neither sent anything nor became idle.
        """
        request = control_pb2.SettleRequest(taken=taken)
        reply: control_pb2.SettleReply = self.call_control(node, "Settle", request, timeout_s)
        return reply

    def deliver(self, node: str, message: control_pb2.HandedMessage) -> None:
        """In manual mode, deliver a message to a node."""
        self.call_control(node, "Deliver", control_pb2.DeliverRequest(message=message))

    def fire(self, node: str, timer: control_pb2.HandedTimer) -> None:
        """In manual mode, fire one of a node's timers."""
        self.call_control(node, "Fire", control_pb2.FireRequest(timer=timer))

    def configure(self, node: str, first: int, last: int, settings: dict[str, Any]) -> None:
        """Change the settings for a range of instances, or those of a Multi-Paxos replica."""
        node_api(self._cluster.membership.protocol).configure(self, node, first, last, settings)

    def restore_settings(self, node: str, first: int = 1, last: int = NUMBER_LIMIT) -> None:
        """Restore the node's own settings for a range of instances, by default for all."""
        node_api(self._cluster.membership.protocol).restore(self, node, first, last)

    def probe(self, node: str, to: str, timeout_ms: int) -> control_pb2.ProbeReply:
        """Make one call from ``node`` to a peer, and return its outcome."""
        request = control_pb2.ProbeRequest(to=node_key(to), timeout_ms=timeout_ms)
        reply: control_pb2.ProbeReply = self.call_control(node, "Probe", request)
        return reply

    def propose(
        self,
        node: str,
        instance: int,
        value: str,
        timeout_ms: int,
        line: tuple[int, int] | None,
        *,
        is_manual: bool = False,
    ) -> ClientAnswer:
        """Propose a value at a node, and wait for the reply.

        Args:
            line: the incarnation and ``seq`` of the event that logged this request, if any.
            is_manual: the node's timers are fired by the user, who may take much longer than
                ``timeout_ms`` to deliver the messages.
        """
        request = paxos_pb2.ProposeRequest(
            instance=instance,
            value=value.encode("utf-8"),
            timeout_ms=timeout_ms,
            line=None if line is None else paxos_pb2.LogLine(incarnation=line[0], seq=line[1]),
        )
        call = self._paxos_stub(node).Propose
        limit_s = MANUAL_LIMIT_S if is_manual else timeout_ms / 1000 + _WIRE_GRACE_S
        try:
            reply: paxos_pb2.ProposeReply = call(request, timeout=limit_s)
        except grpc.RpcError as error:
            return _answer_from_error(error)
        outcomes = paxos_pb2.ProposeReply
        if reply.outcome == outcomes.CHOSEN:
            return ClientAnswer("ok", reply.value.decode("utf-8"), reply.yours, reply.reason)
        outcome = "failed" if reply.outcome == outcomes.FAILED else "unknown"
        return ClientAnswer(
            outcome, None, yours=False, reason=reply.reason, details=_facts_of(reply)
        )

    def status(self, node: str, instance: int = 0) -> list[paxos_pb2.InstanceStatus]:
        """Return a node's in-memory state for one instance, or for all if ``instance`` is 0.

        Raises:
            NodeSilent: the node did not answer in time.
        """
        statuses: list[paxos_pb2.InstanceStatus] = []
        after = 0
        while True:
            reply = self._status(node, paxos_pb2.StatusRequest(instance=instance, after=after))
            statuses.extend(reply.instances)
            if not reply.more or not reply.instances:
                return statuses
            after = reply.instances[-1].instance

    def greet(self, node: str) -> paxos_pb2.StatusReply:
        """Ask a node for its cluster identity and whether it votes.

        Raises:
            NodeSilent: the node is not reachable now.
        """
        return self._status(node, paxos_pb2.StatusRequest(instance=NUMBER_LIMIT))

    def _status(self, node: str, request: paxos_pb2.StatusRequest) -> paxos_pb2.StatusReply:
        call = self._paxos_stub(node).Status
        try:
            reply: paxos_pb2.StatusReply = call(request, timeout=CALL_TIMEOUT_S)
        except grpc.RpcError as error:
            raise NodeSilent(f"{node} did not answer Status: {_code(error)}") from error
        return reply

    def call_control(
        self,
        node: str,
        method: str,
        request: Any,
        timeout_s: float | None = None,
        *,
        wait: bool = False,
    ) -> Any:
        """Call a method of a node's Control service by its name, and return the reply.

        With ``timeout_s``, make one attempt. Without it, wait up to a minute for a slow node, and
        retry if the method is safe to repeat.

        Args:
            wait: let the first attempt wait for a connection, instead of failing without one.

        Raises:
            NodeSilent: the node did not answer in time, or answered with an error.
        """
        if timeout_s is not None:
            attempts_s: Sequence[float] = [timeout_s]
        else:
            attempts_s = _ATTEMPTS_S if method in _REPEATABLE else [WAIT_LIMIT_S]
        stub = control_pb2_grpc.ControlStub(self._channel(self._cluster.endpoints(node).control))
        call = getattr(stub, method)
        began = time.monotonic()
        for attempt_s in attempts_s[:-1]:
            try:
                return call(request, timeout=attempt_s, wait_for_ready=wait)
            except grpc.RpcError as error:
                if not self._may_answer_later(node, error):
                    raise _no_answer_error(node, method, error, began) from error
            # A retry waits for the connection, or it would fail again at once.
            wait = True
        try:
            return call(request, timeout=attempts_s[-1], wait_for_ready=wait)
        except grpc.RpcError as error:
            raise _no_answer_error(node, method, error, began) from error

    def _may_answer_later(self, node: str, error: grpc.RpcError) -> bool:
        return _code(error) in _TRANSIENT and is_reachable(self._cluster, node)

    def _paxos_stub(self, node: str) -> Any:
        # The generated stubs work with synchronous channels, but are typed for asyncio ones.
        return paxos_pb2_grpc.PaxosStub(self.channel(node))

    def _channel(self, address: str) -> grpc.Channel:
        if address not in self._channels:
            options = [*CHANNEL_OPTIONS, ("grpc.max_receive_message_length", _MAX_REPLY_BYTES)]
            self._channels[address] = grpc.insecure_channel(address, options=options)
        return self._channels[address]


def _no_answer_error(node: str, method: str, error: grpc.RpcError, began: float) -> NodeSilent:
    text = f"{node} did not answer {method}: {_code(error)}, {_details(error)}"
    if _code(error) == "DEADLINE_EXCEEDED":
        return _NodeTimedOut(f"{text} (timed out after {time.monotonic() - began:.1f} s)")
    return NodeSilent(text)


def _facts_of(reply: paxos_pb2.ProposeReply) -> dict[str, Any]:
    if not reply.HasField("too_few_promises"):
        return {}
    facts = reply.too_few_promises
    counts = {name: getattr(facts, name) for name in ("promise_count", "quorum", "member_count")}
    ballot = Ballot(facts.ballot.round, facts.ballot.node_id)
    return {"too_few_promises": {"ballot": str(ballot), **counts}}


def _answer_from_error(error: grpc.RpcError) -> ClientAnswer:
    code = _code(error)
    # These codes mean that the request was rejected and had no effect. After any other
    # error, the request may have reached the node.
    definite = code in {"INVALID_ARGUMENT", "OUT_OF_RANGE", "UNIMPLEMENTED"}
    outcome = "failed" if definite else "unknown"
    return ClientAnswer(
        outcome,
        None,
        yours=False,
        reason=f"{code}: {_logged_reason(error)}"[:200],
        details={"error_code": code},
    )


def _code(error: grpc.RpcError) -> str:
    with contextlib.suppress(AttributeError):
        return str(error.code().name)
    return "no status"


def _logged_reason(error: grpc.RpcError) -> str:
    with contextlib.suppress(AttributeError):
        metadata: Any = error.trailing_metadata() or ()
        if reason := dict(metadata).get(REASON_KEY):
            return str(reason, "utf-8", "replace").replace("\n", " ")
    return _details(error)


def _details(error: grpc.RpcError) -> str:
    with contextlib.suppress(AttributeError):
        return str(error.details()).replace("\n", " ")[:160]
    return str(error)
