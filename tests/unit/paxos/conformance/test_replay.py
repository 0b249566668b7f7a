"""Tests of the conformance replay: the core's logs conform, and every departure is found.

The logs are simulated and reproducible from their seeds; the scenario tests replay the logs of
real processes. Departures are planted by editing a log.
"""

import copy
import re
from collections.abc import Callable, Iterable
from typing import Any

import pytest

from orchestrator.scenarios.catalog import BROKEN
from orchestrator.scenarios.reading import read_scenario
from paxos.conformance import (
    DEPARTED,
    OK,
    SKIPPED,
    UNKNOWN,
    Conformance,
    OutOfOrder,
    RunSetup,
    conform,
    conform_in_any_order,
)
from paxos.events import Event, event_id_of, messages
from paxos.protocol import ROLES, Roles
from paxos.simulator import Conditions, World
from paxos.simulator.fuzz import run_seed
from paxos.simulator.player import play
from paxos.variant_lookup import implementation_of
from paxos.variants import VARIANTS
from tests.support.core.random_faults import rough_world

SEED = 11
"""Of a world with rivals, kills, refusals and long values."""


@pytest.fixture(scope="module")
def world_log() -> list[Event]:
    """Return the events of a correct run. Copy them before changing them."""
    return rough_world(SEED).lines


def nodes_of(events: Iterable[Event]) -> list[Event]:
    """Return the events without the orchestrator's."""
    return [event for event in events if event["node"] != "orchestrator"]


def find(events: list[Event], event: str, **fields: Any) -> int:
    """Return the index of the first event of a type with these fields."""
    for place, log_event in enumerate(events):
        if log_event["event"] == event and all(
            log_event.get(name) == fields[name] for name in fields
        ):
            return place
    raise AssertionError(f"the log holds no {event} with {fields}")


def renumbered(events: list[Event]) -> list[Event]:
    """Renumber each incarnation's events from 1, so that removals leave no gap."""
    seqs: dict[tuple[str, int], int] = {}
    numbered = []
    for event in events:
        key = (event["node"], event["incarnation"])
        seqs[key] = seqs.get(key, 0) + 1
        numbered.append({**event, "seq": seqs[key]})
    return numbered


def departure(found: Conformance) -> str:
    """Return the sentence of a log's only departure."""
    assert found.verdict == DEPARTED, found.sentence()
    first, *rest = found.departures
    assert not rest, [other.sentence for other in rest]
    return first.sentence


