"""Selection of the event and the instance at which a what-if search starts."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Final

from paxos.checker import Run, Verdict, check_lines, merge, run_from_log
from paxos.events import Event, LogFormatError, event_id_of, node_key
from paxos.protocols import ProtocolName
from paxos.whatif.missing import missing_events

END: Final = "end"
CHOSEN: Final = "chosen"
_MAX_DIGITS: Final = 18


class WhatIfError(Exception):
    """An invalid log or argument for what-if analysis. The message gives the reason."""


@dataclass(frozen=True, slots=True)
class Moment:
    """An event of a run, with everything that happened before it.

    Attributes:
        before: the merged events up to and including ``at``.
        after: the later events, used only for what they reveal about the past.
        run: the content of ``run.json``, or the equivalent from the log, if there is one.
        instance: the number of the instance to analyse.
        verdict: the checker's verdict on ``before``.
        missing: sentences that describe earlier events missing from the log.
    """

    at: Event
    before: tuple[Event, ...]
    after: tuple[Event, ...]
    run: Run | None
    instance: int
    members: tuple[str, ...]
    verdict: Verdict
    missing: tuple[str, ...]

    @property
    def name(self) -> str:
        """Return the event ID."""
        return event_id_of(self.at)


def find_moment(
    events: Iterable[Event],
    at: str | int,
    run: Mapping[str, Any] | None = None,
    instance: int | str | None = None,
) -> Moment:
    """Find the event that ``at`` refers to.

    Args:
        events: the events of all nodes and the orchestrator, in any order.
        at: an event ID, a position in the merged log (from 1), ``chosen`` for the event at which
            a value is first chosen, or ``end``.
        run: the content of ``run.json``, if there is one.
        instance: the instance's number, or its name in the scenario. It is needed only if the run
            has several instances and the event belongs to none.

    Raises:
        WhatIfError: there is no such event.
    """
    try:
        from_file = None if run is None else Run.parse(run)
    except LogFormatError as error:
        raise WhatIfError(str(error)) from error
    try:
        merged = merge(events)
        description = run_from_log(merged) if from_file is None else from_file
        verdict = check_lines(merged, run)
    except (LogFormatError, KeyError, TypeError, ValueError) as error:
        raise WhatIfError(f"the log is invalid: {error}") from error
    if not merged:
        raise WhatIfError("the log is empty")
    if verdict.protocol == ProtocolName.MULTI:
        raise WhatIfError("whatif does not support Multi-Paxos, which this run used")
    if verdict.quorums:
        raise WhatIfError("whatif supports only majorities, and this run has its own quorum sizes")
    if verdict.unchecked_rules:
        raise WhatIfError(
            "this run was recorded from network traffic, which does not show what the "
            "implementation under test would do next; use `paxos-lab check` to see what it did"
        )
    if not verdict.members:
        raise WhatIfError("no event lists the cluster's members, so the quorum size is unknown")
    if not verdict.quorum:
        raise WhatIfError("the log's quorum sizes are invalid or contradict each other")
    number = _instance(verdict, description, instance)
    place = _place(merged, at, verdict, number)
    if number is None:
        number = merged[place].get("instance", 0)
        if number not in verdict.chosen:
            raise WhatIfError(f"specify an instance: the run has {_listed(verdict)}")
    assert number is not None, "the instance must come from the argument or from the event"
    if any(skipped["instance"] == number for skipped in verdict.not_checked):
        raise WhatIfError(
            f"instance {number} began before this run, and whatif needs all of its events; "
            "use the run that started it"
        )
    before = tuple(merged[: place + 1])
    return Moment(
        at=merged[place],
        before=before,
        after=tuple(merged[place + 1 :]),
        run=description,
        instance=number,
        members=tuple(sorted(verdict.members, key=node_key)),
        verdict=check_lines(before, run, trusted=True),
        missing=missing_events(merged, place, description, verdict),
    )


def variant_of(events: Iterable[Event], run: Mapping[str, Any] | None) -> str | None:
    """Return the broken variant named in ``run.json`` or in the log, or ``None``."""
    if run is not None and run.get("variant"):
        return str(run["variant"])
    for event in events:
        if event["event"] in {"run_started", "node_started"} and event.get("variant") is not None:
            return str(event["variant"])
    return None


def _listed(verdict: Verdict) -> str:
    names = verdict.names or {}
    labels = [f"{number} ({names[number]})" if number in names else str(number)
             for number in verdict.chosen]  # fmt: skip
    return ", ".join(labels[:8]) + (f" and {len(labels) - 8} more" if len(labels) > 8 else "")


def _instance(verdict: Verdict, run: Run | None, wanted: int | str | None) -> int | None:
    """Return the instance number, or ``None`` if it must be taken from the event."""
    if wanted is None:
        return next(iter(verdict.chosen)) if len(verdict.chosen) == 1 else None
    number = wanted
    if isinstance(wanted, str):
        names = run.instances if run is not None else {}
        number = names.get(wanted, int(wanted) if _is_number(wanted) else 0)
    if number not in verdict.chosen:
        raise WhatIfError(f"there is no instance {wanted}; the run has {_listed(verdict)}")
    return int(number)


def _is_number(text: str) -> bool:
    """Return whether the text is a number small enough to occur in a log."""
    return text.isdecimal() and len(text) <= _MAX_DIGITS


def _place(merged: list[Event], at: str | int, verdict: Verdict, instance: int | None) -> int:
    if at == END:
        return len(merged) - 1
    if at == CHOSEN:
        return _place_of_choice(merged, verdict, instance)
    if isinstance(at, int) or _is_number(at):
        count = int(at)
        if not 1 <= count <= len(merged):
            raise WhatIfError(f"there is no event {count}: the log has {len(merged):,} events")
        return count - 1
    for place, event in enumerate(merged):
        if event_id_of(event) == at:
            return place
    raise WhatIfError(
        f"there is no event {at!r} in the log; give an event ID (n1/1/20), a position, "
        f"`{CHOSEN}` or `{END}`"
    )


def _place_of_choice(merged: list[Event], verdict: Verdict, instance: int | None) -> int:
    moments = [
        event_id_of(chosen.moment)
        for number, chosen in verdict.chosen.items()
        if chosen is not None and instance in {None, number}
    ]
    if not moments:
        raise WhatIfError("no value is chosen in this log")
    return min(place for place, event in enumerate(merged) if event_id_of(event) in moments)
