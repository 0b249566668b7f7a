"""The receiver of a live run's events, which keeps in memory only what commands need."""

from collections.abc import Callable, Mapping, Sequence
from operator import itemgetter
from sys import intern
from typing import Final

from orchestrator.backends.base import Sink
from orchestrator.harness.log_watcher import Start, Watch, repeats_incarnation
from orchestrator.live.recording.packed_lines import PackedEvents
from orchestrator.results.journal import NODE as LAB
from orchestrator.results.streaming.moving_cut import At
from paxos.events import Event, node_key
from paxos.scenario import IndexedEvents
from paxos.scenario.model import Learned

_NEEDED_FOR_CUT: Final = ("incarnation", "seq", "cause")


class LiveWatch(Watch):
    """A ``Watch`` that passes events on to the current part of the run.

    Args:
        on_orchestrator_event: receives each event of the orchestrator.

    Attributes:
        part_count: the number of events in the current part.
        highest_instance: the highest instance that an event has named.
        learned: maps the number of each named instance to the value that each node has learned.
        shut_down: the last position of each node that stopped after :meth:`end_at_shutdown`.
        before_run: the events that arrived before :meth:`begin`. The caller clears this list.
        repeated_starts: (last event, ``node_started``) for each process that has repeated an
            incarnation. Its events are dropped, because their IDs are taken. The caller removes
            entries.
    """

    def __init__(
        self,
        instances: Mapping[str, int],
        part: Sink,
        on_orchestrator_event: Callable[[Event], None],
    ) -> None:
        self._packed = PackedEvents(instances)
        self.before_run: list[Event] = []
        super().__init__(
            instances,
            self._pass_on,
            index=self._packed,
            keeps_all=False,
            on_early_events=self.before_run.extend,
            admit=self._belongs_to_run,
        )
        self._part = part
        self._on_orchestrator_event = on_orchestrator_event
        self._part_began = 0
        self._old_part: Sink | None = None
        self._late: dict[str, list[Event]] = {}
        self._stopping: dict[str, int] = {}
        self.shut_down: dict[str, At] = {}
        self.repeated_starts: list[tuple[Event, Event]] = []
        self.part_count = 0
        self.highest_instance = 0
        # The Multi-Paxos event that opened the highest slot or began the highest epoch.
        self.latest_slot: Event | None = None
        self.learned: dict[int, dict[str, str]] = {}

    def update_instances(self) -> None:
        """Start watching the instances that were added to the mapping."""
        with self.lock:
            self._packed.update_instances()

    def add_learned(self, number: int, values: Mapping[str, str]) -> None:
        """Note what the nodes had learned in an instance before it was watched."""
        with self.lock:
            self.learned[number] = {**values, **self.learned.get(number, {})}

    def end_at_shutdown(self, node: str, incarnation: int) -> None:
        """End a node's log just before this incarnation's last event, ``node_stopped``.

        The shutdown that ends a run is not a fault. With that event, the web UI and `whatif` would
        find every node down at the end of the run.
        """
        self._stopping[node] = incarnation

    def events_of(self, instances: set[int]) -> list[Event]:
        """Return the type and instance of each event in these instances."""
        # Equal events share one dict, which keeps the list small.
        shared: dict[tuple[str, int], Event] = {}
        with self.lock:
            return [
                shared.setdefault(
                    (event["event"], number), {"event": event["event"], "instance": number}
                )
                for event in self.events.all
                if (number := event.get("instance", 0)) in instances
            ]

    def await_learned(self, condition: Learned, members: Sequence[str], timeout_s: float) -> None:
        """Wait until nodes have learned a value, in this part of the run or an earlier one.

        Raises:
            TimeoutError: some nodes did not learn it in time. The message says what each node has
                learned.
        """
        nodes = set(condition.by or members)
        number = self.events.instances[condition.instance]

        def all_know(_events: IndexedEvents) -> bool | None:
            learned_values = self.learned.get(number, {})
            return (
                all(
                    n in learned_values and condition.value in (None, learned_values[n])
                    for n in nodes
                )
                or None
            )

        if not self.wait_for(all_know, timeout_s):
            learned_values = sorted(dict(self.learned.get(number, {})).items())
            listed = ", ".join(f"{node} {value}" for node, value in learned_values)
            raise TimeoutError(
                f"after {timeout_s:g} s not all of {', '.join(sorted(nodes, key=node_key))} "
                f"had learned {condition.value or 'a value'}; learned so far: {listed or 'nothing'}"
            )

    # --- moving to the next part ------------------------------------------------------

    def switch(self, part: Sink) -> tuple[dict[str, At], int]:
        """Send events to a new part. The old one gets the nodes' events until :meth:`end_part`.

        Returns:
            Each node's last position and the highest instance, both before the new part.
        """
        with self.lock:
            self._old_part = self._part
            self._part = part
            self._late = {}
            self.part_count = 0
            return self.positions(), self.highest_instance

    def end_part(self, ends: dict[str, At], timeout_s: float) -> dict[str, At]:
        """Wait for node events up to a consistent cut at or after ``ends``; return the cut."""
        if self.await_ends(ends, timeout_s):
            ends = self.await_consistent_cut(ends, lambda: self._late, timeout_s)
        with self.lock:
            self._old_part = None
            self._late = {}
        return ends

    def forget_old_events(self) -> None:
        """Forget the events that precede the part that just ended, and instances with no name."""
        with self.lock:
            self._packed.drop_before(self._part_began)
            self._part_began = len(self.events.all)
            self.update_instances()
            named_instances = set(self.events.instances.values())
            self.learned = {
                key: learned_values
                for key, learned_values in self.learned.items()
                if key in named_instances
            }

    # --- called with the lock held ------------------------------------------------------

    def _belongs_to_run(self, event: Event) -> bool:
        """Note a node's shutdown or repeated incarnation; return whether its log continues."""
        node = event["node"]
        if event["event"] == "node_stopped" and event["incarnation"] == self._stopping.get(node):
            self.shut_down[node] = event["incarnation"], event["seq"] - 1
        if node in self.shut_down:
            return False
        if event["event"] == "node_started" and (node_events := self.of_node(node)):
            last = node_events[-1]
            if repeats_incarnation(event, last):
                self.repeated_starts.append((last, event))
                self.add_node(node, Start(last["incarnation"] + 1, 1))
        return True

    def _pass_on(self, events: list[Event]) -> None:
        self._part(events)
        self.part_count += len(events)
        for event in events:
            self.highest_instance = max(self.highest_instance, event.get("instance") or 0)
            if event["node"] == LAB:
                self._on_orchestrator_event(event)
            elif event["event"] in {"value_learned", "state_recovered"} and self._packed.keeps(
                event
            ):
                self._note_learned(event)
            elif event["event"] in {"slot_opened", "epoch_started"}:
                self.latest_slot = max(self.latest_slot or event, event, key=itemgetter("slot"))
        if self._old_part is not None:
            self._pass_to_old_part(self._old_part, events)

    def _pass_to_old_part(self, part: Sink, events: Sequence[Event]) -> None:
        late = [event for event in events if event["node"] != LAB]
        part(late)
        for event in late:
            reduced: Event = {name: event[name] for name in _NEEDED_FOR_CUT if name in event}
            self._late.setdefault(event["node"], []).append(reduced)

    def _note_learned(self, event: Event) -> None:
        learned_values = self.learned.setdefault(event["instance"], {})
        # A learned value is written without a sync, so a restart may have lost it.
        learned = event if event["event"] == "value_learned" else event.get("learned")
        if learned is None:
            learned_values.pop(event["node"], None)
        else:
            value = learned["value"]
            text = f"a value of {value['bytes']} bytes" if isinstance(value, dict) else value
            learned_values[intern(event["node"])] = intern(text)
