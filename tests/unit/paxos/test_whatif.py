"""Tests of what-if analysis: state reconstruction, choosable values and counterexamples."""

import json
import subprocess
import sys
from collections.abc import Iterator
from functools import cache
from typing import Any

import pytest

from orchestrator.course.assets.stories import story_files
from orchestrator.scenarios.catalog import broken_names
from orchestrator.utils.paths import PROJECT
from orchestrator.verification.implementations import implementation_of
from paxos.checker import check_lines, merge
from paxos.conformance.inputs import INPUTS, body_of, comparable, input_of
from paxos.events import Event, decode, event_id_of
from paxos.explorer import Model, ProtocolUnderTest, Tables
from paxos.explorer import node as nodes
from paxos.explorer.from_state import CHOSEN, FromStateBounds, search_from
from paxos.explorer.plain_engine import PlainSearch
from paxos.explorer.tables import Start
from paxos.protocol import Instance
from paxos.recorder import record
from paxos.sandbox import SandboxError, run
from paxos.sandbox.whatif import whatif as whatif_in_a_tab
from paxos.scenario import parse
from paxos.simulator import World
from paxos.simulator.player import play
from paxos.variants import VARIANTS
from paxos.whatif import MAX_BOUNDS, WhatIfError, reconstruct, whatif
from paxos.whatif.bounds import ALREADY, SAFE, UNKNOWN, WRONG, Bounds, ballot_starters, fresh_values
from paxos.whatif.moment import find_moment
from paxos.whatif.value_search import search_choices
from tests.support.core.explorer_cases import protocol_under_test
from tests.support.paths import DATA
from tests.support.thorough import THOROUGH

FIXTURES = sorted((DATA / "fixtures" / "whatif").glob("*.jsonl"))

Log = tuple[list[Event], Any]


@cache
def story(name: str) -> Log:
    """A story's lines and its table."""
    files = story_files(name)
    events = [decode(raw) for raw in files["events.jsonl"].splitlines()]
    return events, json.loads(files["run.json"])


@cache
def fixture(name: str) -> Log:
    """A run that was recorded on real processes, or on containers."""
    path = next(path for path in FIXTURES if path.stem == name)
    events = [decode(raw) for raw in path.read_bytes().splitlines()]
    return events, json.loads(path.with_suffix(".json").read_bytes())


def ask(log: Log, at: str | int, **options: Any) -> dict[str, Any]:
    """Ask about a log, with whatever ran in it."""
    events, run = log
    options.setdefault("under_test", protocol_under_test(run["variant"]))
    answer = whatif(events, at, run=run, **options)
    assert json.loads(json.dumps(answer)) == answer
    return answer


def first(log: Log, **fields: Any) -> str:
    """The name of the first line with these fields."""
    return next(
        event_id_of(event)
        for event in merge(log[0])
        if all(event.get(name) == value for name, value in fields.items())
    )


def before_violation(name: str, lines: int) -> tuple[dict[str, Any], int]:
    """The first violation of a story, and the number of the line so many before it."""
    verdict = json.loads(story_files(name)["verdict.json"])
    violation = verdict["violations"][0]
    names = [event_id_of(event) for event in story(name)[0]]
    return violation, max(names.index(violation["at"]) + 1 - lines, 1)


