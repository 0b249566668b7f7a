"""The live view follows a long run into its next part."""

from playwright.sync_api import expect

from tests.support.web.live_web import live_web
from tests.support.web.page import action, expect_verdict, visiting
from tests.support.web.server import live_run


def test_live_view_follows_into_the_next_part_and_says_so(browser, tmp_path, monkeypatch):
    """A node that is down in the new part must not make the live verdict unknown."""
    monkeypatch.setenv("PAXOS_LAB_PART_EVENTS", "400")
    with (
        live_web(tmp_path, world="local", nodes=3) as site,
        live_run(site) as first,
        visiting(browser, site.url) as visit,
    ):
        page = visit(f"#live&token={site.token}")
        expect(page.locator(".run-bar .now")).to_be_visible()
        site.command(kill="n3")
        while site.live()["run"] == first:
            site.post("terminal/order", {"propose": {"at": "n1", "value": "v", "instance": "new"}})
        expect(page.locator(".card.part")).to_have_attribute("data-part", "2")
        expect(page.locator(".card.part")).to_contain_text(first)
        expect(page.locator(".run-bar .now")).to_be_visible()
        site.command(propose={"at": "n2", "value": "quince", "instance": "new"})
        expect(page.locator("main")).to_contain_text("quince")
        expect_verdict(page, "so-far", timeout=120_000)
        action(page, "end-run").click()
        expect(page.locator(".ended")).to_contain_text(f"{first}-part-", timeout=120_000)
