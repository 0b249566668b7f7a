"""Random fuzz plans: the proposals and faults for a seed, and their timing.

There are three styles. *Free* injects faults while messages flow normally. *One by one* holds
every message and releases them in random order, which reaches interleavings that random latency
alone would rarely produce. *Rivals* runs several clients at once on a slow network that loses
Accepts and duplicates messages, so that old replies meet new ballots.

Commands are timed by counting events: a command runs once a random number of events have been
logged since the previous command. A command can therefore land in the middle of any message
exchange. A plan can also be saved as a scenario, in which each command waits for the event that
preceded it. The random choices are:

=====================  =========================================================
nodes                  as requested, or 3, 4 or 5
instances              1, sometimes 2
clients                2 to 6, at any node, each with a different value; in most
                       plans, two more after all faults are healed
number scheme          rounds, interleaved or ranges
own ballots            on; off in a third of the plans
phase timeout          50, 150 or 400 ms; for rivals 30, 60 or 120 ms
commands               up to 16 rounds of faults; for one by one up to 90
gap between commands   0 to 40 events; for one by one 0 to 3
processes              kill, power loss, stop, pause, start, resume
failpoints             every point and kind, as a kill or a power loss
links                  partition, isolation, one link, one way; may overlap
messages               hold and release, drop 5 to 60 %, delay up to 200 ms,
                       deliver up to 3 times, reorder
disks                  torn write; failed sync; a corrupt last record or a lost
                       disk, on no more nodes than the cluster tolerates
slow Accepts           in a quarter of the free plans, Accepts take 100 to 300 ms
                       for the whole run
=====================  =========================================================
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Final

from paxos.chance import Chance
from paxos.events.messages import KINDS
from paxos.lab.script import LONGEST_WAIT_S, AtLine, Cue
from paxos.protocol import node_name, tolerated
from paxos.protocol.config import PUBLIC_NAMES
from paxos.scenario import model as do

NODE_COUNTS: Final = (3, 3, 4, 5)
INSTANCES: Final = ("fruit", "drink")
VALUES: Final = ("apple", "pear", "kiwi", "lemon", "mango", "olive")
WEATHER: Final = "weather"
"""The name of the rule that delays Accepts and is never healed."""

ONE_BY_ONE: Final = "one-by-one"
"""The name of the rule that holds all messages in the one-by-one style."""

_STYLES: Final = ("free", "one by one", "rivals")
_MOST_COMMANDS: Final = 16
_LEAST_ONE_BY_ONE: Final = 20
_MOST_ONE_BY_ONE: Final = 90
_MOST_LINES: Final = 40
_HELD_KINDS: Final = ("prepare", "promise", "accept", "accept", "accepted", "learn")
_PHASES: Final = ("prepare", "promise", "accept", "accepted", "nack")
_RECOVERIES: Final = 1 << 62
_TIMEOUTS_MS: Final = (300, 2_000, 20_000)


@dataclass(frozen=True, slots=True)
class PlanEntry:
    """One command of a plan.

    Attributes:
        after: the number of events to wait after the previous command.
        action: the command. It is skipped if it is not possible at that moment.
    """

    after: int
    action: do.Action


@dataclass(frozen=True, slots=True)
class Plan:
    """The commands and settings of one fuzzer run.

    Attributes:
        seed: the seed for all randomness in the simulation.
        instances: the instance names.
        settings: the protocol settings, by name.
        commands: the commands in order. All faults are healed after the last one.
        fresh: whether new clients propose after healing. If not, an instance must decide only if
            a proposer has sent a client's value in an Accept and is still trying.
    """

    seed: int
    node_count: int
    instances: tuple[str, ...]
    settings: tuple[tuple[str, Any], ...]
    commands: tuple[PlanEntry, ...]
    fresh: bool = True

    @property
    def members(self) -> tuple[str, ...]:
        """The names of the nodes."""
        return tuple(node_name(number) for number in range(1, self.node_count + 1))

    def script(self) -> list[Cue[do.Action]]:
        """Return the commands as a script whose waits fit within a scenario's time limit."""
        limit_ms = (LONGEST_WAIT_S - 1) * 1_000
        return [
            Cue(one.action, AtLine(one.after, limit_ms, since_command=True) if one.after else None)
            for one in self.commands
        ]


