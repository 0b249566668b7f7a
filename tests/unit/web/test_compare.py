"""Two runs side by side: which lines match, where they first differ, what came of it."""

import json

from hypothesis import given, settings
from hypothesis import strategies as st

from orchestrator.course.assets.stories import story_files
from paxos.events import Event, narrate
from tests.support.core.log_builder import build
from tests.support.web.server import recorded
from tests.support.web.tools import (
    ask,
    first_apart,
    forked,
    later,
    simulated,
)


def story(name: str) -> list[Event]:
    text = story_files(name)["events.jsonl"].decode("utf-8")
    return [json.loads(row) for row in text.splitlines()]


def is_alignment(a: list[str], b: list[str], rows: list[list[int]]) -> bool:
    """Return whether each entry of both sequences is in exactly one row, in order."""
    left = [index for index, _ in rows if index >= 0]
    right = [other for _, other in rows if other >= 0]
    return left == list(range(len(a))) and right == list(range(len(b)))


def longest_common(a: list[str], b: list[str]) -> int:
    best = [0] * (len(b) + 1)
    for entry in a:
        before = 0
        for place, other in enumerate(b, 1):
            here = best[place]
            best[place] = before + 1 if entry == other else max(best[place], best[place - 1])
            before = here
    return best[-1]


class TestMatching:
    @settings(max_examples=25)
    @given(
        a=st.lists(st.sampled_from("abcdefgh"), max_size=30),
        b=st.lists(st.sampled_from("abcdefgh"), max_size=30),
    )
    def test_every_event_has_one_row_in_order(self, a: list[str], b: list[str]) -> None:
        rows = ask("matched", a=a, b=b)
        assert is_alignment(a, b, rows)
        same = sum(i >= 0 and j >= 0 and a[i] == b[j] for i, j in rows)
        assert same <= longest_common(a, b)
        assert same > 0 or longest_common(a, b) == 0

    def test_row_check_detects_lost_and_swapped_events(self) -> None:
        assert is_alignment(["a", "b"], ["a"], [[0, 0], [1, -1]])
        assert not is_alignment(["a", "b"], ["a"], [[0, 0]])
        assert not is_alignment(["a", "b"], ["a"], [[1, 0], [0, -1]])

    def test_missing_event_is_one_difference(self) -> None:
        """If events are compared by position instead, all later ones differ too."""
        events = simulated(3)
        gone = next(index for index, event in enumerate(events) if event["event"] == "promise_sent")
        short = events[:gone] + events[gone + 1 :]
        answer = ask("compare", a=events, b=short)
        assert [(hunk["from"], hunk["to"]) for hunk in answer["hunks"]] == [(gone, gone)]
        assert answer["pairs"][gone] == [gone, -1, False]
        by_order = ask("compare", a=events, b=short, by="order")
        assert by_order["hunks"][0]["from"] == gone
        assert by_order["hunks"][-1]["to"] == len(events) - 1
        assert sum(not same for *_, same in by_order["pairs"]) > len(events) - gone - 10

    def test_matching_events_have_the_same_position_in_both_views(self) -> None:
        answer = ask("compare", a=forked(3), b=forked(4))
        assert answer["apart"] == 0
        assert answer["back"] is False

    def test_times_are_ignored_unless_bytes_are_compared(self) -> None:
        """The same run on another day must compare equal."""
        events = simulated(4)
        assert ask("compare", a=events, b=later(events))["hunks"] == []
        assert ask("compare", a=events, b=later(events), by="order")["hunks"] == []
        exact = ask("compare", a=events, b=later(events), by="order", exact=True)
        assert [(hunk["from"], hunk["to"]) for hunk in exact["hunks"]] == [(0, len(events) - 1)]

    def test_orchestrators_read_position_is_ignored_with_the_times(self) -> None:
        """The field only shows when an event was logged. In a message, it shows what overtook it."""
        way = {"message": "n1/1/1", "source": "n1", "to": "n2", "kind": "learn", "rule": "late"}
        about = {**simulated(4)[0], "node": "n1", "event": "message_reordered", **way}
        events = [*simulated(4), {**about, "behind": "n1/1/5"}]
        read = [
            {**event, "behind": ["n1/1/1"]} if event["node"] == "orchestrator" else event
            for event in events
        ]
        assert read != events
        for by in ("lines", "order"):
            assert ask("compare", a=events, b=read, by=by)["hunks"] == []
        other = [*events[:-1], {**about, "behind": "n1/1/6"}]
        assert ask("compare", a=events, b=other, by="order")["hunks"] != []

    def test_run_name_is_ignored(self) -> None:
        """Each run gets a random name, and each node's log begins with it."""
        first, *rest = simulated(4)
        gate = {**first, "node": "n1", "event": "gate_changed", "rules": []}
        start = {**first, "node": "orchestrator", "event": "run_started"}
        old = [start, gate, *rest]
        renamed, other = (
            [{**start, "fresh": True, "identity": name}, {**gate, "identity": name}, *rest]
            for name in ("1f", "2e")
        )
        for by in ("lines", "order"):
            assert ask("compare", a=renamed, b=other, by=by)["hunks"] == []
            assert ask("compare", a=old, b=other, by=by)["hunks"] == []
        assert ask("compare", a=renamed, b=other, by="order", exact=True)["hunks"] != []

    def test_value_is_never_ignored(self) -> None:
        events = simulated(4)
        changed = next(
            index for index, event in enumerate(events) if event["event"] == "accept_sent"
        )
        other = [
            {**event, "value": "plum"} if place == changed else event
            for place, event in enumerate(events)
        ]
        for by in ("lines", "order"):
            assert ask("compare", a=events, b=other, by=by)["hunks"][0]["from"] == changed

    def test_counters_are_ignored_when_events_are_matched(self) -> None:
        """The first sequence number, the incarnation and the instance may differ."""
        events = recorded("local-partition")
        moved = [
            {
                **event,
                "seq": event["seq"] + 100,
                **({"instance": event["instance"] + 5} if "instance" in event else {}),
                **({"cause": f"{event['cause']}00"} if "cause" in event else {}),
                **({"instances": {"fruit": 16}} if event["event"] == "run_started" else {}),
            }
            for event in events
        ]
        answer = ask("compare", a=events, b=moved)
        kinds = {events[index]["event"] for index, _, same in answer["pairs"] if not same}
        assert kinds <= {"settings_changed", "run_started", "node_started", "gate_changed"}

    def test_two_forks_differ_first_at_the_fault(self) -> None:
        """Both ways of aligning the events find the first byte that differs."""
        fork, other = forked(3), forked(4)
        first = first_apart(fork, other)
        assert fork[first]["event"] == "fault_applied"
        for by in ("lines", "order"):
            assert ask("compare", a=fork, b=other, by=by)["hunks"][0]["from"] == first

    def test_moved_events_are_reported_as_moved(self) -> None:
        """An event that the other run has at another position differs only in order."""
        events = simulated(5)
        swap = next(
            i
            for i in range(60, len(events) - 1)
            if events[i]["node"] != events[i + 1]["node"]
            and events[i + 1].get("cause") != f"{events[i]['node']}/1/{events[i]['seq']}"
        )
        swapped = [*events[:swap], events[swap + 1], events[swap], *events[swap + 2 :]]
        hunks = ask("compare", a=events, b=swapped)["hunks"]
        assert hunks
        assert all(hunk["moved"] for hunk in hunks)
        assert not any(
            hunk["moved"] for hunk in ask("compare", a=forked(3), b=forked(4))["hunks"][:1]
        )

    def test_events_with_the_same_sentence_are_distinguished_by_their_state(self) -> None:
        """The sentence for a received Promise does not say which value will be proposed."""
        (a, b) = (story(name) for name in ("tour", "tour--ignore-accepted"))
        first = ask("compare", a=a, b=b)["hunks"][0]["from"]
        assert narrate(a[first]) == narrate(b[first])
        values = {"a": "apple at 3.n5", "b": "pear at 3.n5"}
        name = "the value in the proposer's Accept afterwards"
        assert ask("differing", a=a[first], b=b[first]) == [{"name": name, **values}]
        moved = {**a[first], "seq": 1_000, "at_ns": 1, "ballot": "4.n5"}
        wanted = [{"name": "ballot", "a": "3.n5", "b": "4.n5"}]
        assert ask("differing", a=a[first], b=moved) == wanted
        exact = ask("differing", a=a[first], b=moved, exact=True)
        assert [field["name"] for field in exact] == ["seq", "at_ns", "ballot"]

    def test_sandbox_run_is_named_after_its_branch(self) -> None:
        """All branches have the same title, so two of them would otherwise have the same name."""
        branches = [{"id": 4, "name": "as it ran"}, {"id": 6, "name": "branch 1"}]
        about = {"lines": forked(3), "branches": branches, "current": 6}
        source = {"kind": "sandbox", "name": "branch 1"}
        wanted = {"kind": "branch", "name": "6", "title": "branch 1"}
        assert ask("shown_side", source=source, **about) == wanted
        run = ask("shown_side", source={"kind": "run", "name": "one"}, **about)
        assert (run["kind"], run["name"]) == ("run", "one")

    def test_next_moves_from_each_difference_to_the_following_one(self) -> None:
        answer = ask("compare", a=forked(3), b=forked(4))
        begins = [hunk["from"] for hunk in answer["hunks"]]
        assert answer["next"] == [*begins[1:], None]

    def test_figures_count_what_the_log_holds(self) -> None:
        events = recorded("local-partition")
        figures = dict(ask("figures", lines=events))
        assert figures["Events"] == str(len(events))
        for kind in ("prepare", "promise", "accept", "accepted"):
            sent = sum(event["event"] == f"{kind}_sent" for event in events)
            assert figures[f"\N{EN DASH} {kind.capitalize()}"] == str(sent)
        assert figures["Chosen"] == "apple at 1.n1"
        assert figures["Lost messages"] == "12"
        request = next(event for event in events if event["event"] == "propose_received")
        assert float(figures["Time from first request to chosen value"].split()[0]) > 0
        assert request["at_ns"] > events[0]["at_ns"]

    def test_messages_to_a_node_that_is_still_down_count_as_lost(self) -> None:
        sentences = "client n1 apple\nn2 killed\nn1 prepare 1.n1 to n2 n3"
        assert dict(ask("figures", lines=build(sentences)))["Lost messages"] == "1"
        unharmed = build(sentences.replace("n2 killed", ""))
        assert dict(ask("figures", lines=unharmed))["Lost messages"] == "0"


def test_the_helper_makes_runs_that_agree_at_first() -> None:
    """Otherwise these tests might compare forks that differ at once, or never."""
    fork, other = forked(3), forked(4)
    assert 20 < first_apart(fork, other) < min(len(fork), len(other)) - 20
    assert json.dumps(fork[0]) == json.dumps(other[0])
