"""The rules that find slips in a scenario, applied to simulated runs."""

import re
from dataclasses import replace
from functools import cache

import pytest
from ruamel.yaml import YAML

from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.reading import read_scenario
from orchestrator.scenarios.slips import field_types
from orchestrator.scenarios.slips.search import find_slips
from orchestrator.verification.simulation import play_sim
from paxos.sandbox.replay import replay
from paxos.scenario import parse
from paxos.scenario.model import MustHappen
from paxos.scenario.pattern import Is, Pattern
from paxos.simulator.player import play
from tests.support.paths import RELEASED, released_folders
from tests.support.thorough import THOROUGH

load = YAML(typ="safe").load
PROPOSE, LEARNED = "propose: {at: n1, value: apple}", "learned: {by: all}"
PUT, HEAL = "put: {key: fruit, value: apple, at: n1}", "heal: all"
ELECTION = "{event: leader_elected, ballot: $b}"
STEPS = {
    "single": (
        *("hold: {name: late, from: n1, to: [n4, n5], kinds: accept}", PROPOSE, HEAL),
        *("kill: n2", "start: n2", "propose: {at: n3, value: pear}", LEARNED),
    ),
    "multi": (PUT, "kill: leader", "put: {key: fruit, value: pear}", "start: all", "applied: {}"),
}


def scenario_of(protocol, steps, lines=None):
    data = {"title": "t", "protocol": protocol, "steps": [load(step) for step in steps]}
    if lines is not None:
        data["must_happen"] = [{"fact": "f", "lines": load(lines)}]
    return parse("t", data)


@cache
def world_of(protocol, steps):
    return play(scenario_of(protocol, steps), 5, 1).record.backend


def slips_of(protocol, steps, lines=None):
    backend = world_of(protocol, tuple(steps))
    return find_slips(scenario_of(protocol, steps, lines), backend.members, backend.events())


def slips_of_absent(protocol, pattern):
    lines = f"[{{event: run_started}}, {{absent: {{event: {pattern}}}}}]"
    return slips_of(protocol, STEPS[protocol], lines)


@pytest.mark.parametrize(
    ("protocol", "pattern", "field", "advice"),
    [
        ("single", "value_learned, node: all", "node", "leave out the field"),
        ("single", "value_learned, node: N2", "node", "write n2"),
        ("single", "value_learned, node: [n1, 2]", "node", "write n2"),
        ("single", "value_learned, node: n6", "node", "n1 to n5"),
        ("single", "value_learned, ballot: 2", "ballot", "2.n1"),
        ("single", "value_learned, ballot: 1.n6", "ballot", "2.n1"),
        ("single", "value_learned, ballot.round: 1", "ballot.round", "no nested fields"),
        ("single", "value_learned, value: aple", "value", "'apple'"),
        ("single", "value_learned, value: null", "value", '"*"'),
        ("single", f"value_learned, value: {'x' * 300}", "value", "sha256"),
        ("single", "value_learned, acceptors: {contains: N1}", "acceptors", "write n1"),
        ("single", "value_learned, count: 6", "count", "leave them out"),
        ("single", "node_exited, node: n2", "node", "`of: n2`"),
        ("single", "node_exited, node: {contains: n2}", "node", "`of: n2`"),
        ("single", "node_exited, reason: KILL", "reason", "{contains: 'KILL'}"),
        ("single", "fault_applied, targets: n2", "targets", "{contains: n2}"),
        ("single", "fault_applied, fault: killed", "fault", "'kill'"),
        ("single", "fault_applied, detail.rules: late", "detail.rules", "but detail.rule is"),
        ("single", "promise_sent, accepted: apple", "accepted", "accepted.value"),
        ("single", "message_held, rule: late", "rule", "{contains: late}"),
        ("single", "message_held, kind: Accept", "kind", "'accept'"),
        ("single", "propose_answered, outcome: ok", "outcome", "'chosen'"),
        ("single", "timer_set, timer: election", "timer", "'patience'"),
        ("single", "leader_elected", "event", "only Multi-Paxos"),
        ("multi", "accept_sent", "event", "multi_accept_sent"),
        ("multi", "leader_elected, node: leader", "node", "n1 to n5"),
        ("multi", "slot_applied, slot: '1'", "slot", "without quotes"),
        ("multi", "slot_applied, value: apple", "value", "contains"),
        ("multi", "slot_opened, commands.key: fruit", "commands.key", "commands.0"),
        ("multi", "command_invoked, key: friut", "key", "'fruit'"),
    ],
    ids=lambda value: value[:40],
)
def test_absent_that_cannot_match_is_an_error_with_advice(protocol, pattern, field, advice):
    (slip,) = slips_of_absent(protocol, pattern)
    # An `absent` that ignores its `count` is stricter than it was meant to be.
    level = "warning" if field == "count" else "error"
    assert (slip.level, slip.path) == (level, ("must_happen", 0, "lines", 1, field))
    assert advice in slip.text


