"""An open web UI finds a live run that was started from the command line."""

from playwright.sync_api import expect

from tests.support.terminal import UP, terminal
from tests.support.web.page import action, visiting
from tests.support.web.server import lab_web

__all__ = ["terminal"]


def test_open_page_finds_the_run(terminal, browser):
    with lab_web(terminal.home) as (site, _), visiting(browser, site.url) as visit:
        page = visit(f"#live&token={site.token}")
        expect(action(page, "begin-run")).to_be_visible()
        terminal.done(UP)
        expect(page.locator(".run-bar .now")).to_be_visible()
        terminal.done("down")
        expect(page.locator(".card.ended")).to_be_visible()