class TestChoices:
    """The correct protocol: which values can still be chosen."""

    @pytest.mark.parametrize("name", [path.stem for path in FIXTURES])
    def test_recorded_run_allows_only_chosen_value_after_choice(self, name: str) -> None:
        log = fixture(name)
        before = ask(log, first(log, event="prepare_sent"), ballots=1)
        assert before["verdict"] == SAFE
        assert (before["can_choose"], before["any_other"]) == (["apple"], True)
        assert before["chosen"] is None
        for moment in ("chosen", first(log, event="prepare_sent", node="n5"), "end"):
            after = ask(log, moment)
            assert (after["verdict"], after["complete"]) == (SAFE, True)
            assert (after["can_choose"], after["any_other"]) == (["apple"], False)
            assert after["chosen"] == "apple"
            assert after["properties"] == {"agreement": "holds", "chosen": "seen"}

    @pytest.mark.parametrize("name", ["competing", "tour"])
    def test_competing_values_are_both_possible_until_one_is_chosen(self, name: str) -> None:
        """This holds although n5 uses a higher ballot."""
        log, options = story(name), {"instance": 1 if name == "competing" else "fruit"}
        before = ask(log, first(log, event="nack_sent"), **options)
        assert set(before["can_choose"]) == {"apple", "pear"}
        assert before["verdict"] == SAFE
        assert before["any_other"]
        after = ask(log, "chosen", **options)
        assert after["can_choose"] == [after["chosen"]]
        assert not after["any_other"]

    def test_value_accepted_by_minority_may_be_lost(self) -> None:
        """One acceptance of five: apple may be chosen, or may be lost."""
        log = story("broken--ignore-accepted")
        events = [event for event in log[0] if event["event"] == "accepted_sent"]
        answer = ask(log, event_id_of(events[0]), under_test=ProtocolUnderTest())
        assert answer["can_choose"] == ["apple"]
        assert answer["any_other"]

    def test_majority_promise_rules_out_lower_ballots(self) -> None:
        """With no further ballot, n1's old Accepts are rejected and only pear remains."""
        log = story("competing")
        event_id = first(log, event="accept_sent", node="n5")
        assert ask(log, event_id, instance=1, ballots=0)["can_choose"] == ["pear"]

    def test_nodes_that_learned_start_no_ballot(self) -> None:
        log = story("basic")
        assert ask(log, "end")["bounds"]["may_begin"] == []
        assert ask(log, 20, limit=1)["bounds"]["may_begin"] != []

    def test_state_limit_is_reported(self) -> None:
        """The result for fewer ballots is given; with none completed it is unknown."""
        log = story("late-proposer")
        event_id = first(log, event="prepare_sent")
        part = ask(log, event_id, limit=2_000)
        assert (part["verdict"], part["complete"], part["ballots_searched"]) == (SAFE, False, 1)
        assert "; the search completed with 1 further ballot, but with 2 " in part["sentence"]
        assert f"reached the state limit after {part['states']:,} states" in part["sentence"]
        none = ask(log, event_id, limit=1)
        assert (none["verdict"], none["complete"]) == (UNKNOWN, False)
        assert none["ballots_searched"] is None
        assert "in the states searched nothing can be" in none["sentence"]
        assert (
            "; even with no further ballot the search reached the state limit" in none["sentence"]
        )

    @pytest.mark.parametrize("at", ["early", "chosen"])
    def test_incomplete_search_qualifies_its_claims(self, at: str) -> None:
        """This also applies after a value is chosen."""
        log = story("late-proposer")
        place = at if at == "chosen" else first(log, event="accept_received")
        cut = ask(log, place, limit=1)
        assert not cut["complete"]
        assert "in the states searched" in cut["sentence"]
        assert "in the states searched" not in ask(log, "end")["sentence"]

    def test_request_in_flight_is_choosable_if_new_value_is(self) -> None:
        """An undelivered or retried request is equivalent to a new one."""
        log = self.request_in_flight(3)
        answer = whatif(log, "end", ballots=1)
        assert answer["any_other"]
        assert answer["can_choose"] == ["apple"]
        assert "'apple' or any other client's value" in answer["sentence"]
        assert whatif(log, "end", ballots=0)["can_choose"] == []

    def test_request_in_flight_is_choosable_in_node_model(self) -> None:
        """That search also starts ballots only for new values."""
        answer = whatif(self.request_in_flight(2), "end", ballots=1, disk_faults=1, limit=40_000)
        assert answer["any_other"]
        assert "apple" in answer["can_choose"]

    @staticmethod
    def request_in_flight(node_count: int) -> list[Event]:
        """New nodes, and a client that has just asked one of them."""
        world = World(3, node_count)
        world.run(50)
        world.propose(60, 1, "apple")
        world.run_until(lambda event: event["event"] == "propose_invoked")
        events = merge(world.lines)
        asked = next(i for i, event in enumerate(events) if event["event"] == "propose_invoked")
        assert not any(event["event"] == "propose_received" for event in events[: asked + 1])
        return events[: asked + 1]

    def test_watch_can_stop_the_search(self) -> None:
        log = story("late-proposer")
        events, run = log
        answer = whatif(events, 30, run=run, watch=lambda _states: False)
        assert not answer["complete"]


