"""The table of steps and what is derived from it: writer, schema, web UI texts and forms."""

import pytest
from jsonschema import Draft7Validator

from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.multi_catalog import name_of
from orchestrator.scenarios.reading import read_with_data
from paxos.events.messages import CARRIED
from paxos.protocol.config import CORE_NAMES
from paxos.scenario import Names, ScenarioError, parse, read_step, shapes, verbs
from paxos.scenario.multi.protocols import page_verbs
from paxos.scenario.obstacles import ClusterState, able_nodes, obstacles
from paxos.scenario.schema import json_schema, schema_text
from paxos.scenario.steps import write_step
from paxos.scenario.verb import Button, Input, Role, Verb
from tests.support.core.scenarios import SMALL, changed, delivery, manual_scenario, with_step
from tests.support.web.nodejs import ask_node

NAMES = Names(("n1", "n2", "n3", "n4"), ("fruit",))
SCHEMA = Draft7Validator(json_schema())


def page(*more, **asked):
    """Run the web UI's JavaScript on the table, optionally with extra steps."""
    single = [verb for verb in page_verbs() if "single" in verb["protocols"]]
    table = [*single, *(verb.as_json() for verb in more)]
    return ask_node("verbs.mjs", {"table": table, **asked})


def test_schema_is_valid_and_its_file_is_up_to_date():
    """Editors read the file."""
    Draft7Validator.check_schema(json_schema())
    is_fresh = (FOLDER / "schema.json").read_text("utf-8") == schema_text() + "\n"
    assert is_fresh, "run `make schema`"
    SCHEMA.validate(SMALL)


@pytest.mark.parametrize("path", sorted(FOLDER.rglob("*.yaml")), ids=name_of)
def test_bundled_scenario_matches_the_schema_and_round_trips(path):
    scenario, data = read_with_data(path)
    SCHEMA.validate(data)
    members = tuple(f"n{n + 1}" for n in range(min(scenario.node_counts)))
    names = Names(members, scenario.instances, scenario.manual, protocol=scenario.protocol)
    for step in scenario.steps:
        assert read_step(write_step(step, names), names) == step


@pytest.mark.parametrize(
    "data",
    [
        changed(titel="x"),
        changed(version=2),
        changed(nodes=6),
        changed(steps=[]),
        changed(must_happen=[]),
        changed(breaks="R1"),
        changed(settings={"patience_ms": 0}),
        changed(expectations=[{"fact": "x"}]),
        changed(expectations=[{"answer": {"of": "apple", "outcome": "fine"}}]),
        with_step({"kil": "n1"}),
        with_step({"restart": "n1"}),
        with_step({"kill": "node1"}),
        with_step({"kill": []}),
        with_step({"kill": "n1", "start": "n1"}),
        with_step({"kill": "n1", "new": True}),
        with_step({"propose": {"at": "n1"}}),
        with_step({"drop": {"name": "x", "percent": 101}}),
        with_step({"cut": ["n1", "n1"]}),
        with_step({"release": {"name": "late", "to": "n2"}}),
        with_step({"wait": {"event": "voted"}}),
        with_step({"wait": {"event": "nack_sent", "value": "x"}}),
        with_step({"repeat": {"times": 2, "steps": [{"kil": "n1"}]}}),
        manual_scenario(delivery(value="x")),
        manual_scenario(delivery(ballot="1")),
    ],
)
def test_schema_and_parser_reject_the_same_mistakes(data):
    """An editor flags what the parser would reject."""
    assert not SCHEMA.is_valid(data)
    with pytest.raises(ScenarioError):
        parse("wrong", data)


STEPS_BY_SENTENCE = {
    "ask n1 to have '[a_b|{at}]' chosen": {"propose": {"at": "n1", "value": "[a_b|{at}]"}},
    "kill every node": {"kill": "all"},
    "cut the power of n1 and n2": {"power_loss": ["n1", "n2"]},
    "partition n1 n2 | n3": {"partition": [["n1", "n2"], ["n3"]]},
    "heal the network": {"heal": "all"},
    "duplicate 100 % of messages": {"duplicate": {"name": "x"}},
    "hold accept, nack to n2": {"hold": {"name": "x", "kinds": ["accept", "nack"], "to": "n2"}},
    "release x": {"release": {"name": "x"}},
    "release 1 of x": {"release": {"name": "x", "first": 1}},
    "lose its disk at n1": {"disk_fault": {"node": "n1", "fault": "lose"}},
    "deliver the prepare from n1 to n2 again": delivery(again=True),
    "fire n1's timer 'give up'": {"fire": {"node": "n1", "timer": "give_up"}},
    "set back off to no and phase timeout to 5 ms at every node": {
        "configure": {"backoff": False, "patience_ms": 5}
    },
}


