"""The plain engine, which visits one state at a time and uses only the standard library.

It is the reference for the numpy engine, and it is the engine that runs in the browser. A state
is a tuple: the number of each node's *part* (its local state and sent messages; see ``tables``),
then the ballots, crashes and disk faults used.
"""

import operator
from collections.abc import Collection, Iterator, Sequence

from paxos.explorer.actions import PRICES
from paxos.explorer.breadth_first import Move, Search, Trace
from paxos.explorer.node_table import ALL, Row, rules_of
from paxos.explorer.rules import check_state
from paxos.explorer.summaries import Facts
from paxos.explorer.tables import Tables

State = tuple[int, ...]


class PlainSearch(Search):
    """A breadth-first search over the transition tables.

    Attributes:
        reached: for each state seen, the transition that first reached it.
    """

    def __init__(self, tables: Tables) -> None:
        super().__init__(tables)
        self._paid: dict[tuple[tuple[int, ...], int], tuple[int, ...] | None] = {}
        self._checked: dict[tuple[int, ...], tuple[str, ...]] = {}
        first = (0,) * self.model.nodes + (0, 0, 0)
        self.reached: dict[State, tuple[State, int, Row] | None] = {first: None}
        self._level = [first]
        self._check(first)
        self._note(rules_of(tables.broken_at_start), first)

    @property
    def distinct(self) -> int:
        """Return the number of states seen."""
        return len(self.reached)

    @property
    def frontier(self) -> int:
        """Return the number of states in the last level."""
        return len(self._level)

    def rows(self, state: State) -> Iterator[tuple[int, Row, State]]:
        """Yield each transition of a state: the node's position, the row, and the next state."""
        count = self.model.nodes
        parts = state[:count]
        used = state[count:]
        tables = self.tables.nodes
        offered = [table.outgoing[part] for table, part in zip(tables, parts, strict=True)]
        for position, part in enumerate(parts):
            available = 0
            for bits in offered:
                available |= bits[position]
            table = tables[position]
            if table.known[part] != ALL:
                self.tables.fill(position, part, available)
            earlier_parts = parts[:position]
            later_parts = parts[position + 1 :]
            for row in table.rows[part]:
                if row.need is not None and not available >> row.need & 1:
                    continue
                spent = self._spent(used, row.cost) if row.cost else used
                if spent is not None:
                    yield position, row, (*earlier_parts, row.target, *later_parts, *spent)

    def _spent(self, used: tuple[int, ...], cost: int) -> tuple[int, ...] | None:
        """Return the budget used after paying a cost, or ``None`` if that exceeds a bound."""
        key = used, cost
        if key not in self._paid:
            spent = tuple(map(operator.add, used, PRICES[cost], strict=True))
            is_within_bounds = all(map(operator.le, spent, self.model.allowance, strict=True))
            if is_within_bounds:
                self.use(spent)
            self._paid[key] = spent if is_within_bounds else None
        return self._paid[key]

    def expand(self) -> Iterator[None]:
        """Search one more level, yielding periodically."""
        following: list[State] = []
        for number, state in enumerate(self._level):
            for position, row, after in self.rows(state):
                self.generated += 1
                if row.broken:
                    self._note(rules_of(row.broken), state, self._move(position, row))
                if after not in self.reached:
                    self.reached[after] = state, position, row
                    following.append(after)
                    self._check(after)
            if number % 1000 == 0:
                yield
        self._level = following

    def trace(self, state: State) -> Trace:
        """Return the path by which a state was first reached."""
        moves: list[Move] = []
        step = self.reached[state]
        while step is not None:
            state, position, row = step
            moves.append(self._move(position, row))
            step = self.reached[state]
        return tuple(reversed(moves))

    def _check(self, state: State) -> None:
        facts = tuple(
            table.facts[part]
            for table, part in zip(self.tables.nodes, state[: self.model.nodes], strict=True)
        )
        names = self._checked.get(facts)
        if names is None:
            node_facts = [self.tables.facts.items[number] for number in facts]
            names = self.properties_of(node_facts)
            self._checked[facts] = names
        if names:
            self._note(names, state)

    def properties_of(self, facts: Sequence[Facts]) -> tuple[str, ...]:
        """Return the properties that a state violates or reaches, given its nodes' facts."""
        broken, reached = check_state(facts, self.model.valid_values, quorums=self.model.quorums)
        return broken + reached

    def _note(self, names: Collection[str], state: State, *moves: Move) -> None:
        for name in names:
            if name not in self.traces:
                self.traces[name] = (*self.trace(state), *moves)
