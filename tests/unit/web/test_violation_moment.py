"""The web UI shows a rule as violated from the event that the checker names."""

import itertools
from typing import Any

import pytest

from orchestrator.course.assets.stories import story_files
from orchestrator.verification.implementations import implementation_of
from paxos.checker import check_lines, merge
from paxos.events import Event, decode, event_id_of, narrate
from paxos.simulator.fuzz import run_seed
from tests.support.web.nodejs import ask_node

REPLY_FIRST = (
    "broken--reply-before-write",
    "broken--reply-before-write-by-hand",
    "broken--reply-before-write-shortest",
)


def asked(events: list[Event], verdict: Any) -> Any:
    """Return the web UI's view of a verdict: points, rules per event, and where playback stops."""
    return ask_node("breach.mjs", {"lines": events, "verdict": verdict})


def story(name: str) -> list[Event]:
    return [decode(row) for row in story_files(name)["events.jsonl"].splitlines()]


def broken_so_far(events: list[Event]) -> list[str]:
    """The rules that are broken in a log that ends there."""
    verdict = check_lines(events, trusted=True)
    return sorted({violation.rule for violation in verdict.violations})


@pytest.mark.parametrize("name", REPLY_FIRST)
def test_violation_is_the_early_reply_and_not_the_late_write(name: str) -> None:
    """State must be on disk before a reply reveals it."""
    events = story(name)
    verdict = check_lines(events, trusted=True)
    page = asked(events, verdict.as_json())
    first = next(index for index in range(len(events)) if broken_so_far(events[: index + 1]))
    assert events[first]["event"] == "promise_sent"
    assert [page["points"][0], page["stops"]] == [first] * 2
    # A run that goes on to violate agreement opens there instead.
    harms = {v["at"] for v in verdict.as_json()["violations"] if v["rule"] == "agreement"}
    harm = next((i for i, event in enumerate(events) if event_id_of(event) in harms), first)
    assert page["opens"] == harm
    before: list[list[str]] = [[] for _ in range(first)]
    assert page["upTo"][: first + 1] == page["marks"][: first + 1] == [*before, ["R6"]]
    # The write stands beside it, as what came later.
    write = verdict.violations[0].lines[-1]
    assert write["event"] == "state_persisted"
    assert f"Afterwards: {narrate(write)}" in page["judged"]
    assert f"Afterwards: {narrate(events[first])}" not in page["judged"]


@pytest.mark.parametrize(
    ("seed", "variant"),
    [
        *itertools.product((1, 2, 3), ("reply-before-write", "promise-forgotten")),
        (4, "ignore-accepted"),
        (5, "small-quorum"),
    ],
)
def test_web_ui_agrees_with_the_checker_on_every_prefix(seed: int, variant: str) -> None:
    events = list(merge(run_seed(seed, implementation_of(variant)).events))
    verdict = check_lines(events, trusted=True)
    page = asked(events, verdict.as_json())
    assert page["upTo"] == page["marks"]
    place = {event_id_of(event): index for index, event in enumerate(events)}
    breaches = sorted({place[event_id_of(violation.at)] for violation in verdict.violations})[:6]
    cuts = {index + more for index in breaches for more in (-1, 0, 1)} | {0, len(events) - 1}
    for cut in sorted(cuts & set(range(len(events)))):
        assert page["upTo"][cut] == broken_so_far(events[: cut + 1])


def test_verdict_without_a_violating_event_uses_the_last_evidence() -> None:
    """Another program may have written it."""
    events = story(REPLY_FIRST[-1])
    verdict = check_lines(events, trusted=True).as_json()
    (violation,) = verdict["violations"]
    late = next(i for i, event in enumerate(events) if event_id_of(event) == violation["lines"][-1])
    for named in ({}, {"at": 5}, {"at": "n9/1/1"}):
        old = {name: value for name, value in violation.items() if name != "at"} | named
        page = asked(events, verdict | {"violations": [old]})
        assert page["points"] == [late]
        assert page["upTo"][late - 1 : late + 1] == [[], ["R6"]]


def test_cluster_without_requests_is_not_called_unknown() -> None:
    """This holds live and in the sandbox. A recorded log without events may be incomplete."""
    events = story("basic")
    begun = events[: next(index for index, event in enumerate(events) if "instance" in event)]
    verdict = check_lines(begun, trusted=True).as_json()
    assert (verdict["verdict"], verdict["events"]) == ("unknown", 0)
    chips = asked(begun, verdict)["chips"]
    assert chips["live"] == chips["sandbox"] == "nothing to check yet"
    assert "?" in chips["story"]


def test_live_run_with_a_request_after_the_last_verdict_is_not_checked_yet() -> None:
    """That verdict covers no request, so it says nothing about the current run."""
    events = story("basic")
    begun = events[: next(index for index, event in enumerate(events) if "instance" in event)]
    verdict = check_lines(begun, trusted=True).as_json()
    verdict["line_count"] = len(begun)
    assert asked(events, verdict)["chips"]["live"] == "… checking"