class TestAgainstWholeNodes:
    """The reduced search is compared with the search over complete nodes."""

    @staticmethod
    def moments() -> Iterator[tuple[list[Event], int]]:
        """A duel of two proposers on three nodes, cut at several places."""
        world = World(3, 3)
        world.run(50)
        world.propose(60, 1, "apple")
        world.propose(60, 2, "pear")
        world.run(400)
        events = merge(world.lines)
        begun = next(i for i, event in enumerate(events) if event["event"] == "prepare_sent")
        for place in range(begun + 4, begun + 50, 15):
            yield events, place + 1

    @pytest.mark.parametrize("ballots", [0, 1])
    def test_both_searches_find_the_same_values(self, ballots: int) -> None:
        """They agree exactly without a further ballot. With one, the small search may allow more."""
        count = 0
        # With a further ballot they are too many to be searched to the end, in CI too.
        limit = 60_000 if THOROUGH or not ballots else 12_000
        for events, position in self.moments():
            moment = find_moment(events, position)
            now = reconstruct(moment, ProtocolUnderTest())
            bounds = Bounds(ballots, 0, 0, 60_000, ballot_starters(now), ("plum",))
            small = search_choices(moment, now, bounds, None)
            assert small["complete"]
            values = {*small["can_choose"], *(["plum"] if small["any_other"] else [])}
            model = FromStateBounds(
                nodes=3,
                proposing=1,
                values=1,
                ballots=1,
                whole_steps=True,
                client_values=("plum",),
                known_values=now.values,
                ballot_starters=bounds.ballot_starters if ballots else (),
            )
            starts = [node.start for node in now.nodes]
            whole = search_from(starts, model, now.under_test).run((), limit, None)
            assert whole.first_broken is None
            seen = {name.removeprefix(CHOSEN) for name in whole.traces if name.startswith(CHOSEN)}
            assert seen <= values, events[position - 1]
            if whole.complete and not ballots:
                count += 1
                assert seen == values, events[position - 1]
        assert ballots or count >= 2

    def test_search_from_new_nodes_equals_ordinary_search(self) -> None:
        model = Model(3, 1, 1, 1, 1, whole_steps=True)
        starts = [
            Start(nodes.newborn(model, ProtocolUnderTest(), member)) for member in model.members
        ]
        alone = PlainSearch(Tables(model, ProtocolUnderTest())).run((), 10**6, None)
        begun = PlainSearch(Tables(model, ProtocolUnderTest(), starts)).run((), 10**6, None)
        assert (alone.distinct, alone.progress.generated) == (
            begun.distinct,
            begun.progress.generated,
        )


BROKEN = [*(f"broken--{name}" for name in broken_names()), "tour--ignore-accepted"]


class TestVariants:
    """A broken protocol, shortly before it breaks a rule."""

    @pytest.mark.parametrize("name", BROKEN)
    def test_counterexample_is_found_and_confirmed_by_replay(self, name: str) -> None:
        """The scenario is replayed in the simulator from the beginning."""
        violation, position = before_violation(name, 8)
        answer = ask(story(name), position, instance=violation["instance"])
        assert answer["verdict"] == WRONG, answer["sentence"]
        assert len(answer["way"]) >= 1
        scenario = parse("way", json.loads(json.dumps(answer["scenario"])))
        assert scenario.manual
        played = play(scenario, scenario.node_counts[0], 1, implementation_of(scenario.variant))
        assert played.failure is None
        rules = [v.rule for v in check_lines(played.world.lines).violations]
        assert rules[0] == violation["rule"]
        assert answer["properties"][rules[0]] == "broken"

    @pytest.mark.parametrize(
        "name", ["ignore-accepted", "promise-omits-accepted", "small-quorum", "number-reused"]
    )
    def test_counterexample_shortens_closer_to_the_violation(self, name: str) -> None:
        ways = []
        for back in (12, 8, 4, 1):
            violation, moment = before_violation(f"broken--{name}-shortest", back)
            answer = ask(story(f"broken--{name}-shortest"), moment, instance=violation["instance"])
            ways.append(len(answer["way"]))
        assert ways == sorted(ways, reverse=True)
        assert ways[-1] == 1

    @pytest.mark.parametrize(
        "name",
        [
            name
            for name, variant in VARIANTS.items()
            if variant.counterexample_steps is not None
            and variant.counterexample_steps <= 5
            and f"broken--{name}-shortest" in BROKEN
        ],
    )
    def test_counterexample_from_new_cluster_has_documented_length(self, name: str) -> None:
        variant = VARIANTS[name]
        shortest = f"broken--{name}-shortest"
        events, run = story(shortest)
        begun = next(i for i, event in enumerate(events) if event["event"] == "propose_invoked")
        answer = ask((events[:begun], run), "end", instance=1)
        assert answer["verdict"] == WRONG
        assert len(answer["way"]) == variant.counterexample_steps

    def test_correct_protocol_is_safe_at_the_same_event(self) -> None:
        """n5 has seen apple and was asked for pear; only the variant proposes pear."""
        log = story("broken--ignore-accepted")
        _, position = before_violation("broken--ignore-accepted", 6)
        assert ask(log, position)["verdict"] == WRONG
        correct = ask(log, position, under_test=ProtocolUnderTest())
        assert (correct["verdict"], correct["can_choose"]) == (SAFE, ["apple"])
        assert not correct["any_other"]

    def test_event_after_violation_gives_already_wrong(self) -> None:
        violation, position = before_violation("broken--small-quorum", 0)
        answer = ask(story("broken--small-quorum"), position)
        assert answer["verdict"] == ALREADY
        assert violation["sentence"] in answer["sentence"]
        assert answer["properties"]["R5"] == "broken"

    def test_bug_that_needs_a_crash_is_missed_without_one(self) -> None:
        name = "broken--promise-forgotten-shortest"
        _, position = before_violation(name, 8)
        assert ask(story(name), position)["bounds"]["crashes"] == 1
        assert ask(story(name), position, crashes=0, limit=20_000)["verdict"] == UNKNOWN


