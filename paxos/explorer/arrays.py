"""The numpy engine, which expands a level by gathering, adding, sorting and comparing arrays.

A state is one 64-bit word: the number of each node's *part* (its local state and sent messages;
see ``tables``), then the ballots, crashes and disk faults used. Nothing is hashed, so two different
states never get the same word, and words can be sorted. A transition (a table row) is a number to
add to the word, so numpy can apply transitions to many states at once. A level of the breadth-first
search therefore costs a few array passes, however many states it has, and the protocol core is no
longer called once the tables are full.

Each level is kept sorted, at 8 bytes a state, so traces need no parent pointers
(:meth:`ArraySearch.trace` searches backwards). To detect new states, all states seen are also
kept in a few sorted runs, which are merged as they grow.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, Final

import numpy as np

from paxos.explorer.actions import PRICES
from paxos.explorer.breadth_first import Move, Search, Trace
from paxos.explorer.model import ModelError
from paxos.explorer.node_table import ALL, RULES, rules_of
from paxos.explorer.rules import check_state
from paxos.explorer.tables import Tables

_U64: Final = np.uint64
_ONE: Final = _U64(1)
# An *availability mask* says which transitions a node can take in a state. Its low bits describe
# the remaining budget: bit c is set if cost c is affordable. Each higher bit stands for a message.
_RESERVED: Final = 8
_CHUNK: Final = 1 << 16
_EVERY_BIT: Final = _U64(0xFFFF_FFFF_FFFF_FFFF)
Words = np.ndarray[Any, np.dtype[np.uint64]]
Numbers = np.ndarray[Any, np.dtype[np.int64]]


@dataclass(frozen=True, slots=True)
class Layout:
    """The layout of a state in a word, from the high bits down.

    Attributes:
        widths: the number of bits for each node's part.
        counters: the number of bits for ballots, crashes and disk faults.
    """

    widths: tuple[int, ...]
    counters: tuple[int, int, int]

    @property
    def shifts(self) -> tuple[int, ...]:
        """Return the position of each node's lowest bit."""
        below = (self.widths[position + 1 :] for position in range(len(self.widths)))
        return tuple(sum(widths + self.counters) for widths in below)

    @property
    def counter_shifts(self) -> tuple[int, int, int]:
        """Return the position of each counter's lowest bit."""
        _, crashes, faults = self.counters
        return crashes + faults, faults, 0

    def pack(self, parts: Sequence[int], used: Sequence[int]) -> int:
        """Encode a state as a word."""
        places = zip((*parts, *used), self.shifts + self.counter_shifts, strict=True)
        return sum(number << shift for number, shift in places)

    def unpack(self, word: int) -> tuple[tuple[int, ...], tuple[int, int, int]]:
        """Decode a word into the nodes' parts and the budget used."""
        places = zip(self.shifts + self.counter_shifts, self.widths + self.counters, strict=True)
        *parts, ballots, crashes, faults = (
            word >> shift & (1 << width) - 1 for shift, width in places
        )
        return tuple(parts), (ballots, crashes, faults)


class _NodeArrays:
    """The rows of one node's parts, as arrays with room to grow."""

    def __init__(self, node_count: int) -> None:
        self.part_count = 0
        self.count = np.zeros(64, np.int64)
        self.fresh = np.ones(64, np.bool_)
        self.facts = np.zeros(64, np.int64)
        self.known = np.zeros((64, 1), _U64)
        self.outgoing = [np.zeros((64, 1), _U64) for _ in range(node_count)]
        self.need = np.zeros((64, 4), np.int16)
        self.delta = np.zeros((64, 4), _U64)
        self.broken = np.zeros((64, 4), np.uint8)
        self.target = np.zeros((64, 4), np.int64)
        self.cost = np.zeros((64, 4), np.uint8)

    def reserve(self, parts: int, rows: int) -> None:
        """Grow the arrays to hold ``parts`` parts with ``rows`` rows each."""
        capacity, columns = self.need.shape
        parts_cap = capacity
        while parts_cap < parts:
            parts_cap *= 2
        columns_cap = columns
        while columns_cap < rows:
            columns_cap += 4
        if (parts_cap, columns_cap) == (capacity, columns):
            return
        grow = ((0, parts_cap - capacity), (0, columns_cap - columns))
        for name in ("need", "delta", "broken", "target", "cost"):
            setattr(self, name, np.pad(getattr(self, name), grow))
        if parts_cap > capacity:
            self.count = np.pad(self.count, (0, parts_cap - capacity))
            self.facts = np.pad(self.facts, (0, parts_cap - capacity))
            self.fresh = np.pad(self.fresh, (0, parts_cap - capacity), constant_values=True)
            self.known = np.pad(self.known, ((0, parts_cap - capacity), (0, 0)))
            self.outgoing = [np.pad(o, ((0, parts_cap - capacity), (0, 0))) for o in self.outgoing]


