"""A new user's first screen: few controls, and a next step that works."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.web.page import action, choose, settled, visiting
from tests.support.web.sample_logs.multi_runs import steady
from tests.support.web.server import serving, write_run
from tests.support.web.stage import CALM, SIZES

CONTRAST = """() => {
    const node = document.querySelector("#ring .node.dimmed");
    const channels = colour => colour.match(/[\\d.]+/g).slice(0, 3).map(Number);
    const page = channels(getComputedStyle(document.querySelector("#ring .backing")).fill);
    const alpha = Number(getComputedStyle(node).opacity);
    const light = colour => colour
        .map(one => ((one / 255 + 0.055) / 1.055) ** 2.4)
        .reduce((sum, one, at) => sum + one * [0.2126, 0.7152, 0.0722][at], 0.05);
    return Math.min(...[...node.querySelectorAll(":scope > text")].map(text => {
        const ink = channels(getComputedStyle(text).fill);
        return light(page) / light(ink.map((one, at) => one * alpha + page[at] * (1 - alpha)));
    }));
}"""
"""The least contrast of a dimmed node's texts with a light page."""


def test_first_screen_leads_to_multi_paxos_and_has_no_export(visit):
    page = visit(viewport=SIZES["laptop"], **CALM)
    export = page.locator(".line").get_by_role("button", name="Export")
    expect(page.locator(".welcome")).to_be_visible()
    expect(export).to_have_count(0)
    action(page, "multi-paxos").click()
    expect(page).to_have_url(re.compile("#exhibit=log$"))
    expect(export).to_have_count(0)
    page.keyboard.press("d")
    expect(export).to_be_visible()
    choose(page, "Lessons")
    expect(page.locator('.lesson[data-lesson="lock"]')).to_be_in_viewport(ratio=1)


def test_sandbox_opens_on_a_cluster_whose_toolbar_has_kill_and_start(visit):
    page = visit("#story=basic", **CALM)
    choose(page, "Sandbox")
    expect(page.locator("#tool-kill")).to_have_text("Kill", timeout=180_000)
    expect(page.locator("#tool-start")).to_have_text("Start")
    expect(page.locator(".new-run")).to_have_count(0)


def test_link_opens_a_run_that_was_recorded_after_the_page_loaded(browser, tmp_path):
    write_run(tmp_path, "early", steady(["plum"]).events)
    with serving(tmp_path) as url, visiting(browser, url) as visit:
        page = visit("#run=early", **CALM)
        expect(page.locator(".slot-grid")).to_be_visible()
        write_run(tmp_path, "late", steady(["apple", "pear"]).events)
        page.evaluate("location.hash = '#run=late&slot=2'")
        expect(page.locator("#say")).to_contain_text("fruit=pear")


def test_only_the_slot_of_an_election_shows_its_prepare(visit):
    page = visit("#story=multi-log&slot=1", **CALM)
    strip = page.locator(".strip")
    expect(strip).to_contain_text("Prepare 1.n1")
    page.get_by_role("button", name="Next slot").click()
    expect(strip).to_contain_text("phase 1 done earlier")
    expect(strip).not_to_contain_text("Prepare")


def test_tour_shows_a_single_decider_among_readable_dimmed_nodes(visit):
    page = visit("#intro=2.2", **CALM)
    expect(page.locator("#ring .result-empty")).to_have_text("n3 decides alone")
    settled(page)
    page.evaluate("Promise.all(document.getAnimations().map(one => one.finished))")
    assert page.evaluate(CONTRAST) >= 4.5
    page.evaluate("location.hash = '#intro=6.3'")
    expect(page.locator("#ring .collapsed")).to_contain_text(re.compile(r"\d+ messages"))


@pytest.mark.parametrize("step", ["gaps.4", "log.4"])
def test_phone_shows_the_grid_and_the_buttons_of_a_lesson(visit, step):
    page = visit(f"#exhibit={step}", viewport=SIZES["phone"], **CALM)
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    expect(page.locator(".slot-grid table")).to_be_in_viewport(ratio=1)
    expect(page.locator(".guide > .guide-ways button").last).to_be_in_viewport(ratio=1)
    page.evaluate("location.hash = '#exhibit=reads.4'")
    expect(page.locator(".bars")).to_be_visible()
    expect(page.locator(".guide > .guide-ways button").last).to_be_in_viewport(ratio=1)
