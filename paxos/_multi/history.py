"""One node's list of the store's recent changes, for watches and for reads at old revisions.

The list is in neither a checkpoint nor a snapshot, so it is empty when a store is loaded. A real
node keeps it over a clean restart (``node/_multi/history_file.py``).
"""

from operator import attrgetter
from typing import Final, NamedTuple

from paxos._multi.commands import Entry
from paxos._multi.data import Data
from paxos._multi.limits import Limits


class Change(NamedTuple):
    """A write or a delete of one key. ``size`` is what both entries count towards a limit."""

    key: Data
    old: Entry | None
    new: Entry | None
    size: int


_size_of: Final = attrgetter("size")


class History:
    """The changes of the latest revisions.

    Attributes:
        first: the oldest revision in ``changes``, or the next revision if that is empty.
        changes: the changes of each revision from ``first`` on, in order.
    """

    def __init__(self, limits: Limits, revision: int) -> None:
        self.first = revision + 1
        self.changes: dict[int, list[Change]] = {}
        self._limits = limits
        self._byte_count = 0

    def add(self, changes: list[Change]) -> None:
        """Add the next revision. Discard whole old revisions, as far as the limits require."""
        limits, kept = self._limits, self.changes
        kept[self.first + len(kept)] = changes
        self._byte_count += sum(map(_size_of, changes))
        while len(kept) > limits.history_revision_count or self._byte_count > limits.history_bytes:
            self._byte_count -= sum(map(_size_of, kept.pop(self.first)))
            self.first += 1
