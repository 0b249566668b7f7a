"""Loading of the web UI, its modes, tabs and sheets, and commands in its messages."""

import re
from functools import partial
from pathlib import Path

import pytest
from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import Browser, Page, Route, expect

from orchestrator.course.static_site import with_policy
from orchestrator.web.files import page_files
from tests.support.web.intercept import HeldRequest, intercept
from tests.support.web.page import MARKUP, Visit, choose, settled, visiting
from tests.support.web.replay import reopened, run, sentence, shared
from tests.support.web.tools import PARTITION

__all__ = ["shared"]


@pytest.fixture(scope="module")
def address(three_runs: str) -> str:
    return three_runs


class TestLoading:
    """A browser aborts its requests when the machine's networks change."""

    def test_failed_requests_are_retried(self, browser: Browser, address: str) -> None:
        lost = ["main.js", "app/page.js", "style.css"]
        asked: list[str] = []

        def answer(name: str, request: HeldRequest) -> None:
            asked.append(name)
            if asked.count(name) == 1:
                request.abort()
            else:
                request.continue_()

        def drop_once(page: Page) -> None:
            for name in lost:
                intercept(page, f"{address}{name}", partial(answer, name))

        with visiting(browser, address, complains=False) as open_page:
            page = open_page(run(PARTITION), prepare=drop_once)
            expect(page.locator(".sentence")).to_be_visible()
            assert sorted(asked) == sorted([*lost, *lost])
            expect(page.locator("body")).to_have_css("margin", "0px")

    def test_a_script_that_never_loads_shows_an_error(self, browser: Browser, address: str) -> None:
        dropping = []
        with visiting(browser, address, complains=False) as open_page:
            page = open_page(
                prepare=lambda tab: dropping.append(intercept(tab, "*/main.js", HeldRequest.abort))
            )
            expect(page.get_by_role("alert")).to_contain_text("load the page again")
            results = Axe().run(page)
            assert results.violations_count == 0, results.generate_report()
            dropping[0].detach()
            page.get_by_role("button", name="Reload").click()
            expect(page.locator(".sentence")).to_be_visible()

    def test_a_mismatched_module_gets_its_own_error(self, browser: Browser, address: str) -> None:
        """Unlike a lost connection, a mismatch is not fixed by waiting."""
        with visiting(browser, address, complains=False) as open_page:
            body = "export const header = 1;"
            page = open_page(
                prepare=lambda page: intercept(
                    page, "*/app/frame.js", lambda request: request.fulfill(body, "text/javascript")
                ),
            )
            expect(page.get_by_role("alert")).to_contain_text(
                "files may be from different versions"
            )


@pytest.mark.parametrize("held", ["boot.js", "catalogue.json"])
def test_the_loading_message_is_centred(browser: Browser, address: str, held: str) -> None:
    page = browser.new_page(viewport={"width": 1000, "height": 800})
    page.route(f"**/{held}", lambda _route: None)
    with page.expect_request(f"**/{held}"):
        page.goto(address, wait_until="commit")
    loading = page.locator(".loading")
    expect(loading).to_have_text("Loading…")
    expect(loading).to_have_css("display", "flex")
    box = loading.bounding_box()
    page.close()
    assert box is not None
    assert box["x"] + box["width"] / 2 == pytest.approx(500, abs=10)
    assert 250 < box["y"] < 450


def test_a_lesson_opened_while_the_page_loads_waits_for_the_catalogue(
    browser: Browser, address: str
) -> None:
    """No run can be read without the event catalogue, which a busy server is slow to send."""
    held: list[Route] = []

    def hold(route: Route) -> None:
        held.append(route)

    with browser.new_context() as context:
        page = context.new_page()
        page.route("**/catalogue.json", hold)
        with page.expect_request("**/catalogue.json"):
            page.goto(address, wait_until="commit")
        page.evaluate("location.hash = '#exhibit=gaps.4'")
        expect(page.locator("main")).to_contain_text("multi-leader-crash")
        held[0].continue_()
        expect(page.locator(".slot-grid").or_(page.get_by_role("alert")).first).to_be_visible()
        assert page.get_by_role("alert").all_inner_texts() == []


class TestNoScript:
    """No script has loaded that could show an error."""

    SHOWN = "document.getAnimations().forEach(one => one.finish())"

    def test_the_html_explains_a_missing_first_script(self, browser: Browser, address: str) -> None:
        page = browser.new_page()
        page.route("**/boot.js", lambda route: route.abort())
        page.goto(address)
        page.evaluate(self.SHOWN)
        expect(page.get_by_text("load the page again")).to_be_visible()
        page.close()

    def test_a_page_that_is_opened_as_a_file_says_what_it_needs(
        self, browser: Browser, tmp_path: Path
    ) -> None:
        """Browsers load no modules from a file: URL."""
        for name, path in page_files().items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_bytes(path.read_bytes())
        index = tmp_path / "index.html"
        index.write_text(with_policy(index.read_text("utf-8")), "utf-8")
        page = browser.new_page()
        page.goto(index.as_uri())
        page.evaluate(self.SHOWN)
        expect(page.get_by_text("python3 -m http.server")).to_be_visible()
        page.close()


