"""The site that ``paxos-lab site`` builds, opened in a browser."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Final

import pytest
from playwright.sync_api import Browser, Page, expect

from orchestrator.course.assets.core_archive import scenario_data
from paxos.sandbox import run
from tests.support.core.exercise_answers import SOLUTIONS
from tests.support.core.sandbox_recipes import MANY
from tests.support.web.lessons import replace_code
from tests.support.web.page import action, choose, expect_verdict, hear, visiting
from tests.support.web.python_alone import hide_pyodide
from tests.support.web.sandbox import packed, recipe
from tests.support.web.static_site import folder_of, served, site_with_run, small_site

TOUR: Final = "A chosen value survives rivals, a partition and a crash"


@dataclass(frozen=True, slots=True)
class Published:
    """The site on a plain web server, below a sub-path.

    Attributes:
        page: the page.
        url: the site's URL.
        complaints: the errors and warnings in its console.
        asked: the URL and status of each response.
    """

    page: Page
    url: str
    complaints: list[str]
    asked: list[tuple[str, int]]

    def follow(self, hash_: str) -> None:
        """Follow a link in the open page."""
        self.page.evaluate("hash => { location.hash = hash; }", hash_)


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The site, with the stories that these tests open."""
    names = {"tour", "convergence", "late-proposer", "broken--promise-omits-accepted"}
    return site_with_run(tmp_path_factory, lambda name: name in names)


@pytest.fixture(scope="module")
def opened(made: Path, browser: Browser) -> Iterator[Published]:
    """One page for all tests of the site."""
    with served(made.parent.parent) as url:
        context = browser.new_context(
            viewport={"width": 1360, "height": 1000}, reduced_motion="reduce"
        )
        published = Published(context.new_page(), f"{url}some/where/", [], [])
        hear(context, published.complaints)
        context.on("response", lambda answer: published.asked.append((answer.url, answer.status)))
        published.page.set_default_timeout(60_000)
        published.page.goto(published.url)
        yield published
        context.close()


