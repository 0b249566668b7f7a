"""L6: a watch reports each change of its keys exactly once, in order, and as the model made it.

A node logs a reply before the client's filters, and does not log a watch's start or end. Those are
checked only from the clients' own logs, in :mod:`paxos.checker.multi.api`.
"""

import heapq
from math import inf
from typing import Final

from paxos.checker.multi.carried import CarriedState
from paxos.checker.multi.changes import Row
from paxos.checker.multi.data import Key, Range, compact, key_of, sha256
from paxos.checker.multi.labels import key_text
from paxos.checker.multi.log_facts import process_of
from paxos.checker.multi.projection import Placed
from paxos.checker.multi.rules.node_rules import NodeRules
from paxos.checker.multi.rules.store_rules import StoreRules
from paxos.checker.multi.summary import counted
from paxos.checker.multi.tally import Tally
from paxos.events import Event, event_id_of

RULE: Final = "L6"
CONTENTS: Final = "watch content"
GAPS: Final = "watch gap"
"""The labels under which the rule counts the replies that it cannot check, or only in part."""
MAX_WATCH_COUNT: Final = 8192
"""For how many watches the position is passed on. The log does not show when a watch ends."""


class WatchRule:
    """A reader of the merged log that checks each reply when the model reaches its node's slot.

    Attributes:
        is_used: whether the log has a reply.
    """

    def __init__(
        self, tally: Tally, nodes: NodeRules, store: StoreRules, carried: CarriedState
    ) -> None:
        self._tally = tally
        self._nodes = nodes
        self._store = store
        self.is_used = False
        # The revision that each watch has reached. The watch with the latest reply comes last.
        self._reached = {row[:3]: row[3] for row in carried.watches}
        self._forgotten = {row[:2]: row[2] for row in carried.forgotten_watches}
        # A heap: the node's slot, the event, and whether the watch's previous reply is unknown.
        self._waiting: list[tuple[float, Placed, bool]] = []

    def add(self, placed: Placed) -> None:
        """Take the next event, after ``nodes`` has taken it."""
        event = placed[1]
        if event["event"] != "watch_replied":
            return
        self.is_used = True
        process = process_of(event)
        reached = self._reached.pop((*process, event["watch"]), None)
        self._reached[*process, event["watch"]] = event["through"]
        is_unknown = False
        if reached is None:
            is_forgotten = event["watch"] <= self._forgotten.get(process, -1)
            # Before slot 1, a process has no change to report.
            is_unknown = is_forgotten or not self._nodes.shows_arrival_at(process, 1)
        elif event["since"] < reached:
            self._broken(placed, "repeat", f"went back from revision {reached} to {event['since']}")
        elif event["since"] > reached and self._tally.is_complete_until(event):
            self._broken(placed, "jump", f"jumped from revision {reached} to {event['since']}")
        slot = self._nodes.slot_of(event)
        heapq.heappush(self._waiting, (inf if slot is None else slot, placed, is_unknown))

    def check_up_to(self, slot: float) -> None:
        """Check the replies that nodes sent when they had applied at most this slot."""
        while self._waiting and self._waiting[0][0] <= slot:
            own_slot, placed, is_unknown = heapq.heappop(self._waiting)
            omission = self._check(placed, is_reached=own_slot <= self._store.slot)
            self._tally.checked[RULE] += omission != CONTENTS
            if omission or is_unknown:
                self._tally.skipped[RULE, omission or GAPS] += 1

    def _check(self, placed: Placed, *, is_reached: bool) -> str:
        """Compare a reply with the model's changes. Return the label of what stays unchecked."""
        event = placed[1]
        changes = self._store.changes
        keys = Range(placed[1])
        since = event["since"]
        first = event["first"]
        through = event["through"]
        if through > changes.last and is_reached and self._tally.is_complete_until(event):
            deed = f"reported revision {through}, which the applied commands had not reached"
            self._broken(placed, "content", deed)
            return ""
        if through > changes.last or first < changes.first:
            return CONTENTS
        rows = list(changes.rows(keys, since, through))
        if first <= since:
            self._broken(placed, "repeat", f"reported revision {first} after revision {since}")
        elif missed := self._missed(keys, rows, since, first):
            deed = f"skipped the change of {key_text(missed[1])} in revision {missed[0]}"
            self._broken(placed, "gap", deed)
        elif len(rows) != event["change_count"]:
            deed = (
                f"reported {counted(event['change_count'], 'change')} in {_span(event)}, but the "
                f"applied commands made {len(rows):,}"
            )
            self._broken(placed, "content", deed)
        elif sha256(compact([row.fields for row in rows])) != event["digest"]:
            deed = f"reported other changes in {_span(event)} than the applied commands made"
            self._broken(placed, "content", deed)
        # The entry that a change replaced shows when its key last changed before.
        elif since < changes.known_after and not (keys.only and rows and rows[0].previous):
            return GAPS
        return ""

    def _missed(
        self, keys: Range, rows: list[Row], since: int, first: int
    ) -> tuple[int, Key] | None:
        """Return the revision and key of a change above ``since`` and below ``first``."""
        for row in rows:
            for revision in row.previous, row.fields[0]:
                if since < revision < first:
                    return revision, key_of(row.fields[1])
        return self._store.changes.older_change(keys, since)

    def _broken(self, placed: Placed, case: str, deed: str) -> None:
        event = placed[1]
        keys = f"{'the keys from ' * ('end' in event)}{key_text(key_of(event['key']))}"
        sentence = (
            f"{event['node']}'s watch {event['watch']} on {keys} {deed} ({event_id_of(event)})"
        )
        self._tally.broken(RULE, case, placed, sentence)

    def carry(self, carried: CarriedState) -> CarriedState:
        """Add this rule's state to what the next part gets."""
        is_latest = self._nodes.is_latest
        watches = [(*name, rev) for name, rev in self._reached.items() if is_latest(name[:2])]
        forgotten = {key: watch for key, watch in self._forgotten.items() if is_latest(key)}
        for node, incarnation, watch, _ in watches[:-MAX_WATCH_COUNT]:
            forgotten[node, incarnation] = max(watch, forgotten.get((node, incarnation), 0))
        return carried._replace(
            watches=watches[-MAX_WATCH_COUNT:],
            forgotten_watches=[(*process, watch) for process, watch in forgotten.items()],
        )


def _span(event: Event) -> str:
    first = event["first"]
    through = event["through"]
    return f"revision {first}" if first == through else f"revisions {first} to {through}"
