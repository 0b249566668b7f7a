"""The list of lessons, and the picture in the lesson on majorities."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.multi.stories import MULTI_LESSONS
from tests.support.web.accessibility import assert_accessible
from tests.support.web.lessons import (
    EXHIBITS,
    VISIT,
    lesson_words,
    stage,
)
from tests.support.web.page import Visit


def test_list_opens_a_lesson_and_marks_it_once_answered(visit: Visit) -> None:
    page = visit("#lessons", details=False, **VISIT)
    cards = stage(page).locator("[data-lesson]")
    answered = stage(page).locator(".lesson:has([data-result=answered])")
    expect(cards).to_have_count(len(EXHIBITS) + len(MULTI_LESSONS))
    expect(answered).to_have_count(0)
    title = lesson_words(page, "majorities")["title"]
    cards.filter(has_text=title).click()
    expect(page).to_have_url(re.compile("#exhibit=majorities$"))
    stage(page).locator(".guess").first.click()
    expect(stage(page).locator(".reason").first).to_be_visible()
    page.go_back()
    expect(answered.locator("strong")).to_have_text([title])


@pytest.mark.parametrize("get_item", ["() => '{damaged'", "() => { throw new Error('blocked'); }"])
def test_course_starts_with_the_tour_if_storage_is_unusable(visit, get_item):
    script = f"Storage.prototype.getItem = {get_item};"
    page = visit("#lessons", details=False, script=script)
    expect(page.locator("[data-step=live] a")).to_be_visible()
    expect(page.locator("[data-result]")).to_have_count(0)
    page.locator("#continue").click()
    expect(page).to_have_url(re.compile("#intro=1$"))


@pytest.mark.parametrize("link", ["#lessons", "#variants"])
def test_list_is_accessible_and_fits_a_phone(visit: Visit, link: str) -> None:
    page = visit(link, details=False, viewport={"width": 360, "height": 740})
    expect(stage(page).locator("li").first).to_be_visible()
    assert page.evaluate("document.documentElement.scrollWidth") <= 360
    assert_accessible(page)


def test_lesson_on_majorities_draws_both_and_their_shared_acceptor(visit: Visit) -> None:
    """The cut links alone do not show that the two majorities overlap."""
    ring = visit("#exhibit=majorities", details=False, **VISIT).locator("#ring")
    for label in ("majority n1, n2, n3", "majority n3, n4, n5", "in both"):
        expect(ring).to_contain_text(label)


@pytest.mark.parametrize(
    ("place", "hint"),
    [
        ("binding", ".algorithm"),
        ("one-value", "#ring .message-label.late"),
        ("log.4", ".strip :text('phase 1')"),
    ],
)
def test_open_question_hides_what_would_give_its_answer_away(
    visit: Visit, place: str, hint: str
) -> None:
    page = visit(f"#exhibit={place}", details=False, **VISIT)
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    expect(page.locator("#ring .node").first).to_be_visible()
    expect(page.locator(hint)).to_have_count(0)
    stage(page).locator(".guide-close").click()
    if place == "one-value":
        page.locator("#ring .collapsed").click()
    expect(page.locator(hint).first).to_be_visible()
