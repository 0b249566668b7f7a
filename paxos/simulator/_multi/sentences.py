"""Descriptions of the commands of a fuzz plan, for the report of a failing seed."""

import json
from dataclasses import fields

from paxos._multi.commands import Command
from paxos.protocol import NodeId, node_name
from paxos.scenario import model as do
from paxos.scenario._multi.actions import NewDisk, RestoreDisk
from paxos.simulator._multi.moves import Stall


def describe_request(command: Command, node: str) -> str:
    """Describe a client's call."""
    text = f"{command.op} {command.key}"
    if command.op == "cas":
        change = "delete it" if command.value is None else f"write {command.value}"
        text += f": if its {command.compare} is {command.expected!r}, {change}"
    elif command.value is not None:
        text += f" = {command.value}"
    session = f" (session {command.session}, number {command.number})" if command.session else ""
    return f"client to {node}: {text}{session}"


def describe_stall(stall: Stall, source: NodeId | None, to: NodeId | None) -> str:
    """Describe a stall between the nodes that were selected for it."""
    phrases: list[str | int | None] = [
        "drop" if stall.drops else "stall",
        "all" if stall.percent == 100 else f"{stall.percent} % of",
        " and ".join(kind.title() for kind in stall.kinds),
        "messages",
        source and f"from {node_name(source)}",
        to and f"to {node_name(to)}",
        stall.only_one_slot and "of the next slot",
        stall.only_deposing and "that would end their receiver's ballot",
    ]
    return f"{' '.join(str(one) for one in phrases if one)} ({stall.name})"


def describe_fault(action: do.Action) -> str:
    """Describe a fault or a repair that scenarios also have."""
    match action:
        case do.Command(verb, nodes):
            return f"{verb} {' '.join(nodes)}"
        case do.GateRule():
            return f"{action.action} {do.gate_text(action)} ({action.name})"
        case do.Cut(fault, _, groups):
            return f"{fault} {' | '.join(' '.join(group) for group in groups)}"
        case do.Heal(names):
            return f"heal {' '.join(names) or 'all cuts and filter rules'}"
        case do.Configure(settings):
            return "set " + ", ".join(f"{name} to {value}" for name, value in settings)
        case do.DiskFault(node, fault):
            return f"disk fault at {node}: {fault}"
        case NewDisk(node):
            return f"start {node} on a new disk that is not admitted"
        case RestoreDisk(node):
            return f"put back the previous disk of {node}"
        case _:
            given = {
                one.name: getattr(action, one.name)
                for one in fields(action)
                if getattr(action, one.name) not in (one.default, "")
            }
            return f"{type(action).__name__.lower()} {json.dumps(given)}".replace('"', "")
