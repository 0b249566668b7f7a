"""The replay of a log that is too long to hold the state of all its instances in memory.

Each node's events are split by instance into shards, which wait in a temporary file and are
replayed one after another. The result equals that of ``conform``.
"""

import heapq
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from operator import itemgetter
from typing import IO

from paxos.conformance.replay import NodeReplay, OutOfOrder, Place
from paxos.conformance.verdict import (
    _FROM_THE_WIRE,
    _ORCHESTRATOR,
    SKIPPED,
    Conformance,
    RunSetup,
    _result,
    replay_of,
)
from paxos.events import Line, line_id, node_key
from paxos.events._spool import Spool

_Entry = tuple[Place, Line]
"""A pair: the position of the node's previous event, and the event itself."""


def conform_in_shards(
    lines: Iterable[Line], table: RunSetup | None, file: IO[bytes], shard_instances: int
) -> Conformance:
    """Replay a log as ``conform`` does, with ``file`` as temporary storage.

    Raises:
        OutOfOrder: a node's events are out of order.
    """
    nodes: dict[str, _NodeShards] = {}
    for line in lines:
        node = line["node"]
        if node == _ORCHESTRATOR:
            continue
        if "witnessed" in line:
            return Conformance(SKIPPED, (_FROM_THE_WIRE,), 0, 0, 0, ())
        if node not in nodes:
            nodes[node] = _NodeShards(node, table, file, shard_instances)
        nodes[node].add(line)
    return _result([nodes[node].replay() for node in sorted(nodes, key=node_key)], table)


@dataclass(slots=True)
class _Shard:
    entries: Spool[_Entry]
    instances: set[int] = field(default_factory=set)


class _NodeShards:
    """One node's events, split into shards. Events that concern all instances are stored once."""

    def __init__(self, node: str, table: RunSetup | None, file: IO[bytes], size: int) -> None:
        self._node = node
        self._table = table
        self._file = file
        self._size = size
        self._begin = (0, 0) if table is None else table.begins.get(node, (0, 0))
        self._last: Place = (0, 0)
        self._shared: Spool[_Entry] = Spool(file)
        self._shards = [_Shard(Spool(file))]
        self._shard_of: dict[int, _Shard] = {}

    def add(self, line: Line) -> None:
        place, last = (line["incarnation"], line["seq"]), self._last
        if place == last or place < self._begin:
            return
        if place < last:
            raise OutOfOrder(f"{line_id(line)} comes after {self._node}/{last[0]}/{last[1]}")
        self._last = place
        number = line.get("instance")
        is_replayed = number is not None and (not self._table or number in self._table.instances)
        shard = self._shard(line["instance"]) if is_replayed else None
        # Every shard must notice a new incarnation, a gap or an armed failpoint.
        follows = place == (last[0], last[1] + 1)
        if number is None or not follows or line["event"] == "failpoint_armed":
            self._shared.append((last, line))
        elif shard is not None:
            shard.entries.append((last, line))

    def _shard(self, number: int) -> _Shard:
        if number not in self._shard_of:
            if len(self._shards[-1].instances) == self._size:
                self._shards.append(_Shard(Spool(self._file)))
            self._shards[-1].instances.add(number)
            self._shard_of[number] = self._shards[-1]
        return self._shard_of[number]

    def replay(self) -> NodeReplay:
        """Replay all shards, and return one finished replay with their combined results.

        In rare cases the instances of a node are not independent; see ``NodeReplay._couplings``.
        Shards that depend on the same event are then replayed again, together.
        """
        done: list[tuple[list[_Shard], NodeReplay]] = []
        to_do = [[shard] for shard in self._shards]
        while to_do:
            group = to_do.pop()
            replay = self._replay(group)
            coupled = [one for one in done if one[1]._couplings & replay._couplings]
            if coupled:
                done = [one for one in done if one not in coupled]
                to_do.append(group + [shard for other, _ in coupled for shard in other])
            else:
                done.append((group, replay))
        total, *others = (replay for _, replay in done)
        for other in others:
            total.step_count += other.step_count
            total.effect_count += other.effect_count
            total.shows_states |= other.shows_states
            total._departures += other._departures
        total._departures.sort(key=lambda found: (found.place, found.instance))
        return total

    def _replay(self, shards: list[_Shard]) -> NodeReplay:
        replay = replay_of(self._node, self._table)
        replay._judged = frozenset(number for shard in shards for number in shard.instances)
        for previous, line in self._entries(shards):
            # Act as if the events of other shards had been seen, so that no gap is reported.
            replay._last = previous
            replay.take(line)
        replay.finish()
        # Free the memory that tracks the disk. Only a further incarnation would need it.
        replay._left = replay._judged = None
        return replay

    def _entries(self, shards: list[_Shard]) -> Iterator[_Entry]:
        spools = [self._shared, *(shard.entries for shard in shards)]
        return heapq.merge(*spools, key=itemgetter(0))
