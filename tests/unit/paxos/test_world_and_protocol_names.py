"""The enums of worlds and protocols: text becomes a member, and a member is stored as text."""

import json
import pickle

import pytest

from orchestrator.admin.stored_spec import read_spec
from orchestrator.cli.options import ALL_WORLDS, PROTOCOLS
from paxos.protocols import ProtocolName
from paxos.scenario import parse
from paxos.simulator.player import play
from paxos.worlds import WorldName

TEXTS = {
    WorldName.DOCKER: "docker",
    WorldName.LOCAL: "local",
    WorldName.SIM: "sim",
    ProtocolName.SINGLE: "single",
    ProtocolName.MULTI: "multi",
}
PUT = {"put": {"key": "k", "value": "v"}}
SCENARIO = {"title": "Test", "protocol": "multi", "world": "sim", "steps": [PUT]}


@pytest.mark.parametrize("member", [*WorldName, *ProtocolName])
def test_member_prints_like_its_text(member):
    text = TEXTS[member]
    assert f"{member} {member!r} {[member]}" == f"{text} {text!r} {[text]}"
    assert json.dumps({member: member}) == json.dumps({text: text})
    assert pickle.loads(pickle.dumps(member)) is member  # noqa: S301 - our own data


@pytest.mark.parametrize("choice", [ALL_WORLDS, PROTOCOLS])
def test_option_converts_text_to_a_member(choice):
    for member in choice.choices:
        assert choice.convert(TEXTS[member], None, None) is member


def test_scenario_file_gives_members():
    scenario = parse("mine", SCENARIO)
    assert scenario.world is WorldName.SIM
    assert scenario.protocol is ProtocolName.MULTI


def test_stored_cluster_gives_members():
    spec, _ = read_spec({"world": "local", "node_count": 3, "protocol": "multi"})
    assert spec.world is WorldName.LOCAL
    assert spec.protocol is ProtocolName.MULTI


def test_simulated_events_hold_plain_text():
    """The checker of long logs stores events with ``marshal``, which refuses a member."""
    events = play(parse("mine", SCENARIO), 3, 1).events
    names = [event[key] for event in events for key in ("world", "protocol") if key in event]
    assert set(names) == {"sim", "multi"}
    assert {type(name) for name in names} == {str}
