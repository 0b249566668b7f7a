"""A key or a sign means the same on the stage and in the details, and labels use standard terms."""

import re

import pytest
from playwright.sync_api import Page, expect

from paxos.events import CATALOGUE
from tests.support.web.page import Visit, awaited, settled

_SIGNS = """async () => {
    const { KEY_MOMENT_SIGNS, pathOf } = await import("./spacetime/points.js");
    return Object.values(KEY_MOMENT_SIGNS).map(({ parts }) => parts.map(part => pathOf(part, 0, 0)).join());
}"""
_DRAWN = "all => all.map(sign => [...sign.querySelectorAll('path')].map(one => one.getAttribute('d')).join())"


def link_after(page: Page, key: str) -> str:
    """Press a key, and return the page's address, which names the current event."""
    page.keyboard.press(key)
    settled(page)
    return str(page.evaluate("location.hash"))


def test_keys_do_the_same_in_both_views(visit: Visit) -> None:
    links = []
    for details in (False, True):
        page = visit("#story=basic&at=n2/1/5", details=details, reduced_motion="reduce")
        links.append([link_after(page, key) for key in "..,"])
        page.keyboard.press("f")
        awaited(page, "document.fullscreenElement !== null")
        page.keyboard.press("0")
        expect(page.locator("#spacetime")).to_be_visible()
    assert links[0] == links[1]
    assert links[0][0] == links[0][2] != links[0][1]


def test_each_key_moment_has_its_own_sign_and_the_legend_shows_it(visit: Visit) -> None:
    page = visit("#story=crash-majority", reduced_motion="reduce")
    signs = page.evaluate(_SIGNS)
    assert len(set(signs)) == len(signs)
    for key in ("End", "?"):
        page.keyboard.press(key)
    legend = page.get_by_role("list", name=re.compile("Key moments")).locator("svg")
    expect(legend).to_have_count(len(signs))
    drawn = set(page.locator(".strip .sign").evaluate_all(_DRAWN))
    assert len(drawn) > 3
    assert drawn <= set(signs)


@pytest.mark.parametrize("story", ["partition", "tour"])
def test_the_acceptor_table_is_visible_without_scrolling(visit: Visit, story: str) -> None:
    page = visit(f"#story={story}", viewport={"width": 1360, "height": 900})
    page.keyboard.press("End")
    expect(page.locator(".acceptors tbody tr")).to_have_count(5)
    for part in (".acceptors tbody th >> nth=-1", ".sentence"):
        expect(page.locator(part)).to_be_in_viewport(ratio=1)


def test_labels_use_standard_terms(visit: Visit) -> None:
    page = visit("#story=partition")
    expect(page.get_by_role("button", name="Highlight causal history")).to_be_visible()
    for key in ("Shift+ArrowRight", "?"):
        page.keyboard.press(key)
    expect(page.locator("#sheet-title")).to_have_text("Shortcuts and legend")
    expect(page.locator("#now-title")).to_contain_text("Partitioned")
    for label in ("unjustified Accept", "wrong Promise"):
        assert f"'label': '{label}'" in str(CATALOGUE["key_moments"])
