"""The calls to real nodes, and the reports about them, that differ between the protocols."""

# An implementation takes every argument of the interface, even if it needs only some.
# ruff: noqa: ARG002

from collections.abc import Mapping, Sequence
from typing import Any, Final, Protocol

from node.wire import control_pb2
from orchestrator.backends.calls import NodeCalls
from orchestrator.backends.multi.node_api import MultiNodeApi
from paxos.protocols import ProtocolName


class NodeApi(Protocol):
    """One protocol's way to configure a node and to describe its state.

    The methods that take ``clients`` raise ``NodeSilent`` if the node does not answer.
    """

    def configure(
        self, clients: NodeCalls, node: str, first: int, last: int, settings: dict[str, Any]
    ) -> None:
        """Change a node's settings. They apply to a range of instances, or to all slots."""

    def restore(self, clients: NodeCalls, node: str, first: int, last: int) -> None:
        """Undo :meth:`configure`."""

    def settings(
        self, clients: NodeCalls, node: str, info: control_pb2.InfoReply
    ) -> dict[str, Any]:
        """Return the settings of a node that has just given this reply to ``Info``."""

    def in_memory(
        self, clients: NodeCalls, node: str, info: control_pb2.InfoReply, timeout_s: float
    ) -> dict[str, Any]:
        """Return the fields of ``status`` for a running node: its incarnation and progress."""

    def on_disk(self, disk: Mapping[str, Any]) -> dict[str, Any]:
        """Return the fields of ``status`` for a disk that ``python -m node read`` has printed."""

    def cluster_fields(self, nodes: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
        """Return the fields of ``status`` for the whole cluster, from those of its nodes."""


class SingleNodeApi:
    """The :class:`NodeApi` of single-decree Paxos."""

    def configure(
        self, clients: NodeCalls, node: str, first: int, last: int, settings: dict[str, Any]
    ) -> None:
        request = control_pb2.ConfigureRequest(
            first_instance=first, last_instance=last, settings=control_pb2.Settings(**settings)
        )
        clients.call_control(node, "Configure", request)

    def restore(self, clients: NodeCalls, node: str, first: int, last: int) -> None:
        request = control_pb2.ConfigureRequest(
            first_instance=first, last_instance=last, restore=True
        )
        clients.call_control(node, "Configure", request)

    def settings(
        self, clients: NodeCalls, node: str, info: control_pb2.InfoReply
    ) -> dict[str, Any]:
        return {field.name: value for field, value in info.settings.ListFields()}

    def in_memory(
        self, clients: NodeCalls, node: str, info: control_pb2.InfoReply, timeout_s: float
    ) -> dict[str, Any]:
        return {"incarnation": info.incarnation, "highest_instance": info.highest_instance}

    def on_disk(self, disk: Mapping[str, Any]) -> dict[str, Any]:
        return {"highest_instance": max((row["instance"] for row in disk["instances"]), default=0)}

    def cluster_fields(self, nodes: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
        return {}


_APIS: Final[Mapping[ProtocolName, NodeApi]] = {
    ProtocolName.SINGLE: SingleNodeApi(),
    ProtocolName.MULTI: MultiNodeApi(),
}


def node_api(protocol: ProtocolName) -> NodeApi:
    """Return the API of the nodes that run this protocol."""
    return _APIS[protocol]
