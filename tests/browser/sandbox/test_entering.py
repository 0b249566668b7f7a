"""Entering the sandbox from other views, and using its engine on recorded runs."""

import json
import re
from collections.abc import Callable, Iterator

import pytest
from playwright.sync_api import Browser, Page, expect

from orchestrator.course.assets.stories import story_files
from paxos.events import Event, event_id_of
from tests.support.thorough import THOROUGH
from tests.support.web.lessons import (
    VISIT,
    stage,
)
from tests.support.web.page import action, choose, drop
from tests.support.web.sandbox import (
    answer,
    engine_started,
    link_of,
    need_engine,
    played,
    unpacked,
    without_engine,
)
from tests.support.web.server import scripted, serving, text_of

__all__ = ["VISIT"]

SERVED = "20260101-120000-broken"
WAY_OUT = "broken--ignore-accepted-shortest"
"""A story whose files are served as a recorded run."""
AT = 12
"""An event before the violation, from which the violation is still possible."""
NO_ENGINE = without_engine("Pyodide is not there.")


@pytest.fixture(scope="module")
def shared(browser: Browser, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Page]:
    """A page whose engine has started, on a server with a run that violates a rule."""
    logs = tmp_path_factory.mktemp("logs")
    (logs / SERVED).mkdir()
    for name, content in story_files(WAY_OUT).items():
        (logs / SERVED / name).write_bytes(content)
    (logs / SERVED / "history.jsonl").write_text("", encoding="utf-8")
    need_engine()
    with (
        serving(logs) as address,
        engine_started(browser, address, reduced_motion="reduce") as page,
    ):
        yield page


def events_of(story: str) -> list[Event]:
    return [json.loads(row) for row in story_files(story)["events.jsonl"].splitlines()]


def moment(event: Event) -> tuple[str, str, int]:
    return event["node"], event["event"], event["at_ns"]


def in_the_sandbox(page: Page) -> None:
    expect(page.locator("main.mode-sandbox")).to_be_visible()


def made_anew(page: Page) -> None:
    """Wait until the sandbox has computed the requested run."""
    in_the_sandbox(page)
    expect(page.locator(".busy-chip")).to_have_count(0)
    expect(page.locator(".run-bar")).to_contain_text("Seed")


# --- a variant's own way ----------------------------------------------------------------


@pytest.mark.parametrize(
    ("variant", "way", "story"),
    [
        ("number-reused", "Shortest counterexample", "broken--number-reused-shortest"),
        ("number-reused", "Step by step", "broken--number-reused-by-hand"),
        ("promise-omits-accepted", "Full scenario", "broken--promise-omits-accepted"),
        ("accepts-once", "Scenario “bridge”", "bridge--accepts-once"),
        ("stale-nack", "Full scenario", "broken--stale-nack"),
    ][:: 1 if THOROUGH else 3],
)
def test_the_sandbox_reproduces_a_variants_story(
    shared: Page, variant: str, way: str, story: str
) -> None:
    shared.evaluate(f"location.hash = '#variant={variant}'")
    expect(stage(shared).locator(".guide-name")).to_have_text(variant)
    stage(shared).locator(".variant-more:not([open]) > summary").click()
    stage(shared).get_by_role("button", name=way, exact=True).click()
    events = events_of(story)
    expect(shared.locator("#now-title")).to_contain_text(f"of {len(events):,}")
    # The recorder appends these events, so the sandbox does not have them.
    events = [event for event in events if event["event"] != "expectation_checked"]
    stage(shared).get_by_role("button", name="Open in the sandbox").click()
    made_anew(shared)
    expect(shared.locator(".run-bar")).to_contain_text(f"{len(events):,} events")
    expect(stage(shared)).to_have_count(0)
    verdict = json.loads(story_files(story)["verdict.json"])["verdict"]
    expect(shared.locator(f".run-bar .verdict-{verdict}")).to_be_visible()
    made = unpacked(link_of(shared))
    assert made["variant"] == variant
    result, again = played(made)
    assert result["verdict"]["verdict"] == verdict
    assert [moment(event) for event in again] == [moment(event) for event in events]


# --- begin there ------------------------------------------------------------------------


