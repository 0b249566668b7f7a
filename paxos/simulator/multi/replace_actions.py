"""The actions of a replacement or a change of the voters, on a simulated cluster."""

from collections.abc import Callable

from paxos.events import node_key
from paxos.multi_protocol.commands import Command, Result, Status
from paxos.multi_protocol.membership import Membership
from paxos.multi_protocol.store import Store
from paxos.protocol import node_name
from paxos.runner.backend import SECOND
from paxos.runner.errors import NotPossible
from paxos.runner.multi.replace_interface import READ_KEY, DiskState, NodeState
from paxos.simulator.multi.node import MultiNode, NoResult
from paxos.simulator.multi.world import MultiWorld
from paxos.storage import StorageError


class SimulatedReplacing:
    """The simulator's implementation of ``replace_interface.ReplacementActions``."""

    def __init__(self, world: MultiWorld) -> None:
        self._world = world

    def _process(self, node: str) -> MultiNode:
        return self._world.processes[node_key(node)]

    def inspect_disk(self, node: str) -> DiskState | None:
        """Return what the node's disk holds, or ``None`` if it is unreadable."""
        try:
            stored = self._process(node).disk.read()
        except StorageError:
            return None
        store = Store.load(stored.checkpoint.store if stored.checkpoint else "")
        state = self._state(stored.disk, store, store.configuration.membership(self._world.members))
        has_vote = state.voting_disks[node] == stored.disk
        return DiskState(stored.disk, stored.epoch, has_vote, state if stored.checkpoint else None)

    def install_new_disk(self, node: str, epoch: int) -> str:
        """Set the node's disk aside, format a new one, and return its name."""
        process = self._process(node)
        self._world.read_disk(process)
        process.disk.set_aside()
        process.disk.replace(process.incarnation, epoch=epoch)
        return process.disk.read().disk

    def restore_old_disk(self, node: str) -> str:
        """Exchange the node's disk with the one that was set aside last, and return its name."""
        process = self._process(node)
        if process.disk.aside is None:
            raise NotPossible(f"{node} has no old disk to restore: its disk was never replaced")
        self._world.read_disk(process)
        process.disk.restore(process.incarnation)
        disk = self.inspect_disk(node)
        return "" if disk is None else disk.name

    def read_through(
        self,
        node: str,
        timeout_s: float,
        answer: Callable[[NodeState | None], None],
        key: str = READ_KEY,
    ) -> None:
        """Read a key at a node, and answer with the node's state."""

        def on_end(result: Result | NoResult) -> None:
            answer(None if isinstance(result, NoResult) else self._state_of(node))

        self._call(node, Command("", 0, "get", key), timeout_s, on_end)

    def own_states(self) -> dict[str, NodeState]:
        """Return the state of each running node."""
        nodes = (node_name(number) for number in self._world.members)
        running = (node for node in nodes if not self._process(node).paused)
        return {node: state for node in running if (state := self._state_of(node))}

    def _state_of(self, node: str) -> NodeState | None:
        if (replica := self._process(node).replica) is None:
            return None
        return self._state(replica.context.disk, replica.learner.store, replica.learner.membership)

    def _state(self, disk: str, store: Store, membership: Membership) -> NodeState:
        configuration = store.configuration
        members = map(node_name, self._world.members)
        disks = {name: configuration.voting_disk(name) for name in members}
        voters = tuple(map(node_name, sorted(membership.voters)))
        return NodeState(disk, configuration.epoch, disks, voters)

    def set_voters(
        self,
        via: str,
        voters: tuple[str, ...],
        epoch: int,
        timeout_s: float,
        answer: Callable[[bool], None],
    ) -> None:
        """Send ``voters`` to the node ``via``, and answer whether it took effect."""
        command = Command("", 0, "voters", "", " ".join(voters), expected=epoch)
        self._call(via, command, timeout_s, lambda result: answer(_is_ok(result)))

    def admit(
        self,
        via: str,
        node: str,
        disk: str,
        epoch: int,
        timeout_s: float,
        answer: Callable[[bool], None],
    ) -> None:
        """Send ``admit`` to the node ``via``, and answer whether the disk now votes."""
        command = Command("", 0, "admit", node, disk, expected=epoch)
        self._call(via, command, timeout_s, lambda result: answer(_is_ok(result)))

    def call_later(self, delay_s: float, callback: Callable[[], None]) -> None:
        """Call a function after a delay in virtual time."""
        self._world.after(round(delay_s * SECOND), callback)

    def _call(
        self,
        node: str,
        command: Command,
        timeout_s: float,
        on_end: Callable[[Result | NoResult], None],
    ) -> None:
        world = self._world
        world.call(
            node_key(node),
            command,
            # The reply travels, so that the caller does not run in the middle of the node's step.
            lambda result: world.after(world.latency_ns(), on_end, result),
            timeout_ms=round(timeout_s * 1_000),
        )


def _is_ok(result: Result | NoResult) -> bool:
    return isinstance(result, Result) and result.status is Status.OK
