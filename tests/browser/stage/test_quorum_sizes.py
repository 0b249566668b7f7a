"""The views of a run that has a quorum size for each phase."""

import pytest
from playwright.sync_api import expect

from tests.support.web.page import settled
from tests.support.web.stage import CALM, open_at, ready


def assert_no_majority(page):
    settled(page)
    assert "majorit" not in page.locator("main").text_content().lower()


@pytest.mark.parametrize(
    ("event", "fields", "dot_count"),
    [("prepare_sent", {"ballot": "1.n2"}, 4), ("accepted_received", {"have": ["n1"]}, 2)],
)
def test_proposer_waits_for_the_quorum_of_its_phase(visit, event, fields, dot_count):
    page = open_at(visit, "flexible-quorums", event, **fields)
    expect(page.locator("#ring .progress circle")).to_have_count(dot_count)
    expect(page.locator('[data-quorums="4,2"]')).to_be_visible()
    expect(page.locator("[data-warning]")).to_have_count(0)
    page.locator(".algorithm-all").click()
    rules = page.locator(".algorithm-list")
    expect(rules.locator('[data-rule="2a"]')).to_contain_text("phase 1 quorum (4)")
    expect(rules.locator('[data-rule="learn"]')).to_contain_text("phase 2 quorum (2)")


@pytest.mark.parametrize("story", ["flexible-quorums", "disjoint-quorums"])
def test_no_view_of_a_run_with_sizes_says_majority(visit, story):
    page = visit(f"#story={story}", **CALM)
    ready(page)
    following = page.locator(".go button").nth(2)
    while following.is_enabled():
        following.click()
        assert_no_majority(page)
    page.locator(".algorithm-all").click()
    expect(page.locator(".algorithm-list")).to_be_visible()
    assert_no_majority(page)
    page.keyboard.press("Escape")
    page.keyboard.press("d")
    page.get_by_role("tab", name="Verdict").click()
    page.keyboard.press("?")
    expect(page.locator(".help")).to_be_visible()
    assert_no_majority(page)
