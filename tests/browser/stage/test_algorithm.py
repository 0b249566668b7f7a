"""The algorithm panel, the speed control and the export of the ring, in a browser."""

import base64
import struct
import xml.etree.ElementTree as ET
from pathlib import Path
from typing import Literal

import pytest
from playwright.sync_api import Page, expect

from orchestrator.course.assets.algorithm import algorithm_json
from orchestrator.course.assets.docs import table_rows
from paxos.variants.clauses import CLAUSES
from tests.support.paths import ROOT
from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.drawing import SVG
from tests.support.web.page import Visit, choose, settled
from tests.support.web.stage import CALM, SIZES, guided, ready, say

BROKEN = "#story=tour--ignore-accepted"
OVERFLOW = """() => [...document.querySelectorAll(".says, .says > :is(.guide, .more)")]
    .map(one => one.scrollHeight - one.clientHeight)"""


class TestPanel:
    def test_the_highlighted_rule_follows_the_caption(self, visit: Visit) -> None:
        page = visit("#story=late-proposer", **CALM)
        active = page.locator(".algorithm-rules .active")
        rules = page.locator(".algorithm-rules li")
        expect(page.locator(".algorithm-all")).to_be_visible()
        expect(rules).to_have_count(0)
        for _ in range(2):
            page.keyboard.press("ArrowRight")
        expect(active).to_have_attribute("data-rule", "1a")
        expect(active).to_contain_text("Now at n1: b = 1.n1")
        page.keyboard.press("ArrowRight")
        expect(active).to_have_attribute("data-rule", "2a")
        expect(active).to_contain_text("reports: none, none, none; v = apple")
        expect(rules).to_have_count(1)
        expect(page.locator(".algorithm .changed")).to_have_count(0)

    def test_the_buttons_stay_in_place_when_a_rule_appears(self, visit):
        page = visit("#story=late-proposer", viewport={"width": 1366, "height": 650}, **CALM)
        ready(page)
        before = page.locator(".go").bounding_box()
        for _ in range(3):
            page.keyboard.press("ArrowRight")
        expect(page.locator(".algorithm-rules [data-rule='2a']")).to_be_in_viewport(ratio=0.99)
        assert page.locator(".go").bounding_box() == before

    def test_one_click_shows_the_python_and_the_bug(self, visit: Visit) -> None:
        page = visit(BROKEN, **CALM)
        changed = page.locator(".algorithm-rules .changed")
        expect(changed).to_have_attribute("data-rule", "2a")
        expect(changed).to_contain_text("Changed by ignore-accepted")
        assert_accessible(page)
        caption = say(page).inner_text()
        page.get_by_role("button", name="Show the Python").click()
        dialog = page.get_by_role("dialog", name="The algorithm in Python")
        expect(dialog.locator(".algorithm-diff .add").first).to_be_visible()
        rules = algorithm_json()["rules"]
        assert dialog.locator("code").all_text_contents() == [h["source"] for h in rules["2a"]]
        assert_accessible(page)
        dialog.get_by_role("button", name="1b Acceptor").click()
        expect(dialog.locator("code")).to_have_count(1)
        expect(dialog.locator("code")).to_contain_text("def on_prepare")
        expect(dialog.locator(".algorithm-diff")).to_have_count(0)
        # The stage's shortcuts are off while the dialog is open.
        page.keyboard.press("ArrowRight")
        page.keyboard.press("Escape")
        expect(dialog).to_be_hidden()
        expect(page.get_by_role("button", name="Show the Python")).to_be_focused()
        assert say(page).inner_text() == caption

    @pytest.mark.parametrize(
        ("variant", "document"),
        [("promise-not-raised", "paxos.md"), ("commit-any-ballot", "multi-paxos.md")],
    )
    def test_all_rules_are_those_of_the_docs_with_the_clause_marked(self, visit, variant, document):
        page = visit(f"#variant={variant}&cause", viewport={"width": 1366, "height": 650}, **CALM)
        rules = [text for *_, text in table_rows(ROOT / "docs/explanation" / document, "The rules")]
        page.locator(".algorithm-all").click()
        expect(page.locator(".algorithm-list [data-rule]")).to_contain_text(rules)
        for place in (".algorithm-rules", ".algorithm-list"):
            expect(page.locator(f"{place} mark")).to_have_text(CLAUSES[variant][0].text)
        expect(page.locator(".algorithm-list [data-rule]").last).to_be_in_viewport(ratio=1)
        assert_accessible(page)

    def test_a_failed_download_can_be_repeated(self, visit: Visit) -> None:
        page = visit("#story=basic", **CALM)
        page.route("**/algorithm.json", lambda route: route.fulfill(body="{"), times=1)
        page.get_by_role("button", name="Show the Python").click()
        expect(page.get_by_role("alert")).to_contain_text("Could not load the Python source")
        page.get_by_role("button", name="Try again").click()
        expect(page.locator("dialog code").first).to_contain_text("def begin")

    def test_the_panel_stays_hidden_after_a_reload(self, visit: Visit) -> None:
        page = visit(BROKEN, **CALM)
        toggle = page.get_by_role("button", name="The algorithm")
        toggle.click()
        expect(page.locator(".algorithm-rules")).to_have_count(0)
        page.reload()
        expect(toggle).to_have_attribute("aria-expanded", "false")
        toggle.press("Enter")
        expect(page.locator(".algorithm-rules")).to_be_visible()

    def test_the_panel_is_folded_on_a_phone(self, visit: Visit) -> None:
        page = visit(BROKEN, viewport=SIZES["phone"], **CALM)
        toggle = page.get_by_role("button", name="The algorithm")
        expect(toggle).to_have_attribute("aria-expanded", "false")
        toggle.click()
        expect(page.locator(".algorithm-rules .changed")).to_be_visible()
        assert page.evaluate("document.documentElement.scrollWidth") == SIZES["phone"]["width"]

    @pytest.mark.parametrize("size", ["laptop", "projector"] if THOROUGH else ["laptop"])
    def test_the_panel_fits_beside_every_step_of_the_tour(self, visit: Visit, size: str) -> None:
        page = visit("#intro=1", viewport=SIZES[size], **CALM)
        offered = []
        for place in guided(page):
            ready(page)
            assert max(page.evaluate(OVERFLOW)) <= 1, place
            offered.append(page.locator(".algorithm").count())
        assert set(offered) == {0, 1}