def _unpacked(words: Words, shifts: Sequence[int], widths: Sequence[int]) -> Iterator[Words]:
    """Yield the values of each bit field of the words."""
    for shift, width in zip(shifts, widths, strict=True):
        yield words >> _U64(shift) & _U64((1 << width) - 1)


def _is_absent(
    run: Words | Numbers, sought: Words | Numbers
) -> np.ndarray[Any, np.dtype[np.bool_]]:
    """Return a mask of the ``sought`` items that are not in the sorted ``run``."""
    if not len(run):
        return np.ones(len(sought), np.bool_)
    nearest = run.take(np.searchsorted(run, sought), mode="clip")
    absent: np.ndarray[Any, np.dtype[np.bool_]] = np.not_equal(nearest, sought)
    return absent


def _split(bit_sets: Iterable[int], words: int) -> Words:
    """Return an array with a row of words for each bit set, the lowest word first."""
    packed = b"".join([bits.to_bytes(8 * words, "little") for bits in bit_sets])
    return np.frombuffer(packed, "<u8").reshape(-1, words)


class ArrayTables:
    """The transition tables as arrays, and the computation of successor states."""

    def __init__(self, tables: Tables) -> None:
        self.tables = tables
        model = tables.model
        self.model = model
        self.members = model.members
        self.bounds = model.allowance
        ballots, crashes, faults = (bound.bit_length() for bound in self.bounds)
        self.counters = ballots, crashes, faults
        self.nodes = [_NodeArrays(model.nodes) for _ in self.members]
        self.words = [1] * model.nodes
        self.any_broken = False
        self.any_priced = False
        width = (64 - sum(self.counters)) // model.nodes
        self.layout = Layout(tuple(width for _ in self.members), self.counters)
        self._copy_new_parts()

    # Copying from the tables.

    def _copy_new_parts(self) -> None:
        """Copy newly numbered parts into the arrays."""
        for position, table in enumerate(self.tables.nodes):
            words = (len(table.arriving) + _RESERVED + 63) // 64
            if words > self.words[position]:
                extra_words = words - self.words[position]
                self.words[position] = words
                own_arrays = self.nodes[position]
                own_arrays.known = np.pad(own_arrays.known, ((0, 0), (0, extra_words)))
                closed = [part for part, known in enumerate(table.known) if known == ALL]
                own_arrays.known[closed] = _EVERY_BIT
                for other in self.nodes:
                    other.outgoing[position] = np.pad(
                        other.outgoing[position], ((0, 0), (0, extra_words))
                    )
        for table, arrays in zip(self.tables.nodes, self.nodes, strict=True):
            first, last = arrays.part_count, len(table.parts)
            if first == last:
                continue
            arrays.reserve(last, 1)
            arrays.facts[first:last] = table.facts[first:last]
            for position, words in enumerate(self.words):
                sent = [to[position] << _RESERVED for to in table.outgoing[first:]]
                arrays.outgoing[position][first:last] = _split(sent, words)
            arrays.part_count = last

    def _fill(self, position: int, part: int, available: int) -> None:
        table = self.tables.nodes[position]
        arrays = self.nodes[position]
        first = len(table.rows[part])
        self.tables.fill(position, part, available)
        rows = table.rows[part]
        arrays.reserve(len(table.parts), len(rows))
        for column, row in enumerate(rows[first:], first):
            arrays.need[part, column] = row.need + _RESERVED if row.need is not None else row.cost
            arrays.cost[part, column] = row.cost
            arrays.target[part, column] = row.target
            arrays.broken[part, column] = row.broken
            if row.broken:
                self.any_broken = True
            if row.need is not None and row.cost:
                self.any_priced = True
        arrays.count[part] = len(rows)
        arrays.fresh[part] = False

    def _finish(self, position: int, parts: list[int]) -> None:
        """Update the arrays after filling parts: new parts, known messages and deltas."""
        self._copy_new_parts()
        table = self.tables.nodes[position]
        arrays = self.nodes[position]
        words = self.words[position]
        every_bit = (1 << 64 * words) - 1
        known = [
            every_bit if bits == ALL else bits << _RESERVED | (1 << _RESERVED) - 1
            for bits in (table.known[part] for part in parts)
        ]
        arrays.known[parts] = _split(known, words)
        self._set_deltas(position, np.array(parts, dtype=np.int64))

    @property
    def is_too_narrow(self) -> bool:
        """Return whether some part number no longer fits its bit field."""
        return any(
            arrays.part_count > 1 << width
            for arrays, width in zip(self.nodes, self.layout.widths, strict=True)
        )

    def widen(self, arrays_of_words: list[Words]) -> list[Words]:
        """Re-encode states with wider fields for the parts; their order is preserved."""
        old = self.layout
        needed = [(arrays.part_count - 1).bit_length() for arrays in self.nodes]
        spare = 64 - sum(self.counters) - sum(needed)
        if spare < 0:
            raise ModelError(
                f"this model is too large: a state needs {' + '.join(map(str, needed))} bits for "
                f"its nodes, and only {64 - sum(self.counters)} are available; lower a bound"
            )
        share, remainder = divmod(spare, len(needed))
        widths = tuple(
            bits + share + (position < remainder) for position, bits in enumerate(needed)
        )
        self.layout = Layout(widths, self.counters)
        for position in range(len(self.nodes)):
            self._set_deltas(position, np.arange(self.nodes[position].part_count))
        return [self._reencoded(words, old) for words in arrays_of_words]

    def _reencoded(self, words: Words, old: Layout) -> Words:
        moved = words & _U64((1 << sum(self.counters)) - 1)
        by_node = _unpacked(words, old.shifts, old.widths)
        for parts, shift in zip(by_node, self.layout.shifts, strict=True):
            moved |= parts << _U64(shift)
        return moved

    def _set_deltas(self, position: int, parts: Numbers) -> None:
        arrays = self.nodes[position]
        layout = self.layout
        shift = _U64(layout.shifts[position])
        price = np.array([layout.pack([0] * len(self.nodes), used) for used in PRICES], _U64)
        step = (arrays.target[parts] - parts[:, None]).astype(_U64) << shift
        arrays.delta[parts] = step + price[arrays.cost[parts]]

    # One step of the search.

    def parts_of(self, words: Words) -> list[Numbers]:
        """Return each node's part numbers in these states."""
        by_node = _unpacked(words, self.layout.shifts, self.layout.widths)
        return [parts.astype(np.int64) for parts in by_node]

    def most_used(self, words: Words) -> list[int]:
        """Return the most ballots, crashes and disk faults that any of these states has used."""
        counts = _unpacked(words, self.layout.counter_shifts, self.counters)
        return [int(np.max(used)) for used in counts]

    def budget(self, words: Words) -> Words:
        """Return the reserved bits of the availability mask: one for each affordable cost."""
        payable = np.full(len(words), (1 << _RESERVED) - 1, _U64)
        for place, (bound, width, shift) in enumerate(
            zip(self.bounds, self.counters, self.layout.counter_shifts, strict=True)
        ):
            # ``without`` has a bit for each cost that does not use this counter.
            free_costs = sum(1 << cost for cost in range(_RESERVED) if not cost >> place & 1)
            if bound == 0:
                payable &= _U64(free_costs)
                continue
            used = words >> _U64(shift) & _U64((1 << width) - 1)
            payable[used >= _U64(bound)] &= _U64(free_costs)
        return payable

    def available(self, parts: Sequence[Numbers], position: int, budget: Words) -> Words:
        """Return each state's availability mask for a node: its messages and the budget."""
        masks = self.nodes[0].outgoing[position][parts[0]]
        for node in range(1, len(parts)):
            masks |= self.nodes[node].outgoing[position][parts[node]]
        masks[:, 0] |= budget
        return masks

    def complete(self, parts: Sequence[Numbers], position: int, available: Words) -> None:
        """Fill in the table rows that these states need."""
        arrays = self.nodes[position]
        node_parts = parts[position]
        lacking = (available & ~arrays.known[node_parts]).any(axis=1) | arrays.fresh[node_parts]
        if not lacking.any():
            return
        where = np.flatnonzero(lacking)
        where = where[np.argsort(node_parts[where], kind="stable")]
        owners = node_parts[where]
        firsts = np.flatnonzero(np.diff(owners, prepend=-1))
        offered = np.bitwise_or.reduceat(available[where], firsts, axis=0)
        wanted = {
            part: sum(word << 64 * place for place, word in enumerate(words)) >> _RESERVED
            for part, words in zip(owners[firsts].tolist(), offered.tolist(), strict=True)
        }
        for part, bits in wanted.items():
            self._fill(position, part, bits)
        self._finish(position, list(wanted))

    def successors(self, words: Words) -> Iterator[tuple[int, Words, Numbers, Numbers]]:
        """Compute the successors of these states, node by node.

        Yields:
            The node's position, the successor states, the index in ``words`` of each one's
            predecessor, and the index of the row that produced it.
        """
        parts = self.parts_of(words)
        budget = self.budget(words)
        for position, arrays in enumerate(self.nodes):
            available = self.available(parts, position, budget)
            self.complete(parts, position, available)
            node_parts = parts[position]
            counts = arrays.count[node_parts]
            total = int(counts.sum())
            if not total:
                continue
            origin = np.repeat(np.arange(len(words)), counts)
            ends = np.cumsum(counts)
            columns = arrays.need.shape[1]
            base = node_parts * columns - (ends - counts)
            flat = np.repeat(base, counts)
            flat += np.arange(total)
            need = arrays.need.ravel().take(flat)
            width = available.shape[1]
            places = origin * width + (need >> 6) if width > 1 else origin
            offered = available.ravel().take(places)
            possible = (offered >> (need & 63).astype(_U64)) & _ONE
            chosen = np.flatnonzero(possible)
            origin = origin.take(chosen)
            flat = flat.take(chosen)
            if self.any_priced:
                paid = budget.take(origin) >> arrays.cost.ravel().take(flat).astype(_U64) & _ONE
                keep = np.flatnonzero(paid)
                origin = origin.take(keep)
                flat = flat.take(keep)
            yield position, words.take(origin) + arrays.delta.ravel().take(flat), origin, flat


