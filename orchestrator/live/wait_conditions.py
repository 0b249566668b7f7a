"""The wait steps that reproduce a live run's progress in an exported scenario.

The scenario waits only for things that are certain to happen again: replies to clients, learned
values, the arrival of client requests, held messages, and the timeouts of a proposer that cannot
reach a majority. Random outcomes, such as a competing ballot or a lost message, may differ in
the next run, so a step that waited for them could fail.

``Seen`` is a snapshot of the run's progress, and a ``Place`` is a node with the name of an
instance.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final

from orchestrator.backends.base import Condition
from orchestrator.live.recording.progress import Place, Seen
from paxos.protocol import majority
from paxos.scenario import model as do

_SLOW_MS: Final = 5_000.0
_LONG_TIMEOUT_S: Final = 60
"""The timeout for something that was slow, or that must cross a lossy or delayed network."""
_MAX_TIMEOUT_COUNT: Final = 3
"""The most timeouts to wait for. Three are enough to show that a proposer is stuck."""


def cut_off(
    members: tuple[str, ...], conditions: Mapping[str, Condition], cuts: Sequence[do.Cut]
) -> frozenset[str]:
    """Return the nodes that cannot reach a majority because of crashes, pauses or cuts."""
    up = [node for node in members if conditions.get(node) is Condition.RUNNING]
    severed = {frozenset(pair) for cut in cuts for pair in cut.pairs(members)}
    return frozenset(
        node
        for node in members
        if sum(frozenset((node, other)) not in severed for other in up) < majority(len(members))
    )


class WaitSteps:
    """Turns progress into wait steps, without waiting for the same thing twice."""

    def __init__(self, members: tuple[str, ...]) -> None:
        self._members = members
        self._previous = Seen()
        self._last_proposal: Place | None = None
        self._timeouts_before = 0

    def before(self, steps: Sequence[Mapping[str, Any]], seen: Seen) -> Iterator[dict[str, Any]]:
        """Yield the steps that wait for the progress since the previous command.

        Args:
            steps: the steps of the next command; empty at the end of the run.
        """
        previous, self._previous = self._previous, seen
        yield from self._answers(previous, seen)
        yield from self._requests(previous, seen)
        yield from self._timeouts(seen)
        yield from _held(previous, seen, steps)
        yield from self._learned(previous, seen)

    def commanded(self, steps: Sequence[Mapping[str, Any]], seen: Seen) -> None:
        """Record a proposal, so that the scenario waits for its timeouts before the next step."""
        self._last_proposal = None
        for step in steps:
            request = step.get("propose")
            if request is not None:
                place = (request["at"], request["instance"])
                self._last_proposal = place
                self._timeouts_before = seen.tries.get(place, 0)

    def _answers(self, previous: Seen, seen: Seen) -> Iterator[dict[str, Any]]:
        new_latencies_ms = {
            name: ms for name, ms in seen.answered.items() if name not in previous.answered
        }
        if new_latencies_ms:
            names = list(new_latencies_ms)
            step: dict[str, Any] = {"await": names if len(names) > 1 else names[0]}
            yield _with_limit(
                step, is_slow=max(new_latencies_ms.values()) > _SLOW_MS or seen.has_rules
            )

    def _requests(self, previous: Seen, seen: Seen) -> Iterator[dict[str, Any]]:
        """Wait for pending requests to arrive: killing the node earlier would change the run."""
        for place in dict.fromkeys(seen.waiting.values()):
            count = seen.received.get(place, 0)
            if count > previous.received.get(place, 0):
                yield {"wait": {"event": "propose_received", **_at(place), **_counted(count)}}

    def _timeouts(self, seen: Seen) -> Iterator[dict[str, Any]]:
        place = self._last_proposal
        if place is None or place not in seen.waiting.values() or place[0] not in seen.cut_off:
            return
        count = min(seen.tries.get(place, 0) - self._timeouts_before, _MAX_TIMEOUT_COUNT)
        if count > 0:
            patterns = {"event": "timeout_fired", **_at(place), "timer": "patience"}
            yield _with_limit({"wait": {**patterns, **_counted(count)}, "new": True}, is_slow=True)

    def _learned(self, previous: Seen, seen: Seen) -> Iterator[dict[str, Any]]:
        for instance, nodes in seen.learned.items():
            if nodes - previous.learned.get(instance, frozenset()):
                by = [node for node in self._members if node in nodes]
                step = {"by": "all" if len(by) == len(self._members) else by, "instance": instance}
                yield _with_limit({"learned": step}, is_slow=seen.has_rules)


def _held(
    previous: Seen, seen: Seen, steps: Sequence[Mapping[str, Any]]
) -> Iterator[dict[str, Any]]:
    """Yield steps that wait for the first message that each filter rule holds.

    If the next command releases only some messages, wait for all held messages instead.
    """
    if any("first" in step.get("release", {}) for step in steps):
        count = sum(seen.held.values())
        if count:
            yield {"wait": {"event": "message_held", **_counted(count)}}
        return
    for rule in seen.held:
        if rule not in previous.held:
            yield {"wait": {"event": "message_held", "rule": rule}}


def _at(place: Place) -> dict[str, str]:
    return {"node": place[0], "instance": place[1]}


def _counted(count: int) -> dict[str, int]:
    return {"count": count} if count > 1 else {}


def _with_limit(step: dict[str, Any], *, is_slow: bool) -> dict[str, Any]:
    return {**step, "limit_s": _LONG_TIMEOUT_S} if is_slow else step
