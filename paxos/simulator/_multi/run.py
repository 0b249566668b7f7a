"""The execution of one fuzz plan: its moves, the healing of all faults, and the liveness check."""

from typing import Final

from paxos._multi.effects import Timer
from paxos.events import Line, closing_fields
from paxos.lab.errors import StepFailed
from paxos.lab.run import Player
from paxos.lab.world import MS, SECOND
from paxos.protocol import Ballot, NodeId, majority, node_name
from paxos.scenario import model as do
from paxos.scenario._multi.actions import NewDisk, RestoreDisk
from paxos.simulator._multi import moves
from paxos.simulator._multi.clients import Clients
from paxos.simulator._multi.disk_changes import DiskChanges
from paxos.simulator._multi.moves import MultiPlan, Role, Target
from paxos.simulator._multi.sentences import describe_fault, describe_request, describe_stall
from paxos.simulator._multi.stalls import Stalls
from paxos.simulator._multi.virtual import MultiVirtualWorld
from paxos.simulator._multi.world import MultiWorld
from paxos.simulator.parts import Parts

LIVENESS_S: Final = 60
"""The time limit for every node to answer after all faults are healed.

The cluster then has the same amount of time to become idle.
"""

LIVENESS_EVENT_COUNT: Final = 10_000
"""The event limit after healing, so that a cluster that never becomes idle fails quickly."""

_FINAL_ROUND_COUNT: Final = 4
"""How often a replacement is tried after healing. It may have to wait for that of another node."""


