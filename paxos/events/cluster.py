"""Cluster state derived from a log: which nodes are up and which links are cut.

:func:`follow` is pure, and a state is plain JSON that is never mutated. Its fields are a
subset of the web UI's (``web/log/types.d.ts``); other fields are passed through. A node's
*gate* is its list of message filter rules, and ``cuts`` lists the directed links that are cut.
"""

from collections.abc import Callable, Iterable
from typing import Any, Final

from paxos.events.event_format import Event, event_id_of, node_key
from paxos.events.faults import LINK_FAULTS
from paxos.events.quorums import UNKNOWN_SIZES, recorded_sizes, sizes_field

State = dict[str, Any]

_UNSEEN: Final = {"status": "unseen", "incarnation": 1, "ended_by": None, "gate": []}
_CRASHES: Final = frozenset({"kill", "stop", "power_loss"})


def empty(members: Iterable[str] = ()) -> State:
    """Return the state before the first event, with the members if they are already known."""
    state: State = {"members": [], "nodes": {}, "faults": [], "cuts": []}
    return _with_members(state, list(members))


def all_nodes_up(members: Iterable[str]) -> State:
    """Return an initial state with every member up, for callers that see only :data:`EVENTS`."""
    state = empty(members)
    nodes = {name: {**view, "status": "up"} for name, view in state["nodes"].items()}
    return {**state, "nodes": nodes}


def follow(state: State, event: Event) -> State:
    """Return the state after one more event, which must be valid."""
    state = _with_writer_up(state, event)
    handler = _HANDLERS.get(event["event"])
    return state if handler is None else handler(state, event)


def _on_run_started(state: State, event: Event) -> State:
    return _with_sizes(_with_members(state, event["members"]), event)


def _on_node_started(state: State, event: Event) -> State:
    node = event["node"]
    incarnation = event["incarnation"]
    state = _with_sizes(_with_members(state, event["members"]), event)
    state = _with_node(state, node, status="up", incarnation=incarnation, ended_by=None, gate=[])
    return _with_cuts(state)


def _on_gate_changed(state: State, event: Event) -> State:
    return _with_cuts(_with_node(state, event["node"], gate=event["rules"]))


def _on_fault_applied(state: State, event: Event) -> State:
    fault = event["fault"]
    targets = event["targets"]
    entry = {field: event[field] for field in ("fault", "targets", "mechanism", "detail")}
    state = {**state, "faults": [*state["faults"], {**entry, "line": event_id_of(event)}]}
    if fault in _CRASHES:
        for node in targets:
            state = _ended(state, node, fault)
        return state
    if fault == "pause":
        return _with_status(state, targets, "up", "paused")
    if fault in LINK_FAULTS:
        return _with_cuts(state)
    return state


def _on_fault_undone(state: State, event: Event) -> State:
    index = _last_fault(state["faults"], event)
    faults = [fault for position, fault in enumerate(state["faults"]) if position != index]
    state = {**state, "faults": faults}
    if event["fault"] == "pause":
        return _with_status(state, event["targets"], "paused", "up")
    if event["fault"] in LINK_FAULTS:
        return _with_cuts(state)
    return state


_HANDLERS: Final[dict[str, Callable[[State, Event], State]]] = {
    "run_started": _on_run_started,
    "node_started": _on_node_started,
    "node_stopped": lambda state, event: _ended(state, event["node"], "stop"),
    "failpoint_hit": lambda state, event: _ended(
        state, event["node"], "power_loss" if event.get("power") else "failpoint"
    ),
    "power_lost": lambda state, event: _ended(state, event["node"], "power_loss"),
    "node_exited": lambda state, event: _ended(state, event["of"], "exit"),
    "gate_changed": _on_gate_changed,
    "fault_applied": _on_fault_applied,
    "fault_undone": _on_fault_undone,
}
EVENTS: Final = frozenset(_HANDLERS)
"""The events that change node status or links. Others only show that their writer is alive."""


def _with_writer_up(state: State, event: Event) -> State:
    """Mark the event's writer as up if this is its first event."""
    node = event["node"]
    if node == "orchestrator":
        return state
    view = state["nodes"].get(node)
    if view is not None and view["status"] != "unseen":
        return state
    if not state["members"] and node.startswith("n"):
        state = _with_members(state, [node])
    return _with_node(state, node, status="up", incarnation=event["incarnation"])


