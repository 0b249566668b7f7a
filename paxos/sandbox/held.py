"""Messages and timers that are waiting, each with the step that lets it proceed."""

from typing import Any

from paxos.events.messages import MARKS
from paxos.protocol import Promise, Received, node_name
from paxos.protocols import ProtocolName
from paxos.recorder import carried_by
from paxos.sandbox.play import Play
from paxos.simulator.gate import Held
from paxos.simulator.multi.node import MultiNode, Packet
from paxos.simulator.network import Sent
from paxos.simulator.node import Node


def waiting(play: Play) -> list[dict[str, Any]]:
    """List what is waiting at the end of a run: messages, oldest first, and then timers.

    With manual delivery, these are all undelivered messages and all pending timers. Otherwise
    they are the messages that filters hold, each with a ``release`` step. If several held
    messages match a step, the step releases the oldest, even if it is listed with a newer one.
    """
    names = {number: name for name, number in play.instances.items()}
    nodes = play.world.nodes.values()
    if play.world.manual:
        messages = [_message(sent, names) for sent in play.world.network.sent if not sent.delivered]
        return messages + [timer for node in nodes for timer in _timers(node, names)]
    return [_held(play, held, names) for node in nodes for held in node.gate.held]


def _message(sent: Sent, names: dict[int, str]) -> dict[str, Any]:
    if isinstance(sent.given, Packet):
        return _multi_message(sent, sent.given)
    received = sent.given.input
    assert isinstance(received, Received), "the network holds an input that is not a message"
    message = received.message
    carried = carried_by(message)
    fields = dict.fromkeys(MARKS) | carried
    if isinstance(message, Promise) and message.accepted is not None:
        fields["value"] = message.accepted.value
    envelope = {
        "kind": sent.given.kind,
        "from": node_name(received.source),
        "to": node_name(sent.to),
        "instance": names[sent.given.instance],
    }
    return {
        "what": "message",
        "line": sent.name,
        **envelope,
        **fields,
        "rule": None,
        "step": {"deliver": {**envelope, **carried}},
    }


def _multi_message(sent: Sent, packet: Packet) -> dict[str, Any]:
    message = packet.received.message
    marks = {"kind": packet.kind, "from": node_name(packet.source), "to": node_name(sent.to)}
    fields: dict[str, Any] = {**marks, **({"slot": message.slot} if message.slot else {})}
    if (ballot := getattr(message, "ballot", None)) is not None:
        fields["ballot"] = str(ballot)
    return {
        "what": "message",
        "line": sent.name,
        **dict.fromkeys(("instance", "slot", *MARKS)),
        **fields,
        "rule": None,
        "step": {"deliver": fields},
    }


def _timers(node: Node, names: dict[int, str]) -> list[dict[str, Any]]:
    if isinstance(node, MultiNode):
        timers = ({"node": node.name, "timer": str(timer)} for timer in sorted(node.timer_numbers))
        return [{"what": "timer", **key, "instance": None, "step": {"fire": key}} for key in timers]
    kinds = {(instance, str(timer)) for instance, timer, _ in node._timers}
    return [
        {
            "what": "timer",
            "node": node.name,
            "timer": timer,
            "instance": names[instance],
            "step": {"fire": {"node": node.name, "timer": timer, "instance": names[instance]}},
        }
        for instance, timer in sorted(kinds)
    ]


def _held(play: Play, held: Held, names: dict[int, str]) -> dict[str, Any]:
    filtered_message = held.filtered_message
    source, to = node_name(filtered_message.source), node_name(filtered_message.to)
    rule = _rule_name(play, held.rule)
    return {
        "what": "message",
        "line": filtered_message.message,
        "kind": filtered_message.kind,
        "from": source,
        "to": to,
        "instance": names.get(filtered_message.instance),
        **(
            {"slot": filtered_message.instance}
            if play.recipe.protocol == ProtocolName.MULTI
            else {}
        ),
        **dict.fromkeys(MARKS),
        "rule": rule,
        "step": {
            "release": {
                "name": rule,
                "first": 1,
                "kinds": [filtered_message.kind],
                "from": [source],
                "to": [to],
            }
        },
    }


def _rule_name(play: Play, part: str) -> str:
    """Return a rule's original name. A node's filter splits each rule into numbered parts."""
    for name, parts in play.world.network.rules.items():
        if any(rule.name == part for rule in parts):
            return name
    return part
