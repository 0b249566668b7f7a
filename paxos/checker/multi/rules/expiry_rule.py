"""L5: a node times a lease out only after it has waited for the lease's whole time to live.

Timestamps prove nothing, so the rule adds up the ticks of the node's lease timer that started after
the node applied the grant or renewal. It reads ``multi_timer_set``, because a node logs that event
in order with its applied slots. The event of a timer that fires can overtake them during a sync.

So the rule trusts the timer, but not the node's count. An ``expire`` for an outdated stamp is no
violation, because the store ignores it.
"""

from bisect import bisect_left
from collections import defaultdict
from typing import Final

from paxos.checker.multi.carried import CarriedState
from paxos.checker.multi.labels import lease_text
from paxos.checker.multi.log_facts import Process, process_of
from paxos.checker.multi.projection import Placed
from paxos.checker.multi.rules.node_rules import NodeRules
from paxos.checker.multi.rules.store_rules import StoreRules
from paxos.checker.multi.tally import Tally
from paxos.events import Event, event_id_of

RULE: Final = "L5"
TIMEOUTS: Final = "timeout"
"""The label under which the rule counts the timeouts that it cannot check."""
MAX_TIMEOUT_COUNT: Final = 4096
"""How many timeouts are passed on, as the sources of an ``expire`` that is proposed later."""


class _Ticks:
    """The ticks of one process: the slots at which it started some, and the time before each."""

    def __init__(self) -> None:
        self.slots: list[int] = []
        self.before_ms: list[int] = []
        self.total_ms = 0

    def add(self, slot: int, duration_ms: int) -> None:
        if not self.slots or slot > self.slots[-1]:
            self.slots.append(slot)
            self.before_ms.append(self.total_ms)
        self.total_ms += duration_ms

    def before(self, slot: int) -> int:
        """Return the time of the ticks that started before the process had reached a slot."""
        index = bisect_left(self.slots, slot)
        return self.before_ms[index] if index < len(self.slots) else self.total_ms


class ExpiryRule:
    """A reader of the merged log that checks the timeouts once the model has run all slots."""

    def __init__(
        self, tally: Tally, nodes: NodeRules, store: StoreRules, carried: CarriedState
    ) -> None:
        self._tally = tally
        self._nodes = nodes
        self._store = store
        self._carried = carried
        self._earlier = set(carried.timeouts)
        self._ticks: defaultdict[Process, _Ticks] = defaultdict(_Ticks)
        for node, incarnation, slot, duration_ms in carried.ticks:
            self._ticks[node, incarnation].add(slot, duration_ms)
        # Each event, one of its commands, and the time of its process's ticks until then.
        self._timeouts: list[tuple[Placed, Event, int]] = []

    @property
    def is_used(self) -> bool:
        """Whether the log has a timeout."""
        return bool(self._timeouts)

    def add(self, placed: Placed) -> None:
        """Take the next event, after ``nodes`` has taken it."""
        event = placed[1]
        if event["event"] == "multi_timer_set" and event["timer"] == "lease":
            self._ticks[process_of(event)].add(self._nodes.slot_of(event) or 0, event["after_ms"])
        elif event["event"] == "leases_timed_out":
            total_ms = self._ticks[process_of(event)].total_ms
            self._timeouts += [(placed, command, total_ms) for command in event["commands"]]

    def timed_out_earlier(self, expire: Event) -> bool | None:
        """Return whether an earlier part has the source of an ``expire``; ``None`` if unknown."""
        if _source(expire) in self._earlier:
            return True
        return None if expire["number"] <= self._carried.forgotten_stamp else False

    def finish(self) -> None:
        """Check the timeouts."""
        for placed, command, total_ms in self._timeouts:
            if self._check(placed, *_source(command), total_ms):
                self._tally.checked[RULE] += 1
            else:
                self._tally.skipped[RULE, TIMEOUTS] += 1

    def _check(self, placed: Placed, number: int, lease: str, total_ms: int) -> bool:
        """Report an early timeout, and return whether the log allows a decision."""
        event = placed[1]
        tally = self._tally
        stamp = self._store.stamps.get(number)
        subject = f"{event['node']} timed out {lease_text(lease)}"
        if stamp is None or stamp.lease != lease:
            if stamp is None and not (self._store.has_run_all and tally.shows_all_before(event)):
                return False
            sentence = (
                f"{subject} ({event_id_of(event)}), but no grant or renewal of that lease has the "
                f"stamp {number}"
            )
            tally.broken(RULE, "stamp", placed, sentence)
            return True
        waited_ms = max(0, total_ms - self._ticks[process_of(event)].before(stamp.first_slot))
        if waited_ms < stamp.ttl_s * 1000:
            has_start = self._nodes.shows_arrival_at(process_of(event), stamp.first_slot)
            if not (has_start and tally.is_complete_until(event)):
                return False
            sentence = (
                f"{subject} after waiting for {waited_ms / 1000:g} s ({event_id_of(event)}), but its "
                f"time to live is {stamp.ttl_s} s"
            )
            tally.broken(RULE, "early", placed, sentence, slot=stamp.first_slot)
        return True

    def carry(self, carried: CarriedState) -> CarriedState:
        """Add this rule's state to what the next part gets."""
        stamps = list(self._store.stamps.saved(self._nodes.held_slots()))
        firsts = sorted({stamp.first_slot for stamp in stamps})
        ticks = []
        for process in filter(self._nodes.is_latest, self._ticks):
            own = self._ticks[process]
            counted_ms = 0
            # The rule tells two slots apart only if a stamp's first slot separates them.
            for slot in sorted({*(first - 1 for first in firsts), *own.slots[-1:]}):
                if (total_ms := own.before(slot + 1)) > counted_ms:
                    ticks.append((*process, slot, total_ms - counted_ms))
                    counted_ms = total_ms
        sources = [*self._carried.timeouts, *(_source(command) for _, command, _ in self._timeouts)]
        dropped = (number for number, _ in sources[:-MAX_TIMEOUT_COUNT])
        return carried._replace(
            stamps=stamps,
            ticks=ticks,
            timeouts=sources[-MAX_TIMEOUT_COUNT:],
            forgotten_stamp=max([self._carried.forgotten_stamp, *dropped]),
        )


def _source(expire: Event) -> tuple[int, str]:
    return expire["number"], expire.get("lease", "")
