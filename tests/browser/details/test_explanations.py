"""The explanations in the web UI match the checker's, word for word."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import Browser, Page, expect

from orchestrator.course.assets.stories import story_files
from paxos.checker.results.explanations import explain_path
from paxos.events import Event, encode, event_id_of, narrate
from tests.support.web.replay import reopened, shared
from tests.support.web.server import scripted, serving, write_run

__all__ = ["shared"]

VISIT = {"reduced_motion": "reduce"}
BROKEN = "20260101-ignores-reports"


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    logs = tmp_path_factory.mktemp("logs")
    folder = write_run(logs, BROKEN, scripted("R4-ignores-reported-values"))
    # The table names no instance as this run's own, so of none anything would be said.
    (folder / "run.json").unlink()
    with serving(logs) as url:
        yield url


def explained(folder: Path, events: list[Event]) -> list[dict[str, Any]]:
    """Return the checker's explanations for a log."""
    path = folder / "events.jsonl"
    path.write_bytes(b"".join(map(encode, events)))
    whys: list[dict[str, Any]] = explain_path(path)["whys"]
    return whys


def shown(page: Page, hash_: str, why: dict[str, Any], events: list[Event]) -> None:
    """Go to an explanation's event, and check its text and the links to its evidence."""
    page.evaluate("hash => { location.hash = hash; }", f"{hash_}&at={why['line']}")
    by_name = {event_id_of(event): event for event in events}
    place = events.index(by_name[why["line"]])
    expect(page.locator("#now-title")).to_contain_text(f"event {place + 1:,} of {len(events):,}")
    answer = page.locator(".whys > li").filter(has_text=why["sentence"])
    expect(answer).to_have_count(1)
    expect(answer.locator(".why-mark")).to_have_text("Why?" if why["ok"] else "Not justified:")
    assert ("unjustified" in (answer.get_attribute("class") or "")) == (not why["ok"])
    proofs = [name for name in why["events"] if name != why["line"]]
    assert proofs
    expect(answer.locator(".evidence-link")).to_have_text(proofs)
    answer.locator(".evidence-link").first.click()
    expect(page.locator("#now-title")).to_contain_text(
        f"event {events.index(by_name[proofs[0]]) + 1:,} of"
    )


@pytest.mark.parametrize(
    ("story", "kind", "event", "part"),
    [
        ("competing", "refusal", "nack_sent", "rejects Accept("),
        ("competing", "nack", "nack_received", "which n5 started"),
        ("competing", "accept", "accept_sent", "may propose any client's value"),
        ("crash-majority", "stuck", "timeout_fired", "2 of the 3 promises"),
        ("late-proposer", "accept", "accept_sent", "must propose"),
    ],
)
def test_a_story_shows_the_checkers_explanation(
    shared: Page, tmp_path: Path, story: str, kind: str, event: str, part: str
) -> None:
    events = [json.loads(row) for row in story_files(story)["events.jsonl"].splitlines()]
    by_name = {event_id_of(log_event): log_event for log_event in events}
    why = next(
        w for w in explained(tmp_path, events) if w["kind"] == kind and part in w["sentence"]
    )
    assert by_name[why["line"]]["event"] == event
    page = reopened(shared, f"#story={story}")
    shown(page, f"#story={story}", why, events)
    for name in why["also"][:1]:
        # The rest of a broadcast has the same answer.
        shown(page, f"#story={story}", {**why, "line": name}, events)


def test_an_unjustified_accept_is_marked(shared: Page, tmp_path: Path) -> None:
    events = scripted("R4-ignores-reported-values")
    whys = explained(tmp_path, events)
    (broken,) = [why for why in whys if not why["ok"] and why["rule"] == "R4"]
    page = reopened(shared, f"#run={BROKEN}")
    shown(page, f"#run={BROKEN}", broken, events)
    sound = next(why for why in whys if why["kind"] == "accept" and why["ok"])
    shown(page, f"#run={BROKEN}", sound, events)
    silent = next(event for event in events if event["event"] == "propose_invoked")
    assert event_id_of(silent) not in {name for why in whys for name in (why["line"], *why["also"])}
    page.evaluate("hash => { location.hash = hash; }", f"#run={BROKEN}&at={event_id_of(silent)}")
    expect(page.locator(".sentence")).to_have_text(narrate(silent))
    expect(page.locator(".whys")).to_have_count(0)


def test_why_json_matches_the_checker_for_stories_and_runs(
    browser: Browser, address: str, tmp_path: Path
) -> None:
    context = browser.new_context()
    for path, events in (
        (f"runs/{BROKEN}", scripted("R4-ignores-reported-values")),
        (
            "stories/competing",
            [json.loads(row) for row in story_files("competing")["events.jsonl"].splitlines()],
        ),
    ):
        report = context.request.get(f"{address}{path}/why.json").json()
        assert report["whys"] == explained(tmp_path, events)
    context.close()


def test_a_violated_rule_is_listed_before_one_that_holds(shared: Page, tmp_path: Path) -> None:
    story = "broken--skips-phase-1-shortest"
    lines = [json.loads(row) for row in story_files(story)["events.jsonl"].splitlines()]
    whys = explained(tmp_path, lines)
    wrong = next(why for why in whys if not why["ok"])
    right = next(why for why in whys if why["ok"] and why["line"] == wrong["line"])
    page = reopened(shared, f"#story={story}&at={wrong['line']}")
    answers = page.locator(".whys > li")
    expect(answers).to_contain_text([wrong["sentence"], right["sentence"]])
    expect(answers.locator(".why-mark")).to_have_text(["Not justified:", "Also here:"])


def test_two_chosen_values_are_shown_as_an_agreement_violation(
    shared: Page, tmp_path: Path
) -> None:
    """The write that completes the second quorum is itself justified."""
    story = "broken--skips-phase-1-by-hand"
    lines = [json.loads(row) for row in story_files(story)["events.jsonl"].splitlines()]
    why = next(w for w in explained(tmp_path, lines) if w["rule"] == "agreement" and not w["ok"])
    page = reopened(shared, f"#story={story}&at={why['line']}")
    answer = page.locator(".whys > .unjustified")
    expect(answer).to_contain_text(why["sentence"])
    expect(answer.locator(".why-mark")).to_have_text("Agreement is violated:")
