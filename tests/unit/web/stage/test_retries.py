"""Equal retries are one key moment, with their count."""

import re

import pytest

from paxos.checker import check_lines
from tests.support.web.nodejs import ask_node
from tests.support.web.sandbox import played, propose, recipe

PARTITION = {"partition": [["n1"], ["n2", "n3"]]}
HOLD = {"hold": {"name": "wait", "kinds": ["accept"]}}


def captions_of(*steps):
    """Return the captions of a sandbox run, and the number of its phase timeouts."""
    result, events = played(recipe(*steps))
    request = {"text": result["lines"], "verdict": check_lines(events).as_json(), "run": {"v": 1}}
    timeouts = [event for event in events if event["event"] == "timeout_fired" and "have" in event]
    return ask_node("captions.mjs", request), len(timeouts)


@pytest.mark.parametrize(
    ("fault", "first_attempt"),
    [(PARTITION, ["propose", "stuck"]), (HOLD, ["propose", "quorum", "stuck"])],
)
def test_only_the_first_attempt_has_its_own_key_moments(fault, first_attempt):
    captions, timeout_count = captions_of(fault, propose("apple")["do"])
    kinds = [caption["kind"] for caption in captions]
    shown = kinds[kinds.index("propose") :]
    assert shown[: len(first_attempt) + 2] == [*first_attempt, "retries", "answered"]
    assert shown[len(first_attempt) + 2 :] in ([], ["retries"])
    texts = [caption["text"] for caption in captions if caption["kind"] == "retries"]
    counts = [int(re.search(r"retries (\d+|once)", text)[1].replace("once", "1")) for text in texts]
    assert sum(counts) == timeout_count - 1 > 10


def test_another_proposal_after_the_retries_is_shown_in_full():
    captions, _ = captions_of(PARTITION, propose("apple")["do"], propose("pear", "n2")["do"])
    kinds = [caption["kind"] for caption in captions]
    assert kinds[kinds.index("answered") + 1 :][:3] == ["propose", "quorum", "chosen"]


def test_leaders_that_take_turns_in_vain_are_folded():
    put = {"put": {"key": "x", "value": "apple", "at": "n1"}}
    result, events = played(recipe(HOLD, put, protocol="multi"))
    run = {"v": 1, "protocol": "multi"}
    request = {"text": result["lines"], "verdict": check_lines(events).as_json(), "run": run}
    kinds = [caption["kind"] for caption in ask_node("captions.mjs", request)]
    ballots = {event["ballot"] for event in events if event["event"] == "multi_prepare_sent"}
    assert "retries" in kinds
    assert kinds.count("prepare") <= 3 < len(ballots)
    assert kinds.count("propose") < len(ballots) / 2
