"""Matching of event patterns against a log, for ``wait``, ``must_happen`` and ``show``.

A pattern is an event type with conditions on its fields. A ``Patterns`` is a sequence of patterns
that must match in order. One pattern can set a variable and a later one can compare with it, so
two patterns can express "the ballot after the restart is higher than the one before it".
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from paxos.events import Event, LogFormatError, ballot_key
from paxos.protocols import ProtocolName

Bindings = Mapping[str, Any]
"""The values of the ``$name`` variables that matched events have set."""


@dataclass(frozen=True, slots=True)
class Is:
    """The condition that a field equals one of these values. ``None`` matches null or missing."""

    values: tuple[Any, ...]


@dataclass(frozen=True, slots=True)
class IsPresent:
    """The condition that a field is present and not null."""


@dataclass(frozen=True, slots=True)
class Named:
    """The condition that a field equals ``$name``. The first match sets the variable."""

    name: str


@dataclass(frozen=True, slots=True)
class Above:
    """The condition that a ballot or integer field is higher than ``$name``."""

    name: str


@dataclass(frozen=True, slots=True)
class Contains:
    """The condition that a list or string field contains ``part``."""

    part: str


Condition = Is | IsPresent | Named | Above | Contains


@dataclass(frozen=True, slots=True)
class Pattern:
    """An event type with conditions that its fields must meet.

    Attributes:
        conditions: (field path, condition) pairs in file order. A path may be nested, as in
            ``accepted.value``.
        count: the number of matching events needed.
        each: a field in which those events must differ, to express "from three nodes".
        absent: negate the pattern. No matching event may occur between the matches of the
            previous and the next pattern.
    """

    event: str
    conditions: tuple[tuple[str, Condition], ...] = ()
    count: int = 1
    each: str | None = None
    absent: bool = False


Patterns = tuple[Pattern, ...]
"""Patterns that must match in order. Other events may occur between the matches."""


@dataclass(slots=True)
class IndexedEvents:
    """The events of a run, in order and indexed by event type.

    Events of instances outside ``instances`` are discarded, because a long-lived cluster may
    still log events from an earlier run. In a Multi-Paxos run no event is discarded, because
    its instances are slots, which a scenario does not name.

    Attributes:
        instances: the instance number for each of the scenario's instance names.
        numbers: the numbers that ``instances`` had at the last :meth:`update_instances`.
    """

    instances: Mapping[str, int]
    all: list[Event] = field(default_factory=list)
    _by_event: dict[str, list[int]] = field(default_factory=dict)
    numbers: frozenset[int] = frozenset()
    _keeps_all: bool = field(default=False, init=False)

    def __post_init__(self) -> None:
        self.update_instances()

    def update_instances(self) -> None:
        """From now on, keep the events of the instances that ``instances`` now lists."""
        self.numbers = frozenset(self.instances.values())

    def extend(self, events: Iterable[Event]) -> None:
        """Append events."""
        for event in events:
            instance = event.get("instance")
            if instance is None or instance in self.numbers or self._keeps_all:
                if event["event"] == "run_started":
                    self._keeps_all = event.get("protocol") == ProtocolName.MULTI
                self._by_event.setdefault(event["event"], []).append(len(self.all))
                self.all.append(event)

    def find(self, patterns: Patterns, start: int = 0) -> tuple[Event, ...] | None:
        """Return the earliest events that match a sequence of patterns, or ``None``.

        Args:
            start: the number of leading events to skip.

        Returns:
            The matched events in order. ``absent`` patterns contribute none.
        """
        positions = self._find(tuple(patterns), start - 1, {}, set())
        return None if positions is None else tuple(self.all[position] for position in positions)

    def of(self, *events: str) -> list[Event]:
        """Return all events of these types, in order."""
        positions = [position for event in events for position in self._by_event.get(event, ())]
        return [self.all[position] for position in sorted(positions)]

    def _find(
        self, patterns: Patterns, after: int, bound: Bindings, failed_states: set[Any]
    ) -> tuple[int, ...] | None:
        absent = _leading_absent(patterns)
        rest = patterns[len(absent) :]
        if not rest:
            are_absent = not any(
                self._occurs_between(p, after, len(self.all), bound) for p in absent
            )
            return () if are_absent else None
        # The result depends only on the position and the variables. Remembering failed states
        # keeps the search from trying every combination.
        key = (len(patterns), after, tuple(sorted((k, str(v)) for k, v in bound.items())))
        if key in failed_states:
            return None
        failed_states.add(key)
        for positions, bindings in self._matches(rest[0], after, bound):
            if any(self._occurs_between(p, after, positions[0], bound) for p in absent):
                return None
            later_positions = self._find(rest[1:], positions[-1], bindings, failed_states)
            if later_positions is not None:
                return positions + later_positions
        return None

    def _matches(
        self, pattern: Pattern, after: int, bound: Bindings
    ) -> Iterator[tuple[tuple[int, ...], Bindings]]:
        candidates = [p for p in self._by_event.get(pattern.event, ()) if p > after]
        for start, position in enumerate(candidates):
            bindings = self._bind(pattern, self.all[position], bound)
            if bindings is None:
                continue
            positions = [position]
            seen = {_key(self.all[position], pattern.each)}
            for other in candidates[start + 1 :]:
                if len(positions) == pattern.count:
                    break
                extended = self._bind(pattern, self.all[other], bindings)
                key = _key(self.all[other], pattern.each)
                if extended is None or (pattern.each is not None and key in seen):
                    continue
                seen.add(key)
                positions.append(other)
                bindings = extended
            if len(positions) == pattern.count:
                yield tuple(positions), bindings

    def _occurs_between(self, pattern: Pattern, after: int, before: int, bound: Bindings) -> bool:
        return any(
            after < position < before and self._bind(pattern, self.all[position], bound) is not None
            for position in self._by_event.get(pattern.event, ())
        )

    def _bind(self, pattern: Pattern, event: Event, bound: Bindings) -> Bindings | None:
        """Match one event and return the updated variables, or ``None`` if it does not match."""
        bindings = bound
        for path, condition in pattern.conditions:
            actual = look(event, path)
            if path == "instance" and isinstance(condition, Is):
                # The file names its instances, but events carry their numbers.
                if actual not in {self.instances.get(value, value) for value in condition.values}:
                    return None
            elif isinstance(condition, Named) and condition.name not in bindings:
                if actual is None:
                    return None
                bindings = {**bindings, condition.name: actual}
            elif not _meets(condition, actual, bindings):
                return None
        return bindings


def look(event: Any, path: str) -> Any:
    """Return the field at a dotted path, or ``None``. A number selects from a list."""
    for name in path.split("."):
        if isinstance(event, list):
            event = {str(position): entry for position, entry in enumerate(event)}
        if not isinstance(event, dict) or name not in event:
            return None
        event = event[name]
    return event


def _leading_absent(patterns: Patterns) -> Patterns:
    count = next((i for i, pattern in enumerate(patterns) if not pattern.absent), len(patterns))
    return patterns[:count]


def _key(event: Event, path: str | None) -> str:
    return "" if path is None else str(look(event, path))


def _meets(condition: Condition, actual: Any, bindings: Bindings) -> bool:
    match condition:
        case Is(values):
            return any(type(actual) is type(value) and actual == value for value in values)
        case IsPresent():
            return actual is not None
        case Named(name):
            return bool(actual == bindings[name])
        case Above(name):
            return name in bindings and _above(actual, bindings[name])
        case Contains(part):
            return isinstance(actual, str | list) and part in actual


def _above(actual: Any, other: Any) -> bool:
    if isinstance(actual, int) and isinstance(other, int):
        return actual > other
    try:
        return ballot_key(actual) > ballot_key(other)
    except LogFormatError, TypeError:
        return False


def sentence(patterns: Sequence[Pattern]) -> str:
    """Describe patterns for a logged failure, for example ``nack_sent (node n2) x 3``."""
    parts = []
    for pattern in patterns:
        fields = ", ".join(
            f"{path} {_condition_text(condition)}" for path, condition in pattern.conditions
        )
        text = pattern.event + (f" ({fields})" if fields else "")
        if pattern.count > 1:
            text += f" x {pattern.count}"
        parts.append("no " + text if pattern.absent else text)
    return ", then ".join(parts)


def _condition_text(condition: Condition) -> str:
    match condition:
        case Is(values):
            return " or ".join("none" if value is None else str(value) for value in values)
        case IsPresent():
            return "given"
        case Named(name):
            return f"${name}"
        case Above(name):
            return f"above ${name}"
        case Contains(part):
            return f"with {part}"
