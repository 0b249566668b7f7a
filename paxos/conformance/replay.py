"""Replay of one node's events through the protocol core.

A *step* is the core's handling of one input, and its *effects* are the writes, messages, timers
and replies that the core asks for. An *incarnation* is one process of a node. A *failpoint* is an
injected crash at a given point within a step.

Only the first departure per instance and incarnation is reported, because the states differ from
then on. Each armed failpoint excuses the skipped sends of one step, even without ``failpoint_hit``,
because something else may end the process first. The result is unknown after a gap, or if a run
begins within an incarnation and has no recorded settings.
"""

from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Final

from paxos import protocol
from paxos.conformance import inputs
from paxos.conformance.earlier import follows_from_disk, states_at_start, stored_at_start
from paxos.events import HEADER, Event, event_id_of, narrate, node_key, show
from paxos.events.failpoints import Failpoint
from paxos.events.messages import OPTIONAL
from paxos.events.quorums import UNKNOWN_SIZES, recorded_sizes
from paxos.next_round import NEXT_ROUND_SET, UnusableRound, with_next_round
from paxos.protocol import NodeId, Roles, Settings, Stored
from paxos.recorder import record, recovered_event

Place = tuple[int, int]
"""An event's position in its node's log: incarnation and seq."""

_RUNTIME_FIELDS: Final = ("number", "after_ms")
"""The fields that the core does not decide: a record's number and a timer's random duration."""
_ABSENT: Final = "absent"


class OutOfOrder(Exception):
    """A node's events were passed out of order. The message names one of them."""


@dataclass(frozen=True, slots=True)
class Departure:
    """An event that differs from what the core would have logged.

    Attributes:
        event: the differing event, or the event found in place of the expected one.
        expected: the event that the core would have logged, without the header and the
            fields that the core does not decide; ``None`` if it would have logged nothing.
    """

    instance: int
    event: Event
    expected: Event | None
    sentence: str

    @property
    def place(self) -> tuple[int, Place]:
        """The sort key of the departure."""
        return node_key(self.event["node"]), _place(self.event)


@dataclass(frozen=True, slots=True)
class Present:
    """A node's state in one instance, after the events replayed so far.

    Attributes:
        awaited: the effects of the node's last step that are not yet carried out.
        departure: set if the node's events differ from the core's. The state is then unreliable.
    """

    instance: protocol.Instance
    awaited: tuple[protocol.Effect, ...] = ()
    departure: Departure | None = None


@dataclass(frozen=True, slots=True)
class _Awaited:
    """A pending effect of the current step, with its expected event."""

    effect: protocol.Effect
    event: Event