def test_the_welcome_screen_opens_a_sandbox_that_is_ready_for_a_proposal(
    visit: Callable[..., Page],
) -> None:
    need_engine()
    page = visit()
    action(page, "sandbox").click()
    in_the_sandbox(page)
    title = page.locator(".run-title")
    expect(title).to_have_text("A sandbox of 5 nodes", timeout=180_000)
    expect(page.locator(".sentence")).to_contain_text("has started and is idle")
    expect(page.locator(".form").get_by_label("Value")).to_be_visible()
    page.locator(".commands").get_by_role("button", name="Apply", exact=True).click()
    expect(answer(page)).to_have_class("started")
    expect(page.locator(".choice")).to_contain_text("accepted by")


def test_the_welcome_screen_reports_a_missing_engine(visit: Callable[..., Page]) -> None:
    page = visit(script=NO_ENGINE)
    action(page, "sandbox").click()
    expect(page.get_by_text("Pyodide is not there.").first).to_be_visible()
    expect(page.get_by_role("button", name="Back to the recorded run")).to_have_count(0)
    choose(page, "Tour")
    expect(page.locator(".guide[data-arrived]")).to_be_visible()


# --- judging ----------------------------------------------------------------------------


def test_a_dropped_log_is_checked_on_request(visit: Callable[..., Page]) -> None:
    """The check does not start by itself, because starting the engine takes seconds."""
    need_engine()
    page = visit("#story=basic")
    drop(page, {"mine.jsonl": text_of(scripted("R4-ignores-reported-values"))})
    expect(page.locator(".run-title")).to_have_text("mine.jsonl")
    page.get_by_role("tab", name="Verdict").click()
    expect(page.locator(".verdict")).to_contain_text("This log has no verdict yet")
    page.get_by_role("button", name="Check this log").click()
    expect(page.locator(".run-bar .verdict-violated")).to_be_visible(timeout=180_000)
    page.locator("h1").click()
    page.keyboard.press("End")
    expect(page.locator(".violations")).to_contain_text("R4")
    expect(page.get_by_role("button", name="Check this log")).to_have_count(0)


def test_without_an_engine_no_button_offers_a_check(visit: Callable[..., Page]) -> None:
    page = visit("#story=basic", script=NO_ENGINE)
    drop(page, {"mine.jsonl": text_of(scripted("R4-ignores-reported-values"))})
    expect(page.locator(".run-title")).to_have_text("mine.jsonl")
    page.get_by_role("tab", name="Verdict").click()
    expect(page.locator(".verdict")).to_contain_text("This log has no verdict yet")
    expect(page.get_by_role("button", name="Check this log")).to_have_count(0)


# --- exploring what was recorded ----------------------------------------------------------


def served(page: Page) -> None:
    """Open the run of the server's list, at the event."""
    event_id = event_id_of(events_of(WAY_OUT)[AT - 1])
    page.evaluate("hash => { location.hash = hash; }", f"#run={SERVED}&at={event_id}")


def dropped(page: Page) -> None:
    """Drop its log alone, and go to the event."""
    drop(page, {"mine.jsonl": story_files(WAY_OUT)["events.jsonl"].decode()})
    expect(page).not_to_have_url(re.compile("#"))
    page.get_by_role("slider", name="Event", exact=True).fill(str(AT - 1))


@pytest.mark.parametrize("opens", [served, dropped], ids=["served", "dropped"])
def test_a_recorded_runs_counterexample_opens_in_the_sandbox(
    shared: Page, opens: Callable[[Page], None]
) -> None:
    opens(shared)
    expect(shared.locator("#now-title")).to_contain_text(f"event {AT} of")
    shared.get_by_role("tab", name="Commands").click()
    expect(shared.locator("#panel")).to_contain_text("This run is recorded")
    shared.get_by_role("button", name=f"Explore from event {AT}").click()
    answer = shared.locator(".explore .answer")
    expect(answer).to_contain_text("A violation is possible", timeout=180_000)
    shared.get_by_role("button", name="Open the counterexample in the sandbox").click()
    made_anew(shared)
    shared.locator("h1").click()
    shared.keyboard.press("End")
    expect(shared.locator("#tab-verdict")).to_contain_text("✗")
    result, _ = played(unpacked(link_of(shared)))
    assert result["verdict"]["verdict"] == "violated"
