"""The orchestrator and the nodes have different clocks, and no result depends on any of them."""

import io
import random
import time
from pathlib import Path
from typing import Any

import pytest
from rich.console import Console

from orchestrator.admin.logs import Printer
from orchestrator.console.narrator import Narrator
from orchestrator.harness.log_watcher import Start, Watch
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.results.journal import NODE as LAB
from orchestrator.results.journal import Journal
from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from paxos.checker import check_path, merge
from paxos.events import Event, decode, event_id_of
from tests.support.shifted_clock import nodes_shifted
from tests.support.views import assert_views_are_true

SECOND_NS = 10**9


def make_event(name: str, event: str, at_s: float = 0, **fields: Any) -> Event:
    """Return an event with this ID, and a timestamp from its writer's own clock."""
    node, incarnation, seq = name.split("/")
    header = {"v": 1, "node": node, "incarnation": int(incarnation), "seq": int(seq)}
    return {**header, "at_ns": int((1000 + at_s) * SECOND_NS), "event": event, **fields}


def step(seq: int, *behind: str) -> Event:
    """Return the event that starts a step, after the orchestrator has read this far."""
    return make_event(f"{LAB}/1/{seq}", "step_started", step=seq, say="go", behind=list(behind))


def names(events: list[Event]) -> list[str]:
    return [event_id_of(event) for event in events]


class TestOrder:
    @pytest.mark.parametrize("ahead_s", [0, 0.05, -0.05, 1800, -1800])
    def test_orchestrator_event_is_ordered_by_what_it_had_read(self, ahead_s: float) -> None:
        events = [
            make_event("n1/1/1", "node_ready", ahead_s, instance_count=0),
            step(1, "n1/1/1"),
            make_event("n1/1/2", "node_stopped", ahead_s, reason=""),
            step(2, "n1/1/2"),
        ]
        mixed = random.Random(7).sample(events, len(events))
        assert names(merge(mixed)) == names(events)

    def test_causes_of_a_read_event_precede_the_orchestrator_event(self) -> None:
        """n2's receive event arrived before n1's send event, and n2 continued after the step."""
        events = [
            make_event("n1/1/1", "learned_sent", 60, instance=1, to="n2"),
            make_event("n2/1/1", "learned_received", instance=1, source="n1", cause="n1/1/1"),
            step(1, "n2/1/1"),
            make_event("n2/1/2", "node_stopped", reason=""),
        ]
        assert names(merge(events)) == names(events)

    def test_last_events_of_a_node_precede_its_exit(self) -> None:
        events = [
            make_event("n1/1/1", "node_ready", 60, instance_count=0),
            make_event("n1/1/2", "failpoint_hit", 60, failpoint="after_sync"),
            make_event(
                f"{LAB}/1/1", "node_exited", of="n1", exit_code=137, reason="", behind=["n1/1/1"]
            ),
            make_event("n1/2/1", "tail_cut", segment="", number=1, bytes=1),
        ]
        assert names(merge(events)) == names(events)

    def test_held_message_is_received_after_its_release(self) -> None:
        """The receiver refers only to the send event, and has its own clock."""
        about = {"message": "n1/1/1", "source": "n1", "to": "n2", "kind": "learned", "rule": "x"}
        events = [
            step(1),
            make_event("n1/1/1", "learned_sent", 60, instance=1, to="n2"),
            make_event("n1/1/2", "message_held", 60, **about),
            make_event("n1/1/3", "message_released", 60, **about),
            make_event("n2/1/1", "learned_received", instance=1, source="n1", cause="n1/1/1"),
        ]
        assert names(merge(events)) == names(events)

    @pytest.mark.parametrize(("outcome", "is_known"), [("ok", True), ("unknown", False)])
    def test_client_result_follows_the_reply_of_the_node(
        self, outcome: str, is_known: bool
    ) -> None:
        """A reply may arrive before its log event. A result without a reply implies no order."""
        asked = {"instance": 1, "value": "apple"}
        fields = {"instance": 1, "outcome": outcome, "value": None, "yours": True, "reason": ""}
        events = [
            make_event(f"{LAB}/1/1", "propose_invoked", operation=4, to="n1", **asked, behind=[]),
            make_event("n1/1/1", "propose_received", 60, request=2, cause=f"{LAB}/1/1", **asked),
            make_event("n1/1/2", "propose_answered", 60, instance=1, request=2, outcome="chosen"),
            make_event(f"{LAB}/1/2", "propose_completed", operation=4, **fields, behind=[]),
        ]
        last = names(merge(events))[-1]
        assert (last == f"{LAB}/1/2") is is_known

    @pytest.mark.parametrize("behind", [{"n1/1/1": 1}, ["n1", None, 7, ["n1/1/1"]], ["n9/1/1"]])
    def test_foreign_log_with_malformed_positions_is_merged(self, behind: Any) -> None:
        """The catalogue allows any list or object in that field."""
        way = {"message": None, "source": "n1", "to": "n2", "kind": "learn", "rule": "late"}
        events = [
            {**step(1), "behind": behind},
            # Of a message it is the one that overtook it, if one did.
            make_event(f"{LAB}/1/2", "message_reordered", **way, behind=None),
            make_event("n1/1/1", "node_ready", instance_count=0),
        ]
        assert sorted(names(merge(events))) == sorted(names(events))


