"""The web UI's Kill button kills a real container. Needs both Docker and Chromium."""

import re
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, expect

from tests.support.docker_lab import Lab, lab_that_is_up
from tests.support.web.page import choose, node, visiting
from tests.support.web.sandbox import answer, do, done, select
from tests.support.web.server import lab_web

NODE_COUNT = 3


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    """Three nodes in containers."""
    with lab_that_is_up(NODE_COUNT, tmp_path_factory.mktemp("home")) as found:
        yield found


@pytest.mark.browser
def test_kill_button_kills_a_container_and_the_web_ui_shows_it(browser: Browser, lab: Lab) -> None:
    with (
        lab_web(lab.home, "--nodes", str(NODE_COUNT)) as (site, _),
        visiting(browser, site.url) as visit,
    ):
        page = visit(f"#token={site.token}")
        choose(page, "Live cluster")
        page.get_by_role("button", name="Start a live run").click()
        expect(page.locator(".run-title")).to_have_text("A live run of 3 containers")
        expect(page.locator("#panel")).to_contain_text("real containers")
        select(page, "n1")
        do(page, "Kill")
        expect(page.get_by_role("alertdialog")).to_contain_text("the container of n1")
        assert lab.inspect(1)["State"]["Running"]
        do(page, "Cancel")
        expect(page.get_by_role("alertdialog")).to_have_count(0)
        page.keyboard.press("k")
        expect(page.locator("#confirm")).to_be_focused()
        page.keyboard.press("Enter")
        expect(answer(page)).to_contain_text("exit code 137")
        state = lab.inspect(1)["State"]
        assert (state["Running"], state["ExitCode"]) == (False, 137)
        expect(node(page, "n1")).to_have_class(re.compile(r"\bdown\b"))
        expect(page.locator(".acceptors tr.down th")).to_contain_text("n1")
        do(page, "Start")
        done(page, "start n1")
        assert lab.inspect(1)["State"]["Running"]
        page.get_by_role("button", name="End the run").click()
        expect(page.locator(".ended")).to_be_visible()
