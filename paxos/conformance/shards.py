"""The replay of a log that is too long to hold the state of all its instances in memory.

The replay passes each input that a node logged to the protocol core, and checks that the node
logged the same states, disk writes and messages as the core produces. A difference is a
*departure*.

Each node's events are split by instance into shards, which wait in a temporary file and are
replayed one after another. The result equals that of ``conform``.
"""

import heapq
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from operator import itemgetter
from typing import IO

from paxos.conformance.replay import NodeReplay, OutOfOrder, Place
from paxos.conformance.verdict import Conformance, RunSetup, conform
from paxos.events import Event, event_id_of, node_key
from paxos.events.spool import Spool
from paxos.protocol import ROLES

_Entry = tuple[Place, Event]
"""A pair: the position of the node's previous event, and the event itself."""


def conform_in_shards(
    events: Iterable[Event], setup: RunSetup | None, file: IO[bytes], shard_instances: int
) -> Conformance:
    """Replay a log as ``conform`` does, with ``file`` as temporary storage.

    Raises:
        OutOfOrder: a node's events are out of order.
    """
    nodes: dict[str, _NodeShards] = {}
    for event in events:
        node = event["node"]
        if node == "orchestrator":
            continue
        if "witnessed" in event:
            return conform([event])  # It says why recorded traffic is not replayed.
        if node not in nodes:
            nodes[node] = _NodeShards(node, setup, file, shard_instances)
        nodes[node].add(event)
    return Conformance.of([nodes[node].replay() for node in sorted(nodes, key=node_key)], setup)


@dataclass(slots=True)
class _Shard:
    entries: Spool[_Entry]
    instances: set[int] = field(default_factory=set)


class _ShardReplay(NodeReplay):
    """The finished replay of some of a node's instances."""

    def __init__(
        self,
        node: str,
        setup: RunSetup | None,
        checked_instances: frozenset[int],
        entries: Iterable[_Entry],
    ) -> None:
        if setup is None:
            super().__init__(node, checked_instances=checked_instances)
        else:
            members = tuple(sorted(map(node_key, setup.members)))
            begin = setup.begins.get(node)
            settings = setup.settings.get(node)
            roles = replace(ROLES, quorums=setup.quorums)
            super().__init__(
                node, members, checked_instances, begin, settings, roles, earlier=setup.earlier
            )
        for previous, event in entries:
            # Act as if the events of other shards had been seen, so that no gap is reported.
            self._last = previous
            self.take(event)
        self.finish()
        # Free the memory that tracks the disk. Only a further incarnation would need it.
        self._possible_disk_states = None
        self._checked_instances = None

    def is_coupled_to(self, other: _ShardReplay) -> bool:
        """Return whether the results of two replays depend on the same event."""
        return not self._couplings.isdisjoint(other._couplings)

    def add(self, others: Iterable[_ShardReplay]) -> None:
        """Add the results of the node's other shards."""
        for other in others:
            self.step_count += other.step_count
            self.effect_count += other.effect_count
            self.shows_states |= other.shows_states
            self.uncertainties += [
                uncertainty
                for uncertainty in other.uncertainties
                if uncertainty not in self.uncertainties
            ]
            self._departures += other.finish()
        self._departures.sort(key=lambda departure: (departure.place, departure.instance))


class _NodeShards:
    """One node's events, split into shards. Events that concern all instances are stored once."""

    def __init__(self, node: str, setup: RunSetup | None, file: IO[bytes], size: int) -> None:
        self._node = node
        self._setup = setup
        self._file = file
        self._size = size
        self._begin = (0, 0) if setup is None else setup.begins.get(node, (0, 0))
        self._last: Place = (0, 0)
        self._shared: Spool[_Entry] = Spool(file)
        self._shards = [_Shard(Spool(file))]
        self._shard_of: dict[int, _Shard] = {}
        # A node that has lost an instance from before the run may have no event of it.
        for event in setup.earlier if setup else ():
            self._shard(event["instance"])

    def add(self, event: Event) -> None:
        place = (event["incarnation"], event["seq"])
        last = self._last
        if place == last or place < self._begin:
            return
        if place < last:
            raise OutOfOrder(f"{event_id_of(event)} comes after {self._node}/{last[0]}/{last[1]}")
        self._last = place
        number = event.get("instance")
        is_replayed = number is not None and (not self._setup or number in self._setup.instances)
        shard = self._shard(event["instance"]) if is_replayed else None
        # Every shard must notice a new incarnation, a gap or an armed failpoint.
        follows = place == (last[0], last[1] + 1)
        if number is None or not follows or event["event"] == "failpoint_armed":
            self._shared.append((last, event))
        elif shard is not None:
            shard.entries.append((last, event))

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
        done: list[tuple[list[_Shard], _ShardReplay]] = []
        to_do = [[shard] for shard in self._shards]
        while to_do:
            group = to_do.pop()
            replay = self._replay(group)
            coupled = [pair for pair in done if replay.is_coupled_to(pair[1])]
            if coupled:
                done = [pair for pair in done if pair not in coupled]
                to_do.append(group + [shard for other, _ in coupled for shard in other])
            else:
                done.append((group, replay))
        total, *others = (replay for _, replay in done)
        total.add(others)
        return total

    def _replay(self, shards: list[_Shard]) -> _ShardReplay:
        instances = frozenset(number for shard in shards for number in shard.instances)
        return _ShardReplay(self._node, self._setup, instances, self._entries(shards))

    def _entries(self, shards: list[_Shard]) -> Iterator[_Entry]:
        spools = [self._shared, *(shard.entries for shard in shards)]
        return heapq.merge(*spools, key=itemgetter(0))
