"""The page keeps working while a simulated translator replaces its text nodes."""

import pytest
from playwright.sync_api import expect

from tests.support.web.page import settled, visiting
from tests.support.web.stage import CALM

TRANSLATE = """method => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), nodes = [];
    while (walker.nextNode()) nodes.push(walker.currentNode);
    for (const node of nodes) {
        if (node.data === "" || node.parentElement.closest("svg, font")) continue;
        const font = document.createElement("font");
        font.textContent = node.data.toUpperCase();
        node[method](font);
        node.remove();
    }
}"""


def texts_of_tour(page, method=None):
    texts, guide = [], page.locator(".guide[data-arrived]")
    for _ in range(8):
        expect(guide).to_be_visible()
        settled(page)
        if method is not None:
            page.evaluate(TRANSLATE, method)
        texts.append(" ".join(guide.text_content().split()))
        page.locator(".guide > .guide-ways > button").nth(1).click()
        expect(guide).not_to_have_text(texts[-1])
    return texts


@pytest.fixture(scope="module")
def original(browser, address):
    with visiting(browser, address) as visit:
        return texts_of_tour(visit("#intro=1", **CALM))


@pytest.mark.parametrize("method", ["replaceWith", "before", "after"])
def test_translated_tour_shows_the_translation_of_each_screen(visit, original, method):
    page = visit("#intro=1", **CALM)
    assert texts_of_tour(page, method) == [text.upper() for text in original]
    # Text that has not changed keeps its translation.
    expect(page.locator(".line nav")).to_contain_text("LESSONS")
