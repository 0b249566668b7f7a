"""A short test of the web UI, for ``make test``."""

from playwright.sync_api import expect

from tests.support.web.page import Visit
from tests.support.web.stage import (
    CALM,
    say,
)


def test_keys_and_buttons_step_from_caption_to_caption(visit: Visit) -> None:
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


def test_a_step_animates_messages_and_stops_at_the_next_caption(visit: Visit) -> None:
    page = visit("#story=basic", details=False)
    page.keyboard.press("ArrowRight")
    expect(page.locator("#ring .flight.prepare").first).to_be_visible()
    expect(page.locator(".go").get_by_role("button", name="Play")).to_be_visible()
    expect(say(page)).to_contain_text("apple")
    expect(page.locator("#ring .flight.prepare")).to_have_count(4)


def test_the_stage_opens_at_a_violation_and_numbers_its_evidence(visit: Visit) -> None:
    page = visit("#story=broken--ignore-accepted-shortest", **CALM)
    expect(page.locator(".verdict-sign")).to_have_text("Safety violated")
    expect(say(page)).to_contain_text("its Promises do not justify")
    for _ in range(2):
        expect(page.locator("#ring .pin")).to_have_count(2)
        expect(page.locator(".strip .number")).to_have_count(2)
        page.locator(".proofs button").first.click()
    page.keyboard.press("d")
    expect(page.locator(".event-rows .number")).to_have_count(2)