def test_web_ui_describes_steps_from_their_templates():
    assert page(steps=list(STEPS_BY_SENTENCE.values()))["told"] == list(STEPS_BY_SENTENCE)


def test_forms_make_steps():
    forms = [
        ("reorder", {"percent": "700", "to": "n3", "from": ""}),
        ("failpoint", {}),
        ("configure", {"backoff": "no"}),
        ("heal", {}),
        ("by_hand", {}),
    ]
    assert page(forms=forms)["made"] == [
        {"reorder": {"to": ["n3"], "percent": 100, "delay_most_ms": 50}},
        {"failpoint": {"node": "n2", "point": "before_write"}},
        {"configure": {"backoff": False}},
        {"heal": "all"},
        {"by_hand": True},
    ]


def test_form_options_are_valid_field_values():
    for verb in verbs.VERBS.values():
        for asked in verb.button.inputs if verb.button else ():
            field = Draft7Validator(verb.as_json()["fields"][asked.field]["schema"])
            for option in asked.options:
                assert field.is_valid(option.name if option.value is None else option.value)


def test_new_step_needs_no_web_ui_change():
    """Its table row is enough to offer, build and describe it."""
    content = shapes.record(
        shapes.Field("node", shapes.NODE, "Whose."), shapes.Field("by_ms", shapes.MS, "How far.")
    )
    button = Button("node", "Skew…", inputs=(Input("by_ms", "By", first="20"),))
    template = "set the clock of {node} ahead by {by_ms} ms"
    skew = Verb("skew", Role.FAULT, "Set a clock.", content, template=template, button=button)
    web_ui = page(skew, forms=[("skew", {})])
    assert web_ui["offered"][-1] == "skew"
    assert web_ui["made"] == [{"skew": {"node": "n2", "by_ms": 20}}]
    assert web_ui["told"] == ["set the clock of n2 ahead by 20 ms"]


NODES = {"n1": "running", "n2": "paused", "n3": "down", "n4": "running"}


@pytest.mark.parametrize(
    ("step", "found"),
    [
        ({"kill": list(NODES)}, [("down", "n3"), ("dying", "n4")]),
        ({"stop": ["n1", "n2"]}, [("paused", "n2")]),
        ({"start": ["n1", "n3"]}, [("running", "n1")]),
        ({"failpoint": {"node": "n3", "point": "after_sync"}}, [("down", "n3")]),
        ({"disk_fault": {"node": "n1", "fault": "lose"}}, [("running", "n1")]),
        ({"heal": ["cut", "late", "other"]}, [("not in force", "other")]),
        ({"release": {"name": "cut"}}, [("not in force", "cut")]),
        ({"isolate": "n3"}, []),
    ],
)
def test_unmet_preconditions_are_named(step, found):
    state = ClusterState(NODES, cuts=["cut"], rules=["late"], dying=["n4"])
    assert list(obstacles(read_step(step, NAMES).action, state)) == found


def test_all_expands_to_the_nodes_that_accept_the_command():
    """A paused real node accepts only `resume`."""
    kill, resume = (read_step({verb: "all"}, NAMES).action for verb in ("kill", "resume"))
    real = ClusterState(NODES, reaches_paused=False)
    assert able_nodes(kill, ClusterState(NODES)) == ("n1", "n2", "n4")
    assert able_nodes(kill, real) == ("n1", "n4")
    assert able_nodes(resume, real) == ("n2",)


def test_the_table_agrees_with_the_core_and_the_catalogue():
    """Its settings exist, and `deliver` can select on every distinguishing message field."""
    assert {field.name for field in verbs.VERBS["configure"].shape.fields} <= set(CORE_NAMES)
    carried = {name for names in CARRIED.values() for name in names}
    assert carried <= {field.name for field in verbs.VERBS["deliver"].fields}
