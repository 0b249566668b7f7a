"""Searchable events that are kept compressed, because a dict per event takes 20 times the space."""

import marshal
import zlib
from array import array
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Final

from paxos.events import Event
from paxos.scenario import IndexedEvents

_EVENTS_PER_BLOCK: Final = 64
"""The number of events that are compressed together."""


class _Column:
    """The events of one type. A search reads one type, and similar events compress well."""

    def __init__(self) -> None:
        self.places = array("Q")
        """The position of each event among the events of all types."""
        self._blocks: list[bytes] = []
        self._open_block: list[bytes] = []
        # This many events at the start of the first block have been dropped.
        self._dropped = 0
        self._unpacked: tuple[bytes, list[bytes]] = (b"", [])

    def append(self, position: int, event: Event) -> None:
        self.places.append(position)
        self._open_block.append(marshal.dumps(event))
        if len(self._open_block) == _EVENTS_PER_BLOCK:
            self._blocks.append(zlib.compress(marshal.dumps(self._open_block), zlib.Z_BEST_SPEED))
            self._open_block = []

    def at(self, position: int) -> Event:
        block, index = divmod(self._dropped + bisect_left(self.places, position), _EVENTS_PER_BLOCK)
        encoded_events = self._open_block
        if block < len(self._blocks):
            packed = self._blocks[block]
            if self._unpacked[0] is not packed:
                self._unpacked = packed, _load(zlib.decompress(packed))
            encoded_events = self._unpacked[1]
        event: Event = _load(encoded_events[index])
        return event

    def drop_before(self, position: int) -> None:
        """Forget the events before a position, and free the blocks that hold only such events."""
        count = bisect_left(self.places, position)
        block_count, self._dropped = divmod(self._dropped + count, _EVENTS_PER_BLOCK)
        del self._blocks[:block_count], self.places[:count]


def _load(data: bytes) -> Any:
    return marshal.loads(data)  # noqa: S302 - this process wrote the data


class _AllEvents:
    """The events in order of arrival, read like a list. Dropping old events moves no others."""

    def __init__(self) -> None:
        self.first = 0
        self.columns: list[_Column] = []
        self.column_numbers = bytearray()
        """The column of each event. The log format has fewer than 256 types of event."""

    def __len__(self) -> int:
        return self.first + len(self.column_numbers)

    def __getitem__(self, position: int) -> Event:
        return self.columns[self.column_numbers[position - self.first]].at(position)

    def __iter__(self) -> Iterator[Event]:
        return (self[position] for position in range(self.first, len(self)))


class PackedEvents(IndexedEvents):
    """``IndexedEvents`` for a run that adds instances and drops old events. Not thread-safe."""

    def __init__(self, instances: Mapping[str, int]) -> None:
        self._all = _AllEvents()
        self._column_numbers: dict[str, int] = {}
        self._places: dict[str, array[int]] = {}
        super().__init__(instances, self._all, self._places)  # type: ignore[arg-type]

    def keeps(self, event: Event) -> bool:
        """Return whether an event belongs to a named instance, or to none.

        A Multi-Paxos run has no named instances, and keeps all events.
        """
        instance = event.get("instance")
        return instance is None or instance in self.numbers or not self.instances

    def extend(self, events: Iterable[Event]) -> None:
        """Append events."""
        for event in filter(self.keeps, events):
            event_type = event["event"]
            columns = self._all.columns
            if event_type not in self._places:
                self._column_numbers[event_type] = len(columns)
                columns.append(_Column())
                self._places[event_type] = columns[-1].places
            number = self._column_numbers[event_type]
            columns[number].append(len(self._all), event)
            self._all.column_numbers.append(number)

    def drop_before(self, position: int) -> None:
        """Forget the events before a position."""
        del self._all.column_numbers[: position - self._all.first]
        self._all.first = position
        for column in self._all.columns:
            column.drop_before(position)
