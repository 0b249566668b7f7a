"""The details stay readable, and controls stay in place during stepping."""

import re
from typing import Any, Final

import pytest
from playwright.sync_api import Locator, Page, ViewportSize, expect

from tests.support.thorough import THOROUGH
from tests.support.web.lessons import expect_lesson
from tests.support.web.page import settled
from tests.support.web.replay import reopened, shared

__all__ = ["shared"]

DESK: Final[ViewportSize] = {"width": 1360, "height": 900}
PHONE: Final[ViewportSize] = {"width": 390, "height": 844}
APART: Final = 1 if THOROUGH else 4
"""The distance between the events that are checked."""


def opened(page: Page, hash_: str, size: ViewportSize) -> Page:
    page.set_viewport_size(size)
    return reopened(page, hash_)


def found_at(page: Page, at: int, look: str) -> Any:
    """Move the scrubber to an event, and return the result of a JavaScript function there."""
    return page.evaluate(
        f"""async at => {{
            const scrubber = document.querySelector(".scrubber");
            scrubber.value = at;
            scrubber.dispatchEvent(new Event("input", {{ bubbles: true }}));
            for (let frame = 0; frame < 2; frame += 1) await new Promise(requestAnimationFrame);
            return ({look})();
        }}""",
        at,
    )


def box(place: Locator) -> tuple[float, float, float]:
    """Return an element's left, top and width."""
    bounds = place.bounding_box()
    assert bounds is not None
    return bounds["x"], bounds["y"], bounds["width"]


@pytest.mark.parametrize("hash_", ["", "#story=basic"])
def test_memory_changes_are_visible_on_a_desktop(shared: Page, hash_: str) -> None:
    page = opened(shared, hash_, DESK)
    seen = 0
    for position in range(10, 110, APART):
        overflow = found_at(
            page,
            position,
            """() => {
                const [changes, detail] = [".changes", ".detail"].map(one => document.querySelector(one));
                return changes && changes.getBoundingClientRect().bottom - detail.getBoundingClientRect().bottom;
            }""",
        )
        seen += overflow is not None
        assert overflow is None or overflow <= 1, position
    assert seen > 20 / APART


def test_the_play_button_does_not_move_on_a_phone(shared: Page) -> None:
    page = opened(shared, "#story=partition", PHONE)
    heights, places = set(), set()
    for position in range(15, 160, 3 * APART):
        height, *tops = found_at(
            page,
            position,
            """() => [
                document.querySelector(".say span").getBoundingClientRect().height,
                ...[".go .primary", ".controls .primary"].map(
                    one => document.querySelector(one).getBoundingClientRect().top + scrollY,
                ),
            ]""",
        )
        heights.add(height)
        places.add(tuple(tops))
    assert len(heights) > 1
    assert len(places) == 1
    for play in (".go .primary", ".controls .primary"):
        expect(page.locator(play)).to_have_text(re.compile("Play"))


def test_the_ring_does_not_move_when_the_welcome_card_closes(shared: Page) -> None:
    page = opened(shared, "", PHONE)
    expect(page.locator(".welcome")).to_be_visible()
    ring, sentence = page.locator("#ring"), page.locator("#say")
    before = box(ring)
    assert before[1] < box(sentence)[1]
    page.locator(".welcome .close").click()
    expect(page.locator(".welcome")).to_have_count(0)
    settled(page)
    assert box(ring) == before
    expect(ring).to_be_in_viewport()


def test_a_multi_paxos_slot_fits_a_small_laptop_and_names_its_commits(shared: Page) -> None:
    page = opened(shared, "#story=multi-grow-and-shrink&slot=3", {"width": 1280, "height": 800})
    table = page.locator(".scroll-x:has(.acceptors)")
    page.locator(".scrubber").fill(page.locator(".scrubber").get_attribute("max") or "")
    expect(table.locator("td:last-child .value")).to_have_count(5)
    assert table.evaluate("box => box.scrollWidth - box.clientWidth") == 0
    page.locator("h1").click()
    page.keyboard.press("?")
    expect(page.locator(".legend").first).to_contain_text("Commit")
    expect(page.locator(".legend", has_text=re.compile(r"Learn\b"))).to_have_count(0)
    page.keyboard.press("Escape")


@pytest.mark.parametrize("size", [{"width": 1366, "height": 650}, PHONE])
@pytest.mark.parametrize("hash_", ["#story=basic&at=n9/1/1", "#nonsense=1"])
def test_a_notice_or_an_error_is_above_the_ring(visit, hash_: str, size: ViewportSize) -> None:
    page = visit(hash_, details=False, viewport=size)
    ring = page.locator("#ring")
    expect(ring).to_be_in_viewport(ratio=1)
    card = page.locator(".card.notice, .card.trouble").bounding_box()
    assert card["y"] + card["height"] <= box(ring)[1]
    if size != PHONE:
        expect(page.locator(".stage-foot")).to_be_in_viewport(ratio=1)


def test_a_wide_table_has_a_shadow_until_it_is_scrolled_to_its_end(visit) -> None:
    page = visit("#story=partition&at=n1/1/42", viewport=PHONE, fresh=True)
    settled(page)
    table = page.locator(".scroll-x")
    assert (
        page.evaluate(
            "(one => one.scrollWidth - one.clientWidth)(document.querySelector('.scroll-x'))"
        )
        > 20
    )

    def edge() -> bytes:
        # Beside the caption, where nothing is written.
        table.scroll_into_view_if_needed()
        left, top, width = box(table)
        return page.screenshot(clip={"x": left + width - 4, "y": top + 2, "width": 4, "height": 10})

    more = edge()
    page.evaluate("document.querySelector('.scroll-x').scrollLeft = 10_000")
    settled(page)
    assert more != edge()


@pytest.mark.parametrize(
    ("hash_", "field"), [("#story=basic", "#filter-text"), ("#variants", "#variant-text")]
)
@pytest.mark.parametrize("size", [DESK, PHONE])
def test_placeholders_are_not_clipped(
    shared: Page, hash_: str, field: str, size: ViewportSize
) -> None:
    page = opened(shared, "#story=partition", size)
    page.evaluate("hash => { location.hash = hash; }", hash_)
    expect(page.locator(field)).to_be_visible()
    room, wanted = page.evaluate(
        """selector => {
            const field = document.querySelector(selector);
            const style = getComputedStyle(field);
            const pen = new OffscreenCanvas(9, 9).getContext("2d");
            pen.font = style.font;
            const room = field.clientWidth - parseFloat(style.paddingLeft) - parseFloat(style.paddingRight);
            return [room, pen.measureText(field.placeholder).width];
        }""",
        field,
    )
    assert room >= wanted


def test_the_next_key_continues_from_the_end_of_a_guide(shared: Page) -> None:
    page = opened(shared, "#intro=11.2", DESK)
    guide = page.locator(".guide")
    expect(guide.locator("[aria-current=step]")).to_have_text("11")
    page.keyboard.press("n")
    expect(page).to_have_url(re.compile("#exhibit=two-phases"))
    page.evaluate("location.hash = '#exhibit=voters'")
    expect_lesson(page, "voters")
    done = guide.locator("[data-learn=variants]")
    for _ in range(15):
        if done.is_visible():
            break
        if guide.locator(".guess").count():
            page.keyboard.press("A")
        page.keyboard.press("n")
        settled(page)
    expect(done).to_be_visible()
    page.keyboard.press("n")
    expect(page.locator(".variant-list").first).to_be_visible()
