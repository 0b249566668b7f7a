"""The sandbox's cluster for Multi-Paxos: the simulator's, with the sandbox's limits and commands."""

from paxos.runner.errors import NotPossible
from paxos.runner.recipe_commands import OnMessage
from paxos.sandbox.recipe import Recipe
from paxos.sandbox.takeover import RememberingNetwork
from paxos.sandbox.world import InterruptibleBackend, SandboxWorld
from paxos.scenario.multi.actions import TIMEOUT_MS
from paxos.simulator.multi.backend import MultiSimulatedBackend
from paxos.simulator.multi.world import MultiNetwork, MultiWorld
from paxos.simulator.network import Network, Sent
from paxos.simulator.old_elections import implementation_of_release


class _RememberingMultiNetwork(RememberingNetwork, MultiNetwork):
    """A Multi-Paxos network that records every message, and which of them were lost."""

    def __init__(self, world: MultiWorld) -> None:
        super().__init__(world)
        self.lost: set[str] = set()

    def mark_lost(self, name: str) -> None:
        self.lost.add(name)
        super().mark_lost(name)

    def remembered(self, arrived: set[str]) -> list[Sent]:
        """Return every message that was sent, marking those that arrived or were lost."""
        # A leader resends to a dead node again and again. Listing all those lost messages would
        # hide the few that matter, so they count as delivered.
        return super().remembered(arrived | self.lost)

    def send_pending(self) -> None:
        """Send the messages that were waiting for manual delivery."""
        self._all, self.sent = self.sent, []
        for sent in self._all:
            if not sent.delivered:
                self._travel(sent.given.source, sent.given, sent.to, sent.name)


class MultiSandboxWorld(SandboxWorld, MultiWorld):
    """A simulated Multi-Paxos cluster that a user can take over, and hand back."""

    remembering: _RememberingMultiNetwork  # type: ignore[mutable-override]

    def _create_cluster(self, recipe: Recipe) -> None:
        implementation = implementation_of_release(recipe.implementation, recipe.release)
        MultiWorld.__init__(
            self, recipe.seed, recipe.node_count, implementation, manual=recipe.manual
        )
        if recipe.scenario is not None and recipe.scenario.pre_vote is False:
            self.has_pre_vote = False

    def _new_network(self) -> Network:
        return _RememberingMultiNetwork(self)

    def hand_back(self) -> None:
        """Return to automatic delivery: send the pending messages, and restart the timers."""
        self.manual = False
        self.remembering.send_pending()
        for node in self.processes.values():
            node.restart_timers(TIMEOUT_MS)
            # Under manual delivery, no node finds out that a peer has crashed or restarted.
            for peer in self.members:
                if peer != node.node_id:
                    is_linked = self.network.linked(node.node_id, peer)
                    (node.link_gained if is_linked else node.link_lost)(peer)

    def on_message(self, command: OnMessage) -> None:
        """Act on a message in flight, or drop a message that waits for manual delivery.

        Raises:
            NotPossible: there is no such message.
        """
        if not self.manual:
            super().on_message(command)
            return
        pending = (sent for sent in self.network.sent if not sent.delivered)
        sent = next((sent for sent in pending if sent.name == command.message), None)
        if sent is None:
            raise NotPossible(f"no message {command.message} is waiting for delivery")
        sent.delivered = True
        if (receiver := self.nodes[sent.to]).up:
            self._log_message_fault("message_dropped", receiver, sent.given, sent.name)
        self.remembering.mark_lost(sent.name)


class MultiInterruptibleBackend(InterruptibleBackend, MultiSimulatedBackend):
    """A Multi-Paxos run whose scenario can be interrupted."""
