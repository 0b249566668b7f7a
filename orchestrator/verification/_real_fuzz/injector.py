"""Applies planned faults with the scenario player's code, which confirms and logs each fault."""

from collections.abc import Callable
from typing import Final

from orchestrator.results._latency import FaultSpan
from orchestrator.verification._real_fuzz.plan import CRASHES, Fault, Step
from paxos._multi.messages import KINDS as MULTI_KINDS
from paxos.lab.faults import Faults
from paxos.lab.world import World
from paxos.scenario.model import Cut, GateRule

# The message kinds that a drop, delay, duplicate or reorder fault affects. Probes are left out,
# because they must get through to confirm a cut that is made or healed during such a fault.
_MESSAGES: Final = ("prepare", "promise", "accept", "accepted", "nack", "learn", "learned")
_PERCENT: Final = 30
_DELAY_MOST_MS: Final = 500
"""Longer than the default phase timeout, so that some replies arrive during the next ballot."""
_EXIT_LIMIT_S: Final = 1.0


class Injector:
    """The faults of one run.

    Args:
        clock: returns the seconds since the start of the run.

    Attributes:
        spans: the faults that have been healed, with their actual times.
    """

    def __init__(self, world: World, clock: Callable[[], float]) -> None:
        self.spans: list[FaultSpan] = []
        self._world = world
        self._clock = clock
        self._messages = _MESSAGES if world._kv is None else tuple(MULTI_KINDS.values())
        self._faults = Faults(world)
        self._active: dict[Fault, float] = {}

    @property
    def count(self) -> int:
        """The number of faults injected so far."""
        return len(self.spans) + len(self._active)

    def perform(self, step: Step) -> None:
        """Inject or heal a fault, and return once that is confirmed."""
        if step.heals:
            self._heal(step.fault)
            self._record(step.fault)
        else:
            start_s = self._clock()
            self._inject(step.fault)
            self._active[step.fault] = start_s

    def crashed(self) -> list[str]:
        """Log the nodes that have exited without an injected fault, and describe each."""
        found = []
        for node in self._world.members:
            if node in self._faults.down or self._world.condition(node) != "down":
                continue
            if exit_ := self._faults.notice(node, _EXIT_LIMIT_S):
                text = f"{node} exited by itself with code {exit_.code}"
                found.append(": ".join(filter(None, (text, self._world.complaint(node)))))
        return found

    def heal_all(self) -> None:
        """Heal every fault, even one that was only partly applied, and restart every node."""
        try:
            self._faults.undo_all()
            if self._faults.down:
                self._faults.start(self._faults.down)
        finally:
            for fault in list(self._active):
                self._record(fault)

    def _record(self, fault: Fault) -> None:
        start_s = self._active.pop(fault)
        self.spans.append(FaultSpan(fault.kind, fault.nodes, start_s, self._clock()))

    def _inject(self, fault: Fault) -> None:
        faults, name, nodes = self._faults, _name(fault), fault.nodes
        others = tuple(node for node in self._world.members if node not in nodes)
        match fault.kind:
            case "kill" | "long_absence":
                faults.kill(nodes)
            case "power_loss" | "cluster_power_loss":
                faults.power_loss(nodes)
            case "pause":
                faults.pause(nodes)
            case "isolate" | "partition":
                faults.cut(Cut(fault.kind, name, (nodes, others)))
            case "cut_one_way":
                faults.rule(GateRule("cut", name, nodes, others))
            case _:
                faults.rule(_message_rule(fault, self._messages))

    def _heal(self, fault: Fault) -> None:
        if fault.kind in CRASHES:
            self._faults.start(fault.nodes)
        elif fault.kind == "pause":
            self._faults.resume(fault.nodes)
        else:
            self._faults.heal([_name(fault)])


def _name(fault: Fault) -> str:
    return f"fault-{fault.number}"


def _message_rule(fault: Fault, kinds: tuple[str, ...]) -> GateRule:
    return GateRule(
        fault.kind,
        _name(fault),
        sources=fault.nodes,
        kinds=kinds,
        percent=0 if fault.kind == "delay" else _PERCENT,
        delay_most_ms=_DELAY_MOST_MS if fault.kind in {"delay", "reorder"} else 0,
        copies=1 if fault.kind == "duplicate" else 0,
    )
