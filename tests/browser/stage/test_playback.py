"""The stage in a real browser: what everybody sees first."""

import pytest
from playwright.sync_api import expect

from tests.support.web.accessibility import assert_accessible
from tests.support.web.page import Visit, settled
from tests.support.web.stage import (
    CALM,
    SIZES,
    guided,
    node,
    say,
)

pytestmark = pytest.mark.smoke


def test_everybody_can_use_it(visit: Visit) -> None:
    """A picture with messages in the air, a menu, and a rule that is broken."""
    page = visit("#story=late-proposer", **CALM)
    for _ in range(3):
        page.keyboard.press("ArrowRight")
    assert_accessible(page)
    page.keyboard.press("2")
    expect(page.locator("#at").get_by_role("button", name="Kill")).to_be_visible()
    assert_accessible(page)


def test_one_sentence_at_a_time(visit: Visit) -> None:
    """Forwards and backwards, by keys and by buttons; and why, on demand."""
    page = visit("#story=late-proposer", **CALM)
    expect(say(page)).to_contain_text("Five nodes must agree")
    page.keyboard.press("ArrowRight")
    expect(say(page)).to_have_text("Learn messages to n5 are held back.")
    page.keyboard.press("ArrowRight")
    expect(say(page)).to_have_text("n1 proposes apple, with no competition.")
    page.locator(".go").get_by_role("button", name="Next").click()
    expect(say(page)).to_contain_text("n1 has a Promise from three of five")
    page.keyboard.press("w")
    expect(page.locator(".more")).to_contain_text("may propose its own")
    page.keyboard.press("ArrowLeft")
    expect(say(page)).to_have_text("n1 proposes apple, with no competition.")


def test_the_end_is_not_told_before_it_comes(visit: Visit) -> None:
    """Turning points that are to come have a place on the strip, and no name."""
    page = visit("#story=late-proposer", **CALM)
    expect(page.locator(".strip li")).not_to_have_count(0)
    assert "apple" not in (page.locator(".strip").text_content() or "")
    for _ in range(5):
        page.keyboard.press("ArrowRight")
    expect(page.locator(".strip")).to_contain_text("apple chosen")


def test_time_passes_by_itself_and_stops_to_be_read(visit: Visit) -> None:
    """Messages fly while it plays; the run rests at the sentence that was asked for."""
    page = visit("#story=basic", details=False)
    page.keyboard.press("ArrowRight")
    expect(page.locator("#ring .flight.prepare").first).to_be_visible()
    expect(page.locator(".go").get_by_role("button", name="Play")).to_be_visible()
    expect(say(page)).to_contain_text("apple")
    expect(page.locator("#ring .flight.prepare")).to_have_count(4)


def test_details_show_the_same_moment(visit: Visit) -> None:
    """They open beside the stage, and the next visit begins with them."""
    page = visit("#story=late-proposer", **CALM)
    for _ in range(4):
        page.keyboard.press("ArrowRight")
    expect(say(page)).to_contain_text("nobody knows it yet")
    moment = page.evaluate("location.hash")
    page.keyboard.press("d")
    expect(page.locator(".sentence")).to_contain_text("has written to disk")
    expect(page.locator(".choice")).to_contain_text("apple")
    assert page.evaluate("location.hash") == moment
    page.reload()
    expect(page.locator(".sentence")).to_be_visible()
    page.keyboard.press("d")
    expect(page.locator(".sentence")).to_have_count(0)
    expect(say(page)).to_contain_text("nobody knows it yet")


def test_a_breach_stops_the_stage_and_its_proofs_stay(visit: Visit) -> None:
    """They are 1 and 2 on ring and strip, also while one goes through them."""
    page = visit("#story=tour--ignore-accepted", **CALM)
    expect(page.locator(".verdict-sign")).to_have_text("Safety violated")
    expect(say(page)).to_contain_text("its Promises do not justify")
    for _ in range(2):
        expect(page.locator("#ring .pin")).to_have_count(2)
        expect(page.locator(".strip .number")).to_have_count(2)
        page.locator(".proofs button").first.click()
    page.keyboard.press("d")
    expect(page.locator(".event-rows .number")).to_have_count(2)


