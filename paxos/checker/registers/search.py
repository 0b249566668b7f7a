"""The linearizability check of one key, and the search for a few operations that show a violation.

Every unanswered write can double the work of the search. The rules here remove most of that work,
and none of them changes the result.
"""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from paxos.checker.multi import linearizability
from paxos.checker.multi.linearizability import ILLEGAL, Outcome, linearize
from paxos.checker.registers.history import Operation, Status, Value

MAX_STEP_COUNT: Final = 200_000
"""How many steps the search of one key may take, besides one for each operation."""

_SHRINK_WORK: Final = 500_000
"""The limit on shrinking: the operations of all its searches, plus a tenth of their moves."""

_UNSEEN: Final = object()
"""Stands for every value that no operation returned or expected."""


def check_key(operations: Sequence[Operation], max_step_count: int = MAX_STEP_COUNT) -> Outcome:
    """Check the operations on one key. The outcome is ``UNKNOWN`` if the search reaches its limit."""
    return _search(_Register(operations), max_step_count)


def shrink(operations: Sequence[Operation]) -> list[Operation]:
    """Return a few operations whose answers are a violation, whatever the other answers were.

    This forgets answers. It deletes a write only if a returned write had overwritten it, because
    a correct read of the deleted value would otherwise look like a violation.
    """
    kept = _answered(operations)
    forgotten = {op: replace(op, status=Status.UNKNOWN) for op in operations if op.may_write}
    work = 0

    def is_violation(
        answers: list[Operation], base: Operation | None, max_step_count: int = MAX_STEP_COUNT // 10
    ) -> bool:
        nonlocal work
        answered = set(answers)
        end = max((answer.end or 0 for answer in answers), default=0)
        others = [
            unanswered
            for write, unanswered in forgotten.items()
            if write.start <= end and write not in answered and not (base and write.precedes(base))
        ]
        register = _Register(answers + others)
        outcome = _search(register, max_step_count)
        work += len(operations) + register.step_count // 10
        return outcome is Outcome.VIOLATED

    # Many concurrent writes exhaust every search below, unless they are forgotten all at once.
    seen = {op.seen for op in kept if op.has_seen}
    fewer = [op for op in kept if op.f != "write" or op.value in seen]
    if not is_violation(kept, None) and is_violation(fewer, None):
        kept = fewer
    # Stop at the first answer that is impossible. Otherwise a later, correct one may be blamed.
    count = bisect_left(range(len(kept)), 1, key=lambda count: is_violation(kept[:count], None))
    kept = kept[:count]
    base = None
    # A forgotten write may take effect at any later time, so no earlier write of a value that is
    # read could be forgotten. If values repeat, start from a recent write instead.
    if len({write.value for write in forgotten}) < len(forgotten):
        suffixes = (pair for pair in _suffixes(kept) if is_violation(*pair))
        kept, base = next(suffixes, (kept, None))
    work = 0
    # Reads go first, because a forgotten write makes the search longer while its readers remain.
    for may_write in (False, True):
        size = 2 * len(kept)
        while size > 1:
            candidates = [op for op in reversed(kept) if op.may_write is may_write]
            size = (min(size, 2 * len(candidates)) + 1) // 2
            for start in range(0, len(candidates), size or 1):
                block = set(candidates[start : start + size]) - {base}
                fewer = [op for op in kept if op not in block]
                # A long search is not worth it here: at its limit, the answers are simply kept.
                if is_violation(fewer, base, 200 + 4 * len(operations)):
                    kept = fewer
                if work > _SHRINK_WORK:
                    return kept
    return kept


def _suffixes(answers: list[Operation]) -> Iterator[tuple[list[Operation], Operation]]:
    """Yield ever longer ends of a history, each with the write that hides everything before it."""
    writes = [op for op in answers if op.f == "write"]
    for power in range(len(writes).bit_length()):
        base = writes[-(1 << power)]
        # An operation that overlaps the write may have seen an earlier value.
        yield (
            [x for x in answers if base.precedes(x) or (x.f == "write" and not x.precedes(base))],
            base,
        )


