"""The live view follows a long run into its next part."""

from playwright.sync_api import expect

from tests.support.web.page import visiting
from tests.support.web.server import lab_web, live_run


def test_live_view_follows_into_the_next_part_and_says_so(browser, tmp_path, monkeypatch):
    """A node that is down in the new part does not make its live verdict unknown."""
    monkeypatch.setenv("PAXOS_LAB_PART_EVENTS", "400")
    with (
        lab_web(tmp_path, "--world", "local", "--nodes", "3") as (site, _),
        live_run(site) as first,
        visiting(browser, site.url) as visit,
    ):
        page = visit(f"#live&token={site.token}")
        expect(page.locator(".run-bar .now")).to_be_visible()
        site.command(kill="n3")
        while site.live()["run"] == first:
            site.post("terminal/order", {"propose": {"at": "n1", "value": "v", "instance": "new"}})
        expect(page.locator(".card.part")).to_contain_text("This is part 2 of a long run")
        expect(page.locator(".card.part")).to_contain_text(first)
        expect(page.locator(".run-bar .now")).to_be_visible()
        site.command(propose={"at": "n2", "value": "quince", "instance": "new"})
        expect(page.locator("main")).to_contain_text("quince")
        expect(page.get_by_role("button", name="Safe so far")).to_be_visible(timeout=120_000)
        page.get_by_role("button", name="End the run").click()
        expect(page.locator(".card.ended")).to_contain_text(f"{first}-part-", timeout=120_000)