class TestConformingLogs:
    @pytest.mark.parametrize("seed", range(40))
    def test_a_correct_world_conforms(self, seed: int) -> None:
        """Kills, power losses, pauses, cuts, loss and duplicates are no departure."""
        conformance = conform(rough_world(seed).lines)
        assert conformance.verdict == OK or not conformance.step_count, conformance.as_json()

    def test_older_log_may_lack_an_optional_field(
        self, world_log: list[Event], monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """The catalogue must mark it as optional. If the field is present, it is compared."""
        events = copy.deepcopy(nodes_of(world_log))
        nack = events[find(events, "nack_sent")]
        del nack["promised"]
        assert "promised" in departure(conform(events))
        monkeypatch.setitem(messages.OPTIONAL, "nack_sent", ["promised"])
        assert not conform(events).departures
        nack["promised"] = "0.n0"
        assert "promised" in departure(conform(events))

    def test_a_log_may_end_anywhere(self, world_log: list[Event]) -> None:
        """A crash can interrupt a step's effects at any point."""
        events = nodes_of(world_log)
        for end in range(1, len(events), 7):
            conformance = conform(events[:end])
            assert not conformance.departures, (end, conformance.as_json())

    def test_kill_may_leave_an_unlogged_record_on_disk(self) -> None:
        """The next start may or may not find it. Neither is a departure."""
        events = nodes_of(rough_world(SEED).lines)
        place = find(events, "state_persisted", record="acceptor", incarnation=1)
        node, number = events[place]["node"], events[place]["instance"]
        record = {name: events[place][name] for name in ("promised", "accepted")}
        kept = [event for event in events[:place] if event["node"] == node]
        start = {**kept[0], "incarnation": 2}
        states = [
            {**record, "round": -1, "learned": None},
            {"promised": "0.n0", "accepted": None, "round": -1, "learned": None},
        ]
        rounds = [event["round"] for event in kept if event["event"] == "state_persisted"]
        for state in states:
            back = {
                **{name: start[name] for name in ("v", "node", "incarnation", "at_ns")},
                "seq": 2,
                "event": "state_recovered",
                "instance": number,
                **state,
                "round": max(rounds, default=-1),
            }
            assert conform([*kept, start, back]).verdict == OK

    def test_kill_during_start_up_conforms(self) -> None:
        """Instances that were not yet listed are unchanged on the disk."""
        events, start = next(
            (events, recovered)
            for events in (nodes_of(rough_world(seed).lines) for seed in range(40))
            for recovered in events
            if recovered["event"] == "state_recovered" and recovered["promised"] != "0.n0"
        )
        node, incarnation = start["node"], start["incarnation"]
        twice = []
        for event in (event for event in events if event["node"] == node):
            if event["incarnation"] == incarnation and event["event"] == "node_started":
                twice.append(event)
            later = event["incarnation"] >= incarnation
            twice.append({**event, "incarnation": event["incarnation"] + 1} if later else event)
        conformance = conform_in_any_order(twice)
        assert conformance.verdict == OK, conformance.as_json()

    def test_unordered_events_need_conform_in_any_order(self, world_log: list[Event]) -> None:
        """``conform`` requires each node's events in order."""
        backwards = list(reversed(world_log))
        with pytest.raises(OutOfOrder, match="comes after"):
            conform(backwards)
        assert conform_in_any_order(backwards).as_json() == conform(world_log).as_json()

    def test_duplicate_events_count_once(self, world_log: list[Event]) -> None:
        """Merged files may repeat events."""
        twice = conform_in_any_order([*world_log, *world_log])
        assert twice.as_json() == conform(world_log).as_json()


def changed(event: str, change: Callable[[Event], object], **fields: Any) -> Callable[..., None]:
    """Return an edit that changes the first matching event."""

    def plant(events: list[Event]) -> None:
        change(events[find(events, event, **fields)])

    return plant


def removed(event: str, **fields: Any) -> Callable[..., None]:
    """Return an edit that removes the first matching event."""

    def plant(events: list[Event]) -> None:
        del events[find(events, event, **fields)]

    return plant


def repeated(event: str, **fields: Any) -> Callable[..., None]:
    """Return an edit that duplicates the first matching event."""

    def plant(events: list[Event]) -> None:
        place = find(events, event, **fields)
        events.insert(place + 1, dict(events[place]))

    return plant


def swapped(event: str, **fields: Any) -> Callable[..., None]:
    """Return an edit that swaps the first matching event with its node's next in the instance."""

    def plant(events: list[Event]) -> None:
        place = find(events, event, **fields)
        log_event = events[place]
        other = next(
            later
            for later in range(place + 1, len(events))
            if events[later]["node"] == log_event["node"]
            and events[later].get("instance") == log_event["instance"]
        )
        events[place], events[other] = events[other], events[place]

    return plant


PLANTED: dict[str, tuple[Callable[[list[Event]], None], str]] = {
    "a state that the core would not be in": (
        changed(
            "prepare_received",
            lambda event: event["after"]["acceptor"].update(promised="9.n9"),
        ),
        r"after\.acceptor\.promised is 9\.n9; the core has \d+\.n\d",
    ),
    "a state that is not told": (
        changed("prepare_received", lambda event: (event.pop("before"), event.pop("after"))),
        r"before is absent; the core has ",
    ),
    "a reason of its own": (
        changed("accepted_received", lambda event: event.update(ignored="it is Monday")),
        r"ignored is it is Monday; the core has absent",
    ),
    "a quorum that is counted wrong": (
        changed("promise_received", lambda event: event.update(have=["n1", "n2", "n3"])),
        r"have is n1, n2 and n3; the core has n\d",
    ),
    "a promise of a lower ballot": (
        changed("promise_sent", lambda event: event.update(ballot="0.n1")),
        r"ballot is 0\.n1; the core has \d+\.n\d",
    ),
    "a promise that reports another pair": (
        changed(
            "promise_sent",
            lambda event: event.update(accepted={"ballot": "1.n1", "value": "melon"}),
        ),
        r"accepted is .*melon.*; the core has ",
    ),
    "a record that was not asked for": (
        changed("state_persisted", lambda event: event.update(promised="9.n9"), record="acceptor"),
        r"promised is 9\.n9; the core has \d+\.n\d",
    ),
    "another reply": (
        changed(
            "promise_sent",
            lambda event: (
                event.pop("accepted"),
                event.update(event="nack_sent", promised="9.n9", request="prepare"),
            ),
        ),
        r"here the core would have logged: n\d sends Promise",
    ),
    "a record that is missing": (
        removed("state_persisted", record="acceptor"),
        r"here the core would have logged: n\d has it on disk|here the core would have logged: .*disk",
    ),
    "a message that is missing": (
        removed("prepare_sent"),
        r"here the core would have logged: n\d sends (Prepare|Accept)|to is n\d; the core has n\d|here the core would have logged: ",
    ),
    "a message too many": (
        repeated("accepted_sent"),
        r"the core does nothing here|here the core would have logged: ",
    ),
    "a reply ahead of its record": (
        swapped("state_persisted", record="acceptor"),
        r"here the core would have logged: ",
    ),
    "a timer beyond its range": (
        changed("timer_set", lambda event: event.update(after_ms=999_999), timer="patience"),
        r"after_ms is 999999; the core allows 400 to 400",
    ),
    "a timer that the core does not have": (
        changed("timeout_fired", lambda event: event.update(timer="tea")),
        r"the core has no such input: 'tea'",
    ),
    "an effect without an input": (
        changed("learned_received", lambda event: event.update(event="learned_sent", to="n1")),
        r"the core does nothing here",
    ),
}


class TestPlantedDepartures:
    @pytest.mark.parametrize("what", PLANTED)
    def test_departure_is_reported_at_its_location(self, world_log: list[Event], what: str) -> None:
        plant, sentence = PLANTED[what]
        events = copy.deepcopy(nodes_of(world_log))
        plant(events)
        conformance = conform(renumbered(events))
        assert re.search(sentence, departure(conformance)), departure(conformance)
        json = conformance.as_json()
        assert json["departure_count"] == 1
        assert json["departures"][0]["line"].startswith(json["departures"][0]["node"])

    def test_every_missing_effect_is_found(self, world_log: list[Event]) -> None:
        """This holds if the instance has later events in that incarnation."""
        tried = 0
        # A node is replayed from its own lines alone.
        for node in {event["node"] for event in nodes_of(world_log)}:
            events = [event for event in world_log if event["node"] == node]
            assert conform(events).verdict == OK
            for place, event in enumerate(events):
                if not event["event"].endswith(
                    ("_sent", "_persisted", "timer_set", "value_learned")
                ):
                    continue
                number = event.get("instance")
                goes_on = any(
                    later["incarnation"] == event["incarnation"]
                    and later.get("instance") == number
                    and later["event"] != "failpoint_hit"
                    for later in events[place + 1 :]
                )
                if number is None or not goes_on:
                    continue
                tried += 1
                conformance = conform(renumbered(events[:place] + events[place + 1 :]))
                assert conformance.verdict == DEPARTED, event
        assert tried > 100

    def test_clean_stop_must_finish_pending_effects(self) -> None:
        """Only a crash may drop the last effects."""
        world = World(SEED, 3)
        world.propose(0, 1, "apple")
        world.run()
        world.nodes[2].ask_to_stop()
        events = nodes_of(world.lines)
        assert conform(events).verdict == OK
        (stopped,) = [event for event in events if event["event"] == "node_stopped"]
        own = [event for event in events if event["node"] == "n2"]
        last_input = max(
            place for place, event in enumerate(own) if event["event"] == "learn_received"
        )
        undone = own[last_input + 1 : own.index(stopped)]
        assert "learned_sent" in {event["event"] for event in undone}
        kept = renumbered([event for event in events if event not in undone])
        assert departure(conform(kept)).startswith(
            "before the node stopped the core would have logged: n2 "
        )

    def test_durable_state_must_be_recovered(self) -> None:
        """Recovering an older round or promise is a departure."""
        events, place = next(
            (events, place)
            for events in (nodes_of(rough_world(seed).lines) for seed in range(40))
            for place, event in enumerate(events)
            if event["event"] == "state_recovered" and event["promised"] != "0.n0"
        )
        forgot = [dict(event) for event in events]
        forgot[place].update(promised="0.n0", accepted=None)
        conformance = conform(forgot)
        assert conformance.verdict == DEPARTED
        assert conformance.departures[0].event == forgot[place]
        gone = renumbered(events[:place] + events[place + 1 :])
        conformance = conform(gone)
        assert conformance.verdict == DEPARTED
        assert conformance.departures[0].event["event"] == "node_ready"

    def test_only_the_first_departure_of_an_instance_counts(self, world_log: list[Event]) -> None:
        """After it, the node's state differs from the core's."""
        events = copy.deepcopy(nodes_of(world_log))
        for event in events:
            if event["event"] == "promise_sent":
                event["ballot"] = "0.n1"
        conformance = conform(events)
        keys = [
            (d.event["node"], d.event["incarnation"], d.instance) for d in conformance.departures
        ]
        assert len(keys) == len(set(keys)) > 1

    def test_other_nodes_and_instances_are_still_replayed(self, world_log: list[Event]) -> None:
        events = copy.deepcopy(nodes_of(world_log))
        changed("promise_sent", lambda event: event.update(ballot="0.n1"))(events)
        whole, departed = conform(world_log), conform(events)
        assert departed.node_count == whole.node_count
        assert departed.step_count > whole.step_count // 2


def slow_world(seed: int, roles: Roles) -> World:
    """Simulate two proposers, with messages that are slower than the phase timeout."""
    world = World(
        seed,
        node_count=3,
        roles=roles,
        conditions=Conditions(latency_least_us=1_000, latency_most_us=900_000),
    )
    world.propose(0, 1, "apple")
    world.propose(300, 3, "pear")
    world.run(6_000)
    return world


LATE = {"stale-nack", "stale-promises", "unknown-as-failed"}
"""These are about replies to an older ballot, or to a client that has given up."""
RARE = {"most-reported"}
"""Random runs almost never differ from the correct protocol, so these use their scenario."""
BY_ROLES = [name for name, v in VARIANTS.items() if v.roles != ROLES and name not in RARE]


class TestBrokenVariants:
    @pytest.mark.parametrize("name", BY_ROLES)
    def test_a_broken_role_departs(self, name: str) -> None:
        """The change is detected whether or not a rule is violated."""
        make = slow_world if name in LATE else rough_world
        roles = VARIANTS[name].roles
        assert any(conform(make(seed, roles).lines).departures for seed in range(60))

    @pytest.mark.parametrize("name", sorted(RARE))
    def test_a_rarely_broken_role_departs_in_its_scenario(self, name: str) -> None:
        """The log of a named variant is skipped, but its departures are counted."""
        scenario = read_scenario(BROKEN / f"{name}-by-hand.yaml")
        played = play(scenario, scenario.node_counts[0], 1, implementation_of(name))
        assert "differs from the protocol core" in conform(played.world.lines).sentence()

    def test_late_replies_are_not_a_departure(self) -> None:
        """The departures come from the role, not from the timing."""
        assert not any(conform(slow_world(seed, ROLES).lines).departures for seed in range(5))

    def test_variant_departures_are_counted_and_skipped(self, world_log: list[Event]) -> None:
        """They are expected, so the verdict only counts them."""
        events = copy.deepcopy(nodes_of(world_log))
        for event in events:
            if event["event"] == "node_started":
                event["variant"] = "small-quorum"
        changed("promise_sent", lambda event: event.update(ballot="0.n1"))(events)
        conformance = conform(events)
        assert conformance.verdict == SKIPPED
        assert conformance.sentence() == (
            "not checked: the nodes ran the broken variant small-quorum; "
            "the log differs from the protocol core in 1 place"
        )


class TestIncompleteLogs:
    def test_gap_ends_the_replay(self, world_log: list[Event]) -> None:
        """Missing events never cause a departure."""
        events = nodes_of(world_log)
        place = find(events, "promise_sent")
        conformance = conform(events[:place] + events[place + 1 :])
        assert conformance.verdict == UNKNOWN
        assert "events are missing between" in conformance.reasons[0]
        assert not conformance.departures

    def test_a_departure_before_a_gap_is_a_departure(self, world_log: list[Event]) -> None:
        """The events that are present prove it."""
        events = copy.deepcopy(nodes_of(world_log))
        place = find(events, "prepare_received")
        events[place]["ignored"] = "it is Monday"
        node = events[place]["node"]
        last = max(number for number, event in enumerate(events) if event["node"] == node)
        del events[last - 1]
        assert conform(events).verdict == DEPARTED

    def test_log_without_states_is_skipped(self, world_log: list[Event]) -> None:
        """It is from another implementation, to which only the rules apply."""
        events = [
            {name: event[name] for name in event if name not in {"before", "after"}}
            for event in world_log
        ]
        conformance = conform(events)
        assert conformance.verdict == SKIPPED
        assert "no event records a state" in conformance.reasons[0]

    def test_empty_log_is_not_reported_as_conforming(self) -> None:
        """Nothing was compared."""
        assert conform([]).verdict == SKIPPED


class TestPieces:
    """A run may begin in the middle of an incarnation."""

    def test_replay_starts_at_the_recorded_position_and_settings(self) -> None:
        """Earlier events and the instances of other runs are skipped."""
        events = nodes_of(rough_world(SEED).lines)
        began = [event for event in events if event["node"] == "n1" and event["incarnation"] == 1]
        begin = next(event for event in began if event["event"] == "node_ready")
        table = RunSetup(
            members=tuple(began[0]["members"]),
            instances=frozenset({1}),
            begins={"n1": (1, begin["seq"])},
            settings={"n1": began[0]["settings"]},
        )
        rest = began[begin["seq"] - 1 :]
        conformance = conform(rest, table)
        assert (conformance.verdict, conformance.reasons) == (OK, ())
        assert conform(began, table) == conformance
        unknown = conform(rest, RunSetup(table.members, table.instances, table.begins, settings={}))
        assert unknown.verdict == UNKNOWN
        assert unknown.reasons == (f"the settings of n1 at {event_id_of(begin)} are not recorded",)

    def test_a_change_of_settings_is_followed(self) -> None:
        """From that event on, its instances use the new phase timeout."""
        events = nodes_of(rough_world(SEED).lines)
        start = next(event for event in events if event["node"] == "n1")
        change = {
            **{name: start[name] for name in ("v", "node", "incarnation", "seq", "at_ns")},
            "event": "settings_changed",
            "first_instance": 1,
            "last_instance": 9,
            "settings": {"patience_ms": 7},
        }
        place = events.index(start) + 1
        conformance = conform(renumbered([*events[:place], change, *events[place:]]))
        assert conformance.verdict == DEPARTED
        assert all("the core allows 7 to 7" in d.sentence for d in conformance.departures)


@pytest.mark.parametrize(
    ("armed", "verdict"),
    [
        ({}, OK),
        ({"instance": 99}, DEPARTED),
        ({"message_kind": "accept"}, DEPARTED),
        ({"failpoint": "before the write"}, DEPARTED),
    ],
)
def test_matching_armed_failpoint_excuses_skipped_sends(armed, verdict):
    """n1's first Prepare, to itself, hits a second failpoint, which ends the node first."""
    events = [
        {**event, **armed} if event_id_of(event) == "n1/1/52" else event
        for event in run_seed(238, recovers=True).events
    ]
    assert conform(events).verdict == verdict
