"""The view that compares two runs side by side, in a browser."""

import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect

from paxos.events import encode
from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.page import VIEWPORT, awaited, choose, drop, settled, visiting
from tests.support.web.server import write_run
from tests.support.web.tools import (
    BROKEN,
    LATE,
    PARTITION,
    ask,
    first_apart,
    forked,
    later,
    served,
    write_runs,
)

ONE = "20260105-one"
OTHER = "20260106-other"
LATER = "20260107-later"


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """A web UI with two forks of one run, and a copy of the first with later timestamps."""
    logs = tmp_path_factory.mktemp("logs")
    write_runs(logs)
    write_run(logs, ONE, forked(3), title="n3 killed")
    write_run(logs, OTHER, forked(4), title="n4 is killed")
    write_run(logs, LATER, later(forked(3)), title="n3 is killed, later")
    with served(logs) as url:
        yield url


@pytest.fixture(scope="module")
def opened(browser: Browser, address: str) -> Iterator[Page]:
    """A shared page. A test that changes its size must restore it."""
    with visiting(browser, address) as open_page:
        yield open_page(f"#run={ONE}", fresh=True, reduced_motion="reduce")


def follow(page: Page, hash_: str) -> Page:
    """Close the open comparison, and follow a link."""
    if page.locator(".sheet").count():
        page.locator(".sheet > .close").click()
    expect(page.locator(".compare")).to_have_count(0)
    page.evaluate("hash => { location.hash = hash; }", hash_)
    return page


def compared(page: Page, a: str = f"run:{ONE}", b: str = f"run:{OTHER}") -> Page:
    """Show two runs side by side, at their first difference."""
    follow(page, f"#compare={a},{b}")
    expect(page.locator(".compare-told")).to_be_visible()
    first = page.get_by_role("button", name="First difference")
    # A pair that was compared before keeps its cursor.
    if first.is_enabled():
        first.press("Enter")
    # Callers read the slider at once.
    settled(page)
    return page


def row(page: Page) -> int:
    return int(page.get_by_role("slider", name="Row", exact=True).input_value())


