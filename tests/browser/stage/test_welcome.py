"""The welcome screen, which explains Paxos, plays one instance and offers the tour."""

import re

import pytest
from playwright.sync_api import Page, expect

from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.intercept import HeldRequest, intercept
from tests.support.web.lessons import expect_caption, step_words
from tests.support.web.page import (
    Visit,
    action,
    choose,
    recorded_texts,
    recording,
    settled,
    text_from,
)
from tests.support.web.replay import reopened, run, shared
from tests.support.web.stage import expect_moment
from tests.support.web.tools import PARTITION

__all__ = ["shared"]
PLAY = ".go .primary"
STORY = "**/stories/tour/events.jsonl"
RECORD_RING = """
    window.ringTexts = new Set();
    new MutationObserver(() => {
        const ring = document.querySelector("#page:has(.welcome) #ring");
        if (ring !== null) window.ringTexts.add(ring.textContent);
    }).observe(document, { subtree: true, childList: true, characterData: true });
"""
DETAILS = [r"\d\.n\d", "timeout", "on disk", "Promises for", "Instance"]


@pytest.fixture(scope="module")
def address(three_runs: str) -> str:
    return three_runs


def play_fastest(page: Page) -> None:
    for _ in range(2):
        page.locator(".stage-speed button").last.click()


