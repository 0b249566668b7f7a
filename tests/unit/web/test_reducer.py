"""Python and its JavaScript port derive the same facts, sentences and errors from a log."""

import json
from pathlib import Path
from typing import Any

import pytest

from paxos.events import (
    CATALOGUE,
    Event,
    bundled,
    event_id_of,
    level_of,
    narrate,
    problems,
)
from paxos.events.faults import LINK_FAULTS
from paxos.events.narration import _choice
from tests.support.core.log_builder import LogBuilder, build
from tests.support.paths import DATA
from tests.support.web.nodejs import ask_node
from tests.support.web.reducer import (
    FIVE,
    assert_terminal_agrees,
    fault,
    folded,
    page,
    samples,
    spoiled,
    states,
    walls,
)

FIXTURES = sorted((DATA / "fixtures" / "fold").glob("*.jsonl"))
SCRIPTS = sorted((DATA / "logs").glob("*.txt"))


def recorded(path: Path) -> list[Event]:
    return [json.loads(row) for row in path.read_text("utf-8").splitlines()]


def kinds(state: dict[str, Any]) -> list[str]:
    """The turning points so far."""
    return [point["kind"] for point in state["turning_points"]]


LOGS = [
    *(pytest.param(recorded(path), id=path.stem) for path in FIXTURES),
    pytest.param(walls(), id="walls"),
]


class TestPythonAndJavaScript:
    @pytest.mark.parametrize("lines", LOGS)
    def test_python_and_the_page_agree_after_every_event(self, lines: list[Event]) -> None:
        assert [problem for event in lines for problem in problems(event)] == []
        for count, state in enumerate(states(lines), start=1):
            assert_terminal_agrees(lines[:count], state)

    def test_both_fold_every_example_log_of_the_checker_alike(self) -> None:
        events = [build(path.read_text("utf-8")) for path in SCRIPTS]
        assert len(events) > 20
        together = [event for log in events for event in log]
        for log in (*events, together):
            assert_terminal_agrees(log, folded(log))

    @pytest.mark.parametrize("path", FIXTURES, ids=lambda path: path.stem)
    def test_a_recorded_run_folds_to_its_recorded_state(self, path: Path) -> None:
        assert folded(recorded(path)) == json.loads(path.with_suffix(".json").read_bytes())

    @pytest.mark.parametrize("lines", LOGS)
    def test_both_bundle_the_same_events_to_the_same_sentences(self, lines: list[Event]) -> None:
        ours = [[len(bundle.events), bundle.text] for bundle in bundled(lines)]
        assert ours == page("bundled", lines)
        assert any(len(bundle.events) > 1 for bundle in bundled(lines))

    def test_every_sentence_of_the_catalogue_is_the_same_in_both(self) -> None:
        events = list(samples())
        assert {event["event"] for event in events} == set(CATALOGUE["events"])
        ours = [[level_of(event), narrate(event)] for event in events]
        assert ours == page("narrate", events)
        used = [_choice(event) for event in events]
        assert used == [choice for entry in CATALOGUE["events"].values() for choice in entry["say"]]

    def test_both_reject_the_same_lines(self) -> None:
        lines = list(spoiled())
        assert all(problems(line) for line in lines)
        assert all(page("problem", lines))
        assert page("problem", list(samples())) == [None] * len(list(samples()))


