"""A proposal from the web UI in the instance that the disks held before the run."""

from playwright.sync_api import expect

from tests.support.terminal import terminal_in
from tests.support.web.live_web import live_web
from tests.support.web.page import node, visiting
from tests.support.web.stage import CALM

UP = "up --world local --nodes 3"


def test_toolbar_proposes_in_the_earlier_instance_and_the_old_value_stays(browser, tmp_path):
    with terminal_in(tmp_path) as terminal:
        for command in (UP, "propose n1 apple", "learned", "down", UP, "restart n2"):
            terminal.done(command)
        with (
            live_web(tmp_path, world="local") as site,
            visiting(browser, site.url) as visit,
        ):
            page = visit(f"#live&token={site.token}", **CALM)
            page.click("#tool-propose")
            page.check("#tool-earlier")
            page.locator(".tool-nodes button", has_text="n3").click()
            expect(page.locator("#say")).to_contain_text("pear")
            assert terminal.answer("await pear")["value"] == "apple"
            for name in ("n2", "n3"):
                expect(node(page, name)).to_contain_text("learned apple")
        verdict = terminal.down()
    assert (verdict["verdict"], verdict["conformance"]["verdict"]) == ("ok", "ok")
    assert verdict["chosen"]["1"]["value"] == "apple"


def test_details_show_the_state_from_before_the_run(browser, tmp_path):
    with terminal_in(tmp_path) as terminal:
        for command in (UP, "propose n1 apple", "learned", "down", UP):
            terminal.done(command)
        with (
            live_web(tmp_path, world="local") as site,
            visiting(browser, site.url) as visit,
        ):
            page = visit(f"#live&token={site.token}", **CALM)
            expect(node(page, "n2")).to_contain_text("learned apple")
            page.keyboard.press("d")
            # Three nodes, each with a proposal in memory and on disk, and a learned value.
            values = page.locator(".acceptors tbody .value[title=apple]")
            expect(values).to_have_count(9)
            terminal.done("propose n3 pear --instance 1")
            expect(page.locator(".event-rows")).to_contain_text("pear")
            expect(values).to_have_count(9)
            expect(page.locator(".choice [data-began-earlier]")).to_be_visible()
            expect(page.locator(".choice .bad")).to_have_count(0)
        terminal.down()
