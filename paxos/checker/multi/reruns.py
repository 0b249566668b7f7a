"""The search for a write that a node ran again, or data that it lost, to explain a wrong store.

The log shows a node's store only as a digest and through its answers. So the recent slots are run
again on a copy of the model that lacks the check for repeats. If that copy gives what the node
showed, the cause is found.
"""

import json
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from itertools import islice
from typing import Final

from paxos.checker.multi.data import compact, sha256
from paxos.checker.multi.labels import lease_text, quoted_key
from paxos.checker.multi.model import Model
from paxos.events import Event
from paxos.events.multi.epochs import Epochs

_TRIED_COUNT: Final = 4
"""How many of the latest repeats are tried one by one. All are also tried together."""
_LOSS_SEARCH_BYTES: Final = 16 * 1024 * 1024
"""The total size of the stores that one search for a loss may try."""


@dataclass(frozen=True, slots=True, eq=False)
class Repeat:
    """A write that a slot holds again, and that a correct store skips there."""

    opened: Event
    command: Event


class RecentSlots:
    """The slots since the second-latest checkpoint that matched the model.

    Attributes:
        repeats: the repeated writes in those slots.
    """

    def __init__(self, slot: int, store: str, limits: Mapping[str, int]) -> None:
        self._limits = limits
        self._epochs = Epochs.from_limits(limits)
        self._stores = [(slot, store)]
        self._batches: list[Event] = []
        self.repeats: list[Repeat] = []

    def add_batch(self, opened: Event) -> None:
        """Note the ``slot_opened`` event of the slot that the model has just run."""
        self._batches.append(opened)

    def confirm(self, slot: int, store: str) -> None:
        """Note that a node had this store after this slot, and forget older slots."""
        if slot != self._stores[-1][0]:
            self._stores = [self._stores[-1], (slot, store)]
            first = self._stores[0][0]
            self._batches = [batch for batch in self._batches if batch["slot"] > first]
            self.repeats = [repeat for repeat in self.repeats if repeat.opened["slot"] > first]

    def find(
        self, slot: int, explains: Callable[[Model, list[Event]], bool]
    ) -> tuple[Repeat, Model] | None:
        """Return the first repeat that a node ran, and the store that resulted, or ``None``.

        Args:
            slot: the slot whose store or results the node showed.
            explains: takes a store and the results of the last slot, and returns whether they are
                what the node showed.
        """
        alone = [[repeat] for repeat in self.repeats[-_TRIED_COUNT:]]
        for repeats in [*alone, self.repeats] if len(self.repeats) > 1 else alone:
            again = {id(repeat.command) for repeat in repeats}
            model = Model.load(self._stores[0][1], self._limits)
            results = []
            for opened in self._batches:
                model.epoch = self._epochs.of(opened["slot"])
                results = [
                    {"session": command["session"], "number": command["number"]}
                    | (model.write(command) if id(command) in again else model.run(command))
                    for command in opened["commands"]
                ]
            model.epoch = self._epochs.of(slot)
            if explains(model, results):
                return repeats[0], model
        return None


def find_loss(store: str, digest: str) -> str:
    """Say which loss of a key, lease or session gives a store this digest. "" if none is found."""
    tried = islice(_losses(store), _LOSS_SEARCH_BYTES // len(store))
    return next((loss for loss, text in tried if sha256(text) == digest), "")


def _losses(store: str) -> Iterator[tuple[str, str]]:
    data = json.loads(store)
    for name in data.get("leases", ()):
        model = Model.load(store)
        stamp = model.leases[name].stamp
        model.run({"op": "expire", "session": "", "number": stamp, "key": "", "lease": name})
        yield f"{lease_text(name)} has ended", model.dump()
    if leases := data.get("leases"):
        rest = {part: content for part, content in data.items() if part != "leases"}
        yield f"every lease is missing, such as {lease_text(min(leases))}", compact(rest)
    for part, kind in (("leases", "lease"), ("entries", "key"), ("sessions", "session")):
        for name in data.get(part, ()):
            rest = {other: entry for other, entry in data[part].items() if other != name}
            yield f"the {kind} {quoted_key(name)} is missing", compact(data | {part: rest})
