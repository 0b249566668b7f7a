"""A class watches a partition, stops inside it, and later tries to overwrite the chosen value."""

import os
import subprocess

import pytest
from playwright.sync_api import expect

from tests.support.docker_lab import lab_of
from tests.support.terminal import Terminal, ended
from tests.support.web.page import action, choose, expect_verdict, visiting
from tests.support.web.server import lab_web
from tests.support.web.stage import CALM

pytestmark = [pytest.mark.browser, pytest.mark.thorough, pytest.mark.timeout(900)]

LIMIT_MS = 180_000
MEMBERS = ["n1", "n2", "n3", "n4", "n5"]


def volumes_with_apple(lab):
    nodes = []
    for number, name in enumerate(MEMBERS, start=1):
        chunks, _ = lab.api.get_archive(lab.layout.container_name(number), "/state")
        if b"apple" in b"".join(chunks):
            nodes.append(name)
    return nodes


def watch_partition(lab, terminal, page):
    watched = page.locator(".watched[data-scenario=partition]")
    with terminal.begin("scenario partition --step", stdin=subprocess.PIPE) as run:
        try:
            expect(page.locator("#say [data-stop]")).to_contain_text("apple", timeout=LIMIT_MS)
            page.keyboard.press("g")
            expect(page.locator("#ring .wall")).to_have_count(1)
            expect(page.locator(".node[data-node=n3]")).to_contain_text("apple")
            expect(page.locator(".node[data-node=n4]")).not_to_contain_text("apple")
            assert volumes_with_apple(lab) == ["n1", "n2", "n3"]
            terminal.done("down", 2)
            run.stdin.write("\n")
            ended(run)
        finally:
            run.terminate()
    expect(watched).to_have_attribute("data-result", "ok")
    page.keyboard.press("g")
    expect_verdict(page, "held")
    expect(page.locator("#ring .wall")).to_have_count(0)


def test_partition_is_watched_and_its_value_survives_a_restart(browser, tmp_path):
    with lab_of(len(MEMBERS), tmp_path) as lab:
        terminal = Terminal(lab.home, int(os.environ["PAXOS_LAB_PORT_BASE"]), has_engine=True)
        try:
            terminal.done("up")
            with lab_web(lab.home) as (site, _), visiting(browser, site.url) as visit:
                page = visit(f"#token={site.token}", **CALM)
                choose(page, "Live cluster")
                watch_partition(lab, terminal, page)
                assert "apple" in terminal.done("state")
                assert "learned 'apple'" in terminal.done("state --records n4")
                action(page, "leave-scenario").click()
                expect(page.locator("#tool-kill")).to_be_visible(timeout=LIMIT_MS)
            terminal.done("down")
            terminal.done("up")
            assert "'apple' is chosen" in terminal.done("propose n3 pear --instance 1")
            assert terminal.down()["verdict"] == "ok"
        finally:
            lab.run("down")
