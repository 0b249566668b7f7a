"""The numpy engine's search without dead messages; see ``reduced``."""

from collections.abc import Callable, Iterator
from functools import partial
from typing import Final

import numpy as np

from paxos.explorer.arrays import ArraySearch, ArrayTables, Numbers, Words, unique
from paxos.explorer.dead_messages import DeadMessages
from paxos.explorer.numbering import Interned
from paxos.explorer.tables import Tables

_SHIFT: Final = 32
_UNKNOWN: Final = -1


class _Memo:
    """A function of two numbers that is applied to arrays, and called once for each pair."""

    def __init__(self, function: Callable[[int, int], int]) -> None:
        self._function = function
        # The keys are sorted. The last is above all others, so a search stays within the array.
        self._keys: Numbers = np.array([np.iinfo(np.int64).max], np.int64)
        self._results: Numbers = np.zeros(1, np.int64)

    def __call__(self, first: Numbers, second: Numbers) -> Numbers:
        keys = first << _SHIFT | second
        places = np.searchsorted(self._keys, keys)
        results: Numbers = self._results.take(places)
        # Most pairs are known, so only the others are sorted.
        unknown = np.flatnonzero(self._keys.take(places) != keys)
        if len(unknown):
            new_keys, inverse = np.unique(keys.take(unknown), return_inverse=True)
            computed = [self._function(*divmod(key, 1 << _SHIFT)) for key in new_keys.tolist()]
            results[unknown] = np.take(computed, inverse)
            new_places = np.searchsorted(self._keys, new_keys)
            self._keys = np.insert(self._keys, new_places, new_keys)
            self._results = np.insert(self._results, new_places, computed)
        return results


class _Link:
    """The removal of the dead messages from one node to another.

    All that matters about the recipient is which of this sender's messages it ignores. Thousands of
    views share a few such sets, so the sets are numbered, and a part is stripped once for each set.
    """

    def __init__(self, tables: Tables, dead: DeadMessages, sender: int, to: int) -> None:
        self._dead = dead
        self._sender = sender
        self._to = to
        self._arriving = tables.nodes[to].arriving
        self._message_count = 0
        self._from_sender = 0
        self._ignored_sets: Interned[int] = Interned()
        self._set_of_view: Numbers = np.zeros(0, np.int64)
        self._strip = _Memo(self._stripped)

    def strip(self, parts: Numbers, views: Numbers) -> Numbers:
        """Return the sender's parts without the messages that are dead in the recipient's views."""
        return self._strip(parts, self._sets_of(views))

    def _sets_of(self, views: Numbers) -> Numbers:
        if len(self._arriving) > self._message_count:
            # A view may ignore the new messages too.
            self._message_count = len(self._arriving)
            self._from_sender = sum(
                1 << bit
                for bit, envelope in enumerate(self._arriving)
                if envelope.source == self._sender + 1
            )
            self._set_of_view[:] = _UNKNOWN
        if (missing := int(np.max(views, initial=0)) + 1 - len(self._set_of_view)) > 0:
            self._set_of_view = np.pad(self._set_of_view, (0, missing), constant_values=_UNKNOWN)
        for view in unique(views[self._set_of_view.take(views) == _UNKNOWN]).tolist():
            ignored = self._dead.ignored_by(self._to, view) & self._from_sender
            self._set_of_view[view] = self._ignored_sets.number(ignored)
        return self._set_of_view.take(views)

    def _stripped(self, part: int, ignored_set: int) -> int:
        return self._dead.strip(self._sender, part, self._to, self._ignored_sets.items[ignored_set])


class _ReducedTables(ArrayTables):
    """Array tables whose successor states have no dead messages."""

    def __init__(self, tables: Tables) -> None:
        super().__init__(tables)
        self._dead = DeadMessages(tables)
        positions = range(self.model.nodes)
        self._test_steps = [_Memo(partial(self._test_step, position)) for position in positions]
        self._links = {
            (sender, to): _Link(tables, self._dead, sender, to)
            for sender in positions
            for to in positions
        }

    def successors(self, words: Words) -> Iterator[tuple[int, Words, Numbers, Numbers]]:
        """Compute the successors of states that have no dead messages, node by node."""
        before = self.parts_of(words)
        for position, after, origin, flat in super().successors(words):
            views = [np.array(self._dead.views(node), np.int64) for node in range(len(before))]
            parts = [numbers.take(origin) for numbers in before]
            left = views[position].take(parts[position])
            parts[position] = self.nodes[position].target.ravel().take(flat)
            views = [own.take(numbers) for own, numbers in zip(views, parts, strict=True)]
            self._test_steps[position](left, views[position])
            for (sender, to), link in self._links.items():
                # A step changes one node, so only the messages from and to that node can die.
                if position in {sender, to}:
                    parts[sender] = link.strip(parts[sender], views[to])
            self._copy_new_parts()
            bare = after & np.uint64((1 << sum(self.counters)) - 1)
            for numbers, shift in zip(parts, self.layout.shifts, strict=True):
                bare |= numbers.astype(np.uint64) << np.uint64(shift)
            # A message may be dead as soon as it is sent, but sending it may still violate a rule.
            is_broken = self.nodes[position].broken.ravel().take(flat) != 0
            kept = np.flatnonzero((bare != words.take(origin)) | is_broken)
            yield position, bare.take(kept), origin.take(kept), flat.take(kept)
        self._dead.test_new_messages()

    def _test_step(self, position: int, before: int, after: int) -> int:
        self._dead.test_step(position, before, after)
        return 0


class ReducedArraySearch(ArraySearch):
    """An :class:`ArraySearch` over states without their dead messages. It requires whole steps."""

    _tables_class: type[ArrayTables] = _ReducedTables