class TestFold:
    def test_a_state_is_never_changed_by_a_later_event(self) -> None:
        """The web UI caches states and returns to them."""
        assert page("isPure", walls())

    def test_a_value_is_chosen_when_a_majority_has_it_on_disk(self) -> None:
        """The second of three disks makes the choice, before any reply."""
        events = build(
            "phase1 1.n1 by n1 n2\nn1 accept 1.n1 apple to n1 n2\n"
            "n1 gets accept 1.n1 apple\nn1 disk 1.n1 with 1.n1 apple\n"
            "n2 gets accept 1.n1 apple\nn2 disk 1.n1 with 1.n1 apple\n"
        )
        assert folded(events[:-1])["instances"]["1"]["chosen"] == []
        (choice,) = folded(events)["instances"]["1"]["chosen"]
        assert (choice["acceptors"], choice["line"]) == (["n1", "n2"], event_id_of(events[-1]))

    def test_a_reply_that_runs_ahead_of_the_disk_makes_the_choice(self) -> None:
        """An acceptor that has sent Accepted has accepted, because a reply cannot be taken back."""
        events = build(
            "phase1 1.n1 by n1 n2\nn1 accept 1.n1 apple to n1 n2\n"
            "n1 gets accept 1.n1 apple\nn1 accepted 1.n1 apple\n"
            "n2 gets accept 1.n1 apple\nn2 accepted 1.n1 apple\n"
        )
        (choice,) = folded(events)["instances"]["1"]["chosen"]
        assert choice["line"] == event_id_of(events[-1])

    def test_kill_clears_the_memory_and_keeps_the_disk(self) -> None:
        """Until the node is back, its memory is lost; then it is what the disk says."""
        script = "phase1 1.n1 by n1 n2\nn2 killed\n"
        down = folded(build(script))
        assert down["nodes"]["n2"]["status"] == "down"
        acceptor = down["instances"]["1"]["acceptors"]["n2"]
        assert acceptor == {"memory": None, "disk": {"promised": "1.n1", "accepted": None}}
        back = folded(build(script + "n2 back 1.n1\n"))
        assert back["instances"]["1"]["acceptors"]["n2"]["memory"] == acceptor["disk"]
        assert kinds(back)[-2:] == ["kill", "restart"]

    def test_a_disk_without_a_record_is_blank_after_a_restart(self) -> None:
        """A node that lost its disk has promised nothing, as far as it knows."""
        state = folded(build("phase1 1.n1 by n1 n2\nn2 killed\nn2 back\n"))
        acceptor = state["instances"]["1"]["acceptors"]["n2"]
        assert acceptor["disk"] == acceptor["memory"] == {"promised": "0.n0", "accepted": None}

    def test_a_pause_is_no_crash(self) -> None:
        builder = LogBuilder()
        builder.say("phase1", "1.n1", "by", "n1", "n2")
        fault(builder, "fault_applied", "pause", ["n2"])
        state = folded(builder.events)
        assert state["nodes"]["n2"]["status"] == "paused"
        assert state["instances"]["1"]["acceptors"]["n2"]["memory"] is not None

    def test_message_sent_across_a_partition_is_lost(self) -> None:
        builder = LogBuilder()
        builder.start(5)
        fault(builder, "fault_applied", "isolate", ["n5"])
        builder.say("n1", "prepare", "1.n1", "to", "n2", "n5")
        state = folded(builder.events)
        assert [message["to"] for message in state["messages"]] == ["n2"]
        assert (state["lost_count"], len(state["cuts"])) == (1, 8)
        fault(builder, "fault_undone", "isolate", ["n5"])
        assert folded(builder.events)["cuts"] == []

    def test_a_bridge_is_cut_pair_by_pair(self) -> None:
        """n3 still sees both sides, so no pair with it is cut."""
        builder = LogBuilder()
        builder.start(5)
        pairs = [["n1", "n4"], ["n1", "n5"], ["n2", "n4"], ["n2", "n5"]]
        fault(builder, "fault_applied", "partition", FIVE, pairs=pairs)
        cuts = folded(builder.events)["cuts"]
        assert len(cuts) == 8
        assert not any("n3" in cut for cut in cuts)

    def test_a_cut_one_way_stops_one_direction(self) -> None:
        builder = LogBuilder()
        builder.start(3)
        way = {"from": ["n1"], "to": ["n2"]}
        fault(builder, "fault_applied", "cut one way", ["n1", "n2"], **way)
        assert folded(builder.events)["cuts"] == ["n1>n2"]

    def test_a_second_chosen_value_is_a_violation(self) -> None:
        """The state shows what the log says, even if that is unsafe."""
        state = folded(walls())
        values = [choice["value"] for choice in state["instances"]["3"]["chosen"]]
        assert values == ["apple", "pear"]
        assert kinds(state).count("violation") == 2

    def test_turning_points_of_one_decision_are_in_order(self) -> None:
        events = build(
            "client n1 apple\nphase1 1.n1 by n1 n2\nphase2 1.n1 apple by n1 n2\n"
            "n1 learns 1.n1 apple by n1 n2\nn2 learns 1.n1 apple by n1 n2\n"
            "n3 learns 1.n1 apple by n1 n2\n"
        )
        expected = ["propose", "quorum", "chosen", "learned", "all_learned"]
        assert kinds(folded(events)) == expected

    def test_members_can_come_from_outside_the_log(self) -> None:
        """A piece of a log may begin after its nodes have started."""
        assert folded([], FIVE)["members"] == FIVE
        assert folded([], FIVE)["nodes"]["n5"]["status"] == "unseen"


def test_web_ui_has_the_same_link_faults() -> None:
    assert set(ask_node("link_faults.mjs", None)) == LINK_FAULTS
