"""Changing the voters by click: in a story, in the sandbox, and on a live cluster."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from playwright.sync_api import Browser, Page, expect

from paxos.scenario import parse
from tests.support.terminal import terminal_in
from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.live_web import live_web
from tests.support.web.page import Visit, choose, settled, visiting
from tests.support.web.python_alone import hide_pyodide
from tests.support.web.sandbox import packed, played, recipe, started, unpacked
from tests.support.web.server import serving
from tests.support.web.stage import CALM, node

pytestmark = pytest.mark.timeout(600)

ADD, REMOVE = "Add to voters", "Remove from voters"


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The URL of a server that is the engine, which starts faster than Pyodide."""
    with pytest.MonkeyPatch.context() as patch, serving(tmp_path_factory.mktemp("logs")) as url:
        hide_pyodide(patch)
        yield url


def expect_spares(page: Page, *names: str) -> None:
    """Wait until the ring and the grid tag exactly these nodes."""
    expect(page.locator("#ring .node:has(.tag.spare) .name")).to_have_text(list(names))
    expect(page.locator(".slot-grid tr[data-spare]")).to_have_count(len(names))


def change(page: Page, name: str, command: str) -> None:
    """Give a command from a node's menu, which must not offer the opposite one."""
    node(page, name).click()
    offered = page.locator("#at").get_by_role("button", name=re.compile("voters$"))
    expect(offered).to_have_text([command])
    offered.click()
    settled(page)
    expect(page.locator(".busy-chip")).to_have_count(0)


def expect_disabled(page: Page, name: str, command: str) -> None:
    """Open a node's menu, in which this command must be disabled."""
    node(page, name).click()
    expect(page.locator("#at").get_by_role("button", name=command)).to_be_disabled()


def test_tag_follows_the_slot_and_stays_on_a_crashed_node(visit: Visit) -> None:
    page = visit("#story=multi-grow-and-shrink&slot=e3:1", **CALM)
    expect_spares(page, "n1", "n2")
    expect(node(page, "n1")).to_have_accessible_name(re.compile("spare, crashed"))
    expect(page.locator("[data-voters]")).to_have_attribute("data-voters", "n3 n4 n5")
    expect(page.locator("[data-voters]")).to_be_in_viewport(ratio=1)
    expect(page.locator("#ring .instance")).to_have_text("Epoch 3, slot 1")
    expect(page.locator("#ring")).to_have_accessible_name(re.compile("n3, n4, n5"))
    expect(page.locator("#story")).to_contain_text(page.locator("#say").inner_text())
    assert_accessible(page)
    # The grid keeps the moment, at which n1 and n2 have been removed.
    page.locator(".slot-grid thead button").first.click()
    expect_spares(page)


def test_edited_lists_opens_with_both_majorities(visit: Visit) -> None:
    page = visit("#story=broken-multi--edited-lists", **CALM)
    outlines = page.locator("#ring path.majority")
    expect(outlines.first).to_have_attribute("data-nodes", "n1 n2")
    expect(outlines.last).to_have_attribute("data-nodes", "n3 n4 n5")
    expect(page.locator("#ring .majority-label")).to_have_count(2)


def test_sandbox_changes_the_voters_and_keeps_them_in_its_link_and_export(visit: Visit) -> None:
    page = visit("#sandbox=multi", **CALM)
    expect(page.locator("#tool-put")).to_be_visible(timeout=120_000)
    change(page, "n3", REMOVE)
    change(page, "n2", REMOVE)
    expect_spares(page, "n2", "n3")
    expect(page.locator(".reply[data-outcome=ok]")).to_contain_text("remove n2")
    expect_disabled(page, "n1", REMOVE)
    expect(page.locator("[data-obstacle]").first).to_contain_text("last voter")
    page.keyboard.press("Escape")
    change(page, "n3", ADD)
    expect_spares(page, "n2")
    expect(page).to_have_url(re.compile("&slot=e3"))
    _, events = played(unpacked(page.url))
    starts = [
        event for event in events if event["event"] == "epoch_started" and event["node"] == "n1"
    ]
    assert [event["voters"] for event in starts] == [["n1", "n2"], ["n1"], ["n1", "n3"]]
    page.reload()
    expect_spares(page, "n2")
    choose(page, "Export")
    with page.expect_download() as download:
        page.locator("[aria-describedby=share-scenario]").click()
    exported = yaml.safe_load(download.value.path().read_text())
    assert parse("export", exported).protocol == "multi"
    verbs = [verb for step in exported["steps"] for verb in ("add", "remove") if verb in step]
    assert verbs == ["remove", "remove", "add"]


def test_second_change_waits_for_the_first_one(visit: Visit) -> None:
    page = visit("#sandbox=multi", details=False)
    expect(page.locator("#tool-put")).to_be_visible(timeout=120_000)
    change(page, "n3", REMOVE)
    expect(page.locator(".reply[data-outcome=pending]")).to_contain_text("remove n3")
    expect_disabled(page, "n2", REMOVE)


def test_change_without_a_majority_gets_no_tick(visit: Visit) -> None:
    made = recipe({"kill": ["n2", "n3"]}, protocol="multi", limits={"lines": 400})
    page = visit(f"#sandbox={packed(made)}", **CALM)
    expect(page.locator("#tool-put")).to_be_visible(timeout=120_000)
    change(page, "n3", REMOVE)
    page.keyboard.press("d")
    started(page, "remove n3")
    expect(page.locator(".reply:not([data-outcome=ok])")).to_contain_text("remove n3")


def test_live_cluster_shows_spares_from_its_disks_and_a_late_refusal(
    browser: Browser, tmp_path: Path
) -> None:
    up = "up --world local --nodes 3 --protocol multi"
    with terminal_in(tmp_path) as terminal:
        for command in (up, "remove n3", "down", up):
            terminal.done(command)
        with (
            live_web(tmp_path, world="local") as site,
            visiting(browser, site.url) as visit,
        ):
            page = visit(f"#live&token={site.token}", **CALM)
            expect_spares(page, "n3")
            site.command(partition=[["n1", "n3"], ["n2"]])
            expect(page.locator(".live-status")).to_have_attribute("data-majority", "false")
            expect_disabled(page, "n3", ADD)
            page.keyboard.press("Escape")
            site.command(heal="all")
            if THOROUGH:
                # Only an attempt shows that this fault leaves no majority.
                site.command(drop={"name": "all", "percent": 100})
                change(page, "n3", ADD)
                expect(page.locator("#page")).to_contain_text("The voters were not changed")
                expect(page.locator(".reply[data-outcome=failed]")).to_contain_text("add n3")
                site.command(heal="all")
            change(page, "n3", ADD)
            expect_spares(page)
            expect(page.locator(".reply[data-outcome=ok]")).to_contain_text("add n3")
        assert terminal.down()["verdict"] == "ok"
