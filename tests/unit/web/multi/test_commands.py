"""Where the sandbox sends a Multi-Paxos command, and what it then reports, run in Node.js."""

import pytest

from tests.support.web.nodejs import ask_node
from tests.support.web.sandbox import played, recipe
from tests.support.web.server import text_of

HEAL = {"heal": "all"}
CUT_OFF_N1 = {"partition": [["n1"], ["n2", "n3"]]}
CUT_OFF_N3 = {"partition": [["n1", "n2"], ["n3"]]}
REPLACE_N3 = {"replace": {"node": "n3"}}


def put(node: str) -> dict:
    return {"put": {"at": node, "key": "a", "value": node}}


def shown_after(*steps: dict) -> dict:
    """Return what the controls show after n1 has become the leader and these steps have run."""
    _, events = played(recipe(put("n1"), *steps, protocol="multi"))
    return ask_node("multi/commands.mjs", {"text": text_of(events)})


@pytest.mark.parametrize(
    ("steps", "contact"),
    [
        pytest.param([], "n1", id="leader"),
        pytest.param([CUT_OFF_N1], "n2", id="no successor yet"),
        pytest.param([CUT_OFF_N1, put("n3")], "n3", id="successor"),
        pytest.param(
            [{"drop": {"name": "mute", "to": ["n1"], "percent": 100}}, put("n3")],
            "n3",
            id="dropped messages",
        ),
    ],
)
def test_change_of_voters_goes_to_a_node_that_gets_it_chosen(steps, contact):
    assert shown_after(*steps)["contact"] == contact
    report = shown_after(*steps, {"remove": {"nodes": ["n1"], "at": [contact]}})["report"]
    assert (report["outcome"], report["text"][:9]) == ("ok", "remove n1")


@pytest.mark.parametrize(
    ("steps", "outcome", "words"),
    [
        ([], "unknown", "n3 reaches a majority"),
        ([{"kill": "n3"}], "unknown", "n3 is started"),
        ([HEAL], "ok", "n3 votes again"),
    ],
)
def test_report_of_a_timed_out_replacement_follows_its_node(steps, outcome, words):
    report = shown_after(CUT_OFF_N3, REPLACE_N3, *steps)["report"]
    assert report["outcome"] == outcome
    assert words in report["text"]


def test_report_of_an_unanswered_change_says_when_it_has_taken_effect():
    steps = [{"pause": ["n2", "n3"]}, {"remove": {"nodes": ["n3"], "at": ["n1"]}}]
    assert shown_after(*steps)["report"]["outcome"] == "unknown"
    assert shown_after(*steps, {"resume": ["n2", "n3"]})["report"]["outcome"] == "ok"


def test_store_is_that_of_a_running_node_unless_the_user_chooses_another():
    assert shown_after()["stores"] == ["store at n1: a = n1"] * 2
    default, chosen = shown_after({"kill": "n1"})["stores"]
    assert default in {"store at n2: a = n1", "store at n3: a = n1"}
    assert chosen == "store at n1 before it went down: a = n1"
