"""The selection of what the next part of a long run needs to be checked as fully as this one.

The next part gets the model's store at a recent slot, and the events that concern the later slots.
Its check reads these events before its own, so the rules need no state of their own to pass on.
The slot is that of the oldest checkpoint, because a node that restarts applies the slots after
its checkpoint again.

Among the events that are passed on, the merged order stands in for happened-before.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator
from typing import Final

from paxos.checker.history import order_of
from paxos.checker.multi.calls import Call, CallLog, name_of
from paxos.checker.multi.commands import WRITES
from paxos.checker.multi.kinds import OF_ONE_SLOT, PHASE_1, PHASE_2, WHOLE_DISK
from paxos.checker.multi.log_facts import LogFacts, Process, process_of
from paxos.checker.multi.projection import Placed, slots_named
from paxos.events import Event, event_id_of

MIN_SLOT_COUNT: Final = 64
"""How many applied slots are passed on after a checkpoint too, for the messages that come late."""
MAX_SLOT_COUNT: Final = 600
MAX_BATCH_BYTES: Final = 2 << 20
"""The most applied slots to pass on, and their total size, however far a node is behind."""
MAX_UNANSWERED_COUNT: Final = 4096

_PROGRESS_EVENTS: Final = frozenset({"slot_applied", "snapshot_installed", "epoch_started"})
_ELECTION_EVENTS: Final = PHASE_1 | {"multi_round_persisted"}
_MESSAGE_FIELDS: Final = (
    "event",
    "node",
    "incarnation",
    "to",
    "source",
    "slot",
    "ballot",
    "value",
    "promised",
    "ignored",
)

_Ballot = tuple[int, str]
"""An epoch and a ballot."""


class Handover:
    """A reader of the merged log that finds the events to pass on."""

    def __init__(self, facts: LogFacts, calls: CallLog) -> None:
        self._facts = facts
        self._calls = calls
        self._checkpoints: dict[str, int] = {}
        self._sizes: dict[int, int] = {}
        # The place of the latest event of each kind that describes a node's current state.
        self._latest: dict[Hashable, int] = {}
        self._promises: dict[Hashable, str] = {}
        self._promise_changes: set[int] = set()
        # The ballots that may still matter: each node's latest Prepares and its latest Promise.
        self._ballots: dict[Hashable, _Ballot] = {}
        self._last_slots: dict[_Ballot, int] = {}
        self._invoked: dict[int, str] = {}
        self._completed: set[str] = set()

    def add(self, placed: Placed) -> None:
        """Take the next event, after ``facts`` has taken it."""
        place, event = placed
        event_type = event["event"]
        node = event["node"]
        if event_type in _PROGRESS_EVENTS:
            self._latest["position", node] = place
            if event_type == "slot_applied":
                value = event["value"]
                self._sizes[event["slot"]] = len(value) if type(value) is str else value["bytes"]
            elif event_type == "epoch_started":
                self._latest.setdefault(("epoch", event["epoch"]), place)
        elif event_type == "multi_persisted":
            self._note_promise(placed)
        elif event_type in WHOLE_DISK:
            self._note_promise(placed)
            self._checkpoints[node] = event["slot"]
            self._latest[event_type, self._disk(event)] = place
        elif event_type == "slot_opened":
            ballot = self._ballot_of(event)
            self._last_slots[ballot] = max(event["slot"], self._last_slots.get(ballot, 0))
        elif event_type == "multi_prepare_sent":
            self._ballots["own", self._disk(event)] = self._ballot_of(event)
        elif event_type == "multi_prepare_received":
            # The record and the Promise that follow from it may be in the next part.
            self._ballots["received", self._disk(event)] = self._ballot_of(event)
        elif event_type == "multi_promise_sent":
            self._ballots["promised", self._disk(event)] = self._ballot_of(event)
        elif event_type == "command_invoked":
            self._invoked[event["operation"]] = event_id_of(event)
        elif event_type == "command_completed":
            self._completed.add(self._invoked.pop(event["operation"], ""))

    def first_slot(self, members: Iterable[str], min_slot: int) -> int:
        """Return the first slot whose events are passed on. It is not below ``min_slot``."""
        oldest = min((self._checkpoints.get(node, 0) for node in members), default=0)
        size = 0
        for count, slot in enumerate(sorted(self._sizes, reverse=True)):
            size += self._sizes[slot]
            is_enough = count >= MIN_SLOT_COUNT and slot <= oldest
            if is_enough or count >= MAX_SLOT_COUNT or size > MAX_BATCH_BYTES:
                return max(min_slot, slot)
        return min_slot

    def events(self, merged: Iterable[Placed], first: int) -> tuple[list[Event], bool]:
        """Return the events to pass on, and whether they have every write that may yet run."""
        calls, has_all_writes = self._open_calls(first)
        kept = list(self._select(merged, first, calls))
        processes: set[Process] = {process_of(event) for _, event in kept}
        starts = [event for process, event in self._facts.starts.items() if process in processes]
        return starts + [event for _, event in kept], has_all_writes

    def _disk(self, event: Event) -> Hashable:
        start = self._facts.starts.get(process_of(event))
        return event["node"], start.get("disk") if start else None

    def _note_promise(self, placed: Placed) -> None:
        place, event = placed
        disk = self._disk(event)
        previous = self._promises.get(disk)
        if previous is None or order_of(event["promised"]) != order_of(previous):
            self._promises[disk] = event["promised"]
            self._latest["promise", disk] = place
            self._promise_changes.add(place)

    def _open_calls(self, first: int) -> tuple[list[Call], bool]:
        unanswered = [call for call in self._calls.calls if call.answer is None]
        dropped = set(unanswered[:-MAX_UNANSWERED_COUNT])
        calls = [
            call
            for call in self._calls.calls
            if call not in dropped
            if call.answer is None
            or call.answer.header["slot"] >= first
            or self._awaits_reply(call)
        ]
        return calls, not any(call.command["op"] in WRITES for call in dropped)

    def _awaits_reply(self, call: Call) -> bool:
        """Return whether one of the orchestrator's clients has yet to log the reply to a call."""
        return "cause" in call.command and call.command["cause"] not in self._completed

    def _select(self, merged: Iterable[Placed], first: int, calls: list[Call]) -> Iterator[Placed]:
        commands: defaultdict[int, list[Event]] = defaultdict(list)
        for call in calls:
            command = {name: field for name, field in call.command.items() if name != "cause"}
            commands[call.arrival.place].append(
                call.command if self._awaits_reply(call) else command
            )
        unanswered = {name_of(call.command) for call in calls if call.answer is None}
        places = {*self._latest.values(), *(call.answer.place for call in calls if call.answer)}
        # Every later call must see what the answer with the highest revision showed.
        answers = (m for m in self._calls.moments if m.header.get("slot", first) < first)
        places.update(answer.place for answer in sorted(answers, key=lambda m: m.age)[-1:])
        ballots = {ballot for ballot, slot in self._last_slots.items() if slot >= first}
        ballots.update(self._ballots.values())
        promised = {ballot for _, ballot in ballots}
        invoked = set(self._invoked.values())

        messages: set[tuple[str, ...]] = set()
        for place, event in merged:
            event_type = event["event"]
            if event_type in PHASE_2 and event["slot"] >= first:
                # A leader without a quorum repeats its Accepts for as long as it is cut off.
                message = tuple(str(event.get(name)) for name in _MESSAGE_FIELDS)
                if message not in messages:
                    messages.add(message)
                    yield place, event
            elif place in commands:
                yield place, event | {"commands": commands[place]}
            elif (
                place in places
                or (event_type in OF_ONE_SLOT and event["slot"] >= first)
                or (event_type in WHOLE_DISK and max([event["slot"], *slots_named(event)]) >= first)
                or (place in self._promise_changes and event["promised"] in promised)
                or (event_type in _ELECTION_EVENTS and self._ballot_of(event) in ballots)
                or (event_type == "command_abandoned" and name_of(event) in unanswered)
                or (event_type == "command_invoked" and event_id_of(event) in invoked)
            ):
                yield place, event

    def _ballot_of(self, event: Event) -> _Ballot:
        ballot = event.get("ballot") or f"{event['round']}.{event['node']}"
        return self._facts.epochs.of(event["slot"]), ballot
