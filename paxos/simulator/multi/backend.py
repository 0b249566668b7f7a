"""The step runner's interface to a simulated Multi-Paxos cluster."""

from collections.abc import Callable, Mapping
from dataclasses import asdict
from typing import Any, Final

from paxos.events import node_key
from paxos.faults.failpoints import armed_at
from paxos.multi_protocol.commands import WITHOUT_KEY, Command, Result, Status
from paxos.multi_protocol.effects import Timer
from paxos.multi_protocol.kv.transactions import Comparison, Operation, Txn
from paxos.multi_protocol.kv.watches import WatchReply
from paxos.runner.backend import SECOND
from paxos.runner.errors import NotPossible
from paxos.runner.multi.interfaces import MultiInterfaces
from paxos.runner.multi.kv_interface import NO_LEASE, GuardedPut, KvReply, KvRequest, compacted
from paxos.runner.outcomes import ClientAnswer
from paxos.scenario import model as do
from paxos.simulator.backend import SimulatedBackend
from paxos.simulator.multi.node import NoResult, Packet
from paxos.simulator.multi.replace_actions import SimulatedReplacing
from paxos.simulator.multi.world import MultiWorld
from paxos.simulator.network import Sent

_ALL_SLOTS: Final = {"first_instance": 1, "last_instance": 2**53 - 1}


class _SimulatedKv:
    """Calls to the store of a simulated cluster. Implements ``KvClient``."""

    def __init__(self, world: MultiWorld) -> None:
        self._world = world

    def call(self, request: KvRequest, cause: str, answer: Callable[[KvReply], None]) -> None:
        """Send the request that was logged as event ``cause``.

        ``answer`` is called once, at the latest when the request times out.
        """
        if request.op == "watch":
            self._watch(request, answer)
            return
        command = Command(
            request.session,
            request.number,
            request.op,
            request.key,
            request.value,
            request.compare,
            request.expected,
            txn=None if request.txn is None else _txn_of(request.txn),
            lease=request.lease,
            ttl_s=request.ttl_s,
        )
        self._world.call(
            node_key(request.node),
            command,
            lambda result: answer(reply_of(result, request.op)),
            timeout_ms=round(request.timeout_s * 1_000),
            cause=cause,
        )

    def _watch(self, request: KvRequest, answer: Callable[[KvReply], None]) -> None:
        node = self._world.processes[node_key(request.node)]
        if not node.up:
            answer(KvReply("failed", reason=f"{node.name} is down"))
            return
        number = 0
        is_over = False

        def end(reply: KvReply) -> None:
            nonlocal is_over
            if not is_over:
                is_over = True
                node.watches.cancel(number)
                answer(reply)

        def on_reply(reply: WatchReply) -> None:
            revision, change = reply.changes[0]
            value = None if change.new is None else str(change.new.value)
            end(KvReply("ok", "ok", revision, value is not None, value))

        def on_end(first: int | None) -> None:
            ended = KvReply("unknown", reason=f"{node.name} ended before it answered")
            end(ended if first is None else compacted(first))

        number = node.watch(request.key, None, request.revision, on_reply, on_end)
        if is_over:
            node.watches.cancel(number)
        else:
            late = KvReply("unknown", reason="no change came in time")
            self._world.after(round(request.timeout_s * SECOND), end, late)


