"""The course keeps a student's code and predictions, and does not count a shown solution."""

import pytest
from playwright.sync_api import expect

from paxos.grading.exercises.texts import EXERCISES
from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.lessons import go, replace_code
from tests.support.web.page import settled
from tests.support.web.sandbox import with_fake_engine
from tests.support.web.stage import CALM

VISIT = {"viewport": {"width": 1366, "height": 650}, **CALM}
FIX = "#variant=promise-omits-accepted"
PASSING_ENGINE = with_fake_engine("""
    async variants() { return []; },
    async repair() { return { repaired: true }; },
    async exercise(name, source) { return { passed: true, source }; },
""")


def press(page, name):
    page.get_by_role("button", name=name, exact=True).click()


def open_editor(page, link):
    """Follow a link to an exercise or a variant, and return its editor."""
    go(page, link)
    if link == FIX:
        page.locator("#repair-start").click()
    return page.locator(".cm-content")


def reopen_editor(page, link):
    """Leave for the list of lessons, reload, and open an editor."""
    go(page, "#lessons").reload()
    expect(page.locator("#continue")).to_be_visible()
    return open_editor(page, link)


def run(page):
    press(page, "Run")
    expect(page.locator(".answer-card.ok, [data-verdict=passed]")).to_be_visible()


@pytest.mark.parametrize(
    ("link", "button"), [("#write=3", "Reset"), (FIX, "Reset"), (FIX, "Show the solution")]
)
def test_replaced_drafts_can_be_restored_after_a_reload(visit, link, button):
    page = visit("#story=basic", script=PASSING_ENGINE)
    editor = open_editor(page, link)
    for draft in ("# first <b>", "# second"):
        replace_code(page, draft)
        # The second click replaces code that the page gave, which is not worth keeping.
        for _ in range(2):
            press(page, button)
        expect(editor).not_to_contain_text(draft)

    reopen_editor(page, link)
    replace_code(page, "# third")
    drafts = page.locator(".earlier-code pre")
    page.locator(".earlier-code summary").click()
    expect(drafts).to_have_text(["# second", "# first <b>"])
    if THOROUGH or button == "Reset":
        assert_accessible(page)
    page.locator("[data-action=restore-code]").last.click()
    expect(editor).to_have_text("# first <b>")
    expect(editor).to_be_focused()
    expect(drafts).to_have_text(["# third", "# second"])

    expect(reopen_editor(page, "#write=1")).to_be_visible()
    expect(drafts).to_have_count(0)


def test_file_that_is_dropped_on_the_editor_is_added_to_the_draft(visit):
    page = visit("#write=3", script=PASSING_ENGINE)
    editor = page.locator(".cm-content")
    replace_code(page, "# mine")
    editor.press("ControlOrMeta+a")
    files = page.evaluate_handle("""() => {
        const transfer = new DataTransfer();
        transfer.items.add(new File(["# dropped"], "other.py"));
        return transfer;
    }""")
    editor.dispatch_event("drop", {"dataTransfer": files})
    expect(editor).to_contain_text("# dropped")
    expect(editor).to_contain_text("# mine")


def test_shown_fix_is_not_solved_after_a_reload_but_an_own_fix_is(visit):
    page = visit("#story=basic", script=PASSING_ENGINE)
    mark = page.locator(".variant [data-result]")
    open_editor(page, FIX)
    press(page, "Show the solution")
    reopen_editor(page, FIX).press("ControlOrMeta+End")
    page.keyboard.type("\n# a comment changes nothing")
    run(page)
    go(page, "#variants")
    expect(mark).to_have_attribute("data-result", "shown")

    reopen_editor(page, FIX)
    replace_code(page, "mine = True")
    run(page)
    go(page, "#variants")
    expect(mark).to_have_attribute("data-result", "solved")


def test_exercises_are_not_solved_while_an_answer_is_the_shown_solution(visit):
    page = visit("#write=1", script=PASSING_ENGINE)
    mark = page.locator("[data-learn=write] [data-result]")
    press(page, "Hint")
    press(page, "Show the solution")
    reopen_editor(page, "#write=1")
    # The other answers equal their solutions too, but those were not shown.
    for exercise in EXERCISES:
        expect(page.locator(".write")).to_have_attribute("data-exercise", exercise.name)
        replace_code(page, exercise.solution)
        run(page)
        page.locator("[data-verdict=passed] .next").click()
    expect(page.locator("[data-copied]")).to_have_attribute("data-copied", "1")
    go(page, "#lessons")
    expect(mark).to_have_attribute("data-result", "shown")

    go(page, "#write=1")
    replace_code(page, "mine = True")
    run(page)
    go(page, "#lessons")
    expect(mark).to_have_attribute("data-result", "solved")


@pytest.mark.parametrize("link", ["#intro=6.2", "#exhibit=binding"])
def test_prediction_survives_a_reload_but_not_a_reset_of_the_progress(visit, link):
    page = visit(link)
    guesses = page.locator(".guess")
    guesses.last.click()
    expect(page.locator(".reason").first).to_be_visible()
    page.reload()
    expect(guesses.last).to_have_attribute("aria-pressed", "true")

    go(page, "#lessons")
    page.locator(".course-progress summary").click()
    page.locator("[data-action=reset-progress]").click()
    go(page, link).reload()
    expect(guesses.last).to_have_attribute("aria-disabled", "false")


TOUR_QUESTIONS = """async () => (await import("./lessons/guides.js")).placesOf("tour", "intro")
    .filter(place => place.beat.question)
    .map(place => `#intro=${place.stepNumber}.${place.beatNumber}`)"""


@pytest.mark.parametrize("motion", ["reduce", "no-preference"])
def test_on_a_phone_a_prediction_shows_its_caption_and_verdict(visit, motion):
    page = visit("#lessons", viewport={"width": 390, "height": 664}, reduced_motion=motion)
    links = page.evaluate(TOUR_QUESTIONS)
    assert links
    for link in links:
        go(page, link)
        expect(page.locator(".guide[data-arrived]")).to_be_visible()
        page.locator(".guess").last.click()
        expect(page.locator(".guide[data-arrived] .reveal strong")).to_be_visible()
        settled(page)
        for part in ("#guide-title", ".guide .caption:visible", ".reveal strong"):
            for element in page.locator(part).all():
                expect(element, f"{link} {part}").to_be_in_viewport(ratio=0.95)
