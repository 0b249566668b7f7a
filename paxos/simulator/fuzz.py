"""The fuzzer: for each seed, run a random plan of proposals and faults, heal, and check.

After the plan's commands, all faults are healed and, in most plans, two more clients propose in
each instance. Every running node must then learn a value in every instance within
:data:`LIVENESS_S` of virtual time, so a run that is safe but never decides also fails.

A protocol that does nothing violates no safety rule. A ``Tally`` therefore also counts the
seeds in which each situation in :data:`SOMETIMES` occurred.

With quorum sizes, progress is required only if enough voters remain for both phases. The numbering
scheme ``ranges`` is safe but not live, so its last clients contact only the owner of the highest
block.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import dropwhile
from typing import Final

from paxos.checker import Verdict, check_lines
from paxos.events import Event
from paxos.protocol import NumberScheme, majority
from paxos.rng import Rng
from paxos.runner.backend import SECOND
from paxos.runner.errors import StepFailed
from paxos.runner.run import Player
from paxos.runner.script import sight_of
from paxos.scenario import Step
from paxos.scenario import model as do
from paxos.simulator.backend import SimulatedBackend
from paxos.simulator.implementation import CORRECT, Implementation
from paxos.simulator.node import EXIT_STATE_REFUSED, Node
from paxos.simulator.plan import NODE_COUNTS, WEATHER, Plan, make_plan, with_recoveries
from paxos.simulator.seed_loop import LIVENESS, Tally, first_failure
from paxos.simulator.world import World

LIVENESS_S: Final = 120
"""The time limit for every node to learn, after all faults are healed.

A node that missed the decision polls its peers at intervals that double up to one minute. The
rest of the limit is for the final proposals.
"""

LIVENESS_LINES: Final = 8_000
"""The event limit after healing, so that endlessly duelling proposers fail quickly."""

_LAST_TIMEOUT_MS: Final = 60_000

SOMETIMES: Final = (
    "a value was chosen",
    "an acceptor refused",
    "two ballots met",
    "a proposer gave way to a reported value",
    "a node started again",
    "a message was lost at a gate",
    "a message passed more than once",
    "a power loss took bytes",
    "a disk was hurt",
    "a start was refused",
)
"""The coverage goals. Each must occur in some seed for the fuzzing to be meaningful."""

_WITHOUT_VOTE: Final = {
    "a node was recovered": "node_started",
    "a recovered node was asked to promise": "prepare_received",
    "a recovered node was asked to accept": "accept_received",
    "a recovered node learned": "value_learned",
    "a recovered node passed a wish on": "wish_passed",
    "a recovered node answered a client": "propose_answered",
}
SOMETIMES_RECOVERED: Final = (*SOMETIMES, *_WITHOUT_VOTE)
"""The coverage goals when nodes are also recovered as non-voting."""


@dataclass(frozen=True, slots=True)
class Outcome:
    """The result of running one plan.

    Attributes:
        rule: the first violated rule, :data:`LIVENESS`, or ``None``.
        seen: the goals in :data:`SOMETIMES` that the run reached.
        steps: the commands that ran. Before each is a step that waits for the preceding event.
        settled_s: the time to decide after healing. ``None`` if the run never decided or too
            few nodes were left to do so.
    """

    plan: Plan
    rule: str | None
    verdict: Verdict
    seen: frozenset[str]
    events: list[Event]
    steps: tuple[Step, ...]
    settled_s: float | None

    @property
    def counts(self) -> Counter[str]:
        """The goals in :attr:`seen`, each counted once."""
        return Counter(self.seen)


def run_seed(
    seed: int,
    implementation: Implementation = CORRECT,
    node_counts: Sequence[int] = NODE_COUNTS,
    *,
    recovers: bool = False,
) -> Outcome:
    """Run and check one seed's plan. With ``recovers``, some nodes become non-voting."""
    plan = make_plan(seed, node_counts, implementation.settings)
    return run_plan(with_recoveries(plan) if recovers else plan, implementation)


