"""The evidence for a violation is the same in the rule, on the terminal and in the web UI."""

import json
import re
from typing import Any

import pytest

from orchestrator.course.assets.stories import story_files, variants_json
from orchestrator.scenarios.catalog import broken_names
from paxos.checker import Verdict, check_lines, merge
from paxos.events import CATALOGUE, Event, decode, event_id_of
from tests.support.web.nodejs import ask_node

SHOWN = 5
"""So many violations are told where they are told with all their lines."""


def check_example(name: str) -> tuple[list[Event], Verdict, Any]:
    """A broken scenario as a story: its lines, the verdict, and what the page makes of both."""
    files = story_files(f"broken--{name}")
    events = [decode(row) for row in files["events.jsonl"].splitlines()]
    verdict, why = json.loads(files["verdict.json"]), json.loads(files["why.json"])
    story = f"broken--{name}"
    variant = next(v for v in variants_json()["variants"] if story in v["stories"])
    request = {"name": story, "variant": variant, "lines": events, "verdict": verdict, "why": why}
    return (
        events,
        check_lines(events, json.loads(files["run.json"])),
        ask_node("proof.mjs", request),
    )


def on_terminal(verdict: Verdict) -> list[list[str]]:
    """The names of the lines that the terminal quotes, by violation."""
    quoted = [
        re.findall(r"^  ((?:n|g)\d+/\d+/\d+) ", part, re.MULTILINE)
        for part in verdict.as_text().split("\n\n")
        if re.match(r".* was violated in instance \d+:", part)
    ]
    return [names for names in quoted if names]


@pytest.mark.parametrize("name", broken_names())
def test_rule_terminal_and_web_ui_cite_the_same_events(name: str) -> None:
    _, verdict, page = check_example(name)
    proofs = [[event_id_of(event) for event in v.lines] for v in verdict.violations]
    assert proofs, name
    causal = [[event_id_of(event) for event in merge(v.lines)] for v in verdict.violations]
    assert on_terminal(verdict) == causal[:SHOWN]
    assert [[event for event, _ in quotes] for quotes in page["variant"]] == proofs[:SHOWN]
    assert [[event for event, _ in quotes] for quotes in page["tab"]] == [
        names[:2] for names in proofs
    ]
    for violation, names in zip(verdict.violations, proofs, strict=True):
        assert event_id_of(violation.at) in names[:2]
    # One mark for each line that broke a rule, and none for what the page thinks itself.
    breaches = list(dict.fromkeys(event_id_of(v.at) for v in verdict.violations))
    assert page["marked"] == breaches


@pytest.mark.parametrize("name", broken_names())
def test_rule_and_web_ui_describe_an_event_in_the_same_words(name: str) -> None:
    _, verdict, page = check_example(name)
    for violation, quotes in zip(verdict.violations, page["tab"], strict=True):
        assert [sentence for _, sentence in quotes] == [
            violation.describe_event(event) for event in violation.lines[:2]
        ]
    assert not any("must propose" in headline for headline in page["headlines"])
    assert not set(page["duties"]) & set(page["marked"])


@pytest.mark.parametrize("name", broken_names())
def test_ring_marks_only_mistakes_and_labels_an_accept_with_its_rule(name: str) -> None:
    _, verdict, page = check_example(name)
    captions = CATALOGUE["key_moments"]["kinds"]["violation"]
    labels = {c["when"]["rule"]: c["label"] for c in captions if "when" in c}
    assert page["faults"]
    for event, rows in page["faults"]:
        violations = [v for v in verdict.violations if event_id_of(v.at) == event]
        # The acceptance at which agreement is violated may be legal.
        assert {violation.rule for violation in violations} - {"agreement"}, event
        if violations[0].at["event"] == "accept_sent":
            assert rows[-1] in {labels[violation.rule] for violation in violations}


def test_higher_of_two_reports_had_to_be_proposed() -> None:
    """n3 heard of apple and of pear, which is higher, so it had no reason to propose apple."""
    events, verdict, page = check_example("lowest-report-by-hand")
    breach = verdict.violations[0].at
    assert (breach["event"], breach["value"], breach["wanted"]) == ("accept_sent", "apple", "kiwi")
    (witness, _), (event_id, sentence) = page["tab"][0]
    by_id = {event_id_of(event): event for event in events}
    assert by_id[witness]["accepted"] == {"ballot": "1.n2", "value": "pear"}
    assert event_id == event_id_of(breach)
    assert sentence == "n3 sends Accept(1.n3, 'apple') to n1."
    assert page["headlines"][0] == sentence


@pytest.mark.parametrize(
    ("name", "needs_crash"),
    [
        ("reply-before-write-by-hand", True),
        ("number-reused-shortest", True),
        ("promise-omits-accepted-shortest", False),
    ],
)
def test_numbered_steps_include_the_restart_that_the_violation_needs(name, needs_crash):
    _, _, page = check_example(name)
    assert any("node_started" in steps for steps in page["steps"]) == needs_crash