def make_plan(
    seed: int, node_counts: Sequence[int] = NODE_COUNTS, settings: Mapping[str, Any] | None = None
) -> Plan:
    """Generate the plan for a seed.

    Args:
        seed: determines the plan and, through a separate random stream, the simulation.
        node_counts: the cluster sizes to choose from.
        settings: fixed settings, which the plan does not override.
    """
    # Use a separate random stream (`~seed`), because the simulation draws from `seed`.
    chance = Chance(~seed)
    node_count = chance.among(node_counts)
    instances = INSTANCES[: chance.among((1, 1, 1, 2))]
    style = chance.among(_STYLES)
    fresh = chance.percent(80)
    if style != "free":
        instances = instances[:1]
    if style == "rivals" and chance.percent(50):
        # In a larger cluster, two ballots can each leave a value that the other did not see.
        node_count = max(node_counts)
    own: dict[str, Any] = {
        "number_scheme": chance.among(("rounds", "rounds", "interleaved", "ranges")),
        "own_ballots": chance.percent(80 if fresh else 25),
        "patience_ms": chance.among((30, 60, 120) if style == "rivals" else (50, 150, 400)),
    }
    given = {PUBLIC_NAMES.get(name, name) for name in settings or {}}
    maker = _PlanGenerator(chance, node_count, instances)
    match style:
        case "rivals":
            commands = maker.rivals(alone=not fresh)
        case "one by one":
            commands = maker.one_by_one()
        case _:
            commands = maker.free()
    return Plan(
        seed,
        node_count,
        instances,
        tuple((name, value) for name, value in own.items() if name not in given),
        tuple(commands),
        fresh=fresh,
    )


def with_recoveries(plan: Plan) -> Plan:
    """Insert commands that destroy disks, recover the nodes as non-voting, and propose to them.

    Together with the plan's own disk faults this may leave too few voters. The recovery is then
    skipped.
    """
    # Use a third random stream, so that each seed's basic plan and simulation stay the same.
    chance = Chance(plan.seed ^ _RECOVERIES)
    maker = _PlanGenerator(chance, plan.node_count, plan.instances)
    commands = list(plan.commands)
    for number in range(chance.between(1, max(1, tolerated(plan.node_count)))):
        place = chance.between(1, len(commands))
        commands[place:place] = maker.recovery(f"passed-{number + 1}")
    return replace(plan, commands=tuple(commands))