def find(
    seeds: Iterable[int],
    implementation: Implementation = CORRECT,
    node_counts: Sequence[int] = NODE_COUNTS,
    tally: Tally | None = None,
    *,
    recovers: bool = False,
) -> Outcome | None:
    """Return the outcome of the first failing seed, if any. See :func:`run_seed`."""
    run = partial(
        run_seed, implementation=implementation, node_counts=node_counts, recovers=recovers
    )
    return first_failure(seeds, run, tally)


def run_plan(plan: Plan, implementation: Implementation = CORRECT) -> Outcome:
    """Run a plan, heal all faults, and check the log."""
    run = _Run(plan, implementation)
    try:
        settled_s = run.perform()
    except AssertionError as error:
        error.add_note(f"seed {plan.seed}, {plan.node_count} nodes, variant {implementation.name}")
        raise
    world = run.world
    world.read_disks()
    verdict = check_lines(world.lines, trusted=True)
    rule: str | None = None
    if verdict.violations:
        rule = verdict.violations[0].rule
    elif settled_s is None and run.must_decide:
        rule = LIVENESS
    seen = _goals_reached(world, verdict)
    world.close()
    return Outcome(plan, rule, verdict, seen, world.lines, tuple(run.steps), settled_s)


class _Run:
    """The execution of one plan in its own simulation."""

    def __init__(self, plan: Plan, implementation: Implementation) -> None:
        self.plan = plan
        self.world = World(
            plan.seed,
            plan.node_count,
            implementation.core_settings(),
            roles=implementation.roles,
            storage_ops=implementation.storage_ops,
            variant=implementation.name,
        )
        self.world.run()
        self.steps: list[Step] = []
        self.must_decide = False
        instances = {name: number for number, name in enumerate(plan.instances, start=1)}
        self._uses_ranges = dict(plan.settings).get("number_scheme") == NumberScheme.RANGES
        self._simulated_backend = SimulatedBackend(self.world, instances)
        self._player = Player(self._simulated_backend)
        self._executor = self._player.executor
        self._simulated_backend.begin(plan.settings)

    def perform(self) -> float | None:
        """Run the plan, heal, and return the seconds that it then took to decide."""
        self._player.run_when_due(
            self.plan.script(),
            lambda _, action: self._try_command(action),
            on_due=lambda _: self._note_wait(),
        )
        self._heal_all()
        return self._settle()

    # --- one command at a time --------------------------------------------------------

    def _try_command(self, action: do.Action) -> bool:
        """Perform a command if it is possible now, and return whether it was."""
        self.world.tick()
        if not self._simulated_backend.allows(action, self._executor.faults):
            # Record the wait even for a skipped command, so that a replay keeps the same timing.
            self._note_wait()
            return False
        step = Step(action)
        try:
            self._executor.run_action(0, step)
        except StepFailed as failed:
            if not (isinstance(action, do.Command) and action.verb == "start"):
                raise AssertionError(f"a step passed its checks but failed: {failed}") from failed
            # Only a start can fail here, when the node rejects its disk.
            step = Step(do.Refuses(action.nodes[0]))
        self.steps.append(step)
        return True

    def _note_wait(self) -> None:
        """Record a step that waits for the latest node event."""
        events = reversed(self.world.lines)
        event = next(event for event in events if event["node"] != "orchestrator")
        self.steps.append(sight_of(event))

    # --- healing and the liveness check -----------------------------------------------

    def _heal_all(self) -> None:
        """Heal all faults, and restart nodes that have a pending failpoint or sync failure."""
        for name in self._executor.faults.in_force:
            if name != WEATHER:
                self._try_command(do.Heal((name,)))
        for node in self.world.nodes.values():
            if node.paused:
                self._try_command(do.Command("resume", (node.name,)))
        for node in self.world.nodes.values():
            if node.dying:
                # A failpoint ends this node once its last message arrives or is lost.
                self._try_command(do.Exits(node.name))
            if node.up and (node.armed or node.disk.sync_fails):
                self._try_command(do.Command("kill", (node.name,)))
                if node.dying:
                    # Its failpoint fired just before the kill, so the kill was skipped.
                    self._try_command(do.Exits(node.name))
            if not node.up:
                self._try_command(do.Command("start", (node.name,)))

    def _settle(self) -> float | None:
        """Send the final proposals, and return the time until every node has learned."""
        world = self.world
        up = [node for node in world.nodes.values() if node.up]
        voters = [node for node in up if node.votes]
        # A new ballot needs a quorum in each phase.
        if len(voters) < max(world.roles.quorums or [majority(self.plan.node_count)]):
            return None
        names = self._to_be_decided(voters)
        if not names:
            return 0.0
        self.must_decide = True
        proposers = self._final_proposers(up) if self.plan.fresh else []
        # A recovered node has no promise on disk to remind it of an instance. If the messages
        # sent to it at start-up were lost, it learns the value only when a client asks.
        proposers += [node for node in up if not node.votes and node not in proposers]
        for name in names:
            for number, node in enumerate(proposers, start=1):
                value = f"last-{name}-{number}"
                self._try_command(do.Propose(value, node.name, value, name, True, _LAST_TIMEOUT_MS))
        began_ns = world.now_ns
        numbers = tuple(self._simulated_backend.instances[name] for name in names)
        max_event_count = world.line_count + LIVENESS_LINES
        settled_s: float | None = None
        while world.advance(began_ns + LIVENESS_S * SECOND) and world.line_count < max_event_count:
            if all(_has_learned(node, numbers) for node in up):
                settled_s = (world.now_ns - began_ns) / SECOND
                break
        # If the run never decided, the saved scenario waits only as long as this run did.
        limit_s = LIVENESS_S if settled_s is not None else (world.now_ns - began_ns) // SECOND + 1
        members = tuple(node.name for node in up)
        self.steps += [Step(do.Learned(members, name), limit_s=limit_s) for name in names]
        return settled_s

    def _to_be_decided(self, voters: Sequence[Node]) -> tuple[str, ...]:
        """Return the instances in which a value must now be learned."""
        highest = self.world.nodes[self.plan.node_count]
        if self._uses_ranges and not (self.plan.fresh and highest in voters):
            # Under `ranges`, only the node with the highest range is sure to make progress.
            return ()
        if self.plan.fresh:
            return self.plan.instances
        return tuple(
            name
            for name, number in self._simulated_backend.instances.items()
            if any(_must_keep_proposing(node, number) for node in voters)
        )

    def _final_proposers(self, up: Sequence[Node]) -> list[Node]:
        """Return the nodes for the final proposals: any two, or the highest under ``ranges``."""
        if self._uses_ranges:
            return [self.world.nodes[self.plan.node_count]]
        rng = Rng(~self.plan.seed)
        first = rng.among(up)
        return [first, rng.among([node for node in up if node is not first])]


