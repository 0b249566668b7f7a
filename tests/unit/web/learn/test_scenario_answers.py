"""Stepping through a scenario answers its question. The wording of the captions is the subject."""

import json

import pytest

from orchestrator.course.assets.stories import story_files
from tests.support.web.nodejs import ask_node

ANSWERS = {
    "competing": ["n1 rejects Accept(1.n1) with a Nack: it has promised 1.n5"],
    "crash-after-promise": ["n3 restarts", "n3 rejects Accept(1.n1)"],
    "pause": ["n1 resumes", "n2 rejects Accept(1.n1)"],
    "disk-faults": [
        "sync on n3's disk fails",
        "n4 refuses to start, because its disk is damaged",
        "n5 refuses to start, because its disk is lost",
    ],
    "multi-leader-crash": ["one-way cut is healed", "get size with large", "does not exist"],
    "multi-old-leader": ["The partition heals", "n1 replies to get fruit with pear"],
    "multi-retried-write": ["n3 recognises a repeated write", "get fruit with pear"],
    "multi-lock": ["balance with 110", "a comparison has failed", "balance with 150"],
}


def captions_of(name):
    files = story_files(name)
    request = {key: json.loads(files[f"{key}.json"]) for key in ("verdict", "run")}
    return ask_node("captions.mjs", request | {"text": files["events.jsonl"].decode()})


@pytest.mark.parametrize("name", ANSWERS)
def test_captions_give_the_answer_in_order(name):
    texts = iter(caption["text"] for caption in captions_of(name))
    for answer in ANSWERS[name]:
        assert any(answer in text for text in texts), answer


def test_only_the_first_rejection_of_an_accept_is_a_key_moment():
    """All five acceptors reject it."""
    assert [caption["kind"] for caption in captions_of("two-proposers")].count("rejected") == 1


def test_replies_to_a_workload_are_no_key_moments():
    kinds = [caption["kind"] for caption in captions_of("multi-snapshot")]
    assert kinds.count("command_completed") == 1
