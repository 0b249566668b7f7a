"""Parsing of scenario files, and the location and reason of each error."""

from pathlib import Path
from typing import Any

import pytest

from orchestrator.scenarios.catalog import BROKEN, FOLDER, ORDER, broken_names, scenario_names
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from paxos.scenario import ScenarioError, parse
from paxos.scenario.model import (
    Command,
    Cut,
    Deliver,
    DiskFault,
    Exits,
    Failpoint,
    Fire,
    GateRule,
    Measure,
    Propose,
    Refuses,
    Wait,
)
from paxos.variants import VARIANTS
from tests.support.core.scenarios import SMALL, changed, delivery, manual_scenario, with_step


@pytest.mark.parametrize("name", ORDER)
def test_every_bundled_scenario_parses_and_is_complete(name: str) -> None:
    """Bundled scenarios also fill in the optional teaching fields."""
    scenario = read_scenario(FOLDER / f"{name}.yaml")
    assert scenario.name == name
    assert scenario.predict
    assert scenario.steps
    assert scenario.must_happen
    assert scenario.notice
    assert scenario.broken_by or scenario.quorums, "variants run only with majorities"


def test_list_names_every_file_once_in_teaching_order() -> None:
    assert scenario_names()[: len(ORDER)] == list(ORDER)
    assert {*scenario_names(), "disjoint-quorums"} == {path.stem for path in FOLDER.glob("*.yaml")}


def test_every_broken_scenario_names_the_rule_of_its_variant() -> None:
    scenarios = [read_scenario(BROKEN / f"{name}.yaml") for name in broken_names()]
    for scenario in scenarios:
        assert scenario.variant is not None
        assert scenario.breaks == VARIANTS[scenario.variant].violates
    assert {s.breaks for s in scenarios} == {f"R{number}" for number in range(1, 8)}


def test_scenarios_name_only_variants_that_exist() -> None:
    for name in scenario_names():
        assert set(read_scenario(FOLDER / f"{name}.yaml").broken_by) <= set(VARIANTS)


def test_small_scenario_parses_into_the_model() -> None:
    scenario = parse("small", SMALL)
    assert scenario.instances == ("fruit",)
    assert scenario.steps[0].action == Propose("apple", "n1", "apple", "fruit")
    assert scenario.steps[1].action == GateRule("hold", "late", sources=("n1",), kinds=("accept",))


