"""The verdict of a recorded run at each event, with its evidence or the reason why it is unknown."""

import json
import re
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from orchestrator.course.assets.stories import story_files
from paxos.events import event_id_of, narrate
from tests.support.web.page import choose, expect_verdict, settled
from tests.support.web.replay import place, reopened, run, shared
from tests.support.web.server import recorded, write_run
from tests.support.web.tools import BROKEN, PARTITION

__all__ = ["shared"]


@pytest.fixture(scope="module")
def address(three_runs: str) -> str:
    return three_runs


class TestVerdict:
    def test_a_run_opens_at_its_violation_with_the_evidence(self, shared: Page) -> None:
        page = reopened(shared, run(BROKEN))
        expect(page.locator(".run-bar .verdict-violated")).to_be_visible()
        expect(page.locator(".chip.point.violation").first).to_be_visible()
        violations = page.locator(".violations > li")
        expect(violations.first).to_contain_text("R4")
        quotes = violations.first.locator("button")
        assert quotes.count() >= 2
        text = quotes.first.inner_text()
        expect(page.locator(".rules .rule-violated")).to_have_count(1)
        quotes.first.click()
        expect(page.locator(".sentence")).to_have_text(text, use_inner_text=True)
        page.keyboard.press("End")
        expect(page.locator(".rules .rule-violated")).to_have_count(2)

    def test_the_verdict_follows_the_cursor(self, shared: Page) -> None:
        page = reopened(shared, run(BROKEN))
        settled(page)
        violated = page.locator(".happening h2").inner_text()
        expect(page.locator(".verdict > h3 .verdict-violated")).to_be_visible()
        expect(page.locator("#tab-verdict")).to_contain_text("✗")
        page.keyboard.press("ArrowLeft")
        expect_verdict(page, "so-far")
        expect(page.locator(".rules .rule-violated")).to_have_count(0)
        expect(page.locator("#tab-verdict")).to_contain_text("✓")
        page.get_by_role("button", name="Go to the next of 2 later violations").click()
        expect(page.locator(".happening h2")).to_have_text(violated, use_inner_text=True)
        expect(page.locator(".rules .rule-violated")).to_contain_text("R4")

    def test_the_expected_behaviour_is_stated_by_the_rule_alone(self, shared: Page) -> None:
        """n3 logs that it must propose the lower report, which the headline must not repeat."""
        page = reopened(shared, "#story=broken--lowest-report-by-hand&at=n3/1/24")
        violations = page.locator(".violations > li")
        expect(violations).to_have_count(1)
        expect(violations).to_contain_text("the highest-ballot value in the Promises")
        quotes = violations.locator("ol button")
        expect(quotes).to_have_count(2)
        expect(quotes.first).to_contain_text("reports that it accepted 'pear' at 1.n2")
        expect(quotes.last).to_have_text("n3 sends Accept(1.n3, 'apple') to n1.")
        expect(page.locator(".sentence")).to_have_text("n3 sends Accept(1.n3, 'apple') to n1.")
        expect(page.locator(".happening .chip.point")).to_have_text("Violation")

    def test_a_run_that_could_not_be_checked_says_why(self, shared: Page) -> None:
        page = reopened(shared, run(PARTITION))
        # Beside the question that the run opens with no verdict is shown.
        page.keyboard.press("ArrowRight")
        expect(page.locator(".run-bar .verdict-unknown")).to_be_visible()
        expect(page.locator(".verdict")).to_contain_text("Why the result is unknown")

    def test_expectations_link_to_the_events_that_met_them(
        self, shared: Page, tmp_path: Path
    ) -> None:
        events = recorded("local-late-proposer")
        folder = write_run(tmp_path, "expected", events)
        path = folder / "verdict.json"
        verdict = json.loads(path.read_text("utf-8"))
        index = place(events, "value_learned")
        met = {"expectation": "it was learned", "met": True, "evidence": event_id_of(events[index])}
        missed = {"expectation": "it rained", "met": False, "evidence": "the sun shone"}
        verdict["expectations"] = [
            {**met, "kind": "must_happen"},
            {**missed, "kind": "expectation"},
        ]
        path.write_text(json.dumps(verdict), encoding="utf-8")
        page = reopened(shared, run(PARTITION))
        choose(page, "Runs")
        page.locator("input[type=file]").set_input_files(sorted(folder.iterdir()))
        items = page.locator(".expectations li")
        # Before the end they would spoil it.
        expect(page.locator(".run-title")).to_contain_text("A late proposer")
        expect(items).to_have_count(0)
        page.keyboard.press("End")
        expect(items.nth(0)).to_contain_text("must happen")
        expect(items.nth(1).get_by_role("img", name="not met")).to_be_visible()
        items.nth(0).get_by_role("button").click()
        expect(page.locator(".sentence")).to_have_text(narrate(events[index]), use_inner_text=True)

    def test_a_recorded_run_links_to_the_shortest_counterexample(
        self, shared: Page, tmp_path: Path
    ) -> None:
        files = story_files("broken--accept-below-promise")
        for name in ("events.jsonl", "run.json", "verdict.json", "why.json"):
            (tmp_path / name).write_bytes(files[name])
        page = reopened(shared, run(PARTITION))
        choose(page, "Runs")
        page.locator("input[type=file]").set_input_files(sorted(tmp_path.iterdir()))
        expect(page.locator(".violations")).to_contain_text("R1")
        expect(page.locator(".run-title")).to_have_text(
            "An acceptor that breaks its promise lets two values win"
        )
        page.get_by_role("button", name="See the shortest counterexample for this bug").click()
        expect(page).to_have_url(re.compile("#story=broken--accept-below-promise-shortest"))
        expect(page.locator(".run-bar .verdict-violated")).to_be_visible()
        page.evaluate("hash => { location.hash = hash; }", run(BROKEN))
        expect(page.locator(".violations")).to_contain_text("R4")
        expect(page.get_by_role("button", name="See the shortest counterexample")).to_have_count(0)