class TestPage:
    def test_a_link_opens_both_at_their_first_difference(self, visit: Callable[..., Page]) -> None:
        page = visit(f"#compare=run:{ONE},run:{OTHER}")
        first = first_apart(forked(3), forked(4))
        expect(page.locator(".compare-told")).to_contain_text(
            f"The first {first} events are the same."
        )
        expect(page.locator(".compare-told")).to_contain_text("n3 killed")
        expect(page.locator(".compare-told")).to_contain_text("n4 killed")
        assert row(page) == first
        expect(page.locator(".compare-here.differs")).to_have_count(2)
        expect(page).to_have_url(re.compile(f"#compare=run:{ONE},run:{OTHER}$"))
        # The first run is shown behind the sheet.
        page.get_by_role("button", name="Close").click()
        expect(page).to_have_url(re.compile(f"#run={ONE}"))
        expect(page.locator(".sentence")).to_be_visible()

    def test_an_event_with_the_same_text_in_both_runs_is_shown_with_its_difference(
        self, opened: Page
    ) -> None:
        page = compared(opened, "story:tour", "story:tour--ignore-accepted")
        summary = page.locator(".compare-told")
        expect(summary).to_contain_text("Both runs continue with: “n5 has Promise(3.n5)")
        pushes = "the value in the proposer's Accept afterwards"
        pair = f"{pushes}: “apple at 3.n5” in the first, “pear at 3.n5” in the second."
        expect(summary).to_contain_text(f"but they differ: {pair}")
        here = page.locator(".compare-here.differs strong")
        expect(here).to_have_text([f"({pushes}: apple at 3.n5)", f"({pushes}: pear at 3.n5)"])
        expect(summary).not_to_contain_text("The first run continues with")

    def test_next_and_previous_go_from_difference_to_difference(self, opened: Page) -> None:
        page = compared(opened)
        begins = [hunk["from"] for hunk in ask("compare", a=forked(3), b=forked(4))["hunks"]]
        assert len(begins) > 2
        for begin in begins[1:3]:
            page.get_by_role("button", name="Next difference").press("Enter")
            expect(page.get_by_role("slider", name="Row", exact=True)).to_have_value(str(begin))
        page.get_by_role("button", name="Previous difference").press("Enter")
        expect(page.get_by_role("slider", name="Row", exact=True)).to_have_value(str(begins[1]))
        page.get_by_role("button", name="First difference").press("Enter")
        expect(page.get_by_role("slider", name="Row", exact=True)).to_have_value(str(begins[0]))

    def test_one_cursor_moves_in_both(self, opened: Page) -> None:
        page = compared(opened)
        begin = row(page)
        slider = page.get_by_role("slider", name="Row", exact=True)
        slider.press("ArrowLeft")
        expect(slider).to_have_value(str(begin - 1))
        expect(page.locator(".compare-here.differs")).to_have_count(0)
        texts = page.locator(".compare-here").all_inner_texts()
        assert texts[0] == texts[1]
        page.get_by_role("button", name="Step forward").click()
        expect(slider).to_have_value(str(begin))
        canvas = page.locator("#compare-b")
        canvas.click(position={"x": 200, "y": 100})
        expect(slider).not_to_have_value(str(begin))

    def test_both_views_are_drawn_and_the_wheel_and_a_drag_move_both(self, opened: Page) -> None:
        page = compared(opened)

        def pictures() -> list[str]:
            page.evaluate(
                "new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))"
            )
            # Both of one moment: something may be drawn between two looks.
            data_urls: list[str] = page.evaluate(
                "['a', 'b'].map(one => document.getElementById(`compare-${one}`).toDataURL())"
            )
            return data_urls

        before = pictures()
        assert before[0] != before[1]
        assert all(len(picture) > 5_000 for picture in before)
        for _ in range(4):
            page.locator(".compare").get_by_role("button", name="Zoom in").click()
        zoomed = pictures()
        assert all(old != new for old, new in zip(before, zoomed, strict=True))
        box = page.locator("#compare-a").bounding_box()
        assert box is not None
        page.mouse.move(box["x"] + 500, box["y"] + 100)
        page.mouse.down()
        page.mouse.move(box["x"] + 300, box["y"] + 100, steps=4)
        page.mouse.up()
        dragged = pictures()
        assert all(old != new for old, new in zip(zoomed, dragged, strict=True))
        page.keyboard.down("Control")
        page.mouse.wheel(0, -300)
        page.keyboard.up("Control")
        # The browser delivers a wheel event in a later frame.
        turned = next((now for now in (pictures() for _ in range(60)) if now != dragged), dragged)
        assert all(old != new for old, new in zip(dragged, turned, strict=True))

    def test_timestamps_are_compared_only_on_request(self, opened: Page) -> None:
        page = compared(opened, b=f"run:{LATER}")
        expect(page.locator(".compare-told")).to_contain_text("No difference")
        expect(page.locator(".compare-notions")).to_contain_text("Times, run names")
        page.get_by_label("Also compare timestamps").check()
        expect(page.locator(".compare-told")).to_contain_text("differ from the first event on")
        expect(page.locator(".compare-notions")).to_contain_text("only if their bytes are equal")
        expect(page).to_have_url(re.compile("&exact=1$"))

    def test_figures_and_verdicts_are_shown_side_by_side(self, opened: Page) -> None:
        """A difference needs a symbol, because a screen reader does not announce bold text."""
        page = compared(opened, f"run:{BROKEN}", f"run:{LATE}")
        table = page.locator(".compare-figures")
        verdict = table.get_by_role("row", name="Verdict")
        expect(verdict).to_contain_text("violated")
        expect(verdict).to_contain_text("unknown")
        expect(verdict.get_by_role("img", name="differs")).to_be_visible()
        expect(table.get_by_role("row", name="Violations")).to_contain_text("R4")

    def test_two_runs_are_chosen_from_the_lists(self, opened: Page) -> None:
        page = follow(opened, f"#run={ONE}")
        choose(page, "Compare")
        page.get_by_label("First run", exact=True).select_option("shown:")
        expect(page.get_by_label("First run", exact=True)).to_have_value(f"run:{ONE}")
        page.get_by_label("Second run", exact=True).select_option(f"run:{OTHER}")
        expect(page.locator(".compare-told")).to_contain_text("n4 killed")
        page.get_by_role("button", name="Swap").click()
        expect(page.get_by_label("First run", exact=True)).to_have_value(f"run:{OTHER}")
        page.get_by_label("Second run", exact=True).select_option("story:basic")
        expect(page.locator("#compare-title-b")).to_contain_text("Second run")
        expect(page.get_by_label("Second run", exact=True)).to_have_value("story:basic")

    def test_a_picked_log_is_compared_and_an_invalid_one_is_rejected(
        self, opened: Page, tmp_path: Path
    ) -> None:
        path = tmp_path / "fork.jsonl"
        path.write_bytes(b"".join(map(encode, forked(4))))
        page = follow(opened, f"#run={ONE}")
        choose(page, "Compare")
        page.get_by_label("First run", exact=True).select_option("shown:")
        picked = page.get_by_label("Second run: pick a log (.jsonl)")
        expect(picked).to_have_attribute("accept", re.compile(r"\.gz"))
        picked.set_input_files(path)
        expect(page.locator(".compare-told")).to_contain_text("n4 killed")
        drop(page, {"foreign.jsonl": "no log\n"}, on=".compare")
        expect(page.locator(".compare .bad")).to_contain_text(
            "foreign.jsonl is not a Paxos Lab log"
        )
        expect(page.locator(".compare-told")).to_contain_text("n4 killed")

    def test_an_invalid_comparison_link_shows_an_error(self, visit: Callable[..., Page]) -> None:
        page = visit("#compare=run:nothing")
        expect(page.locator(".compare .bad")).to_contain_text("does not name two runs")
        follow(page, f"#compare=run:{ONE},run:gone")
        expect(page.locator(".compare .bad")).to_contain_text("gone")

    @pytest.mark.parametrize("width", [1360, 390])
    def test_the_panel_is_accessible_and_fits_the_window(self, opened: Page, width: int) -> None:
        page = compared(opened, f"run:{PARTITION}", f"run:{LATE}")
        page.set_viewport_size({"width": width, "height": 844})
        awaited(page, f"innerWidth === {width}")
        if THOROUGH or width == 390:
            assert_accessible(page)
        assert page.evaluate("document.documentElement.scrollWidth") <= width
        clipped = page.locator(".compare-steps button").evaluate_all(
            """all => all.filter(one => one.scrollWidth > one.clientWidth
                || one.getBoundingClientRect().right > innerWidth).map(one => one.textContent)"""
        )
        assert clipped == []
        page.set_viewport_size({"width": VIEWPORT["width"], "height": VIEWPORT["height"]})