@pytest.mark.parametrize(
    ("protocol", "pattern"),
    [
        ("single", "value_learned, value: pear"),
        ("single", "value_learned, ballot: 7.n2, instance: fruit"),
        ("single", "promise_sent, accepted.value: [pear, null], node: n5, to: n4"),
        ("single", "node_exited, of: n3, node: orchestrator"),
        ("single", "message_held, kind: nack, rule: late-2"),
        ("single", "promise_received, ignored: the ballot under way is 9.n4"),
        ("multi", "slot_applied, slot: 'e2:17', value: {contains: pear}"),
        ("multi", "call_failed, instance: 3"),
        ("multi", "command_invoked, op: delete"),
        ("multi", "slot_opened, origin: gap, commands.1.key: fruit"),
    ],
)
def test_condition_that_is_only_missing_from_the_log_is_no_slip(protocol, pattern):
    assert slips_of_absent(protocol, pattern) == []


@pytest.mark.parametrize("protocol", STEPS)
def test_no_logged_field_counts_as_impossible(protocol):
    """The tables of types and protocols must agree with what the nodes log."""
    backend = world_of(protocol, STEPS[protocol])
    examples = {(event["event"], *event): event for event in backend.events().all}
    musts = []
    for event in examples.values():
        assert field_types.protocol_of(event["event"]) in {None, protocol}
        plain = ((name, Is((v,))) for name, v in event.items() if not isinstance(v, dict))
        musts.append(MustHappen((Pattern(event["event"], tuple(plain)),), "f"))
    scenario = replace(scenario_of(protocol, STEPS[protocol]), must_happen=tuple(musts))
    assert find_slips(scenario, backend.members, backend.events()) == []


@pytest.mark.parametrize(
    ("lines", "levels"),
    [
        ("[{event: leader_elected}, absent: {event: leader_elected}]", ["error"]),
        ("[{event: leader_elected, count: 2}, absent: {event: leader_elected}]", []),
        ("[{event: slot_applied, node: $n}, absent: {event: node_exited, of: $n}]", ["note"]),
        ("[{event: slot_applied, slot: $s}, {event: leader_elected, ballot: $s}]", ["warning"]),
        ("[{event: slot_applied, slot: $s}, {event: leader_elected, slot: {above: $s}}]", []),
        ("[absent: {event: leader_resigned, node: $n}, {event: link_down, node: $n}]", ["warning"]),
        ("{event: slot_applied, each: node}", ["error"]),
        ("{event: slot_applied, each: node, count: 6}", ["warning"]),
        ("{event: slot_applied, each: node, count: 5}", []),
        ("[event: slot_applied, absent: {event: node_exited}]", ["error"]),
        ("[event: slot_applied, absent: {event: node_exited}, event: run_finished]", ["error"]),
        (
            "[event: leader_elected, absent: {event: leader_elected}, event: fault_undone]",
            ["error"],
        ),
        (f"[{ELECTION}, absent: {{event: leader_elected, ballot: {{above: $b}}}}]", ["error"]),
        ("[{event: slot_applied, node: $n}, absent: {event: node_exited, node: $n}]", ["error"]),
        ("[{event: node_exited, node: $n}, absent: {event: node_started, node: $n}]", ["error"]),
        ("[event: run_finished, absent: {event: node_exited}]", ["error"]),
        ("[absent: {event: node_exited}, event: run_started]", ["error"]),
        ("{event: slot_opened, commands.key: null}", ["error"]),
        ("{event: leader_elected, node: [n1, n9]}", ["warning"]),
        # "Some election was followed by a restart, with no exit in between" is true.
        ("[event: leader_elected, absent: {event: node_exited}, event: fault_undone]", ["warning"]),
        # So is "the last leader opened a slot".
        (
            f"[{ELECTION}, absent: {{event: leader_elected}}, {{event: slot_opened, ballot: $b}}]",
            [],
        ),
    ],
)
def test_sequence_is_checked_for_late_absence_variables_and_counts(lines, levels):
    assert [slip.level for slip in slips_of("multi", STEPS["multi"], lines)] == levels


