"""An open web UI finds a live run that was started from the command line."""

import pytest
from playwright.sync_api import expect

from tests.support.terminal import UP, terminal, terminal_in
from tests.support.thorough import THOROUGH
from tests.support.web.live_web import live_web
from tests.support.web.page import action, visiting
from tests.support.web.stage import CALM

__all__ = ["terminal"]


def test_open_page_finds_the_run(terminal, browser):
    with live_web(terminal.home) as site, visiting(browser, site.url) as visit:
        page = visit(f"#live&token={site.token}")
        expect(action(page, "begin-run")).to_be_visible()
        terminal.done(UP)
        expect(page.locator(".run-bar .now")).to_be_visible()
        terminal.done("down")
        expect(page.locator(".ended")).to_be_visible()


def test_open_page_switches_to_the_cluster_that_was_started_last(terminal, browser):
    terminal.done(UP)
    with (
        terminal_in(terminal.home) as on_other_ports,
        live_web(terminal.home) as site,
        visiting(browser, site.url) as visit,
    ):
        nodes = visit(f"#live&token={site.token}", **CALM).locator("#ring .node")
        expect(nodes).to_have_count(3)
        on_other_ports.done("up --world local --nodes 5")
        expect(nodes).to_have_count(5)
        terminal.done(UP)
        expect(nodes).to_have_count(3)


@pytest.mark.parametrize(
    ("option", "tool"),
    [("--protocol multi", "put"), *([("", "propose")] if THOROUGH else [])],
)
def test_manual_run_has_delivery_buttons_and_a_status_line(terminal, browser, option, tool):
    terminal.done(f"{UP} --manual {option}")
    with live_web(terminal.home) as site, visiting(browser, site.url) as visit:
        page = visit(f"#live&token={site.token}", **CALM)
        status, held = page.locator(".live-status"), page.locator(".stage-controls .held")
        expect(status).to_have_attribute("data-majority", "true")
        page.locator(f"#tool-{tool}").click()
        page.locator(".tool-nodes").get_by_role("button", name="n1").click()
        held.locator(".prepare", has_text="n1 → n2").get_by_role("button").click()
        expect(held.locator(".promise")).to_contain_text("n2 → n1")
        expect(status).to_contain_text("manual delivery")
        timer = "n1's timer 'resend'" if option else "n1's timer 'phase timeout'"
        held.locator(".held-timer", has_text=timer).get_by_role("button").click()
        # A leader resends its Prepare, and a proposer backs off.
        expect(held).to_contain_text("Prepare n1 → n2" if option else "timer 'retry'")
        terminal.done("kill n2 n3")
        expect(status).to_have_attribute("data-majority", "false")
        # The request waits until the route is removed.
        page.route("**/live/commands", lambda _route: None)
        page.locator("#tool-start").click()
        page.locator(".tool-nodes").get_by_role("button", name="n2").click()
        expect(status.locator("progress")).to_be_visible()
        page.unroute("**/live/commands")
        expect(status).to_have_attribute("data-majority", "true", timeout=60_000)
        action(page, "end-run").click()
        # Beside the ring, where it covers no node.
        expect(page.locator(".says .ended")).to_be_visible(timeout=120_000)
