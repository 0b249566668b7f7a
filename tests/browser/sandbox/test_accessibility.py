"""Accessibility of the sandbox in both themes, on wide and narrow screens."""

import re

from playwright.sync_api import Page, expect

from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.sandbox import branches, do, open_recipe, propose, recipe, still


class TestAccess:
    def test_views_are_accessible(self, sandbox: Page) -> None:
        with still(sandbox):
            page = open_recipe(sandbox, recipe(seed=82, nodes=5, commands=[propose("apple")]))
            page.keyboard.press("Home")
            page.keyboard.press("Shift+ArrowRight")
            page.keyboard.press("2")
            page.keyboard.press("k")
            expect(branches(page)).to_have_count(2)
            page.locator(".event-rows .what", has_text=re.compile("^n1 .*Prepare")).first.click()
            page.keyboard.press("m")
            do(page, "Messages…")
            try:
                for width in (1360, 390):
                    page.set_viewport_size({"width": width, "height": 900})
                    if THOROUGH or width == 390:
                        assert_accessible(page)
                    assert page.evaluate("document.documentElement.scrollWidth") <= width
            finally:
                page.emulate_media(color_scheme="light")
                page.set_viewport_size({"width": 1360, "height": 1000})
