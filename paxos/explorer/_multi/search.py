"""The breadth-first search of a Multi-Paxos model.

A state is the numbers of three node states and a set of facts (see ``tables``). A message is never
removed from the set, so it can arrive late, any number of times, or never. A fact never disables a
step and never hides a violation, which allows two reductions:

- A *free* step leaves its node unchanged and only adds facts, so it is taken at once.
- A state is skipped if an earlier one has the same nodes and all of its facts, because that state
  can do everything that the skipped one can. Unused ballots and crashes count as facts here.
"""

import time
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Final, NamedTuple

from paxos._multi.replica import Replica
from paxos.explorer._multi import rules
from paxos.explorer._multi.models import MAX_BALLOT_COUNT, MAX_CRASH_COUNT, MEMBERS, Model
from paxos.explorer._multi.tables import Move, Step, Tables, bits_of
from paxos.explorer.model import ModelError
from paxos.explorer.result import Ended, Progress, Watch

_BALLOT_BITS: Final = (1 << MAX_BALLOT_COUNT) - 1
_CRASH_BITS: Final = ((1 << MAX_CRASH_COUNT) - 1) << MAX_BALLOT_COUNT
_WATCH_STATE_COUNT: Final = 1_000

_Nodes = tuple[int, ...]


class _State(NamedTuple):
    """A state, and the step by which the search first reached it."""

    nodes: _Nodes
    facts: int
    parent: "_State | None" = None
    step: Step | None = None


class Counterexample(NamedTuple):
    """A shortest run that violates a property, and the observations that prove the violation.

    The length of a run is its number of steps that are not free. ``moves`` also has the free steps
    that the run needs.
    """

    moves: tuple[Move, ...]
    evidence: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Explored:
    """The result of a search.

    Attributes:
        why: details of why the search ended, if there are any.
        reached: the reachability properties that some step showed.
        counterexamples: one for each violated property, in the order in which they were found.
    """

    model: Model
    ended: Ended
    why: str
    progress: Progress
    node_state_count: int
    call_count: int
    reached: tuple[str, ...]
    counterexamples: Mapping[str, Counterexample]

    @property
    def verdicts(self) -> dict[str, str]:
        """The verdict for each property, as in :class:`paxos.explorer.Explored`."""
        holds, never = ("holds", "never") if self.ended is Ended.COMPLETE else ("unknown",) * 2
        found = {name: "broken" if name in self.counterexamples else holds for name in rules.ALWAYS}
        required = "chosen", *self.model.reaches
        return found | {name: "seen" if name in self.reached else never for name in required}


def full_budget(model: Model) -> int:
    """Return one bit for each ballot and each crash that a model allows."""
    return (1 << model.ballots) - 1 | ((1 << model.crashes) - 1) << MAX_BALLOT_COUNT


def paid(facts: int, step: Step) -> int | None:
    """Remove the ballots and crashes that a step uses. Return ``None`` if too few are left."""
    for field in (_BALLOT_BITS,) * step.ballot_count + (_CRASH_BITS,) * step.crash_count:
        if not (left := facts & field):
            return None
        facts ^= left & -left
    return facts