class MultiSimulatedBackend(SimulatedBackend):
    """One run on a simulated Multi-Paxos cluster. The run begins when this object is created."""

    _world: MultiWorld  # type: ignore[mutable-override]

    def __init__(self, world: MultiWorld, instances: Mapping[str, int] | None = None) -> None:
        super().__init__(world, instances or {})
        self.settings = dict.fromkeys(self.members, asdict(world.replica_settings))
        self.multi = MultiInterfaces(
            _SimulatedKv(world), SimulatedReplacing(world), self._find_leader
        )

    def _find_leader(self) -> str | None:
        ballots = {
            node.name: leader.ballot
            for node in self._world.processes.values()
            if node.replica is not None and not node.paused
            if (leader := node.replica.leader).leads and leader.ballot is not None
        }
        return max(ballots, key=ballots.__getitem__, default=None)

    def ask(self, proposal: do.Propose, cause: str, answer: Callable[[ClientAnswer], None]) -> None:  # noqa: ARG002
        raise NotPossible(f"{proposal.at} runs Multi-Paxos and takes no proposal; use put instead")

    def configure(self, changes: Mapping[str, Any]) -> None:
        self._world.change_settings(changes)
        for node in self._world.running():
            node.write({"event": "settings_changed", **_ALL_SLOTS, "settings": dict(changes)})

    def arm(self, failpoint: do.Failpoint) -> None:
        armed = armed_at(failpoint.point, failpoint.slot or 0, failpoint.kind, failpoint.power)
        self._up(failpoint.node).arm(armed)

    def set_rule(self, rule: do.GateRule) -> int:
        self._world.network.set_rule(rule, rule.slot or 0)
        return len(self._world.running())

    def fire(self, fire: do.Fire, limit_s: float) -> None:
        node = self._world.processes[self._nodes[fire.node].node_id]
        timer = Timer(fire.timer)
        if not (node.fire_timer(timer) or (timer is Timer.ELECTION and node.force_election())):
            raise NotPossible(fire.lacking(node.timer_numbers))
        self.settle(fire.node, limit_s)

    def _oldest(self, deliver: do.Deliver) -> Sent | None:
        wanted = deliver.again, deliver.kind, node_key(deliver.source), node_key(deliver.to)
        skip_count = deliver.skip
        for sent in self._world.network.sent:
            packet = sent.given
            assert isinstance(packet, Packet), "all nodes of a cluster run the same protocol"
            ballot = str(getattr(packet.received.message, "ballot", None))
            if (
                (sent.delivered, packet.kind, packet.source, sent.to) == wanted
                and deliver.slot in (None, packet.instance)
                and deliver.ballot in (None, ballot)
            ):
                if not skip_count:
                    return sent
                skip_count -= 1
        return None


def _txn_of(put: GuardedPut) -> Txn:
    comparison = Comparison(put.guard, "created", "=", put.created)
    return Txn((comparison,), (Operation("put", put.key, put.value, lease=put.lease),))


def reply_of(result: Result | NoResult, op: str = "") -> KvReply:
    """Convert the outcome of a call with the command ``op`` to the reply that the client sees."""
    if isinstance(result, NoResult):
        return KvReply(result.outcome, reason=result.reason)
    match result.status:
        case Status.OK | Status.MISMATCH if op in WITHOUT_KEY:
            lease = result.lease or None
            ttl_s = result.ttl_s or None
            return KvReply("ok", str(result.status), result.revision, lease=lease, ttl_s=ttl_s)
        case Status.OK | Status.MISMATCH:
            # The lab's own steps handle only text. Another client may have written binary data.
            data = result.entry and result.entry.value
            value = data if isinstance(data, str) else None
            return KvReply("ok", str(result.status), result.revision, result.found, value)
        case Status.NO_LEASE:
            return NO_LEASE
        case Status.LEASE_EXISTS:
            return KvReply("failed", reason="the lease already exists")
        case Status.NO_KEY:
            return KvReply("failed", reason="the key does not exist")
        case Status.FUTURE_REVISION | Status.COMPACTED:
            return KvReply("failed", reason="the node does not have that revision")
        case Status.TOO_MANY_LEASES:
            reason = "the store has reached its limit of leases"
            return KvReply("failed", reason=reason, error_code="RESOURCE_EXHAUSTED")
        case Status.SUPERSEDED:
            return KvReply("unknown", reason="its session has already sent a later write")
        case Status.STORE_FULL:
            return KvReply("failed", reason="the store is full", error_code="RESOURCE_EXHAUSTED")
        case Status.TOO_MANY_SESSIONS:
            reason = "the store has reached its limit of sessions"
            return KvReply("failed", reason=reason, error_code="RESOURCE_EXHAUSTED")
