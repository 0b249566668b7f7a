"""The web UI behaves the same for every source of events.

A served run, a dropped log, a story, a counterexample, a live run and the
sandbox are watched, searched, compared and shared by the same buttons and
keys. What each source alone can do has its own tests.
"""

import json
import re
import xml.etree.ElementTree as ET
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import Browser, Page, expect

from orchestrator.course.assets.stories import story_files
from orchestrator.scenarios.reading import read_scenario
from paxos.checker import merge
from paxos.events import Event, event_id_of, narrate
from tests.benchmarks.feed_load import serving_feed
from tests.support.core.big_log import log_lines
from tests.support.thorough import THOROUGH
from tests.support.web.export_rules import shiviz_events, shiviz_faults, trace_faults
from tests.support.web.page import (
    action,
    choose,
    drop,
    settled,
    visiting,
)
from tests.support.web.sandbox import open_recipe, played, propose, recipe
from tests.support.web.server import recorded, scripted, text_of, write_run
from tests.support.web.tools import PARTITION, on_a_real_day, write_runs

LIVE_COUNT = 700
STORY = "competing"
COUNTEREXAMPLE = "broken--number-reused"
RECIPE = recipe(seed=81, nodes=5, commands=[propose("apple"), propose("pear", at="n3", after=30)])
SOURCES = ("live", "sandbox", "file", "counterexample", "run", "story")
# A run and a story are read like a file and a counterexample, and most other tests open them.
every_source = pytest.mark.parametrize(
    "opened", SOURCES if THOROUGH else SOURCES[:3], indirect=True, scope="module"
)
# For views that read only the loaded events. tests/browser/details has them on recorded runs.
growing_sources = pytest.mark.parametrize(
    "opened", SOURCES if THOROUGH else SOURCES[:1], indirect=True, scope="module"
)


@dataclass(frozen=True, slots=True)
class Shown:
    """A run that a page shows.

    Attributes:
        source: one of ``SOURCES``.
        page: the page.
        events: the run's events.
        has_scenario: whether the run can be exported as a scenario.
        has_link: whether a link can open the run.
    """

    source: str
    page: Page
    events: list[Event]
    has_scenario: bool = True
    has_link: bool = True

    def at(self) -> int:
        """Return the number of the event at the cursor, counted from 1."""
        settled(self.page)
        match = re.search(r"event ([\d,]+) of", self.page.locator(".happening").inner_text())
        assert match is not None
        return int(match[1].replace(",", ""))

    def view(self) -> str:
        """Return the pixels of the space-time view."""
        settled(self.page)
        data: str = self.page.evaluate("document.getElementById('spacetime').toDataURL()")
        return data


def of_story(name: str) -> list[Event]:
    return [json.loads(row) for row in story_files(name)["events.jsonl"].splitlines()]


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """A web UI with runs, stories, an idle live run and the sandbox engine."""
    folder = tmp_path_factory.mktemp("feed")
    write_runs(folder / "logs")
    log = folder / f"simulated-{LIVE_COUNT}.jsonl"
    log.write_text(text_of(merge(on_a_real_day(log_lines(LIVE_COUNT)))), "utf-8")
    with serving_feed(folder, 0, LIVE_COUNT, folder / "logs") as (site, feed):
        feed.bring(LIVE_COUNT)
        yield site.url


@pytest.fixture(scope="module")
def tab(browser: Browser, address: str) -> Iterator[Page]:
    """A shared page for all sources except the sandbox."""
    with visiting(browser, address) as visit:
        yield visit(f"#run={PARTITION}", fresh=True)


def go(page: Page, hash_: str) -> None:
    """Follow a link in a page that is open."""
    page.evaluate("hash => { location.hash = hash; }", hash_)


def is_shown(page: Page, events: list[Event]) -> None:
    """Wait until the page shows a run with this many events."""
    expect(page.locator(".happening")).to_contain_text(re.compile(rf"of {len(events):,}\b"))