def chunks(words: Words) -> Iterator[Words]:
    """Yield slices of an array that fit in a CPU cache."""
    for first in range(0, len(words), _CHUNK):
        yield words[first : first + _CHUNK]


def unique[Item: np.integer](
    words: np.ndarray[Any, np.dtype[Item]],
) -> np.ndarray[Any, np.dtype[Item]]:
    """Return the words sorted and deduplicated. ``numpy.unique`` is many times slower."""
    words.sort()
    if len(words) < 2:
        return words
    keep = np.empty(len(words), np.bool_)
    keep[0] = True
    np.not_equal(words[1:], words[:-1], out=keep[1:])
    return words[keep]


class Seen:
    """All states seen so far, in a few sorted runs."""

    def __init__(self) -> None:
        self.runs: list[Words] = []

    def without(self, words: Words) -> Words:
        """Return those of the sorted states that have not been seen."""
        for run in self.runs:
            words = words[_is_absent(run, words)]
        return words

    def add(self, words: Words) -> None:
        """Add sorted states that were not seen before."""
        self.runs.append(words)
        # Each run is much smaller than the one before it, so there are few.
        while len(self.runs) > 1 and 3 * len(self.runs[-1]) > len(self.runs[-2]):
            last = self.runs.pop()
            merged = np.concatenate([self.runs.pop(), last])
            merged.sort(kind="stable")
            self.runs.append(merged)


