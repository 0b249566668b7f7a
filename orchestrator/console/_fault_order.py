"""Puts a fault before its effects, for display.

The orchestrator logs a fault or a repair only once it has verified it. By then the nodes may have
logged their reactions.
"""

from collections.abc import Sequence
from typing import Final

from orchestrator.console._multi.facts import workload_of
from paxos.events import Line

_LINK_FAULTS: Final = frozenset({"isolate", "partition", "cut", "cut one way"})


def faults_first(events: Sequence[Line]) -> list[Line]:
    """Move each resume, and each cut or repair of links, back to the moment when it began."""
    ordered: list[Line] = []
    for event in events:
        at = len(ordered)
        if event["event"] == "fault_undone" and event["fault"] == "pause":
            # A paused node logs nothing, so its first event shows when it was resumed.
            since = range(_step_start(ordered), at)
            at = next((one for one in since if ordered[one]["node"] in event["targets"]), at)
        elif event["event"] in {"fault_applied", "fault_undone"} and event["fault"] in _LINK_FAULTS:
            start = _step_start(ordered)
            while at > start and _may_follow(ordered[at - 1], event):
                at -= 1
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


def _may_follow(event: Line, fault: Line) -> bool:
    """Return whether an event may have happened after the links changed."""
    if event["at_ns"] <= fault["at_ns"] - fault["elapsed_ms"] * 1_000_000:
        return False
    if fault["event"] == "fault_undone":
        return bool(event["event"] != "message_dropped")
    # A message that crossed one of the links shows that the cut was not in place yet.
    source, node, detail = event.get("source"), event["node"], fault["detail"]
    if "pairs" in detail:
        return [source, node] not in detail["pairs"] and [node, source] not in detail["pairs"]
    return source not in fault["targets"] or node not in detail.get("to", [node])
