"""The page puts lines in the order of the merged log, however they come, live ones too."""

import itertools
import json
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from orchestrator.results.journal import NODE as LAB
from paxos.checker.order import merge
from paxos.events import Line, line_id
from paxos.simulator.fuzz import run_seed
from tests.support.web.event_order import PATIENCE_MS, STORY, line, mixed, named, page_merged, shown
from tests.support.web.nodejs import ask_node


class TestTwins:
    """Python's order and the page's."""

    @pytest.mark.parametrize("seed", [3, 11, 25])
    def test_simulated_logs_are_merged_alike(self, seed: int) -> None:
        """In virtual time, where many lines share one."""
        lines = list(run_seed(seed).lines)
        assert page_merged(mixed(lines)) == [line_id(one) for one in merge(lines)]

    @settings(max_examples=150, deadline=None)
    @given(st.data())
    def test_whatever_lines_say_of_each_other_they_are_merged_alike(self, data: Any) -> None:
        """Circles, too, and what is not there."""
        nodes = [LAB, "n1", "n2"]
        names = st.builds("{}/{}/{}".format, *map(st.sampled_from, (nodes, (1, 2), range(1, 7))))
        few = st.integers(1, 2)
        fields: dict[str, dict[str, st.SearchStrategy[Any]]] = {
            "propose_invoked": {"operation": few},
            "propose_received": {"request": few, "cause": names},
            "propose_answered": {"request": few},
            "propose_completed": {"operation": few, "outcome": st.sampled_from(["ok", "unknown"])},
            "message_released": {"message": st.none() | names},
            "learned_received": {"cause": names},
            "disk_read": {"of": st.sampled_from(nodes), "incarnation_read": few},
            "node_exited": {"of": st.sampled_from(nodes)},
        }
        behind = st.lists(names | few, max_size=2)
        lines = []
        for node, incarnation, seq in itertools.product(nodes, (1, 2), range(1, 6)):
            event = data.draw(st.sampled_from(sorted(fields)))
            told = data.draw(st.fixed_dictionaries(fields[event]))
            tells = node == LAB and data.draw(st.booleans())
            read = {"behind": data.draw(behind)} if tells else {}
            head = {"node": node, "incarnation": incarnation, "seq": seq}
            lines.append({**head, "at_ns": data.draw(few), "event": event, **told, **read})
        rows = [json.dumps(one) for one in lines]
        places = ask_node("order.mjs", {"rows": rows})
        assert [line_id(lines[at]) for at in places] == [line_id(one) for one in merge(lines)]


def test_what_arrives_node_after_node_is_shown_as_the_merged_log_has_it() -> None:
    """All at once, as for a page that opens late; of lines of one time any may be the first."""
    by_node = sorted(STORY, key=lambda line: line["node"])
    times = [line["at_ns"] for line in merge(STORY)]
    assert [line["at_ns"] for line in by_node] != times
    assert [[line["at_ns"] for line in lines] for lines in shown(by_node)] == [times]


@settings(max_examples=10, deadline=None)
@given(st.lists(st.integers(0, len(STORY)), max_size=12), st.permutations(range(6)))
def test_however_it_arrives_each_line_is_shown_once_and_causes_first(
    cuts: list[int], ranks: list[int]
) -> None:
    """In pieces, and in each of them one node after the other."""
    ends = [0, *sorted(cuts), len(STORY)]
    nodes = sorted({line["node"] for line in STORY})
    rank = dict(zip(nodes, ranks, strict=False))
    pieces = [
        sorted(STORY[first:last], key=lambda line: rank[line["node"]])
        for first, last in itertools.pairwise(ends)
    ]
    out = [line for lines in shown(*pieces) for line in lines]
    assert sorted(map(str, out)) == sorted(map(str, STORY))
    seen: set[str] = set()
    for one in out:
        cause = one.get("cause")
        assert cause is None or cause in seen
        seen.add(f"{one['node']}/{one['incarnation']}/{one['seq']}")