@pytest.mark.parametrize(
    ("steps", "found"),
    [
        (["isolate: n2", "isolate: n3", PROPOSE], {1: "warning"}),
        (["isolate: n2", PROPOSE, HEAL, "isolate: n3", "propose: {at: n1, value: b}"], {}),
        (["cut: [n1, n2]", "cut: [n1, n3]", PROPOSE], {1: "warning"}),
        (["cut: [n1, n2]", "isolate: n3", PROPOSE], {}),
        (["hold: {name: a, to: n2}", "hold: {name: a, to: n3}", PROPOSE], {1: "warning"}),
        (["partition: [[n1, n2, n3], [n4]]", PROPOSE], {0: "warning"}),
        (["partition: [[n1, n2, n3], [n3, n4, n5]]", PROPOSE], {}),
        (["kill: n2", PROPOSE, HEAL], {2: "warning"}),
        (["hold: {name: a, to: n2}", PROPOSE, HEAL, "release: {name: a}"], {3: "warning"}),
        (["isolate: n2", HEAL, PROPOSE], {0: "note"}),
        (["hold: {name: a, from: n2, to: n1, kinds: accept}", PROPOSE], {0: "warning"}),
        (["hold: {name: a, from: n1, to: n2, kinds: accept}", PROPOSE], {}),
        (["hold: {name: a, from: n1, to: n1, kinds: accept}", PROPOSE], {}),
        (["hold: {name: a, to: n1, kinds: accept}", PROPOSE], {0: "note"}),
        (["hold: {name: guard, from: n2, kinds: prepare}", PROPOSE], {0: "note"}),
        (["failpoint: {node: n2, point: before_sync, kind: accpet}", PROPOSE], {0: "warning"}),
        (["failpoint: {node: n2, point: before_sync}", PROPOSE, "exits: n2"], {}),
        (["disk_fault: {node: n2, fault: tear}", PROPOSE, "kill: n2"], {0: "warning"}),
        (["disk_fault: {node: n2, fault: tear}", PROPOSE, "power_loss: n2"], {}),
        ([PROPOSE, LEARNED, "disk_fault: {node: n2, fault: fail_sync}"], {2: "warning"}),
        (["wait: {event: nack_sent}", "hold: {name: unreached, to: n2}"], {}),
        (["kill: n2", "kill: n2", "stop: [n1, n2]", "start: all"], {1: "warning", 2: "warning"}),
        (["start: n2", "resume: n2"], {0: "warning", 1: "warning"}),
        (["start: all", "resume: all", "pause: all", "resume: all"], {0: "warning", 1: "warning"}),
        (["pause: n2", "pause: n2", "stop: n2", "start: n2"], {1: "warning"}),
        (["pause: n2", "power_loss: all"], {1: "note"}),
        (["failpoint: {node: n2, point: before_sync}", PROPOSE, "start: n2"], {}),
        (
            ["failpoint: {node: n2, point: before_sync}", PROPOSE, "exits: n2", "kill: n2"],
            {3: "warning"},
        ),
    ],
)
def test_fault_is_reported_only_if_it_replaces_another_or_has_no_effect(steps, found):
    assert {slip.path[1]: slip.level for slip in slips_of("single", steps)} == found


