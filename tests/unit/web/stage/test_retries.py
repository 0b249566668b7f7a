"""Equal retries or rejections are one key moment, with their count."""

import re

import pytest

from paxos.checker import check_lines
from tests.support.web.nodejs import ask_node
from tests.support.web.sandbox import played, propose, recipe

PARTITION = {"partition": [["n1"], ["n2", "n3"]]}
HOLD = {"hold": {"name": "wait", "kinds": ["accept"]}}
HOLD_PREPARES = {"hold": {"name": "wait", "kinds": ["prepare"]}}
RELEASE = {"release": {"name": "wait"}}


def captions_of(*steps, **options):
    """Return the captions and the events of a sandbox run."""
    result, events = played(recipe(*steps, **options))
    run = {"v": 1, **options}
    request = {"text": result["lines"], "verdict": check_lines(events).as_json(), "run": run}
    return ask_node("captions.mjs", request), events


def texts_of(captions, kind):
    return [caption["text"] for caption in captions if caption["kind"] == kind]


def put(value, at):
    return {"put": {"key": "x", "value": value, "at": at}}


@pytest.mark.parametrize(
    ("fault", "first_attempt"),
    [(PARTITION, ["propose", "stuck"]), (HOLD, ["propose", "quorum", "stuck"])],
)
def test_only_the_first_attempt_has_its_own_key_moments(fault, first_attempt):
    captions, _ = captions_of(fault, propose("apple")["do"])
    kinds = [caption["kind"] for caption in captions]
    shown = kinds[kinds.index("propose") :]
    assert shown[: len(first_attempt) + 2] == [*first_attempt, "retries", "answered"]
    assert shown[len(first_attempt) + 2 :] in ([], ["retries"])


@pytest.mark.parametrize("fault", [PARTITION, HOLD, HOLD_PREPARES])
def test_every_ballot_after_the_first_is_counted_once_and_named(fault):
    """With held Prepares, the proposer gives up during a ballot, which never times out."""
    captions, events = captions_of(fault, propose("apple")["do"])
    prepared = [event["ballot"] for event in events if event["event"] == "prepare_sent"]
    uncounted = list(dict.fromkeys(prepared))[1:]
    assert len(uncounted) > 10
    for text in texts_of(captions, "retries"):
        count = int(re.search(r"retries (\d+) times", text)[1])
        assert re.findall(r"\d+\.n1", text) == [uncounted[0], uncounted[count - 1]]
        del uncounted[:count]
    assert uncounted == []


@pytest.mark.parametrize(
    ("protocol", "requests"),
    [
        ("single", [propose("apple")["do"], propose("pear", "n2")["do"]]),
        ("multi", [put("apple", "n1"), put("pear", "n2")]),
    ],
)
def test_released_accepts_are_rejected_in_a_few_moments_that_count_every_nack(protocol, requests):
    captions, events = captions_of(HOLD, *requests, RELEASE, protocol=protocol)
    released_ns = next(event["at_ns"] for event in events if event["event"] == "message_released")
    later = [event["event"] for event in events if event["at_ns"] >= released_ns]
    texts = texts_of(captions, "rejected")
    assert len(texts) <= 3
    counts = [int(re.search(r"(\d+) Accept", text)[1]) for text in texts]
    assert sum(counts) == sum(name.endswith("nack_sent") for name in later) > 200
    assert len(texts_of(captions, "chosen")) == 1


def test_another_proposal_after_the_retries_is_shown_in_full():
    captions, _ = captions_of(PARTITION, propose("apple")["do"], propose("pear", "n2")["do"])
    kinds = [caption["kind"] for caption in captions]
    assert kinds[kinds.index("answered") + 1 :][:3] == ["propose", "quorum", "chosen"]


def test_leaders_that_take_turns_in_vain_are_folded():
    captions, events = captions_of(HOLD, put("apple", "n1"), protocol="multi")
    kinds = [caption["kind"] for caption in captions]
    ballots = {event["ballot"] for event in events if event["event"] == "multi_prepare_sent"}
    assert "retries" in kinds
    assert kinds.count("prepare") <= 3 < len(ballots)
    assert kinds.count("propose") < len(ballots) / 2