def _ended(state: State, node: str, cause: str) -> State:
    view = state["nodes"].get(node)
    if view is not None and view["status"] == "down":
        # `node_exited` does not say why the node exited, so a later event may supply the cause.
        return _with_node(state, node, ended_by=cause) if view["ended_by"] == "exit" else state
    state = _with_node(state, node, status="down", ended_by=cause, gate=[])
    return _with_cuts(state)


def _with_status(state: State, targets: list[str], old: str, new: str) -> State:
    for node in targets:
        if node in state["nodes"] and state["nodes"][node]["status"] == old:
            state = _with_node(state, node, status=new)
    return state


def _last_fault(faults: list[State], event: Event) -> int | None:
    """Return the index of the fault that a ``fault_undone`` event ends.

    This is the latest fault with the same kind, targets and detail. If there is none, it is the
    latest fault with the same kind and targets.
    """
    for fields in (("fault", "targets", "detail"), ("fault", "targets")):
        for index in reversed(range(len(faults))):
            if all(faults[index][field] == event[field] for field in fields):
                return index
    return None


def _with_cuts(state: State) -> State:
    """Recompute the directed links that are cut."""
    cuts: set[tuple[str, str]] = set()
    members = state["members"]
    for fault in state["faults"]:
        if fault["fault"] == "cut one way":
            cuts.update(_one_way(fault, members))
        elif fault["fault"] in LINK_FAULTS:
            pairs = _both_ways(fault, members)
            cuts.update((member, other) for member, other in pairs)
            cuts.update((other, member) for member, other in pairs)
    for node, view in state["nodes"].items():
        for rule in view["gate"]:
            cuts.update(_cut_by_rule(members, node, rule))
    ordered = sorted(cuts, key=lambda pair: (node_key(pair[0]), node_key(pair[1])))
    return {**state, "cuts": [f"{source}>{to}" for source, to in ordered]}


def _both_ways(fault: State, members: list[str]) -> list[tuple[str, str]]:
    """Return the node pairs that this fault cuts in both directions."""
    targets = fault["targets"]
    detail = fault["detail"]
    if "pairs" in detail:
        return [(member, other) for member, other in detail["pairs"]]
    rest = [node for node in members if node not in targets]
    match fault["fault"]:
        case "isolate":
            return _across([*([node] for node in targets), rest])
        case "partition":
            return _across(detail.get("sides", [targets, rest]))
        case _:
            return []


def _one_way(fault: State, members: list[str]) -> list[tuple[str, str]]:
    """Return the (source, destination) pairs that this fault cuts in one direction."""
    detail = fault["detail"]
    # A rule for only some kinds of message does not cut the link.
    if "kinds" in detail:
        return []
    if "ways" in detail:
        return [(source, to) for source, to in detail["ways"]]
    sources, targets = detail.get("from", members), detail.get("to", members)
    return [(source, to) for source in sources for to in targets if source != to]


def _across(sides: list[list[str]]) -> list[tuple[str, str]]:
    return [
        (member, other)
        for index, side in enumerate(sides)
        for another in sides[index + 1 :]
        for member in side
        for other in another
    ]


def _cut_by_rule(members: list[str], node: str, rule: State) -> list[tuple[str, str]]:
    """Return the links that a filter rule cuts, if it drops every message on them."""
    if rule.get("action") != "cut" or rule.get("kinds") or rule.get("first_instance"):
        return []

    def fits(wanted: object, name: str) -> bool:
        return wanted in (None, 0, name) or str(wanted) == name[1:]

    pairs = []
    for other in members:
        for source, to in ((node, other), (other, node)):
            if node != other and fits(rule.get("source"), source) and fits(rule.get("to"), to):
                pairs.append((source, to))
    return pairs


def _with_members(state: State, members: list[str]) -> State:
    missing = [node for node in members if node not in state["members"]]
    if not missing:
        return state
    everyone = sorted({*state["members"], *missing}, key=node_key)
    nodes = {**state["nodes"]}
    for node in everyone:
        nodes.setdefault(node, _UNSEEN)
    return {**state, "members": everyone, "nodes": nodes}


def _with_sizes(state: State, event: Event) -> State:
    """Keep the first valid quorum sizes of the log. With majorities, the state has no such key."""
    sizes = recorded_sizes(event)
    return state if "quorums" in state or sizes == UNKNOWN_SIZES else state | sizes_field(sizes)


def _with_node(state: State, node: str, **change: Any) -> State:
    view = {**state["nodes"].get(node, _UNSEEN), **change}
    return {**state, "nodes": {**state["nodes"], node: view}}