class TestOrchestratorEvents:
    def test_events_record_what_the_orchestrator_had_read(self) -> None:
        watch = Watch({"fruit": 7})
        watch.begin({"n1": Start(1, 4), "n10": Start(1, 1), "n2": Start(1, 1)})
        journal = Journal(watch.put)
        written = [journal.write("step_started", step=1, say="go")]
        for name in ("n10/1/1", "n1/1/3", "n1/1/4", "n1/1/5", "n2/1/1"):
            watch.put([make_event(name, "node_ready", instance_count=0)])
        written.append(journal.write("step_started", step=2, say="go"))
        assert [event["behind"] for event in written] == [[], ["n1/1/5", "n2/1/1", "n10/1/1"]]

    def test_orchestrator_timestamps_never_decrease(self, monkeypatch: pytest.MonkeyPatch) -> None:
        events: list[Event] = []
        journal = Journal(events.extend)
        journal.write("step_started", step=1, say="go")
        earlier_ns = time.time_ns() - 3600 * SECOND_NS
        monkeypatch.setattr(time, "time_ns", lambda: earlier_ns)
        journal.write("step_started", step=2, say="go")
        assert 0 <= events[1]["at_ns"] - events[0]["at_ns"] < 1800 * SECOND_NS


class TestNarration:
    @pytest.mark.parametrize("ahead_s", [3600, -3600])
    def test_narration_uses_the_orchestrator_clock(self, ahead_s: float) -> None:
        out = io.StringIO()
        narrator = Narrator(Console(file=out, width=80, highlight=False))
        narrator.begin([7])
        at_s = time.time() - 1000 + ahead_s
        narrator.put([make_event("n1/1/1", "node_stopped", at_s, reason="it was asked to")])
        narrator.flush()
        milliseconds = int(out.getvalue().split()[0])
        assert 0 <= milliseconds < 1_000_000

    def test_followed_events_are_printed_causes_first(
        self, capsys: pytest.CaptureFixture[str]
    ) -> None:
        events = [
            make_event("n1/1/1", "learned_sent", 60, instance=1, to="n2"),
            make_event("n2/1/1", "learned_received", instance=1, source="n1", cause="n1/1/1"),
        ]
        printer = Printer(Console(), 2, raw=True)
        printer.put(events[::-1])
        printer.print_all()
        assert [decode(row) for row in capsys.readouterr().out.splitlines()] == events


@pytest.mark.parametrize(
    ("ahead_s", "step_s"),
    [
        pytest.param(-0.05, 0, id="behind"),
        pytest.param(30, 0, id="ahead"),
        pytest.param(0, -10, id="set back"),
    ],
)
def test_scenario_meets_its_expectations_despite_clock_skew(
    ahead_s: float, step_s: float, tmp_path: Path
) -> None:
    """The expectations refer to what nodes did between two orchestrator events."""
    session = Session(LabPaths(tmp_path), silent=True)
    with nodes_shifted(ahead_s, step_s, after=40):
        try:
            result = session.run_and_print(
                plan_run(read_scenario(FOLDER / "partition.yaml"), "local", 5)
            )
        finally:
            session.close()
    assert [finding.evidence for finding in result.unmet] == []
    assert result.exit_code == 0
    # Its folder, and the merged log alone, say the same.
    for path in (result.folder, result.folder / "events.jsonl"):
        assert check_path(path).verdict == "ok"
    merged = [decode(row) for row in (result.folder / "events.jsonl").read_bytes().splitlines()]
    assert_views_are_true(result.folder, checks_cuts=False)
    later = [
        event if event["node"] == LAB else {**event, "at_ns": event["at_ns"] + 3600 * SECOND_NS}
        for event in merged
    ]
    assert names(merge(later)) == names(merged)
