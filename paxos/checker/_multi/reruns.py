"""The search for a repeated write that a node ran again, to explain why its store differs.

The log shows a node's store only as a digest and through its answers. So the recent slots are run
again on a copy of the model that lacks the check for repeats. If that copy gives what the node
showed, the cause is found.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final

from paxos.checker._multi.model import Model
from paxos.events import Line

_TRIED_COUNT: Final = 4
"""How many of the latest repeats are tried one by one. All are also tried together."""


@dataclass(frozen=True, slots=True, eq=False)
class Repeat:
    """A write that a slot holds again, and that a correct store skips there."""

    opened: Line
    command: Line


class Reruns:
    """The slots since the second-latest checkpoint that matched the model.

    Attributes:
        repeats: the repeated writes in those slots.
    """

    def __init__(self, slot: int, store: str, limits: Mapping[str, int]) -> None:
        self._limits = limits
        self._stores = [(slot, store)]
        self._batches: list[Line] = []
        self.repeats: list[Repeat] = []

    def add_batch(self, opened: Line) -> None:
        """Note the ``slot_opened`` event of the slot that the model has just run."""
        self._batches.append(opened)

    def confirm(self, slot: int, store: str) -> None:
        """Note that a node had this store after this slot, and forget older slots."""
        if slot != self._stores[-1][0]:
            self._stores = [self._stores[-1], (slot, store)]
            first = self._stores[0][0]
            self._batches = [one for one in self._batches if one["slot"] > first]
            self.repeats = [one for one in self.repeats if one.opened["slot"] > first]

    def find(self, explains: Callable[[Model, list[Line]], bool]) -> tuple[Repeat, Model] | None:
        """Return the first repeat that a node ran, and the store that resulted, or ``None``.

        Args:
            explains: takes a store and the results of the last slot, and returns whether they are
                what the node showed.
        """
        alone = [[one] for one in self.repeats[-_TRIED_COUNT:]]
        for repeats in [*alone, self.repeats] if len(self.repeats) > 1 else alone:
            again = {id(one.command) for one in repeats}
            model, results = Model.load(self._stores[0][1], self._limits), []
            for opened in self._batches:
                results = [
                    {"session": one["session"], "number": one["number"]}
                    | (model.write(one) if id(one) in again else model.run(one))
                    for one in opened["commands"]
                ]
            if explains(model, results):
                return repeats[0], model
        return None
