"""The default output of a scenario, and the short summary that ``try`` quotes."""

import json
import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.console.milestones import milestones_of
from orchestrator.console.summary import digest
from orchestrator.course.assets.stories import story_files
from orchestrator.utils.paths import HOME_VARIABLE
from paxos.events import Event
from tests.support.web.server import recorded

SCREEN = 50


def make_event(node: str, seq: int, event: str, **fields: object) -> Event:
    """A line of the first incarnation."""
    header = {"v": 1, "node": node, "incarnation": 1, "seq": seq, "at_ns": seq, "event": event}
    return {**header, "instance": 1, **fields}


def learned(node: str, seq: int, value: str) -> Event:
    return make_event(
        node, seq, "value_learned", value=value, ballot="1.n1", acceptors=["n1", "n2"]
    )


def gives_up(seq: int) -> Event:
    fields = {"source": "n2", "ballot": f"{seq}.n1", "promised": f"{seq}.n2"}
    return make_event("n1", seq, "nack_received", refused_by=["n2", "n3"], hopeless=True, **fields)


def killed(node: str, seq: int) -> Event:
    event = make_event(
        "orchestrator", seq, "fault_applied", fault="kill", targets=[node], detail={}
    )
    del event["instance"]
    return event | {"mechanism": "signal", "evidence": "exit code 137 (SIGKILL)", "elapsed_ms": 1}


def summary_text(*events: Event, room: int = 20) -> str:
    summary = digest(events, [1], room, 80)
    assert len(summary.rows) <= room
    return "\n".join(row for row, _ in summary.rows)


@pytest.mark.parametrize(
    "name", ["competing", "tour", "duel", "ranges", "power-loss", "promise-forgotten"]
)
def test_scenario_prints_its_question_its_flow_and_then_the_verdict(
    tmp_path: Path, name: str
) -> None:
    """The output stays within two screens, also for a scenario that violates a rule."""
    runner = CliRunner(env={HOME_VARIABLE: str(tmp_path)})
    rows = runner.invoke(
        app, ["scenario", name, "--world", "sim", "--seed", "7"]
    ).output.splitlines()
    assert len(rows) <= 2 * SCREEN
    assert any(row.startswith("Predict: ") for row in rows)
    assert any(" is chosen" in row for row in rows)
    assert any(row.startswith("On disk at the end") for row in rows)
    assert any("Safety " in row for row in rows[-5:-1])
    assert rows[-1] == f"Again: make scenario-{name} WORLD=sim SEED=7"


def test_quiet_prints_only_the_verdict(tmp_path: Path) -> None:
    runner = CliRunner(env={HOME_VARIABLE: str(tmp_path)})
    words = ["scenario", "basic", "--world", "sim", "--seed", "7", "--quiet"]
    (row,) = runner.invoke(app, words).output.splitlines()
    assert row.startswith("5 of 5 expectations were met. Safety held: 9 rules ")


def story(name: str) -> list[Event]:
    """The lines of a scenario in virtual time."""
    return [json.loads(row) for row in story_files(name)["events.jsonl"].splitlines()]


def rows_of(events: list[Event], room: int) -> list[str]:
    begin = next(event for event in events if event["event"] == "run_started")
    return [row.strip() for row, _ in digest(events, begin["instances"].values(), room, 80).rows]


def test_summary_reports_both_majorities_once() -> None:
    rows = rows_of(story("basic"), 10)
    expected = (
        "n1 proposes 'apple'. It sends Prepare(1.n1) to every acceptor.",
        "n1 has Promise(1.n1) from three of five: a majority.",
        "Three of five accepted 'apple' in one ballot. Nobody yet knows it is chosen.",
    )
    assert [row for row in rows if row in expected] == [*expected]
    plain = [re.sub(r"[>' ]", "", row) for row in rows]
    assert len(set(plain)) == len(plain)


def test_preemption_is_reported_before_the_proposer_gives_up() -> None:
    """Otherwise the ballot that it must exceed would be unexplained."""
    rows = rows_of(story("competing"), 10)
    outbid = rows.index("n5 has Promise(1.n5) from three of five. They now reject 1.n1.")
    assert outbid < next(
        index for index, row in enumerate(rows) if row.startswith("n1 abandons ballot 1.n1: ")
    )


def test_proposal_is_listed_under_the_step_that_made_it() -> None:
    """The node receives the request after the orchestrator has moved on to the next step."""
    rows = rows_of(recorded("local-partition"), 40)
    step = next(index for index, row in enumerate(rows) if "smaller side n5 wants pear" in row)
    assert rows[step + 1].startswith("n5 proposes 'pear'. It sends Prepare")


def test_acceptance_on_a_lost_disk_does_not_count() -> None:
    """Three nodes accept, but one of them then loses its disk."""
    events = story("basic")
    (third,) = (
        name
        for name, milestone in milestones_of(events).items()
        if "in one ballot" in milestone.text
    )
    first = next(number for number, event in enumerate(events, 1) if event.get("accepted"))
    starts = {**events[first - 1], "event": "node_started", "incarnation": 2}
    assert third not in milestones_of([*events[:first], starts, *events[first:]])


def test_each_learned_value_is_reported_once() -> None:
    summary = summary_text(
        learned("n1", 1, "apple"), learned("n2", 1, "apple"), learned("n3", 1, "pear")
    )
    assert summary.count("'apple' is chosen") == 1
    assert summary.count("'pear' is chosen") == 1


def test_chosen_value_has_priority_over_repeated_nacks() -> None:
    """Competing proposers must not push the result off the screen."""
    text = summary_text(
        *(gives_up(seq) for seq in range(1, 100)), learned("n1", 100, "apple"), room=5
    )
    assert "'apple' is chosen" in text
    assert text.count("abandons") == 2


def test_one_fault_of_several_nodes_is_one_sentence() -> None:
    assert summary_text(*(killed(f"n{seq}", seq) for seq in (1, 2, 3))).strip() == (
        "n1, n2 and n3 killed: exit code 137 (SIGKILL)."
    )


def test_omitted_events_are_counted() -> None:
    events = [gives_up(seq) for seq in range(1, 8)]
    assert digest(events, [1], 20, 80).left_out == 3
    assert digest(events, [2], 20, 80).rows == ()
