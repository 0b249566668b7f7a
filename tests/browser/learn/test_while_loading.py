"""A guide can be used while its story is still loading."""

import pytest
from playwright.sync_api import expect

from tests.support.web.lessons import VISIT, stage

__all__ = ["VISIT"]

HOLD_STORIES = """
    const released = new Promise(resolve => { window.releaseStories = resolve; });
    const realFetch = window.fetch;
    window.fetch = async (url, options) => {
        if (String(url).endsWith("events.jsonl")) await released;
        return realFetch(url, options);
    };
"""


@pytest.mark.parametrize("link", ["#intro=5", "#exhibit=minority", "#variant=ignore-accepted"])
def test_a_button_keeps_the_focus_when_the_first_story_arrives(visit, link):
    page = visit(link, script=HOLD_STORIES)
    expect(page.locator(".waits .stage")).to_be_visible()
    close = stage(page).locator(".guide-close")
    close.focus()
    page.evaluate("releaseStories()")
    expect(page.locator("#ring .node").first).to_be_visible()
    assert close.evaluate("button => button === document.activeElement")
    page.keyboard.press("Enter")
    expect(stage(page)).to_have_count(0)