def show(source: str, page: Page) -> Shown:
    if source == "run":
        events = recorded("local-partition")
        go(page, f"#run={PARTITION}")
        shown = Shown(source, page, events)
    elif source == "file":
        # A log without its run.json names no known scenario.
        events = [
            {**event, "scenario": "mine"} if event["event"] == "run_started" else event
            for event in on_a_real_day(of_story("late-proposer"))
        ]
        drop(page, {"mine.jsonl": text_of(events)})
        shown = Shown(source, page, events, has_scenario=False, has_link=False)
    elif source == "live":
        go(page, "#live")
        events = merge(on_a_real_day(log_lines(LIVE_COUNT)))
        shown = Shown(source, page, events, has_scenario=False)
    else:
        name = STORY if source == "story" else COUNTEREXAMPLE
        go(page, f"#story={name}")
        shown = Shown(source, page, of_story(name))
    is_shown(page, shown.events)
    return shown


@pytest.fixture(scope="module")
def opened(request: pytest.FixtureRequest, tab: Page) -> Iterator[Shown]:
    if request.param == "sandbox":
        page = open_recipe(request.getfixturevalue("sandbox"), RECIPE)
        yield Shown("sandbox", page, played(RECIPE)[1])
        # What is open would lie over the next one's run.
        for _ in range(2):
            page.keyboard.press("Escape")
    else:
        yield show(request.param, tab)


@pytest.fixture
def shown(opened: Shown) -> Shown:
    """The opened run at its first event, with no sheet, selection or search."""
    for _ in range(2):
        opened.page.keyboard.press("Escape")
    opened.page.get_by_role("tab", name="Verdict").click()
    opened.page.locator("h1").click()
    opened.page.keyboard.press("Home")
    return opened


@every_source
def test_stepping_forwards_and_backwards(shown: Shown) -> None:
    page = shown.page
    assert shown.at() == 1
    seen = []
    for _ in range(6):
        page.keyboard.press("Shift+ArrowRight")
        settled(page)
        seen.append((shown.at(), page.locator(".sentence").inner_text()))
    assert [number for number, _ in seen] == sorted({number for number, _ in seen})
    page.keyboard.press("ArrowRight")
    assert shown.at() > seen[-1][0]
    page.keyboard.press("ArrowLeft")
    for expected in reversed(seen[:-1]):
        page.keyboard.press("Shift+ArrowLeft")
        settled(page)
        assert (shown.at(), page.locator(".sentence").inner_text()) == expected
    page.keyboard.press("End")
    # What only closes the log, with nothing after it, lies behind the end of what happened.
    closing = ("disk_read", "log_closed")
    ends = [n for n, event in enumerate(shown.events, 1) if event["event"] not in closing]
    assert shown.at() == ends[-1]
    page.keyboard.press("Home")
    assert shown.at() == 1


@every_source
def test_messages_are_found_and_opened(shown: Shown) -> None:
    page = shown.page
    page.keyboard.press("/")
    expect(page.locator("#find-text")).to_be_focused()
    page.locator("#find-text").fill("accept")
    sent = [event for event in shown.events if event["event"] == "accept_sent"]
    expect(page.locator(".find-count")).to_contain_text(f"{len(sent)} matches")
    page.locator("#find-text").press("Enter")
    expect(page.locator(".find-hit").first).to_have_attribute("aria-current", "true")
    assert event_id_of(shown.events[shown.at() - 1]) == event_id_of(sent[0])
    page.locator("h1").click()
    page.keyboard.press("m")
    expect(page.locator(".message h3")).to_contain_text(
        f"Accept from {sent[0]['node']} to {sent[0]['to']}"
    )
    page.get_by_role("tab", name="Find").click()
    page.locator("#find-text").fill("")


@growing_sources
def test_events_are_filtered_by_node(shown: Shown) -> None:
    page = shown.page
    page.get_by_label("Node", exact=True).last.select_option("n2")
    settled(page)
    assert set(page.locator(".event-rows .who").all_text_contents()) <= {"n2", "·"}
    page.locator(".event-rows li button").last.click()
    said = shown.events[shown.at() - 1]
    assert said["node"] in ("n2", "orchestrator")
    page.get_by_label("Node", exact=True).last.select_option(index=0)


