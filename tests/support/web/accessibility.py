"""Accessibility checks with axe, in the light and dark themes."""

from typing import Any, Final

from axe_playwright_python.base import AXE_SCRIPT, AxeResults
from playwright.sync_api import Page

from tests.support import thorough
from tests.support.web.page import in_both_themes

_RULES: Final[dict[str, dict[str, Any]]] = {
    "light": {},
    # Nothing but colours differs, and all else takes axe as long again.
    "dark": {"runOnly": {"type": "rule", "values": ["color-contrast", "link-in-text-block"]}},
}

_RUN: Final = """([options, whole]) => {
    const told = /^(id|for|title|value|href|aria-label|aria-labelledby|aria-describedby|data-.*)$/;
    const outline = (one) => [
        one.tagName,
        one.textContent.trim() === "",
        ...[...one.attributes].map(({ name, value }) => (told.test(name) && value ? name : `${name}=${value}`)),
    ].join(" ");
    const seen = new Map();
    const again = [...document.querySelectorAll("li, tr")].filter((row) => {
        const rows = seen.get(row.parentNode) ?? new Set();
        seen.set(row.parentNode, rows);
        const look = [row, ...row.querySelectorAll("*")].map(outline).join();
        return rows.has(look) || !rows.add(look);
    });
    return axe.run(whole || again.length === 0 ? document : { exclude: again }, options);
}"""
"""Rows of one list that differ in their words alone are judged once: most of a page are such rows."""


def assert_accessible(page: Page) -> None:
    """Labels, roles, order, and the contrast of each theme."""
    for theme in in_both_themes(page):
        assert_clean(page, theme)


def assert_clean(page: Page, theme: str) -> None:
    """Assert that axe finds nothing. In the dark theme, check only the colours."""
    if page.evaluate("window.axe === undefined"):
        page.evaluate(AXE_SCRIPT)
    options = {"resultTypes": ["violations"], **_RULES[theme]}
    findings = AxeResults(page.evaluate(_RUN, [options, thorough.THOROUGH]))
    assert findings.violations_count == 0, f"in {theme}: {findings.generate_report()}"