@dataclass(slots=True)
class _PlanGenerator:
    """A generator of random commands, which tracks the faults that it has planned."""

    chance: Chance
    node_count: int
    instances: tuple[str, ...]
    down: list[str] = field(default_factory=list)
    paused: list[str] = field(default_factory=list)
    rules: list[do.GateRule] = field(default_factory=list)
    cuts: list[str] = field(default_factory=list)
    hurt: list[str] = field(default_factory=list)
    rule_count: int = 0

    def free(self) -> list[PlanEntry]:
        """Generate a plan in which messages flow normally."""
        chance = self.chance
        actions: list[do.Action] = []
        if chance.percent(25):
            actions.append(self._slow_accepts())
        values = list(VALUES)
        clients = chance.between(2, 6)
        actions.append(self._propose(values.pop(0)))
        for _ in range(chance.between(2, _MOST_COMMANDS)):
            if chance.percent(25) and len(values) > len(VALUES) - clients:
                actions.append(self._propose(values.pop(0)))
            actions += self._draw()
        while len(values) > len(VALUES) - clients:
            actions.append(self._propose(values.pop(0)))
        return [PlanEntry(self._lines(), action) for action in actions]

    def rivals(self, *, alone: bool) -> list[PlanEntry]:
        """Generate a plan in which several clients compete on a bad network.

        ``alone`` means that no new clients propose at the end. The plan then has few clients and
        late Nacks, so progress depends on how the proposers handle those Nacks.
        """
        chance = self.chance
        actions: list[do.Action] = []
        most_ms = chance.among((4, 15, 60))
        actions.append(do.GateRule("delay", "slow", delay_ms=1, delay_most_ms=most_ms))
        if alone or chance.percent(80):
            percent = chance.between(70, 95) if alone else chance.between(50, 85)
            actions.append(do.GateRule("drop", "loss", kinds=("accept",), percent=percent))
        if chance.percent(50):
            actions.append(do.GateRule("duplicate", "echo", percent=30, copies=1))
        if alone or chance.percent(40):
            late_ms = chance.between(30, 150)
            late = do.GateRule(
                "delay", "late", kinds=("nack",), delay_ms=late_ms, delay_most_ms=late_ms
            )
            actions.append(late)
        if chance.percent(30):
            kinds = (chance.among(("promise", "accepted", "nack")),)
            actions.append(do.GateRule("drop", "deaf", kinds=kinds, percent=chance.between(20, 60)))
        self.rules += [action for action in actions if isinstance(action, do.GateRule)]
        clients = chance.between(2, 3 if alone else len(VALUES))
        commands = [PlanEntry(0, action) for action in actions]
        commands += [
            PlanEntry(chance.between(0, 4), self._propose(value)) for value in VALUES[:clients]
        ]
        for _ in range(chance.between(0, 8)):
            makers = (self._kill, self._start, self._start, self._failpoint, self._pause)
            action = chance.among((*makers, self._resume, self._heal))()
            group = self._disk_trouble() if chance.percent(10) else [action]
            commands += [
                PlanEntry(chance.between(5, 60), action) for action in group if action is not None
            ]
        # Wait long enough for several ballots from each proposer.
        commands.append(PlanEntry(chance.between(50, 400), do.Heal(("slow",))))
        return commands

    def one_by_one(self) -> list[PlanEntry]:
        """Generate a plan that releases messages one at a time."""
        chance = self.chance
        kinds = (*_PHASES, "learn", "learned", "status") if chance.percent(60) else _PHASES
        values = list(VALUES)
        commands = [PlanEntry(0, do.GateRule("hold", ONE_BY_ONE, kinds=kinds))]
        if chance.percent(30):
            loss = do.GateRule("drop", "loss", kinds=("accept",), percent=chance.between(40, 80))
            commands.insert(0, PlanEntry(0, loss))
        commands += [
            PlanEntry(0, self._propose(values.pop(0))) for _ in range(chance.between(2, 3))
        ]
        for _ in range(chance.between(_LEAST_ONE_BY_ONE, _MOST_ONE_BY_ONE)):
            actions: list[do.Action | None] = [self._release_one()]
            if chance.percent(12):
                makers = (self._kill, self._start, self._start, self._failpoint)
                actions = [chance.among(makers)()]
            elif chance.percent(2):
                actions = [*self._disk_trouble()]
            elif chance.percent(4) and values:
                actions = [self._propose(values.pop(0))]
            elif chance.percent(2):
                actions = [self._rule()]
            commands += [
                PlanEntry(chance.between(0, 3), action) for action in actions if action is not None
            ]
        return commands

    def recovery(self, value: str) -> list[PlanEntry]:
        """Generate commands that destroy a disk, recover its node, and propose to that node."""
        node = self._node()
        actions = (
            do.Command(self.chance.among(("kill", "power_loss")), (node,)),
            do.DiskFault(node, self.chance.among(("corrupt", "lose"))),
            do.DiskFault(node, "recover"),
            do.Command("start", (node,)),
            replace(self._propose(value), at=node),
        )
        return [PlanEntry(self._lines(), action) for action in actions]

    def _release_one(self) -> do.Action:
        chance = self.chance
        return do.Release(
            ONE_BY_ONE,
            first=1,
            kinds=(chance.among(_PHASES),) if chance.percent(50) else (),
            sources=(self._node(),) if chance.percent(40) else (),
            to=(self._node(),) if chance.percent(60) else (),
        )

    def _lines(self) -> int:
        # Prefer short gaps, so that faults often hit a node just after it has received an input.
        return self.chance.between(0, self.chance.among((0, 6, 15, _MOST_LINES)))

    def _draw(self) -> list[do.Action]:
        """Draw one fault or repair, or a group of commands that only matter together."""
        if self.chance.percent(10):
            return self._disk_trouble()
        makers = (
            *([self._kill] * 4),
            *([self._start] * 6),
            *([self._failpoint] * 3),
            *([self._pause] * 2),
            *([self._resume] * 2),
            *([self._cut] * 3),
            *([self._hold] * 3),
            *([self._release] * 3),
            *([self._rule] * 3),
            *([self._heal] * 3),
            self._tear,
        )
        action = self.chance.among(makers)()
        return [] if action is None else [action]

    # --- clients ----------------------------------------------------------------------

    def _propose(self, value: str) -> do.Propose:
        return do.Propose(
            name=value,
            at=self._node(),
            value=value,
            instance=self.chance.among(self.instances),
            background=True,
            timeout_ms=self.chance.among(_TIMEOUTS_MS),
        )

    # --- processes --------------------------------------------------------------------

    def _kill(self) -> do.Action:
        verb = self.chance.among(("kill", "kill", "power_loss", "power_loss", "power_loss", "stop"))
        node = self._node()
        self.down.append(node)
        return do.Command(verb, (node,))

    def _start(self) -> do.Action | None:
        if not self.down:
            return None
        return do.Command("start", (self._taken(self.down),))

    def _pause(self) -> do.Action:
        node = self._node()
        self.paused.append(node)
        return do.Command("pause", (node,))

    def _resume(self) -> do.Action | None:
        if not self.paused:
            return None
        return do.Command("resume", (self._taken(self.paused),))

    def _failpoint(self) -> do.Action:
        node = self._node()
        point = self.chance.among(do.FAILPOINTS)
        kinds = ("prepare", "accept") if point == "between_sends" else ("", "prepare", "accept")
        self.down.append(node)
        return do.Failpoint(
            node=node,
            point=point,
            kind=self.chance.among(kinds),
            instance=self.chance.among(self.instances),
            power=self.chance.percent(50),
        )

    # --- the network ------------------------------------------------------------------

    def _cut(self) -> do.Action:
        members = self._members()
        match self.chance.among(("partition", "isolate", "cut", "one_way")):
            case "partition":
                side = [node for node in members if self.chance.percent(50)]
                other = [node for node in members if node not in side]
                if not side or not other:
                    side, other = members[:1], members[1:]
                cut = do.Cut("partition", "partition", (tuple(side), tuple(other)))
            case "isolate":
                cut = do.Cut.isolation("isolate", self._node(), tuple(members))
            case "cut":
                low, high = self._two()
                cut = do.Cut.link("cut", low, high, tuple(members))
            case _:
                source, to = self._two()
                rule = do.GateRule("cut", self._name("one-way"), (source,), (to,))
                self.rules.append(rule)
                return rule
        self.cuts.append(cut.name)
        return cut

    def _hold(self) -> do.Action:
        rule = do.GateRule(
            "hold",
            self._name("held"),
            sources=self._some(),
            to=self._some(),
            kinds=(self.chance.among(_HELD_KINDS),),
        )
        self.rules.append(rule)
        return rule

    def _release(self) -> do.Action | None:
        holding = [rule for rule in self.rules if rule.action == "hold"]
        if not holding:
            return None
        rule = self.chance.among(holding)
        if self.chance.percent(50):
            return do.Release(rule.name, first=1)
        self.rules.remove(rule)
        return do.Release(rule.name)

    def _rule(self) -> do.Action:
        action = self.chance.among(("drop", "delay", "duplicate", "reorder"))
        kinds = (self.chance.among(KINDS),) if self.chance.percent(50) else ()
        rule = do.GateRule(
            action,
            self._name(action),
            sources=self._some(),
            to=self._some(),
            kinds=kinds,
            percent=0 if action == "delay" else self.chance.between(5, 60),
            delay_ms=1 if action == "delay" else 0,
            delay_most_ms=self.chance.between(2, 200) if action in {"delay", "reorder"} else 0,
            copies=self.chance.between(1, 2) if action == "duplicate" else 0,
        )
        self.rules.append(rule)
        return rule

    def _heal(self) -> do.Action | None:
        names = [rule.name for rule in self.rules] + sorted(set(self.cuts))
        if not names:
            return None
        name = self.chance.among(names)
        self.rules = [rule for rule in self.rules if rule.name != name]
        self.cuts = [cut for cut in self.cuts if cut != name]
        return do.Heal((name,))

    def _slow_accepts(self) -> do.Action:
        least_ms = self.chance.between(100, 300)
        return do.GateRule(
            "delay", WEATHER, kinds=("accept",), delay_ms=least_ms, delay_most_ms=least_ms
        )

    # --- disks ------------------------------------------------------------------------

    def _tear(self) -> do.Action:
        return do.DiskFault(self._node(), "tear")

    def _disk_trouble(self) -> list[do.Action]:
        """Draw a disk fault, the commands that expose it, and a restart."""
        fault = self.chance.among(("tear", "fail_sync", "fail_sync", "corrupt", "lose"))
        node = self._node()
        start = do.Command("start", (node,))
        if fault in {"tear", "fail_sync"}:
            # Only a power loss discards data that never reached the disk.
            return [do.DiskFault(node, fault), do.Command("power_loss", (node,)), start]
        # Damage only a minority of the disks, so that the cluster must still choose a value.
        if node not in self.hurt:
            if len(self.hurt) >= tolerated(self.node_count):
                return []
            self.hurt.append(node)
        return [do.Command("kill", (node,)), do.DiskFault(node, fault), start]

    # --- names ------------------------------------------------------------------------

    def _members(self) -> list[str]:
        return [node_name(number) for number in range(1, self.node_count + 1)]

    def _node(self) -> str:
        return node_name(self.chance.between(1, self.node_count))

    def _two(self) -> tuple[str, str]:
        members = self._members()
        return self._taken(members), self.chance.among(members)

    def _some(self) -> tuple[str, ...]:
        """Draw a random subset of the nodes. An empty tuple matches any node."""
        if self.chance.percent(40):
            return ()
        return tuple(node for node in self._members() if self.chance.percent(50))

    def _taken(self, nodes: list[str]) -> str:
        return nodes.pop(self.chance.between(0, len(nodes) - 1))

    def _name(self, word: str) -> str:
        self.rule_count += 1
        return f"{word}-{self.rule_count}"


Command = PlanEntry  # Kept for compatibility.
