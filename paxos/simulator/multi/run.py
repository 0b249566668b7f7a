"""The execution of one fuzz plan's moves."""

from collections.abc import Callable, Iterable
from typing import Final

from paxos.events import Event, closing_fields
from paxos.multi_protocol.effects import Timer
from paxos.protocol import Ballot, NodeId, node_name
from paxos.runner.backend import MS
from paxos.runner.errors import StepFailed
from paxos.runner.run import Player
from paxos.scenario import model as do
from paxos.scenario.multi.actions import NewDisk, RestoreDisk
from paxos.simulator.implementation import Implementation
from paxos.simulator.multi import moves
from paxos.simulator.multi.backend import MultiSimulatedBackend
from paxos.simulator.multi.clients import Clients
from paxos.simulator.multi.disk_changes import DiskChanges
from paxos.simulator.multi.moves import MultiPlan, Role, Target
from paxos.simulator.multi.node import MultiNode, Packet
from paxos.simulator.multi.sentences import describe_fault, describe_stall
from paxos.simulator.multi.stalls import Stalls
from paxos.simulator.multi.voter_lists import VoterLists
from paxos.simulator.multi.watchers import Watchers
from paxos.simulator.multi.world import MultiWorld

MAX_EVENT_COUNT: Final = 200_000
"""The event limit of a whole run. Correct nodes log a few thousand."""

_START_NS: Final = 1_000 * MS
_END_NS: Final = 100 * MS


