"""The replacement of a Multi-Paxos node's disk, for the simulator and for real nodes.

1. Check that the other nodes have a quorum without this node.
2. Set the old disk aside and format a new one, unless an earlier attempt left a usable new disk.
3. Start the node. It does not vote yet.
4. Send ``admit`` with the current epoch through a voter.
5. Read through the new node until it votes.

Only the other nodes can choose the ``admit``. Without their quorum, removing a disk could remove the
last copy of a vote. An earlier attempt's disk is kept because the ``admit`` that names it may already
be chosen, or may be chosen later. A repeated ``admit`` is harmless, so a timeout needs no special case.

The procedure stores nothing of its own. It takes all facts from the disk and from the replicated
log, so it can be interrupted anywhere and run again.
"""

from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Any, Final

from paxos.events.quorums import majority
from paxos.runner.backend import MS, SECOND, Backend
from paxos.runner.errors import NotPossible
from paxos.runner.faults import Faults
from paxos.runner.multi.kv_operations import KvOperation
from paxos.runner.multi.replace_interface import (
    ORIGINAL_DISK,
    DiskState,
    NodeState,
    ReplacementActions,
)
from paxos.runner.multi.voters import able_to_vote, newest, stopped_disks, stored_states
from paxos.scenario.multi.actions import Replace
from paxos.scenario.verb import DOWN, PAUSED, RUNNING

CALL_TIMEOUT_S: Final = 5.0
"""The time limit of one read or ``admit``. It leaves room for an election."""
RETRY_DELAY_S: Final = 0.2
GRACE_S: Final = 5.0
"""The extra time that a call gets, after its timeout, to report that it timed out."""


class NoQuorum(NotPossible):
    """A replacement was refused, because the other nodes could not admit a new disk."""


def replacing_of(backend: Backend) -> ReplacementActions:
    """Return a backend's interface for replacements, or raise ``NotPossible``."""
    if (multi := backend.multi) is None:
        raise NotPossible("this step needs Multi-Paxos; the nodes run single-decree Paxos")
    return multi.replacing


def start_on_new_disk(backend: Backend, faults: Faults, node: str, epoch: int) -> None:
    """Give a node a new disk and start it, without admitting the disk."""
    _shut_down(backend, faults, node)
    _log_disk(backend, node, "new", replacing_of(backend).install_new_disk(node, epoch))
    faults.start([node])


def restore_disk(backend: Backend, node: str) -> None:
    """Put back the disk that was set aside last."""
    if backend.condition(node) != DOWN:
        raise NotPossible(f"cannot restore the disk of {node} while it is up; stop or kill it")
    _log_disk(backend, node, "restored", replacing_of(backend).restore_old_disk(node))


def _shut_down(backend: Backend, faults: Faults, node: str) -> None:
    if backend.condition(node) == RUNNING:
        faults.stop([node])
    elif backend.condition(node) == PAUSED:
        faults.kill([node])


def _log_disk(backend: Backend, node: str, change: str, disk: str) -> None:
    backend.tick()
    backend.write("disk_changed", of=node, change=change, disk=disk)


def is_worth_keeping(disk: DiskState, node: str, cluster: NodeState) -> bool:
    """Return whether a sound disk comes from an unfinished replacement that can continue."""
    voting = cluster.voting_disks[node]
    if disk.name == voting:
        return not disk.has_vote
    # A retired disk must never be admitted again. Every admission ends an epoch, so a disk that
    # was formatted in this epoch was never admitted. Nor was it if the original disk still votes.
    return disk.name != ORIGINAL_DISK and (disk.epoch == cluster.epoch or voting == ORIGINAL_DISK)


