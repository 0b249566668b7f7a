"""A reducer that folds log events, one by one, into the state of the whole cluster.

:func:`fold` is pure. A state is plain JSON, is never mutated, and shares unchanged
parts with its predecessor. ``web/log/reducer.js`` is the JavaScript port. Tests compare
the two after every event, so change them together. ``web/log/types.d.ts`` lists the fields.

The state is a global view, not what any one node knows. As in
``docs/explanation/checker.md``, a value is *chosen* when a quorum has accepted it at one
ballot. An acceptance counts once it is on disk or its Accepted is sent, whichever is first.

A *turning point* is a key moment of the run, such as a crash or a choice.
This module adds messages and instances to the node and link state of :mod:`paxos.events.cluster`.
"""

from collections.abc import Callable, Iterable
from typing import Any, Final

from paxos.events import cluster
from paxos.events.cluster import State, turned
from paxos.events.event_format import NO_BALLOT, Event, event_id_of, node_key
from paxos.events.messages import REPLIES
from paxos.events.quorums import phase_sizes

_BLANK: Final = {"promised": NO_BALLOT, "accepted": None}


def empty(members: Iterable[str] = ()) -> State:
    """Return the state before the first event.

    Args:
        members: the acceptors, if they are known from outside the log.
    """
    return {
        "line_count": 0,
        "last": None,
        "run": None,
        **cluster.empty(members),
        "instances": {},
        "messages": [],
        "failed_calls": [],
        "lost_count": 0,
    }


def quorum(state: State) -> int:
    """Return the number of acceptors that form a quorum in phase 2."""
    return phase_sizes(state)[1]


def fold(state: State, event: Event) -> State:
    """Return the state after one more event, which must be valid."""
    name = event_id_of(event)
    before = {**state, "line_count": state["line_count"] + 1, "last": name}
    state = cluster.follow(before, event)
    for node in cluster.gone_down(before, state):
        state = _lost_with_process(state, node)
    if cluster.cuts_links(event):
        state = _lost_on_cut_links(state)
    event_type = event["event"]
    if handler := _HANDLERS.get(event_type):
        return handler(state, event, name)
    if event_type.endswith("_sent"):
        return _on_sent(state, event, name)
    if event_type.endswith("_received"):
        return _on_received(state, event, name)
    return _with_memory(state, event)


def _on_run_started(state: State, event: Event, _name: str) -> State:
    run = {field: event[field] for field in ("run", "scenario", "title", "world")}
    return {**state, "run": run}


def _on_node_started(state: State, event: Event, _name: str) -> State:
    node = event["node"]
    incarnation = event["incarnation"]
    state = _lost_with_process(state, node)

    def old(message: State) -> bool:
        sent_by: int = int(message["line"].split("/")[1])
        return bool(message["source"] == node) and sent_by < incarnation

    # Undelivered messages of earlier incarnations were lost with their connections.
    return _lost(state, old)


def _on_state_recovered(state: State, event: Event, name: str) -> State:
    node = event["node"]
    instance = event["instance"]
    disk = {"promised": event["promised"], "accepted": event["accepted"]}
    state = _with_acceptor(state, instance, node, {"memory": disk, "disk": disk})
    state = _accepted(state, instance, node, event["accepted"], name)
    if event["learned"] is None:
        return state
    # The node learned this before the restart, so it is not a new turning point.
    learned = {**_instance_of(state, instance)["learned"], node: event["learned"]}
    return _with_instance(state, instance, learned=learned)


def _on_node_ready(state: State, event: Event, _name: str) -> State:
    # If the node recovered no state for an instance, its disk holds none, so it starts blank.
    for instance, view in state["instances"].items():
        acceptor = view["acceptors"].get(event["node"])
        if acceptor is not None and acceptor["memory"] is None:
            blank = {"memory": _BLANK, "disk": _BLANK}
            state = _with_acceptor(state, instance, event["node"], blank)
    return state


def _on_disk_read(state: State, event: Event, name: str) -> State:
    of = event["of"]
    for item in event["instances"]:
        instance = item["instance"]
        pair = item["accepted"]
        acceptor = _instance_of(state, instance)["acceptors"].get(of)
        memory = None if acceptor is None else acceptor["memory"]
        disk = {"promised": item["promised"], "accepted": pair}
        state = _with_acceptor(state, instance, of, {"memory": memory, "disk": disk})
        state = _accepted(state, instance, of, pair, name)
    return state


