"""The end of a fuzz run: the cluster must make progress under lasting faults, and after healing.

Healing everything first would hide many mistakes, because each link that comes up and each node
that restarts makes the nodes repeat their messages. So some faults first stay for good, as in the
liveness mode of TigerBeetle's simulator. One voting node, the *hub*, keeps working links to a
majority. Progress is guaranteed for the clients of the hub and of its *neighbours*, the running
nodes that have working links to and from it. Clients of other nodes only compete with them.

Usually one client calls at a time, because the messages for a second client's request could also
complete a first request that is stuck, and so hide the bug. But a second client could also starve
the first, so under some sets of faults many nodes have a client at once.

The *plan* is the random sequence of requests and faults that ran before this check. The first call
goes to the node at which the plan last made a request, a crash, a timeout or an election happen,
because that node is the most likely to be stuck.
"""

from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import asdict, dataclass, replace
from itertools import permutations
from typing import Final

from paxos.multi_protocol.context import Settings
from paxos.multi_protocol.limits import EPOCH_SLOT_COUNT
from paxos.multi_protocol.replica import Replica
from paxos.multi_protocol.store import session_owner
from paxos.protocol import NodeId, majority, node_name
from paxos.rng import Rng
from paxos.runner.backend import MS, SECOND
from paxos.scenario import model as do
from paxos.simulator.multi.moves import LastingFaults, Request, Role, Target
from paxos.simulator.multi.run import PlanRun

LIVENESS_S: Final = 60
"""The time limit for each node to answer after all faults are healed, and then to become idle."""
LASTING_S: Final = 300
"""The time limit for an answer under lasting faults, where several elections may have to fail."""
LIVENESS_EVENT_COUNT: Final = 20_000
"""The event limit for each such wait, so that a cluster that is busy in vain fails quickly."""

_LASTING_CALL_COUNT: Final = 2
_RETRY_MS: Final = 50
_PAUSE_MS: Final = 2_000
_COMPETITOR_DEADLINE_MS: Final = 5_000
_COMPETITOR_HEAD_START_S: Final = 5
"""How long the competing clients call alone, so that their nodes have the higher ballots."""
_SLOW_SYNC_US: Final = 400_000
"""Three of these syncs still fit in four default election timeouts."""
_FINAL_ROUND_COUNT: Final = 4
"""How often a replacement or a change is tried after healing. Another may get ahead of it."""
_CHANGE_S: Final = 5


class NotLive(Exception):
    """The cluster did not do in time what it guarantees. The message says what."""


@dataclass(slots=True)
class _Client:
    is_answered: bool = False
    is_stopped: bool = False


