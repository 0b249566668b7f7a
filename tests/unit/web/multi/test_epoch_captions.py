"""Captions name only slots that exist."""

from paxos.checker import check_lines
from tests.support.web.nodejs import ask_node
from tests.support.web.sandbox import played, recipe


def test_a_snapshot_from_the_start_of_an_epoch_is_not_said_to_be_of_slot_0():
    put = {"put": {"key": "x", "value": "apple", "at": "n1"}}
    replacements = [{"replace": node} for node in ("n3", "n2", "n1")]
    result, events = played(recipe(put, *replacements, protocol="multi"))
    run = {"v": 1, "protocol": "multi"}
    request = {"text": result["lines"], "verdict": check_lines(events).as_json(), "run": run}
    texts = [caption["text"] for caption in ask_node("captions.mjs", request)]
    assert [text for text in texts if "slot 0 " in text] == []
    assert any("the start of epoch 2" in text for text in texts)
