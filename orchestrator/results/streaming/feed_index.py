"""An index of a live run's feed, from which a few instances at a time are loaded for checking.

The feed is the run's append-only log file. The events stay in that file. The index holds two
integers per event: the event's offset in the file, and its sequence number.

A node's ``pieces`` are the ranges of its log that the run covers, one for each incarnation (start)
of the node.
"""

import json
import os
from array import array
from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import chain
from sys import intern
from typing import Any, BinaryIO, Final

from orchestrator.results.journal import NODE as LAB
from orchestrator.results.streaming.moving_cut import At
from paxos.checker.input.reader import USED, collect
from paxos.checker.log import Log, Span
from paxos.checker.order.keys import key_at, parse_event_id
from paxos.checker.results.explanations import ALSO
from paxos.checker.run_description import Run
from paxos.events import Event
from paxos.events.earlier import EARLIER_PREFIX

_OUTLINE_FIELDS: Final = ("incarnation", "seq", "instance", "cause", "message", "of", "behind")
_INDEXED_EVENTS: Final = USED.union(ALSO)
_REQUEST_EVENTS: Final = frozenset({"propose_invoked", "propose_received"})
_TYPICAL_LINE_BYTES: Final = 2048


def outline(event: Event, offset: int) -> Event:
    """Reduce an event to the fields that the consistent cut and the index need."""
    reduced: Event = {name: event[name] for name in _OUTLINE_FIELDS if name in event}
    reduced.update(node=intern(event["node"]), event=intern(event["event"]), offset=offset)
    return reduced


class FeedIndex:
    """The positions of a feed's events, by instance.

    Attributes:
        count: the number of events that were added.
        requested: the instances in which the orchestrator or an external client has proposed.
    """

    def __init__(self, feed: BinaryIO) -> None:
        self.count = 0
        self.requested: set[int] = set()
        self._feed = feed
        # The key ``None`` holds the events that belong to no instance.
        self._offsets: dict[int | None, array[int]] = {None: array("Q")}
        self._spans: dict[str, dict[int, Span]] = {}
        self._exits: list[Event] = []
        self._other_counts: Counter[int] = Counter()
        self._addressed: set[int] = set()

    def add(
        self, outlines: Iterable[Event], instances: Collection[int], starts: Mapping[str, At]
    ) -> set[int]:
        """Add events that :func:`outline` reduced; return the ``instances`` that got new events."""
        changed = set()
        for event in outlines:
            self.count += 1
            spans = self._spans.setdefault(event["node"], {})
            if event["incarnation"] not in spans:
                spans[event["incarnation"]] = Span()
            spans[event["incarnation"]].numbers.append(event["seq"])
            instance = event.get("instance")
            if instance is not None and instance not in instances:
                self._other_counts[instance] += 1
            if event["event"] == "propose_invoked":
                self._addressed.add(event["instance"])
            if event["event"] in _REQUEST_EVENTS and event.get("cause") is None:
                self.requested.add(event["instance"])
            # Index other instances too, because a later command may add one to the run.
            if event["event"] in _INDEXED_EVENTS:
                self._offsets.setdefault(instance, array("Q")).append(event["offset"])
                if instance is not None and instance in instances:
                    changed.add(instance)
            if event["event"] == "node_exited" and not _exited_earlier(event, starts):
                self._exits.append(event)
        return changed

    def load(self, run_description: Mapping[str, Any], instances: Collection[int] | None) -> Log:
        """Load the events of ``instances``, or of all the run's instances if it is ``None``.

        Raises:
            LogFormatError: an event or the run's description is malformed.
        """
        names = {
            name: number
            for name, number in run_description["instances"].items()
            if instances is None or number in instances
            # The state from before the run is logged ahead of the first proposal.
            if number in self._addressed or not name.startswith(EARLIER_PREFIX)
        }
        # A long run is split into parts. A node that is down or paused when a new part starts may
        # have no event in that part.
        silent = run_description["members"] if run_description.get("previous_part") else ()
        pieces = self._pieces()
        pieces |= {node: [] for node in silent if node not in pieces}
        run = Run.parse({**run_description, "instances": names, "pieces": pieces})
        offsets = chain(*(self._offsets.get(key, ()) for key in {None, *names.values()}))
        log = collect(map(self._read, sorted(offsets)), run, trusted=True, also=ALSO)
        # Without this, the checker would report the events that were not loaded as missing.
        log.spans = self._spans
        log.line_count = self.count
        others = self._other_counts.keys() - run_description["instances"].values()
        log.other_line_count = sum(self._other_counts[number] for number in others)
        log.other_instance_count = len(others)
        return log

    def _pieces(self) -> dict[str, list[dict[str, int | None]]]:
        ends = [
            {"node": node, "incarnation": incarnation, "seq": seq, "event": ""}
            for node, spans in self._spans.items()
            for incarnation, span in spans.items()
            for seq in (span.numbers[0], span.last)
        ]
        return pieces_of([*ends, *self._exits])

    def _read(self, offset: int) -> Event:
        size = _TYPICAL_LINE_BYTES
        data = os.pread(self._feed.fileno(), size, offset)
        while len(data) == size and b"\n" not in data:
            size *= 8
            data = os.pread(self._feed.fileno(), size, offset)
        event: Event = json.loads(data.partition(b"\n")[0])
        # The rules check actions, not the states that nodes report.
        event.pop("before", None)
        event.pop("after", None)
        return event


def _exited_earlier(event: Event, starts: Mapping[str, At]) -> bool:
    """Return whether a node exited before its log starts in this part of the run.

    Such an exit is in the log because each new part repeats the faults that are still active.
    """
    start = key_at(*starts.get(event["of"], (0, 0)))
    behind = map(parse_event_id, event.get("behind", ()))
    return any(node == event["of"] and key < start for node, key in behind)


def pieces_of(events: Sequence[Event]) -> dict[str, list[dict[str, int | None]]]:
    """Return the range of each node's log that the events cover, as ``pieces`` of ``run.json``.

    A node's current incarnation counts as complete up to its last event, unless the
    orchestrator saw it exit. In that case the checker requires evidence of its final state.
    """
    pieces: dict[str, list[dict[str, int | None]]] = {}
    for event in events:
        node = event["node"]
        if node == LAB:
            continue
        node_pieces = pieces.setdefault(node, [])
        if not node_pieces or node_pieces[-1]["incarnation"] != event["incarnation"]:
            if node_pieces:
                node_pieces[-1]["last"] = None
            first = 1 if node_pieces else event["seq"]
            node_pieces.append({"incarnation": event["incarnation"], "first": first, "last": None})
        node_pieces[-1]["last"] = event["seq"]
    exits = Counter(event["of"] for event in events if event["event"] == "node_exited")
    for node, count in exits.items():
        if node in pieces and count >= len(pieces[node]):
            pieces[node][-1]["last"] = None
    return pieces
