"""The header: the navigation, the title of the current run, its tools, and the latest run."""

import re
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.support.web.page import (
    MARKUP,
    Visit,
    choose,
    text_from,
    visiting,
)
from tests.support.web.server import recorded, serving, write_run
from tests.support.web.stage import CALM, SIZES, sizes

SECTIONS = ["Tour", "Lessons", "Write Paxos", "Sandbox", "Live cluster", "Runs", "Broken variants"]


@pytest.fixture(scope="module")
def address(three_runs: str) -> str:
    return three_runs


def current(page: Page) -> Locator:
    """Return the marked entry of the navigation."""
    return page.locator(".line nav [aria-current=page]")


@pytest.mark.parametrize("size", sizes("small", "phone"))
def test_sections_and_title_are_visible_without_a_click(visit: Visit, size: str) -> None:
    page = visit("#story=basic", viewport=SIZES[size], **CALM)
    buttons = page.locator(".line nav button")
    expect(buttons).to_have_text(SECTIONS)
    for button in buttons.all():
        expect(button).to_be_in_viewport(ratio=1)
    assert page.locator(".run-title").evaluate("title => title.offsetWidth") > 180
    assert page.locator(".line").evaluate("header => header.offsetHeight") < 80
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")


def test_each_section_opens_with_one_click_and_is_marked(visit: Visit) -> None:
    page = visit(**CALM)
    expect(page.locator(".welcome")).to_be_visible()
    expect(current(page)).to_have_count(0)
    shown = {
        "Tour": ".guide",
        "Live cluster": "main.mode-live",
        "Runs": ".chooser",
        "Broken variants": ".variant-list",
        "Lessons": ".contents-list, .lesson-list",
        "Write Paxos": ".write",
        "Sandbox": "main.mode-sandbox",
    }
    for name, selector in shown.items():
        choose(page, name)
        expect(page.locator(selector).first).to_be_visible()
        expect(current(page)).to_have_text(name)
        expect(page.locator(".chooser")).to_have_count(int(name == "Runs"))


def test_a_link_marks_its_section(visit: Visit) -> None:
    page = visit("#story=basic", **CALM)
    for link, name in {
        "#exhibit=binding": "Lessons",
        "#variant=number-reused": "Broken variants",
        "#story=partition": "Runs",
    }.items():
        page.evaluate("link => { location.hash = link; }", link)
        expect(current(page)).to_have_text(name)


@pytest.mark.parametrize(
    ("link", "key"),
    [("#exhibit=degradation", "lessons.degradation.title"), ("#intro=1", "tourTitle")],
)
def test_a_guide_hides_the_title_of_its_run(visit: Visit, link: str, key: str) -> None:
    """The title states the outcome, which the guide asks the reader to predict."""
    page = visit(link, **CALM)
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    title = page.locator(".title")
    own = re.escape(text_from(page, "learn/words.js", f"words.{key}"))
    name = re.compile(rf"^(\w+: )?{own}$")
    expect(title).to_have_text(name)
    expect(title).to_have_attribute("title", name)
    expect(title).to_have_attribute("data-run", re.compile(".+"))
    page.keyboard.press("Escape")
    expect(title).not_to_have_text(name)


def test_the_live_cluster_has_its_full_name_before_it_has_a_run(visit: Visit) -> None:
    page = visit(**CALM)
    choose(page, "Live cluster")
    expect(page.locator(".run-title")).to_have_text("Live cluster")


@pytest.mark.parametrize("size", ["small", "phone"])
def test_tools_are_in_the_header_or_in_its_menu(visit: Visit, size: str) -> None:
    page = visit("#story=basic", viewport=SIZES[size], **CALM)
    expect(page.get_by_role("button", name="More")).to_have_count(int(size == "phone"))
    for name, sheet in {"Export": "share", "Compare": "compare", "Shortcuts": "help"}.items():
        choose(page, name)
        expect(page.locator(f".sheet-{sheet}")).to_be_visible()
    choose(page, "Dark theme")
    expect(page.locator("html")).to_have_attribute("data-theme", "dark")


def test_the_latest_run_is_one_click_away(visit: Visit, address: str) -> None:
    page = visit(**CALM)
    latest = page.request.get(f"{address}runs.json").json()["runs"][0]
    offer = page.locator(".latest-run")
    expect(offer.get_by_role("button").last).to_contain_text("3")
    offer.get_by_role("button", name=latest["title"]).click()
    expect(page.locator(".title")).to_have_attribute("data-run", latest["run"])
    expect(offer).to_have_count(0)
    choose(page, "Tour")
    expect(page).to_have_url(re.compile("#intro="))
    choose(page, "Latest run")
    expect(page).to_have_url(re.compile(f"#run={latest['run']}"))
    expect(current(page)).to_have_text("Runs")


def test_the_latest_run_is_offered_only_if_there_is_one(browser: Browser, tmp_path: Path) -> None:
    with serving(tmp_path) as address, visiting(browser, address) as visit:
        page = visit(**CALM)
        choose(page, "Runs")
        expect(page.locator(".chooser")).to_contain_text("make demo")
        expect(page.get_by_role("button", name="Latest run")).to_have_count(0)
        write_run(tmp_path, "mine", recorded("local-crash-after-promise"), title=MARKUP)
        page.goto(address)
        expect(page.locator(".latest-run button")).to_have_text(MARKUP)


def test_no_control_of_the_header_has_the_name_of_a_sandbox_tool(visit):
    page = visit("#story=basic", **CALM)
    header = text_from(page, "words.js", "words.header")
    tools = text_from(page, "command/words.js", "command.tools")
    assert [name for name in header.values() if name in tools.values()] == []