# --- the reconstruction ------------------------------------------------------------------------


def audit(log: Log, cut: int, instance: int, under_test: ProtocolUnderTest) -> int:
    """Replay the run's later inputs on the reconstructed states, and compare with the log.

    Return the number of states compared.
    """
    events = merge(log[0])
    moment = find_moment(events, cut, log[1], instance)
    now = reconstruct(moment, under_test)
    assert not now.uncertainties, now.uncertainties
    memories: dict[str, Instance | None] = {node.name: node.memory for node in now.nodes}
    compared = 0
    for event in moment.after:
        name = event["node"]
        if event["event"] == "node_started":
            # A new life begins with what is on the disk; that is audited apart.
            memories[name] = None
        memory = memories.get(name)
        if event["event"] == "settings_changed" or memory is None:
            continue
        if event["event"] in INPUTS and event.get("instance") == instance:
            body = body_of(event)
            given = input_of(body)
            after, effects = memory.step(given)
            expected = record(given, memory, effects, after, body.get("cause")).given
            assert comparable(expected) == body, event_id_of(event)
            memories[name] = after
            compared += 1
    return compared


def audit_disks(log: Log, cut: int, instance: int, under_test: ProtocolUnderTest) -> int:
    """Compare each reconstructed disk with what the node's next start recovers.

    This covers nodes that are down at the cut, or idle from then until they exit.
    """
    events = merge(log[0])
    moment = find_moment(events, cut, log[1], instance)
    now = reconstruct(moment, under_test)
    compared = 0
    for node in now.nodes:
        if node.status != "down":
            continue
        later = next((event for event in moment.after if event["node"] == node.name), None)
        if later is None or later["event"] != "node_started":
            continue
        recovered = next(
            (
                event
                for event in moment.after
                if event["node"] == node.name
                and (
                    (event["event"] == "state_recovered" and event["instance"] == instance)
                    or event["event"] == "node_ready"
                )
            ),
            None,
        )
        if recovered is None:
            continue
        stored = node.start.local.disk.cached
        if recovered["event"] == "node_ready":
            assert str(stored.promised) == "0.n0", event_id_of(recovered)
        else:
            assert str(stored.promised) == recovered["promised"], event_id_of(recovered)
            pair = recovered["accepted"]
            accepted = stored.accepted
            assert (pair is None) == (accepted is None), event_id_of(recovered)
            if pair is not None and accepted is not None:
                assert (str(accepted.ballot), accepted.value) == (pair["ballot"], pair["value"])
            assert stored.round == recovered["round"], event_id_of(recovered)
        compared += 1
    return compared