@pytest.mark.parametrize(
    ("data", "place", "reason"),
    [
        (changed(version=2), ("version",), "2 is out of range (1 to 1)"),
        (changed(version=True), ("version",), "whole number"),
        (changed(nodes=6), ("nodes",), "3, 4, 5, 7 or 9"),
        (changed(nodes=[5, 5]), ("nodes",), "different ones"),
        (changed(titel="x"), ("titel",), "no field 'titel'"),
        (changed(steps=[]), ("steps",), "at least one step"),
        (changed(steps=[{}]), ("steps", 0), "has no action"),
        (changed(must_happen=[]), ("must_happen",), "or leave this field out"),
        (changed(instances=["a", "a"]), ("instances",), "the same name"),
        (
            changed(settings={"patience_ms": 0}),
            ("settings", "patience_ms"),
            "0 is out of range (1 to",
        ),
        (changed(settings={"number_scheme": "odd"}), ("settings", "number_scheme"), "not one of"),
        (changed(breaks="R1"), ("breaks",), "only a scenario with a `variant`"),
        (with_step({"kill": "n6"}), ("steps", 2, "kill"), "'n6' is not one of n1"),
        (with_step({"kill": []}), ("steps", 2, "kill"), "empty"),
        (with_step({"kill": "n1", "start": "n1"}), ("steps", 2), "not kill and start"),
        (with_step({"await": "pear"}), ("steps", 2), "no earlier proposal named 'pear'"),
        (
            with_step({"release": {"name": "x"}}),
            ("steps", 2),
            "no earlier message filter named 'x'",
        ),
        (with_step({"heal": "x"}), ("steps", 2), "no earlier network fault named 'x'"),
        (with_step({"wait": {"event": "voted"}}), ("steps", 2, "wait", "event"), "no such event"),
        (
            with_step({"wait": {"event": "nack_sent", "value": "x"}}),
            ("steps", 2, "wait", "value"),
            "has no field 'value'",
        ),
        (
            with_step({"wait": {"event": "nack_sent", "promised": {"above": "$x"}}}),
            ("steps", 2, "wait", "promised"),
            "no earlier pattern sets $x",
        ),
        (
            with_step({"wait": [{"absent": {"event": "nack_sent"}}]}),
            ("steps", 2, "wait"),
            "at least one pattern",
        ),
        (with_step({"kill": "n1", "new": True}), ("steps", 2, "new"), "only a `wait`"),
        (
            with_step({"repeat": {"times": 2, "steps": [{"kill": "n8"}]}}),
            ("steps", 2, "repeat", "steps", 0, "kill"),
            "'n8' is not one of n1",
        ),
        (
            with_step({"release": {"name": "late", "to": "n2"}}),
            ("steps", 2, "release"),
            "give `first`, too",
        ),
        (with_step(delivery()), ("steps", 2, "deliver"), "only a scenario with `manual: true`"),
        (
            with_step({"fire": {"node": "n1", "timer": "patience"}}),
            ("steps", 2, "fire"),
            "only a scenario with `manual: true`",
        ),
        (changed(manual=True), ("steps", 1, "hold"), "cannot be used with `manual"),
        (
            manual_scenario({"isolate": "n1"}),
            ("steps", 1, "isolate"),
            "cannot be used with `manual",
        ),
        (manual_scenario({"deliver": {}}), ("steps", 1, "deliver", "kind"), "must be a string"),
        (
            manual_scenario(delivery(kind="probe")),
            ("steps", 1, "deliver", "kind"),
            "not one of prepare",
        ),
        (
            manual_scenario(delivery(ballot=1)),
            ("steps", 1, "deliver", "ballot"),
            "must be a string",
        ),
        (manual_scenario(delivery(ballot="1")), ("steps", 1, "deliver", "ballot"), "as in 2.n1"),
        (
            manual_scenario(delivery(value="x")),
            ("steps", 1, "deliver", "value"),
            "no field 'value'",
        ),
        (
            manual_scenario(delivery(kind="promise", accepted="apple")),
            ("steps", 1, "deliver", "accepted"),
            "as in 2.n1",
        ),
        (
            manual_scenario({"fire": {"node": "n1", "timer": "alarm"}}),
            ("steps", 1, "fire", "timer"),
            "not one of patience",
        ),
        (
            with_step({"disk_fault": {"node": "n1", "fault": "slow"}}),
            ("steps", 2, "disk_fault", "fault"),
            "not one of fail_sync",
        ),
        (
            with_step({"duplicate": {"name": "x", "copies": 0}}),
            ("steps", 2, "duplicate", "copies"),
            "0 is out of range (1 to",
        ),
        (with_step({"reorder": {"name": "x"}}), ("steps", 2, "reorder"), "'delay_most_ms' is m"),
        (with_step({"cut": ["n1", "n1"]}), ("steps", 2, "cut"), "two different nodes"),
        (with_step({"partition": [["n1"]]}), ("steps", 2, "partition"), "at least two groups"),
        (
            with_step({"propose": {"name": "p", "at": "n2", "value": "\ud800"}}),
            ("steps", 2, "propose", "value"),
            "lone Unicode surrogate",
        ),
        (
            with_step({"hold": {"name": "a\udc00"}}),
            ("steps", 2, "hold", "name"),
            "lone Unicode surrogate",
        ),
        (
            with_step({"kill": "n1", "limit_s": 0}),
            ("steps", 2, "limit_s"),
            "0 is out of range (1 to",
        ),
        (
            with_step({"propose": {"name": "apple", "at": "n2", "value": "x"}}),
            ("steps", 2),
            "duplicate proposal name",
        ),
        (
            changed(expectations=[{"answer": {"of": "pear", "outcome": "ok"}}]),
            ("expectations", 0, "answer", "of"),
            "no proposal named",
        ),
        (
            changed(expectations=[{"answer": {"of": "apple", "outcome": "fine"}}]),
            ("expectations", 0, "answer", "outcome"),
            "not one of ok, failed, unknown",
        ),
        (
            changed(expectations=[{"measured": {"row": "x", "figure": "ok", "least": 1}}]),
            ("expectations", 0, "measured", "row"),
            "no measured row named",
        ),
    ],
)
def test_invalid_scenario_is_rejected_with_path_and_reason(
    data: dict[str, Any], place: tuple[str | int, ...], reason: str
) -> None:
    with pytest.raises(ScenarioError) as refused:
        parse("wrong", data)
    assert refused.value.path == place
    assert reason in refused.value.reason