@growing_sources
def test_the_view_zooms_and_the_minimap_moves_it(shown: Shown) -> None:
    page = shown.page
    # A prediction hides later events, so go to the last event.
    page.keyboard.press("End")
    page.keyboard.press("0")
    whole = shown.view()
    for _ in range(6):
        page.keyboard.press("+")
    near = shown.view()
    assert near != whole
    position = shown.at()
    strip = page.locator("#overview")
    strip.scroll_into_view_if_needed()
    box = strip.bounding_box()
    assert box is not None
    page.mouse.click(box["x"] + box["width"] * 0.8, box["y"] + box["height"] / 2)
    moved = shown.view()
    assert moved not in (near, whole)
    assert shown.at() == position
    page.keyboard.press("t")
    assert shown.view() != moved
    page.keyboard.press("t")
    page.keyboard.press("0")


@growing_sources
def test_later_events_can_be_hidden_and_causes_highlighted(shown: Shown) -> None:
    page = shown.page
    # Far out there are signs of ballots, and no arrows that could be lit.
    for key in ("0", *["+"] * 8, *["Shift+ArrowRight"] * 6):
        page.keyboard.press(key)
    before = shown.view()
    page.keyboard.press("h")
    assert shown.view() != before
    page.keyboard.press("h")
    assert shown.view() == before
    # Some events are not causes of the last one.
    page.keyboard.press("End")
    before = shown.view()
    page.keyboard.press("c")
    assert shown.view() != before
    page.keyboard.press("c")
    assert shown.view() == before


def made(shown: Shown, button: str) -> bytes:
    """Click a button of the export sheet, and return the downloaded file."""
    with shown.page.expect_download() as download:
        shown.page.get_by_role("button", name=button, exact=True).click()
    return Path(download.value.path()).read_bytes()


def share(shown: Shown) -> Page:
    """Open the export sheet."""
    choose(shown.page, "Export")
    expect(shown.page.locator(".share")).to_be_visible()
    return shown.page


@every_source
def test_pictures_and_a_report_are_exported(shown: Shown) -> None:
    share(shown)
    report = made(shown, "HTML report").decode()
    assert "<h2>Events</h2>" in report
    # One drawing for each row that the run is cut into.
    assert 1 <= report.count("<svg ") <= 8
    root = ET.fromstring(made(shown, "SVG picture"))  # noqa: S314 - it is ours
    assert {"n1", "n2", "n3"} <= {element.text for element in root.iter()}
    assert made(shown, "PNG picture").startswith(b"\x89PNG")


@every_source
def test_the_exact_log_and_valid_traces_are_exported(shown: Shown) -> None:
    share(shown)
    assert made(shown, "Log").decode() == text_of(shown.events)
    events = shiviz_events(made(shown, "ShiViz log").decode())
    assert [event_type for _, _, event_type in events] == [
        f"{narrate(event)} [{event_id_of(event)}]" for event in shown.events
    ]
    assert shiviz_faults(events) == []
    trace: Any = json.loads(made(shown, "Chrome trace"))
    assert trace_faults(trace) == []
    assert sum(event["ph"] == "X" for event in trace["traceEvents"]) == len(shown.events)


@every_source
def test_scenario_and_link_are_exported_if_the_source_has_them(
    shown: Shown, tmp_path: Path
) -> None:
    page = share(shown)
    if shown.has_scenario:
        path = tmp_path / "shared.yaml"
        path.write_bytes(made(shown, "Scenario"))
        assert read_scenario(path).steps
    else:
        button = page.get_by_role("button", name="Scenario", exact=True)
        if shown.source == "live":
            expect(button).to_be_disabled()
            expect(page.locator("#share-scenario")).to_contain_text("in its directory")
        else:
            button.click()
            expect(page.locator(".share-said")).to_contain_text("only a log")
    page.get_by_role("button", name="Make the link").click()
    if shown.has_link:
        hash_ = {"counterexample": "story"}.get(shown.source, shown.source)
        expect(page.get_by_role("textbox", name="Link")).to_have_value(re.compile(f"#{hash_}"))
    else:
        expect(page.locator(".share-said")).to_contain_text("file")