class TestReconstruction:
    @pytest.mark.parametrize(
        ("name", "instance"),
        [
            ("late-proposer", 1),
            ("competing", 1),
            ("crash-proposer", 1),
            ("partition", 1),
            ("pause", 1),
            ("power-loss", 1),
            ("tour", 2),
            ("broken--ignore-accepted", 1),
            ("broken--reply-before-write", 1),
        ],
    )
    def test_reconstructed_nodes_reproduce_the_rest_of_the_run(
        self, name: str, instance: int
    ) -> None:
        log = story(name)
        under_test = protocol_under_test(log[1]["variant"])
        cuts = range(12, len(log[0]) - 5, 17 if THOROUGH else 41)
        compared = sum(audit(log, cut, instance, under_test) for cut in cuts)
        assert compared > (70 if THOROUGH else 25)

    @pytest.mark.parametrize("name", [path.stem for path in FIXTURES])
    def test_reconstruction_reproduces_runs_of_real_nodes(self, name: str) -> None:
        log = fixture(name)
        number = next(iter(log[1]["instances"].values()))
        assert sum(audit(log, cut, number, ProtocolUnderTest()) for cut in range(20, 180, 23)) > 100

    @pytest.mark.parametrize("name", ["crash-after-promise", "restart-all", "power-loss"])
    def test_restart_finds_the_reconstructed_disk(self, name: str) -> None:
        """This covers kills, power losses and crashes during a step."""
        log = story(name)
        compared = 0
        for instance in log[1]["instances"].values():
            for cut, event in enumerate(merge(log[0])):
                if event["event"] == "node_started" and event["incarnation"] > 1:
                    compared += audit_disks(log, cut, instance, ProtocolUnderTest())
        assert compared >= 3

    def test_audit_detects_wrong_memory(self) -> None:
        """The planted fault drops an input, so the memory is out of date."""
        events, run = story("late-proposer")
        lost = first((events, run), event="promise_received", node="n5")
        cut = next(i for i, event in enumerate(merge(events), 1) if event_id_of(event) == lost)
        moment = find_moment(events, cut, run, 1)
        memory = reconstruct(moment, ProtocolUnderTest()).nodes[4].memory
        earlier = (
            reconstruct(find_moment(events, cut - 1, run, 1), ProtocolUnderTest()).nodes[4].memory
        )
        assert memory != earlier
        assert memory is not None
        assert earlier is not None
        with pytest.raises(AssertionError):
            audit_from(moment.after, "n5", earlier)
        audit_from(moment.after, "n5", memory)

    def test_disk_audit_detects_missing_record(self) -> None:
        """The planted fault removes a synced record from the log."""
        events, run = story("restart-all")
        killed = first((events, run), event="node_exited")
        cut = next(i for i, event in enumerate(merge(events), 1) if event_id_of(event) == killed)
        assert audit_disks((events, run), cut, 1, ProtocolUnderTest()) or cut
        node = next(event["of"] for event in events if event["event"] == "node_exited")
        last = [
            event
            for event in events
            if event["event"] == "state_persisted" and event["node"] == node and "promised" in event
        ][-1]
        changed = [
            {**event, "promised": "0.n0", "accepted": None} if event is last else event
            for event in events
        ]
        now = reconstruct(find_moment(changed, cut, run, 1), ProtocolUnderTest())
        assert now.uncertainties or any(
            node_now.start.local.disk != other.start.local.disk
            for node_now, other in zip(
                now.nodes,
                reconstruct(find_moment(events, cut, run, 1), ProtocolUnderTest()).nodes,
                strict=True,
            )
        )

    def test_missing_event_makes_answer_unknown(self) -> None:
        """The node's memory after the gap cannot be known."""
        events, run = story("late-proposer")
        gone = first((events, run), event="prepare_received", node="n3")
        answer = ask(([event for event in events if event_id_of(event) != gone], run), "chosen")
        assert answer["verdict"] == UNKNOWN
        assert f"event {gone} is missing" in answer["sentence"]

    def test_nonconforming_log_makes_answer_unknown(self) -> None:
        events, run = story("late-proposer")
        changed = [
            {**event, "quorum": 2} if event["event"] == "promise_received" and "have" in event
            else event
            for event in events
        ]  # fmt: skip
        answer = ask((changed, run), "chosen")
        assert answer["verdict"] == UNKNOWN
        assert "deviates from the protocol core" in answer["sentence"]

    def test_status_is_down_paused_or_up(self) -> None:
        """A node that is still reading its disk counts as down."""
        log = story("crash-majority")
        status = [
            {node["node"]: node["status"] for node in ask(log, moment, limit=1)["nodes"]}
            for moment in (first(log, event="prepare_sent"), first(log, node="n3", incarnation=2))
        ]
        assert status[0] == {"n1": "up", "n2": "up", "n3": "down", "n4": "down", "n5": "down"}
        assert status[1]["n3"] == "down"
        log = story("pause")
        paused = first(log, event="fault_applied", fault="pause")
        assert "paused" in {node["status"] for node in ask(log, paused, limit=1)["nodes"]}

    def test_lost_disk_keeps_node_down(self) -> None:
        """The node refuses to start and never replies, but still counts as an acceptor."""
        log = story("disk-faults")
        lost = [
            event_id_of(event)
            for event in log[0]
            if event["event"] == "fault_applied"
            and event["detail"].get("fault") in {"lose", "corrupt"}
        ]
        answer = ask(log, lost[-1], instance=1)
        assert "refused" in {node["status"] for node in answer["nodes"]}
        assert answer["verdict"] == SAFE

    def test_power_loss_discards_unsynced_data(self) -> None:
        for verb, kept in (("kill", True), ("power_loss", False)):
            world = World(5, 3)
            world.run(50)
            world.propose(60, 1, "apple")
            world.run_until(
                lambda event: event["event"] == "value_learned" and event["node"] == "n2"
            )
            getattr(world, verb)(0, 2)
            world.run_until(lambda event: event["event"] == "fault_applied")
            now = reconstruct(find_moment(world.lines, "end"), ProtocolUnderTest())
            learned = now.nodes[1].start.local.disk.cached.learned
            assert (learned is not None) == kept, verb

    def test_interrupted_write_is_read_later_or_assumed(self) -> None:
        """A later start reveals the disk; otherwise the answer states an assumption."""
        events, run = story("crash-after-promise")
        events = merge(events)
        hit = next(i for i, event in enumerate(events) if event["event"] == "failpoint_hit")
        assert events[hit]["failpoint"].startswith("after the sync")
        after = reconstruct(find_moment(events, hit + 1, run, 1), ProtocolUnderTest())
        assert after.assumed == ()
        written = next(
            i for i in range(hit, 0, -1)
            if events[i]["event"] == "state_persisted" and events[i]["node"] == "n3"
        )  # fmt: skip
        torn = [*events[:written], *events[written + 1 : hit], events[hit]]
        alone = reconstruct(find_moment(torn, "end", None, 1), ProtocolUnderTest())
        assert alone.uncertainties or alone.assumed

    def test_sent_messages_may_still_arrive(self) -> None:
        log = story("basic")
        now = reconstruct(find_moment(log[0], "end", log[1], 1), ProtocolUnderTest())
        sent = [
            event for event in log[0]
            if event["event"] in {"prepare_sent", "promise_sent", "accept_sent", "accepted_sent",
                                 "nack_sent", "learn_sent"}
        ]  # fmt: skip
        assert sum(len(node.start.sent) for node in now.nodes) == len(sent)