@dataclass(slots=True)
class _Incarnation:
    """The replay state of one incarnation of a node.

    Attributes:
        settings: the settings of instances without an override.
        overrides: the overrides, as (first instance, last instance, changes), oldest first.
        awaited: maps each instance to the pending effects of its last step.
        interrupted: maps an instance to a provisional departure: the instance handled another input
            before finishing its last step. The departure is reported unless a failpoint turns
            out to explain the missing effects.
        disk: the state that the log shows as written, including an unsynced
            ``value_learned``.
        recovered: the instances that were found on the disk.
        is_ready: whether the node has logged everything that it recovered.
        is_armed: whether a failpoint may have interrupted a step.
        between_sends: the events that armed a ``between_sends`` failpoint not yet fired.
        fired: the events that armed a ``between_sends`` failpoint that has fired.
        last_effect: maps each instance to the event type of the latest effect of its last step.
        departed: the instances that are no longer replayed, each with its departure.
        earlier: the ``earlier_state``, if there is one, of each instance that this incarnation
            may have used before the run.
        skipped: the instances in ``earlier`` that are no longer replayed.
    """

    settings: Settings
    node_id: NodeId
    members: tuple[NodeId, ...]
    is_ready: bool
    roles: Roles = protocol.ROLES
    is_armed: bool = False
    instances: dict[int, protocol.Instance] = field(default_factory=dict)
    overrides: list[tuple[int, int, dict[str, Any]]] = field(default_factory=list)
    awaited: dict[int, deque[_Awaited]] = field(default_factory=dict)
    interrupted: dict[int, Departure] = field(default_factory=dict)
    disk: dict[int, Stored] = field(default_factory=dict)
    recovered: set[int] = field(default_factory=set)
    departed: dict[int, Departure] = field(default_factory=dict)
    between_sends: list[Event] = field(default_factory=list)
    fired: list[Event] = field(default_factory=list)
    last_effect: dict[int, str] = field(default_factory=dict)
    earlier: dict[int, Event | None] = field(default_factory=dict)
    skipped: set[int] = field(default_factory=set)

    def arm(self, event: Event) -> None:
        self.is_armed = True
        if event["failpoint"] == Failpoint.BETWEEN_SENDS:
            self.between_sends.append(event)

    def spend_failpoint(self, number: int, missing: str) -> bool:
        """Consume an armed failpoint that explains a missing send; return whether one did."""
        if self.last_effect.get(number) != missing or not missing.endswith("_sent"):
            return False
        kind = missing.removesuffix("_sent")
        for armed in self.between_sends:
            if armed.get("instance", number) == number and armed.get("message_kind", kind) == kind:
                self.between_sends.remove(armed)
                self.fired.append(armed)
                return True
        return False

    def settings_of(self, number: int) -> Settings:
        settings = self.settings
        for first, last, changes in self.overrides:
            if first <= number <= last:
                settings = replace(settings, **changes)
        return settings

    def configure(self, first: int, last: int, changes: dict[str, Any]) -> None:
        self.overrides.append((first, last, changes))
        for number, instance in self.instances.items():
            if first <= number <= last:
                self.instances[number] = instance.with_settings(self.settings_of(number))

    def set_next_round(self, number: int, event: Event) -> None:
        try:
            self.instances[number] = with_next_round(self.instance(number), event["round"])
        except UnusableRound as error:
            self.departed[number] = Departure(number, event, None, str(error))

    def possible_disk_states(self) -> dict[int, list[Stored]]:
        """Return the states that each instance may have on disk after this incarnation.

        A pending record may or may not have been written. The state of an instance with a
        departure is unknown, so its list is empty.
        """
        by_instance = {number: [stored] for number, stored in self.disk.items()}
        for number, awaited in self.awaited.items():
            states = by_instance.setdefault(number, [Stored()])
            for pending in awaited:
                if isinstance(pending.effect, protocol.Persist):
                    states.append(states[-1].with_record(pending.effect.record))
        unread = [number for number, disk in self.earlier.items() if disk is None]
        return by_instance | {number: [] for number in (*self.departed, *self.skipped, *unread)}

    def restore(self, number: int, stored: Stored) -> None:
        self.disk[number] = stored
        self.instances[number] = protocol.Instance.recovered(
            number, self.node_id, self.members, self.settings_of(number), stored, self.roles
        )

    def instance(self, number: int) -> protocol.Instance:
        return self.instances.get(number) or protocol.Instance.new(
            number, self.node_id, self.members, self.settings_of(number), self.roles
        )