class Replacement:
    """One attempt to replace a node's disk.

    Attributes:
        operation: its outcome is ``ok`` once the new disk's vote is durable, ``failed`` if the
            attempt was refused or overtaken by another, and ``unknown`` if it did not finish.
        disk: the name of the new disk, once the node has it.
    """

    def __init__(self, backend: Backend, faults: Faults, action: Replace) -> None:
        self.operation = KvOperation(0, action.name, action.node, 0, "", backend.now_ns())
        self.disk = ""
        self._backend = backend
        self._faults = faults
        self._node = action.node
        self._replacing = replacing_of(backend)
        self._timeout_ms = action.timeout_ms
        self._until_ns = 0
        self._epoch = 0
        self._old_disk = ""
        self._voters: deque[str] = deque()
        self._is_admitted = False
        self._is_spare = False

    def begin(self) -> None:
        """Start the node on its new disk. The admission then continues in the background.

        Raises:
            NoQuorum: the replacement is refused, and no disk was changed.
        """
        backend = self._backend
        backend.write("replacement_started", of=self._node)
        try:
            self._prepare_node()
        except BaseException as error:
            outcome = "failed" if isinstance(error, NoQuorum) else "unknown"
            self.end(outcome, str(error) or "it was interrupted")
            raise
        self._until_ns = backend.now_ns() + self._timeout_ms * MS
        with backend.answering:
            self._continue()

    def wait(self) -> None:
        """Wait until the attempt has ended."""
        until_ns = self._until_ns + round(GRACE_S * SECOND)
        if not self._backend.until(lambda: bool(self.operation.outcome), until_ns):
            self._time_out()

    def end(self, outcome: str, reason: str = "") -> None:
        """End the attempt, unless it has ended. An ``admit`` that was sent may still take effect."""
        operation = self.operation
        with self._backend.answering:
            if operation.outcome:
                return
            fields = {"disk": self.disk, "reason": reason, "spare": self._is_spare}
            known = {name: value for name, value in fields.items() if value}
            self._backend.write("replacement_finished", of=self._node, outcome=outcome, **known)
            operation.ended_ns = self._backend.now_ns()
            operation.reason = reason
            operation.outcome = outcome

    # --- the quorum and the disk ------------------------------------------------------

    def _prepare_node(self) -> None:
        backend = self._backend
        node = self._node
        cluster = self._need_quorum()
        if backend.condition(node) != DOWN:
            with backend.undisturbed():
                _shut_down(backend, self._faults, node)
            try:
                # The first check may have succeeded only because of this node's own vote.
                cluster = self._need_quorum()
            except NoQuorum:
                self._faults.start([node])
                raise
        self._epoch = cluster.epoch
        self._old_disk = cluster.voting_disks[node]
        with backend.undisturbed():
            disk_state = self._replacing.inspect_disk(node)
            if disk_state is not None and is_worth_keeping(disk_state, node, cluster):
                self.disk = disk_state.name
                change = "kept"
            else:
                self.disk = self._replacing.install_new_disk(node, cluster.epoch)
                change = "new"
            _log_disk(backend, node, change, self.disk)
            self._is_admitted = self.disk == self._old_disk
            self._faults.start([node])

    def _need_quorum(self) -> NodeState:
        """Read through the other nodes until a quorum of voters replies. Return the newest state.

        A read is a command in the log, so a reply shows that the cluster works, that the state is
        current, and that the node has synced the checkpoint that gave it its vote.
        """
        backend = self._backend
        states = [*self._replacing.own_states().values(), *stored_states(stopped_disks(backend))]
        known = newest(states).voters if states else backend.members
        others = [member for member in known if member not in (self._node, *backend.absent)]
        running = [member for member in others if backend.condition(member) == RUNNING]
        if len(running) < majority(len(known)):
            raise self._refusal(known, running, "running", "Start or resume the other nodes")
        replies: dict[str, NodeState | None] = {}
        for other in running:
            self._replacing.read_through(other, CALL_TIMEOUT_S, partial(replies.__setitem__, other))
        backend.until(
            lambda: len(replies) == len(running) or _has_quorum(*_tally(replies)),
            backend.deadline(CALL_TIMEOUT_S + GRACE_S),
        )
        cluster, voters = _tally(replies)
        if cluster is None or not _has_quorum(cluster, voters):
            advice = "Heal the network, start the other nodes or finish their replacement"
            raise self._refusal(
                cluster.voters if cluster else known, voters, "able to vote", advice
            )
        self._voters = deque(voters)
        return cluster

    def _refusal(
        self, voters: tuple[str, ...], nodes: list[str], state: str, advice: str
    ) -> NoQuorum:
        quorum = majority(len(voters))
        has_spares = len(voters) < len(self._backend.members)
        if has_spares and len(set(voters) - {self._node}) < quorum:
            advice = "Add more voters"
        names = f"only {', '.join(nodes)}" if nodes else "none"
        needed = f"{quorum} other {'voters' if has_spares else 'nodes'}"
        return NoQuorum(
            f"cannot replace {self._node}: no quorum. Admitting a new disk takes {needed}, "
            f"but {names} {'are' if len(nodes) > 1 else 'is'} {state}. No disk was changed. "
            f"{advice}, and try again"
        )

    # --- the admission ----------------------------------------------------------------

    def _continue(self) -> None:
        if self._backend.now_ns() >= self._until_ns:
            self._time_out()
        elif self._is_admitted:
            self._read()
        else:
            via = self._voters[0]
            answer = self._guarded(self._on_admit_reply)
            self._voters.rotate(-1)
            self._replacing.admit(via, self._node, self.disk, self._epoch, self._limit_s(), answer)

    def _on_admit_reply(self, is_admitted: bool) -> None:
        self._is_admitted = is_admitted
        self._read()

    def _read(self) -> None:
        # An idle cluster sends nothing. Without a client, a node that missed the end of the epoch
        # would never ask for it.
        self._replacing.read_through(self._node, self._limit_s(), self._guarded(self._on_state))

    def _on_state(self, state: NodeState | None) -> None:
        node = self._node
        if state is not None:
            voting = state.voting_disks[node]
            if state.disk != self.disk or voting not in (self.disk, self._old_disk):
                self.end("failed", f"{node} got another disk in the meantime")
                return
            if voting == self.disk and self._is_admitted:
                # This read began after the admission, so its slot is in the new epoch. A node
                # syncs a checkpoint when it enters an epoch, before it replies from a later slot.
                self._is_spare = node not in state.voters
                self.end("ok")
                return
            # If the old disk still votes, the new one was never admitted. It is then safe to try
            # again in a later epoch, which another change or a full epoch may have begun.
            self._is_admitted |= voting == self.disk
            self._epoch = max(self._epoch, state.epoch)
        self._replacing.call_later(RETRY_DELAY_S, self._guarded(self._continue))

    def _time_out(self) -> None:
        node = self._node
        missing = f"{node} has not caught up" if self._is_admitted else "no admission was confirmed"
        self.end(
            "unknown",
            f"the replacement of {node} did not finish in {self._timeout_ms / 1000:g} s: "
            f"{missing}. Check that the nodes are running and connected, and replace {node} again",
        )

    def _limit_s(self) -> float:
        return min(CALL_TIMEOUT_S, max(self._until_ns - self._backend.now_ns(), MS) / SECOND)

    def _guarded(self, handler: Callable[..., None]) -> Callable[..., None]:
        """Return a callback that any thread may call, and that does nothing after the end."""

        def callback(*arguments: Any) -> None:
            with self._backend.answering:
                if not self.operation.outcome:
                    handler(*arguments)

        return callback


def _tally(replies: dict[str, NodeState | None]) -> tuple[NodeState | None, list[str]]:
    """Return the state with the highest epoch, and the nodes that vote according to it."""
    # Copy first, because another thread may add a reply.
    states = {node: state for node, state in replies.copy().items() if state is not None}
    if not states:
        return None, []
    cluster = newest(states.values())
    return cluster, able_to_vote(cluster.voters, states, cluster)


def _has_quorum(cluster: NodeState | None, voters: list[str]) -> bool:
    return cluster is not None and len(voters) >= majority(len(cluster.voters))
