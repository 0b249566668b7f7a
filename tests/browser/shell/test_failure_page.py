"""The page that a failure of `try --kv` saves."""

import pytest
from playwright.sync_api import expect

from tests.support.trial.scripted_store import MARKUP, lost_write
from tests.support.web.accessibility import assert_clean


@pytest.mark.parametrize(("width", "theme"), [(1366, "light"), (390, "dark")])
def test_page_opens_at_the_acknowledgement_and_shows_output_as_text(
    browser, tmp_path, width, theme
):
    script = lost_write([{"type": MARKUP, "data": "x" * 5000}])
    address = script.save(tmp_path / "part", MARKUP.encode()).page.as_uri()
    with browser.new_context(viewport={"width": width, "height": 650}, color_scheme=theme) as tabs:
        page, errors, requests = tabs.new_page(), [], set()
        page.on("pageerror", lambda error: errors.append(error))  # noqa: PLW0108
        page.on("request", lambda request: requests.add(request.url))
        page.goto(address)
        if width < 900:
            page.locator("#start").click()
        expect(page.locator(":target .type")).to_have_text("write_ok")
        expect(page.locator(":target")).to_be_in_viewport()
        expect(page.locator("[data-kind=request]").first).to_contain_text("c1→n0")
        late = page.locator(".related[data-kind=delivered]")
        expect(page.locator("svg .wait")).to_have_count(1)
        late.locator("summary").click()
        expect(late.locator("pre")).to_be_visible()
        expect(late.locator("pre")).to_contain_text('"slot":3')
        page.locator("#account a").last.click()
        expect(page.locator(":target[data-step='3']")).to_be_in_viewport()
        page.locator("[data-stderr=n1] summary").click()
        expect(page.locator("[data-stderr=n1] pre")).to_have_text(MARKUP)
        assert page.evaluate("document.documentElement.scrollWidth") <= width
        assert (errors, requests) == ([], {address})
        assert_clean(page, theme)
