"""A node's menu offers exactly the faults and repairs that the node's state allows."""

import pytest

from orchestrator.backends.base import Condition
from orchestrator.backends.membership import Absence, Membership
from orchestrator.live.commands import Situation, read_orders
from orchestrator.live.refusal import Refusal
from paxos.scenario.multi.protocols import page_verbs
from tests.support.core.sandbox_recipes import PEAR, played
from tests.support.web.nodejs import ask_node

MEMBERS = ("n1", "n2", "n3")
CONDITIONS = {"running": Condition.RUNNING, "paused": Condition.PAUSED, "down": Condition.EXITED}
SETUPS = {"running": [], "paused": [{"pause": "n2"}], "down": [{"kill": "n2"}]}
WRITES = {"single": PEAR, "multi": {"put": {"at": "n2", "key": "fruit", "value": "pear"}}}


def menu(kind: str, protocol: str, condition: str) -> list[tuple[dict, bool]]:
    request = {"table": page_verbs(), "kind": kind, "protocol": protocol, "condition": condition}
    steps = ask_node("live/node_offers.mjs", request)
    assert {is_offered for _, is_offered in steps} == {True, False}
    return steps


def live_refusal(step: dict, condition: str, protocol: str = "single") -> str | None:
    membership = Membership("local", MEMBERS, protocol=protocol)
    situation = Situation(MEMBERS, {"live-1": 1}, hurts_disks=True, membership=membership)
    conditions = dict.fromkeys(MEMBERS, Condition.RUNNING) | {"n2": CONDITIONS[condition]}
    try:
        read_orders(step, situation, conditions)
    except Refusal as refusal:
        return refusal.sentence
    return None


@pytest.mark.parametrize("condition", CONDITIONS)
@pytest.mark.parametrize("protocol", WRITES)
class TestOffers:
    @pytest.mark.parametrize("kind", ["local", "docker"])
    def test_live_menu_offers_what_the_run_accepts(self, kind, protocol, condition):
        for step, is_offered in menu(kind, protocol, condition):
            assert is_offered == (live_refusal(step, condition, protocol) is None), step

    def test_sandbox_menu_offers_what_the_sandbox_accepts(self, protocol, condition):
        for step, is_offered in menu("sandbox", protocol, condition):
            # Only a disk that was replaced can be restored.
            replaced = [{"new_disk": "n2"}] if "restore_disk" in step else []
            steps = [*replaced, *SETUPS[condition], step]
            commands = [(6, WRITES[protocol]), *((150, step) for step in steps)]
            more = {"protocol": protocol} if protocol == "multi" else {}
            refused = played(*commands, nodes=3, **more)["refused"]
            assert is_offered == (not refused), (step, refused)


@pytest.mark.parametrize("protocol", WRITES)
def test_live_menu_offers_only_a_replacement_for_an_unavailable_node(protocol):
    request = {"table": page_verbs(), "kind": "local", "protocol": protocol, "condition": "down"}
    steps = ask_node("live/node_offers.mjs", request | {"unavailable": ["n2"]})
    offered = [step for step, is_offered in steps if is_offered]
    assert offered == ([{"replace": {"node": "n2"}}] if protocol == "multi" else [])

    out = {"n2": Absence("lost", "its disk is lost")}
    membership = Membership("local", MEMBERS, out, protocol=protocol)
    situation = Situation(MEMBERS, {"live-1": 1}, hurts_disks=True, membership=membership)
    conditions = dict.fromkeys(("n1", "n3"), Condition.RUNNING)
    for step in offered:
        assert read_orders(step, situation, conditions)
    with pytest.raises(Refusal):
        read_orders({"start": "n2"}, situation, conditions)


@pytest.mark.parametrize(
    ("step", "condition", "sentence"),
    [
        ({"restart": "n2"}, "paused", "Cannot restart n2: it is paused: resume it first."),
        ({"restart": "n2"}, "down", "Cannot restart n2: it is down: start it instead."),
        (
            {"power_loss": "n2"},
            "paused",
            "Cannot cut the power of n2: it is paused: resume it first.",
        ),
        ({"start": "n2"}, "paused", "Cannot start n2: it is paused: resume it instead."),
        ({"resume": "n2"}, "down", "Cannot resume n2: it is down: start it instead."),
        ({"pause": "n2"}, "paused", "Cannot pause n2: it is paused."),
        ({"kill": "n2"}, "down", "Cannot kill n2: it is down."),
        (
            {"disk_fault": {"node": "n2", "fault": "lose"}},
            "paused",
            "Cannot inject a disk fault on n2: it is paused: resume it, and then kill or stop it.",
        ),
    ],
)
def test_live_refusal_names_the_given_command_and_one_that_helps(step, condition, sentence):
    assert live_refusal(step, condition) == sentence
