"""The share dialog in a browser: pictures, reports, logs, exports and links."""

import json
import re
import xml.etree.ElementTree as ET
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Literal

import pytest
from playwright.sync_api import Browser, Page, expect

from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.reading import read_scenario
from paxos.checker import merge
from paxos.events import encode, event_id_of, narrate
from tests.benchmarks.feed_load import serving_feed
from tests.support.core.big_log import log_lines
from tests.support.thorough import THOROUGH, if_thorough
from tests.support.web.accessibility import assert_accessible, assert_clean
from tests.support.web.drawing import SVG
from tests.support.web.export_rules import clocks_match_causality, shiviz_events, trace_faults
from tests.support.web.page import VIEWPORT, awaited, choose, drop, settled, visiting
from tests.support.web.server import recorded, text_of
from tests.support.web.tools import (
    BROKEN,
    CRASH,
    LATE,
    PARTITION,
    follow,
    on_a_real_day,
    served,
    words,
    write_runs,
)


@pytest.fixture(scope="module")
def logs(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("logs")
    write_runs(folder)
    return folder


@pytest.fixture(scope="module")
def address(logs: Path) -> Iterator[str]:
    with served(logs) as url:
        yield url


Theme = Literal["light", "dark"]


@pytest.fixture(scope="module")
def opened(browser: Browser, address: str) -> Iterator[Page]:
    """A shared page. A test that changes its size must restore it."""
    with visiting(browser, address) as open_page:
        yield open_page(f"#run={LATE}", reduced_motion="reduce")


def shared(page: Page, what: str = f"run={LATE}", at: str = "", theme: Theme = "light") -> Page:
    """Open a run in a theme, and open its export sheet."""
    if page.locator(".sheet").count():
        page.locator(".sheet > .close").click()
    page.emulate_media(color_scheme=theme)
    awaited(page, f"document.documentElement.dataset.theme === '{theme}'")
    follow(page, what, at)
    settled(page)
    choose(page, "Export")
    page.get_by_label("the visible part").check()
    return page


def made(page: Page, button: str) -> tuple[str, bytes]:
    """Click a button, and return the name and content of the downloaded file."""
    with page.expect_download() as download:
        page.get_by_role("button", name=button, exact=True).click()
    return download.value.suggested_filename, Path(download.value.path()).read_bytes()


class TestSheet:
    def test_a_picture_shows_the_visible_part_or_the_whole_run(self, opened: Page) -> None:
        page = shared(opened, at="n1/4/225")
        name, picture = made(page, "SVG picture")
        assert name == f"{LATE}-at-n1-4-225.svg"
        seen = ET.fromstring(picture)  # noqa: S314
        canvas = page.locator("#spacetime").bounding_box()
        assert canvas is not None
        assert float(seen.get("width", "0")) == pytest.approx(canvas["width"], abs=1)
        page.get_by_label("the whole run").check()
        whole = ET.fromstring(made(page, "SVG picture")[1])  # noqa: S314
        assert float(whole.get("width", "0")) > float(seen.get("width", "0"))
        assert "chosen: apple at 1.n1" in [text.text for text in whole.iter(f"{SVG}text")]

    def test_a_report_does_not_depend_on_the_cursor(self, opened: Page) -> None:
        page = shared(opened, at="n1/4/225")
        pictures = []
        for key in ("Home", "End"):
            page.keyboard.press(key)
            report = made(page, "HTML report")[1].decode()
            pictures.append(report[report.index("<svg ") : report.index("</svg>")])
        assert pictures[0] == pictures[1]

    def test_no_label_is_cut_at_the_end_of_a_whole_run(self, opened: Page) -> None:
        page = shared(opened, "story=broken--stale-promises-shortest")
        page.get_by_label("the whole run").check()
        picture = made(page, "SVG picture")[1].decode()
        root = ET.fromstring(picture)  # noqa: S314
        assert root.findtext(f"{SVG}title", "").startswith(
            "Space-time view of Shortest counterexample"
        )
        assert "Each node is a lane" in root.findtext(f"{SVG}desc", "")
        drawn = page.context.new_page()
        drawn.set_content(picture)
        cut = drawn.evaluate(
            """() => {
                const width = document.querySelector("svg").width.baseVal.value;
                return [...document.querySelectorAll("svg text")].filter((text) => {
                    const box = text.getBBox();
                    return box.x < 0 || box.x + box.width > width;
                }).map((text) => text.textContent);
            }"""
        )
        assert cut == []
        assert drawn.locator("svg text", has_text="proposes apple").count() == 1
        drawn.close()

    def test_a_promise_to_the_last_node_is_named_above_the_axis(self, opened: Page) -> None:
        page = shared(opened)
        page.keyboard.press("End")
        page.get_by_label("the whole run").check()
        root = ET.fromstring(made(page, "SVG picture")[1])  # noqa: S314
        texts = [(text.text or "", float(text.get("y", "0"))) for text in root.iter(f"{SVG}text")]
        last_lane = next(y for text, y in texts if text == "n5")
        lowest = max(y for text, y in texts if text.startswith("Promise("))
        axis = next(y for text, y in texts if text.endswith(" ms"))
        assert last_lane < lowest < axis - 16  # The ticks start this far above the numbers.

    def test_a_picture_uses_the_current_theme(self, opened: Page) -> None:
        light = made(shared(opened, theme="light"), "SVG picture")[1].decode()
        dark = made(shared(opened, theme="dark"), "SVG picture")[1].decode()
        assert '<rect width="' in light
        assert 'fill="#ffffff"' in light
        assert 'fill="#171d25"' in dark
        assert 'fill="#ffffff"' not in dark

    def test_a_png_has_twice_the_screens_resolution(self, opened: Page) -> None:
        page = shared(opened)
        canvas = page.locator("#spacetime").bounding_box()
        assert canvas is not None
        name, png = made(page, "PNG picture")
        assert name.endswith(".png")
        assert png[:8] == b"\x89PNG\r\n\x1a\n"
        size = [int.from_bytes(png[offset : offset + 4]) for offset in (16, 20)]
        assert size[0] == pytest.approx(canvas["width"] * 2, abs=2)
        # Message names and the legend make a picture taller than the view.
        svg = ET.fromstring(made(page, "SVG picture")[1])  # noqa: S314
        assert size[1] == int(svg.attrib["height"]) * 2 > canvas["height"] * 2
        assert len(png) > 10_000

    @pytest.mark.parametrize("theme", ["dark", *if_thorough("light")])
    def test_the_report_opens_without_a_network(
        self, opened: Page, browser: Browser, tmp_path: Path, theme: Theme
    ) -> None:
        page = shared(opened, f"run={BROKEN}", theme=theme)
        name, report = made(page, "HTML report")
        path = tmp_path / name
        path.write_bytes(report)
        context = browser.new_context(offline=True)
        try:
            read = context.new_page()
            complaints: list[str] = []
            asked: list[str] = []
            read.on("console", lambda message: complaints.append(message.text))
            read.on("request", lambda request: asked.append(request.url))
            read.goto(path.as_uri())
            expect(read.get_by_role("heading", name="Verdict")).to_be_visible()
            expect(read.locator(".violation").first).to_contain_text("R4")
            expect(read.locator(".wide svg").first).to_be_visible()
            assert read.evaluate("document.documentElement.scrollWidth <= innerWidth")
            assert read.locator("html").get_attribute("data-theme") == theme
            assert_clean(read, theme)
            read.emulate_media(media="print")
            # Paper is white, whatever the page wears.
            ink = read.evaluate("getComputedStyle(document.body).color")
            assert ink == "rgb(24, 32, 48)"
            # Between the margins of a sheet of A4 every row is there to its right edge.
            read.set_viewport_size({"width": 700, "height": 1000})
            rows = read.locator(".wide svg")
            for row in rows.all():
                box = row.bounding_box()
                assert box is not None
                assert box["x"] + box["width"] <= 700
                assert box["height"] > 150
            assert complaints == []
            assert asked == [path.as_uri()]
        finally:
            context.close()

    def test_the_exported_log_is_byte_for_byte_the_original(self, opened: Page, logs: Path) -> None:
        """The log's timestamps are too large for JavaScript's numbers to hold exactly."""
        name, log = made(shared(opened, f"run={PARTITION}"), "Log")
        assert name == f"{PARTITION}.jsonl"
        assert log == (logs / PARTITION / "events.jsonl").read_bytes()

    def test_dropped_node_logs_are_exported_merged_and_unchanged(
        self, visit: Callable[..., Page]
    ) -> None:
        events = recorded("local-partition")
        page = visit()
        nodes = {event["node"] for event in events}
        drop(
            page,
            {
                f"{node}.jsonl": text_of(event for event in events if event["node"] == node)
                for node in nodes
            },
        )
        expect(page.locator("#now-title")).to_contain_text(f"of {len(events)}")
        choose(page, "Export")
        expect(page.locator(".share")).to_contain_text(f"of {len(events)}")
        log = made(page, "Log")[1]
        assert sorted(log.splitlines(keepends=True)) == sorted(map(encode, events))

    def test_a_long_run_is_exported_from_its_file(
        self, visit: Callable[..., Page], tmp_path: Path
    ) -> None:
        """Only the index of a long run is in memory, so an export must read the file again."""
        path = tmp_path / "long.jsonl"
        path.write_bytes(b"".join(map(encode, log_lines(26_000))))
        assert path.stat().st_size > 5_000_000
        page = visit(f"#run={PARTITION}")
        choose(page, "Runs")
        page.locator("input[type=file]").first.set_input_files(path)
        expect(page.locator(".happening")).to_contain_text("of 26,000")
        choose(page, "Export")
        assert made(page, "Log")[1] == path.read_bytes()
        trace = json.loads(made(page, "Chrome trace")[1])["traceEvents"]
        exported = [span["args"] for span in trace if "line" in span.get("args", {})]
        assert {args["line"]: args["tells"] for args in exported} == {
            event_id_of(event): narrate(event) for event in log_lines(26_000)
        }

    def test_a_live_run_exports_the_events_received_so_far(
        self, browser: Browser, tmp_path: Path
    ) -> None:
        log_events = merge(on_a_real_day(log_lines(1_500)))
        path = tmp_path / "simulated-1500.jsonl"
        path.write_text(text_of(log_events), "utf-8")
        with (
            serving_feed(tmp_path, 0, 1_500) as (site, feed),
            visiting(browser, site.url) as open_page,
        ):
            feed.bring(1_000)
            page = open_page("#live")
            expect(page.locator(".run-bar")).to_contain_text("1,000 events")
            choose(page, "Export")
            assert made(page, "Log")[1].decode() == text_of(log_events[:1_000])
            feed.bring(500)
            expect(page.locator(".share")).to_contain_text("of 1,500")
            assert made(page, "Log")[1].decode() == text_of(log_events)
            events = shiviz_events(made(page, "ShiViz log")[1].decode())
            assert clocks_match_causality(log_events[:400], [clock for _, clock, _ in events[:400]])
            assert trace_faults(json.loads(made(page, "Chrome trace")[1])) == []

    def test_shiviz_and_chrome_traces_are_valid_and_named_after_the_run(self, opened: Page) -> None:
        page = shared(opened, f"run={CRASH}")
        name, text = made(page, "ShiViz log")
        assert name == f"{CRASH}.shiviz.log"
        assert len(shiviz_events(text.decode())) == len(recorded("local-crash-after-promise"))
        name, trace = made(page, "Chrome trace")
        assert name == f"{CRASH}.trace.json"
        assert trace_faults(json.loads(trace)) == []

    def test_a_story_has_a_scenario_and_a_bare_log_says_that_it_has_none(
        self, opened: Page, tmp_path: Path
    ) -> None:
        page = shared(opened, "story=basic")
        name, text = made(page, "Scenario")
        assert name.endswith(".yaml")
        path = tmp_path / "basic.yaml"
        path.write_bytes(text)
        assert read_scenario(path).title == read_scenario(FOLDER / "basic.yaml").title
        page = shared(opened, f"run={BROKEN}")
        page.get_by_role("button", name="Scenario", exact=True).click()
        expect(page.locator(".share-said")).to_contain_text("only a log")

    def test_the_link_leads_to_the_moment(self, opened: Page, visit: Callable[..., Page]) -> None:
        page = shared(opened, at="n1/4/225")
        page.get_by_role("button", name="Make the link").click()
        link = page.get_by_role("textbox", name="Link")
        expect(link).to_have_value(re.compile(f"#run={LATE}&at=n1/4/225$"))
        said = words(page.locator(".sentence").inner_text())
        other = visit(link.input_value()[link.input_value().index("#") :])
        expect(other.locator(".sentence")).to_have_text(said)

    def test_the_link_is_selected_if_the_clipboard_is_unavailable(self, opened: Page) -> None:
        page = shared(opened)
        page.evaluate(
            "() => { navigator.clipboard.writeText = () => Promise.reject(new Error('no')); }"
        )
        page.get_by_role("button", name="Make the link").click()
        page.get_by_role("button", name="Copy", exact=True).click()
        expect(page.locator(".share-said")).to_contain_text("The link is selected")
        selected = """() => {
            const { value, selectionStart, selectionEnd } = document.activeElement;
            return value.slice(selectionStart, selectionEnd);
        }"""
        assert page.evaluate(selected) == page.get_by_label("Link", exact=True).input_value()
        page.evaluate("() => { delete navigator.clipboard.writeText; }")

    def test_an_export_works_by_keyboard(self, opened: Page) -> None:
        page = shared(opened)
        page.get_by_role("button", name="HTML report").focus()
        page.keyboard.press("Tab")
        assert page.evaluate("document.activeElement.textContent") == "Log"
        with page.expect_download() as download:
            page.keyboard.press("Enter")
        assert download.value.suggested_filename == f"{LATE}.jsonl"
        expect(page.locator(".share-said")).to_contain_text("Exported")

    @pytest.mark.parametrize("width", [1360, 390])
    def test_the_panel_is_accessible_and_fits_the_window(self, opened: Page, width: int) -> None:
        page = shared(opened, f"run={BROKEN}")
        page.set_viewport_size({"width": width, "height": 844})
        awaited(page, f"innerWidth === {width}")
        page.get_by_role("button", name="Make the link").click()
        expect(page.get_by_role("textbox", name="Link")).to_be_visible()
        if THOROUGH or width == 390:
            assert_accessible(page)
        assert page.evaluate("document.documentElement.scrollWidth") <= width
        page.set_viewport_size({"width": VIEWPORT["width"], "height": VIEWPORT["height"]})
