"""Passing filter rules to a node that is down or paused; see :mod:`node.rpc._pending_rules`."""

from collections.abc import Sequence
from typing import Protocol, runtime_checkable

from node.wire.control_pb2 import GateRule, SetGateRequest
from orchestrator.backends.base import Cluster
from orchestrator.backends.rpc import at_once


@runtime_checkable
class _TakesPendingRules(Protocol):
    """A cluster that can write the file. Other backends rely on ``SetGate`` alone."""

    def write_pending_rules(self, node: str, request: bytes) -> None: ...


def leave_rules(cluster: Cluster, nodes: Sequence[str], rules: Sequence[GateRule]) -> None:
    """Make these nodes apply the rules from the first message that they send when they run."""
    if rules and isinstance(cluster, _TakesPendingRules):
        request = SetGateRequest(rules=rules).SerializeToString()
        at_once(lambda node: cluster.write_pending_rules(node, request), nodes)