NO_SITE_DATA = """
    for (const name of ["localStorage", "sessionStorage"]) {
        Object.defineProperty(window, name, {
            get() { throw new DOMException("Access is denied.", "SecurityError"); },
        });
    }
"""


def test_theme_and_token_work_without_browser_storage(visit: Visit) -> None:
    page = visit("#token=given", prepare=lambda page: page.add_init_script(NO_SITE_DATA))
    expect(page.locator(".say")).not_to_be_empty()
    theme = page.locator("html").get_attribute("data-theme")
    page.get_by_role("button", name=re.compile("(Dark|Light) theme")).click()
    expect(page.locator("html")).not_to_have_attribute("data-theme", str(theme))
    # The chosen theme must win over a change of the system's theme.
    page.emulate_media(color_scheme="dark" if theme == "light" else "light")
    page.emulate_media(color_scheme="light" if theme == "light" else "dark")
    settled(page)
    expect(page.locator("html")).not_to_have_attribute("data-theme", str(theme))
    assert page.evaluate("import('./utils/link.js').then(link => link.keptToken())") == "given"


class TestShell:
    def test_without_a_link_a_story_is_shown_at_once(self, visit: Visit) -> None:
        page = visit()
        expect(page.locator(".run-title")).to_have_text(
            "A chosen value survives rivals, a partition and a crash"
        )
        expect(page.locator("main.mode-story")).to_be_visible()
        assert page.evaluate("location.hash") == ""
        page.keyboard.press("End")
        expect(page).to_have_url(re.compile("#story=tour"))

    def test_a_run_keeps_its_position_while_another_section_is_open(self, shared: Page) -> None:
        page = reopened(shared, run(PARTITION))
        for _ in range(4):
            page.keyboard.press("Shift+ArrowRight")
        settled(page)
        said_then = sentence(page)
        choose(page, "Live cluster")
        expect(page.locator(".start #live-title")).to_be_visible()
        choose(page, "Back to the recorded run")
        expect(page.locator(".sentence")).to_have_text(said_then, use_inner_text=True)

    def test_the_side_panels_are_tabs(self, shared: Page) -> None:
        page = reopened(shared, run(PARTITION))
        for name in ("Commands", "Learn", "Find", "Verdict"):
            page.get_by_role("tab", name=name).click()
            expect(page.get_by_role("tab", name=name)).to_have_attribute("aria-selected", "true")
        page.keyboard.press("ArrowLeft")
        expect(page.get_by_role("tab", name="Commands")).to_be_focused()

    def test_sheets_open_one_at_a_time_and_close_with_escape(self, shared: Page) -> None:
        page = reopened(shared, run(PARTITION))
        for name in ("Runs", "Export", "Compare", "Shortcuts"):
            choose(page, name)
            expect(page.locator(".sheet")).to_have_count(1)
        expect(page.locator(".sheet")).to_contain_text("partition the marked nodes from the others")
        page.keyboard.press("Escape")
        expect(page.locator(".sheet")).to_have_count(0)

    def test_a_recorded_run_takes_no_commands(self, shared: Page) -> None:
        page = reopened(shared, run(PARTITION))
        page.get_by_role("tab", name="Commands").click()
        expect(page.locator("#panel")).to_contain_text("This run is recorded")
        expect(page.locator("#panel pre")).to_contain_text(f"paxos-lab whatif {PARTITION} --at ")


SENTENCES = {
    "Run `make up` first.": ["make up"],
    "`make up`, else `make demo`": ["make up", "make demo"],
    "a lone ` is one": [],
    "``": [""],
    f"`{MARKUP}`": [MARKUP],
}
"""Sentences, and what of each is code."""
AS_SHOWN = """async (text) => {
    const { prose } = await import("./utils/prose.js");
    const { render } = await import("./vendor/lit-html/lit-html.js");
    const place = document.createElement("p");
    render(prose(text), place);
    const codes = [...place.querySelectorAll("code")].map((one) => one.textContent);
    const tags = [...place.querySelectorAll("*")].map((one) => one.localName);
    return [codes, place.textContent, tags];
}"""


class TestSentences:
    def test_commands_in_messages_are_shown_as_code(self, shared: Page) -> None:
        page = reopened(shared, run(PARTITION))
        for text, shown in SENTENCES.items():
            codes, whole, tags = page.evaluate(AS_SHOWN, text)
            assert codes == shown
            assert whole == (text.replace("`", "") if shown else text)
            assert set(tags) <= {"code"}
