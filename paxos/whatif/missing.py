"""Detection of events that are missing from a recorded run.

``paxos-lab whatif`` starts a search from one event of a run, and needs all earlier events to
rebuild the nodes' state. A sequence of missing events is called a *gap*. The checker finds all gaps
(:mod:`paxos.checker.gaps`), and this module selects those that lie before the starting event.

A ``Key`` is an event's position in its own node's log. An event that receives a message refers to
the send event in its ``cause`` field, which can show that the sender's log is incomplete.

Gaps in stopped nodes and earlier incarnations count, because their messages may still arrive. A
final partial line that no other event cites is ignored, because nodes log before they act. A node
without events is assumed to be new, unless ``run.json`` or another event shows that it ran. A log
that is shorter than ``run.json`` says counts as truncated only if the run has finished or another
node cites a missing event.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from paxos.checker import Run, Verdict
from paxos.checker.gaps import Gaps, NodeLog, describe_reference_past_end
from paxos.checker.input.reader import collect
from paxos.checker.manifest import Manifest
from paxos.checker.order.happened_before import Order
from paxos.checker.order.keys import Key, key_of, parse_event_id
from paxos.events import Event, event_id_of

_FINAL_EVENTS: Final = frozenset({"run_finished", "log_closed"})
_AFTER_EXIT_EVENTS: Final = frozenset({"node_exited", "disk_read"})
_NEEDS_A_PROCESS: Final = frozenset({"kill", "power_loss", "stop", "restart", "start", "pause"})


def missing_events(
    merged: Sequence[Event], start_index: int, run: Run | None, verdict: Verdict
) -> tuple[str, ...]:
    """Return one sentence for each gap that makes the nodes' state unknown.

    Args:
        merged: all events, in merged order.
        start_index: the index of the starting event.
        run: the content of ``run.json``, if there is one.
        verdict: the checker's verdict on all events.
    """
    last_referenced = _last_references(merged)
    last_logged: dict[str, Key] = {}
    for event in merged:
        last_logged[event["node"]] = max(last_logged.get(event["node"], 0), key_of(event))
    in_doubt = {uncertainty.node for uncertainty in verdict.unknown}
    uncertain = [
        node
        for node in verdict.members
        if node in in_doubt
        or node not in last_logged
        or (node in last_referenced and last_referenced[node][0] > last_logged[node])
    ]
    if not uncertain:
        return ()
    log = collect(merged, run, trusted=True)
    gaps = Gaps(log, Order(log.events))
    first_after_start: dict[str, Key] = {}
    for event in merged[start_index + 1 :]:
        first_after_start.setdefault(event["node"], key_of(event))
    is_finished = any(event["event"] in _FINAL_EVENTS for event in merged)
    reasons: list[str] = []
    for node in uncertain:
        node_log = gaps.nodes[node]
        if node not in last_logged:
            reasons += _gaps_of_silent_node(node, node_log, merged, log.manifest)
            continue
        for key, reason in node_log.gaps:
            # A gap may span the starting point. Report that gap too, because some of its missing
            # events may have happened before the starting point.
            is_before_start = node not in first_after_start or key < first_after_start[node]
            # If a node's log ends early, the node may simply still be writing it. Report an early
            # end as a gap only if the run has finished, or if another event refers to one of the
            # missing events.
            is_at_log_end = key > node_log.ends_at
            must_continue = is_finished or (
                node in last_referenced and last_referenced[node][0] > node_log.ends_at
            )
            if is_before_start and (must_continue or not is_at_log_end):
                reasons.append(reason)
        key, event = last_referenced.get(node, (0, merged[0]))
        # Without a recorded end, only a reference can show that the log stops too early.
        if not node_log.gaps and node_log.recorded_end is None and key > node_log.ends_at:
            reasons.append(describe_reference_past_end(event, node, node_log.ends_at))
    return tuple(dict.fromkeys(reasons))


def _last_references(merged: Sequence[Event]) -> dict[str, tuple[Key, Event]]:
    """Return each node's last position that a ``cause`` names, with the event that names it."""
    last_referenced: dict[str, tuple[Key, Event]] = {}
    for event in merged:
        if "cause" in event:
            node, key = parse_event_id(event["cause"])
            if node not in last_referenced or key > last_referenced[node][0]:
                last_referenced[node] = key, event
    return last_referenced


def _gaps_of_silent_node(
    node: str, node_log: NodeLog, merged: Sequence[Event], manifest: Manifest
) -> Iterator[str]:
    """Report a gap if a node has no events, although ``run.json`` or a peer shows that it ran."""
    if node in manifest.begins:
        # ``run.json`` shows that this node took part in the run, so its events must have been lost.
        yield node_log.gaps[0][1]
        return
    for event in merged:
        if _shows_that_it_ran(event, node):
            yield f"the log of {node} is missing, but event {event_id_of(event)} shows that it ran"
            return


def _shows_that_it_ran(event: Event, node: str) -> bool:
    """Return whether ``event``, an event from another process, shows that ``node`` ran."""
    if event["event"] == "fault_applied":
        return event["fault"] in _NEEDS_A_PROCESS and node in event["targets"]
    if event["event"] in _AFTER_EXIT_EVENTS:
        return bool(event["of"] == node)
    return bool(event.get("source") == node or event.get("cause", "").startswith(f"{node}/"))
