"""The actions of a replacement or a change of the voters, on real Multi-Paxos nodes."""

import contextlib
import secrets
import threading
import time
from collections.abc import Callable
from dataclasses import replace
from queue import SimpleQueue
from typing import Final

from node.wire.control_pb2 import ReplicaStateReply
from orchestrator.backends.base import Cluster
from orchestrator.backends.multi.client import admit_disk, replica_state, set_voters
from orchestrator.backends.multi.kv_client import call_store
from orchestrator.backends.readiness import running
from orchestrator.backends.rpc import CALL_TIMEOUT_S, Clients, NodeSilent
from orchestrator.harness.log_watcher import Watch
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.events import node_key
from paxos.multi_protocol.records import ORIGINAL_DISK
from paxos.protocol import majority, node_name
from paxos.runner.multi.kv_interface import KvReply, KvRequest
from paxos.runner.multi.replace_interface import READ_KEY, DiskState, NodeState

_DISK_NAME_BYTES: Final = 4


class RealReplacing:
    """The real nodes' implementation of ``ReplacementActions``.

    That interface is in :mod:`paxos.runner.multi.replace_interface`. This class also keeps the
    cluster's ``membership`` up to date.

    Args:
        answered: a condition variable that is locked during a callback, and notified afterwards.
        log_disk: logs the contents of the disk of a node that is down.

    Attributes:
        on_join: called with a node that was unavailable and its next incarnation, when the node
            has a new disk and so takes part in the run.
        on_membership_change: called, on any thread, after the membership was updated.
        kept: where each node's old disk was set aside last, or "" if nothing was left of it.
    """

    def __init__(
        self,
        cluster: Cluster,
        clients: Clients,
        watch: Watch,
        answered: threading.Condition,
        log_disk: Callable[[str], None],
    ) -> None:
        self.on_join: Callable[[str, int], None] = lambda _node, _incarnation: None
        self.on_membership_change: Callable[[], None] = lambda: None
        self.kept: dict[str, str] = {}
        self._cluster = cluster
        self._clients = clients
        self._watch = watch
        self._answered = answered
        self._log_disk = log_disk
        self._incarnations: dict[str, int] = {}
        self._with_logged_disk: set[str] = set()
        self._newest_epoch = 0

    def note_start(self, node: str, incarnation: int) -> None:
        """Record that a node has started."""
        self._incarnations[node] = incarnation
        self._with_logged_disk.discard(node)

    # --- disks ------------------------------------------------------------------------

    def inspect_disk(self, node: str) -> DiskState | None:
        """Return what the node's disk holds, or ``None`` if the node cannot start from it."""
        if node in self._cluster.membership.out or self._cluster.disk_guard.is_outdated(node):
            return None
        try:
            disk = self._cluster.read_disk(node)
        except LabError:
            return None
        identities = self._ask_peers(lambda peer: self._clients.greet(peer).identity)
        if "disk" not in disk or disk["node"] != node or set(identities) - {disk["identity"]}:
            return None
        store = (disk["checkpoint"] or {}).get("store") or {}
        members = self._cluster.members
        voting = {member: store.get("disks", {}).get(member, ORIGINAL_DISK) for member in members}
        voters = tuple(store.get("voters", members))
        stored = NodeState(disk["disk"], store.get("epoch", 0), voting, voters) if store else None
        return DiskState(disk["disk"], disk["epoch"], voting[node] == disk["disk"], stored)

    def install_new_disk(self, node: str, epoch: int) -> str:
        """Set the node's disk aside, format a new one, and return its name."""
        disk = secrets.token_hex(_DISK_NAME_BYTES)
        is_absent = node in self._cluster.membership.out
        above = self._highest_incarnation(node)
        if is_absent:
            above = max(above, self._cluster.disk_swapper.logged_incarnation(node))
        else:
            self._log_last_state(node)
        self.kept[node] = self._cluster.disk_swapper.new_disk(node, disk, epoch, above)
        if is_absent:
            self.on_join(node, self._cluster.read_disk(node)["incarnation"] + 1)
        self._note_vote(node, votes=False)
        return disk

    def restore_old_disk(self, node: str) -> str:
        """Exchange the node's disk with the one that was set aside last, and return its name."""
        self._log_last_state(node)
        self._cluster.disk_swapper.restore_disk(node, self._highest_incarnation(node))
        self.kept.pop(node, None)
        disk = self.inspect_disk(node)
        if disk is None:
            return ""
        states = self._replica_states().values()
        newest = max(states, key=lambda state: state.epoch, default=None)
        is_current = newest is None or newest.voting_disks[node] == disk.name
        self._note_vote(node, votes=disk.has_vote and is_current)
        return disk.name

    def _log_last_state(self, node: str) -> None:
        """Log how the node's last write ended, before the disk that shows it is set aside."""
        if node not in self._with_logged_disk:
            self._with_logged_disk.add(node)
            with contextlib.suppress(LabError):
                self._log_disk(node)

    def _highest_incarnation(self, node: str) -> int:
        """Return the node's highest incarnation in this run. Its disk may no longer show it."""
        infos = self._ask_peers(lambda peer: self._clients.info(peer, CALL_TIMEOUT_S))
        return max(
            self._incarnations.get(node, 0),
            *(info.peer_incarnations.get(node_key(node), 0) for info in infos),
            *(int(event["incarnation"]) for event in self._watch.of_node(node)[-1:]),
            0,
        )

    def _ask_peers[Result](self, ask: Callable[[str], Result]) -> list[Result]:
        """Return the replies of those running nodes that answer."""

        def ask_one(peer: str) -> Result | None:
            with contextlib.suppress(NodeSilent):
                return ask(peer)
            return None

        return [reply for reply in at_once(ask_one, running(self._cluster)) if reply is not None]

    def notice_admissions(self) -> None:
        """Update the membership for nodes that got their vote after their replacement had timed out."""
        if not self._cluster.membership.non_voting:
            return
        states = self._replica_states()
        if not states:
            return
        newest = max(states.values(), key=lambda state: state.epoch)
        voters = self._node_state(newest).voters
        # A retired disk believes that it votes, until a node of a later epoch contradicts it.
        if len(states.keys() & voters) < majority(len(voters)):
            return
        for node, state in states.items():
            votes = state.disk == state.durable_voting_disk == newest.voting_disks[node]
            if votes and node in self._cluster.membership.non_voting:
                self._note_vote(node, votes=True)

    def _note_vote(self, node: str, *, votes: bool) -> None:
        """Record in the membership that a node has a usable disk, and whether that disk votes."""
        with self._answered:
            membership = self._cluster.membership
            non_voting = (
                set(membership.non_voting) - {node} if votes else {*membership.non_voting, node}
            )
            self._cluster.membership = replace(
                membership,
                out={
                    member: absence for member, absence in membership.out.items() if member != node
                },
                non_voting=tuple(member for member in membership.members if member in non_voting),
            )
        if self._cluster.membership != membership:
            self.on_membership_change()

    def _note_voters(self, epoch: int, voters: tuple[str, ...]) -> None:
        """Record an epoch's spares in the membership, unless a node has reported a later epoch."""
        with self._answered:
            membership = self._cluster.membership
            if epoch > self._newest_epoch:
                self._newest_epoch = epoch
                spares = tuple(member for member in membership.members if member not in voters)
                self._cluster.membership = replace(membership, spares=spares)
        if self._cluster.membership != membership:
            self.on_membership_change()

    # --- calls ------------------------------------------------------------------------

    def read_through(
        self,
        node: str,
        timeout_s: float,
        answer: Callable[[NodeState | None], None],
        key: str = READ_KEY,
    ) -> None:
        """Read a key at a node, and answer with the node's state."""
        self._in_thread(lambda: self._read(node, key, timeout_s), answer, None)

    def _read(self, node: str, key: str, timeout_s: float) -> NodeState | None:
        replies: SimpleQueue[KvReply] = SimpleQueue()
        call_store(self._clients, KvRequest(node, "get", key, timeout_s), None, replies.put)
        if replies.get().outcome != "ok":
            return None
        state = replica_state(self._clients, node, CALL_TIMEOUT_S)
        if state.voting_disks[node] == state.disk:
            if state.durable_voting_disk != state.disk:
                # The node was admitted just after the read, and is still syncing the checkpoint.
                return None
            self._note_vote(node, votes=True)
        return self._node_state(state)

    def own_states(self) -> dict[str, NodeState]:
        """Return the state of each running node that answers."""
        return {node: self._node_state(state) for node, state in self._replica_states().items()}

    def _replica_states(self) -> dict[str, ReplicaStateReply]:
        return dict(
            self._ask_peers(lambda peer: (peer, replica_state(self._clients, peer, CALL_TIMEOUT_S)))
        )

    def _node_state(self, state: ReplicaStateReply) -> NodeState:
        voters = tuple(map(node_name, state.voters)) or tuple(self._cluster.members)
        self._note_voters(state.epoch, voters)
        disks = dict(state.voting_disks)
        return NodeState(state.disk, state.epoch, disks, voters, knows_spares=bool(state.voters))

    def set_voters(
        self,
        via: str,
        voters: tuple[str, ...],
        epoch: int,
        timeout_s: float,
        answer: Callable[[bool], None],
    ) -> None:
        """Send ``voters`` to the node ``via``, and answer whether it took effect."""
        self._in_thread(
            lambda: set_voters(self._clients, via, voters, epoch, timeout_s),
            answer,
            on_failure=False,
        )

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
        is_admitted = False
        self._in_thread(
            lambda: admit_disk(self._clients, via, node, disk, epoch, timeout_s),
            answer,
            is_admitted,
        )

    def call_later(self, delay_s: float, callback: Callable[[], None]) -> None:
        """Call a function after a delay."""
        self._in_thread(lambda: time.sleep(delay_s), lambda _: callback(), None)

    def _in_thread[Result](
        self, work: Callable[[], Result], answer: Callable[[Result], None], on_failure: Result
    ) -> None:
        """Do blocking work in a thread, and pass on its result."""

        def run() -> None:
            result = on_failure
            # gRPC raises ValueError if the run has ended and closed the channel.
            with contextlib.suppress(NodeSilent, ValueError):
                result = work()
            with self._answered:
                answer(result)
                self._answered.notify_all()

        # A daemon thread, so that an interrupted run does not wait for the reply.
        threading.Thread(target=run, name="replacement", daemon=True).start()