class NodeReplay:
    """A replay of one node's events, in order, that finds departures from the core.

    Only the first departure of each instance in an incarnation is reported, because after it
    the node's state differs from the core's.

    Args:
        members: the cluster's acceptors; empty to take them from ``node_started``.
        checked_instances: the instances to replay; ``None`` for all.
        begin: the position of the first event, if the run begins in the middle of an
            incarnation. The node must not have seen any replayed instance before that event,
            except those in ``earlier``.
        settings: the node's settings at ``begin``; ``None`` if unknown.
        roles: the role classes. Pass a broken variant's to replay that variant's log.
        any_disk: do not compare recovered state, because the storage is a broken variant.
        earlier: the ``earlier_state`` events of all nodes.

    Attributes:
        uncertainties: messages that say what could not be replayed, and why.
        variants: the broken variants that the node reported running.
        shows_states: whether any event records the state after a step.
    """

    def __init__(
        self,
        node: str,
        members: tuple[NodeId, ...] = (),
        checked_instances: frozenset[int] | None = None,
        begin: Place | None = None,
        settings: Mapping[str, Any] | None = None,
        roles: Roles = protocol.ROLES,
        *,
        any_disk: bool = False,
        earlier: Iterable[Event] = (),
    ) -> None:
        self.node: Final = node
        self._roles = roles
        self._any_disk = any_disk
        self._earlier = [
            disk
            for disk in earlier
            if checked_instances is None or disk["instance"] in checked_instances
        ]
        self.step_count = 0
        self.effect_count = 0
        self.uncertainties: list[str] = []
        self.variants: set[str] = set()
        self.shows_states = False
        self._members = members
        self._checked_instances = checked_instances
        self._begin = begin
        self._begin_settings = settings
        self._last: Place = (0, 0)
        self._incarnation: _Incarnation | None = None
        # The states that the disk may hold at the next start; None if unknown.
        self._possible_disk_states: dict[int, list[Stored]] | None = (
            states_at_start(node, self._earlier) if begin is not None else None
        )
        self._departures: list[Departure] = []
        # The positions of the events through which one instance may affect the result of another.
        # Such an event either arms a failpoint that one instance then used up, or reports that
        # the node stopped while effects were pending.
        self._couplings: set[Place] = set()

    def take(self, event: Event) -> None:
        """Replay the next event. Events from before the run are skipped.

        Raises:
            OutOfOrder: the event was written before one that was already replayed.
        """
        place = _place(event)
        if place == self._last or (self._begin is not None and place < self._begin):
            return
        if place < self._last:
            raise OutOfOrder(f"{event_id_of(event)} comes after {self._name(self._last)}")
        if place[0] != self._last[0]:
            self._begin_incarnation(event)
        elif place[1] != self._last[1] + 1 and self._incarnation is not None:
            self._abandon(
                f"events are missing between {self._name(self._last)} and {event_id_of(event)}"
            )
        self._last = place
        if self._incarnation is not None:
            self._follow(self._incarnation, event)

    def present(self, number: int) -> Present | None:
        """Return the node's state in an instance, or ``None`` if it is unknown.

        The node's own log cannot show whether its process is still running.
        """
        incarnation = self._incarnation
        if incarnation is None:
            return None
        return Present(
            incarnation.instance(number),
            tuple(awaited.effect for awaited in incarnation.awaited.get(number, ())),
            incarnation.departed.get(number) or incarnation.interrupted.get(number),
        )

    def finish(self) -> list[Departure]:
        """End the replay, and return the departures in order."""
        self._end_incarnation()
        return self._departures

    # --- incarnations ---------------------------------------------------------

    def _begin_incarnation(self, event: Event) -> None:
        self._end_incarnation()
        place = _place(event)
        if place == (1, 1):
            self._possible_disk_states = {}
        elif place[0] > self._last[0] + 1 and self._last != (0, 0):
            self._possible_disk_states = None
        if event["event"] == "node_started" and place[1] == 1:
            if event["variant"] is not None:
                self.variants.add(event["variant"])
            members = tuple(node_key(member) for member in event["members"])
            self._roles = replace(self._roles, quorums=recorded_sizes(event))
            votes = event.get("votes", True)
            if not votes and self._possible_disk_states is not None:
                # A non-voting node's disk may be a replacement, and holds only learned values.
                self._possible_disk_states = {
                    number: [Stored(learned=state.learned) for state in states]
                    for number, states in self._possible_disk_states.items()
                }
            self._start(members, event["settings"], event_id_of(event), is_ready=False, votes=votes)
        elif place == self._begin:
            if self._begin_settings is None:
                self._abandon(
                    f"the settings of {self.node} at {event_id_of(event)} are not recorded"
                )
            else:
                votes = self._begin_settings.get("votes") is not False
                self._start(
                    self._members, self._begin_settings, "run.json", is_ready=True, votes=votes
                )
                self._restore_earlier()
        else:
            first = self._begin if self._begin and self._begin[0] == place[0] else (place[0], 1)
            self._abandon(f"the log of {self.node} lacks {self._name(first)}")

    def _start(
        self, members: tuple[NodeId, ...], settings: Any, where: str, *, is_ready: bool, votes: bool
    ) -> None:
        node_id = node_key(self.node)
        if node_id not in members or members != tuple(sorted(set(members))):
            self._abandon(f"{where} does not name {self.node} as a member")
            return
        if self._roles.quorums == UNKNOWN_SIZES:
            self._abandon(f"{where} has invalid quorum sizes")
            return
        try:
            core_settings = replace(Settings(), **inputs.settings_of(settings))
        except (AttributeError, ValueError) as error:
            self._abandon(f"{where} has settings that the core does not support: {error}")
            return
        self._incarnation = _Incarnation(
            core_settings, node_id, members, is_ready, self._roles.of_node(votes=votes)
        )

    def _restore_earlier(self) -> None:
        """Give the instances from before the run the state that the disk held at its start."""
        incarnation = self._incarnation
        if incarnation is None:
            return
        for event in self._earlier:
            number = event["instance"]
            incarnation.earlier.setdefault(number, None)
            if event["of"] == self.node:
                incarnation.earlier[number] = event
                incarnation.restore(number, stored_at_start(event))

    def _skips(self, incarnation: _Incarnation, number: int, event: Event) -> bool:
        """Return whether an instance from before the run cannot be replayed, and record why."""
        disk = incarnation.earlier[number]
        votes = incarnation.roles.acceptor is not incarnation.roles.abstainer
        ends_earlier_step = event["event"] in inputs.EFFECTS and number not in incarnation.awaited
        is_known = disk and not ends_earlier_step and follows_from_disk(disk, event, votes=votes)
        if not is_known and number not in incarnation.skipped:
            incarnation.skipped.add(number)
            self.uncertainties.append(
                f"the steps of {self.node} in instance {number} from {event_id_of(event)} on may depend "
                "on what it held in memory before this run"
            )
        return number in incarnation.skipped

    def _end_incarnation(self) -> None:
        if self._incarnation is None:
            return
        # Effects that are still pending do not count as a departure, however the incarnation ended.
        for number, departure in self._incarnation.interrupted.items():
            existing = self._incarnation.departed.get(number)
            if existing is None or departure.place < existing.place:
                self._incarnation.departed[number] = departure
        self._departures += sorted(self._incarnation.departed.values(), key=lambda d: d.place)
        self._couplings.update(map(_place, self._incarnation.fired))
        disk_states = self._incarnation.possible_disk_states()
        if self._incarnation.is_ready:
            self._possible_disk_states = disk_states
        elif self._possible_disk_states is not None:
            # The node exited during recovery. Instances that it had not yet logged as recovered
            # are unchanged on the disk.
            self._possible_disk_states |= disk_states
        self._incarnation = None

    def _abandon(self, why: str) -> None:
        """Stop replaying this incarnation, and record why."""
        self._end_incarnation()
        self._possible_disk_states = None
        self.uncertainties.append(why)

    # --- events ---------------------------------------------------------------

    def _follow(self, incarnation: _Incarnation, event: Event) -> None:
        event_type = event["event"]
        number = event.get("instance")
        if event_type == "settings_changed":
            try:
                changes = inputs.settings_of(event["settings"])
            except (AttributeError, ValueError) as error:
                self._abandon(
                    f"{event_id_of(event)} has settings that the core does not support: {error}"
                )
                return
            incarnation.configure(event["first_instance"], event["last_instance"], changes)
        elif event_type == "node_ready":
            self._check_all_recovered(incarnation, event)
        elif event_type == "node_stopped":
            self._check_effects_finished(incarnation, event)
        elif event_type == "failpoint_armed":
            incarnation.arm(event)
        elif number is None or (
            self._checked_instances is not None and number not in self._checked_instances
        ):
            return
        elif event_type == "failpoint_hit":
            if event["failpoint"] == Failpoint.BETWEEN_SENDS:
                incarnation.interrupted.pop(number, None)
        elif number in incarnation.departed or (
            number in incarnation.earlier and self._skips(incarnation, number, event)
        ):
            return
        elif event_type == "state_recovered":
            self._recover(incarnation, number, event)
        elif event_type == NEXT_ROUND_SET:
            incarnation.set_next_round(number, event)
        elif event_type in inputs.INPUTS:
            self._step(incarnation, number, event)
        elif event_type in inputs.EFFECTS:
            self._compare_effect(incarnation, number, event)

    def _recover(self, incarnation: _Incarnation, number: int, event: Event) -> None:
        """Compare the recovered state with the state that the log shows as written."""
        recovered = inputs.stored_of(inputs.body_of(event))
        incarnation.recovered.add(number)
        incarnation.restore(number, recovered)
        states = None
        if self._possible_disk_states is not None and not self._any_disk:
            # The log shows the state after the roles' own recovery.
            states = [
                self._roles.recover(state)
                for state in self._possible_disk_states.get(number, [Stored()])
            ]
        if states and not any(_can_be_recovery_of(recovered, state) for state in states):
            expected = inputs.comparable(recovered_event(number, states[0]))
            incarnation.departed[number] = _field_mismatch(
                number, event, inputs.body_of(event), expected
            )

    def _check_all_recovered(self, incarnation: _Incarnation, event: Event) -> None:
        """Check that all durable state has been recovered when the node is ready."""
        incarnation.is_ready = True
        disk_states = {} if self._any_disk else self._possible_disk_states or {}
        for number, states in sorted(disk_states.items()):
            if (
                number in incarnation.recovered
                or not states
                or _can_be_recovery_of(Stored(), states[0])
            ):
                continue
            expected = recovered_event(number, states[0])
            incarnation.departed[number] = _unexpected_event(
                number, event, expected, "before this event"
            )

    def _check_effects_finished(self, incarnation: _Incarnation, event: Event) -> None:
        """Check that a node finished its batch of effects before a clean stop.

        A node that stops because its disk failed is exempt. It could not write its record, so
        it must not carry out the effects that wait for that record's sync either.
        """
        awaited = {number: steps[0].event for number, steps in incarnation.awaited.items() if steps}
        failed = any(first["event"] == "state_persisted" for first in awaited.values())
        if awaited and not incarnation.is_armed:
            self._couplings.add(_place(event))
        if incarnation.is_armed or failed:
            return
        for number, first in sorted(awaited.items()):
            if number not in incarnation.departed:
                incarnation.departed[number] = _unexpected_event(
                    number, event, first, "before the node stopped"
                )

    def _step(self, incarnation: _Incarnation, number: int, event: Event) -> None:
        """Pass an input to the core, and compare the resulting event with the logged one."""
        self.step_count += 1
        self.shows_states = self.shows_states or "after" in event
        missing = incarnation.awaited.pop(number, None)
        # At a `between_sends` failpoint, the process keeps running until its first message is
        # answered, and never finishes that step. If something else ends the process meanwhile,
        # the log has no `failpoint_hit`, only the event that armed the failpoint.
        if missing and not incarnation.spend_failpoint(number, missing[0].event["event"]):
            departure = _unexpected_event(number, event, missing[0].event, "before this input")
            if number in incarnation.interrupted or not missing[0].event["event"].endswith("_sent"):
                incarnation.departed[number] = incarnation.interrupted.pop(number, departure)
                return
            incarnation.interrupted[number] = departure
        incarnation.last_effect.pop(number, None)
        body = inputs.body_of(event)
        before = incarnation.instance(number)
        try:
            core_input = inputs.input_of(body)
        except ValueError as error:
            incarnation.departed[number] = Departure(
                number, event, None, f"the core has no such input: {error}"
            )
            return
        after, effects = before.step(core_input)
        recorded = record(core_input, before, effects, after, body.get("cause"))
        expected = _without_newer_fields(body, inputs.comparable(recorded.given))
        if body != expected:
            incarnation.departed[number] = _field_mismatch(number, event, body, expected)
            return
        incarnation.instances[number] = after
        incarnation.awaited[number] = deque(
            _Awaited(effect, inputs.comparable(effect_event))
            for effect, effect_event in zip(effects, recorded.effects, strict=True)
            if effect_event is not None
        )

    def _compare_effect(self, incarnation: _Incarnation, number: int, event: Event) -> None:
        self.effect_count += 1
        incarnation.last_effect[number] = event["event"]
        body = inputs.body_of(event)
        runtime_fields: Event = {name: body.pop(name) for name in _RUNTIME_FIELDS if name in body}
        awaited = incarnation.awaited.get(number)
        if not awaited:
            incarnation.departed[number] = Departure(
                number, event, None, "the core does nothing here"
            )
            return
        first = awaited.popleft()
        expected = _without_newer_fields(body, first.event)
        if body == expected:
            if isinstance(first.effect, protocol.Persist):
                incarnation.disk[number] = incarnation.disk.get(number, Stored()).with_record(
                    first.effect.record
                )
            timer_departure = _timer_departure(number, event, first, runtime_fields)
            if timer_departure is not None:
                incarnation.departed[number] = timer_departure
        elif body["event"] == first.event["event"] and body not in [due.event for due in awaited]:
            incarnation.departed[number] = _field_mismatch(number, event, body, expected)
        else:
            incarnation.departed[number] = _unexpected_event(number, event, first.event, "here")

    def _name(self, place: Place) -> str:
        return f"{self.node}/{place[0]}/{place[1]}"


