"""The observations that are reported for a part that ended without a verdict."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from orchestrator.trial.kv.cluster import StoreCluster
from orchestrator.trial.kv.diagram import Focus, focus_on_end
from orchestrator.trial.kv.journal import seconds
from orchestrator.trial.kv.node import Node
from orchestrator.trial.output import last_lines_with_crash
from paxos.checker.registers import Operation, Status

_STUCK_AFTER_S: Final = 1.0
_ERROR_LIMIT_COUNT: Final = 5


@dataclass(frozen=True)
class Stall:
    """A wait that timed out, as the lab saw it when the wait ended.

    Attributes:
        story: the latest fault, and what each node did during the wait.
        output: the end of each node's stderr.
        focus: the period that the page shows.
    """

    duration_s: float
    story: list[str]
    output: str
    focus: Focus


def describe_stall(cluster: StoreCluster, since_ns: int) -> Stall:
    """Describe a wait that began at this time and has just timed out."""
    return Stall(
        duration_s=(cluster.now_ns() - since_ns) / 1e9,
        story=list(observations(cluster, since_ns)),
        output=stderr_endings(cluster),
        focus=focus_on_end(open_request(cluster, since_ns), cluster.journal.entries),
    )


def open_request(cluster: StoreCluster, since_ns: int) -> Operation | None:
    """Return the first request from this time on that has no answer."""
    operations = cluster.clients.operations
    return next((op for op in operations if op.start >= since_ns and op.end is None), None)


def observations(cluster: StoreCluster, since_ns: int) -> Iterator[str]:
    """Describe the latest fault, and what each node did from this time on."""
    for fault in cluster.faults[-1:]:
        kind = "repair" if fault.is_repair else "fault"
        yield f"The last {kind}, at {seconds(fault.at)} s: {fault.text}."
    for node in cluster.nodes.values():
        yield f"{node.name} {_activity(cluster, node, since_ns)}"
    if op := open_request(cluster, since_ns):
        when = f"at {seconds(op.start)} s"
        yield f"The first open request, {when}: c{op.process} to {op.node}, {op.f} key {op.key}."
    yield from _error_replies(cluster, since_ns)


def _error_replies(cluster: StoreCluster, since_ns: int) -> Iterator[str]:
    """Quote an error reply for each recent code, and say if one may mean a missing key."""
    clients = cluster.clients
    latest = sorted(clients.last_errors.values())[-_ERROR_LIMIT_COUNT:]
    errors = [f"`{error}`" for error_ns, error in latest if error_ns >= since_ns]
    if not errors:
        return
    yield f"The last error reply with each code: {', '.join(errors)}."
    statuses = {op.status for op in clients.answered if op.f == "read"}
    if Status.OK in statuses and Status.NO_KEY not in statuses:
        yield (
            "No read has reported a missing key. If one of these errors means that, send code 20 "
            "instead."
        )


def _activity(cluster: StoreCluster, node: Node, since_ns: int) -> str:
    if not node.is_running:
        return "was down."
    entries = (entry for entry in cluster.journal.entries if entry.sent_ns >= since_ns)
    sent_count = sum(e.sender == node.name and e.dest in cluster.nodes for e in entries)
    sent = f"Its messages to nodes: {sent_count:,}."
    if not node.is_ready:
        if not node.has_read:
            return "has not answered init. It has not read its stdin, where the messages arrive."
        if node.reader.unfinished:
            return "has not answered init. Its output does not end with a line break."
        advice = sent if sent_count else "Reply with init_ok, and flush stdout after each message."
        return f"has read init, but has not answered it. {advice}"
    own = [x for x in cluster.clients.operations if x.node == node.name and x.start >= since_ns]
    served_count = sum(op.status not in {Status.FAILED, Status.UNKNOWN} for op in own)
    open_count = sum(op.end is None for op in own)
    text = (
        f"served {served_count:,} of {len(own):,} requests, returned an error for "
        f"{len(own) - served_count - open_count:,}, and left {open_count:,} open. {sent}"
    )
    if (unread_s := node.unread_s()) > _STUCK_AFTER_S:
        text += f" It has not read its stdin for {unread_s:.0f} s."
    return text


def stderr_endings(cluster: StoreCluster) -> str:
    """Return the end of each node's stderr."""
    return "\n".join(
        f"{name}: {line}"
        for name, node in cluster.nodes.items()
        for line in last_lines_with_crash(node.stderr) or ["[nothing on stderr]"]
    )
