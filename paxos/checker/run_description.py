"""The run description, from ``run.json`` or from the log's own events.

``run.json`` is completed when a run ends. A log that is shared on its own has the same
information in two events: ``run_started`` says where the nodes' logs begin, and ``log_closed``
also says where they end. The two must agree. No other event confirms the ends, so the ends are
only as trustworthy as the source of the log.

A *piece* is a range of events from one incarnation (process) of a node.
This module parses both forms; :mod:`paxos.checker.manifest` interprets them.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, fields, replace
from typing import Any, Final

from paxos.checker.order.keys import TOO_LARGE, Key, event_id_at, key_at
from paxos.events import Event, LogFormatError, event_id_of, node_key, problems
from paxos.events.election import OtherElection, recorded_election
from paxos.events.quorums import recorded_sizes
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

RUN_JSON: Final = "run.json"
STARTED: Final = "run_started"
CLOSED: Final = "log_closed"

_MAX_MEMBERS: Final = 1_000


@dataclass(frozen=True, slots=True)
class Piece:
    """A range of one incarnation's events. ``last`` is ``None`` if the process exited mid-run."""

    incarnation: int
    first: int
    last: int | None

    @property
    def begin(self) -> Key:
        """The position of the first event."""
        return key_at(self.incarnation, self.first)


@dataclass(frozen=True, slots=True)
class RunBoundaries:
    """The ``run_started`` and ``log_closed`` events, and their data that :class:`Run` lacks.

    Attributes:
        started: the ID of the event that says where the logs begin.
        closed: the ID of the event that says where they end, or ``None``.
        pieces: each node's pieces according to ``log_closed``. No piece's ``last`` is ``None``.
        complaints: a message for each disagreement between the two events.
    """

    started: str
    closed: str | None
    pieces: Mapping[str, tuple[Piece, ...]]
    complaints: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Run:
    """The description of a run, as in ``run.json``.

    Attributes:
        run, scenario, title: what was run.
        world: where it ran. Another program's log may give any text, so this is no ``WorldName``.
        instances: the run's instance numbers, by their names in the scenario.
        pieces: the ranges of each node's log that belong to the run.
        settings: each node's settings at the start. The rules use only ``votes``.
        variant: the broken variant that ran, or the marker for custom role classes.
        boundaries: set if the description comes from the log's events instead of a file. Then
            each node has one piece, which gives the beginning of its log and has no end.
        previous_part: the run that this one continues, if a long live run was split.
        next_part: the run that continues this one.
        protocol: Multi-Paxos if the description says so, and single-decree Paxos otherwise.
        quorums: the quorum sizes of phase 1 and phase 2; ``None`` for majorities, and zeros if
            the description has invalid ones.
        election: the Multi-Paxos election that the nodes ran, unless it is the current one.
    """

    run: str
    scenario: str
    title: str
    world: str
    members: tuple[str, ...]
    instances: Mapping[str, int]
    pieces: Mapping[str, tuple[Piece, ...]]
    settings: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    variant: str | None = None
    boundaries: RunBoundaries | None = None
    previous_part: str = ""
    protocol: ProtocolName = field(default=ProtocolName.SINGLE, repr=False)
    quorums: tuple[int, int] | None = field(default=None, repr=False, kw_only=True)
    election: OtherElection | None = field(default=None, repr=False, kw_only=True)
    next_part: str = field(default="", repr=False, kw_only=True)

    @property
    def is_part(self) -> bool:
        """Whether the log is only one of several parts of a run."""
        return bool(self.previous_part or self.next_part)

    @property
    def is_from_log(self) -> bool:
        """Whether the description comes from the log's events instead of a file."""
        return self.boundaries is not None

    def begins_without_vote(self, node: str) -> bool:
        """Return whether a node was already non-voting when its log began."""
        return self.settings.get(node, {}).get("votes") is False

    def differs_from(self, started: Event, closed: Event | None) -> str | None:
        """Return evidence that the orchestrator's events are from another run, or ``None``.

        Args:
            started: the orchestrator's ``run_started``.
            closed: its ``log_closed``, if there is one.
        """
        where = event_id_of(started)
        # In the simulator, ``run_started`` names the run without the date that is in the name of
        # its directory, so the names are not compared.
        if self.world != started["world"] or (
            self.world != WorldName.SIM and self.run != started["run"]
        ):
            return (
                f"{where} starts {started['run']!r:.80}, but {RUN_JSON} describes {self.run!r:.80}"
            )
        if self.scenario != started["scenario"]:
            return f"{where} starts {started['scenario']!r:.80}, not {self.scenario!r:.80}"
        for node, pieces in self.pieces.items():
            begin = started.get("begins", {}).get(node)
            if begin is not None and pieces and begin != event_id_at(node, pieces[0].begin):
                return f"{where} says that the log of {node} begins with {begin!r:.80}"
        return None if closed is None else self._other_end(closed)

    def _other_end(self, closed: Event) -> str | None:
        for node, ended in logged_ends(closed).items():
            last = next(reversed(self.pieces.get(node, ())), ended[-1])
            if last.last is not None and last != ended[-1]:
                end = f"{node}/{ended[-1].incarnation}/{ended[-1].last}"
                return f"{event_id_of(closed)} says that the log of {node} ends with {end}"
        return None

    @classmethod
    def parse(cls, description: object, where: str = RUN_JSON) -> Run:
        """Parse a run description.

        Raises:
            LogFormatError: a field is missing or has the wrong type.
        """
        try:
            return cls._parse(description)
        except (AttributeError, KeyError, TypeError, ValueError) as error:
            problem = f"it lacks {error}" if isinstance(error, KeyError) else str(error)
            raise LogFormatError(f"{where} is not a valid run description: {problem}") from error

    @classmethod
    def _parse(cls, description: Any) -> Run:
        members = description["members"]
        if not isinstance(members, list | tuple):
            raise TypeError("'members' is not a list")
        if len(members) > _MAX_MEMBERS:
            raise ValueError(f"it lists {len(members):,} members; the limit is {_MAX_MEMBERS:,}")
        for node in members:
            if not isinstance(node, str) or not node_key(node):
                raise ValueError(f"{node!r:.80} is not a node name")
        variant = description.get("variant")
        is_multi = description.get("protocol") == ProtocolName.MULTI
        return cls(
            run=str(description.get("run", "")),
            scenario=str(description.get("scenario", "")),
            title=str(description.get("title", "")),
            world=str(description.get("world", "")),
            members=tuple(sorted(members, key=node_key)),
            instances=_instances(description["instances"]),
            pieces={node: _pieces(node, listed) for node, listed in description["pieces"].items()},
            settings={
                node: dict(settings) for node, settings in description.get("settings", {}).items()
            },
            variant=None if variant is None else str(variant),
            previous_part=str(description.get("previous_part") or ""),
            next_part=str(description.get("next_part") or ""),
            protocol=ProtocolName.MULTI if is_multi else ProtocolName.SINGLE,
            quorums=recorded_sizes(description),
            election=recorded_election(description),
        )


