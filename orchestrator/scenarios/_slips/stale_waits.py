"""A ``wait`` after a fault that was met by events from before that fault."""

from collections.abc import Iterator
from itertools import pairwise

from orchestrator.scenarios._slips.slip import Slip
from paxos.events import Line, line_id
from paxos.lab.world import MS
from paxos.scenario import Lines, Scenario
from paxos.scenario import model as do


def stale_waits(scenario: Scenario, log: Lines) -> Iterator[Slip]:
    """Yield a note for each such wait. It is no slip if it only guards the timing."""
    faults = log.of("fault_applied")
    checked: set[str] = set()
    for number, (before, step) in enumerate(pairwise(scenario.steps), start=1):
        wait = step.action
        if not isinstance(wait, do.Wait) or wait.new or repr(wait) in checked:
            continue
        if (fault := _earliest_fault(before.action, faults)) is None:
            continue
        checked.add(repr(wait))
        # A fault is logged once it is confirmed, and its duration is rounded.
        began_ns = fault["at_ns"] - (fault["elapsed_ms"] + 1) * MS
        if (found := log.find(wait.sight)) and found[-1]["at_ns"] < began_ns:
            yield Slip(
                ("steps", number),
                f"this wait was met by {line_id(found[-1])}, from before the previous step; "
                "to wait for an effect of that step, add `new: true`",
                is_note=True,
            )


def _earliest_fault(action: do.Action, faults: list[Line]) -> Line | None:
    """Return the first fault of the kind that an action applies, or that a ``start`` undoes."""
    match action:
        case do.Command("start"):
            kinds = {"kill", "stop", "power_loss"}
        case do.Command(kind) | do.Cut(kind):
            kinds = {kind}
        case _:
            return None
    return next((fault for fault in faults if fault["fault"] in kinds), None)