def test_a_partition_cuts_exactly_the_links_between_its_groups() -> None:
    """A node in two groups is a bridge: it keeps every link."""
    members = ("n1", "n2", "n3", "n4", "n5")
    cut = Cut("partition", "partition", (("n1", "n2", "n3"), ("n3", "n4", "n5")))
    assert cut.pairs(members) == (("n1", "n4"), ("n1", "n5"), ("n2", "n4"), ("n2", "n5"))
    alone = Cut.isolation("isolate", "n2", members)
    assert alone.pairs(members) == (("n1", "n2"), ("n2", "n3"), ("n2", "n4"), ("n2", "n5"))
    link = Cut.link("cut", "n2", "n4", members)
    assert link.pairs(members) == (("n2", "n4"),)


def test_repeat_expands_into_steps_with_one_heading() -> None:
    rounds = {
        "say": "twice",
        "repeat": {
            "times": 2,
            "steps": [
                {"release": {"name": "late", "first": 1, "from": "n1"}},
                {"wait": {"event": "nack_sent"}, "new": True},
            ],
        },
    }
    steps = parse("x", with_step(rounds)).steps[2:]
    assert [step.say for step in steps] == ["twice", "", "", ""]
    assert [isinstance(step.action, Wait) and step.action.new for step in steps] == [
        False,
        True,
        False,
        True,
    ]


def test_deliver_and_fire_steps_parse() -> None:
    """Messages are selected by their contents, and proposals default to the background."""
    scenario = parse(
        "hand",
        manual_scenario(
            delivery(),
            delivery(again=True),
            delivery(kind="promise", ballot="2.n3", accepted="none"),
            delivery(kind="promise", ballot="2.n3", accepted="1.n1"),
            delivery(kind="nack", promised="3.n3"),
            delivery(kind="accepted", value="apple"),
            {"deliver": {"kind": "learned", "from": "n2", "to": "n1"}},
            {"fire": {"node": "n2", "timer": "own_ballot"}},
        ),
    )
    assert scenario.manual
    assert [step.action for step in scenario.steps] == [
        Propose("apple", "n1", "apple", "fruit", background=True),
        Deliver("prepare", "n1", "n2", "1.n1", instance="fruit"),
        Deliver("prepare", "n1", "n2", "1.n1", again=True, instance="fruit"),
        Deliver("promise", "n1", "n2", "2.n3", accepted="none", instance="fruit"),
        Deliver("promise", "n1", "n2", "2.n3", accepted="1.n1", instance="fruit"),
        Deliver("nack", "n1", "n2", "1.n1", promised="3.n3", instance="fruit"),
        Deliver("accepted", "n1", "n2", "1.n1", value="apple", instance="fruit"),
        Deliver("learned", "n2", "n1", None, instance="fruit"),
        Fire("n2", "own_ballot", "fruit"),
    ]


def test_power_loss_parses_as_a_step_and_as_a_failpoint_option() -> None:
    """A failpoint kills unless `power` is set."""
    struck = {"node": "n1", "point": "after_reply", "kind": "accept"}
    steps = parse(
        "power",
        changed(
            steps=[
                {"power_loss": ["n2", "n3"]},
                {"failpoint": struck},
                {"failpoint": {**struck, "power": True}},
                {"exits": "n1"},
                {"disk_fault": {"node": "n1", "fault": "fail_sync"}},
                {"exits": {"node": "n1", "code": 4}},
                {"refuses": "n1"},
            ],
            expectations=[],
        ),
    ).steps
    assert [step.action for step in steps] == [
        Command("power_loss", ("n2", "n3")),
        Failpoint("n1", "after_reply", "accept", "fruit"),
        Failpoint("n1", "after_reply", "accept", "fruit", power=True),
        Exits("n1"),
        DiskFault("n1", "fail_sync"),
        Exits("n1", code=4),
        Refuses("n1"),
    ]