def _place(event: Event) -> Place:
    return event["incarnation"], event["seq"]


def _without_newer_fields(body: Event, expected: Event) -> Event:
    """Drop from the expected event the optional fields that an older log does not have."""
    optional = OPTIONAL.get(body["event"])
    if not optional:
        return expected
    return {name: part for name, part in expected.items() if name in body or name not in optional}


def _can_be_recovery_of(recovered: Stored, state: Stored) -> bool:
    """Return whether ``state`` can be recovered as ``recovered``.

    A learned value is not synced, so ``recovered`` may lack it.
    """
    return recovered == state or recovered == replace(state, learned=None)


def _unexpected_event(number: int, event: Event, expected: Event, where: str) -> Departure:
    """Build the departure for an event found in place of the expected one."""
    shown = inputs.restored(expected)
    description = narrate({**{name: event[name] for name in HEADER}, **shown})
    return Departure(number, event, shown, f"{where} the core would have logged: {description}")


def _field_mismatch(number: int, event: Event, logged: Event, expected: Event) -> Departure:
    """Build the departure for an event of the expected type with a differing field."""
    path, in_log, in_core = next(_differing(inputs.restored(logged), inputs.restored(expected), ""))
    sentence = f"{path} is {_field_text(path, in_log)}; the core has {_field_text(path, in_core)}"
    return Departure(number, event, inputs.restored(expected), sentence)


