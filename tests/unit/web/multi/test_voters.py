"""The web UI's view of runs that change their voters, run in Node.js."""

from functools import cache
from typing import Any

import pytest

from orchestrator.live.earlier_log import before_next_part
from orchestrator.scenarios.reading import read_scenario
from paxos.checker import check_lines
from paxos.events import Event
from paxos.scenario import parse
from tests.support.multi.full_epochs import near_the_limit, run_with_short_epochs
from tests.support.multi.transcripts import events_of, run_of
from tests.support.paths import ROOT
from tests.support.web.nodejs import ask_node
from tests.support.web.sample_logs.multi_runs import broken_scenario
from tests.support.web.server import text_of

THREE, FIVE = ["n1", "n2", "n3"], ["n1", "n2", "n3", "n4", "n5"]


@cache
def growth() -> list[Event]:
    """Return the events of the run that grows and shrinks."""
    return events_of(run_of(read_scenario(ROOT / "scenarios/multi/grow-and-shrink.yaml")))


def played(events: list[Event], **more: Any) -> Any:
    """Return the key moments of a log, and what its slots show."""
    return ask_node("multi/voters.mjs", {"text": text_of(events), **more})


def test_old_voters_choose_each_change_and_new_voters_elect_the_next_leader() -> None:
    moments = played(growth())["moments"]
    ends = [index for index, moment in enumerate(moments) if moment["kind"] == "epoch_started"]
    sizes = []
    for end in ends:
        chosen = next(each for each in reversed(moments[:end]) if each["kind"] == "chosen")
        elected = next(each for each in moments[end:] if each["kind"] == "quorum")
        assert chosen["slot"] == moments[end]["slot"] != elected["slot"]
        sizes.append([(len(each["voters"]), each["quorum"]) for each in (chosen, elected)])
    assert sizes == [[(5, 3), (3, 2)], [(3, 2), (5, 3)]] * 2
    assert not [moment for moment in moments if "…" in moment["caption"]]


def test_short_epochs_end_when_full_or_with_a_change_and_keep_their_own_voters() -> None:
    shown = played(run_with_short_epochs()[1])
    assert shown["causes"] == ["full", "voters", "full"]
    ends = [moment["caption"] for moment in shown["moments"] if moment["kind"] == "epoch_started"]
    assert ["same voters" in caption for caption in ends] == [True, False, True]
    chosen = [moment for moment in shown["moments"] if moment["kind"] == "chosen"]
    assert {moment["slot"]: len(moment["voters"]) for moment in chosen} == {
        **dict.fromkeys(["1", "2", "3", "5", "6", "7"], 3),
        **dict.fromkeys(["9", "10", "11", "13"], 2),
    }


@pytest.mark.parametrize("free_slot_count", [0, 1])
def test_real_end_of_an_epoch_is_no_change(free_slot_count: int) -> None:
    cluster = near_the_limit(free_slot_count)
    for key in "ab":
        cluster.request(1, "put", key, "1")
        cluster.settle()
    shown = played(cluster.events)
    assert shown["causes"] == ["full"]
    ends = [moment["caption"] for moment in shown["moments"] if moment["kind"] == "epoch_started"]
    assert ["same voters" in caption for caption in ends] == [True]


def test_playback_passes_over_the_reads_of_a_change() -> None:
    shown = played(growth())
    kinds = {moment["kind"] for moment in shown["moments"] if moment["slot"] in shown["checks"]}
    assert "quorum" in kinds
    assert not kinds & {"propose", "chosen", "learned", "all_learned"}


def test_playback_shows_the_new_voters_after_the_leader_has_removed_itself() -> None:
    steps = [
        {"remove": {"nodes": "n1", "at": "n1"}},
        {"wait": {"event": "epoch_started", "node": "n2"}},
    ]
    scenario = {"version": 1, "protocol": "multi", "title": "t", "nodes": 3, "steps": steps}
    assert played(events_of(run_of(parse("leader", scenario))))["shown"] == ["n2", "n3"]


def test_a_clients_request_names_all_new_voters() -> None:
    requests = {text for moment in played(growth())["moments"] for text in moment["requests"]}
    changes = {text for text in requests if text.startswith("voters")}
    assert "voters n1\u2013n5" in changes
    assert not [text for text in changes if "…" in text]


def test_ring_and_grid_count_only_a_slots_voters() -> None:
    chosen = played(growth())["chosen"].values()
    assert all(slot["grid"] == slot["ring"] and len(slot["grid"]) == 1 for slot in chosen)
    assert {"voters n1\u2013n5", "voters n3\u2013n5"} <= {slot["grid"][0] for slot in chosen}
    # Only n3 and the two spares accept Bob's first attempt.
    broken = played(broken_scenario("counts-once-accepted"))["chosen"].values()
    assert {"grid": [], "ring": []} in broken


@pytest.mark.parametrize("has_verdict", [True, False])
def test_edited_lists_has_a_key_moment_with_both_majorities(has_verdict: bool) -> None:
    events = broken_scenario("edited-lists")
    verdict = check_lines(events).as_json() if has_verdict else None
    moments = played(events, verdict=verdict)["moments"]
    both = next(moment for moment in moments if len(moment["counted"]) == 2)
    assert (both["kind"], both["voters"]) == ("violation", THREE)
    assert both["counted"] == [["n1", "n2"], ["n3", "n4", "n5"]]
    assert events[both["position"]]["event"] == "slot_learned"
    # n3 is elected by its third Promise, and not by the second.
    elected = [moment for moment in moments if moment["kind"] == "quorum"][-1]
    assert events[elected["position"] + 1]["event"] == "leader_elected"


def test_idle_later_part_of_a_live_run_has_the_voters_of_the_part_before() -> None:
    opened = [event for event in growth() if event["event"] == "slot_opened"]
    before = before_next_part({}, next(event for event in opened if "voters" in event))
    for earlier in (before, before_next_part(before, None)):
        shown = played(growth()[:1], before=earlier)
        assert shown["shown"] == shown["now"]["voters"] == THREE
    assert before_next_part(before, opened[-1]) == {}
    assert played(growth()[:1])["shown"] == FIVE