class TestWelcome:
    def test_one_instance_plays_until_every_node_has_learned(self, visit: Visit) -> None:
        page = visit(details=False, prepare=lambda page: recording(page, PLAY))
        if not THOROUGH:
            play_fastest(page)
        expect(page.locator(".welcome")).to_contain_text(
            text_from(page, "words.js", "words.welcomeHow")
        )
        expect_moment(page, "all_learned", "lemon")
        expect(page.locator(PLAY)).to_have_text("Play")
        # Playback may have ended before the test looks, so check the recorded labels.
        assert recorded_texts(page)[-2:] == ["Pause", "Play"]
        expect(page.get_by_role("button", name="Still to come").first).to_be_visible()
        # The URL has no link, so a reload shows the welcome screen again.
        assert page.evaluate("location.hash") == ""

    @pytest.mark.parametrize("width", [1366, 390])
    def test_the_card_comes_first_for_the_eye_and_the_keyboard(self, visit, width):
        viewport = {"width": width, "height": 650}
        page = visit(details=False, reduced_motion="reduce", viewport=viewport, fresh=True)
        expect_moment(page, "all_learned", "lemon")
        card, ring = (page.locator(part).bounding_box() for part in (".welcome", "#ring"))
        start, size = ("x", "width") if width == 1366 else ("y", "height")
        assert card[start] + card[size] <= ring[start]
        expect(page.locator(".welcome")).to_be_in_viewport(ratio=1)
        for control in (page.locator(".welcome .term"), action(page, "tour")):
            page.keyboard.press("Tab")
            expect(control).to_be_focused()
        expect(page.locator('[tabindex]:not([tabindex="0"], [tabindex="-1"])')).to_have_count(0)
        page.keyboard.press("Enter")
        expect(page).to_have_url(re.compile("#intro=1"))

    def test_the_ring_shows_details_only_after_the_card_is_closed(self, visit):
        page = visit(details=False, prepare=lambda page: page.add_init_script(RECORD_RING))
        play_fastest(page)
        expect_moment(page, "all_learned", "lemon")
        frames = " ".join(page.evaluate("[...window.ringTexts]"))
        assert "Accept(lemon)" in frames
        assert [detail for detail in DETAILS if re.search(detail, frames)] == []
        page.locator(".moment-button").nth(2).click()
        page.locator(".welcome .close").click()
        for detail in (r"\d\.n\d", "timeout", "Instance"):
            expect(page.locator("#ring")).to_contain_text(re.compile(detail))

    def test_the_ring_shows_ballots_beside_an_explanation_and_in_later_instances(self, visit):
        page = visit(details=False, reduced_motion="reduce")
        expect_moment(page, "all_learned", "lemon")
        ring, ballot = page.locator("#ring"), re.compile(r"\d\.n\d")
        page.locator(".moment-button").nth(2).click()
        page.locator(".go [aria-expanded]").click()
        expect(ring).to_contain_text(ballot)
        page.locator(".go [aria-expanded]").click()
        expect(ring).not_to_contain_text(ballot)
        page.locator(".moment-button").last.click()
        expect(ring).to_contain_text(ballot)
        expect(page.locator(".welcome")).to_be_visible()

    def test_with_reduced_motion_the_end_is_shown_at_once(self, visit: Visit) -> None:
        page = visit(
            details=False,
            reduced_motion="reduce",
            prepare=lambda page: recording(page, PLAY),
        )
        expect_moment(page, "all_learned", "lemon")
        assert recorded_texts(page) == ["Play"]

    def test_the_tour_button_starts_the_tour_and_closes_the_card(self, shared: Page) -> None:
        page = reopened(shared, "")
        action(page, "tour").click()
        expect(page).to_have_url(re.compile("#intro=1"))
        expect_caption(page, step_words(page, "problem")["beats"][0])
        expect(page.locator(".welcome")).to_have_count(0)
        page.keyboard.press("Escape")
        expect(page.locator(".guide")).to_have_count(0)
        expect(page.locator(".welcome")).to_have_count(0)
        shown = page.get_by_role("button", name="Show later events")
        expect(shown).to_have_attribute("aria-pressed", "true")

    def test_a_manual_step_stops_playback_and_escape_closes_the_card(self, shared: Page) -> None:
        page = reopened(shared, "")
        expect(page.locator(".welcome")).to_be_visible()
        page.keyboard.press("ArrowRight")
        expect(page.locator(".controls .primary", has_text="Play")).to_be_visible()
        expect(page).to_have_url(re.compile("#story=tour"))
        page.keyboard.press("Escape")
        expect(page.locator(".welcome")).to_have_count(0)
        shown = page.get_by_role("button", name="Show later events")
        expect(shown).to_have_attribute("aria-pressed", "false")
        page.evaluate("hash => { location.hash = hash; }", run(PARTITION))
        expect(page.locator(".run-title")).to_contain_text("both sides propose")
        # The first event asks for a prediction, which hides later events.
        page.keyboard.press("ArrowRight")
        expect(shown).to_have_attribute("aria-pressed", "true")

    def test_a_link_skips_the_welcome_screen(self, visit: Visit) -> None:
        page = visit("#story=tour")
        expect(page.locator(".sentence")).to_be_visible()
        # It would be welcomed with the first drawing, and play two frames after it.
        settled(page)
        settled(page)
        expect(page.locator(".welcome")).to_have_count(0)
        expect(page.locator(PLAY)).to_have_text("Play")

    @pytest.mark.parametrize("width", [1360, 390])
    def test_the_welcome_screen_is_accessible_and_needs_no_scrolling(
        self, visit: Visit, width: int
    ) -> None:
        viewport = {"width": width, "height": 650}
        page = visit(details=False, reduced_motion="reduce", viewport=viewport)
        expect_moment(page, "all_learned", "lemon")
        for name in ("tour", "sandbox"):
            expect(action(page, name)).to_be_in_viewport(ratio=1)
        expect(page.locator("#ring")).to_be_in_viewport(ratio=0.9)
        # It is the same card on a desk.
        if width == 390 or THOROUGH:
            assert_accessible(page)
        assert page.evaluate("document.documentElement.scrollWidth") <= width

    def test_leaving_before_the_story_loads_is_not_undone(self, visit: Visit) -> None:
        held: list[HeldRequest] = []
        let_go: list[bool] = []

        def hold(page: Page) -> None:
            intercept(
                page,
                STORY,
                lambda request: request.continue_() if let_go else held.insert(0, request),
            )

        page = visit("#variants", prepare=hold)
        page.keyboard.press("Escape")
        # Whether it was asked for behind the list, too, is a matter of when that was closed.
        with page.expect_request(STORY):
            page.evaluate("location.hash = '#'")
        expect(page.locator(".busy")).to_contain_text("the example run")
        choose(page, "Live cluster")
        expect(page.locator(".start #live-title")).to_be_visible()
        with page.expect_response(STORY) as come:
            let_go.append(True)
            for request in held:
                request.continue_()
        come.value.finished()
        settled(page)
        expect(page.locator("main.mode-live")).to_be_visible()
        choose(page, "Back to the recorded run")
        expect(page.locator(".run-title")).to_have_text(
            "A chosen value survives rivals, a partition and a crash"
        )

    def test_the_sandbox_button_reports_a_missing_pyodide(self, visit: Visit) -> None:
        missing = {"available": False, "why": "Pyodide is not there.", "pyodide": None}

        def without(page: Page) -> None:
            intercept(page, "*/sandbox.json", lambda request: request.fulfill_json(missing))

        page = visit(prepare=without)
        action(page, "sandbox").click()
        expect(page.locator("main.mode-sandbox")).to_be_visible()
        expect(page.get_by_role("alert")).to_contain_text("Pyodide is not there.")
        expect(page.locator(".welcome")).to_have_count(0)