def audit_from(after: tuple[Event, ...], name: str, memory: Instance) -> None:
    """Go on with one node's remaining inputs; each state must be the log's."""
    for event in after:
        if event["node"] == name and event["event"] in INPUTS and event.get("instance") == 1:
            body = body_of(event)
            given = input_of(body)
            stepped, effects = memory.step(given)
            recorded = record(given, memory, effects, stepped, body.get("cause")).given
            assert comparable(recorded) == body, event_id_of(event)
            memory = stepped


def manual_log(*steps: dict[str, Any]) -> Log:
    """Run these steps after n1 and n3 have promised n1's ballot for apple."""

    def deliver(kind: str, source: str, to: str) -> dict[str, Any]:
        return {"deliver": {"kind": kind, "from": source, "to": to, "ballot": "1.n1"}}

    begun: list[dict[str, Any]] = [
        {"propose": {"at": "n1", "value": "apple"}},
        deliver("prepare", "n1", "n1"),
        deliver("prepare", "n1", "n3"),
        deliver("promise", "n1", "n1"),
        deliver("promise", "n3", "n1"),
    ]
    recipe: dict[str, Any] = {
        "v": 1, "seed": 7, "nodes": 3, "variant": None, "manual": True, "scenario": None,
        "settings": {},
        "commands": [
            {"after": 100 * place, "do": step} for place, step in enumerate([*begun, *steps])
        ],
    }  # fmt: skip
    played = run(recipe)
    return [decode(raw.encode()) for raw in played["lines"].splitlines()], played["run"]


def without(log: Log, **fields: Any) -> Log:
    """A log without the lines that have one of these values in each of these fields."""
    events, table = log
    kept = [
        event
        for event in events
        if not all(event.get(name) in among for name, among in fields.items())
    ]
    assert len(kept) < len(events)
    return kept, table