def test_a_receipt_waits_for_what_was_sent_and_not_for_ever() -> None:
    """Its sender may have been killed before the line left it."""
    receipt = line("n2", 1, 5, cause="n1/1/1")
    assert [named(part) for part in shown([receipt], [line("n1", 1, 4)])] == [[], ["n1/1", "n2/1"]]
    waited: list[list[Line]] = [[receipt], *([[]] * (PATIENCE_MS + 1))]
    assert [named(part) for part in shown(*waited)][-2:] == [[], ["n2/1"]]


def test_where_a_node_s_lines_are_lost_for_good_others_are_shown_in_turn() -> None:
    """Late by as much each, and not gone through anew for every frame."""
    lines = [line("n2", seq, seq, cause=f"n1/1/{seq}") for seq in range(1, 5_001)]
    found = shown(*[lines[at : at + 5] for at in range(0, 5_000, 5)], *[[]] * 1_000)
    assert [one["seq"] for lines in found for one in lines] == list(range(1, 5_001))
    late = [at - (one["seq"] - 1) // 5 for at, lines in enumerate(found) for one in lines]
    assert PATIENCE_MS < min(late) <= max(late) <= PATIENCE_MS + 101
    assert sum(lines != [] for lines in found[:1_000]) <= 2


def test_at_the_end_nothing_is_waited_for() -> None:
    """What a line waits for will never come."""
    lines = [line("n2", 1, 5, cause="n1/1/1"), line("n2", 2, 6)]
    assert [named(part) for part in shown(lines[:1], lines[1:], ends=True)] == [
        [],
        ["n2/1", "n2/2"],
    ]


def test_what_the_lab_read_later_is_shown_later() -> None:
    """Its line waits for a receipt that it had read, and that for what was sent."""
    receipt = line("n2", 1, 5, cause="n1/1/1")
    step = line(LAB, 1, 7, behind=["n2/1/1"])
    later = line("n3", 1, 1)
    found = [named(part) for part in shown([receipt, step], [later], [line("n1", 1, 9)])]
    assert found == [[], [], ["n1/1", "n2/1", f"{LAB}/1", "n3/1"]]


def test_a_client_s_answer_is_shown_behind_its_node_s() -> None:
    """Though it arrives first."""
    lines = [
        line(LAB, 1, 1, event="propose_invoked", operation=1, behind=[]),
        line("n1", 1, 2, event="propose_received", request=1, cause=f"{LAB}/1/1"),
        line(LAB, 2, 3, event="propose_completed", operation=1, outcome="ok", behind=["n1/1/1"]),
        line("n1", 2, 2, event="propose_answered", request=1),
    ]
    assert [named(part) for part in shown(lines[:3], lines[3:])] == [
        [f"{LAB}/1", "n1/1"],
        ["n1/2", f"{LAB}/2"],
    ]


def test_a_request_may_arrive_before_the_line_of_its_client() -> None:
    """The answer is known for that client's all the same, and holds nothing up."""
    moments = [
        [
            line(LAB, 1, 1, event="run_started", behind=[]),
            line("n1", 1, 3, event="propose_received", request=1, cause=f"{LAB}/1/2"),
        ],
        [line(LAB, 2, 2, event="propose_invoked", operation=1, behind=[])],
        [line("n1", 2, 4, event="propose_answered", request=1)],
        [line(LAB, 3, 5, event="propose_completed", operation=1, outcome="ok", behind=[])],
    ]
    assert [named(part) for part in shown(*moments)] == [
        [f"{LAB}/1"],
        [f"{LAB}/2", "n1/1"],
        ["n1/2"],
        [f"{LAB}/3"],
    ]


def test_a_clock_that_is_set_back_does_not_turn_a_node_s_lines_round() -> None:
    """Its own order is the surer one."""
    lines = [line("n1", 1, 10), line("n1", 2, 3), line("n2", 1, 5), line("n1", 3, 12)]
    assert [named(part) for part in shown(lines)] == [["n2/1", "n1/1", "n1/2", "n1/3"]]
