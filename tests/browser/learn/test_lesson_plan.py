"""Every link in the course plan opens the moment that its text quotes."""

import re
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.support.paths import ROOT
from tests.support.web.lessons import VISIT, go, stage
from tests.support.web.page import visiting

PAGE = (ROOT / "docs/how-to/teach-a-class.md").read_text("utf-8")
LINKS = re.findall(r"\[([^]]+)\]\(http://127\.0\.0\.1:8642/(#[^)]+)\)", PAGE)


@pytest.fixture(scope="module")
def page(browser: Browser, address: str) -> Iterator[Page]:
    """One page for all links, as in a class."""
    with visiting(browser, address) as open_page:
        yield open_page("#story=basic", details=False, **VISIT)


def test_every_web_link_is_checked() -> None:
    """A link to another address or port would be missing from the test below."""
    assert len(LINKS) == PAGE.count("](http") > 15


@pytest.mark.parametrize(("text", "link"), LINKS, ids=[link for _, link in LINKS])
def test_link_opens_the_quoted_moment(page: Page, text: str, link: str) -> None:
    """In the document, a link's text quotes part of the headline."""
    go(page, link)
    expect(stage(page).locator("#guide-title")).to_contain_text(text)
    if link.startswith(("#intro", "#exhibit")):
        expect(page.locator(".guide[data-arrived]")).to_be_visible()
    elif link.startswith("#variant="):
        stage(page).locator(".variant-more:not([open]) > summary").click()
        expect(stage(page).locator(".violations .link").first).to_be_visible()
    # A caption whose event is missing from the run shows a warning.
    expect(stage(page).locator(".warn")).to_have_count(0)
    assert page.evaluate("location.hash") == link