def run_from_log(lines: Iterable[Any]) -> Run | None:
    """Build the run description from a log's own events.

    Args:
        lines: possibly unvalidated events. Only ``run_started`` and ``log_closed`` are used.

    Returns:
        ``None`` if no event says where the nodes' logs begin, as in older logs, or if
        several runs start in the log.

    Raises:
        LogFormatError: one of the two events is malformed.
    """
    by_event: dict[str, list[Event]] = {STARTED: [], CLOSED: []}
    event_types = tuple(by_event)  # A malformed ``event`` field may be unhashable.
    for event in lines:
        if isinstance(event, dict) and event.get("event") in event_types:
            distinct = by_event[event["event"]]
            if event not in distinct and not problems(event):
                distinct.append(event)
    if len(by_event[STARTED]) != 1 or "begins" not in by_event[STARTED][0]:
        return None
    return _run_of(by_event[STARTED][0], by_event[CLOSED])


def _run_of(started: Event, closings: list[Event]) -> Run:
    begins = started["begins"]
    where = event_id_of(started)
    try:
        pieces = {node: [_begin(node, name)] for node, name in begins.items()}
    except (AttributeError, TypeError, ValueError) as error:
        raise LogFormatError(f"{where} does not say where the nodes' logs begin") from error
    run = Run.parse({**started, "pieces": pieces}, where)
    if not closings:
        return replace(run, boundaries=RunBoundaries(where, None, {}, ()))
    closed = event_id_of(closings[0])
    if len(closings) > 1:
        problem = f"{closed} and {event_id_of(closings[1])} both close this log"
        return replace(run, boundaries=RunBoundaries(where, None, {}, (problem,)))
    try:
        instances = _instances(closings[0]["instances"])
        ended = {node: _with_ends(node, listed) for node, listed in closings[0]["pieces"].items()}
    except (AttributeError, KeyError, TypeError, ValueError) as error:
        raise LogFormatError(f"{closed} does not say where the nodes' logs end: {error}") from error
    complaints = tuple(_complaints(run, where, closed, instances, ended))
    # A run may add instances that ``run_started`` could not list.
    all_instances = {**run.instances, **instances}
    return replace(
        run, instances=all_instances, boundaries=RunBoundaries(where, closed, ended, complaints)
    )