def test_two_chosen_values_split_the_middle(visit: Visit) -> None:
    """Which must never happen, and is seen at a glance."""
    page = visit("#story=tour--ignore-accepted", **CALM)
    page.keyboard.press("End")
    expect(page.locator("#ring .result-broken")).to_contain_text("apple")
    expect(page.locator("#ring .result-broken")).to_contain_text("pear")


def test_back_goes_back(visit: Visit) -> None:
    """To the run that was shown before, at its moment; steps leave no trail."""
    page = visit("#story=basic", **CALM)
    for _ in range(3):
        page.keyboard.press("ArrowRight")
    settled(page)
    told = say(page).text_content()
    page.get_by_role("navigation").get_by_role("button", name="Tour").click()
    expect(page.locator(".guide")).to_be_visible()
    page.go_back()
    expect(page.locator(".guide")).to_have_count(0)
    expect(say(page)).to_have_text(str(told))


def test_back_goes_back_before_the_next_run_has_come(visit: Visit) -> None:
    """It must not take the stage when it comes after all."""
    held = []
    page = visit("#story=basic", **CALM)
    story = "**/stories/broken--intro-without-phase-1/events.jsonl"
    page.route(story, lambda route: held.append(route))  # noqa: PLW0108
    with page.expect_request(story):
        page.get_by_role("navigation").get_by_role("button", name="Tour").click()
    page.go_back()
    expect(page.locator(".busy")).to_have_count(0)
    with page.expect_request_finished(lambda request: request.url.endswith("events.jsonl")):
        held[0].continue_()
    settled(page)
    expect(page.locator(".title")).to_have_attribute("data-run", "basic")


def test_full_screen_leaves_ring_sentence_and_verdict(visit: Visit) -> None:
    """For a room: the menu comes back when the pointer goes up."""
    page = visit("#story=basic", viewport=SIZES["projector"], **CALM)
    page.mouse.move(600, 600)
    page.keyboard.press("f")
    expect(page.locator(".line .site-row")).to_have_css("opacity", "0")
    expect(page.locator(".verdict-sign")).to_have_css("opacity", "1")
    page.locator(".line").hover()
    expect(page.locator(".line .site-row")).to_have_css("opacity", "1")


def test_escape_closes_a_menu_before_it_leaves_the_tour(visit: Visit) -> None:
    """Whoever only looked at a node keeps their place."""
    page = visit("#tour=2", **CALM)
    next(guided(page))
    node(page, "n3").click()
    expect(page.locator("#at")).to_be_focused()
    page.keyboard.press("Escape")
    expect(node(page, "n3")).to_be_focused()
    expect(page.locator(".guide")).to_be_visible()


def test_every_sign_of_the_ring_is_explained(visit: Visit) -> None:
    """Beside the keys."""
    page = visit("#story=basic", **CALM)
    page.keyboard.press("?")
    for sign in (
        "Prepare(1.n5)",
        "reports",
        "stale ballot",
        "delayed",
        "promised, accepted",
        "learned",
        "proposer",
        "arc",
        "crashed",
        "paused",
        "faded",
        "partition",
        "dot",
        "✕",
    ):
        expect(page.locator(".help dt", has_text=sign).first).to_be_visible()


def test_the_marked_row_is_the_node_that_is_spoken_of(visit: Visit) -> None:
    """In the details, event by event."""
    page = visit("#story=basic", **CALM)
    for key in ("ArrowRight", "d"):
        page.keyboard.press(key)
    for _ in range(12):
        page.keyboard.press("ArrowRight")
        settled(page)
        marked = page.locator("tr.active th").inner_text().split()[0]
        expect(page.locator(".sentence")).to_contain_text(marked)


def test_the_wheel_scrolls_over_the_ring(visit: Visit) -> None:
    """In a window too low for all of it, which still has its ring."""
    page = visit("#tour=3", viewport={"width": 640, "height": 360}, **CALM)
    node(page, "n1").hover()
    page.mouse.wheel(0, 2000)
    expect(page.locator(".strip")).to_be_in_viewport()