class Search:
    """One search of a model, with the correct replica or that of a broken variant.

    Attributes:
        seen: for each combination of node states, the largest sets of facts found with it.
    """

    def __init__(self, model: Model, replica_class: type[Replica] = Replica) -> None:
        self.model, self.tables = model, Tables(model, replica_class)
        self.seen: dict[_Nodes, list[int]] = {}
        self._distinct, self._generated = 0, 1
        self._reached: set[frozenset[str]] = set()
        self._checked: set[int] = set()
        self._violations: dict[str, _State] = {}
        self._first_facts = full_budget(model)

    def run(
        self,
        until: Collection[str] = tuple(rules.ALWAYS),
        limit: int | None = None,
        watch: Watch | None = None,
    ) -> Explored:
        """Visit every state.

        Args:
            until: stop at the first level at which one of these properties is violated.
            limit: stop once more than this many states were visited.
            watch: called periodically; the search stops when it returns false.
        """
        began, depth, ended, why = time.monotonic(), 0, Ended.COMPLETE, ""
        level: list[_State] = []

        def progress() -> Progress:
            seconds = time.monotonic() - began
            return Progress(self._distinct, self._generated, depth, len(level), seconds)

        try:
            level = [self._first_state()]
            while level:
                depth += 1
                self._distinct += len(level)
                self._check(level)
                if any(name in self._violations for name in until):
                    ended = Ended.FOUND
                    break
                if limit is not None and self._distinct > limit:
                    ended = Ended.LIMIT
                    break
                following: dict[tuple[_Nodes, int], _State] = {}
                if not all(not watch or watch(progress()) for _ in self._expand(level, following)):
                    ended = Ended.STOPPED
                    break
                level = list(following.values())
        except ModelError as error:
            ended, why = Ended.TOO_LARGE, str(error)
        reached = frozenset[str]().union(*self._reached)
        return Explored(
            self.model,
            ended,
            why,
            progress(),
            len(self.tables.nodes),
            self.tables.call_count,
            tuple(name for name in rules.SOMETIMES if name in reached),
            {name: self._counterexample(name, state) for name, state in self._violations.items()},
        )

    def _first_state(self) -> _State:
        firsts = [self.tables.first_state(member) for member in MEMBERS]
        nodes = tuple(number for number, _ in firsts)
        for _, facts in firsts:
            self._first_facts |= facts
        self.seen[nodes] = [self._with_free_facts(nodes, self._first_facts)]
        return _State(nodes, self.seen[nodes][0])

    def _expand(
        self, level: list[_State], following: dict[tuple[_Nodes, int], _State]
    ) -> Iterator[None]:
        """Add the next level's states to ``following``. Yield periodically."""
        seen, options_of, reached = self.seen, self.tables.options, self._reached
        for count, state in enumerate(level):
            if count % _WATCH_STATE_COUNT == 0:
                yield
            nodes, before = state.nodes, state.facts
            for index, member in enumerate(MEMBERS):
                options = options_of(member, nodes[index], before)
                reached.update(options.free_reached)
                head, tail = nodes[:index], nodes[index + 1 :]
                for step in options.changes:
                    left = paid(before, step) if step.ballot_count or step.crash_count else before
                    if left is None:
                        continue
                    self._generated += 1
                    reached.add(step.reached)
                    after, facts = (*head, step.after, *tail), left | step.added
                    known = seen.setdefault(after, [])
                    for other in known:
                        if facts & other == facts:
                            break
                    else:
                        facts = self._with_free_facts(after, facts)
                        for other in [other for other in known if facts & other == other]:
                            # A state of the current level is still expanded, because it may be
                            # on a shorter way to a violation.
                            known.remove(other)
                            following.pop((after, other), None)
                        known.append(facts)
                        following[after, facts] = _State(after, facts, state, step)

    def _with_free_facts(self, nodes: _Nodes, facts: int) -> int:
        options_of, before = self.tables.options, None
        while facts != before:
            before = facts
            for member, number in zip(MEMBERS, nodes, strict=True):
                facts |= options_of(member, number, facts).free_facts
        return facts

    def _check(self, level: list[_State]) -> None:
        observed = self.tables.observed
        for state in level:
            if (facts := state.facts & observed) not in self._checked:
                self._checked.add(facts)
                for name in self._violated(facts):
                    self._violations.setdefault(name, state)

    def _violated(self, facts: int) -> Iterator[str]:
        return rules.violated(self.tables.observations(facts), self.model)

    # --- counterexamples --------------------------------------------------------------

    def _counterexample(self, name: str, last: _State) -> Counterexample:
        evidence = last.facts & self.tables.observed
        for bit in reversed(list(bits_of(evidence))):
            if name in self._violated(evidence ^ bit):
                evidence ^= bit
        moves, needed = [], evidence
        for step, new_facts, is_free in reversed(list(self._steps_to(last))):
            if not is_free or new_facts & needed:
                moves.append(step.move)
                needed |= step.needs
        texts = tuple(map(str, self.tables.observations(evidence)))
        return Counterexample(tuple(reversed(moves)), texts)

    def _steps_to(self, last: _State) -> Iterator[tuple[Step, int, bool]]:
        """Yield each step to a state, with the facts that are new and whether the step is free."""
        path = [last]
        while path[-1].parent is not None:
            path.append(path[-1].parent)
        facts = self._first_facts
        for state in reversed(path):
            if state.step is not None:
                yield state.step, state.step.added & ~facts, False
                facts |= state.step.added
            while state.facts & ~facts:
                for member, number in zip(MEMBERS, state.nodes, strict=True):
                    for step in self.tables.options(member, number, facts).free:
                        yield step, step.added & ~facts, True
                        facts |= step.added