class ArraySearch(Search):
    """A breadth-first search, a level at a time."""

    _tables_class: type[ArrayTables] = ArrayTables

    def __init__(self, tables: Tables) -> None:
        super().__init__(tables)
        self._arrays = self._tables_class(tables)
        self._checked = PropertyChecker(tables, self._arrays)
        first = np.array([self._arrays.layout.pack([0] * self.model.nodes, (0, 0, 0))], _U64)
        self._levels = [first]
        self._seen = Seen()
        self._seen.add(first)
        self._distinct = 1
        self._check(first)

    @property
    def distinct(self) -> int:
        """Return the number of states seen."""
        return self._distinct

    @property
    def frontier(self) -> int:
        """Return the number of states in the last level."""
        return len(self._levels[-1])

    def expand(self) -> Iterator[None]:
        """Search one more level, yielding after each chunk."""
        successor_chunks: list[Words] = []
        level = self._levels[-1]
        done = 0
        while done < len(level):
            chunk = level[done : done + _CHUNK]
            following = list(self._arrays.successors(chunk))
            if self._arrays.is_too_narrow:
                # The tables have outgrown the layout. Re-encode all states and repeat this chunk,
                # whose table rows are now filled in.
                everything = [*self._levels, *self._seen.runs, *successor_chunks]
                moved = self._arrays.widen(everything)
                levels = len(self._levels)
                runs = len(self._seen.runs)
                self._levels = moved[:levels]
                self._seen.runs = moved[levels : levels + runs]
                level = self._levels[-1]
                successor_chunks = moved[levels + runs :]
                continue
            done += len(chunk)
            self.generated += sum(len(after) for _, after, _, _ in following)
            if self._arrays.any_broken:
                self._find_broken(chunk, following)
            if following:
                successor_chunks.append(
                    unique(np.concatenate([after for _, after, _, _ in following]))
                )
            yield
        new = unique(np.concatenate(successor_chunks)) if successor_chunks else np.zeros(0, _U64)
        new = self._seen.without(new)
        self._levels.append(new)
        self._distinct += len(new)
        if len(new):
            self._seen.add(new)
            self.use(self._arrays.most_used(new))
            for chunk in chunks(new):
                self._check(chunk)
                yield

    # Violations and traces.

    def _check(self, words: Words) -> None:
        for name, word in self._checked.first_of_each(words):
            if name not in self.traces:
                self.traces[name] = self.trace(word, len(self._levels) - 1)

    def _find_broken(
        self, chunk: Words, following: list[tuple[int, Words, Numbers, Numbers]]
    ) -> None:
        for position, _, origin, flat in following:
            broken = self._arrays.nodes[position].broken.ravel().take(flat)
            for rule in rules_of(np.bitwise_or.reduce(broken, initial=0, keepdims=True).item()):
                if rule in self.traces:
                    continue
                first = int(np.flatnonzero(broken & 1 << RULES.index(rule))[0])
                before = self.trace(int(chunk[origin[first]]), len(self._levels) - 1)
                move = self._move_at(position, int(flat[first]))
                self.traces[rule] = (*before, move)

    def _move_at(self, position: int, flat: int) -> Move:
        part, column = divmod(flat, self._arrays.nodes[position].need.shape[1])
        return self._move(position, self.tables.nodes[position].rows[part][column])

    def trace(self, word: int, depth: int) -> Trace:
        """Return a shortest trace to a state at level ``depth`` (from 0), searching backwards."""
        moves: list[Move] = []
        for level in reversed(self._levels[:depth]):
            move, word = self._predecessor(word, level)
            moves.append(move)
        return tuple(reversed(moves))

    def _predecessor(self, word: int, level: Words) -> tuple[Move, int]:
        for chunk in chunks(level):
            for position, after, origin, flat in self._arrays.successors(chunk):
                hits = np.flatnonzero(after == _U64(word))
                if len(hits):
                    first = hits[0]
                    return self._move_at(position, int(flat[first])), int(chunk[origin[first]])
        raise AssertionError("the state has no predecessor in the previous level")