class PlanRun:
    """One plan in its own simulation.

    Attributes:
        steps: one sentence for each command that ran, with its virtual time.
        settled_s: the time from healing until every running node had answered, if all did.
    """

    def __init__(self, plan: MultiPlan, parts: Parts) -> None:
        self.plan = plan
        self.world = MultiWorld(plan.seed, plan.node_count, parts, settings=dict(plan.settings))
        self.stalls = Stalls(self.world)
        self.steps: list[str] = []
        self.settled_s: float | None = None
        self._virtual = MultiVirtualWorld(self.world)
        self._player = Player(self._virtual)
        self._clients = Clients(self.world)
        self._disks = DiskChanges(self._virtual, self._player.stage.faults)
        self._last_node: NodeId = 1
        self._starts = dict.fromkeys(self._virtual.members, (1, 1))
        name = f"fuzz-multi-{parts.name or 'correct'}-seed-{plan.seed}"
        heading = name, f"{parts.name or 'Multi-Paxos'} under the fuzzer's seed {plan.seed}", ""
        self._player.begin(name, heading, self._starts, self._virtual.settings, variant=parts.name)
        self.world.run()

    def perform(self) -> str:
        """Run the plan and heal all faults. Return how liveness is violated, or an empty string."""
        world = self.world
        for move in self.plan.commands:
            until_ns = world.now_ns + move.after_us * 1_000
            while world.advance(until_ns):
                pass
            self._perform(move.action)
        self._heal_all()
        if problem := self._finish_replacements():
            return problem
        self._note("all faults are healed, and every running node gets a request")
        return self._settle()

    def close(self, problem: str) -> list[Line]:
        """End the run, free the simulation, and return the complete event log."""
        world = self.world
        world.tell({"event": "run_finished", "completed": not problem, "reason": problem})
        world.read_disks()
        world.tell(closing_fields(world.lines, self._starts, {}))
        world.close()
        return world.lines

    # --- one move at a time -----------------------------------------------------------

    def _perform(self, action: moves.Action) -> None:
        """Perform a move, unless it is not possible now."""
        match action:
            case moves.Request():
                node = self._last_node = self._select(action.at)
                command = self._clients.send(action, node).command
                self._note(describe_request(command, node_name(node)))
            case moves.EarlyTimeout(at):
                node = self._last_node = self._select(at)
                if self.world.processes[node].fire_timer(Timer.ELECTION):
                    self._note(f"the election timer of {node_name(node)} fires early")
            case moves.Crash(verb, at, restarts):
                node = self._last_node = self._select(at)
                if self._fault(do.Command(verb, (node_name(node),))) and restarts:
                    self._fault(do.Command("start", (node_name(node),)))
            case moves.StartAll():
                for name in self._virtual.members:
                    self._fault(do.Command("start", (name,)))
            case moves.Stall():
                ends = action.source, action.to
                source, to = (None if end is None else self._select(end) for end in ends)
                self.stalls.begin(action, source, to)
                self._note(describe_stall(action, source, to))
            case moves.Deliver(name, pick):
                if self.stalls.deliver(name, pick):
                    self._note(f"end {name}" if pick is None else f"deliver one message of {name}")
            case _ if isinstance(action, moves.DiskMove):
                self._perform_disk_move(action)
            case do.DiskFault(name, "lose" | "corrupt") if self.plan.replaces:
                self._change_disk(name, action)
            case _:
                self._fault(action)

    def _perform_disk_move(self, action: moves.DiskMove) -> None:
        match action:
            case moves.ChangeDisk(verb, at):
                number = self._select(at)
                name = node_name(number)
                if verb == "restore_disk" and self.world.processes[number].disk.aside is None:
                    return
                changes: dict[str, do.Action] = {
                    "new_disk": NewDisk(name),
                    "restore_disk": RestoreDisk(name),
                }
                if self._disks.can_spare(name):
                    self._fault(do.Command("kill", (name,)))
                    self._change_disk(name, changes.get(verb) or do.DiskFault(name, verb))
                    self._fault(do.Command("start", (name,)))
            case moves.BeginReplacement(at, timeout_ms):
                self._replace(node_name(self._select(at)), timeout_ms)
            case moves.AwaitReplacements(limit_ms):
                self._await_replacements(self.world.now_ns + limit_ms * MS)
            case moves.InterruptReplacements():
                if self._disks.interrupt():
                    self._note("interrupt the replacements in progress")
            case moves.ArmFailpoint(at, point, kind):
                name = node_name(self._select(at))
                self._fault(do.Failpoint(name, point, kind=kind, instance="", power=True))

    def _change_disk(self, name: str, change: do.Action) -> None:
        if self._disks.can_spare(name) and self._fault(change):
            self._disks.note_change(name, is_restored=isinstance(change, RestoreDisk))

    def _replace(self, name: str, timeout_ms: int) -> None:
        self.world.tick()
        if self._disks.may_replace(name):
            self._note(f"replace {name}")
            if not self._disks.replace(name, timeout_ms):
                self._note(f"the replacement of {name} is refused: no quorum")

    def _await_replacements(self, until_ns: int) -> None:
        most_count = self.world.line_count + LIVENESS_EVENT_COUNT
        while self._disks.is_replacing and self.world.line_count < most_count:
            if not self._virtual.go_on(until_ns):
                return

    def _fault(self, action: do.Action) -> bool:
        """Inject or undo a fault as a scenario would, and return whether that was possible."""
        stage = self._player.stage
        self.world.tick()
        if not self._virtual.allows(action, stage.faults):
            return False
        self._note(describe_fault(action))
        try:
            stage.carry_out(0, do.Step(action))
        except StepFailed as failed:
            # Only a start can fail here, when the node rejects its disk.
            if not (isinstance(action, do.Command) and action.verb == "start"):
                raise AssertionError(f"{action} was possible, but failed: {failed}") from failed
        return True

    def _note(self, sentence: str) -> None:
        self.steps.append(f"{self.world.now_ns / MS:7.1f} ms  {sentence}")

    def _select(self, target: Target) -> NodeId:
        if target.role is Role.SAME:
            return self._last_node
        leaders = {
            number: node.replica.leader
            for number, node in self.world.processes.items()
            if node.replica is not None
        }
        ballots = {number: one.ballot for number, one in leaders.items() if one.ballot is not None}
        leading = sorted((n for n in ballots if leaders[n].leads), key=ballots.__getitem__)
        highest = max(ballots.values(), default=Ballot.ZERO)
        nodes = {
            Role.LEADER: leading[-1:],
            Role.OLD_LEADER: [number for number in leading if ballots[number] < highest],
            Role.CANDIDATE: [number for number in ballots if number not in leading],
            Role.FOLLOWER: [number for number in leaders if number not in ballots],
        }.get(target.role) or self.world.members
        return nodes[target.pick % len(nodes)]

    # --- healing and the liveness check -----------------------------------------------

    def _heal_all(self) -> None:
        """Heal all faults, and restart nodes that have a pending failpoint or sync failure."""
        self.stalls.end_all()
        self._fault(do.Heal())
        for node in self.world.nodes.values():
            if node.paused:
                self._fault(do.Command("resume", (node.name,)))
        for node in self.world.nodes.values():
            if node.up and (node.armed or node.disk.sync_fails):
                self._fault(do.Command("kill", (node.name,)))
            if node.dying:
                # A failpoint ends this node once its last message arrives or is lost.
                self._fault(do.Exits(node.name))
            if not node.up:
                self._fault(do.Command("start", (node.name,)))

    def _finish_replacements(self) -> str:
        """Replace every disk that may lack a vote. Return what is left undone, if anything."""
        disks = self._disks
        disks.interrupt()
        for _ in range(_FINAL_ROUND_COUNT):
            for name in disks.unsettled:
                self._replace(name, LIVENESS_S * 1_000)
                self._await_replacements(self.world.now_ns + LIVENESS_S * SECOND)
                if disks.interrupt():
                    return f"the replacement of {name} did not finish"
        return f"{', '.join(disks.unsettled)} could not be replaced" if disks.unsettled else ""

    def _settle(self) -> str:
        world = self.world
        up = {number: node.replica for number, node in world.processes.items() if node.replica}
        assert len(up) >= majority(len(world.members)), "a plan destroys only a minority of disks"
        began_ns, most_count = world.now_ns, world.line_count + LIVENESS_EVENT_COUNT
        limit_ms, waiting = LIVENESS_S * 1_000, {}
        for number in up:
            op, value = ("put", f"last-{number}") if number % 2 else ("get", None)
            request = moves.Request(Target(Role.ANY), op, "a", value, timeout_ms=limit_ms)
            waiting[node_name(number)] = self._clients.send(request, number)

        def goes_on(until_ns: int) -> bool:
            return world.line_count < most_count and self._virtual.go_on(until_ns)

        while late := [name for name, one in waiting.items() if one.result is None]:
            if not goes_on(began_ns + LIVENESS_S * SECOND):
                return f"{', '.join(late)} did not answer"
        self.settled_s = (world.now_ns - began_ns) / SECOND
        until_ns = world.now_ns + LIVENESS_S * SECOND
        while goes_on(until_ns):
            pass
        if world.next_ns() is not None:
            return "the cluster did not become idle"
        applied = {node_name(number): replica.learner.applied for number, replica in up.items()}
        if behind := [name for name, slot in applied.items() if slot < max(applied.values())]:
            return f"the cluster is idle, but {', '.join(behind)} did not apply the last slot"
        voters = [number for number, replica in up.items() if replica.learner.votes]
        if self.plan.replaces and (left := [one for one in world.members if one not in voters]):
            return f"{', '.join(map(node_name, left))} did not get a vote back"
        return ""
