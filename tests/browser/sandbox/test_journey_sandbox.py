"""A newcomer opens the sandbox, partitions the cluster, proposes on both sides, and reloads."""

import pytest
from playwright.sync_api import expect

from tests.support.web.page import action, expect_verdict, settled, visiting
from tests.support.web.sandbox import played, unpacked
from tests.support.web.stage import control, node

pytestmark = pytest.mark.cold


def click(page, *names):
    """Click controls below the ring, and wait until the sandbox has computed the result."""
    for name in names:
        control(page, name).click()
        settled(page)
    expect(page.locator(".busy-chip")).to_have_count(0)


def test_only_the_majority_chooses_and_a_reload_keeps_the_run(browser, sandbox_address):
    with visiting(browser, sandbox_address) as visit:
        page = visit(details=False)
        action(page, "sandbox").click()
        expect(page.locator("#ring .node.up")).to_have_count(5)
        click(page, "#tool-partition", "n4", "n5", "Apply")
        expect(page.locator("#ring .wall")).to_have_count(1)
        click(page, "#tool-propose", "n1")
        expect(page.locator("#ring .flight.prepare").first).to_be_visible()
        expect(node(page, "n3")).to_contain_text("apple")
        expect(node(page, "n4")).not_to_contain_text("apple")

        click(page, "#tool-heal")
        click(page, "#tool-propose", "n5")
        page.keyboard.press("End")
        expect(page.locator("#ring .wall")).to_have_count(0)
        expect(node(page, "n5")).to_contain_text("apple")
        page.wait_for_url(lambda url: len(unpacked(url)["commands"]) == 4)
        page.reload()
        expect(node(page, "n5")).to_contain_text("apple")
        expect_verdict(page, "so-far")
        _, events = played(unpacked(page.url))
    assert {event["value"] for event in events if event["event"] == "value_learned"} == {"apple"}
