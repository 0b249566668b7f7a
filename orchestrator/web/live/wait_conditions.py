"""The progress of a live run, and the wait steps that reproduce it in an exported scenario.

The scenario waits only for things that are certain to happen again: replies to clients, learned
values, the arrival of client requests, held messages, and the timeouts of a proposer that cannot
reach a majority. Random outcomes, such as a competing ballot or a lost message, may differ in
the next run, so a step that waited for them could fail.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Final

from orchestrator.backends.base import Condition
from paxos.events import Line
from paxos.lab.operations import Operation
from paxos.scenario import Lines
from paxos.scenario import model as do

_SLOW_MS: Final = 5_000.0
_LIMIT_S: Final = 60
"""The timeout for something that was slow, or that must cross a lossy or delayed network."""
_MOST_TRIES: Final = 3
"""The most timeouts to wait for. Three are enough to show that a proposer is stuck."""

Place = tuple[str, str]
"""A node and the name of an instance."""


@dataclass(frozen=True, slots=True)
class Seen:
    """A snapshot of a live run's progress.

    Attributes:
        answered: the latency in ms of each completed client request, by name.
        waiting: the node and instance of each pending client request, by name.
        learned: the nodes that have learned a value, by instance.
        received: the number of client requests received, by node and instance.
        held: the number of messages held, by filter rule.
        tries: the number of phase timeouts, by node and instance.
        cut_off: the nodes that cannot reach a majority, even if no message is lost.
        has_rules: whether any message filter rule was active.
    """

    answered: Mapping[str, float] = field(default_factory=dict)
    waiting: Mapping[str, Place] = field(default_factory=dict)
    learned: Mapping[str, frozenset[str]] = field(default_factory=dict)
    received: Mapping[Place, int] = field(default_factory=dict)
    held: Mapping[str, int] = field(default_factory=dict)
    tries: Mapping[Place, int] = field(default_factory=dict)
    cut_off: frozenset[str] = frozenset()
    has_rules: bool = False


class Sight:
    """An incremental reader of a live run's log, which processes each event once.

    Args:
        _only_proposed: ignore the instances in which no operation proposes. A replay of the run
            makes no progress in those instances, so it must not wait for them.
    """

    def __init__(self, *, _only_proposed: bool = False) -> None:
        self._only_proposed = _only_proposed
        self._line_count = 0
        self._received: Counter[Place] = Counter()
        self._tries: Counter[Place] = Counter()
        self._held: Counter[str] = Counter()
        self._learned: dict[str, frozenset[str]] = {}

    def look(
        self,
        lines: Lines,
        operations: Sequence[Operation],
        cut_off: frozenset[str],
        *,
        has_rules: bool,
    ) -> Seen:
        """Return the current progress. ``lines`` must belong to the same run in every call."""
        names = {number: name for name, number in lines.instances.items()}
        if self._only_proposed:
            proposed = {one.instance for one in operations}
            names = {number: name for number, name in names.items() if number in proposed}
        for place in range(self._line_count, len(lines.all)):
            line = lines.all[place]
            if line.get("instance") in names or line["event"] == "message_held":
                self._take(line, names)
        self._line_count = len(lines.all)
        return Seen(
            answered={one.name: one.latency_ms for one in operations if one.latency_ms is not None},
            waiting={
                one.name: (one.node, names[one.instance])
                for one in operations
                if one.latency_ms is None and one.instance in names
            },
            learned=dict(self._learned),
            received=dict(self._received),
            held=dict(self._held),
            tries=dict(self._tries),
            cut_off=cut_off,
            has_rules=has_rules,
        )

    def _skip(self, lines: Lines) -> None:
        """Ignore the events so far, which belong to an earlier part of the run."""
        self._line_count = len(lines.all)

    def _take(self, line: Line, names: Mapping[int, str]) -> None:
        match line["event"]:
            case "propose_received":
                self._received[line["node"], names[line["instance"]]] += 1
            case "timeout_fired" if line["timer"] == "patience":
                self._tries[line["node"], names[line["instance"]]] += 1
            case "message_held":
                self._held[line["rule"]] += 1
            case "value_learned" | "state_recovered":
                # The same logic as ``paxos.scenario.learners``, for all instances at once.
                name, node = names[line["instance"]], {line["node"]}
                knows = line["event"] == "value_learned" or line.get("learned") is not None
                known = self._learned.get(name, frozenset())
                self._learned[name] = known | node if knows else known - node
            case _:
                pass


def cut_off(
    members: tuple[str, ...], conditions: Mapping[str, Condition], cuts: Sequence[do.Cut]
) -> frozenset[str]:
    """Return the nodes that cannot reach a majority because of crashes, pauses or cuts."""
    up = [node for node in members if conditions.get(node) is Condition.RUNNING]
    severed = {frozenset(pair) for cut in cuts for pair in cut.pairs(members)}
    return frozenset(
        node
        for node in members
        if sum(frozenset((node, other)) not in severed for other in up) <= len(members) // 2
    )


class Waits:
    """Turns progress into wait steps, without waiting for the same thing twice."""

    def __init__(self, members: tuple[str, ...]) -> None:
        self._members = members
        self._had = Seen()
        self._last: Place | None = None
        self._tries_before = 0

    def before(self, steps: Sequence[Mapping[str, Any]], seen: Seen) -> Iterator[dict[str, Any]]:
        """Yield the steps that wait for the progress since the previous command.

        Args:
            steps: the steps of the next command; empty at the end of the run.
        """
        had, self._had = self._had, seen
        yield from self._answers(had, seen)
        yield from self._requests(had, seen)
        yield from self._tries(seen)
        yield from _held(had, seen, steps)
        yield from self._learned(had, seen)

    def commanded(self, steps: Sequence[Mapping[str, Any]], seen: Seen) -> None:
        """Record a proposal, so that the scenario waits for its timeouts before the next step."""
        self._last = None
        for step in steps:
            request = step.get("propose")
            if request is not None:
                place = self._last = request["at"], request["instance"]
                self._tries_before = seen.tries.get(place, 0)

    def _answers(self, had: Seen, seen: Seen) -> Iterator[dict[str, Any]]:
        fresh = {name: ms for name, ms in seen.answered.items() if name not in had.answered}
        if fresh:
            names = list(fresh)
            step: dict[str, Any] = {"await": names if len(names) > 1 else names[0]}
            yield _with_limit(step, is_slow=max(fresh.values()) > _SLOW_MS or seen.has_rules)

    def _requests(self, had: Seen, seen: Seen) -> Iterator[dict[str, Any]]:
        """Wait for pending requests to arrive: killing the node earlier would change the run."""
        for place in dict.fromkeys(seen.waiting.values()):
            count = seen.received.get(place, 0)
            if count > had.received.get(place, 0):
                yield {"wait": {"event": "propose_received", **_at(place), **_counted(count)}}

    def _tries(self, seen: Seen) -> Iterator[dict[str, Any]]:
        place = self._last
        if place is None or place not in seen.waiting.values() or place[0] not in seen.cut_off:
            return
        count = min(seen.tries.get(place, 0) - self._tries_before, _MOST_TRIES)
        if count > 0:
            sight = {"event": "timeout_fired", **_at(place), "timer": "patience"}
            yield _with_limit({"wait": {**sight, **_counted(count)}, "new": True}, is_slow=True)

    def _learned(self, had: Seen, seen: Seen) -> Iterator[dict[str, Any]]:
        for instance, nodes in seen.learned.items():
            if nodes - had.learned.get(instance, frozenset()):
                by = [node for node in self._members if node in nodes]
                step = {"by": "all" if len(by) == len(self._members) else by, "instance": instance}
                yield _with_limit({"learned": step}, is_slow=seen.has_rules)


def _held(had: Seen, seen: Seen, steps: Sequence[Mapping[str, Any]]) -> Iterator[dict[str, Any]]:
    """Yield steps that wait for the first message that each filter rule holds.

    If the next command releases only some messages, wait for all held messages instead.
    """
    if any("first" in step.get("release", {}) for step in steps):
        count = sum(seen.held.values())
        if count:
            yield {"wait": {"event": "message_held", **_counted(count)}}
        return
    for rule in seen.held:
        if rule not in had.held:
            yield {"wait": {"event": "message_held", "rule": rule}}


def _at(place: Place) -> dict[str, str]:
    return {"node": place[0], "instance": place[1]}


def _counted(count: int) -> dict[str, int]:
    return {"count": count} if count > 1 else {}


def _with_limit(step: dict[str, Any], *, is_slow: bool) -> dict[str, Any]:
    return {**step, "limit_s": _LIMIT_S} if is_slow else step
