"""The sandbox's engine in the web UI: background start, missing engine, and dropped logs."""

from playwright.sync_api import Browser, Page, expect

from tests.support.web.page import action, choose, drop, visiting
from tests.support.web.sandbox import offering, packed, recipe, without_engine
from tests.support.web.server import scripted, text_of


class TestEngine:
    def test_page_is_usable_while_the_engine_starts(
        self, browser: Browser, sandbox_address: str
    ) -> None:
        with visiting(browser, sandbox_address) as visit:
            static = {"available": True, "why": "", "pyodide": ""}
            page = visit("#story=tour", script=offering(static))
            expect(page.locator(".sentence")).to_be_visible()
            choose(page, "Sandbox")
            expect(page.get_by_role("progressbar")).to_be_visible()
            choose(page, "Back to the recorded run")
            page.keyboard.press("Shift+ArrowRight")
            expect(page.locator(".chip.point").first).to_be_visible()

    def test_pyodide_starts_only_when_the_server_cannot_compute_a_run(
        self, browser, sandbox_address
    ):
        with visiting(browser, sandbox_address, complains=False) as visit:
            page = visit(f"#sandbox={packed(recipe())}", fresh=True)
            expect(page.locator(".run-bar")).to_contain_text("Seed 7")
            assert not any("sandbox/" in worker.url for worker in page.workers)
            page.route("**/sandbox/compute", lambda route: route.fulfill(status=429, json={}))
            page.evaluate(f"location.hash = '#sandbox={packed(recipe(seed=8))}'")
            expect(page.locator(".run-bar")).to_contain_text("Seed 8", timeout=180_000)
            assert any("sandbox/" in worker.url for worker in page.workers)

    def test_missing_engine_is_explained(self, browser: Browser, sandbox_address: str) -> None:
        """A static site that was built without Pyodide has no engine."""
        with visiting(browser, sandbox_address) as visit:
            page = visit(script=without_engine("Pyodide is not there."))
            choose(page, "Sandbox")
            expect(page.locator(".start")).to_contain_text("Pyodide is not there.")
            expect(action(page, "make-run")).to_have_count(0)


class TestDropped:
    def test_dropped_log_is_checked_in_the_tab(self, sandbox: Page) -> None:
        events = scripted("R4-ignores-reported-values")
        drop(sandbox, {"mine.jsonl": text_of(events)})
        expect(sandbox.locator(".run-bar .verdict-violated")).to_be_visible()
        sandbox.get_by_role("tab", name="Verdict").click()
        sandbox.keyboard.press("End")
        expect(sandbox.locator(".violations")).to_contain_text("R4")
        choose(sandbox, "Sandbox")

    def test_logs_of_single_nodes_are_checked_together(self, sandbox: Page) -> None:
        """The evidence is spread over two logs, and neither shows the violation alone."""
        events = scripted("R4-ignores-reported-values")
        files = {
            f"{node}.jsonl": text_of(event for event in events if event["node"] == node)
            for node in {event["node"] for event in events}
        }
        drop(sandbox, files)
        expect(sandbox.locator(".happening")).to_contain_text(f"of {len(events)}")
        expect(sandbox.locator(".run-bar .verdict-violated")).to_be_visible()
        choose(sandbox, "Sandbox")
