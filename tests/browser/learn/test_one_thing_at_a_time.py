"""A beginner's view of the course: the order of terms, one rule, the focus and the caption."""

import re
from collections.abc import Iterator

import pytest
from playwright.sync_api import Page, expect

from tests.support.multi.stories import MULTI_LESSONS
from tests.support.thorough import if_thorough
from tests.support.web.lessons import EXHIBITS, OUT_OF_VIEW
from tests.support.web.page import Visit, recorded_texts, recording, settled, text_from
from tests.support.web.stage import CALM, guided, ready

LAPTOP = {"viewport": {"width": 1366, "height": 650}, **CALM}
EVERYDAY_WORDS = {"node", "client", "crash", "link"}
NOT_TERMS = re.compile(
    r"proposal number|\block=|Lesson: (A lock is not enough|Changing the voters)"
)
"""The paper's name for a ballot, a key, and the links to the screens that introduce two terms."""

VISIBLE_TEXT = """() => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    const texts = [];
    while (walker.nextNode()) {
        const { data, parentElement } = walker.currentNode;
        // Only screen readers get this text, and it lags behind the screen.
        if (parentElement.id === "live") continue;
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


def challenge_screens(page: Page) -> Iterator[str]:
    """Open the guide's challenge and then its hint, yield a name for each, and go back."""
    page.locator("[data-learn=sandbox]").click()
    card = page.locator(".challenge-card")
    expect(card.locator("[data-action=hint]")).to_be_visible()
    expect(page.locator(".staged > .opening, .busy-chip")).to_have_count(0, timeout=180_000)
    name = f"challenge/{card.get_attribute('data-challenge')}"
    yield name
    card.locator("[data-action=hint]").click()
    expect(card.locator("[data-advice=start]")).to_be_visible()
    yield f"{name}/hint"
    card.locator("[data-action=back]").click()
    expect(page.locator(".guide[data-arrived]")).to_be_visible()


def course(page: Page) -> Iterator[str]:
    """Stop at each screen of the tour, the lessons and their challenges, and yield its name."""
    for _ in ("intro", *EXHIBITS, *MULTI_LESSONS):
        for place in guided(page):
            yield place
            if page.locator("[data-learn=sandbox]").is_visible():
                yield from challenge_screens(page)
        if page.locator(".write").count():
            page.get_by_role("button", name="Your file").click()
            page.get_by_role("button", name="Lesson:").click()


def test_no_glossary_term_is_visible_before_it_is_introduced(visit: Visit) -> None:
    """This reads the whole window at each screen of the course."""
    page = visit("#intro=1", **LAPTOP)
    glossary = text_from(page, "learn/glossary_words.js", "glossary")
    multi_glossary = text_from(page, "learn/glossary_words.js", "multiGlossary")
    unknown = {entry["term"] for entry in glossary + multi_glossary} - EVERYDAY_WORDS | {"Release"}
    early, tour_rules, hints = [], [], []
    for place in course(page):
        ready(page)
        introduced = {term.lower() for term in page.locator(".guide dfn").all_inner_texts()}
        introduced |= {plural.removesuffix("s") for plural in introduced}
        unknown = {term for term in unknown if term.lower() not in introduced}
        text = NOT_TERMS.sub("", page.evaluate(VISIBLE_TEXT))
        early += [(place, term) for term in sorted(unknown) if uses(text, term)]
        if place.endswith("/hint"):
            hints.append(place.split("/")[1])
        if place.startswith("intro/"):
            tour_rules += [(place, rule) for rule in rules(page)]
        if not place.startswith("challenge/"):
            expect(page.get_by_role("button", name="All rules")).to_be_in_viewport()
    assert hints == ["intro", *EXHIBITS, *MULTI_LESSONS]
    assert early == []
    assert tour_rules == [("intro/two-reports/1", "2a"), ("intro/break-a-rule/0", "2a")]


def test_screen_readers_do_not_announce_the_title_of_a_lessons_story(visit: Visit) -> None:
    """This story's title answers the lesson's question about the gap."""
    page = visit("#exhibit=gaps", prepare=lambda page: recording(page, "#live"), **LAPTOP)
    expect(page.locator(".guide[data-arrived] .caption[aria-live]")).to_be_visible()
    assert recorded_texts(page) == [""]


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


@pytest.mark.parametrize(
    "link", ["#intro=1", *if_thorough("#exhibit=binding"), "#exhibit=persistence.3"]
)
def test_all_rules_are_one_click_away(visit: Visit, link: str) -> None:
    """The last of these has a disk in place of the algorithm panel."""
    page = visit(link, **LAPTOP)
    ready(page)
    page.get_by_role("button", name="All rules").click()
    expect(page.locator(".algorithm-list [data-rule]:visible")).to_have_count(6)


def test_a_challenge_shows_only_the_current_rule(visit: Visit) -> None:
    page = visit("#intro=11.2", **LAPTOP)
    ready(page)
    expect(page.locator("#ring .result-broken")).to_be_visible()
    expect(page.locator(".verdict-sign:visible, #ring .pin")).to_have_count(0)
    page.locator("[data-learn=sandbox]").click()
    expect(page.locator(".challenge-card ~ .algorithm")).to_be_visible()
    assert rules(page) == []
    page.locator("#tool-propose").click()
    page.locator(".tool-nodes").get_by_role("button", name="n5").click()
    expect(page.locator(".algorithm-rules li.active")).to_have_count(1)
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
