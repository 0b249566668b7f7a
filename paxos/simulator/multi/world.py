"""A simulated Multi-Paxos cluster, and its clients' calls."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Any, Final

from paxos.multi_protocol.commands import Command, Result
from paxos.multi_protocol.context import Settings
from paxos.multi_protocol.election_mixins import with_election
from paxos.multi_protocol.limits import LIMITS, Limits
from paxos.multi_protocol.replica import Replica
from paxos.multi_protocol.without_pre_vote import WithoutPreVote
from paxos.protocol import NodeId
from paxos.protocols import ProtocolName
from paxos.simulator.conditions import CALM, Conditions
from paxos.simulator.implementation import CORRECT, Implementation
from paxos.simulator.multi.disk import MultiDisk
from paxos.simulator.multi.node import Call, MultiNode, NoResult, Packet
from paxos.simulator.network import Network
from paxos.simulator.node import Node
from paxos.simulator.steps import InternedInput
from paxos.simulator.world import World
from paxos.storage import StorageOps

_MS: Final = 1_000_000


@dataclass(frozen=True, slots=True)
class Elections:
    """The two elections of one release, each as a replica. The default is today's release."""

    with_pre_vote: type[Replica] = Replica
    without_pre_vote: type[Replica] = WithoutPreVote


@dataclass(frozen=True, slots=True)
class MultiImplementation(Implementation):
    """A Multi-Paxos implementation: the correct replica, or that of a broken variant.

    Attributes:
        needs_replacement: whether the fuzzer must replace disks to expose the variant's mistake.
        needs_reconfiguration: whether the fuzzer must change the voters to expose it.
    """

    replica: type[Replica] = Replica
    needs_replacement: bool = False
    needs_reconfiguration: bool = False
    elections: Elections = Elections()


def as_multi(implementation: Implementation) -> MultiImplementation:
    """Return Multi-Paxos parts as they are, and the Multi-Paxos form of ``CORRECT``."""
    return (
        implementation
        if isinstance(implementation, MultiImplementation)
        else MultiImplementation(settings=implementation.settings)
    )


Intercept = Callable[[MultiNode, Packet, str], bool]
"""A hook called with (receiver, message, message ID). Returning ``True`` withholds the message."""


class MultiNetwork(Network):
    """The simulated network without the status exchange: a replica itself asks what it missed."""

    _world: MultiWorld  # type: ignore[mutable-override]

    def arrive(self, node: Node, incarnation: int, message: InternedInput, name: str) -> None:
        """Let the cluster's ``intercept`` hook withhold the message before it arrives."""
        assert isinstance(message, Packet), "all nodes of a cluster run the same protocol"
        intercept = self._world.intercept
        receiver = self._world.processes[node.node_id]
        if intercept is None or not intercept(receiver, message, name):
            super().arrive(node, incarnation, message, name)

    def _link_up(self, node_id: NodeId, peer: NodeId) -> None:
        if not self._world.manual:
            self._world.processes[node_id].link_gained(peer)


class MultiWorld(World):
    """A simulated cluster that keeps a replicated log. It has all the faults of :class:`World`.

    Args:
        settings: the settings that differ from the defaults, by name.
        reports_links: if false, every peer always counts as reachable, as in ``paxos.multi``.

    Attributes:
        processes: the same nodes as ``nodes``, with their Multi-Paxos type.
        intercept: an optional hook that is called for each arriving message. If the hook returns
            ``True``, the message is not delivered.
        has_pre_vote: whether the nodes run pre-votes under automatic delivery. By default a broken
            variant does not, because its scenario needs rival leaders.
        is_audited: whether a mistake that ``audit`` finds ends the run. Only the fuzzer wants that.
            A scenario, such as a counterexample, goes on and shows the mistake's harm.
        on_store: a hook that is called with the store of each checkpoint.
    """

    def __init__(
        self,
        seed: int,
        node_count: int = 3,
        implementation: Implementation = CORRECT,
        *,
        settings: Mapping[str, Any] | None = None,
        limits: Limits = LIMITS,
        conditions: Conditions = CALM,
        manual: bool = False,
        reports_links: bool = True,
    ) -> None:
        assert isinstance(implementation, MultiImplementation) or implementation.name is None, (
            f"{implementation.name} is a single-decree variant, so it cannot run in a Multi-Paxos cluster"
        )
        implementation = as_multi(implementation)
        self.is_correct = implementation.replica is Replica
        self._with_pre_vote = with_election(
            implementation.replica, implementation.elections.with_pre_vote
        )
        self._without_pre_vote = with_election(
            implementation.replica, implementation.elections.without_pre_vote
        )
        self.replica_settings = Settings(**{**implementation.settings, **(settings or {})})
        self.limits = limits
        self.reports_links = reports_links
        self.has_pre_vote = implementation.name is None
        self.is_audited = False
        self.processes: dict[NodeId, MultiNode] = {}
        self.intercept: Intercept | None = None
        self.on_store: Callable[[str], None] = lambda _store: None
        super().__init__(
            seed, node_count, conditions=conditions, variant=implementation.name, manual=manual
        )

    @property
    def replica_class(self) -> type[Replica]:
        """The replica, with the election for the present kind of delivery."""
        if self.has_pre_vote and not self.manual:
            return self._with_pre_vote
        return self._without_pre_vote

    def _new_network(self) -> Network:
        return MultiNetwork(self)

    def _new_node(self, member: NodeId, storage_ops: StorageOps) -> Node:
        disk = MultiDisk(storage_ops, member, self.members, self.rng, protocol=ProtocolName.MULTI)
        node = MultiNode(self, member, disk)
        self.processes[member] = node
        return node

    def call(
        self,
        node: NodeId,
        request: Command,
        answer: Callable[[Result | NoResult], None],
        *,
        timeout_ms: int = 5_000,
        cause: str | None = None,
    ) -> None:
        """Send a command to a node now. ``answer`` is called once, by the timeout at the latest.

        With manual delivery there is no timeout, as no timer fires by itself.

        Args:
            request: the command, with an empty session if the client has none.
            cause: the ID of the call's ``command_invoked`` event, if it has one.
        """
        process = self.processes[node]
        call = Call(request, cause, answer)
        process.take(call)
        if not (self.manual or call.is_over):
            self.after(timeout_ms * _MS, process.cancel, call)

    def change_settings(self, changes: Mapping[str, Any]) -> None:
        """Change the settings of every node. The change survives restarts."""
        self.replica_settings = replace(self.replica_settings, **changes)
        for node in self.processes.values():
            if node.replica is not None:
                node.replica.context.settings = self.replica_settings

    def close(self) -> None:
        """Free the nodes, disks and queue. Only the log remains usable."""
        super().close()
        self.processes.clear()
        self.intercept = None
