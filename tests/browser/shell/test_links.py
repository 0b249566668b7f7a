"""Links: a URL opens a run at an event, and the URL that was entered last wins."""

import re
from itertools import pairwise

import pytest
from playwright.sync_api import Page, expect

from paxos.events import event_id_of, narrate
from tests.support.web.intercept import HeldRequest, intercept
from tests.support.web.page import Visit, choose, settled
from tests.support.web.replay import moment, place, reopened, run, sentence, shared
from tests.support.web.sandbox import open_recipe, recipe
from tests.support.web.server import recorded
from tests.support.web.tools import CRASH, PARTITION

__all__ = ["shared"]


@pytest.fixture(scope="module")
def address(three_runs: str) -> str:
    return three_runs


class TestAddress:
    def test_a_link_restores_the_moment(self, shared: Page, visit: Visit) -> None:
        page = reopened(shared, run(CRASH))
        for _ in range(5):
            page.keyboard.press("Shift+ArrowRight")
        options = page.get_by_label("Instance").locator("option")
        assert options.count() > 2
        page.get_by_label("Instance").select_option(index=1)
        expect(page).to_have_url(re.compile("instance="))
        other = visit(page.evaluate("location.hash"))
        expect(other.locator(".sentence")).to_have_text(sentence(page), use_inner_text=True)
        assert moment(other) == moment(page)
        chosen = "element => element.value"
        assert other.get_by_label("Instance").evaluate(chosen) != "0"

    def test_a_pasted_link_is_followed(self, shared: Page) -> None:
        events = recorded("local-partition")
        index = place(events, "value_learned")
        page = reopened(shared, run(CRASH))
        expect(page.locator(".sentence")).to_be_visible()
        page.evaluate(
            "hash => { location.hash = hash; }", run(PARTITION, at=event_id_of(events[index]))
        )
        expect(page.locator(".sentence")).to_have_text(narrate(events[index]), use_inner_text=True)

    def test_a_newly_entered_url_is_not_overwritten(self, visit: Visit) -> None:
        """The page may be drawn before the browser sends the hashchange event."""
        late = """
            window.toldOf = new Promise((told) => {
                window.addEventListener("hashchange", (event) => {
                    if (event.isTrusted) event.stopImmediatePropagation();
                    told();
                });
            });
        """
        page = visit(run(CRASH), prepare=lambda page: page.add_init_script(late))
        expect(page).to_have_url(re.compile("#run="))
        entered = run(PARTITION)
        page.evaluate("hash => { location.hash = hash; }", entered)
        page.evaluate("window.toldOf")
        page.keyboard.press("ArrowRight")
        settled(page)
        assert page.evaluate("location.hash") == entered
        page.evaluate("() => { window.dispatchEvent(new HashChangeEvent('hashchange')); }")
        expect(page.locator(".run-title")).to_contain_text("Three nodes here, two there")
        page.keyboard.press("End")
        expect(page).to_have_url(re.compile(f"{entered}&at="))

    def test_fast_stepping_writes_the_final_position_to_the_url(self, visit: Visit) -> None:
        """Browsers reject or ignore more than about 100 changes of the URL in half a minute."""
        noted = """
            window.writtenMs = [];
            window.aheadMs = 0;
            const now = performance.now.bind(performance);
            performance.now = () => now() + window.aheadMs;
            const write = history.replaceState;
            history.replaceState = function (...given) {
                window.writtenMs.push(performance.now());
                return write.apply(this, given);
            };
        """
        page = visit(run(CRASH), prepare=lambda page: page.add_init_script(noted))
        for step in range(45):
            if step == 40:
                page.evaluate("window.aheadMs = 15_000")
            page.keyboard.press("ArrowRight")
            settled(page)
        events = recorded("local-crash-after-promise")
        position = int(page.get_by_label("Event", exact=True).input_value())
        expect(page).to_have_url(re.compile(f"{run(CRASH, at=event_id_of(events[position]))}$"))
        written = page.evaluate("window.writtenMs")
        assert len(written) > 35
        assert min(late - soon for soon, late in pairwise(written[34:])) > 400

    @pytest.mark.parametrize(
        ("section", "link"), [("Lessons", "#lessons"), ("Tour", "#intro"), ("Sandbox", "#sandbox")]
    )
    def test_a_section_chosen_during_the_first_load_stays_open(self, visit, section, link):
        page, held = visit("", details=False), []
        holding = intercept(page, "*/catalogue.json", held.append)
        page.reload()
        page.get_by_role("navigation").get_by_role("button", name=section, exact=True).click()
        held[0].continue_()
        holding.detach()
        expect(page).to_have_url(re.compile(link))
        expect(page.locator(".listing" if section == "Lessons" else "#ring")).to_be_visible()
        expect(page.locator(".trouble, .welcome")).to_have_count(0)

    def test_the_latest_url_wins_over_one_that_is_still_loading(self, visit: Visit) -> None:
        held: list[HeldRequest] = []
        page = visit(
            "#story=tour", prepare=lambda page: intercept(page, "*/runs.json", held.append)
        )
        page.evaluate("hash => { location.hash = hash; }", run(CRASH))
        settled(page)
        title = page.locator(".run-title").inner_text()
        page.evaluate("() => { location.hash = '#story=tour&instance=1'; }")
        settled(page)
        assert len(held) == 1
        with page.expect_response("**/runs.json"):
            held[0].continue_()
        # What it leads to is asked for at once, if at all.
        page.evaluate("async () => { await fetch('catalogue.json'); }")
        settled(page)
        expect(page.locator(".busy")).to_have_count(0)
        assert page.locator(".run-title").inner_text() == title
        assert page.evaluate("location.hash").startswith("#story=tour")

    def test_a_sandbox_link_wins_over_a_story_that_is_still_loading(self, sandbox: Page) -> None:
        page, held, log = sandbox, [], "**/stories/basic/events.jsonl*"
        page.route(log, lambda route: held.append(route), times=1)  # noqa: PLW0108
        with page.expect_request(log):
            page.evaluate("() => { location.hash = '#story=basic'; }")
        open_recipe(page, recipe(seed=2))
        with page.expect_request_finished(lambda request: request == held[0].request):
            held[0].continue_()
        for _ in range(3):
            page.evaluate("async () => { await fetch('catalogue.json'); }")
            settled(page)
        assert page.evaluate("location.hash").startswith("#sandbox=")

    def test_a_sheet_closes_when_a_link_or_a_choice_leads_elsewhere(self, shared: Page) -> None:
        """The sheet is about the previous run, and its own link would replace the new one."""
        page = reopened(shared, run(CRASH))
        sheet = page.locator(".sheet")
        for name in ("Compare", "Export", "Shortcuts"):
            choose(page, name)
            expect(sheet).to_have_count(1)
            page.evaluate("hash => { location.hash = hash; }", run(PARTITION))
            expect(page.locator(".run-title")).to_contain_text("Three nodes here, two there")
            expect(sheet).to_have_count(0)
            page.evaluate("hash => { location.hash = hash; }", run(CRASH))
            expect(page.locator(".run-title")).to_contain_text("An acceptor is killed")
        events = recorded("local-crash-after-promise")
        choose(page, "Compare")
        page.evaluate("hash => { location.hash = hash; }", run(CRASH, at=event_id_of(events[9])))
        expect(page.locator(".sentence")).to_have_text(narrate(events[9]), use_inner_text=True)
        expect(sheet).to_have_count(0)
        choose(page, "Compare")
        choose(page, "Sandbox")
        expect(page.locator("main.mode-sandbox")).to_be_visible()
        expect(sheet).to_have_count(0)

    def test_an_invalid_link_shows_an_error_and_a_run(self, shared: Page) -> None:
        page = reopened(shared, "#nonsense=1")
        expect(page.get_by_role("alert")).to_contain_text("This link is not valid")
        expect(page.locator(".sentence")).to_be_visible()

    def test_a_moment_that_is_not_in_the_run_is_named(self, shared: Page) -> None:
        page = reopened(shared, run(PARTITION, at="n9/1/1"))
        expect(page.locator(".notice")).to_contain_text("has no event n9/1/1")
        expect(page.locator(".sentence")).to_be_visible()

    def test_a_link_to_a_missing_run_shows_an_error_and_the_other_runs(self, visit: Visit) -> None:
        page = visit(run("20200101-gone"))
        expect(page.get_by_role("alert")).to_contain_text("20200101-gone")
        expect(page.locator(".runs .run")).to_have_count(3)
