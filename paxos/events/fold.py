"""A reducer that folds log events into the acceptors' disks and the chosen values, for the terminal.

:func:`fold` is pure, and never mutates a state. It adds ``instances`` to the state of
:mod:`paxos.events.cluster`. The web UI derives the same facts in ``web/log/reducer.js``.

The state is a global view, not what any one node knows. As in
``docs/explanation/checker.md``, a value is *chosen* when a quorum has accepted it at one
ballot. An acceptance counts once it is on disk or its Accepted is sent, whichever is first.
"""

from typing import Any

from paxos.events import cluster
from paxos.events.cluster import State
from paxos.events.event_format import NO_BALLOT, Event, node_key
from paxos.events.quorums import phase_sizes


def empty() -> State:
    """Return the state before the first event."""
    # `unrecovered` has, for each starting node, the instances that it has not yet found on disk.
    return {**cluster.empty(), "instances": {}, "unrecovered": {}}


def quorum(state: State) -> int:
    """Return the number of acceptors that form a quorum in phase 2."""
    return phase_sizes(state)[1]


def fold(state: State, event: Event) -> State:
    """Return the state after one more event, which must be valid."""
    state = cluster.follow(state, event)
    node = event["node"]
    match event["event"]:
        case "node_started":
            return _with_unrecovered(state, node, list(state["instances"]))
        case "state_recovered":
            instance = str(event["instance"])
            others = [other for other in state["unrecovered"].get(node, []) if other != instance]
            return _with_disk(_with_unrecovered(state, node, others), node, event)
        case "node_ready":
            return _without_unrecovered_disks(state, node)
        case "state_persisted" if event["record"] == "acceptor":
            return _with_disk(state, node, event)
        case "disk_read":
            for record in event["instances"]:
                state = _with_disk(state, event["of"], record)
            return state
        case "accepted_sent":
            return _with_acceptance(state, str(event["instance"]), node, event)
        case _:
            return state


def _with_unrecovered(state: State, node: str, instances: list[str]) -> State:
    return {**state, "unrecovered": {**state["unrecovered"], node: instances}}


def _without_unrecovered_disks(state: State, node: str) -> State:
    """Forget what a started node did not recover, because its disk no longer holds that."""
    for instance in state["unrecovered"].get(node, []):
        disks = state["instances"][instance]["disks"]
        others = {name: disk for name, disk in disks.items() if name != node}
        state = _with_instance(state, instance, disks=others)
    return _with_unrecovered(state, node, [])


def _with_disk(state: State, node: str, record: Event) -> State:
    instance = str(record["instance"])
    # Another implementation's log may omit `promised` if nothing was promised.
    disk = {"promised": record.get("promised", NO_BALLOT), "accepted": record.get("accepted")}
    disks = {**_instance_of(state, instance)["disks"], node: disk}
    state = _with_instance(state, instance, disks=disks)
    if disk["accepted"] is None:
        return state
    return _with_acceptance(state, instance, node, disk["accepted"])


def _with_acceptance(state: State, instance: str, node: str, accepted: Event) -> State:
    """Record that an acceptor accepted a proposal. The first quorum makes its value chosen."""
    view = _instance_of(state, instance)
    proposal = {"ballot": accepted["ballot"], "value": accepted["value"]}
    if (node, proposal) in view["acceptances"]:
        return state
    acceptances = [*view["acceptances"], (node, proposal)]
    acceptors = sorted((name for name, other in acceptances if other == proposal), key=node_key)
    chosen = view["chosen"]
    is_new = all(choice["value"] != proposal["value"] for choice in chosen)
    if is_new and len(acceptors) >= quorum(state):
        chosen = [*chosen, {**proposal, "acceptors": acceptors}]
    return _with_instance(state, instance, acceptances=acceptances, chosen=chosen)


def _instance_of(state: State, instance: str) -> State:
    view: State = state["instances"].get(instance, {"disks": {}, "acceptances": [], "chosen": []})
    return view


def _with_instance(state: State, instance: str, **change: Any) -> State:
    view = {**_instance_of(state, instance), **change}
    return {**state, "instances": {**state["instances"], instance: view}}
