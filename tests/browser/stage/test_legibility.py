"""The ring's text on a phone, and marks in forced colours."""

import pytest
from playwright.sync_api import expect

from tests.support.web.sample_logs.multi_runs import with_gap
from tests.support.web.sandbox import played, propose, recipe
from tests.support.web.server import serving, write_run
from tests.support.web.stage import CALM, flaws, ready

VISIT = CALM
SMALL_PHONE = {"width": 375, "height": 667}

SMALLEST_FONTS = """async () => {
    const sizes = [];
    for (;;) {
        await new Promise(requestAnimationFrame);
        const texts = [...document.querySelectorAll("#ring text")];
        sizes.push(Math.min(...texts.map(one => parseFloat(getComputedStyle(one).fontSize))));
        const next = [...document.querySelectorAll(".go button")].find(one => one.textContent === "Next");
        if (next.disabled) return sizes;
        next.click();
    }
}"""
"""Steps to the end of the run, and returns the smallest font size of each stop."""

HIDDEN_TEXTS = """() => [...document.querySelectorAll("#page :not(svg *)")].filter(one => {
    const { color, forcedColorAdjust } = getComputedStyle(one);
    return forcedColorAdjust === "auto" && color === getComputedStyle(document.body).backgroundColor;
}).map(one => one.textContent)"""
"""In forced colours, the browser puts the page's colour behind a text, whatever its own fill is."""


@pytest.fixture(scope="module")
def address(tmp_path_factory):
    logs = tmp_path_factory.mktemp("logs")
    write_run(logs, "gap", with_gap())
    proposals = [propose("apple", "n1"), propose("strawberry", "n2")]
    write_run(logs, "nine", played(recipe(nodes=9, commands=proposals))[1])
    with serving(logs) as url:
        yield url


def style(page, selector, name, pseudo=None):
    """Return a computed style of the first matching element."""
    read = "(one, [name, pseudo]) => getComputedStyle(one, pseudo)[name]"
    return page.locator(selector).first.evaluate(read, [name, pseudo])


@pytest.mark.parametrize("link", ["run=nine", "run=gap", "story=tour--ignore-accepted"])
def test_no_text_on_the_ring_is_below_10_px_on_a_small_phone(visit, link):
    page = visit(f"#{link}", viewport=SMALL_PHONE)
    ready(page)
    page.keyboard.press("Home")
    sizes = page.evaluate(SMALLEST_FONTS)
    assert len(sizes) > 3
    assert min(sizes) >= 10
    assert [flaw for flaw in flaws(page) if not flaw.endswith("is cut")] == []


def test_forced_colours_keep_fills_arrows_and_the_state_of_buttons(visit):
    # The chosen theme is the opposite of the forced colours.
    page = visit("#run=gap", color_scheme="dark", forced_colors="active")
    ready(page)
    page.evaluate("document.documentElement.dataset.theme = 'light'")
    page.keyboard.press("End")
    expect(page.locator(".cell.applied").first).to_be_visible()
    paper, ink = style(page, "body", "backgroundColor"), style(page, "body", "color")

    assert style(page, ".cell.applied", "backgroundColor") != paper
    assert style(page, "td.promised", "backgroundColor", "::after") == ink
    assert style(page, ".promise span", "borderLeftColor", "::before") == ink
    assert style(page, ".promise span", "borderTopColor", "::before") == "rgba(0, 0, 0, 0)"
    assert style(page, "#ring .name", "fill") == ink
    assert page.evaluate(HIDDEN_TEXTS) == []
    current, other = ".line nav [aria-current]", ".line nav button:not([aria-current])"
    assert style(page, current, "backgroundColor") not in (
        paper,
        style(page, other, "backgroundColor"),
    )

    page.get_by_role("button", name="Lessons").click()
    expect(page.locator(".lesson-number").first).to_be_visible()
    assert page.evaluate(HIDDEN_TEXTS) == []
