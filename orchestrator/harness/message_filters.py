"""The active rules of all nodes' message filters (gates).

A node's filter has one list of rules, which is always replaced as a whole. The orchestrator
keeps all active rules in a :class:`GateTable` and builds the list from that table. It cannot rely
on a node's own list, because a node forgets its rules when it exits.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from node.rpc.message_filter import wire_rule
from node.wire import control_pb2
from orchestrator.backends.base import Pair
from orchestrator.backends.rpc import Clients
from orchestrator.utils.threads import at_once
from paxos.events import node_key
from paxos.faults import scripted
from paxos.scenario.model import GateRule


def rules_of(rule: GateRule, instances: Mapping[str, int]) -> list[control_pb2.GateRule]:
    """Convert a scenario's rule to gRPC rules, one for each pair of sender and recipient.

    Every node gets all of the rules. Still, no rule is applied twice to one message, because a
    request is filtered only at its sender, and a reply only at its recipient.
    """
    instance = 0 if rule.instance is None else instances[rule.instance]
    return [wire_rule(part) for part in scripted.rules_of(rule, instance)]


def rules_of_cut(name: str, pairs: Iterable[Pair]) -> list[control_pb2.GateRule]:
    """Return the gRPC rules that drop everything between these pairs, in both directions."""
    return [
        control_pb2.GateRule(
            name=f"{name} {source}-{to}",
            action=control_pb2.GateRule.CUT,
            source=node_key(source),
            to=node_key(to),
        )
        for low, high in pairs
        for source, to in ((low, high), (high, low))
    ]


@dataclass(slots=True)
class GateTable:
    """The active rules, by name."""

    clients: Clients
    rules: dict[str, list[control_pb2.GateRule]] = field(default_factory=dict)

    def flat(self) -> list[control_pb2.GateRule]:
        """Return the list that each node gets."""
        return [rule for rules in self.rules.values() for rule in rules]

    def set_at(self, nodes: Iterable[str]) -> None:
        """Send the current rules to these nodes.

        Raises:
            NodeSilent: one of them did not answer.
        """
        rules = self.flat()
        at_once(lambda node: self.clients.set_gate(node, rules), nodes)