def test_duplicate_and_reorder_steps_have_defaults() -> None:
    steps = parse(
        "gates",
        changed(
            steps=[
                {"duplicate": {"name": "twice"}},
                {"duplicate": {"name": "often", "percent": 50, "copies": 3, "to": "n2"}},
                {"reorder": {"name": "mixed", "kinds": "accept", "delay_most_ms": 40}},
            ],
            expectations=[],
        ),
    ).steps
    assert [step.action for step in steps] == [
        GateRule("duplicate", "twice", percent=100, copies=1),
        GateRule("duplicate", "often", to=("n2",), percent=50, copies=3),
        GateRule("reorder", "mixed", kinds=("accept",), percent=100, delay_most_ms=40),
    ]


def test_measured_proposals_are_counted() -> None:
    """Each needs its own instance, so the number must be known before the run."""
    scenario = parse(
        "m",
        with_step({"measure": {"row": "some", "at": "n1", "proposals": 7}}),
    )
    assert scenario.measures == 7
    assert [m.row for m in scenario.measurements()] == ["some"]
    assert isinstance(scenario.steps[-1].action, Measure)


FILE = """\
version: 1
title: A file
predict: what?
nodes: 5
steps:
  - say: one
    propose: {name: apple, at: n1, value: apple}
  - say: two
    kill: [n1, n8]
expectations: []
must_happen:
  - fact: x
    lines: {event: propose_received}
notice: that.
"""


def test_invalid_file_is_rejected_with_file_line_and_reason(tmp_path: Path) -> None:
    path = tmp_path / "wrong.yaml"
    path.write_text(FILE, encoding="utf-8")
    with pytest.raises(LabError) as refused:
        read_scenario(path)
    assert str(refused.value).startswith(f"{path}:9: steps[1].kill[1]: 'n8' is not one of n1, n2")


@pytest.mark.parametrize(
    ("text", "line", "reason"),
    [
        (FILE.replace("notice:", "notise:").replace("n8", "n2"), 14, "no field 'notise'"),
        (FILE.replace("nodes: 5", "nodes: [5, 6]"), 4, "not 6"),
        (FILE.replace("kill: [n1, n8]", "kil: n1"), 9, "no field 'kil'"),
        (FILE.replace("title: A file", "title: [A"), 3, "invalid YAML"),
        (FILE + "nodes: 3\n", 15, "invalid YAML"),
        ("- a\n- b\n", 1, "must be a mapping"),
        ("", 1, "must be a mapping"),
        ("&all [*all]\n", 1, "refers to itself"),
        ("[" * 1000, 1, "nested too deeply"),
    ],
)
def test_error_names_the_line_of_the_mistake(
    tmp_path: Path, text: str, line: int, reason: str
) -> None:
    path = tmp_path / "wrong.yaml"
    path.write_text(text, encoding="utf-8")
    with pytest.raises(LabError) as refused:
        read_scenario(path)
    assert str(refused.value).startswith(f"{path}:{line}: ")
    assert reason in str(refused.value)


def test_unknown_scenario_name_gets_a_suggestion() -> None:
    with pytest.raises(LabError, match=r"there is no scenario 'partitoin'.*partition"):
        find_scenario("partitoin")


def test_missing_or_binary_file_gives_a_plain_error(tmp_path: Path) -> None:
    with pytest.raises(LabError, match="cannot be read"):
        read_scenario(tmp_path / "none.yaml")
    for data, encoding in [(b"\x89PNG", "UTF-8"), (b"\xff\xfe\x00", "UTF-16")]:
        (tmp_path / "binary.yaml").write_bytes(data)
        with pytest.raises(LabError, match=rf"binary\.yaml:1: not valid {encoding}"):
            read_scenario(tmp_path / "binary.yaml")