class TestMissingEvents:
    """A log with missing events gets no answer if the checker calls it unknown."""

    def test_gap_in_stopped_acceptor_gives_unknown(self) -> None:
        """n1 and n3 accepted apple, so the choice is invisible without n3's events."""
        accepts = [
            {"deliver": {"kind": "accept", "from": "n1", "to": to, "ballot": "1.n1"}}
            for to in ("n1", "n3")
        ]
        log = manual_log(*accepts, {"kill": "n3"})
        assert ask(log, "end")["chosen"] == "apple"
        log = without(log, event={"disk_read"})
        accepted = [
            event["seq"]
            for event in log[0]
            if event["node"] == "n3"
            and (event["event"] in {"accept_received", "accepted_sent"} or event.get("accepted"))
        ]
        torn = without(log, node={"n3"}, seq=set(accepted))
        assert check_lines(*torn).verdict == UNKNOWN
        answer = ask(torn, "end")
        assert (answer["verdict"], answer["can_choose"]) == (UNKNOWN, [])
        assert f"events {accepted[0]} to {accepted[-1]} of n3's incarnation 1" in answer["sentence"]

    def test_gap_in_earlier_incarnation_gives_unknown(self) -> None:
        """Its messages may still arrive."""
        log = manual_log({"kill": "n1"}, {"start": "n1"})
        assert ask(log, "end")["can_choose"] == ["apple"]
        answer = ask(without(log, node={"n1"}, event={"accept_sent"}), "end")
        assert answer["verdict"] == UNKNOWN
        assert "of n1's incarnation 1 are missing" in answer["sentence"]

    def test_missing_log_of_node_that_ran_gives_unknown(self) -> None:
        """``run.json`` or another node's event shows that it ran."""
        log = without(manual_log(), node={"n3"})
        answer = ask(log, "end")
        assert answer["verdict"] == UNKNOWN
        assert "the log of n3 has no event of its incarnation 1" in answer["sentence"]
        world = World(3, 3)
        world.run(50)
        world.propose(60, 1, "apple")
        world.run_until(lambda event: event.get("source") == "n3" and event["node"] != "n3")
        events = [event for event in world.lines if event["node"] != "n3"]
        alone = whatif(events, "end")
        assert alone["verdict"] == UNKNOWN
        assert "the log of n3 is missing, but event n" in alone["sentence"]

    def test_node_without_any_trace_is_assumed_new(self) -> None:
        """Neither ``run.json`` nor any event shows that it ran."""
        events, table = manual_log()
        sent = next(i for i, event in enumerate(events) if event["event"] == "prepare_sent")
        log = [event for event in events[: sent + 1] if event["node"] != "n3"]
        table["pieces"]["n3"] = []
        answer = ask((log, table), "end", ballots=1)
        assert answer["verdict"] == SAFE
        assert answer["assumed"] == ["n3 is a new node, because the log has no events from it"]

    def test_single_truncated_log_gives_unknown(self) -> None:
        """The other logs reach the recorded end, or cite a missing event."""
        events, table = story("late-proposer")
        last = [event for event in merge(events) if event["node"] == "n3"]
        kept = [event for event in events if event not in last[-3:]]
        assert (
            "but the run recorded events up to" in ask((kept, table), "end", instance=1)["sentence"]
        )
        sent = [event["seq"] for event in last if event["event"] == "accepted_sent"]
        kept = [event for event in events if event["node"] != "n3" or event["seq"] < sent[0]]
        answer = ask((kept, table | {"pieces": {}}), "end", instance=1)
        assert answer["verdict"] == UNKNOWN

    def test_gap_after_the_event_is_ignored(self) -> None:
        """A gap just before a node's next event still counts."""
        events, table = story("late-proposer")
        own = [event for event in merge(events) if event["node"] == "n3"]
        torn = [event for event in events if event is not own[-5]], table
        names = [event_id_of(event) for event in merge(torn[0])]
        early = names[names.index(event_id_of(own[-6])) - 1]
        assert (
            reconstruct(find_moment(*torn_at(torn, early)), ProtocolUnderTest()).uncertainties == ()
        )
        between = reconstruct(
            find_moment(*torn_at(torn, event_id_of(own[-6]))), ProtocolUnderTest()
        )
        assert between.uncertainties == (f"event {event_id_of(own[-5])} is missing",)

    @pytest.mark.parametrize("name", ["crash-majority", "restart-all", "partition", "docker"])
    def test_log_prefix_has_no_gaps(self, name: str) -> None:
        """A prefix of the log with the complete ``run.json`` gets an answer."""
        log = fixture("docker-late-proposer") if name == "docker" else story(name)
        events = merge(log[0])
        members = set(log[1]["members"])
        begun = max(
            next(i for i, event in enumerate(events) if event["node"] == node) for node in members
        )
        number = next(iter(log[1]["instances"].values()))
        for count in range(begun + 1, len(events) - 20, 29):
            moment = find_moment(events[:count], "end", log[1], number)
            assert moment.missing == (), count
            assert find_moment(events, count, log[1], number).missing == (), count