def _timer_departure(
    number: int, event: Event, awaited: _Awaited, runtime_fields: Event
) -> Departure | None:
    """Return a departure if a timer's duration is outside the range that the core set."""
    effect = awaited.effect
    if not isinstance(effect, protocol.SetTimer) or (
        effect.least_ms <= runtime_fields["after_ms"] <= effect.most_ms
    ):
        return None
    sentence = f"after_ms is {runtime_fields['after_ms']}; the core allows {effect.least_ms} to {effect.most_ms}"
    return Departure(number, event, inputs.restored(awaited.event), sentence)


def _differing(logged: Any, expected: Any, path: str) -> Iterator[tuple[str, Any, Any]]:
    if isinstance(logged, dict) and isinstance(expected, dict):
        for name in dict.fromkeys([*expected, *logged]):
            inner = f"{path}.{name}" if path else str(name)
            yield from _differing(logged.get(name, _ABSENT), expected.get(name, _ABSENT), inner)
    elif isinstance(logged, list) and isinstance(expected, list) and len(logged) == len(expected):
        for number, (in_log, in_core) in enumerate(zip(logged, expected, strict=True), start=1):
            yield from _differing(in_log, in_core, f"{path} {number}")
    elif logged != expected:
        yield path, logged, expected


def _field_text(path: str, part: Any) -> str:
    text = part if part is _ABSENT else show(path, part)
    return text if len(text) <= 60 else f"{text[:57]}..."