@pytest.mark.parametrize(
    ("steps", "found"),
    [
        (["isolate: leader", "isolate: n3", "get: {key: a, at: n2}"], {2: "warning"}),
        (["isolate: leader", "get: {key: a, at: n2}", "heal: isolate"], {}),
        (["kill: leader", "start: n2"], {2: "warning"}),
        (["pause: leader", "resume: n2"], {2: "warning"}),
        (["kill: leader", "start: n1"], {}),
        (["kill: leader", "kill: n1"], {2: "warning"}),
        (["kill: leader", "kill: n2"], {}),
        (["kill: leader", "kill: leader", "kill: n2", "start: n2"], {}),
        (["kill: leader", "wait: {event: leader_elected}"], {2: "note"}),
        (["kill: leader", "get: a", "wait: {event: leader_elected, count: 2}"], {}),
    ],
)
def test_rules_cope_with_leader_as_target(steps, found):
    assert {slip.path[1]: slip.level for slip in slips_of("multi", [PUT, *steps])} == found


ELECTED = "wait: {event: leader_elected}"
BACKGROUND_PUT = "put: {key: fruit, value: pear, background: true}"


@pytest.mark.parametrize(
    "steps",
    [
        [PUT, "kill: leader", BACKGROUND_PUT, ELECTED],
        [PUT, "kill: leader", BACKGROUND_PUT, ELECTED, "get: a"],
        [PUT, "pause: leader", "workload: {background: true}", ELECTED],
        [PUT, "kill: leader", "get: {key: a, at: n1}", ELECTED],
        [PUT, "kill: leader", "applied: {}", ELECTED],
        [PUT, "kill: n2", "get: a", ELECTED],
        [PUT, "cut_one_way: {name: mute, from: n1}", ELECTED],
        [PUT, "failpoint: {node: n1, point: after_sync}", BACKGROUND_PUT, "exits: n1", ELECTED],
        [BACKGROUND_PUT, "kill: leader", ELECTED],
        [PUT, "kill: leader", "get: a", "kill: leader", "wait: {event: leader_elected, count: 2}"],
    ],
)
def test_wait_that_an_earlier_election_meets_gets_a_note(steps):
    (number,) = (number for number, step in enumerate(steps) if "wait:" in step)
    assert [(slip.path[1], slip.level) for slip in slips_of("multi", steps)] == [(number, "note")]


@pytest.mark.parametrize(
    "steps",
    [
        ["kill: leader", "get: a", ELECTED],
        ["kill: leader", BACKGROUND_PUT, "{wait: {event: leader_elected}, new: true}"],
        ["kill: leader", BACKGROUND_PUT, "wait: {event: leader_elected, count: 2}"],
        ["kill: leader", "wait: {event: node_exited}"],
    ],
)
def test_wait_for_an_effect_of_the_fault_gets_no_note(steps):
    assert slips_of("multi", [PUT, *steps]) == []


def test_filter_that_misses_by_chance_gets_a_note_that_names_its_percentage():
    (slip,) = slips_of("single", ["drop: {name: lossy, percent: 1, to: n2}", PROPOSE])
    assert slip.is_note
    assert slip.text.endswith("it picks 1% of the matching messages at random")


def test_second_filter_of_a_symmetric_pair_is_not_reported_as_reversed():
    forth = "hold: {name: forth, from: n1, to: n2, kinds: accept}"
    back = "hold: {name: back, from: n2, to: n1, kinds: accept}"
    (slip,) = slips_of("single", [forth, back, PROPOSE])
    assert (slip.path[1], slip.level) == (1, "note")
    assert "other way" not in slip.text