def _on_propose_received(state: State, event: Event, name: str) -> State:
    return turned(_with_memory(state, event), name, "propose", event["instance"])


def _on_state_persisted(state: State, event: Event, name: str) -> State:
    if event["record"] != "acceptor":
        return state
    node = event["node"]
    instance = event["instance"]
    # Another implementation's log may omit `promised` if nothing was promised.
    disk = {"promised": event.get("promised", NO_BALLOT), "accepted": event.get("accepted")}
    memory = _acceptor_of(state, instance, node)["memory"]
    state = _with_acceptor(state, instance, node, {"memory": memory, "disk": disk})
    return _accepted(state, instance, node, disk["accepted"], name)


def _on_value_learned(state: State, event: Event, name: str) -> State:
    learned = {field: event[field] for field in ("ballot", "value", "acceptors")}
    return _learned(state, event["instance"], event["node"], learned, name)


def _on_call_failed(state: State, event: Event, _name: str) -> State:
    message = event["message"]
    state = {**state, "failed_calls": [*state["failed_calls"], message]}
    return _lost(state, lambda flight: message in {flight["line"], flight["in_reply_to"]})


def _on_message_dropped(state: State, event: Event, _name: str) -> State:
    return _lost(state, lambda flight: flight["line"] == event.get("message"))


def _on_message_held(state: State, event: Event, _name: str) -> State:
    return _with_held(state, event.get("message"), event["node"])


def _on_message_released(state: State, event: Event, _name: str) -> State:
    return _with_held(state, event.get("message"), None)


_HANDLERS: Final[dict[str, Callable[[State, Event, str], State]]] = {
    "run_started": _on_run_started,
    "node_started": _on_node_started,
    "state_recovered": _on_state_recovered,
    "node_ready": _on_node_ready,
    "disk_read": _on_disk_read,
    "propose_received": _on_propose_received,
    "state_persisted": _on_state_persisted,
    "value_learned": _on_value_learned,
    "call_failed": _on_call_failed,
    "message_dropped": _on_message_dropped,
    "message_held": _on_message_held,
    "message_released": _on_message_released,
}


# --- messages ---------------------------------------------------------------


def _on_sent(state: State, event: Event, name: str) -> State:
    kind = event["event"].removesuffix("_sent")
    instance = event.get("instance")
    answers = None
    if instance is not None:
        answers = _instance_of(state, instance)["answering"].get(event["node"])
    message = {
        "line": name,
        "kind": kind,
        "source": event["node"],
        "to": event["to"],
        "instance": instance,
        "ballot": event.get("ballot"),
        "value": event.get("value"),
        "accepted": event.get("accepted"),
        "promised": event.get("promised"),
        "in_reply_to": answers if kind in REPLIES else None,
        "held_at": None,
    }
    state = {**state, "messages": [*state["messages"], message]}
    if instance is not None:
        state = _with_sent_message(state, kind, event, name)
    # A message is never received in three cases: it goes to a guest (an external proposer, which
    # keeps no log); it replies to a call that has already failed; or its link is cut.
    if (
        event["to"].startswith("g")
        or message["in_reply_to"] in state["failed_calls"]
        or f"{event['node']}>{event['to']}" in state["cuts"]
    ):
        return _lost(state, lambda flight: flight["line"] == name)
    return state


def _with_sent_message(state: State, kind: str, event: Event, name: str) -> State:
    """Update the state of a ballot from a message that was sent."""
    instance = event["instance"]
    node = event["node"]
    ballot = event.get("ballot", NO_BALLOT)
    view = _ballot_of(state, instance, ballot)
    match kind:
        case "prepare":
            return _with_ballot(state, instance, ballot)
        case "promise":
            promised = _added(view["promised"], node)
            return _with_ballot(state, instance, ballot, promised=promised)
        case "nack":
            refused_by = _added(view["refused_by"], node)
            return _with_ballot(state, instance, ballot, refused_by=refused_by)
        case "accept":
            return _on_accept_sent(state, event, name)
        case "accepted":
            pair = {"ballot": ballot, "value": event["value"]}
            return _accepted(state, instance, node, pair, name)
        case _:
            return state


