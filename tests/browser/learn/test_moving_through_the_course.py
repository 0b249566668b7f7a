"""Going forwards and back in the course: the buttons, the picture, the history and the titles."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.thorough import if_thorough
from tests.support.web.lessons import expect_lesson
from tests.support.web.page import choose

SCREENS = {"projector": (1920, 1080), "laptop": (1366, 650), "phone": (390, 664)}
FORWARD = ".guide > .guide-ways > button:nth-child(2)"
NODE_TEXT_PX = """() => Math.min(...[...document.querySelectorAll("#ring .node text")].map(
    text => parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a))"""
IS_RING_SEEN = """() => [...document.querySelectorAll("#ring .node")].every(node => {
    const { left, top, width, height } = node.getBoundingClientRect();
    return document.elementFromPoint(left + width / 2, top + height / 2)?.closest("#ring, .term-tip");
})"""


def open_at(visit, link, screen="laptop", **settings):
    width, height = SCREENS[screen]
    viewport = {"width": width, "height": height}
    return visit(link, details=False, viewport=viewport, reduced_motion="reduce", **settings)


def screens_of(page):
    """Yield once on each screen of the open guide, also after each answer. The caller goes on."""
    guide = page.locator(".guide[data-arrived]")
    name = re.match(r"exhibit/[\w-]+/|\w+/", guide.get_attribute("data-place"))[0]
    while guide.get_attribute("data-place").startswith(name):
        text = guide.inner_text()
        yield
        expect(guide).not_to_have_text(text, use_inner_text=True)


@pytest.mark.parametrize(
    ("link", "screen"),
    [
        ("#intro=1", "phone"),
        ("#intro=1", "laptop"),
        ("#exhibit=gaps", "phone"),
        ("#exhibit=gaps", "projector"),
        *if_thorough(("#intro=1", "projector"), ("#exhibit=gaps", "laptop")),
    ],
)
def test_whole_guide_can_be_clicked_through_without_moving_the_pointer(visit, link, screen):
    page, boxes = open_at(visit, link, screen), []
    for _ in screens_of(page):
        boxes.append(box := page.locator(FORWARD).bounding_box())
        assert box == pytest.approx(boxes[0], abs=1), page.url
        if screen == "phone":
            assert page.evaluate(IS_RING_SEEN), page.url
            assert page.evaluate(NODE_TEXT_PX) >= 8, page.url
            if page.locator(f"{FORWARD}[data-learn=sandbox]").count():
                break
        page.mouse.click(box["x"] + box["width"] - 5, box["y"] + box["height"] / 2)
    assert len(boxes) > 4


@pytest.mark.parametrize("lesson", ["binding", "gaps"])
def test_pinned_button_on_a_phone_starts_the_challenge(visit, lesson):
    page = open_at(visit, f"#exhibit={lesson}.99", "phone")
    expect(page.locator("[data-learn=sandbox]")).to_be_in_viewport(ratio=1)
    page.locator(FORWARD).click()
    expect(page).to_have_url(re.compile(f"&challenge={lesson}$"))
    page.go_back()
    page.locator(".guide .next").click()
    expect(page).to_have_url(re.compile(f"#exhibit=(?!{lesson})"))


def test_tour_continues_where_it_was_left(visit):
    page = open_at(visit, "#intro=3")
    place = page.locator(".guide[data-arrived]").get_attribute("data-place")
    page.evaluate("location.hash = '#exhibit=binding'")
    expect_lesson(page, "binding")
    page.reload()
    choose(page, "Tour")
    expect(page.locator(".guide")).to_have_attribute("data-place", place)


def test_text_waits_for_its_picture(visit):
    page, held = open_at(visit, "#intro=1"), []
    guide, story = page.locator(".guide"), page.locator(".title")
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    first_place, first_story = guide.get_attribute("data-place"), story.get_attribute("data-run")
    page.route("**/events.jsonl", lambda route: held.append(route))  # noqa: PLW0108
    with page.expect_request("**/events.jsonl"):
        page.locator(".guide-steps button").last.click()
    expect(page.locator(".busy")).to_be_visible()
    assert guide.get_attribute("data-place") == first_place
    page.evaluate("""() => {
        window.seen = new Set();
        const read = (selector, name) => document.querySelector(selector).getAttribute(name);
        const note = () => seen.add(`${read(".guide", "data-place")} ${read(".title", "data-run")}`);
        new MutationObserver(note).observe(document.body, { subtree: true, attributes: true });
    }""")
    held[0].continue_()
    expect(guide).not_to_have_attribute("data-place", first_place)
    now = f"{guide.get_attribute('data-place')} {story.get_attribute('data-run')}"
    assert story.get_attribute("data-run") != first_story
    assert set(page.evaluate("[...seen]")) - {f"{first_place} {first_story}"} == {now}


def test_guide_that_is_opened_from_another_run_does_not_show_that_run(visit):
    page = open_at(visit, "#story=basic")
    expect(page.locator("#ring .node").first).to_be_visible()
    page.route("**/events.jsonl", lambda _route: None)
    choose(page, "Tour")
    expect(page.locator(".waits .guide")).to_be_visible()
    expect(page.locator("#ring")).to_have_count(0)


def test_back_returns_to_each_screen_and_each_has_its_own_title(visit):
    page, screens = open_at(visit, "#story=basic"), []

    def expect_new_screen(link):
        expect(page).to_have_url(re.compile(link))
        screens.append((page.url, page.title()))

    expect(page.locator("#say")).to_be_visible()
    expect_new_screen("#story=basic")
    choose(page, "Runs")
    expect_new_screen("#runs$")
    page.locator(".chooser .story", has_text="crash-minority").first.click()
    expect_new_screen("#story=crash-minority")
    choose(page, "Write")
    expect_new_screen("#write=1$")
    page.locator(".write-steps button").nth(1).click()
    expect_new_screen("#write=2$")
    page.evaluate("location.hash = '#exhibit=two-phases.99'")
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    expect_new_screen(r"#exhibit=two-phases\.\d$")
    page.locator(FORWARD).click()
    expect_new_screen("#exhibit=one-value$")
    assert len({title for _, title in screens}) == len(screens)
    for url, title in reversed(screens[:-1]):
        page.go_back()
        expect(page).to_have_title(title)
        expect(page).to_have_url(url)


def test_back_from_the_list_of_runs_does_not_compute_the_sandbox_again(visit):
    page, requests = open_at(visit, "#sandbox", fresh=True), []
    expect(page).to_have_url(re.compile("#sandbox=."))
    choose(page, "Runs")
    expect(page).to_have_url(re.compile("#runs$"))
    page.on("request", lambda request: requests.append(request.url))
    page.go_back()
    expect(page.locator(".sheet")).to_have_count(0)
    expect(page.locator("#ring .node").first).to_be_visible()
    assert [url for url in requests if url.endswith("compute")] == []


def test_back_returns_to_the_tour_while_the_sandbox_is_loading(visit):
    page = open_at(visit, "#intro=1")
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    page.route("**/sandbox/compute", lambda _route: None)
    choose(page, "Sandbox")
    expect(page).to_have_url(re.compile("#sandbox$"))
    page.go_back()
    expect(page.locator(".guide[data-arrived]")).to_be_visible()


def test_story_that_arrives_after_the_tour_was_closed_is_not_shown(visit):
    page, held = open_at(visit, "#intro=1"), []
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    story = page.locator(".title").get_attribute("data-run")
    page.route("**/events.jsonl", lambda route: held.append(route))  # noqa: PLW0108
    with page.expect_request("**/events.jsonl"):
        page.locator(".guide-steps button").last.click()
    page.locator(".guide-close").click()
    expect(page.locator(".guide")).to_have_count(0)
    held[0].continue_()
    expect(page.locator(".busy")).to_have_count(0)
    assert page.locator(".title").get_attribute("data-run") == story
