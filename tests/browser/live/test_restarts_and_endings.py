"""An open tab follows the end of a run, a restart of the server and a new token."""

import contextlib
import os
import re
import signal
import urllib.parse

import pytest
from playwright.sync_api import expect

from orchestrator.admin.live_client import run_owners
from orchestrator.utils.paths import LabPaths
from tests.support.terminal import UP, terminal
from tests.support.web.live_web import live_web
from tests.support.web.page import action, choose, veil, visiting
from tests.support.web.server import lab_web
from tests.support.web.stage import say

__all__ = ["terminal"]


@pytest.fixture
def open_live(browser):
    """A function that opens the printed URL and clicks Live cluster."""
    with contextlib.ExitStack() as opened:

        def open_at(url):
            address, hash_, fields = url.partition("#")
            # The browser writes each failed request to its console.
            visit = opened.enter_context(visiting(browser, address, complains=False))
            page = visit(hash_ + fields, details=False)
            choose(page, "Live cluster")
            return page

        yield open_at


def port_of(site):
    return urllib.parse.urlsplit(site.url).port


def expect_commands(page):
    expect(page.locator(".chip.now")).to_be_visible()
    expect(page.locator("#tool-kill")).to_be_visible()


def expect_end(page, run):
    expect(page.locator(".ended")).to_have_attribute("data-run", run)
    expect(page.locator("[data-feed], .chip.now, #tool-kill")).to_have_count(0)


def test_tab_that_was_hidden_or_elsewhere_reports_the_end_and_finds_the_next_run(
    terminal, open_live
):
    terminal.done(UP)
    with live_web(terminal.home) as site:
        page = open_live(site.opened)
        expect_commands(page)
        run = site.live()["run"]
        veil(page, hidden=True)
        terminal.done("down")
        veil(page, hidden=False)
        expect_end(page, run)

        terminal.done(UP)
        expect_commands(page)
        run = site.live()["run"]
        choose(page, "Sandbox")
        terminal.done("down")
        choose(page, "Live cluster")
        expect_end(page, run)
        action(page, "open-run").click()
        expect(page).to_have_url(re.compile(f"#run={run}"))


def test_caption_invites_a_proposal_only_while_the_tab_can_give_one(terminal, open_live):
    terminal.done(UP)
    with live_web(terminal.home) as site:
        expect(say(open_live(site.url))).to_contain_text("must agree")
        page = open_live(site.opened)
        expect(say(page)).to_contain_text("Click a node")
        run = site.live()["run"]
        # A hidden tab gets no closing events, so its log stays the same.
        veil(page, hidden=True)
        terminal.done("down")
        veil(page, hidden=False)
        expect_end(page, run)
        expect(say(page)).to_contain_text("must agree")


def test_tab_reports_a_run_that_ended_while_the_server_was_stopped(terminal, open_live):
    terminal.done(UP)
    with lab_web(terminal.home) as (site, _):
        page = open_live(site.opened)
        expect_commands(page)
        run = site.live()["run"]
    expect(page.locator('[data-feed="lost"]')).to_be_visible()
    terminal.done("down")
    with lab_web(terminal.home, port=port_of(site)):
        expect_end(page, run)
        expect(action(page, "open-run")).to_be_visible()
        # Without this notice, the empty disks of new nodes would look like a loss of data.
        expect(page.locator(".ended .throwaway")).to_be_visible()
        # The terminal is outside the clone, where make would fail.
        hint = page.locator("[data-stopped] code")
        expect(hint).to_contain_text("paxos-lab up --world local --nodes 3")


def test_tab_offers_no_saved_run_after_the_daemon_was_killed(terminal, open_live):
    terminal.done(UP)
    with live_web(terminal.home) as site:
        page = open_live(site.opened)
        expect_commands(page)
        (daemon,) = run_owners(LabPaths(terminal.home))
        os.kill(daemon.process, signal.SIGKILL)
        expect_end(page, daemon.run)
        expect(action(page, "open-run")).to_have_count(0)


def test_tab_starts_its_own_nodes_again_after_an_end_and_after_a_killed_daemon(tmp_path, open_live):
    with live_web(tmp_path, world="local", nodes=3) as site:
        page = open_live(site.opened)
        action(page, "begin-run").click()
        expect_commands(page)
        page.reload()
        expect_commands(page)
        first = site.live()["run"]
        assert site.post("live/end", {})[0] == 200
        expect_end(page, first)
        expect(action(page, "open-run")).to_be_visible()

        action(page, "begin-run").click()
        expect_commands(page)
        (daemon,) = run_owners(LabPaths(tmp_path))
        os.kill(daemon.process, signal.SIGKILL)
        expect_end(page, daemon.run)
        expect(action(page, "open-run")).to_have_count(0)

        action(page, "begin-run").click()
        expect_commands(page)
        assert site.live()["run"] not in {None, first, daemon.run}


def test_tab_finds_a_new_cluster_and_takes_the_new_token_after_a_restart(terminal, open_live):
    with lab_web(terminal.home, "--nodes", "3") as (first, _):
        page = open_live(first.opened)
        action(page, "begin-run").click()
        expect_commands(page)
        run = first.live()["run"]
    expect_end(page, run)
    # The button goes once the tab has found that the server is gone.
    expect(action(page, "begin-run")).to_have_count(0)
    terminal.done(UP)
    with lab_web(terminal.home, port=port_of(first)) as (second, _):
        expect_commands(page)
        expect(action(page, "end-run")).to_contain_text("stop the nodes")
        action(page, "end-run").click()
        expect(page.locator(".trouble")).to_contain_text("token")
        page.goto(second.opened)
        expect(page.locator(".trouble")).to_have_count(0)
        expect(page).to_have_url(f"{second.url}#live")
        page.locator("#tool-kill").click()
        page.locator(".tool-nodes").get_by_role("button", name="n3").click()
        terminal.done("exits n3 --code 137")


def test_read_only_tab_gets_commands_from_the_pasted_url(terminal, open_live):
    with live_web(terminal.home) as site:
        page = open_live(site.url)
        expect(page.locator(".start")).to_have_attribute("data-world", "local")
        expect(action(page, "begin-run")).to_have_count(0)
        page.goto(site.opened)
        expect(action(page, "begin-run")).to_be_visible()
        expect(page).to_have_url(f"{site.url}#live")
