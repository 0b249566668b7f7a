"""The search for a linearization: an order of the operations that a sequential object allows.

The order must keep each operation after those that ended before it started (Herlihy and Wing,
1990). The search is Wing and Gong's backtracking, with Lowe's cache of visited configurations.
"Before" is given by vector clocks, because the clocks of different nodes cannot be compared.
"""

import random
from collections.abc import Callable, Hashable, Iterator, Sequence
from dataclasses import dataclass
from enum import Enum, StrEnum
from itertools import zip_longest
from typing import Final


class _Illegal(Enum):
    ILLEGAL = "illegal"


ILLEGAL: Final = _Illegal.ILLEGAL
"""The value that a model returns if an operation's result is impossible in the given state."""

Clock = tuple[int, ...]
"""For each process, how many of its replies are known to have happened. Missing entries are 0."""


@dataclass(frozen=True, slots=True)
class Operation[Call]:
    """One call and its result.

    Attributes:
        call: whatever the model needs to know about it.
        start: the clock at its start.
        end: the process that replied and the reply's number there. ``None`` if the outcome is
            unknown: the operation may then take effect at any time after its start, or never.
        is_read: whether the operation always leaves the state unchanged.
    """

    call: Call
    start: Clock
    end: tuple[int, int] | None
    is_read: bool = False


class Outcome(StrEnum):
    """The result of a search. It is ``UNKNOWN`` if the search reached its limit."""

    LINEARIZABLE = "linearizable"
    VIOLATED = "violated"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class Finding[Call]:
    """The result of a search.

    Attributes:
        order: after a violation, the longest valid prefix of an order that the search found.
        blocked: the answered operations that could come next after that prefix, but whose
            results were impossible there.
    """

    outcome: Outcome
    order: tuple[Operation[Call], ...] = ()
    blocked: tuple[Operation[Call], ...] = ()


def linearize[Call](
    operations: Sequence[Operation[Call]],
    initial: Hashable,
    model: Callable[[Hashable, Call], Hashable],
    max_step_count: int,
) -> Finding[Call]:
    """Search for a linearization.

    Args:
        operations: the history. Operations are tried in this order, which affects only the speed.
        model: returns the state after a call, or :data:`ILLEGAL`.
    """
    remaining = _Remaining(operations)
    # A set of operations is represented by the XOR of their random 128-bit labels.
    rng = random.Random(0)  # noqa: S311 - not a secret
    labels = [rng.getrandbits(128) for _ in operations]

    def moves(state: Hashable) -> Iterator[tuple[int, Hashable]]:
        tried = [(index, model(state, operations[index].call)) for index in remaining.minimal()]
        legal = [move for move in tried if move[1] is not ILLEGAL]
        # A read does not change the state, so placing a legal read now cannot rule out any
        # order of the other operations. No other move needs to be tried.
        reads = [move for move in legal if operations[move[0]].is_read and move[1] == state]
        return iter(reads[:1] or legal)

    order: list[int] = []
    stack = [(0, moves(initial))]
    visited: set[tuple[int, Hashable]] = set()
    best: Finding[Call] = Finding(Outcome.VIOLATED)
    fewest_left = len(operations) + 1
    while remaining.answered_count:
        if len(visited) >= max_step_count:
            return Finding(Outcome.UNKNOWN)
        label, alternatives = stack[-1]
        for index, state in alternatives:
            if (label ^ labels[index], state) not in visited:
                visited.add((label ^ labels[index], state))
                remaining.remove(index)
                order.append(index)
                stack.append((label ^ labels[index], moves(state)))
                break
        else:
            if remaining.answered_count < fewest_left:
                fewest_left = remaining.answered_count
                blocked = [operations[i] for i in remaining.minimal() if operations[i].end]
                best = Finding(best.outcome, tuple(operations[i] for i in order), tuple(blocked))
            if not order:
                return best
            stack.pop()
            remaining.restore(order.pop())
    return Finding(Outcome.LINEARIZABLE)


class _Remaining[Call]:
    """The operations that are not in the order yet. Removals are undone in reverse order."""

    def __init__(self, operations: Sequence[Operation[Call]]) -> None:
        self._starts = [operation.start for operation in operations]
        self._ends = {i: op.end for i, op in enumerate(operations) if op.end is not None}
        self.answered_count = len(self._ends)
        by_process: dict[int, list[int]] = {}
        for index in sorted(self._ends, key=self._ends.__getitem__):
            by_process.setdefault(self._ends[index][0], []).append(index)
        self._by_end = _Lists(list(by_process.values()))
        self._by_start = _Lists(_chains(self._starts))

    def minimal(self) -> list[int]:
        """Return the operations that no remaining operation precedes."""
        first_ends = [self._ends[index] for index in self._by_end.firsts()]
        indices = []
        for first in self._by_start.firsts():
            index = first
            while index >= 0 and not _is_after_any(self._starts[index], first_ends):
                indices.append(index)
                index = self._by_start.after[index]
        return sorted(indices)

    def remove(self, index: int) -> None:
        self._by_start.unlink(index)
        if index in self._ends:
            self._by_end.unlink(index)
            self.answered_count -= 1

    def restore(self, index: int) -> None:
        self._by_start.relink(index)
        if index in self._ends:
            self._by_end.relink(index)
            self.answered_count += 1


def _is_after_any(start: Clock, ends: list[tuple[int, int]]) -> bool:
    return any(process < len(start) and start[process] >= number for process, number in ends)


def _chains(clocks: Sequence[Clock]) -> list[list[int]]:
    """Split indexes into lists in which the clocks never decrease, so a scan can stop early."""
    chains: list[list[int]] = []
    for index in sorted(range(len(clocks)), key=lambda i: sum(clocks[i])):
        for chain in chains:
            if all(a <= b for a, b in zip_longest(clocks[chain[-1]], clocks[index], fillvalue=0)):
                chain.append(index)
                break
        else:
            chains.append([index])
    return chains


class _Lists:
    """Circular doubly linked lists of indexes. Each list's head is a negative number."""

    def __init__(self, lists: list[list[int]]) -> None:
        self._heads = range(-len(lists), 0)
        self.after: dict[int, int] = {}
        for head, items in zip(self._heads, lists, strict=True):
            self.after.update(zip([head, *items], [*items, head], strict=True))
        self._before = {later: earlier for earlier, later in self.after.items()}

    def firsts(self) -> list[int]:
        return [self.after[head] for head in self._heads if self.after[head] >= 0]

    def unlink(self, index: int) -> None:
        self.after[self._before[index]] = self.after[index]
        self._before[self.after[index]] = self._before[index]

    def relink(self, index: int) -> None:
        self.after[self._before[index]] = index
        self._before[self.after[index]] = index
