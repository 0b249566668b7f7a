"""The web UI's messages when a file is slow to load, or does not load."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.web.accessibility import assert_clean
from tests.support.web.intercept import HeldRequest, intercept
from tests.support.web.page import action, choose, drop, visiting
from tests.support.web.sandbox import packed, recipe

FAILURES = {
    "sandbox": (f"#sandbox={packed(recipe())}", "sandbox.json", "sandbox.json", "#ring .node"),
    "story": ("#story=basic", "basic/events.jsonl", "basic/events.jsonl", "#ring .node"),
    "module": ("#exhibit=gaps.4", "multi/run.js", "Multi-Paxos", ".slot-grid"),
    "styles": ("#exhibit=gaps.4", "multi/multi.css", "Multi-Paxos", ".slot-grid"),
    "exercises": ("#write=1", "exercises.json", "exercises.json", ".cm-content"),
    "editor": ("#write=1", "codemirror.js", "the editor", ".cm-content"),
    "variants": ("#variants", "variants.json", "variants.json", ".variant-list"),
    "runs": ("#runs", "runs.json", "runs.json", ".chooser :text('no recorded runs')"),
    "catalogue": ("#story=basic", "catalogue.json", "catalogue.json", "#ring .node"),
}
"""The link, the file that it needs, that file's name in the error, and what the link shows."""


@pytest.fixture
def visit(browser, address):
    with visiting(browser, address, complains=False) as open_page:
        yield open_page


@pytest.mark.parametrize(("link", "file", "name", "shown"), FAILURES.values(), ids=FAILURES)
def test_dropped_request_is_repeated_and_a_lasting_failure_offers_another_try(
    visit, link, file, name, shown
):
    dropped_count, allowed_from = 0, float("inf")

    def respond(request):
        nonlocal dropped_count
        if dropped_count >= allowed_from:
            return request.continue_()
        dropped_count += 1
        return request.abort()

    page = visit(link, details=False, prepare=lambda new: intercept(new, f"*/{file}", respond))
    expect(page.get_by_role("alert")).to_contain_text(name)
    assert dropped_count > 1
    if "exhibit" in link:
        expect(page.locator(".sheet")).to_have_count(0)
    # The first request of the next try is dropped too.
    allowed_from = dropped_count + 1
    action(page, "retry").click()
    expect(page.locator(shown).first).to_be_visible()
    expect(page.get_by_role("alert")).to_have_count(0)


def test_page_says_why_a_run_is_not_listed(visit):
    problem = "logs/<b>mine</b> cannot be read"
    content = {"runs": [], "read_problem": problem}

    def prepare(page):
        intercept(page, "*/runs.json", lambda request: request.fulfill_json(content))

    page = visit("#runs", details=False, prepare=prepare)
    expect(page.locator("[data-runs-problem]")).to_contain_text(problem)
    expect(page.locator(".chooser")).not_to_contain_text("no recorded runs")
    page.evaluate("location.hash = '#run=mine'")
    expect(page.get_by_role("alert")).to_contain_text(problem)

    del content["read_problem"]
    page = visit("#runs", details=False, prepare=prepare)
    expect(page.locator(".chooser")).to_contain_text("no recorded runs")
    expect(page.locator("[data-runs-problem]")).to_have_count(0)


def test_failed_download_does_not_lose_the_moves_of_a_challenge(visit):
    def start_challenge():
        page.evaluate("location.hash = '#exhibit=two-phases.99'")
        page.locator("[data-learn=sandbox]").click()

    page = visit("#lessons", details=False, reduced_motion="reduce")
    start_challenge()
    expect(page).to_have_url(re.compile("#sandbox=."))
    page.evaluate("""async () => {
        const { CHALLENGES } = await import("/state/challenges.js");
        const { commands } = CHALLENGES["two-phases"].recipe;
        const move = { after: commands.at(-1)?.after ?? 6, do: { propose: { at: "n2", value: "mine" } } };
        localStorage.setItem("moves-of-two-phases", JSON.stringify([...commands, move]));
        location.hash = "#lessons";
    }""")
    dropping = intercept(page, "*/sandbox.json", HeldRequest.abort)
    page.reload()
    start_challenge()
    expect(action(page, "retry")).to_be_visible()
    dropping.detach()
    with page.expect_request("**/sandbox/compute") as request:
        action(page, "retry").click()
    assert "mine" in request.value.post_data


@pytest.mark.parametrize("held", ["boot.js", "main.js", "runs.json"])
def test_slow_start_reports_no_failure(browser, address, held):
    with browser.new_context() as context:
        page = context.new_page()
        page.route(f"**/{held}", lambda _route: None)
        with page.expect_request(f"**/{held}"):
            page.goto(f"{address}#runs", wait_until="commit")
        expect(page.locator(".splash .loading, .chooser")).to_be_visible()
        page.evaluate("document.querySelector('.stays')?.getAnimations()[0]?.finish()")
        text = page.locator("#page").inner_text()
    assert "Loading…" in text
    assert not [claim for claim in ("was lost", "did not load", "not available") if claim in text]


def test_error_is_not_hidden_by_the_list_of_runs(visit):
    def expect_readable(text):
        expect(page.get_by_role("alert")).to_contain_text(text)
        # This waits until no other element covers it.
        page.get_by_role("alert").hover()

    page = visit("#run=deleted", details=False)
    expect_readable("deleted")
    assert page.url.endswith("#run=deleted")
    assert_clean(page, "light")
    page = visit("#story=basic", details=False)
    choose(page, "Runs")
    drop(page, {"notes.jsonl": "Buy milk\n"})
    expect_readable("notes.jsonl")
