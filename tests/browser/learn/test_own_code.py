"""Runs of a user's own code: "Run my Paxos" in the sandbox, and a recorded run."""

import json
import re

import pytest
from playwright.sync_api import expect

from tests.support.core.exercise_answers import UNSAFE
from tests.support.web.accessibility import assert_accessible
from tests.support.web.lessons import replace_code
from tests.support.web.page import MARKUP, action, choose, drop, expect_verdict, visiting
from tests.support.web.sandbox import unpacked
from tests.support.web.server import recorded, text_of
from tests.support.web.stage import CALM

LAPTOP = {"viewport": {"width": 1366, "height": 650}, **CALM}
STARTS_PYTHON_MS = 90_000
HEAD = "def on_prepare(self, source, message):\n    "


def propose(page, node):
    page.locator(".toolbar").get_by_role("button", name="Propose").click(timeout=STARTS_PYTHON_MS)
    page.locator(".toolbar-row").get_by_role("button", name=node).click()


def repeat_with(page, source):
    replace_code(page, source)
    choose(page, "Sandbox")
    action(page, "repeat-mine").click()


@pytest.mark.timeout(400)
def test_the_sandbox_runs_the_answers_and_only_in_the_tab(browser, sandbox_address):
    with visiting(browser, sandbox_address) as visit:
        page = visit("#write=1", fresh=True, **LAPTOP)
        bodies = []
        page.on("request", lambda request: bodies.append(request.post_data))
        replace_code(page, f"{HEAD}return message.round\n")
        action(page, "run-mine").click()
        propose(page, "n1")
        action(page, "go-to-error").click()
        expect(page.locator(".error-line")).to_contain_text("round")

        repeat_with(page, UNSAFE["promise-without-write"][1] + "# my own\n")
        expect_verdict(page, "violated", timeout=STARTS_PYTHON_MS)
        expect(page.locator(".own-code")).to_contain_text("on_accept")
        assert_accessible(page)
        page.get_by_role("button", name="Show the Python").click()
        expect(page.locator(".own-source")).to_contain_text("# my own")
        page.keyboard.press("Escape")

        expect(page).to_have_url(re.compile("#sandbox="))
        assert "my own" not in json.dumps(unpacked(page.url))
        action(page, "edit-answers").click()
        expect(page).to_have_url(re.compile("#write"))
        page.go_back()
        expect(action(page, "edit-answers")).to_be_visible()
        expect_verdict(page, "violated")
        expect(action(page, "run-link")).to_have_count(0)
        page.reload()
        expect_verdict(page, "violated", timeout=STARTS_PYTHON_MS)
        expect(action(page, "edit-answers")).to_be_visible()
        # Without the tab's saved runs, the URL is a link like anyone else's.
        page.add_init_script("sessionStorage.clear()")
        page.reload()
        expect(action(page, "run-link")).to_be_visible()
        expect(page.locator("#ring")).to_have_count(0)
        action(page, "run-link").click()
        expect_verdict(page, "violated", timeout=STARTS_PYTHON_MS)

        action(page, "edit-answers").click()
        replace_code(page, f"{HEAD}return sum(iter(int, 1))\n")
        action(page, "run-mine").click()
        action(page, "edit-answers").wait_for(timeout=STARTS_PYTHON_MS)
        propose(page, "n1")
        action(page, "stop-answers").click()
        expect(action(page, "edit-answers")).to_be_visible()
        assert not any(bodies)


@pytest.mark.timeout(400)
def test_the_sandbox_offers_a_run_that_fails_for_a_wrong_answer(browser, sandbox_address):
    with visiting(browser, sandbox_address) as visit:
        page = visit("#write=1", **LAPTOP)
        replace_code(page, UNSAFE["promise-anything"][1])
        action(page, "run-mine").click()
        action(page, "find-failing-run").click(timeout=STARTS_PYTHON_MS)
        expect(page.locator("#ring .result-broken")).to_be_visible(timeout=STARTS_PYTHON_MS)
        expect(page.locator("[data-aspect=harm]")).to_have_attribute("aria-pressed", "true")
        page.locator("#back-to-code").click()
        expect(page.locator("[data-exercise=on_prepare] .failed-call")).to_be_visible()

        page.get_by_role("button", name="Reset").click()
        action(page, "run-mine").click()
        action(page, "edit-answers").wait_for(timeout=STARTS_PYTHON_MS)
        expect(action(page, "find-failing-run")).to_have_count(0)


def test_a_recorded_file_is_shown_as_text_and_cannot_be_explored(visit):
    page = visit("#story=basic")
    table = {"classes": {"name": MARKUP, "sha256": "0", "text": f"# {MARKUP}"}}
    lines = text_of(recorded("local-crash-after-promise"))
    drop(page, {"events.jsonl": lines, "run.json": json.dumps(table)})
    expect(page.locator(".own-code")).to_contain_text(MARKUP[:40])
    action(page, "show-own-code").click()
    expect(page.locator(".own-source")).to_have_text(f"# {MARKUP}")
    page.keyboard.press("Escape")
    page.get_by_role("tab", name="Commands").click()
    expect(page.locator("[data-refused=explore]")).to_be_visible()
