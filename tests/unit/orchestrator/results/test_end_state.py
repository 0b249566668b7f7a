"""The expectations chosen, not_chosen, acceptor and voters, and lists in a deliver step."""

import contextlib
from dataclasses import replace

import pytest

from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.results.end_state import end_state
from orchestrator.scenarios.catalog import BROKEN
from orchestrator.scenarios.reading import read_scenario, read_with_data
from orchestrator.scenarios.slips.search import find_slips
from orchestrator.utils.paths import LabPaths
from orchestrator.verification.simulation import play_sim
from paxos.scenario import ScenarioError, model, parse
from paxos.scenario.end_state import check_state
from tests.support.expected_state import (
    IN_EVERY_WORLD,
    MANUAL,
    UNNOTICED_CHOICE,
    Case,
    accepted_by,
    deliver,
)
from tests.support.multi.transcripts import events_of, run_of, unmet

APPLE = {"chosen": {"value": "apple"}}
NOTHING = {"not_chosen": {}}
LONG = "long " * 400 + "value"
CASES = IN_EVERY_WORLD | {
    "minority": Case(accepted_by("n1"), [NOTHING], [APPLE], MANUAL),
    "phase 2 quorum of one": Case(
        accepted_by("n1", quorum=("n1", "n2", "n3")),
        [APPLE],
        [NOTHING],
        MANUAL | {"quorums": [3, 1]},
    ),
    "majority below the phase 2 quorum": Case(
        accepted_by(["n1", "n2"], quorum=["n1"]), [NOTHING], [APPLE], MANUAL | {"quorums": [1, 3]}
    ),
    "two values": Case(
        [*accepted_by("n1", quorum=["n1"]), *accepted_by("n3", "pear", "n3", ["n3"])],
        [APPLE, {"chosen": {"value": "pear"}}],
        [{"not_chosen": {"value": "pear"}}],
        MANUAL | {"quorums": [1, 1]},
    ),
    "majority in different ballots": Case(
        [
            *accepted_by("n1"),
            {"propose": {"name": "again", "at": "n3", "value": "apple"}},
            *accepted_by("n3", at="n3", quorum=("n2", "n3"))[1:],
        ],
        [NOTHING, *({"acceptor": {"of": node, "value": "apple"}} for node in ("n1", "n3"))],
        [APPLE],
        MANUAL,
    ),
    "acceptor that then proposes": Case(
        [*accepted_by("n2"), {"propose": {"at": "n2", "value": "pear"}}],
        [{"acceptor": {"of": "n2", "promised": "1.n1", "value": "apple"}}],
        [{"acceptor": {"of": "n2", "accepted": "none"}}],
        MANUAL,
    ),
    "replaced disk": Case(
        [
            *accepted_by(["n1", "n2"]),
            {"kill": "n1"},
            {"disk_fault": {"node": "n1", "fault": "lose"}},
            {"disk_fault": {"node": "n1", "fault": "recover"}},
            {"start": "n1"},
        ],
        [APPLE, {"acceptor": {"of": "n1", "promised": "none", "accepted": "none"}}],
        [{"acceptor": {"of": "n1", "value": "apple"}}],
        MANUAL,
    ),
    "instances": Case(
        [{"propose": {"at": "n1", "value": "apple", "instance": "second"}}],
        [NOTHING, {"chosen": {"value": "apple", "instance": "second"}}],
        [APPLE, {"not_chosen": {"instance": "second"}}],
        {"instances": ["first", "second"]},
    ),
    "long value": Case(
        accepted_by(["n1", "n2"], LONG),
        [{"chosen": {"value": LONG}}, {"acceptor": {"of": "n1", "value": LONG}}],
        [{"chosen": {"value": LONG + "s"}}],
        MANUAL,
    ),
    "unchanged voters": Case(
        [{"kill": "n3"}],
        [{"voters": ["n1", "n2", "n3"]}],
        [{"voters": ["n1", "n2"]}],
        {"protocol": "multi"},
    ),
    "voter that returns": Case(
        [{"remove": "n3"}, {"add": "n3"}, {"remove": "n1"}],
        [{"voters": ["n2", "n3"]}],
        [{"voters": ["n1", "n2"]}],
        {"protocol": "multi"},
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_true_expectations_are_met_and_false_ones_are_not(tmp_path, name):
    with contextlib.closing(Session(LabPaths(tmp_path), silent=True, simulate=play_sim)) as session:
        CASES[name].assert_results(session.run_and_print(plan_run(CASES[name].scenario, "sim", 3)))


def test_both_values_of_a_broken_variant_are_chosen():
    _, data = read_with_data(BROKEN / "ignore-accepted-by-hand.yaml")
    values = [step["propose"]["value"] for step in data["steps"] if "propose" in step]
    assert len(set(values)) == 2
    expectations = [{"chosen": {"value": value}} for value in values]
    assert not unmet(run_of(parse("broken", data | {"expectations": expectations})))


def test_nothing_is_met_if_the_log_lacks_a_vote():
    run = run_of(UNNOTICED_CHOICE.scenario)
    events = [e for e in events_of(run) if e["node"] != "n2" or "accept" not in str(e)]
    assert not check_state(model.NotChosen(None, "fruit"), end_state(run, events))[0]


@pytest.mark.parametrize(
    ("value", "levels"),
    [("apple", []), ("Apple", ["error"]), ("aple", ["error"]), ("fig", ["error"])],
)
def test_not_chosen_with_a_value_that_no_step_proposes_is_a_slip(value, levels):
    run = run_of(Case(accepted_by("n1"), [{"not_chosen": {"value": value}}], [], MANUAL).scenario)
    slips = find_slips(run.scenario, run.backend.members, run.backend.events())
    assert [slip.level for slip in slips] == levels


def test_numbers_and_none_are_values_as_written(tmp_path):
    path = tmp_path / "traps.yaml"
    path.write_text(
        "title: Traps\ninstances: [1, 2]\nsteps:\n"
        "  - propose: {at: n1, value: 007}\n"
        "  - propose: {at: n1, value: none, instance: 2}\n"
        "  - learned: {instance: 2}\n"
        "expectations:\n"
        "  - chosen: {value: 007}\n"
        "  - not_chosen: {value: 7}\n"
        "  - chosen: {value: none, instance: 2}\n"
        "  - acceptor: {of: n1, promised: 1.n1, accepted: 1.n1, value: none, instance: 2}\n"
    )
    assert not unmet(run_of(read_scenario(path)))


@pytest.mark.parametrize(
    ("protocol", "expectation", "path"),
    [
        ("single", {"voters": ["n1"]}, ("voters",)),
        ("multi", APPLE, ("chosen",)),
        ("multi", NOTHING, ("not_chosen",)),
        ("multi", {"acceptor": {"of": "n1"}}, ("acceptor",)),
        ("multi", {"voters": ["n1", "n9"]}, ("voters", 1)),
        ("multi", {"voters": []}, ("voters",)),
        ("multi", {"fact": "no kind"}, ()),
        ("single", APPLE | NOTHING, ()),
        ("single", {"chosen": {}}, ("chosen",)),
        ("single", {"not_chosen": {"instance": "other"}}, ("not_chosen", "instance")),
        ("single", {"acceptor": {"of": "n1", "promised": 4.5}}, ("acceptor", "promised")),
        (
            "single",
            {"acceptor": {"of": "n1", "accepted": "none", "value": "apple"}},
            ("acceptor", "value"),
        ),
    ],
)
def test_mistake_is_refused_at_its_place(protocol, expectation, path):
    with pytest.raises(ScenarioError) as raised:
        _ = Case([{"kill": "n1"}], [expectation], [], {"protocol": protocol}).scenario
    assert raised.value.path == ("expectations", 0, *path)


@pytest.mark.parametrize("protocol", ["single", "multi"])
def test_lists_in_deliver_deliver_each_senders_messages_in_turn(protocol):
    def log(*deliveries):
        starts = [
            {"fire": {"node": node, "timer": "election"}}
            if protocol == "multi"
            else {"propose": {"at": node, "value": node}}
            for node in ("n1", "n2")
        ]
        run = run_of(Case([*starts, *deliveries], [], [], MANUAL | {"protocol": protocol}).scenario)
        assert run.failure is None
        received = run.backend.events().of("prepare_received", "multi_prepare_received")
        return [(event["source"], event["node"]) for event in received]

    routes = [("n2", "n3"), ("n2", "n1"), ("n1", "n3"), ("n1", "n1")]
    assert log(*(deliver("prepare", *route) for route in routes)) == routes
    assert log(deliver("prepare", ["n2", "n1"], ["n3", "n1"])) == routes


def test_missing_timer_names_the_pending_ones():
    scenario = Case(accepted_by("n1"), [], [], MANUAL).scenario
    fire = model.Step(model.Fire("n1", "retry", "fruit"))
    failure = run_of(replace(scenario, steps=(*scenario.steps, fire))).failure
    assert "patience" in failure.partition(";")[2]


def test_sandbox_runs_a_list_of_senders_and_its_export_takes_expectations():
    commands = [{"after": 0, "do": step} for step in accepted_by(["n1", "n2"])]
    data = {"title": "Export", "nodes": 3, "sandbox": {"commands": commands}, **MANUAL}
    run = run_of(parse("export", data | {"expectations": [APPLE, NOTHING]}))
    assert not run.skipped_commands
    assert [finding.expectation for finding in unmet(run)] == ["no value is chosen"]
