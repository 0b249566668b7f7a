"""The status line of a live run, and the name of a replacement's own read."""

import pytest

from paxos.runner.multi.replace_interface import READ_KEY
from tests.support.web.nodejs import ask_node

NODES = ["n1", "n2", "n3"]
HEALTHY = {"members": NODES, "voters": NODES, "cuts": [], "leaders": None, "heldCount": None}
N1_MUTE = ["n1>n2", "n1>n3"]


@pytest.mark.parametrize(
    ("change", "has_majority", "ending"),
    [
        ({}, True, "A majority is connected (3 of 3)."),
        ({"leaders": ["n2"]}, True, "n2 leads."),
        (
            {"voters": ["n2"], "leaders": []},
            False,
            "1 of 3 connected, 2 needed. No leader.",
        ),
        ({"leaders": []}, True, "No leader. The next client request starts an election."),
        ({"cuts": [*N1_MUTE, "n3>n2"]}, False, "1 of 3 connected, 2 needed."),
        ({"cuts": N1_MUTE, "leaders": ["n1"]}, True, "n1 believes that it leads, but is cut off."),
        ({"heldCount": 1}, True, "1 message awaits manual delivery."),
    ],
)
def test_status_names_majority_leader_and_waiting_messages(change, has_majority, ending):
    (status,) = ask_node("live/labels.mjs", {"clusters": [HEALTHY | change]})
    assert status["hasMajority"] is has_majority
    assert status["text"].endswith(ending)


def test_batch_is_not_named_after_the_read_of_a_replacement():
    own, put = {"op": "get", "key": READ_KEY}, {"op": "put", "key": "x", "value": "1"}
    assert ask_node("live/labels.mjs", {"batches": [[own], [own, put]]}) == [
        "lab's health check",
        "x=1 +1",
    ]


def test_batch_names_are_printable():
    batches = [[{"op": op, "key": key}] for op, key in [("range", "\0"), ("get", "a\n\u202eb")]]
    whole_range, odd_key = ask_node("live/labels.mjs", {"batches": batches})
    assert whole_range == "range"
    assert odd_key.isprintable()


def test_batch_names_keep_the_end_of_a_long_key():
    batches = [[{"op": "get", "key": f"/registry/services/web-{number}"}] for number in (1, 2)]
    assert len(set(ask_node("live/labels.mjs", {"batches": batches}))) == 2
