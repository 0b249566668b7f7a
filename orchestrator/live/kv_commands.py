"""Multi-Paxos commands of a live run: replies to key-value requests, and the ``applied`` wait."""

import contextlib
import time
from collections.abc import Sequence
from dataclasses import replace
from typing import Final, cast

from orchestrator.admin.clients.replies import KvReplyFields, MultiAnswer
from orchestrator.backends.membership import Membership, voters_sentence
from orchestrator.backends.multi.client import replica_state
from orchestrator.backends.rpc import CALL_TIMEOUT_S, Clients, NodeSilent
from orchestrator.live.not_sent import was_not_sent
from orchestrator.live.refusal import sentence
from orchestrator.utils.threads import at_once
from paxos.events.multi.slots import slot_name
from paxos.runner.multi.kv_interface import KvReply, KvRequest
from paxos.runner.multi.kv_operations import KvOperation
from paxos.scenario.multi.actions import Applied, ChangeVoters

CLIENT_VERBS: Final = frozenset(
    {"put", "get", "delete", "cas", "retry", "workload", "replace", "add", "remove"}
    | {"lock", "renew", "unlock", "watch"}
)
"""The commands that have a name, and whose result `await` prints."""
_EXIT_CODES: Final = {"ok": 0, "failed": 1, "unknown": 3}
_CHANGE_EXIT_CODES: Final = _EXIT_CODES | {"failed": 2}
"""A change of the voters fails only by being refused."""
_POLL_EVERY_S: Final = 0.05
_NO_REPLY: Final = (
    "no reply came before the timeout; `paxos-lab status` shows whether a majority is reachable"
)
_ECHO_LENGTH: Final = 80
"""How much of a written value the confirmation repeats. A value that was read is shown in full."""


def answer_of(operation: KvOperation) -> MultiAnswer:
    """Return the result of a finished request or workload, with a sentence and an exit code."""
    request = operation.request
    reply = operation.reply
    assert reply is not None, "the request must have completed"
    code = 1 if reply.status == "mismatch" else _EXIT_CODES[reply.outcome]
    if request is None:
        took_s = (operation.latency_ms or 0) / 1000
        count = sum(operation.outcomes.values())
        text = f"The workload sent {count:,} requests in {took_s:.1f} s: {reply.reason}."
        return {
            "name": operation.name,
            "exit_code": code,
            "outcome": reply.outcome,
            "outcomes": operation.outcomes,
            "sentence": text,
        }
    return {
        "name": operation.name,
        "exit_code": code,
        "op": request.op,
        "key": request.key,
        "node": operation.node,
        "outcome": reply.outcome,
        # mypy wants an unpacked dict to have every optional key.
        **cast("KvReplyFields", reply.as_json()),  # type: ignore[typeddict-item]
        "sentence": _describe(request, reply, operation.node),
    }


def answer_of_change(
    operation: KvOperation, change: ChangeVoters, membership: Membership
) -> MultiAnswer:
    """Return the result of a finished ``add`` or ``remove``."""
    outcome = operation.outcome
    code = _CHANGE_EXIT_CODES[outcome]
    reason = operation.reason and sentence(operation.reason[0].upper() + operation.reason[1:])
    if outcome != "ok" or change.at:
        text = f"{sent_sentence(change)} {reason}".rstrip() if outcome == "ok" else reason
        return {"name": operation.name, "exit_code": code, "outcome": outcome, "sentence": text}
    return {
        "name": operation.name,
        "exit_code": code,
        "outcome": outcome,
        "voters": [node for node in membership.members if node not in membership.spares],
        "spares": list(membership.spares),
        "sentence": f"{voters_sentence(membership.members, membership.spares)} {reason}".rstrip(),
    }


def sent_sentence(change: ChangeVoters) -> str:
    """Confirm a change with ``at``, whose result is not awaited."""
    return f"Sent to {', '.join(change.at)}; `paxos-lab status` shows whether the voters change."


def answer_of_replacement(
    operation: KvOperation, kept: str | None, *, is_spare: bool
) -> MultiAnswer:
    """Return the result of a finished replacement.

    Args:
        kept: where the old disk is: "" if nothing was left of it, ``None`` if that is not known.
    """
    node = operation.node
    outcome = operation.outcome
    if outcome == "ok":
        role = "is still a spare." if is_spare else "votes again; its vote is durable."
        text = f"{node} has a new disk and {role}"
        if kept is not None:
            text += (
                f" Its old disk is kept in {kept}." if kept else " There was no disk to set aside."
            )
    else:
        text = sentence(operation.reason[:1].upper() + operation.reason[1:])
        text = (
            f"The replacement failed: {sentence(operation.reason)}" if outcome == "failed" else text
        )
    return {
        "name": operation.name,
        "exit_code": _EXIT_CODES[outcome],
        "outcome": outcome,
        "node": node,
        "old_disk": kept or None,
        "sentence": text,
    }


