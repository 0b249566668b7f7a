"""Puts a fault before its effects, for display.

The orchestrator logs a fault or a repair only once it has verified it. By then the nodes may have
logged their reactions.
"""

from collections.abc import Sequence

from orchestrator.console._multi.facts import workload_of
from paxos.events import Line
from paxos.events._faults import LINK_FAULTS


def faults_first(events: Sequence[Line]) -> list[Line]:
    """Move each resume, and each cut or repair of links, back to the moment when it began."""
    ordered: list[Line] = []
    for event in events:
        at = len(ordered)
        if event["event"] == "fault_undone" and event["fault"] == "pause":
            # A paused node logs nothing, so its first event shows when it was resumed.
            since = range(_step_start(ordered), at)
            at = next((one for one in since if ordered[one]["node"] in event["targets"]), at)
        elif event["event"] in {"fault_applied", "fault_undone"} and event["fault"] in LINK_FAULTS:
            at = _link_change(ordered, event)
        ordered.insert(at, event)
    return ordered


def _step_start(events: Sequence[Line]) -> int:
    """Return the position after the scenario's last action. A workload's calls do not count."""
    for at in range(len(events), 0, -1):
        event = events[at - 1]
        is_background = event["event"] == "command_completed" or (
            event["event"] == "command_invoked" and workload_of(event)
        )
        if event["node"] == "orchestrator" and not is_background:
            return at
    return 0


def _link_change(events: Sequence[Line], fault: Line) -> int:
    """Return the position at which a cut or a repair of links took effect."""
    began_ns = fault["at_ns"] - fault["elapsed_ms"] * 1_000_000
    first, step_start = len(events), _step_start(events)
    while first > step_start and events[first - 1]["at_ns"] > began_ns:
        first -= 1
    meanwhile = range(first, len(events))
    dropped = [at for at in meanwhile if events[at]["event"] == "message_dropped"]
    crossed = [at for at in meanwhile if _crossed(events[at], fault)]
    if fault["event"] == "fault_applied":
        # A message that crossed one of the links shows that the cut was not in place yet.
        return crossed[-1] + 1 if crossed else first
    # Links are repaired one by one, so a message may be dropped after another has got through.
    dropped = [at for at in dropped if not crossed or at < crossed[0]]
    return dropped[-1] + 1 if dropped else first


def _crossed(event: Line, fault: Line) -> bool:
    """Return whether an event is the arrival of a message over one of the fault's links."""
    source, node, detail = event.get("source"), event["node"], fault["detail"]
    if event["event"] == "message_dropped":
        return False
    if "pairs" in detail:
        return [source, node] in detail["pairs"] or [node, source] in detail["pairs"]
    return source in fault["targets"] and node in detail.get("to", [node])
