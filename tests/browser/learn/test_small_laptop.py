"""The tour, the lessons and the algorithm panel in the browser window of a small laptop."""

import pytest
from playwright.sync_api import Page, expect

from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.lessons import OUT_OF_VIEW
from tests.support.web.page import Visit, awaited, settled
from tests.support.web.stage import CALM, ready

VISIT = {"viewport": {"width": 1366, "height": 650}, **CALM}
MAX_ANSWERS = 3

PLACES = """async () => (await import("./lessons/guides.js")).allPlaces().map(place => {
    const [guide] = place.key.split("/");
    const link = `${guide}=${guide === "exhibit" ? place.id : place.stepNumber}.${place.beatNumber}`;
    return [place.key, link, place.beat.question?.answers ?? 0];
})"""
"""Lists the key, the link and the number of answers of every step of every guide."""

NUMBERS_IN_RING = """() => {
    const ring = document.getElementById("ring").getBoundingClientRect();
    return [...document.querySelectorAll(".strip .number")]
        .filter(number => number.getBoundingClientRect().top < ring.bottom - 1).length;
}"""
"""Counts the evidence numbers of the strip that reach into the ring's area."""


def hidden_at(page: Page, key: str) -> list[str]:
    """Wait until the guide shows a step's scene, and list what is not in view."""
    awaited(page, f"""document.querySelector('.guide[data-arrived][data-place="{key}"]')""")
    settled(page)
    hidden: list[str] = page.evaluate(OUT_OF_VIEW)
    return hidden


@pytest.mark.parametrize("answer", range(MAX_ANSWERS if THOROUGH else 1))
def test_every_step_and_answer_is_in_view_with_the_current_rule(visit: Visit, answer: int) -> None:
    page = visit("#intro=1")
    ready(page)
    places = page.evaluate(PLACES)
    assert max(count for _, _, count in places) == MAX_ANSWERS
    hidden = []
    for key, link, answer_count in places:
        # The first case also covers the steps that have no question.
        if answer >= max(answer_count, 1):
            continue
        page.evaluate("link => { location.hash = link; }", link)
        hidden += hidden_at(page, key)
        if answer_count > 0:
            page.locator(".guess").nth(answer).click()
            awaited(page, "document.querySelector('.reveal strong')")
            hidden += hidden_at(page, key)
    assert not hidden, "\n".join(hidden)


def test_the_numbers_of_the_evidence_stay_below_the_ring(visit: Visit) -> None:
    page = visit("#exhibit=persistence.4")
    ready(page)
    expect(page.locator(".strip .number")).to_have_count(4)
    assert page.evaluate(NUMBERS_IN_RING) == 0


def test_the_current_rule_fits_without_scrolling(visit: Visit) -> None:
    page = visit("#story=basic")
    ready(page)
    page.keyboard.press("End")
    settled(page)
    expect(page.locator(".algorithm-rules li")).to_be_in_viewport(ratio=0.95)
    assert_accessible(page)


def test_the_page_of_a_variant_shows_the_clause_that_it_contradicts(visit: Visit) -> None:
    page = visit("#variant=ignore-accepted&cause")
    ready(page)
    page.keyboard.press("End")
    expect(page.locator(".algorithm-rules .active:not(.changed)")).to_have_count(1)
    expect(page.locator(".algorithm-rules .algorithm-clause")).to_be_in_viewport(ratio=0.95)
