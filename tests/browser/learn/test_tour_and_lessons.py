"""The tour and the lessons in a browser: navigation, questions, links and accessibility."""

import re
from collections.abc import Callable, Iterator
from typing import Any, Literal

import pytest
from playwright.sync_api import Browser, Page, expect

from orchestrator.course.assets.core_archive import scenario_data
from paxos.sandbox import run
from paxos.variants import VARIANTS
from paxos.variants.multi import VARIANTS as MULTI_VARIANTS
from tests.support.multi.stories import MULTI_LESSONS
from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.lessons import (
    EXHIBITS,
    VISIT,
    at_event,
    expect_caption,
    expect_lesson,
    go,
    lesson_texts,
    places_of,
    stage,
    step_words,
    write_stories,
)
from tests.support.web.page import (
    VIEWPORT,
    awaited,
    settled,
    text_from,
    visiting,
)

__all__ = ["VISIT"]


@pytest.fixture(scope="module")
def room(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    """The texts of the tour and lessons, and the event at which each caption is shown."""
    return lesson_texts(write_stories(tmp_path_factory.mktemp("stories")))


PHONE = {"width": 390, "height": 844}


@pytest.fixture(scope="module")
def wide(browser: Browser, address: str) -> Iterator[Page]:
    """A shared page. It remembers answers, so only one test may answer each question."""
    with visiting(browser, address) as open_page:
        yield open_page("#intro=5", fresh=True, **VISIT)


@pytest.fixture(scope="module")
def phone(browser: Browser, address: str) -> Iterator[Page]:
    """A shared page of a phone's size. Tests must not answer its questions."""
    with visiting(browser, address) as open_page:
        yield open_page("#intro=5", details=False, **{**VISIT, "viewport": PHONE})


def at_step(page: Page, number: int) -> None:
    """Wait until a step of the tour is the current one."""
    expect(stage(page).locator(".guide-steps [aria-current=step]")).to_have_text(str(number))


def walk(page: Page, places: list[dict[str, Any]]) -> None:
    """Step through a guide by keyboard, answer correctly, and check each scene's event."""
    for number, place in enumerate(places):
        if number:
            page.keyboard.press("n")
        at_event(page, place["scene"]["at"])
        if place["question"] is not None:
            page.keyboard.press("n")  # not before one has predicted
            page.keyboard.press("ABCD"[place["question"]["right"]])
            expect(stage(page).locator(".reveal .good")).to_be_visible()
            at_event(page, place["then"]["at"])


def test_released_tour_links_open_the_matching_step(wide: Page) -> None:
    steps = {"1": "5", "2.4": "10", "3": "6.2", "4": "9", "5": "6", "6.2": "11", "99": "1"}
    for released, step in steps.items():
        page = go(wide, f"#tour={released}")
        expect(page).to_have_url(f"{page.url.partition('#')[0]}#intro={step}")


def test_the_tour_has_its_own_links_and_ends_at_the_sandbox(
    visit: Callable[..., Page], room: dict[str, Any]
) -> None:
    """The tour names none of the checker's rules. Its last step shows the harm on the ring."""
    page = visit("#intro=3")
    at_event(page, places_of(room, "intro/majority")[0]["scene"]["at"])
    expect(stage(page).locator(".broken")).to_have_count(0)
    expect(page.locator(".verdict-sign")).to_be_hidden()
    # Promises, timeouts and the messages that are not drawn have not been explained yet.
    expect(page.locator("#ring .promised")).to_have_count(5)
    unexplained = page.locator("#ring :is(.promised, .timer, .collapsed)")
    expect(unexplained.filter(visible=True)).to_have_count(0)
    stage(page).locator(".guide-steps button").first.press("Enter")
    walk(page, places_of(room, "intro"))
    expect(page).to_have_url(
        re.compile(rf"#intro={len(room['intro'])}\.{room['intro'][-1]['beats']}$")
    )
    expect(page.locator("#ring .result-broken")).to_be_visible()
    expect(stage(page).locator(".broken")).to_have_count(0)
    expect(stage(page).locator("[data-learn=sandbox]")).to_be_visible()


def test_a_lesson_lists_the_violated_rules(visit: Callable[..., Page]) -> None:
    page = visit("#exhibit=persistence.3", details=False, reduced_motion="reduce")
    expect(stage(page).locator(".broken")).to_contain_text("R6")


def test_the_tour_draws_the_accept_that_it_asks_about(visit: Callable[..., Page]) -> None:
    """The Accept was sent before n3 crashed, and arrives after the restart."""
    page = visit("#intro=4.2", details=False, reduced_motion="reduce")
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    expect(page.locator("#ring .message-label")).to_have_text(["Accept(1.n5, pear)"])
    expect(page.locator("#ring .flight")).to_have_count(1)


@pytest.mark.parametrize("exhibit", EXHIBITS if THOROUGH else EXHIBITS[::8])
def test_a_lesson_goes_from_question_to_challenge(
    wide: Page, room: dict[str, Any], exhibit: str
) -> None:
    page = go(wide, f"#exhibit={exhibit}")
    walk(page, places_of(room, f"exhibit/{exhibit}"))
    (words,) = [lesson for lesson in room["exhibits"] if lesson["id"] == exhibit]
    expect(stage(page)).to_contain_text(words.get("source") or words["section"])
    expect(stage(page).locator(".challenge")).to_contain_text(words["challenge"])
    expect(stage(page).locator("[data-learn=sandbox]")).to_be_visible()


def test_only_the_first_prediction_counts_and_every_answer_is_explained(
    wide: Page, room: dict[str, Any]
) -> None:
    page = go(wide, "#intro=6.2")
    place = places_of(room, "intro/late-proposer")[1]
    at_event(page, place["scene"]["at"])
    expect(stage(page).locator(".next")).to_have_count(0)
    expect(stage(page).locator(".reveal")).to_have_count(0)
    stage(page).locator(".guess").nth(0).click()
    expect(stage(page).locator(".reveal .bad")).to_be_visible()
    expect(stage(page).locator(".guess.right")).to_contain_text("apple")
    expect(stage(page).locator(".guess")).to_have_count(3)
    expect(stage(page).locator(".guess.wrong")).to_have_count(2)
    expect(stage(page).locator(".guess[aria-pressed=true]")).to_contain_text("pear")
    (words,) = [chapter for chapter in room["intro"] if chapter["id"] == "late-proposer"]
    expect(stage(page).locator(".reason").filter(visible=True)).to_have_text(words["asked"]["why"])
    at_event(page, place["then"]["at"])
    expect(page.locator(".sentence")).to_contain_text("must propose 'apple'")
    stage(page).locator(".guess.right").click(force=True)
    settled(page)
    expect(stage(page).locator(".reveal .bad")).to_be_visible()
    expect(stage(page).locator(".next")).to_be_visible()
    # What was predicted is kept when one comes back to it.
    page.keyboard.press("n")
    page.keyboard.press("b")
    expect(stage(page).locator(".guess[aria-pressed=true]")).to_be_visible()


def test_skipping_a_question_shows_the_answer_without_a_verdict(wide: Page) -> None:
    page = go(wide, "#intro=7.2")
    stage(page).get_by_role("button", name="Show me the answer").click()
    expect(stage(page).locator(".guess.right")).to_be_visible()
    expect(stage(page).locator(".reveal :is(.good, .bad)")).to_have_count(0)
    expect(stage(page).locator(".next")).to_contain_text(step_words(page, "disk")["title"])


ON_TOP = """answers => answers.map(answer => {
    const { left, top, width, height } = answer.getBoundingClientRect();
    const hit = document.elementFromPoint(left + width / 2, top + height - 4);
    return answer === hit || answer.contains(hit);
})"""


@pytest.mark.parametrize(
    "hash_",
    ["#intro=6.2", "#intro=7.2", *(f"#exhibit={e}" for e in EXHIBITS)][:: 1 if THOROUGH else 6],
)
def test_on_a_phone_nothing_covers_the_answers(phone: Page, hash_: str) -> None:
    page = go(phone, hash_)
    expect(page.locator("#ring .node").first).to_be_visible()
    expect(stage(page).locator(".guess")).to_have_count(3)
    answers = stage(page).locator(".guess")
    for height in (667, 844):
        page.set_viewport_size({"width": 390, "height": height})
        awaited(page, f"innerHeight === {height}")
        page.locator(".says").evaluate("text => text.scrollTo(0, 0)")
        settled(page)
        if height < 800:
            # The ring stays legible, so the text below it scrolls. The first answer shows that.
            assert answers.evaluate_all(ON_TOP)[0]
            answers.last.evaluate("answer => answer.scrollIntoView({ block: 'nearest' })")
        assert answers.evaluate_all(ON_TOP) == [True] * 3


UNCOVERED = """ring => {
    const edge = document.querySelector(".guide").getBoundingClientRect().top;
    const { top, bottom } = ring.getBoundingClientRect();
    return [top > -1, bottom < edge + 1];
}"""


@pytest.mark.parametrize("hash_", ["#intro=5", "#intro=9.2", "#exhibit=minority"])
def test_on_a_phone_the_caption_does_not_cover_the_ring(phone: Page, hash_: str) -> None:
    page = go(phone, hash_)
    expect(page.locator("#ring .node").first).to_be_visible()
    settled(page)
    assert page.locator("#ring").evaluate(UNCOVERED) == [True, True]


STICKY = """async guide => {
    const before = guide.getBoundingClientRect().top;
    scrollTo(0, 400);
    await new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)));
    const { top, bottom } = guide.getBoundingClientRect();
    return [scrollY > 300, before > 0, top >= 0 && top <= before, bottom <= innerHeight];
}"""


@pytest.mark.parametrize("hash_", ["#intro=10", "#intro=9.2", "#exhibit=persistence.3"])
def test_the_caption_stays_visible_during_scrolling(wide: Page, hash_: str) -> None:
    page = go(wide, hash_)
    expect(page.locator("#now-title")).to_be_visible()
    settled(page)
    assert stage(page).evaluate(STICKY) == [True] * 4
    expect(stage(page).get_by_role("button", name="Next")).to_be_in_viewport()


def test_the_quorum_meters_match_the_tours_captions(wide: Page, room: dict[str, Any]) -> None:
    page = go(wide, "#intro=5.4")
    at_event(page, places_of(room, "intro/phases")[3]["scene"]["at"])
    expect_caption(page, step_words(page, "phases")["beats"][3])
    meter = page.locator(".meters li").first
    expect(meter).to_contain_text("apple")
    # The value is chosen, but its proposer has received only one Accepted so far.
    expect(meter.locator(".dots.accepted .count")).to_have_text(["3", "1"])
    expect(meter.locator(".dots.accepted .count.full")).to_have_text("3")
    expect(page.locator(".meters h3")).to_contain_text("Quorum: 3 of 5")
    page.evaluate("location.hash = '#intro=6.3'")
    expect_caption(page, step_words(page, "late-proposer")["beats"][2])
    expect(meter.locator(".dots.accepted .count")).to_have_text(["3", "3"])


def test_an_accepted_that_is_not_on_disk_is_marked(wide: Page) -> None:
    page = go(wide, "#exhibit=persistence.3")
    row = page.locator(".acceptors tbody tr", has_text="n2")
    expect(row).to_contain_text("power lost")
    expect(row.locator(".ahead")).to_contain_text("apple")
    expect(page.locator(".acceptors .ahead")).to_have_count(1)
    expect(page.locator(".choice .by-word")).to_contain_text("replied Accepted before syncing")
    kept = stage(page).locator("table.durable tbody tr")
    rows = text_from(page, "learn/words.js", "words.table.rows")
    expect(kept).to_contain_text([row["where"] for row in rows])
    expect(kept.nth(1).locator("td")).to_have_text(["✓ kept", "✗ lost", "✗ not yet"])
    # Nothing is marked if every acceptor syncs before it replies.
    page.evaluate("location.hash = '#intro=5.4'")
    expect(page.locator(".choice li.chosen")).to_contain_text("apple")
    expect(page.locator(".by-word, .acceptors .ahead")).to_have_count(0)


def test_later_events_stay_hidden_in_the_tour(wide: Page, room: dict[str, Any]) -> None:
    ink = """() => {
        const canvas = document.getElementById("spacetime");
        const { width, height } = canvas;
        const copy = new OffscreenCanvas(width, height).getContext("2d", { willReadFrequently: true });
        copy.drawImage(canvas, 0, 0);
        const { data } = copy.getImageData(width * 0.6, height * 0.2, width * 0.38, height * 0.6);
        const seen = new Set();
        for (let at = 0; at < data.length; at += 4) seen.add(data.slice(at, at + 3).join());
        return seen.size;
    }"""
    page = go(wide, "#intro=5")
    at_event(page, places_of(room, "intro/phases")[0]["scene"]["at"])
    settled(page)
    hidden = page.evaluate(ink)
    # The event list and the "leads to" text hide later events too.
    for place in (".events li.future", ".reasons", ".so"):
        expect(page.locator(place).filter(visible=True)).to_have_count(0)
    page.keyboard.press("Escape")
    expect(stage(page)).to_have_count(0)
    expect(page.locator(".events li.future").first).to_be_visible()
    settled(page)
    assert page.evaluate(ink) > hidden + 20
    assert hidden < 5, "more than lanes and background"


def test_links_open_the_tour_a_lesson_and_the_variants(
    visit: Callable[..., Page], room: dict[str, Any]
) -> None:
    page = visit("#intro=5.2")
    at_event(page, places_of(room, "intro/phases")[1]["scene"]["at"])
    page.keyboard.press("n")
    expect(page).to_have_url(page.url.split("#")[0] + "#intro=5.3")
    page.reload()
    expect_caption(page, step_words(page, "phases")["beats"][2])
    at_event(page, places_of(room, "intro/phases")[2]["scene"]["at"])
    page.evaluate("location.hash = '#exhibit=numbers'")
    expect_lesson(page, "numbers")
    at_event(page, places_of(room, "exhibit/numbers")[0]["scene"]["at"])
    page.evaluate("location.hash = '#variants'")
    expect(stage(page)).to_contain_text(f"{len(VARIANTS) + len(MULTI_VARIANTS)} variants")
    page.evaluate("location.hash = '#intro=99'")
    at_step(page, 1)
    page.evaluate("location.hash = '#variant=no-such'")
    expect(stage(page)).to_contain_text("There is no variant named “no-such”")


RECORD = """() => {
    const places = window.places = [];
    const look = () => {
        if (window.places !== places) return;
        const now = document.querySelector(".scrubber").value;
        if (window.places.at(-1) !== now) window.places.push(now);
        requestAnimationFrame(look);
    };
    look();
}"""


@pytest.mark.parametrize(("motion", "jumps"), [("reduce", True), ("no-preference", False)])
def test_the_cursor_jumps_only_with_reduced_motion(
    wide: Page, room: dict[str, Any], motion: Literal["reduce", "no-preference"], jumps: bool
) -> None:
    first, second = places_of(room, "intro/phases")[:2]
    wide.emulate_media(reduced_motion=motion)
    page = go(wide, "#intro=5")
    at_event(page, first["scene"]["at"])
    page.evaluate(RECORD)
    page.keyboard.press("n")
    at_event(page, second["scene"]["at"])
    # The frame that keeps it may be the next one.
    awaited(page, "window.places.at(-1) === document.querySelector('.scrubber').value")
    seen = page.evaluate("window.places.length")
    page.evaluate("window.places = null")
    page.emulate_media(reduced_motion="reduce")
    # A jump shows two positions. An animation shows more, however few frames it gets.
    assert (seen == 2) == jumps, seen


def test_each_caption_is_announced(wide: Page) -> None:
    """A screen reader announces changes only in a live region that stays in the document."""
    page = go(wide, "#intro=5")
    first, second, *_ = step_words(page, "phases")["beats"]
    expect_caption(page, first)
    for part in ("#guide-title", ".caption"):
        expect(stage(page).locator(part)).to_have_attribute("aria-live", "polite")
    page.evaluate("window.kept = [...document.querySelectorAll('.guide [aria-live]')]")
    page.keyboard.press("n")
    expect_caption(page, second)
    assert page.evaluate("window.kept.map(one => one.isConnected)") == [True, True]


def test_a_missing_story_shows_an_error_and_is_not_requested_again(
    visit: Callable[..., Page], room: dict[str, Any]
) -> None:
    page = visit("#intro=5")
    at_event(page, places_of(room, "intro/phases")[0]["scene"]["at"])
    asked: list[str] = []

    def refuse(route: Any) -> None:
        asked.append(route.request.url)
        route.fulfill(status=200, body="{}")

    page.route("**/stories/bridge/**", refuse)
    page.evaluate("location.hash = '#exhibit=majorities'")
    expect(page.get_by_role("alert").or_(stage(page).locator(".warn")).first).to_be_visible()
    settled(page)
    count = len(asked)
    page.keyboard.press("Escape")
    expect(stage(page)).to_have_count(0)
    settled(page)
    assert len(asked) == count


def test_the_sandbox_opens_with_the_recipe_of_the_lesson(
    sandbox: Page, room: dict[str, Any]
) -> None:
    (recipe,) = [
        place["open"]["recipe"]
        for place in places_of(room, "exhibit/one-value")
        if place["open"] is not None
    ]
    page = go(sandbox, "#exhibit=one-value.4")
    expect(page.locator("main")).not_to_have_class(re.compile(r"\bmode-sandbox\b"))
    stage(page).locator("[data-learn=sandbox]").click()
    expect(stage(page)).to_have_count(0)
    expect(page.locator("main")).to_have_class(re.compile(r"\bmode-sandbox\b"), timeout=120_000)
    count = run(recipe, scenario_data())["line_count"]
    expect(page.locator("#now-title")).to_contain_text(f"of {count:,}", timeout=120_000)


# --- for everybody ---------------------------------------------------------------------------


STICKS_OUT = """stage => {
    const { right } = stage.getBoundingClientRect();
    if (stage.scrollWidth <= stage.clientWidth) return [];
    const wide = [...stage.querySelectorAll("*")].filter((one) => one.getBoundingClientRect().right > right);
    return [`${stage.scrollWidth} > ${stage.clientWidth}`, ...wide.map((one) => one.outerHTML.slice(0, 120))];
}"""


@pytest.mark.parametrize(
    ("hash_", "checked_width"),
    [
        ("#intro=6.2", 390),
        ("#intro=11.2", 1360),
        ("#exhibit=persistence", 390),
        ("#variants", 1360),
        ("#variant=number-reused", 390),
    ],
)
def test_views_are_accessible(wide: Page, hash_: str, checked_width: int) -> None:
    page = go(wide, hash_)
    expect(page.locator("#now-title, .variant-list").first).to_be_visible()
    if hash_ == "#intro=6.2":
        # Another answer may have been given before; only the first counts.
        stage(page).locator(".guess").first.click(force=True)
        expect(stage(page).locator(".reveal").first).to_be_visible()
    if hash_ == "#variant=number-reused":
        stage(page).get_by_role("button", name="Fix the bug").click()
        stage(page).get_by_role("button", name="Show the solution").click()
    for width, height in (VIEWPORT["width"], VIEWPORT["height"]), (390, 844):
        page.set_viewport_size({"width": width, "height": height})
        awaited(page, f"innerWidth === {width}")
        assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")
        assert stage(page).evaluate(STICKS_OUT) == []
        if THOROUGH or width == checked_width:
            assert_accessible(page)
    page.emulate_media(color_scheme="light")
    page.set_viewport_size({"width": 1360, "height": 900})


def test_the_tour_works_with_tab_and_enter(visit: Callable[..., Page]) -> None:
    page = visit("")
    page.keyboard.press("Tab")
    expect(page.get_by_role("navigation").get_by_role("button", name="Tour")).to_be_focused()
    page.keyboard.press("Enter")
    at_step(page, 1)
    button = stage(page).get_by_role("button", name="Next")
    for _ in range(40):
        if button.evaluate("button => button === document.activeElement"):
            break
        page.keyboard.press("Tab")
    expect(button).to_be_focused()
    page.keyboard.press("Enter")
    expect_caption(page, step_words(page, "problem")["beats"][1])
    # The focus stays where it is: Enter goes on.
    expect(stage(page).get_by_role("button", name="Next")).to_be_focused()
    page.keyboard.press("Enter")
    expect_caption(page, step_words(page, "one-acceptor")["beats"][0])


def test_the_learn_tab_lists_the_tour_lessons_and_variants(
    wide: Page, room: dict[str, Any]
) -> None:
    page = wide
    page.keyboard.press("Escape")
    expect(stage(page)).to_have_count(0)
    page.get_by_role("tab", name="Learn").click()
    contents = page.locator(".contents")
    expect(contents.get_by_role("list").nth(0).get_by_role("listitem")).to_have_count(
        len(room["intro"])
    )
    expect(contents.get_by_role("list").nth(1).get_by_role("listitem")).to_have_count(
        len(EXHIBITS) + len(MULTI_LESSONS)
    )
    contents.locator('[data-lesson="schemes"]').click()
    expect_lesson(page, "schemes")
    page.keyboard.press("Escape")
    contents.get_by_role("button", name="See the broken variants").click()
    expect(stage(page)).to_contain_text(f"{len(VARIANTS) + len(MULTI_VARIANTS)} variants")


def test_the_algorithm_is_hidden_while_it_would_give_the_answer_away(
    visit: Callable[..., Page],
) -> None:
    """Rule 2a is the answer to the question about two reports."""
    page = visit("#intro=7.2", details=False, **VISIT)
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    expect(page.locator(".algorithm")).to_have_count(0)
    page.keyboard.press("B")
    expect(page.locator(".algorithm")).to_contain_text("highest ballot")


def test_the_ring_draws_only_the_messages_that_a_step_names(visit: Callable[..., Page]) -> None:
    """Both proposers have sent Accepts to all nodes, but the caption is about one of them."""
    page = visit("#intro=2", details=False, **VISIT)
    expect(page.locator("#ring")).to_contain_text("Accept(1.n1, apple)")
    expect(page.locator("#ring")).not_to_contain_text("Accept(1.n5, pear)")
