"""What a beginner sees in the course: the order of terms, one rule, the focus and the caption."""

import re

import pytest
from playwright.sync_api import Page, expect

from tests.support.web.lessons import EXHIBITS, OUT_OF_VIEW
from tests.support.web.page import Visit, settled, text_from
from tests.support.web.stage import CALM, guided, ready

LAPTOP = {"viewport": {"width": 1366, "height": 650}, **CALM}
EVERYDAY_WORDS = {"node", "client", "crash", "link"}

VISIBLE_TEXT = """() => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    const texts = [];
    while (walker.nextNode()) {
        const { data, parentElement } = walker.currentNode;
        if (parentElement.checkVisibility({ visibilityProperty: true })) texts.push(data);
    }
    return texts.join(" ");
}"""


def uses(text: str, term: str) -> bool:
    """Return whether a text has a term. A message's name needs its capital."""
    stem = term.removesuffix("y")
    return bool(re.search(rf"\b[{stem[0]}{stem[0].upper()}]{stem[1:]}(?:s|y|ies)?\b", text))


def rules(page: Page) -> list[str]:
    """Return the names of the rules that are visible."""
    shown = page.locator(".algorithm-rules li:visible").all()
    return [str(rule.get_attribute("data-rule")) for rule in shown]


def test_no_glossary_term_is_visible_before_it_is_introduced(visit: Visit) -> None:
    """This reads the whole window, in the tour and then in each single-decree lesson."""
    page = visit("#intro=1", **LAPTOP)
    glossary = text_from(page, "learn/glossary_words.js", "glossary")
    multi_glossary = text_from(page, "learn/glossary_words.js", "multiGlossary")
    unknown = {entry["term"] for entry in glossary + multi_glossary} - EVERYDAY_WORDS | {"Release"}
    early, tour_rules = [], []
    for place in (place for _ in ("intro", *EXHIBITS) for place in guided(page)):
        ready(page)
        introduced = {term.lower() for term in page.locator(".guide dfn").all_inner_texts()}
        unknown = {term for term in unknown if term.lower() not in introduced}
        text = page.evaluate(VISIBLE_TEXT).replace("proposal number", "")
        early += [(place, term) for term in sorted(unknown) if uses(text, term)]
        if place.startswith("intro/"):
            tour_rules += [(place, rule) for rule in rules(page)]
        expect(page.get_by_role("button", name="All rules")).to_be_in_viewport()
    assert early == []
    assert tour_rules == [("intro/two-reports/1", "2a"), ("intro/break-a-rule/0", "2a")]


def test_the_screen_on_held_messages_labels_them_as_the_sandbox_does(visit: Visit) -> None:
    page = visit("#intro=10.5", **LAPTOP)
    expect(page.locator(".guide dfn")).to_have_text(["held", "Release"])
    expect(page.locator("#ring .message-label")).to_contain_text(["held"])


def test_a_lesson_shows_the_current_rule_unabridged_after_its_question(visit: Visit) -> None:
    page = visit("#exhibit=binding", **LAPTOP)
    ready(page)
    assert rules(page) == []
    page.keyboard.press("B")
    text = text_from(page, "algorithm/rule_words.js", "singleRules")["2a"]["text"]
    expect(page.locator(".algorithm-rules li")).to_contain_text([text])
    assert rules(page) == ["2a"]


@pytest.mark.parametrize("link", ["#intro=1", "#exhibit=binding", "#exhibit=persistence.3"])
def test_all_rules_are_one_click_away(visit: Visit, link: str) -> None:
    """The last of these has a disk in place of the algorithm panel."""
    page = visit(link, **LAPTOP)
    ready(page)
    page.get_by_role("button", name="All rules").click()
    expect(page.locator(".algorithm-list [data-rule]:visible")).to_have_count(6)


def test_a_challenge_shows_only_the_current_rule(visit: Visit) -> None:
    page = visit("#intro=11.2", **LAPTOP)
    page.locator("[data-learn=sandbox]").click()
    expect(page.locator(".challenge-card ~ .algorithm")).to_be_visible()
    expect(page.locator(".algorithm-rules li:not(.active)")).to_have_count(0)
    page.get_by_role("button", name="All rules").click()
    expect(page.locator(".algorithm-list [data-rule]:visible")).to_have_count(6)


def test_the_focus_follows_a_lesson_from_its_card_to_its_challenge(visit: Visit) -> None:
    page = visit("#lessons", **LAPTOP)
    page.locator('[data-lesson="binding"]').press("Enter")
    expect(page.locator("#guide-title")).to_be_focused()
    page.get_by_role("button", name="Show me the answer").press("Enter")
    for beat in range(4):
        expect(page.locator(f'[data-place="exhibit/binding/{beat}"] .next')).to_be_focused()
        page.keyboard.press("Enter")
    expect(page.locator(".question")).to_be_focused()
    page.keyboard.press("Tab")
    page.keyboard.press("Enter")
    expect(page.locator(".guide .next")).to_be_focused()
    page.keyboard.press("Enter")
    expect(page.locator("[data-learn=sandbox]")).to_be_focused()


def test_next_keeps_the_caption_in_view_at_double_zoom(visit: Visit) -> None:
    page = visit("#intro=5", viewport={"width": 683, "height": 325}, **CALM)
    for beat in (1, 2, 3):
        page.locator(".guide .next").click()
        expect(page.locator(f'[data-arrived][data-place="intro/phases/{beat}"]')).to_be_visible()
        settled(page)
        assert page.evaluate(OUT_OF_VIEW) == []