def _answered(operations: Sequence[Operation]) -> list[Operation]:
    """Return the operations whose answers say something about the key, in the answers' order."""
    answered = [x for x in operations if x.has_seen or x.is_mismatch or x.status is Status.OK]
    return sorted(answered, key=lambda op: op.end or 0)


def _search(register: _Register, max_step_count: int) -> Outcome:
    history = [
        linearizability.Operation(
            op,
            (op.start,),
            None if op.end is None or op.status is Status.UNKNOWN else (0, op.end + 1),
            is_read=not op.may_write,
        )
        for op in register.operations
    ]
    return linearize(
        history, register.initial, register.step, len(history) + max_step_count
    ).outcome


@dataclass(frozen=True, slots=True)
class _State:
    """A register during the search.

    Attributes:
        spare_count: how many spare writes have taken effect.
        waiting_count: how many operations must still see this value before it is overwritten.
            It follows from the operations that are placed, so it is not compared.
    """

    value: Hashable
    spare_count: int
    waiting_count: int = field(compare=False)


class _Register:
    """The model of one key, and the operations that matter to the search.

    An unanswered write whose value nobody saw is a *spare*: all that it can explain is a cas that
    did not find its expected value. Spares are interchangeable, so the search uses them in the
    order of their starts, and does not try every subset.
    """

    def __init__(self, operations: Sequence[Operation]) -> None:
        answered = _answered(operations)
        unanswered = [op for op in operations if op.status is Status.UNKNOWN and op.may_write]
        unanswered.sort(key=lambda op: op.start)
        mismatches = [op for op in answered if op.is_mismatch]
        self._mismatched = {mismatch.expected for mismatch in mismatches}
        seen_counts = Counter(op.seen for op in answered if op.has_seen)
        self._relevant = self._mismatched | set(seen_counts)
        needed = self._needed(unanswered)
        spares = [op for op in unanswered if op.f == "write" and op not in needed]
        self._spares = {spare: index for index, spare in enumerate(spares[: len(mismatches)])}
        # The order of the answers is usually close to a linearization, so it is tried first.
        self.operations = answered + [x for x in unanswered if x in needed or x in self._spares]
        written = Counter([None, *(op.value for op in self.operations if op.may_write)])
        # A value that is written only once cannot return, so its readers precede the next write.
        self._reader_counts = {seen: n for seen, n in seen_counts.items() if written[seen] == 1}
        self.initial = _State(None, 0, self._reader_counts.get(None, 0))
        self.step_count = 0

    def _needed(self, unanswered: list[Operation]) -> set[Operation]:
        """Return the unanswered operations, other than spares, that may explain an answer."""
        writers: defaultdict[Value, list[Operation]] = defaultdict(list)
        for write in unanswered:
            writers[write.value].append(write)
        needed = {op for op in unanswered if op.f == "cas" and op.expected in self._mismatched}
        values = list(self._relevant)
        while values:
            for write in writers.pop(values.pop(), ()):
                needed.add(write)
                if write.f == "cas":
                    self._relevant.add(write.expected)
                    values.append(write.expected)
        return needed

    def step(self, state: Hashable, operation: Operation) -> Hashable:
        """Return the state after an operation, or ``ILLEGAL`` if it cannot come next."""
        assert isinstance(state, _State), "the search passes on only the states that it was given"
        self.step_count += 1
        if operation.is_mismatch:
            return ILLEGAL if state.value == operation.expected else state
        if operation.f != "write" and state.value != operation.seen:
            return ILLEGAL
        waiting_count = state.waiting_count - operation.has_seen
        if not operation.may_write:
            return _State(state.value, state.spare_count, waiting_count)
        if waiting_count > 0:
            return ILLEGAL
        if operation in self._spares:
            is_useful = (
                self._spares[operation] == state.spare_count and state.value in self._mismatched
            )
            return _State(_UNSEEN, state.spare_count + 1, 0) if is_useful else ILLEGAL
        value = operation.value if operation.value in self._relevant else _UNSEEN
        return _State(value, state.spare_count, self._reader_counts.get(operation.value, 0))
