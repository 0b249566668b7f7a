"""The search loop that both engines share, with its progress and result types."""

import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum

from paxos.explorer.actions import Action
from paxos.explorer.model import Model, ModelError
from paxos.explorer.node_table import Row
from paxos.explorer.rules import ALWAYS
from paxos.explorer.tables import Tables
from paxos.protocol import NodeId


@dataclass(frozen=True, slots=True)
class Move:
    """One step of an interleaving: an action and the node at which it happens."""

    node: NodeId
    action: Action


Trace = tuple[Move, ...]


@dataclass(frozen=True, slots=True)
class Progress:
    """The progress of a search.

    Attributes:
        distinct: the number of states seen.
        generated: how many times any state was reached, including the initial state.
        depth: the number of levels so far; the initial state is level 1.
        frontier: the number of states in the last level, which are expanded next.
        seconds: the time since the search started.
    """

    distinct: int
    generated: int
    depth: int
    frontier: int
    seconds: float


Watch = Callable[[Progress], bool]
"""A callback that is called periodically; the search stops when it returns false."""


class Ended(StrEnum):
    """The reason why a search ended."""

    COMPLETE = "complete"
    """Every state of the model was visited."""
    FOUND = "found"
    """A property listed in ``until`` was violated or reached."""
    LIMIT = "limit"
    """The state limit was reached."""
    TOO_LARGE = "too large"
    """The states no longer fit the engine's representation."""
    STOPPED = "stopped"
    """The ``watch`` callback stopped the search."""


@dataclass(frozen=True, slots=True)
class Explored:
    """The result of a search.

    Attributes:
        why: details of why the search ended, if there are any.
        call_count: how many times the protocol core was called.
        most_used: the most ballots, crashes and disk faults that any state has used.
        traces: the shortest trace to each property that was violated or reached.
    """

    model: Model
    ended: Ended
    why: str
    progress: Progress
    call_count: int
    most_used: tuple[int, int, int]
    traces: Mapping[str, Trace]

    @property
    def distinct(self) -> int:
        """Return the number of states visited."""
        return self.progress.distinct

    @property
    def complete(self) -> bool:
        """Return whether every state was visited."""
        return self.ended is Ended.COMPLETE

    @property
    def met_bounds(self) -> tuple[str, ...]:
        """Return the bounds that some interleaving reached; raising them would add states."""
        names = ("ballots", "crashes", "disk_faults")
        counts = zip(names, self.most_used, self.model.allowance, strict=True)
        return tuple(name for name, used, bound in counts if used >= bound > 0)

    @property
    def verdicts(self) -> dict[str, str]:
        """Return the verdict for each property.

        A safety property is ``holds`` or ``broken``, and a reachability property is ``seen`` or
        ``never``. Either is ``unknown`` if the search ended too early to decide.
        """
        verdicts = {}
        for name in ALWAYS:
            verdicts[name] = "broken" if name in self.traces else self._unless_complete("holds")
        for name in self.model.sometimes:
            verdicts[name] = "seen" if name in self.traces else self._unless_complete("never")
        return verdicts

    @property
    def first_broken(self) -> str | None:
        """Return the safety property with the shortest trace; ties follow ``ALWAYS``."""
        broken = [name for name in ALWAYS if name in self.traces]
        return min(broken, key=lambda name: len(self.traces[name]), default=None)

    def _unless_complete(self, verdict: str) -> str:
        return verdict if self.complete else "unknown"


class Search(ABC):
    """Base class of both engines, which expands level after level until the search ends."""

    def __init__(self, tables: Tables) -> None:
        self.tables = tables
        self.model = tables.model
        self.generated = 1
        self.most_used = (0, 0, 0)
        self.traces: dict[str, Trace] = {}

    @property
    @abstractmethod
    def distinct(self) -> int:
        """Return the number of states seen."""

    @property
    @abstractmethod
    def frontier(self) -> int:
        """Return the number of states in the last level."""

    @abstractmethod
    def expand(self) -> Iterator[None]:
        """Search one more level, yielding periodically so that the caller can stop it."""

    def run(self, until: Collection[str], limit: int, watch: Watch | None) -> Explored:
        """Run the search; see :func:`paxos.explorer.explore`."""
        began = time.monotonic()
        depth = 0
        ended = Ended.COMPLETE
        why = ""

        def progress() -> Progress:
            seconds = time.monotonic() - began
            return Progress(self.distinct, self.generated, depth, self.frontier, seconds)

        while self.frontier:
            depth += 1
            if any(name in self.traces for name in until):
                ended = Ended.FOUND
                break
            if self.distinct > limit:
                ended = Ended.LIMIT
                break
            try:
                if not all(watch is None or watch(progress()) for _ in self.expand()):
                    ended = Ended.STOPPED
                    break
            except ModelError as error:
                # The traces found so far remain valid.
                ended = Ended.TOO_LARGE
                why = str(error)
                break
        return Explored(
            self.model,
            ended,
            why,
            progress(),
            self.tables.call_count,
            self.most_used,
            dict(self.traces),
        )

    def use(self, used: Sequence[int]) -> None:
        """Record the ballots, crashes and disk faults that a state has used."""
        ballots, crashes, faults = (max(pair) for pair in zip(self.most_used, used, strict=True))
        self.most_used = ballots, crashes, faults

    def _move(self, position: int, row: Row) -> Move:
        return Move(position + 1, self.tables.actions.items[row.action])
