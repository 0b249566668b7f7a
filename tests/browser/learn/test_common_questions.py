"""The web UI links to the common questions, and their links and commands lead to runs."""

import re

import pytest
from playwright.sync_api import expect

from orchestrator.scenarios.catalog import scenario_names
from tests.support.paths import ROOT
from tests.support.thorough import if_thorough
from tests.support.web.accessibility import assert_accessible
from tests.support.web.stage import CALM, SIZES

DOCUMENT = (ROOT / "docs/explanation/questions.md").read_text("utf-8")


def open_questions(visit, **options):
    page = visit("#lessons", **CALM, **options)
    page.locator("a[href='questions.html']:visible").click()
    expect(page.locator("h2")).to_have_text(re.findall(r"^## (.+)", DOCUMENT, re.MULTILINE))
    return page


@pytest.mark.parametrize("theme", ["dark", *if_thorough("light")])
def test_page_is_readable_on_a_phone(visit, theme):
    page = open_questions(visit, viewport=SIZES["phone"], color_scheme=theme)
    expect(page.locator("html")).to_have_attribute("data-theme", theme)
    assert page.evaluate("document.documentElement.scrollWidth") == SIZES["phone"]["width"]
    assert_accessible(page)


def test_every_link_opens_its_run(visit):
    page = open_questions(visit)
    address, links = page.url, re.findall(r"\]\(http://[^#]+(#[^)]+)\)", DOCUMENT)
    expect(page.locator("main a")).to_have_count(len(links))
    assert links
    for link in links:
        page.locator(f"a[href='./{link}']").click()
        expect(page.locator("#ring .node").first).to_be_visible()
        assert page.evaluate("location.hash").startswith(link)
        expect(page.get_by_role("alert")).to_have_count(0)
        page.goto(address)


def test_every_command_names_a_scenario():
    assert set() < set(re.findall(r"make scenario-(\S+)", DOCUMENT)) <= set(scenario_names())