def logged_ends(closed: Event) -> dict[str, tuple[Piece, ...]]:
    """Return each node's pieces according to ``log_closed``, skipping malformed entries."""
    pieces = {}
    for node, listed in closed["pieces"].items() if isinstance(closed["pieces"], dict) else ():
        try:
            pieces[node] = _with_ends(node, listed)
        except AttributeError, KeyError, TypeError, ValueError:
            continue
    return pieces


def _complaints(
    run: Run,
    where: str,
    closed: str,
    instances: Mapping[str, int],
    ended: Mapping[str, tuple[Piece, ...]],
) -> Iterator[str]:
    """Yield each disagreement between ``run_started`` and ``log_closed``."""
    if not run.instances.items() <= instances.items():
        yield f"{where} and {closed} name different instances"
    if not set(ended) == set(run.members) == set(run.pieces):
        yield f"{where} and {closed} name different nodes"
    for node, (first, *_) in ended.items():
        begin = next(iter(run.pieces.get(node, ())), None)
        if begin is not None and begin.begin != first.begin:
            yield (
                f"{where} says that the log of {node} begins with "
                f"{event_id_at(node, begin.begin)}, but {closed} says that it begins with "
                f"{event_id_at(node, first.begin)}"
            )


def _instances(listed: Any) -> dict[str, int]:
    numbers = listed.values() if isinstance(listed, dict) else ()
    # The usual case needs no loop, which matters for a run with very many instances.
    if set(map(type, numbers)) == {int} and min(numbers) >= 1 and max(numbers) < TOO_LARGE:
        return dict(listed)
    for name, number in listed.items():
        if not _is_count(number):
            raise ValueError(f"instance {name} is not a positive integer: {number!r}")
    return dict(listed)


def _pieces(node: str, listed: Any) -> tuple[Piece, ...]:
    """Parse the pieces of a node's log, and sort them by incarnation."""
    pieces = []
    for piece in listed:
        numbers = [piece["incarnation"], piece["first"]]
        if piece["last"] is not None:
            numbers.append(piece["last"])
        if not all(_is_count(number) for number in numbers):
            raise ValueError(f"invalid piece of {node}'s log: {piece!r}")
        pieces.append(Piece(piece["incarnation"], piece["first"], piece["last"]))
    return tuple(sorted(pieces, key=lambda piece: piece.incarnation))


def _with_ends(node: str, listed: Any) -> tuple[Piece, ...]:
    """Parse pieces, requiring at least one, and a last event in each."""
    pieces = _pieces(node, listed)
    if not pieces or any(piece.last is None for piece in pieces):
        raise ValueError(f"the last event of {node}'s log is not specified")
    return pieces


def _begin(node: str, name: str) -> dict[str, int | None]:
    """Return the JSON form of a piece that begins with this event ID."""
    node_key(node)
    writer, incarnation, first = name.split("/")
    numbers = int(incarnation), int(first)
    if writer != node or max(numbers) >= TOO_LARGE:
        raise ValueError(f"not an event ID of {node}: {name}")
    return {"incarnation": numbers[0], "first": numbers[1], "last": None}


def _is_count(number: object) -> bool:
    return isinstance(number, int) and not isinstance(number, bool) and 1 <= number < TOO_LARGE


class OpenRun(Run):
    """A description that says where the nodes' logs begin, but not where they end.

    A live run writes ``run.json`` at its start, so that its directory can be opened at any time,
    even if the run is aborted. Until the run ends, the file lists no restart and no end of a log.
    """

    __slots__ = ()


def reconciled(run: Run | None, logged: Callable[[], Run | None]) -> Run | None:
    """Return the description by which to check a log.

    Args:
        run: the content of ``run.json``, if there is one.
        logged: returns the description in the log's own events, which takes a pass over them.
    """
    if run is None:
        return logged()
    if run.is_from_log or any(
        pieces[1:] or pieces[0].last for pieces in run.pieces.values() if pieces
    ):
        return run
    # The file looks the same if every node was down at the end of the run. Only the log can tell.
    from_log = logged()
    if from_log is None or from_log.boundaries is None:
        return run
    if from_log.boundaries.closed and not any(
        pieces[1:] for pieces in from_log.boundaries.pieces.values()
    ):
        return run
    return OpenRun(**{field.name: getattr(run, field.name) for field in fields(run)})
