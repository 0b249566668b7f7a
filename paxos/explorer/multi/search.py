"""The breadth-first search of a Multi-Paxos model.

A state is the numbers of three node states and a set of facts (see ``tables``). A message is never
removed from the set, so it can arrive late, any number of times, or never. A fact never disables a
step and never hides a violation, which allows two reductions:

- A *free* step leaves its node unchanged and only adds facts, so it is taken at once.
- A state is skipped if an earlier one has the same nodes and all of its facts, because that state
  can do everything that the skipped one can. The unused ``budget`` counts as facts here.
"""

import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import reduce
from operator import or_
from typing import Final, NamedTuple

from paxos.explorer.breadth_first import Ended, Progress, Watch
from paxos.explorer.model import ModelError
from paxos.explorer.multi import budget, rules
from paxos.explorer.multi.models import MEMBERS, Model
from paxos.explorer.multi.tables import Move, Step, Tables, bits_of
from paxos.multi_protocol.replica import Replica

_WATCH_STATE_COUNT: Final = 1_000

_Nodes = tuple[int, ...]


class _State(NamedTuple):
    """A state, and the step by which the search first reached it."""

    nodes: _Nodes
    facts: int
    parent: _State | None = None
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
    call_count: int
    reached: tuple[str, ...]
    counterexamples: Mapping[str, Counterexample]

    @property
    def verdicts(self) -> dict[str, str]:
        """The verdict for each property, as in :class:`paxos.explorer.Explored`."""
        holds, never = ("holds", "never") if self.ended is Ended.COMPLETE else ("unknown",) * 2
        always = {
            name: "broken" if name in self.counterexamples else holds for name in rules.ALWAYS
        }
        required = "chosen", *self.model.reaches
        return always | {name: "seen" if name in self.reached else never for name in required}


class Search:
    """One search of a model, with the correct replica or that of a broken variant.

    Attributes:
        seen: for each combination of node states, the largest sets of facts found with it.
    """

    def __init__(self, model: Model, replica_class: type[Replica] = Replica) -> None:
        self.model = model
        self.tables = Tables(model, replica_class)
        self.seen: dict[_Nodes, list[int]] = {}
        self._distinct = 0
        self._generated = 1
        self._reached: set[frozenset[str]] = set()
        self._checked: set[int] = set()
        self._violations: dict[str, _State] = {}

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
        began = time.monotonic()
        depth = 0
        ended = Ended.COMPLETE
        why = ""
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
            ended = Ended.TOO_LARGE
            why = str(error)
        reached = frozenset[str]().union(*self._reached)
        return Explored(
            self.model,
            ended,
            why,
            progress(),
            self.tables.call_count,
            tuple(name for name in rules.SOMETIMES if name in reached),
            {name: self._counterexample(name, state) for name, state in self._violations.items()},
        )

    def start(self) -> tuple[_Nodes, int]:
        """Return the nodes and the facts of the initial state, before any free step."""
        nodes, facts = zip(*map(self.tables.first_state, MEMBERS), strict=True)
        return nodes, reduce(or_, facts, budget.full(self.model))

    def _first_state(self) -> _State:
        nodes, facts = self.start()
        self.seen[nodes] = [self._with_free_facts(nodes, facts)]
        return _State(nodes, self.seen[nodes][0])

    def _expand(
        self, level: list[_State], following: dict[tuple[_Nodes, int], _State]
    ) -> Iterator[None]:
        """Add the next level's states to ``following``. Yield periodically."""
        seen = self.seen
        options_of = self.tables.options
        reached = self._reached
        for count, state in enumerate(level):
            if count % _WATCH_STATE_COUNT == 0:
                yield
            nodes = state.nodes
            before = state.facts
            for index, member in enumerate(MEMBERS):
                options = options_of(member, nodes[index], before)
                reached.update(options.free_reached)
                head, tail = nodes[:index], nodes[index + 1 :]
                for step in options.changes:
                    facts_after_cost = budget.paid(before, step.cost) if step.cost else before
                    if facts_after_cost is None:
                        continue
                    self._generated += 1
                    reached.add(step.reached)
                    after = (*head, step.after, *tail)
                    facts = facts_after_cost | step.added
                    fact_sets = seen.setdefault(after, [])
                    for other in fact_sets:
                        if facts & other == facts:
                            break
                    else:
                        facts = self._with_free_facts(after, facts)
                        for other in [other for other in fact_sets if facts & other == other]:
                            # A state of the current level is still expanded, because it may be
                            # on a shorter way to a violation.
                            fact_sets.remove(other)
                            following.pop((after, other), None)
                        fact_sets.append(facts)
                        following[after, facts] = _State(after, facts, state, step)

    def _with_free_facts(self, nodes: _Nodes, facts: int) -> int:
        options_of = self.tables.options
        before = None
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
        # The search took every free step, so remove the moves that the violation does not need.
        moves = list(self._moves_to(last))
        count = None
        while len(moves) != count:
            count = len(moves)
            for index in reversed(range(count)):
                if name in self._violated(self._facts_after(moves[:index] + moves[index + 1 :])):
                    del moves[index]
        evidence = self._facts_after(moves) & self.tables.observed
        for bit in reversed(list(bits_of(evidence))):
            if name in self._violated(evidence ^ bit):
                evidence ^= bit
        return Counterexample(tuple(moves), tuple(map(str, self.tables.observations(evidence))))

    def _moves_to(self, last: _State) -> Iterator[Move]:
        """Yield the moves that lead to a state, including the free ones."""
        path = [last]
        while path[-1].parent is not None:
            path.append(path[-1].parent)
        facts = self.start()[1]
        for state in reversed(path):
            if state.step is not None:
                yield state.step.move
                facts |= state.step.added
            while state.facts & ~facts:
                for member, number in zip(MEMBERS, state.nodes, strict=True):
                    for step in self.tables.steps(member, number, facts):
                        if step.after == number and not step.cost and step.added & ~facts:
                            yield step.move
                            facts |= step.added

    def _facts_after(self, moves: Sequence[Move]) -> int:
        """Return the facts after these moves, or none if one of the moves is not possible."""
        first_nodes, facts = self.start()
        nodes = dict(zip(MEMBERS, first_nodes, strict=True))
        for move in moves:
            steps = self.tables.steps(move.node, nodes[move.node], facts)
            step = next((option for option in steps if option.move == move), None)
            if step is None or (facts_after_cost := budget.paid(facts, step.cost)) is None:
                return 0
            nodes[move.node] = step.after
            facts = facts_after_cost | step.added
        return facts
