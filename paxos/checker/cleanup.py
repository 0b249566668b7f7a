"""The cleanup of a ``Log`` after reading: sort it, drop duplicates, and end it with the run."""

from array import array
from bisect import bisect_right
from collections.abc import Iterable
from itertools import pairwise, starmap
from operator import itemgetter, lt
from typing import Any, Final

from paxos.checker.log import Clash, Log, Span, Store
from paxos.checker.order.keys import Key, event_id_at, key_at, key_of
from paxos.checker.run_description import Piece

# It orders events as ``key_of`` does, and is faster.
_INCARNATION_AND_SEQ: Final = itemgetter("incarnation", "seq")


def sort_writer(log: Log, node: str, store: Store) -> None:
    """Sort a writer's events and drop duplicates. Record a clash if different events share an ID."""
    spans = log.spans[node].values()
    if len(spans) == 1 and all(span.is_unbroken for span in spans):
        return
    for span in spans:
        if not _is_ascending(span.numbers):
            span.numbers = array("Q", sorted(span.numbers))
    events = log.events.get(node, [])
    if _is_ascending(map(_INCARNATION_AND_SEQ, events)):
        return
    distinct = store(())
    for event in sorted(events, key=key_of):
        key = key_of(event)
        if not distinct or key_of(distinct[-1]) != key:
            distinct.append(event)
        elif distinct[-1] != event:
            reason = f"two different events have the ID {event_id_at(node, key)}"
            log.clashes.append(Clash(node, key, reason))
    log.events[node] = distinct


def drop_later_runs(log: Log, node: str, final: Piece, store: Store) -> None:
    """Remove the events that a later run appended to a node's file, after the piece ``final``."""
    last = _last_kept(log, node, final)
    events = log.events.setdefault(node, [])
    if events and key_of(events[-1]) > last:
        log.events[node] = store(event for event in events if key_of(event) <= last)
        log.outside_count += sum("instance" in event for event in events if key_of(event) > last)
    spans = log.spans[node]
    for incarnation, span in list(spans.items()):
        last_seq = last - key_at(incarnation, 0)
        del span.numbers[bisect_right(span.numbers, last_seq) :]
        if not span.numbers:
            del spans[incarnation]


def _last_kept(log: Log, node: str, final: Piece) -> Key:
    """Return the position up to which a node's events count as part of the run."""
    spans = log.spans[node]
    last = key_at(final.incarnation + 1, 0)
    if final.last is not None:
        # The consecutive events after the recorded end are kept, because the logs of other nodes
        # may end later and refer to them.
        hole = next(spans.get(final.incarnation, Span()).holes(final.last + 1), None)
        return last if hole is None else key_at(final.incarnation, hole.first - 1)
    # The process exited, so the events in which the next one reports its recovered state are kept.
    following = min((number for number in spans if number > final.incarnation), default=0)
    for event in log.events.get(node, []):
        if event["incarnation"] == following and event["event"] == "node_ready":
            last = key_of(event)
    return last


def _is_ascending(items: Iterable[Any]) -> bool:
    return all(starmap(lt, pairwise(items)))