class PlanRun:
    """One plan in its own simulation.

    Attributes:
        stores: the stores of all checkpoints, of which the log has only digests.
        steps: the virtual time and a sentence for each command that ran.
        last_node: the node of the last request, crash, early timeout or forced election.
        longest_checkpoint_interval: the highest ``checkpoint_slot_count`` so far.
    """

    def __init__(self, plan: MultiPlan, implementation: Implementation) -> None:
        self.plan = plan
        world = MultiWorld(
            plan.seed + plan.timing,
            plan.node_count,
            implementation,
            settings=dict(plan.settings),
            limits=plan.limits,
            conditions=plan.conditions,
            reports_links=plan.reports_links,
        )
        self.world = world
        world.has_pre_vote = True
        world.is_audited = True
        self.stalls = Stalls(world)
        world.intercept = self._intercept
        self.stores: set[str] = set()
        world.on_store = self.stores.add
        self.clients = Clients(world, self.note)
        self.watchers = Watchers(world, self.note)
        self.steps: list[tuple[int, str]] = []
        self.longest_checkpoint_interval = world.replica_settings.checkpoint_slot_count
        self._backend = MultiSimulatedBackend(world)
        self._player = Player(self._backend)
        self.faults = self._player.executor.faults
        self.voters = VoterLists(world)
        self.disks = DiskChanges(self._backend, self.faults, self.voters)
        self.last_node: NodeId = 1
        self._starts = dict.fromkeys(self._backend.members, (1, 1))
        name = f"fuzz-multi-{implementation.name or 'default'}-seed-{plan.seed}"
        heading = (
            name,
            f"{implementation.name or 'Multi-Paxos'} under the fuzzer's seed {plan.seed}",
            "",
        )
        self._player.begin(
            name, heading, self._starts, self._backend.settings, variant=implementation.name
        )

    @property
    def can_become_idle(self) -> bool:
        """Whether the traffic can end. A leader reminds a dead peer until the link is reported down."""
        world = self.world
        return world.reports_links or len(world.running()) == len(world.members)

    def perform(self) -> None:
        """Start the nodes, and perform the plan's moves."""
        if not self.plan.reports_links:
            self.note("nodes get no reports of links, as in paxos.multi")
        self.run_until(lambda: False, _START_NS, MAX_EVENT_COUNT)
        for move in self.plan.commands:
            self.wait(move.after_us * 1_000)
            self._perform(move.action)
        if not self.plan.checks_liveness:
            self.wait(_END_NS)

    def wait(self, duration_ns: int) -> None:
        """Let virtual time pass."""
        world = self.world
        until_ns = self.world.now_ns + duration_ns
        while world.advance(until_ns):
            pass

    def run_until(self, is_done: Callable[[], bool], limit_ns: int, event_count: int) -> bool:
        """Run until a condition holds, within limits of time and events. Return whether it does."""
        world = self.world
        until_ns = world.now_ns + limit_ns
        most_count = world.line_count + event_count
        while not is_done():
            if world.line_count >= most_count or not self._backend.wait_for_progress(until_ns):
                return False
        return True

    def _intercept(self, receiver: MultiNode, packet: Packet, message_id: str) -> bool:
        # Every wait has a limit in virtual time, but messages that multiply never let it pass.
        assert self.world.line_count < MAX_EVENT_COUNT, "the nodes flood the network"
        return self.stalls.intercept(receiver, packet, message_id)

    def close(self, problem: str) -> list[Event]:
        """End the run, free the simulation, and return the complete event log."""
        world = self.world
        world.log_event({"event": "run_finished", "completed": not problem, "reason": problem})
        world.read_disks()
        world.log_event(closing_fields(world.lines, self._starts, {}))
        world.close()
        return world.lines

    # --- one move at a time -----------------------------------------------------------

    def _perform(self, action: moves.Action) -> None:
        """Perform a move, unless it is not possible now."""
        match action:
            case moves.Request():
                node = self._select(action.at)
                self.last_node = node
                self.clients.send(action, node)
            case moves.OpenWatch(target):
                self.watchers.open(action, self._select(target))
            case moves.EarlyTimeout(target, timer):
                node = self._select(target)
                self.last_node = node
                if self.world.processes[node].fire_timer(Timer(timer)):
                    self.note(f"the {timer} timer of {node_name(node)} fires early")
            case moves.ForceElection(target):
                node = self._select(target)
                self.last_node = node
                if self.world.processes[node].force_election():
                    self.note(f"force an election at {node_name(node)}")
            case moves.Crash(verb, target, restarts):
                node = self._select(target)
                self.last_node = node
                if self.fault(do.Command(verb, (node_name(node),))) and restarts:
                    self.fault(do.Command("start", (node_name(node),)))
            case moves.StartAll():
                for name in self._backend.members:
                    self.fault(do.Command("start", (name,)))
            case moves.ChangeVoters():
                self._change_voters(action)
            case moves.Stall() | moves.Suspend() | moves.Deliver():
                self._perform_stall_move(action)
            case _ if isinstance(action, moves.DiskMove):
                self._perform_disk_move(action)
            case do.DiskFault(name, "lose" | "corrupt") if self.plan.replaces:
                self._change_disk(name, action)
            case _:
                self.fault(action)

    def _change_voters(self, change: moves.ChangeVoters) -> None:
        node = self._select(change.at)
        added, removed = (
            {node_name(self._select(target)) for target in targets}
            for targets in (change.added, change.removed)
        )
        voters = (self.voters.known_at(node) | added) - removed
        if voters and self.voters.have_majorities(self.disks.settled, voters):
            self.last_node = node
            self.voters.send(node, voters, self.note)

    def _perform_stall_move(self, action: moves.StallMove) -> None:
        match action:
            case moves.Stall():
                ends = action.source, action.to
                source, to = (None if end is None else self._select(end) for end in ends)
                side = frozenset(map(self._select, action.side))
                self.stalls.begin(action, source, to, side)
                self.note(describe_stall(action, source, to, side))
            case moves.Suspend(name, overtaking_percent):
                if self.stalls.suspend(name, overtaking_percent):
                    self.note(f"let new messages pass {name}")
            case moves.Deliver(name, pick):
                if self.stalls.deliver(name, pick):
                    self.note(f"end {name}" if pick is None else f"deliver one message of {name}")

    def _perform_disk_move(self, action: moves.DiskMove) -> None:
        match action:
            case moves.ChangeDisk(verb, target):
                number = self._select(target)
                name = node_name(number)
                if verb == "restore_disk" and self.world.processes[number].disk.aside is None:
                    return
                changes: dict[str, do.Action] = {
                    "new_disk": NewDisk(name),
                    "restore_disk": RestoreDisk(name),
                }
                if self.disks.can_spare(name):
                    self.fault(do.Command("kill", (name,)))
                    self._change_disk(name, changes.get(verb) or do.DiskFault(name, verb))
                    self.fault(do.Command("start", (name,)))
            case moves.BeginReplacement(target, timeout_ms):
                self.replace(node_name(self._select(target)), timeout_ms)
            case moves.AwaitReplacements(limit_ms):
                self.run_until(lambda: not self.disks.is_replacing, limit_ms * MS, MAX_EVENT_COUNT)
            case moves.InterruptReplacements():
                if self.disks.interrupt():
                    self.note("interrupt the replacements in progress")
            case moves.ArmFailpoint(target, point, kind):
                name = node_name(self._select(target))
                self.fault(do.Failpoint(name, point, kind=kind, instance="", power=True))

    def _change_disk(self, name: str, change: do.Action) -> None:
        if self.disks.can_spare(name) and self.fault(change):
            self.disks.note_change(name, is_restored=isinstance(change, RestoreDisk))

    def replace(self, name: str, timeout_ms: int) -> None:
        """Begin to replace a node's disk, unless that could cost the cluster its quorum."""
        self.world.tick()
        if self.disks.may_replace(name):
            self.note(f"replace {name}")
            if not self.disks.replace(name, timeout_ms):
                self.note(f"the replacement of {name} is refused: no quorum")

    def heal(self, names: Iterable[str]) -> None:
        """End these cuts and filter rules, if there are any."""
        if listed := tuple(names):
            self.fault(do.Heal(listed))

    def fault(self, action: do.Action) -> bool:
        """Inject or undo a fault as a scenario would, and return whether that was possible."""
        executor = self._player.executor
        self.world.tick()
        if not self._backend.allows(action, executor.faults):
            return False
        self.note(describe_fault(action))
        try:
            executor.run_action(0, do.Step(action))
        except StepFailed as failed:
            # Only a start can fail here, when the node rejects its disk.
            if not (isinstance(action, do.Command) and action.verb == "start"):
                raise AssertionError(f"{action} was possible, but failed: {failed}") from failed
        interval = self.world.replica_settings.checkpoint_slot_count
        self.longest_checkpoint_interval = max(self.longest_checkpoint_interval, interval)
        return True

    def note(self, sentence: str) -> None:
        """Add a step to the account of the run."""
        self.steps.append((self.world.now_ns, sentence))

    def _select(self, target: Target) -> NodeId:
        if target.role is Role.SAME:
            return self.last_node
        leaders = {
            number: node.replica.leader
            for number, node in self.world.processes.items()
            if node.replica is not None
        }
        ballots = {number: r.ballot for number, r in leaders.items() if r.ballot is not None}
        leading = sorted((n for n in ballots if leaders[n].leads), key=ballots.__getitem__)
        highest = max(ballots.values(), default=Ballot.ZERO)
        nodes = {
            Role.LEADER: leading[-1:],
            Role.OLD_LEADER: [number for number in leading if ballots[number] < highest],
            Role.CANDIDATE: [number for number in ballots if number not in leading],
            Role.FOLLOWER: [number for number in leaders if number not in ballots],
        }.get(target.role) or self.world.members
        return nodes[target.pick % len(nodes)]