@every_source
def test_the_run_is_compared_with_a_story(shown: Shown) -> None:
    page = shown.page
    choose(page, "Compare")
    page.get_by_label("First run", exact=True).select_option("shown:")
    page.get_by_label("Second run", exact=True).select_option("story:basic")
    expect(page.locator(".compare-told")).to_contain_text("difference")
    expect(page.locator(".compare-here.differs")).to_have_count(2)
    count = page.locator(".compare-figures").get_by_role("row", name="Events")
    expect(count.get_by_role("cell").first).to_have_text(f"{len(shown.events):,}")


@growing_sources
def test_space_starts_and_stops_playback(shown: Shown) -> None:
    page = shown.page
    page.keyboard.press("Space")
    expect(page.get_by_role("button", name="Pause").first).to_be_visible()
    expect(page.locator(".happening")).not_to_contain_text("event 1 of")
    page.keyboard.press("Space")
    expect(page.get_by_role("button", name="Play").first).to_be_visible()
    position = shown.at()
    settled(page)
    assert shown.at() == position


class TestStories:
    @staticmethod
    def of(page: Page, name: str) -> Page:
        """Open a story with its verdict."""
        for _ in range(2):
            page.keyboard.press("Escape")
        go(page, f"#story={name}")
        is_shown(page, of_story(name))
        page.get_by_role("tab", name="Verdict").click()
        return page

    def test_explanations_need_no_engine(self, tab: Page) -> None:
        page = self.of(tab, "late-proposer")
        page.get_by_label("Find", exact=True).last.fill("must propose 'apple'")
        first = page.locator(".event-rows li button").first
        expect(first).to_contain_text("must propose 'apple'")
        first.click()
        expect(page.locator(".whys")).to_contain_text("reported")
        evidence = page.locator(".whys .evidence-link").first
        name = evidence.inner_text()
        evidence.click()
        expect(page).to_have_url(re.compile(f"at={name}"))
        page.get_by_label("Find", exact=True).last.fill("")

    def test_a_counterexample_quotes_its_evidence(self, tab: Page) -> None:
        page = self.of(tab, COUNTEREXAMPLE)
        expect(page.locator(".run-bar .verdict-violated")).to_be_visible()
        expect(page.locator(".violations")).to_be_visible()
        page.keyboard.press("Home")
        expect(page.locator(".violations")).to_have_count(0)

    def test_a_counterexample_is_forked_into_the_sandbox(self, sandbox: Page) -> None:
        page = self.of(sandbox, COUNTEREXAMPLE)
        settled(page)
        said = page.locator(".sentence").inner_text()
        page.get_by_role("button", name="Fork into the sandbox").first.click()
        expect(action(page, "new-run")).to_be_visible()
        expect(page.locator(".run-bar .verdict-violated")).to_be_visible()
        expect(page.locator(".sentence")).to_have_text(said, use_inner_text=True)
        page.keyboard.press("Home")
        page.keyboard.press("Shift+ArrowRight")
        page.keyboard.press("1")
        page.keyboard.press("k")
        expect(page.locator(".branches tr, .branches li").nth(1)).to_be_visible()


def test_a_folder_is_dropped_with_its_verdict(tab: Page, tmp_path: Path) -> None:
    events = scripted("R4-ignores-reported-values")
    folder = write_run(tmp_path, "20260101-mine", events)
    session = tab.context.new_cdp_session(tab)
    for kind in ("dragEnter", "dragOver", "drop"):
        session.send(
            "Input.dispatchDragEvent",
            {
                "type": kind,
                "x": 400,
                "y": 400,
                "data": {"items": [], "files": [str(folder)], "dragOperationsMask": 1},
            },
        )
    expect(tab.locator(".happening")).to_contain_text(f"of {len(events)}")
    expect(tab.locator(".run-bar .verdict-violated")).to_be_visible()