class LivenessCheck:
    """The last phases of one run.

    Attributes:
        settled_s: the longest time that a node took to answer after all faults were healed.
        lasting_answer_count: the number of answers under lasting faults.
    """

    def __init__(self, run: PlanRun) -> None:
        self._run = run
        self._world = run.world
        self._rng = Rng(run.plan.seed + (1 << 32))
        self._call_count = 0
        self.settled_s = 0.0
        self.lasting_answer_count = 0

    def perform(self) -> None:
        """Require progress under the plan's lasting faults, and then without any fault.

        Raises:
            NotLive: there was none.
        """
        run = self._run
        world = self._world
        healthy = replace(world.conditions, loss_percent=0, duplicate_percent=0)
        world.conditions = healthy
        for faults in run.plan.lasting:
            self._check_lasting(faults)
            world.conditions = healthy
        run.stalls.end_all()
        run.fault(do.Heal())
        for number in world.members:
            self._revive(number)
        self._finish_replacements()
        self._add_all_nodes()
        run.note("all faults are healed, and each running node in turn gets a request")
        up = {number: node.replica for number, node in world.processes.items() if node.replica}
        assert len(up) >= majority(len(world.members)), "a plan destroys only a minority of disks"
        if self._rng.percent(50):
            self._await_idle()
        for number in self._last_used_first(self._shuffled(up)):
            began_ns = world.now_ns
            self._require_answer(number)
            self.settled_s = max(self.settled_s, (world.now_ns - began_ns) / SECOND)
        self._await_idle()
        self._check_end_state(up)

    # --- lasting faults ---------------------------------------------------------------

    def _check_lasting(self, faults: LastingFaults) -> None:
        """Check the guarantee in "Progress" of ``docs/explanation/multi-paxos.md``.

        One voting node, the hub, keeps working links to a majority. Its clients and those of its
        neighbours must get answers, whatever has become of the other nodes and links.
        """
        run = self._run
        world = self._world
        run.stalls.end_all(drops=faults.drops_stalled)
        run.heal(run.faults.rules)
        quorum = self._revive_quorum()
        if not quorum:
            return
        hub = quorum[0]
        for number in world.members:
            if number not in quorum:
                self._maybe_stop_node(number, faults.down_percent)
        blocked = self._break_random_links(quorum, faults.cut_percent)
        if faults.has_slow_disks:
            run.fault(do.Configure(tuple(asdict(Settings()).items())))
            slow = {"sync_least_us": _SLOW_SYNC_US // 2, "sync_most_us": _SLOW_SYNC_US}
            world.conditions = replace(world.conditions, **slow)
            run.note(f"each sync takes up to {_SLOW_SYNC_US // 1_000} ms")
        others = ", ".join(map(node_name, sorted(quorum[1:])))
        run.note(f"the faults stay as they are; {node_name(hub)} has working links to {others}")
        run.wait(faults.quiet_ms * MS)
        guaranteed = [
            node.node_id
            for node in world.running()
            if not {(hub, node.node_id), (node.node_id, hub)} & blocked
        ]
        deadline_ms = LASTING_S * 1_000 if faults.has_slow_disks else faults.deadline_ms
        # Call the hub last. A call makes it the leader, which would make it easier for its
        # neighbours to get answers, and so weaken the check.
        in_turn = sorted(self._shuffled(guaranteed), key=lambda number: number == hub)
        in_turn = self._last_used_first(in_turn)
        groups = [[number] for number in in_turn[:_LASTING_CALL_COUNT]]
        competing_clients = []
        if percent := faults.client_percent:
            called = [peer.node_id for peer in world.running() if self._rng.percent(percent)]
            groups = [[n for n in in_turn if n in called] or in_turn[:1]]
            competing_clients = [
                self._client(n, _COMPETITOR_DEADLINE_MS) for n in called if n not in guaranteed
            ]
            run.wait(_COMPETITOR_HEAD_START_S * SECOND if competing_clients else 0)
        for group in groups:
            if (starved := self._first_unanswered(group, deadline_ms, LASTING_S)) is not None:
                reach = "it" if starved == hub else f"its neighbour {node_name(hub)}"
                raise NotLive(
                    f"{node_name(starved)} did not answer, although {reach} reached a majority"
                )
            self.lasting_answer_count += len(group)
        for client in competing_clients:
            client.is_stopped = True

    def _revive_quorum(self) -> list[NodeId]:
        """Bring a random quorum of voting nodes into working order, and return it, hub first.

        It is a quorum of every list of voters that may be needed, and the hub is in each of them.
        Return nothing if replacements or changes in progress leave it open which nodes vote.
        """
        voters = self._run.voters
        lists = voters.possible()
        hubs = frozenset.intersection(*lists)
        undamaged = frozenset.union(*lists) & self._run.disks.settled
        quorum: list[NodeId] = []
        for number in self._shuffled(self._world.members):
            if node_name(number) in undamaged:
                self._revive(number)
                quorum += [number] if self._world.processes[number].up else []
            names = set(map(node_name, quorum))
            if names & hubs and voters.have_majorities(names):
                return sorted(quorum, key=lambda node: node_name(node) not in hubs)
        return []

    def _maybe_stop_node(self, number: NodeId, down_percent: int) -> None:
        """Clear a node's armed failpoints and sync failure, then kill or pause it at random."""
        node = self._world.processes[number]
        if node.up and (node.armed or node.disk.sync_fails or node.dying):
            self._revive(number)
        if self._rng.percent(down_percent):
            self._run.fault(do.Command(self._rng.among(("kill", "pause")), (node.name,)))

    def _break_random_links(
        self, quorum: list[NodeId], cut_percent: int
    ) -> set[tuple[NodeId, NodeId]]:
        """Break random links besides the hub's, and return all blocked directions."""
        run = self._run
        rng = self._rng
        members = self._world.members
        needed = {way for peer in quorum[1:] for way in ((quorum[0], peer), (peer, quorum[0]))}
        is_symmetric = rng.percent(70)
        actions = rng.among((["cut"], ["drop"], ["cut", "drop"]))
        blocked: set[tuple[NodeId, NodeId]] = set()
        for source, to in permutations(members, 2):
            is_mirror = is_symmetric and source > to
            is_broken = (to, source) in blocked if is_mirror else rng.percent(cut_percent)
            if is_broken and (source, to) not in needed:
                blocked.add((source, to))
        for source in members:
            if names := tuple(node_name(to) for to in members if (source, to) in blocked):
                name = node_name(source)
                action = rng.among(actions)
                run.fault(do.GateRule(action, f"lasting-{name}", (name,), names, percent=100))
        cuts = self._world.network.cuts
        run.heal([name for name in run.faults.cuts if cuts[name] & needed])
        return blocked.union(*cuts.values())

    # --- healing ----------------------------------------------------------------------

    def _revive(self, number: NodeId) -> None:
        """Resume or start a node. Restart it if it has a pending failpoint or sync failure."""
        fault = self._run.fault
        node = self._world.processes[number]
        if node.paused:
            fault(do.Command("resume", (node.name,)))
        if node.up and (node.armed or node.disk.sync_fails):
            fault(do.Command("kill", (node.name,)))
        if node.dying:
            # A failpoint ends this node once its last message arrives or is lost.
            fault(do.Exits(node.name))
        if not node.up:
            fault(do.Command("start", (node.name,)))

    def _finish_replacements(self) -> None:
        """Replace each disk that a fault destroyed, damaged or swapped, unless that is done."""
        run = self._run
        disks = self._run.disks
        disks.interrupt()
        for _ in range(_FINAL_ROUND_COUNT):
            for name in disks.unsettled:
                run.replace(name, LIVENESS_S * 1_000)
                self._run_until(lambda: not disks.is_replacing, LIVENESS_S)
                if disks.interrupt():
                    raise NotLive(f"the replacement of {name} did not finish")
            if disks.unsettled:
                # A node refuses the next attempt at once while earlier calls fill its limit.
                self._run_until(lambda: False, 1)
        if disks.unsettled:
            raise NotLive(f"{', '.join(disks.unsettled)} could not be replaced")

    def _add_all_nodes(self) -> None:
        """Make every node a voter, so that no earlier change of the voters can still take effect.

        An epoch is a range of slots with one list of voters. A change applies only to the epoch
        for which it was requested, and ends that epoch.
        """
        run = self._run
        voters = run.voters
        for _ in range(_FINAL_ROUND_COUNT):
            if voters.possible() == {voters.everyone}:
                return
            number = self._rng.among(self._world.members)
            # The first request brings the node up to date, and the second uses the new epoch.
            self._require_answer(number)
            if run.plan.limits.epoch_slot_count < EPOCH_SLOT_COUNT:
                # A repeat of that request may yet fill a short epoch, which would void the change.
                self._run_until(lambda: False, _CHANGE_S)
            voters.send(number, voters.everyone, run.note)
            self._run_until(lambda: False, _CHANGE_S)
            self._require_answer(number)
        if voters.possible() != {voters.everyone}:
            raise NotLive("after all faults were healed, the spares could not be added")

    # --- requirements -----------------------------------------------------------------

    def _require_answer(self, number: NodeId) -> None:
        if self._first_unanswered([number], LIVENESS_S * 1_000, LIVENESS_S) is not None:
            raise NotLive(f"after all faults were healed, {node_name(number)} did not answer")

    def _first_unanswered(
        self, nodes: list[NodeId], deadline_ms: int, limit_s: int
    ) -> NodeId | None:
        """Call these nodes at once until each has answered. Return one that did not in time."""
        clients = {
            number: self._client(number, deadline_ms, repeats=len(nodes) > 1) for number in nodes
        }
        self._run_until(lambda: all(caller.is_answered for caller in clients.values()), limit_s)
        for client in clients.values():
            client.is_stopped = True
        return next((number for number, caller in clients.items() if not caller.is_answered), None)

    def _client(self, number: NodeId, deadline_ms: int, *, repeats: bool = True) -> _Client:
        """Start a client that calls one node until it answers, or with ``repeats`` until stopped."""
        run = self._run
        world = self._world
        is_write = self._rng.percent(50)
        client = _Client()

        def call() -> None:
            if client.is_stopped:
                return
            self._call_count += 1
            replica = world.processes[number].replica
            # A node without its voting disk refuses a write that has no session.
            may_write = is_write and replica is not None and replica.learner.has_voting_disk
            op, value = ("put", f"last-{self._call_count}") if may_write else ("get", None)
            request = Request(Target(Role.ANY), op, "a", value, timeout_ms=deadline_ms)
            run.clients.send(request, number, on_end)

        def on_end(has_result: bool) -> None:
            client.is_answered |= has_result
            if repeats or not has_result:
                world.after((_PAUSE_MS if has_result else _RETRY_MS) * MS, call)

        call()
        return client

    def _await_idle(self) -> None:
        if not self._run.can_become_idle:
            self._run_until(lambda: False, LIVENESS_S)
        # The timeout of each answered call is still scheduled, so wait for longer than that.
        elif not self._run_until(lambda: self._world.next_ns() is None, LIVENESS_S + LASTING_S):
            raise NotLive("after all faults were healed, the cluster did not become idle")

    def _check_end_state(self, up: dict[NodeId, Replica]) -> None:
        """Check that the idle nodes have converged, and have freed what they no longer need."""
        run = self._run
        last_slot = max(replica.learner.applied for replica in up.values())
        for number in self._world.members:
            name = node_name(number)
            replica = up.get(number)
            if run.plan.replaces and not (replica and replica.learner.votes):
                raise NotLive(f"{name} did not get a vote back")
            if replica is None:
                continue
            learner = replica.learner
            if learner.applied < last_slot:
                raise NotLive(f"the cluster is idle, but {name} did not apply the last slot")
            self._check_log_size(name, replica)
            recent = (batch for slot, batch in learner.log.items() if slot > learner.snapshot.slot)
            limit_bytes = max(replica.context.settings.checkpoint_bytes, learner.store.byte_count)
            assert sum(len(value.encode()) for value in recent) < limit_bytes, (
                f"{name} has applied too many bytes since its last checkpoint"
            )
            sessions_by_node = Counter(filter(None, map(session_owner, learner.store.sessions)))
            assert max(sessions_by_node.values(), default=0) <= run.plan.limits.open_call_count, (
                "a node has lent more sessions than it may have open calls"
            )

    def _check_log_size(self, name: str, replica: Replica) -> None:
        """Check that the log spans two checkpoints at most, unless it was kept for a peer."""
        slot_count = len(replica.learner.log) - replica.outbox.kept_slot_count
        assert slot_count <= 2 * self._run.longest_checkpoint_interval, (
            f"{name} keeps {slot_count} slots, which is more than two checkpoints span"
        )

    def _run_until(self, is_done: Callable[[], bool], limit_s: int) -> bool:
        return self._run.run_until(is_done, limit_s * SECOND, LIVENESS_EVENT_COUNT)

    def _last_used_first(self, nodes: list[NodeId]) -> list[NodeId]:
        """Put the node that the plan acted on last first, unless a client has called since."""
        last = None if self._call_count else self._run.last_node
        return sorted(nodes, key=lambda number: number != last)

    def _shuffled(self, nodes: Iterable[NodeId]) -> list[NodeId]:
        return sorted(nodes, key=lambda _node: self._rng.word())