def test_value_that_nobody_proposes_is_an_error_only_in_an_absent():
    (absent,) = slips_of_absent("single", "value_learned, value: banana")
    (needed,) = slips_of("single", STEPS["single"], "{event: value_learned, value: banana}")
    assert (absent.level, needed.level) == ("error", "warning")
    assert absent.text.endswith("the steps propose only 'apple', 'pear'")


@pytest.mark.parametrize(
    ("protocol", "steps", "lines"),
    [
        ("single", ["repeat: {times: 2, steps: [heal: all, isolate: n2, kill: all]}"], None),
        ("single", ["partition: [[n1, n2, n3], [n4]]", PROPOSE], None),
        ("single", ["isolate: n2", "isolate: n3", PROPOSE], None),
        ("single", ["hold: {name: a, to: n2}", "hold: {name: a, to: n3}", PROPOSE], None),
        ("single", ["hold: {name: guard, from: n2, to: n1, kinds: accept}", PROPOSE], None),
        ("single", [PROPOSE, LEARNED, "hold: {name: guard, kinds: prepare}"], None),
        ("single", ["kill: n1", "failpoint: {node: n2, point: before_write}"], None),
        ("single", [PROPOSE, LEARNED, "disk_fault: {node: n2, fault: fail_sync}"], None),
        (
            "single",
            ["{say: the first one, kill: n1}"],
            "[event: run_started, absent: {event: step_started, say: the first ones}]",
        ),
    ],
)
def test_file_that_may_be_correct_gets_no_advice_on_what_to_change(protocol, steps, lines):
    slips = slips_of(protocol, steps, lines)
    assert slips
    assert not any(slip.is_error for slip in slips)
    advice = r"\b(write|swap|put|give|check|make|leave|add a|did you mean)\b"
    assert [slip.text for slip in slips if re.search(advice, slip.text)] == []


def correct_files():
    latest = released_folders()[-1]
    if THOROUGH:
        # node-states has steps without effect, and end-state has expectations that cannot fail.
        with_slips = {"node-states", "end-state"}
        stored = (path for path in latest.rglob("scenarios/*.yaml") if path.stem not in with_slips)
        return [*FOLDER.rglob("*.yaml"), *stored]
    stored = ("live-faults", "fuzz-promise-omits-accepted-seed-1", "torn")
    return [
        *(FOLDER / f"{name}.yaml" for name in ("partition", "broken-multi/votes-after-compaction")),
        *(latest / "scenarios" / f"{name}.yaml" for name in stored),
        RELEASED / "0.11.0" / "multi" / "scenarios" / "sandbox.yaml",
    ]


@pytest.mark.parametrize(
    "path", sorted(correct_files()), ids=lambda path: "/".join(path.parts[-3:])
)
def test_bundled_scenario_or_export_has_no_warning(path):
    scenario = read_scenario(path)
    seed = 1 if scenario.sandbox is None else scenario.seed
    _, record = play_sim(scenario, scenario.node_counts[0], seed, path.stem, replay=replay)
    backend = record.backend
    slips = find_slips(scenario, backend.members, backend.events())
    assert [slip for slip in slips if not slip.is_note] == []


@pytest.mark.parametrize(("folder", "numbers"), [("", [2, 4]), ("multi", [0])])
def test_stored_scenario_has_errors_only_in_the_expectations_that_cannot_fail(folder, numbers):
    scenario = read_scenario(RELEASED / "3.0.0" / folder / "scenarios" / "end-state.yaml")
    backend = play(scenario, 3, 1).record.backend
    slips = find_slips(scenario, backend.members, backend.events())
    assert [slip.path for slip in slips] == [("expectations", number) for number in numbers]


def test_export_may_have_idle_faults_but_its_patterns_are_checked():
    steps = [PROPOSE, HEAL, "wait: {event: value_learned, node: N2}"]
    (slip,) = slips_of("single", steps, "{event: propose_invoked}")
    assert slip.path == ("steps", 2, "wait", 0, "node")
