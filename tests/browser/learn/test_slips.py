"""A double click gives no answer away, and a question can be seen whole and asked again."""

from playwright.sync_api import expect

from tests.support.web.lessons import OUT_OF_VIEW
from tests.support.web.page import action, settled
from tests.support.web.stage import CALM

LAPTOP = {"viewport": {"width": 1366, "height": 650}, "details": False, **CALM}
PHONE = {**LAPTOP, "viewport": {"width": 390, "height": 664}}
FORWARD = ".guide > .guide-ways > button:nth-child(2)"
OPEN_ANSWERS = '.guide[data-arrived] .guess[aria-disabled="false"]'


def double_click(page, button):
    """Click twice on one spot, and let the page draw the effect of the first click in between."""
    button.hover()
    for count in (1, 2):
        page.mouse.down(click_count=count)
        page.mouse.up(click_count=count)
        settled(page)


def test_a_double_click_presses_one_button(visit):
    page = visit("#intro=5.1", **LAPTOP)
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    double_click(page, page.locator(FORWARD))
    expect(page.locator(".guide")).to_have_attribute("data-place", "intro/phases/1")

    page.evaluate("location.hash = '#intro=6.1'")
    expect(page.locator('[data-arrived][data-place="intro/late-proposer/0"]')).to_be_visible()
    double_click(page, page.locator(FORWARD))
    expect(page.locator(OPEN_ANSWERS)).to_have_count(3)
    double_click(page, page.locator(FORWARD))
    expect(page.locator(".guess.right")).to_be_visible()

    page.evaluate("location.hash = '#write=1'")
    double_click(page, page.get_by_role("button", name="Hint"))
    expect(page.locator("[data-help]")).to_have_attribute("data-help", "hint")


def test_a_double_tap_presses_one_button_although_the_browser_does_not_count_taps(visit):
    page = visit("#intro=6.1", **LAPTOP)
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    tap = """(button, atMs) => {
        button.dispatchEvent(new PointerEvent("pointerdown", { pointerType: "touch" }));
        const click = new MouseEvent("click", { detail: 1, bubbles: true });
        button.dispatchEvent(Object.defineProperty(click, "timeStamp", { value: atMs }));
    }"""
    for at_ms, open_count in ((0, 3), (200, 3), (1200, 0)):
        page.locator(FORWARD).evaluate(tap, at_ms)
        settled(page)
        expect(page.locator(OPEN_ANSWERS)).to_have_count(open_count)


def test_a_question_that_is_asked_again_stays_open_after_a_reload(visit):
    page = visit("#exhibit=binding", **LAPTOP)
    answers = page.locator(OPEN_ANSWERS)
    expect(answers).to_have_count(3)
    ring = page.locator("#ring .node").all_text_contents()
    action(page, "skip-question").click()
    action(page, "ask-again").click()
    expect(page.locator(".question")).to_be_focused()
    expect(page.locator("#ring .node")).to_have_text(ring)
    page.reload()
    answers.nth(1).click()
    expect(page.locator(".reveal .good")).to_be_visible()


def test_on_a_phone_the_answers_come_into_view_before_the_right_one_is_offered(visit):
    page = visit("#exhibit=reads.5", **PHONE)
    expect(page.locator(OPEN_ANSWERS)).to_have_count(3)
    settled(page)
    show = page.get_by_role("button", name="Show me the answer")
    expect(show).to_have_count(0)
    page.locator(FORWARD).click()
    expect(show).to_be_visible()
    expect(page.locator(OPEN_ANSWERS)).to_have_count(3)
    assert not [part for part in page.evaluate(OUT_OF_VIEW) if "\n" in part or "Predict" in part]
    show.click()
    expect(page.locator(".guess.right")).to_have_count(1)