def _on_accept_sent(state: State, event: Event, name: str) -> State:
    instance = event["instance"]
    ballot = event["ballot"]
    first = _ballot_of(state, instance, ballot)["value"] is None
    state = _with_ballot(
        state,
        instance,
        ballot,
        value=event["value"],
        reported_by=event.get("reported_by"),
        wanted=event.get("wanted"),
    )
    adopts_reported_value = first and "wanted" in event
    return turned(state, name, "yield", instance) if adopts_reported_value else state


def _on_received(state: State, event: Event, name: str) -> State:
    cause = event.get("cause")
    instance = event.get("instance")
    if cause is not None:
        messages = [message for message in state["messages"] if message["line"] != cause]
        state = {**state, "messages": messages}
    state = _with_memory(state, event)
    if instance is None:
        return state
    if cause is not None:
        answering = {**_instance_of(state, instance)["answering"], event["node"]: cause}
        state = _with_instance(state, instance, answering=answering)
    return state if "ignored" in event else _on_reply(state, event, name)


def _on_reply(state: State, event: Event, name: str) -> State:
    """Update a proposer's progress towards a quorum from a reply.

    The event normally has ``have`` and ``quorum``; another implementation may omit them.
    """
    instance = event["instance"]
    if event["event"] == "promise_received":
        before = _ballot_of(state, instance, event["ballot"])["promises_heard"]
        have = event.get("have", _added(before, event["source"]))
        state = _with_ballot(state, instance, event["ballot"], promises_heard=have)
        complete = len(before) < event.get("quorum", phase_sizes(state)[0]) <= len(have)
        return turned(state, name, "quorum", instance) if complete else state
    if event["event"] == "accepted_received":
        before = _ballot_of(state, instance, event["ballot"])["accepts_heard"]
        have = event.get("have", _added(before, event["source"]))
        return _with_ballot(state, instance, event["ballot"], accepts_heard=have)
    return state


def _lost(state: State, matches: Callable[[State], bool]) -> State:
    """Remove the matching in-flight messages, which will never arrive."""
    messages = [message for message in state["messages"] if not matches(message)]
    count = len(state["messages"]) - len(messages)
    if count == 0:
        return state
    return {**state, "messages": messages, "lost_count": state["lost_count"] + count}


def _lost_on_cut_links(state: State) -> State:
    def crosses(message: State) -> bool:
        return (
            message["held_at"] is None and f"{message['source']}>{message['to']}" in state["cuts"]
        )

    return _lost(state, crosses)


def _with_held(state: State, name: str | None, node: str | None) -> State:
    messages = [
        {**message, "held_at": node} if message["line"] == name else message
        for message in state["messages"]
    ]
    return {**state, "messages": messages}


# --- state of acceptors, proposers and learners --------------------------------


def _with_memory(state: State, event: Event) -> State:
    """Adopt the in-memory state that a step logged in ``after``."""
    instance = event.get("instance")
    node = event["node"]
    after = event.get("after")
    if after is None or instance is None:
        return state
    if (acceptor := after.get("acceptor")) is not None:
        disk = _acceptor_of(state, instance, node)["disk"]
        state = _with_acceptor(state, instance, node, {"memory": acceptor, "disk": disk})
    if (proposer := after.get("proposer")) is not None:
        pending = proposer.get("wishes") or []
        view = {
            "phase": proposer["phase"],
            "ballot": proposer["ballot"],
            "attempt": proposer["attempt"],
            "wanted": pending[0]["value"] if pending else None,
        }
        proposers = {**_instance_of(state, instance)["proposers"], node: view}
        state = _with_instance(state, instance, proposers=proposers)
    return state