def _describe(request: KvRequest, reply: KvReply, node: str) -> str:
    if reply.outcome == "ok":
        return f"{_effect(request, reply)} (revision {reply.revision}, answered by {node})."
    reason = sentence(_NO_REPLY if reply.error_code == "DEADLINE_EXCEEDED" else reply.reason)
    if was_not_sent(reply.reason):
        # A write's outcome stays unknown, because an earlier attempt may have reached a node.
        reason = f"cannot connect to {node}; start it, or use another node."
    if request.op == "watch":
        has_timed_out = reply.error_code == "DEADLINE_EXCEEDED"
        return (
            f"The watch at {node} ended: {'no change came in time.' if has_timed_out else reason}"
        )
    if request.op == "get":
        return f"The read at {node} failed: {reason}"
    if reply.outcome == "failed":
        return f"The {request.op} at {node} failed, and had no effect: {reason}"
    return f"Outcome unknown: {reason} The {request.op} may have taken effect, or may do so later."


def _effect(request: KvRequest, reply: KvReply) -> str:
    if not request.key:
        return _effect_on_lock(request, reply)
    key = repr(request.key)
    value = "binary data, which etcdctl can show" if reply.value is None else repr(reply.value)
    if request.op == "watch":
        return f"{key} was set to {value}" if reply.found else f"{key} was deleted"
    current_text = f"{key} is {value}" if reply.found else f"{key} does not exist"
    if request.op == "get":
        return current_text
    if reply.status == "mismatch":
        # The reply to a retry does not repeat the value.
        is_known = not reply.found or reply.value is not None
        return f"Not changed: {current_text if is_known else f'{key} had another value'}"
    if request.value is not None:
        if len(request.value) > _ECHO_LENGTH:
            return f"Set {key} to a value of {len(request.value.encode()):,} bytes"
        return f"Set {key} to {request.value!r}"
    return f"Deleted {key}" if reply.found else f"Nothing to delete: {current_text}"


def _effect_on_lock(request: KvRequest, reply: KvReply) -> str:
    """Describe the result of a ``lock``, ``renew``, ``unlock`` or fenced ``put``."""
    if request.txn is None:
        lease = request.lease or reply.lease
        verb = {"grant": "Granted", "renew": "Renewed", "revoke": "Revoked"}[request.op]
        return f"{verb} lease {lease}" + (f" for {reply.ttl_s} s" if reply.ttl_s else "")
    put = request.txn
    is_done = reply.status == "ok"
    if put.lease is not None:
        taken = f"Locked {put.key!r} with the fencing token {reply.revision}"
        return taken if is_done else f"Not locked: {put.key!r} is held"
    if not is_done:
        return f"Not changed: {put.guard!r} no longer has the token {put.created}"
    return _effect(replace(request, key=put.key, value=put.value), reply)


def await_applied(
    clients: Clients, up: Sequence[str], condition: Applied, timeout_s: float
) -> None:
    """Poll the nodes until they have applied a slot.

    Searching the event log would not work, because a long run is split into parts, and the events
    may not be in the current part.

    Args:
        up: the running nodes.

    Raises:
        TimeoutError: some nodes did not apply the slot in time. The message gives each node's last
            applied slot.
    """

    def slot_of(node: str) -> int:
        with contextlib.suppress(NodeSilent):
            return replica_state(clients, node, CALL_TIMEOUT_S).applied_slot
        return 0

    deadline = time.monotonic() + timeout_s
    nodes = condition.by or up
    slot = condition.slot or max(at_once(slot_of, up), default=0)
    while min(slots := at_once(slot_of, nodes), default=slot) < slot:
        if time.monotonic() > deadline:
            progress = ", ".join(
                f"{node} is at {slot_name(applied)}"
                for node, applied in zip(nodes, slots, strict=True)
            )
            raise TimeoutError(
                f"after {timeout_s:g} s not every node had applied slot {slot_name(slot)}: {progress}"
            )
        time.sleep(_POLL_EVERY_S)