class PropertyChecker:
    """A check of the multi-node properties that runs once for each combination of facts.

    Each property is reported only once, so it is enough to remember which combinations were seen.
    """

    def __init__(self, tables: Tables, arrays: ArrayTables) -> None:
        self._tables = tables
        self._arrays = arrays
        # A combination is encoded as one integer in this base, with one digit per node. Each digit
        # is the number of that node's ``Facts``, so the base must exceed all such numbers.
        self._base = 4
        self._seen_codes = np.zeros(0, np.int64)
        self._reported: set[str] = set()

    def first_of_each(self, words: Words) -> Iterator[tuple[str, int]]:
        """Yield each newly violated or reached property, with one state that shows it."""
        self._grow()
        codes = np.zeros(len(words), np.int64)
        for arrays, parts in zip(self._arrays.nodes, self._arrays.parts_of(words), strict=True):
            codes *= self._base
            codes += arrays.facts.take(parts)
        new = np.flatnonzero(_is_absent(self._seen_codes, codes))
        if not len(new):
            return
        fresh, firsts = np.unique(codes.take(new), return_index=True)
        self._seen_codes = np.sort(np.concatenate([self._seen_codes, fresh]))
        for code, first in zip(fresh.tolist(), firsts.tolist(), strict=True):
            for name in self._check(code):
                if name not in self._reported:
                    self._reported.add(name)
                    yield name, int(words[new[first]])

    def _grow(self) -> None:
        if len(self._tables.facts) <= self._base:
            return
        old = self._base
        nodes = len(self._arrays.nodes)
        while len(self._tables.facts) > self._base:
            self._base *= 2
        assert self._base**nodes < 1 << 63, "a combination of facts must fit in 63 bits"
        seen_codes = np.zeros(len(self._seen_codes), np.int64)
        for place in range(nodes):
            seen_codes += self._seen_codes // old**place % old * self._base**place
        # Re-encoding with a larger base keeps the combinations sorted.
        self._seen_codes = seen_codes

    def _check(self, code: int) -> tuple[str, ...]:
        facts = []
        for _ in self._arrays.nodes:
            code, number = divmod(code, self._base)
            facts.append(self._tables.facts.items[number])
        model = self._tables.model
        broken, reached = check_state(facts, model.proposable_values, quorums=model.quorums)
        return broken + reached