class TestSpeed:
    @pytest.mark.parametrize("link", ["#story=basic", "#exhibit=two-phases"])
    def test_pointer_and_keyboard_change_the_speed(self, visit: Visit, link: str) -> None:
        page = visit(link, **CALM)
        control = page.get_by_role("group", name="Playback speed")
        control.get_by_role("button", name="Faster").click()
        expect(control).to_contain_text("2×")  # noqa: RUF001
        for _ in range(2):
            page.keyboard.press("]")
        expect(control).to_contain_text("4×")  # noqa: RUF001
        expect(control.get_by_role("button", name="Faster")).to_be_disabled()
        page.keyboard.press("[")
        page.keyboard.press("d")
        expect(page.locator("#speed")).to_have_value("2")

    @pytest.mark.parametrize("link", ["#story=basic", "#intro=1"])
    def test_a_faster_step_takes_fewer_frames(self, visit: Visit, link: str) -> None:
        """Frames are simulated, so the machine's load does not matter."""

        def changing_frames(keys: str) -> int:
            page = visit(link, details=False)
            ready(page)
            for key in keys:
                page.keyboard.press(key)
            settled(page)
            page.evaluate(FRAMES)
            page.keyboard.press("ArrowRight")
            count: int = page.evaluate("window.countChanges()")
            return count

        assert changing_frames("[") > 2 * changing_frames("]]") > 0


FRAMES = """() => {
    let now = performance.now();
    let due = [];
    performance.now = () => now;
    window.requestAnimationFrame = callback => due.push(callback);
    window.countChanges = async () => {
        let last = 0;
        for (let frame = 0, before = ""; frame < 400; frame += 1) {
            now += 50;
            for (const callback of due.splice(0)) callback(now);
            // Let pending tasks run. A nested setTimeout would wait 4 ms each time.
            await scheduler.postTask(() => {}, { priority: "background" });
            const after = [...document.querySelectorAll("#ring .flight")].map(one => one.outerHTML).join();
            if (after !== before) last = frame;
            before = after;
        }
        return last;
    };
}"""
"""Replaces the browser's frames with simulated ones, and finds the last that moves a message."""

DIFFERENCE = """async sources => {
    const [shot, file] = await Promise.all(sources.map(async src => {
        const image = Object.assign(new Image(), { src });
        await image.decode();
        return image;
    }));
    const pixels = (image, ...place) => {
        const context = new OffscreenCanvas(shot.width, shot.height).getContext("2d");
        context.drawImage(image, ...place);
        return context.getImageData(0, 0, shot.width, shot.height).data;
    };
    const [one, other] = [pixels(shot, 0, 0), pixels(file, ...window.viewBox)];
    return one.filter((channel, at) => Math.abs(channel - other[at]) > 64).length / one.length;
}"""
"""The share of colour channels in which an exported file differs clearly from a screenshot."""


def exported(page: Page, button: str) -> bytes:
    """Click an export button, and return the downloaded file."""
    with page.expect_download() as download:
        page.get_by_role("button", name=button).click()
    assert download.value.suggested_filename.endswith(f".ring.{button[-3:].lower()}")
    return Path(download.value.path()).read_bytes()


@pytest.mark.parametrize("theme", ["light", "dark"] if THOROUGH else ["dark"])
def test_the_exported_ring_looks_like_the_screen(
    visit: Visit, theme: Literal["light", "dark"]
) -> None:
    page = visit("#story=late-proposer", color_scheme=theme, fresh=True, **CALM)
    for _ in range(3):
        page.keyboard.press("ArrowRight")
    ready(page)
    shot = page.locator("#ring").screenshot()
    texts = page.locator("#ring text").all_text_contents()
    choose(page, "Export")
    svg, png = exported(page, "Ring as SVG"), exported(page, "Ring as PNG")

    root = ET.fromstring(svg)  # noqa: S314
    assert ["".join(text.itertext()) for text in root.iter(f"{SVG}text")] == texts
    assert "url(data:font/woff2;base64," in root.findtext(f"{SVG}style", "")
    assert b"var(" not in svg
    assert b"127.0.0.1" not in svg
    box = [int(number) for number in root.attrib["viewBox"].split()]
    assert struct.unpack(">I", png[16:20])[0] >= 2 * box[2]

    page.evaluate("box => { window.viewBox = box; }", box)
    for kind, content in (("svg+xml", svg), ("png", png)):
        sources = [
            f"data:image/{name};base64,{base64.b64encode(data).decode()}"
            for name, data in (("png", shot), (kind, content))
        ]
        assert page.evaluate(DIFFERENCE, sources) < 0.015, kind