def _must_keep_proposing(node: Node, instance: int) -> bool:
    """Return whether a node has sent a client's value in an Accept and must keep trying."""
    state = node.states.get(instance)
    return state is not None and any(request.sent for request in state.instance.proposer.pending)


def _has_learned(node: Node, instances: Iterable[int]) -> bool:
    states = node.states
    return all(number in states and states[number].learned for number in instances)


def _events_without_vote(world: World) -> Iterator[str]:
    for node in world.nodes.values():
        if not node.votes:
            node_events = (event for event in world.lines if event["node"] == node.name)
            yield from (
                event["event"] for event in dropwhile(lambda e: "votes" not in e, node_events)
            )


def _goals_reached(world: World, verdict: Verdict) -> frozenset[str]:
    """Return the coverage goals that a run reached."""
    events = {event["event"] for event in world.lines}
    exits = {event["exit_code"] for event in world.lines if event["event"] == "node_exited"}
    facts = {
        "a message was lost at a gate": "message_dropped" in events,
        "a message passed more than once": "message_duplicated" in events,
        "a power loss took bytes": any(n.disk.lost_byte_count for n in world.nodes.values()),
        "a disk was hurt": any(
            event["event"] == "fault_applied" and event["fault"] == "disk_fault"
            for event in world.lines
        ),
        "a start was refused": EXIT_STATE_REFUSED in exits,
    }
    without_vote = set(_events_without_vote(world))
    facts |= {fact: event_type in without_vote for fact, event_type in _WITHOUT_VOTE.items()}
    return frozenset(
        fact for fact in SOMETIMES_RECOVERED if facts.get(fact) or verdict.coverage.get(fact)
    )