def _accepted(state: State, instance: int, node: str, pair: State | None, name: str) -> State:
    """Record that an acceptor accepted a proposal: it is on disk, or Accepted was sent.

    The acceptance that completes a quorum makes the value chosen.
    """
    if pair is None:
        return state
    ballot = pair["ballot"]
    value = pair["value"]
    tallies = _ballot_of(state, instance, ballot)["accepted"]
    have = next((tally["acceptors"] for tally in tallies if tally["value"] == value), None)
    if have is not None and node in have:
        return state
    tally = {"value": value, "acceptors": _added(have or [], node)}
    others = [tally if old["value"] == value else old for old in tallies]
    tallies = [*tallies, tally] if have is None else others
    state = _with_ballot(state, instance, ballot, accepted=tallies)
    chosen = _instance_of(state, instance)["chosen"]
    if len(tally["acceptors"]) < quorum(state) or any(old["value"] == value for old in chosen):
        return state
    choice = {"ballot": ballot, "value": value, "acceptors": tally["acceptors"], "line": name}
    state = _with_instance(state, instance, chosen=[*chosen, choice])
    return turned(state, name, "violation" if chosen else "chosen", instance)


def _learned(state: State, instance: int, node: str, learned_pair: State, name: str) -> State:
    view = _instance_of(state, instance)
    state = _with_instance(state, instance, learned={**view["learned"], node: learned_pair})
    if any(learner["node"] == node for learner in view["learned_at"]):
        return state
    entry = {"node": node, "value": learned_pair["value"], "line": name}
    learned_at = [*view["learned_at"], entry]
    state = _with_instance(state, instance, learned_at=learned_at)
    values = [learner["value"] for learner in view["learned_at"]]
    choices = [choice["value"] for choice in view["chosen"]]
    agreed = all(value == learned_pair["value"] for value in values)
    if not agreed or (choices and learned_pair["value"] not in choices):
        return turned(state, name, "violation", instance)
    if len(learned_at) == 1:
        return turned(state, name, "learned", instance)
    everyone = len(learned_at) == len(state["members"])
    return turned(state, name, "all_learned", instance) if everyone else state


def _lost_with_process(state: State, node: str) -> State:
    """Drop a dead node's memory, the messages in flight to it, and the messages that it held."""
    for instance, view in state["instances"].items():
        change: State = {
            role: {name: held for name, held in view[role].items() if name != node}
            for role in ("proposers", "learned", "answering")
            if node in view[role]
        }
        acceptor = view["acceptors"].get(node)
        if acceptor is not None and acceptor["memory"] is not None:
            change["acceptors"] = {**view["acceptors"], node: {**acceptor, "memory": None}}
        if change:
            state = _with_instance(state, instance, **change)

    def gone(message: State) -> bool:
        unheld = message["held_at"] is None
        return bool(message["held_at"] == node or (message["to"] == node and unheld))

    return _lost(state, gone)


# --- copy-on-write accessors ---------------------------------------------------


def _instance_of(state: State, instance: int | str) -> State:
    # Keys are strings, as in JSON.
    view: State | None = state["instances"].get(str(instance))
    return view or {
        "acceptors": {},
        "proposers": {},
        "ballots": {},
        "learned": {},
        "learned_at": [],
        "chosen": [],
        "answering": {},
    }


def _with_instance(state: State, instance: int | str, **change: Any) -> State:
    view = {**_instance_of(state, instance), **change}
    return {**state, "instances": {**state["instances"], str(instance): view}}


def _acceptor_of(state: State, instance: int | str, node: str) -> State:
    blank = {"memory": _BLANK, "disk": _BLANK}
    view: State = _instance_of(state, instance)["acceptors"].get(node, blank)
    return view


def _with_acceptor(state: State, instance: int | str, node: str, view: State) -> State:
    acceptors = {**_instance_of(state, instance)["acceptors"], node: view}
    return _with_instance(state, instance, acceptors=acceptors)


def _ballot_of(state: State, instance: int | str, ballot: str) -> State:
    view: State | None = _instance_of(state, instance)["ballots"].get(ballot)
    return view or {
        "proposer": ballot.partition(".")[2],
        "value": None,
        "reported_by": None,
        "wanted": None,
        "promised": [],
        "promises_heard": [],
        "accepted": [],
        "accepts_heard": [],
        "refused_by": [],
    }


def _with_ballot(state: State, instance: int | str, ballot: str, **change: Any) -> State:
    view = {**_ballot_of(state, instance, ballot), **change}
    ballots = {**_instance_of(state, instance)["ballots"], ballot: view}
    return _with_instance(state, instance, ballots=ballots)


def _added(nodes: list[str], node: str) -> list[str]:
    return nodes if node in nodes else sorted([*nodes, node], key=node_key)
