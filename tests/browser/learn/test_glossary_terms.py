"""Glossary terms in captions are explained on hover, on keyboard focus and on tap."""

import pytest
from playwright.sync_api import Page, expect

from tests.support.web.accessibility import assert_accessible
from tests.support.web.page import Visit, text_from
from tests.support.web.stage import CALM, SIZES


@pytest.fixture(scope="module")
def address(three_runs: str) -> str:
    return three_runs


def glossary_entry(page: Page, term: str) -> dict[str, str]:
    """Return the glossary's entry for a term."""
    entries = text_from(page, "learn/glossary_words.js", "glossary")
    return next(entry for entry in entries if entry["term"] == term)


def test_hover_explains_a_term_until_the_mouse_leaves(visit: Visit) -> None:
    page = visit("#intro=4", **CALM)
    expect(page.locator(".guide dfn")).to_have_text("ballot")
    page.locator(".guide dfn .term").hover()
    tooltip = page.get_by_role("tooltip")
    expect(tooltip).to_contain_text(glossary_entry(page, "ballot")["paper"])
    tooltip.hover()
    expect(tooltip).to_be_visible()
    page.mouse.move(0, 0)
    expect(tooltip).to_have_count(0)


def test_focus_explains_a_term_and_escape_closes_only_the_tooltip(visit: Visit) -> None:
    page = visit("#intro=2", **CALM)
    terms, tooltip = page.locator(".caption .term"), page.get_by_role("tooltip")
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    texts = terms.all_inner_texts()
    terms.nth(texts.index("acceptor") - 1).focus()
    page.keyboard.press("Tab")
    expect(tooltip).to_contain_text(glossary_entry(page, "acceptor")["meaning"])
    assert_accessible(page)
    page.keyboard.press("Escape")
    expect(tooltip).to_have_count(0)
    expect(page.locator(".guide")).to_be_visible()
    terms.first.focus()
    expect(tooltip).to_be_visible()
    page.keyboard.press("n")
    expect(tooltip).to_have_count(0)


def test_a_tap_explains_a_term_inside_a_phones_screen(visit: Visit) -> None:
    page = visit("#intro=2", viewport=SIZES["phone"], has_touch=True, **CALM)
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    page.locator(".caption .term", has_text="acceptor").tap()
    expect(page.get_by_role("tooltip")).to_contain_text(glossary_entry(page, "acceptor")["meaning"])
    expect(page.get_by_role("tooltip")).to_be_in_viewport(ratio=1)
    page.locator(".run-title").tap()
    expect(page.get_by_role("tooltip")).to_have_count(0)


def test_the_stages_caption_explains_its_terms(visit: Visit) -> None:
    page = visit(**CALM)
    page.locator("#say .term", has_text="chosen").hover()
    expect(page.get_by_role("tooltip")).to_contain_text(glossary_entry(page, "chosen")["meaning"])
