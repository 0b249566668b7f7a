"""A newcomer takes the whole tour from the start page, and opens its challenge."""

import pytest
from playwright.sync_api import expect

from tests.support.web.page import action

pytestmark = pytest.mark.cold

SCREEN_LIMIT_COUNT = 100


def test_tour_leads_from_the_start_page_to_a_violation_and_its_challenge(visit):
    page = visit(details=False, viewport={"width": 1366, "height": 650})
    action(page, "tour").click()
    guide = page.locator(".guide[data-arrived]")
    challenge = page.locator("[data-learn=sandbox]")
    steps, answer_count = [], 0
    for _ in range(SCREEN_LIMIT_COUNT):
        place = guide.get_attribute("data-place")
        steps.append(int(guide.locator("[aria-current=step]").inner_text()))
        expect(page.locator("#ring .node").first).to_be_visible()
        expect(guide.locator(".warn")).to_have_count(0)
        if guide.locator(".guess").count():
            guide.locator(".guess").first.click()
            expect(guide.locator(".reveal :is(.good, .bad)")).to_be_visible()
            answer_count += 1
        if challenge.is_visible():
            break
        guide.locator(".next").click()
        expect(guide).not_to_have_attribute("data-place", place)
    step_count = guide.locator(".guide-steps button").count()
    assert list(dict.fromkeys(steps)) == list(range(1, step_count + 1))
    assert answer_count > 0
    expect(page.locator("#ring .result-broken")).to_be_visible()
    challenge.click()
    expect(page.locator("[data-challenge=intro] #tool-propose")).to_be_visible()
