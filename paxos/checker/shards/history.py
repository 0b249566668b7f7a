"""A log whose events are in a temporary file, and the rules' view of each of its shards."""

import copy
from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import IO, cast

from paxos.checker.collector import Collector
from paxos.checker.gaps import Gaps
from paxos.checker.history import History, find_internal_senders
from paxos.checker.input.reader import USED, load_files, log_files
from paxos.checker.log import Log, drop_events, find_event
from paxos.checker.order.happened_before import Order
from paxos.checker.results.rule_results import RuleResults, apply_once
from paxos.checker.shards.order import ShardedOrder, plan_shards
from paxos.events import Event
from paxos.events.spool import Spool


def spooled(file: IO[bytes], events: Iterable[Event]) -> list[Event]:
    """Store events in a file. The result has every list method that the checker calls."""
    return cast("list[Event]", Spool(file, events))


def load_spooled(paths: Iterable[str | Path], file: IO[bytes], also: Collection[str] = ()) -> Log:
    """Read a log as ``load`` does, but keep its events in a temporary file."""
    new = partial(Collector, store=partial(spooled, file))
    return load_files(log_files(*paths), USED.union(also), new)


def spooled_without(log: Log, file: IO[bytes], event_types: Collection[str]) -> Log:
    """Return what ``log.without`` returns, with the remaining events in a temporary file."""
    events, clashes = drop_events(log.events, log.clashes, event_types, partial(spooled, file))
    return replace(log, events=events, clashes=clashes)


class ShardedLog:
    """A spooled log that is merged and split into shards of about ``shard_events`` events."""

    def __init__(self, log: Log, file: IO[bytes], shard_events: int) -> None:
        self.log = log
        counts = Counter(dict.fromkeys(log.manifest.instances or (), 0))
        for events in log.events.values():
            counts.update(event["instance"] for event in events if "instance" in event)
        self.shards = plan_shards(counts, shard_events)
        self.order = ShardedOrder(log.events, self.shards, file)

    def apply_rules(self, *, with_facts: bool, silence_is_gap: bool) -> Iterator[RuleResults]:
        """Apply every rule to each shard. A result is valid until the next one is requested."""
        gaps = Gaps(self.log, self.order, silence_is_gap=silence_is_gap)
        internal_senders = find_internal_senders(self.log.events, gaps.witnessed)
        for index, numbers in enumerate(self.shards):
            self.order.load(index)
            history = _ShardHistory(self, numbers, gaps, internal_senders)
            yield RuleResults(history, *apply_once(history, with_facts=with_facts))


class _ShardHistory(History):
    """The history of the shard that is loaded. Facts about the whole log stay the same."""

    def __init__(
        self,
        whole: ShardedLog,
        numbers: list[int],
        gaps: Gaps,
        internal_senders: set[tuple[str, str]],
    ) -> None:
        self._whole = whole.log
        self._found: dict[str, Event | None] = {}
        self.internal_senders = internal_senders
        self.logs_requests = bool(whole.order.event_types & {"prepare_received", "accept_received"})
        wanted = {None, *numbers}
        events: dict[str, list[Event]] = {node: [] for node in whole.log.events}
        for event in whole.order.events:
            if event.get("instance") in wanted:
                events[event["node"]].append(event)
        gaps = copy.copy(gaps)
        gaps.nodes = {
            node: replace(own, events=events.get(node, [])) for node, own in gaps.nodes.items()
        }
        self._surveyed = whole.order, gaps, () if whole.log.run is None else numbers
        super().__init__(replace(whole.log, events=events))

    def _survey(self, log: Log, *, silence_is_gap: bool) -> tuple[Order, Gaps, Iterable[int]]:
        del log, silence_is_gap
        return self._surveyed

    def find(self, name: str) -> Event | None:
        """Return the event with this ID, if the checker uses its type.

        In a faulty log, the event may be in another shard.
        """
        if (event := super().find(name)) is not None:
            return event
        if name not in self._found:
            self._found[name] = find_event(self._whole.events, name)
        return self._found[name]
