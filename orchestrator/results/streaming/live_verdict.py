"""The live checker's verdict, and what a viewer may conclude from it.

The checker always trails the run, and it rests while the run has no viewer. So its latest verdict
may be about a small part of the log. A violation is final, but any other result is worth only as
much as it covers.

It cannot replace the saved verdict. A single-decree one describes only recent instances, and a
Multi-Paxos one is joined from pieces.
"""

import math
from collections import deque
from dataclasses import dataclass
from typing import Final, NamedTuple

from paxos.checker import OK, UNKNOWN, VIOLATED

CHECKING: Final = "checking"
"""The result while there are events that no verdict covers yet."""
_BEST_TO_WORST: Final = (OK, CHECKING, UNKNOWN, VIOLATED)

CAUGHT_UP_S: Final = 4.0
"""The checker has caught up when no event has waited longer than this for a verdict."""
FALLEN_BEHIND_S: Final = 8.0
"""The wait at which it is behind again. The gap keeps a busy run's result from flickering."""
_MAX_ARRIVAL_COUNT: Final = 1024
"""At one batch of events per frame, the oldest of these is older than ``FALLEN_BEHIND_S``."""


@dataclass(frozen=True, slots=True)
class Coverage:
    """The events of a feed that a verdict covers.

    Attributes:
        line_count: the size of the consistent cut that was checked.
        prefix_count: the cursor up to which every event is in that cut.
        feed_count: the number of events that had arrived.
    """

    line_count: int
    prefix_count: int
    feed_count: int


@dataclass(frozen=True, slots=True)
class LiveVerdict:
    """One result of the live checker.

    Attributes:
        result: ``ok``, ``unknown`` or ``violated``, for the events in ``coverage`` only.
        verdict_json: the whole verdict, as in ``verdict.json``.
        why_json: the explanations, as in ``why.json``.
    """

    result: str
    coverage: Coverage
    verdict_json: bytes
    why_json: bytes


class _Arrival(NamedTuple):
    feed_count: int
    at_s: float


class ViewerResult:
    """The result of a feed as one viewer may be told it.

    It is ``checking`` until a verdict covers every event that had arrived when the viewer
    connected, and whenever the checker is behind.

    Args:
        feed_count: the number of events that have arrived so far.
    """

    def __init__(self, feed_count: int) -> None:
        self._unchecked = deque([_Arrival(feed_count, -math.inf)], _MAX_ARRIVAL_COUNT)
        self._feed_count = feed_count
        self._has_caught_up = False

    @property
    def may_expire(self) -> bool:
        """Whether the result can become ``checking`` only because time passes."""
        return self._has_caught_up and bool(self._unchecked)

    def update(self, verdict: LiveVerdict | None, feed_count: int, now_s: float) -> str:
        """Take the latest verdict and the size of the feed, and return the result."""
        if feed_count > self._feed_count:
            self._feed_count = feed_count
            self._unchecked.append(_Arrival(feed_count, now_s))
        if verdict is None:
            return CHECKING
        while self._unchecked and self._unchecked[0].feed_count <= verdict.coverage.prefix_count:
            self._unchecked.popleft()
        waited_s = now_s - self._unchecked[0].at_s if self._unchecked else 0.0
        self._has_caught_up = waited_s <= (FALLEN_BEHIND_S if self._has_caught_up else CAUGHT_UP_S)
        return verdict.result if self._has_caught_up or verdict.result == VIOLATED else CHECKING


def worst_result(*results: str) -> str:
    """Combine the results of several parts of a run. It is ``ok`` only if all of them are."""
    return max(results, key=_BEST_TO_WORST.index)