@pytest.mark.timeout(600)
class TestInTheBrowser:
    def test_site_without_a_manual_has_no_link_to_it(self, opened: Published) -> None:
        expect(opened.page.locator(".site-row")).to_be_visible()
        expect(opened.page.locator(".site-row a")).to_have_count(0)

    def test_the_site_opens_with_a_story(self, opened: Published) -> None:
        page = opened.page
        expect(page.locator(".say")).not_to_be_empty()
        expect(action(page, "tour")).to_be_visible()
        assert any("/stories/tour/" in url for url, _ in opened.asked)
        page.wait_for_load_state("networkidle")
        assert len(opened.asked) <= 20
        page.locator(".welcome .close").click()
        expect(page.locator(".title")).to_contain_text(TOUR)

    def test_a_lesson_opens_and_advances(self, opened: Published) -> None:
        opened.follow("#exhibit=binding")
        page = opened.page
        expect(page.locator(".guide[data-arrived] .question")).to_be_visible()
        # It asks first: an answer, then on.
        page.keyboard.press("A")
        page.keyboard.press("n")
        expect(page).to_have_url(re.compile(r"#exhibit=binding\.2$"))
        expect(page.locator("#ring .result-chosen")).to_be_visible()

    def test_the_live_cluster_has_no_tab_and_its_link_says_why(self, opened: Published) -> None:
        page = opened.page
        expect(page.locator(".line nav")).to_contain_text("Sandbox")
        expect(page.locator(".line nav")).not_to_contain_text("Live cluster")
        opened.follow("#live")
        expect(page.locator(".start")).to_contain_text("This is a published copy of the web UI")
        expect(page.locator(".start")).to_contain_text("make web")
        expect(action(page, "begin-run")).to_have_count(0)

    def test_the_sandbox_accepts_commands(self, opened: Published) -> None:
        page = opened.page
        # The welcome card is shown only if the URL has no link.
        opened.follow("#variants")
        opened.follow("#")
        action(page, "sandbox").click()
        # Python starts in a tab of a busy machine.
        expect(page.locator(".run-title")).to_contain_text("sandbox", timeout=180_000)
        page.locator("#tool-propose").click()
        value = re.split("[“”]", page.locator("#tool-prompt").inner_text())[1]
        page.locator(".tool-nodes").get_by_role("button", name="n1").click()
        expect(page.locator("#ring .result-chosen")).to_contain_text(value)
        expect_verdict(page, "so-far")

    def test_the_sandbox_runs_multi_paxos(self, opened: Published) -> None:
        page = opened.page
        opened.follow("#sandbox=multi")
        page.locator("#tool-put").click(timeout=180_000)
        page.locator(".tool-nodes").get_by_role("button", name="n1").click()
        expect(page.locator("#ring .result-chosen")).to_contain_text("x=")

    def test_the_worker_gives_the_bytes_of_cpython(self, opened: Published) -> None:
        (worker,) = [w for w in opened.page.workers if "sandbox/" in w.url]
        answer = worker.evaluate(
            """(request) => new Promise((resolve) => {
              const send = globalThis.postMessage;
              globalThis.postMessage = ({ answer }) => {
                globalThis.postMessage = send;
                resolve(JSON.parse(answer));
              };
              globalThis.onmessage({ data: { id: 0, request: JSON.stringify(request) } });
            })""",
            {"do": "run", "recipe": MANY["fork of a scenario"]},
        )
        expected = run(MANY["fork of a scenario"], scenario_data())
        assert answer["result"]["sha256"] == expected["sha256"]

    def test_sandbox_link_opens_below_the_sub_path(self, opened: Published, made: Path) -> None:
        """The worker, Pyodide and the core archive must be loaded by relative URLs."""
        linked = recipe({"propose": {"at": "n1", "value": "linked"}}, seed=41)
        opened.follow(f"#sandbox={packed(linked)}")
        expect(opened.page.locator("#ring .result-chosen")).to_contain_text("linked")
        for kind, name in ("pyodide", "pyodide.asm.wasm"), ("app", "core.zip"):
            assert (f"{opened.url}{folder_of(made, kind).name}/{name}", 200) in opened.asked

    def test_an_exercise_is_checked(self, opened: Published) -> None:
        page = opened.page
        opened.follow("#write=3")
        replace_code(page, SOLUTIONS["pick_value"])
        page.keyboard.press("ControlOrMeta+Enter")
        expect(page.locator("[data-verdict=passed]")).to_be_visible(timeout=180_000)
        page.locator(".write .guide-close").click()

    def test_a_recorded_run_opens(self, opened: Published) -> None:
        """Python's http.server does not support range requests."""
        opened.follow("#run=20260101-a-run")
        expect(opened.page.locator(".title")).to_contain_text(
            "An acceptor is killed after it wrote its promise"
        )
        opened.page.get_by_role("button", name="Details").click()
        expect(opened.page.locator("#now-title")).to_contain_text("of 468")
        choose(opened.page, "Latency")
        expect(opened.page.locator(".latency-summary")).to_contain_text("Faults: 5.")
        assert any("/runs/20260101-a-run/" in url for url, _ in opened.asked)

    def test_no_request_fails_and_the_console_is_clean(self, opened: Published) -> None:
        """This test must be the last in its class, because it checks what the others have caused."""
        assert opened.complaints == []
        assert [entry for entry in opened.asked if entry[1] >= 400] == []
        assert len(opened.asked) > 40
        assert [url for url, _ in opened.asked if not url.startswith(opened.url)] == []


def test_site_without_pyodide_says_what_is_missing(
    browser: Browser, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A static site has no server that could compute the sandbox instead."""
    hide_pyodide(monkeypatch)
    small_site(tmp_path / "lab", "basic")
    with served(tmp_path) as url, visiting(browser, f"{url}lab/") as visit:
        page = visit("#story=basic")
        choose(page, "Sandbox")
        expect(page.locator("body")).to_contain_text("This site was built without the sandbox.")
        expect(page.locator("body")).to_contain_text("make pyodide")


def test_site_that_was_built_without_node_js_works(
    browser: Browser, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    assert small_site(tmp_path / "lab", "tour", "multi-leader-crash").why_unbundled is not None
    with served(tmp_path) as url, visiting(browser, f"{url}lab/") as visit:
        page = visit("#story=multi-leader-crash")
        expect(page.locator(".slot-grid")).to_be_visible()
        page.evaluate(f"location.hash = '#sandbox={packed(recipe(seed=41))}'")
        expect(page.locator(".run-bar")).to_contain_text("Seed 41", timeout=180_000)