def torn_at(log: Log, at: str) -> tuple[list[Event], str, Any, int]:
    return log[0], at, log[1], 1


class TestQuestions:
    @pytest.mark.parametrize(
        ("at", "options", "sentence"),
        [
            ("n9/1/1", {}, "there is no event 'n9/1/1' in the log"),
            ("nonsense", {}, "give an event ID"),
            (0, {}, "there is no event 0: the log has 116"),
            ("117", {}, "there is no event 117"),
            ("end", {"instance": 7}, "there is no instance 7; the run has 1 (fruit)"),
            ("end", {"instance": "melon"}, "there is no instance melon"),
            ("end", {"ballots": 9}, "ballots must be from 0 to 4, not 9"),
            ("end", {"crashes": -1}, "crashes must be from 0 to 3, not -1"),
            ("end", {"disk_faults": 5}, "disk_faults must be from 0 to 2, not 5"),
            ("end", {"limit": 0}, "limit must be at least 1, not 0"),
        ],
    )
    def test_invalid_argument_is_rejected(
        self, at: str | int, options: dict[str, Any], sentence: str
    ) -> None:
        with pytest.raises(WhatIfError) as error:
            ask(story("basic"), at, **options)
        assert sentence in str(error.value)

    def test_instance_is_required_when_ambiguous(self) -> None:
        """An event that belongs to an instance selects it."""
        log = story("competing")
        with pytest.raises(WhatIfError, match="specify an instance: the run has 1 "):
            ask(log, "end")
        assert ask(log, first(log, event="prepare_sent"), limit=1)["instance"] == 1

    def test_at_chosen_fails_when_nothing_is_chosen(self) -> None:
        with pytest.raises(WhatIfError, match="no value is chosen in this log"):
            ask(story("basic--strict-accept"), "chosen")

    @pytest.mark.parametrize(
        ("lines", "sentence"),
        [
            ([], "the log is empty"),
            ([{"event": "nonsense"}], "the log is invalid"),
            (
                [
                    {
                        "v": 1, "node": "n1", "incarnation": 1, "seq": 1, "at_ns": 0,
                        "event": "prepare_sent", "instance": 1, "to": "n2", "ballot": "1.n1",
                    }
                ],
                "no event lists the cluster's members",
            ),
        ],
    )  # fmt: skip
    def test_invalid_log_is_rejected(self, lines: list[Event], sentence: str) -> None:
        """The web UI accepts arbitrary files."""
        with pytest.raises(WhatIfError) as error:
            whatif(lines, "end")
        assert sentence in str(error.value)

    def test_long_values_are_reported_as_logged(self) -> None:
        world = World(1, 3)
        world.run(50)
        world.propose(60, 1, "x" * 300)
        world.run(5_000)
        answer = whatif(world.lines, "chosen")
        (value,) = answer["can_choose"]
        assert value["bytes"] == 300
        assert value == answer["chosen"]

    def test_browser_allows_the_same_bounds(self) -> None:
        """The browser only adds a maximum for the state limit."""
        for name, most in MAX_BOUNDS.items():
            request = {"jsonl": "", name: most + 1}
            with pytest.raises(
                SandboxError, match=f"{name} must be from 0 to {most}, not {most + 1}"
            ):
                whatif_in_a_tab(request)

    def test_fresh_values_are_unused(self) -> None:
        assert len(fresh_values(())) == 2
        assert len(fresh_values(("apple",))) == 1
        assert not set(fresh_values(("apple", "pear", "plum", "fig"))) & {"apple", "fig"}

    def test_whatif_needs_neither_numpy_nor_variants(self) -> None:
        """It must run in the browser."""
        program = (
            "import sys\nimport paxos.whatif\nimport paxos.checker.results.explanations\n"
            "bad = [name for name in ('numpy', 'paxos.variants') if name in sys.modules]\n"
            "sys.exit(', '.join(bad) or 0)\n"
        )
        subprocess.run([sys.executable, "-c", program], cwd=PROJECT, check=True)
