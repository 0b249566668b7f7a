"""Live cluster shows a scenario that a terminal runs on local processes."""

import contextlib
import signal
import subprocess

from playwright.sync_api import expect

from paxos.grading.exercises.file import assembled
from tests.support.core.exercise_answers import SOLUTIONS
from tests.support.terminal import UP, ended, terminal
from tests.support.web.live_web import live_web
from tests.support.web.page import action, choose, visiting
from tests.support.web.stage import CALM

__all__ = ["terminal"]

LIMIT_MS = 120_000
SHORT = """
version: 1
title: One proposal
nodes: 3
instances: [fruit]
steps:
  - propose: {name: apple, at: n1, value: apple}
"""
RECORD_KINDS = """
window.drawnKinds = new Set();
(function look() {
    for (const message of document.querySelectorAll("#ring .flight"))
        drawnKinds.add(message.ariaLabel.split(" ")[0]);
    requestAnimationFrame(look);
})();
"""
"""Keeps the kinds of message that the ring has drawn, in the order of their first appearance."""


@contextlib.contextmanager
def stepping(terminal, scenario):
    with terminal.begin(f"scenario {scenario} --world local --step", stdin=subprocess.PIPE) as run:
        try:
            yield run
        finally:
            run.terminate()


def skip_to_stop(page):
    expect(page.locator(".watched")).to_contain_text("waits for Enter", timeout=LIMIT_MS)
    action(page, "skip-to-now").click()
    expect(page.locator("[data-stop]")).to_be_visible()


def test_page_follows_scenarios_however_they_end(terminal, browser):
    terminal.done(UP)
    with live_web(terminal.home) as site, visiting(browser, site.url) as visit:
        page = visit(f"#live&token={site.token}", **CALM)
        watched = page.locator(".watched")
        expect(page.locator("#tool-kill")).to_be_visible()

        # These five nodes are another cluster than the three of the live run.
        with stepping(terminal, "partition") as run:
            expect(action(page, "watch-scenario")).to_be_visible(timeout=LIMIT_MS)
            expect(page.locator("#tool-kill")).to_be_visible()
            action(page, "watch-scenario").click()
            skip_to_stop(page)
            expect(page.locator("#tool-kill")).to_have_count(0)
            page.keyboard.press("g")
            expect(page.locator("#ring .wall")).to_have_count(1)
            expect(page.locator("[data-lag]")).to_have_count(0)
            run.send_signal(signal.SIGINT)
            expect(watched).to_contain_text("interrupted", timeout=LIMIT_MS)
            ended(run, 130)
        action(page, "leave-scenario").click()
        expect(page.locator("#tool-kill")).to_be_visible()

        # This scenario takes over the live run's cluster.
        short = terminal.home / "short.yaml"
        short.write_text(SHORT)
        terminal.done(f"scenario {short} --world local")
        expect(watched).to_have_attribute("data-scenario", "short")
        expect(watched).to_have_attribute("data-result", "ok")
        terminal.done("down")

        with stepping(terminal, "partition") as run:
            skip_to_stop(page)
            choose(page, "Export")
            page.get_by_role("button", name="Make the link").click()
            link = page.get_by_role("textbox", name="Link").input_value()
            page.reload()
            skip_to_stop(page)
            linked = visit(link[link.index("#") :], **CALM)
            expect(linked.locator("[data-stop]")).to_be_visible()
            expect(linked.locator(".go .primary")).not_to_have_text("Pause")
            linked.goto("about:blank")
            run.kill()
        expect(watched).to_have_attribute("data-state", "silent")
        expect(action(page, "leave-scenario")).to_be_visible()

        # The page has no other reason to fetch the list of runs again.
        terminal.done("scenario basic --world sim")
        page.locator("header .latest").click()
        latest = (terminal.home / "logs/latest").resolve().name
        expect(page.locator("header .title")).to_have_attribute("data-run", latest)


def test_page_plays_the_decision_before_a_stop_and_then_follows_live_commands(terminal, browser):
    mine, short = terminal.home / "mine.py", terminal.home / "short.yaml"
    mine.write_text(assembled(SOLUTIONS)[0])
    short.write_text(f"{SHORT}    look: Look at the disks.\n")
    terminal.done(f"{UP} --classes {mine}")
    with live_web(terminal.home) as site, visiting(browser, site.url) as visit:
        page = visit(
            f"#live&token={site.token}",
            details=False,
            prepare=lambda tab: tab.add_init_script(RECORD_KINDS),
        )
        watched, own_code = page.locator(".watched"), page.locator(".own-code")
        expect(own_code).to_contain_text("mine.py")
        action(page, "show-own-code").click()
        expect(page.locator(".own-source")).to_contain_text("class MyAcceptor")
        page.keyboard.press("Escape")

        with stepping(terminal, f"{short} --classes {mine}") as run:
            expect(watched).to_contain_text("waits for Enter", timeout=LIMIT_MS)
            expect(page.locator("#say [data-stop]")).to_contain_text("disks", timeout=LIMIT_MS)
            assert page.evaluate("[...window.drawnKinds]")[:4] == [
                "Prepare",
                "Promise",
                "Accept",
                "Accepted",
            ]
            page.locator(".go").get_by_role("button", name="Replay").click()
            expect(page.locator("#say [data-stop]")).to_have_count(0)
            action(page, "skip-to-now").click()
            expect(own_code).to_contain_text("mine.py")
            run.stdin.write("\n")
            ended(run)

        # The scenario has restarted the live run, which has had no command yet.
        for _ in range(2):
            page.wait_for_event("response", lambda response: response.url.endswith("live.json"))
        expect(watched).to_have_attribute("data-result", "ok")

        page.keyboard.press("Home")
        terminal.done("propose n1 fig")
        expect(watched.locator("[data-new-command]")).to_be_visible()

        page.keyboard.press("g")
        terminal.done("kill n3")
        expect(page.locator("#tool-kill")).to_be_visible()
        expect(watched).to_have_count(0)
        expect(own_code).to_contain_text("mine.py")


def test_start_card_does_not_name_the_classes_of_the_previous_run(terminal, browser):
    mine, short = terminal.home / "mine.py", terminal.home / "short.yaml"
    mine.write_text(assembled(SOLUTIONS)[0])
    short.write_text(f"{SHORT}    look: Look at the disks.\n")
    with live_web(terminal.home) as site, visiting(browser, site.url) as visit:
        # Without the token, leaving the scenario starts no live run, so the start card stays.
        page = visit("#live", **CALM)
        own_code = page.locator(".own-code")
        with stepping(terminal, f"{short} --classes {mine}") as run:
            expect(own_code).to_contain_text("mine.py", timeout=LIMIT_MS)
            action(page, "show-own-code").click()
            expect(page.locator(".algorithm-bug")).to_contain_text("mine.py")
            expect(page.locator(".own-source")).to_have_count(0)
            page.keyboard.press("Escape")
            run.stdin.write("\n")
            ended(run)
        expect(page.locator(".watched")).to_have_attribute("data-result", "ok")
        action(page, "leave-scenario").click()
        expect(page.locator(".watched")).to_have_count(0)
        expect(page.locator(".card.start")).to_be_visible()
        expect(own_code).to_have_count(0)
