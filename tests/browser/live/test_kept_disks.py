"""The Live cluster section on nodes that keep their disks between runs."""

import json
import re

import pytest
from playwright.sync_api import expect

from paxos.storage.segment_names import segment_name
from tests.support.terminal import terminal_in
from tests.support.web.live_web import live_web
from tests.support.web.page import node, visiting
from tests.support.web.stage import CALM


@pytest.mark.parametrize(
    ("protocol", "write", "earlier", "corner"),
    [
        ("single", "propose n1 apple", "instance 1", "from before this run"),
        ("multi", "put --at n1 fruit apple", "slot 1", "Slot 1"),
    ],
)
def test_a_run_opens_on_the_earlier_state_and_logs_a_refused_start(
    browser, tmp_path, protocol, write, earlier, corner
):
    up = f"up --world local --nodes 3 --protocol {protocol}"
    with terminal_in(tmp_path) as terminal:
        for command in (up, write, "learned" if protocol == "single" else "applied", "down", up):
            terminal.done(command)
        with (
            live_web(tmp_path, world="local") as site,
            visiting(browser, site.url) as visit,
        ):
            page = visit(f"#live&token={site.token}", **CALM)
            expect(page.locator("#say")).to_contain_text(earlier)
            expect(page.locator("#ring .results")).to_contain_text(corner)
            expect(node(page, "n3")).to_contain_text(re.compile(r"promised \d+\.n1"))
            if protocol == "single":
                expect(node(page, "n3")).to_contain_text("learned apple")
                assert "a clean shutdown" in terminal.done("restart n3")
                expect(page.locator("#say")).to_have_attribute("data-kind", "restart")
                expect(node(page, "n3")).to_contain_text("learned apple")
            else:
                expect(node(page, "n3")).to_contain_text("fruit=apple")
                expect(page.locator('[data-row="chosen"]')).to_contain_text("fruit=apple")
                expect(page.locator(".store-line")).to_contain_text("fruit = apple")

            terminal.done("kill n3")
            (segment,) = (tmp_path / "state").rglob(f"n3/{segment_name(1)}")
            intact = segment.read_bytes()
            segment.write_bytes(intact.replace(b"format", b"gormat", 1))
            assert not site.post("live/commands", {"start": "n3"})[1]["ok"]
            expect(node(page, "n3")).to_have_attribute("data-disk", "refused")
            expect(page.locator("#say")).to_have_attribute("data-kind", "refused")
            segment.write_bytes(intact)
            terminal.done("start n3")
            expect(node(page, "n3")).to_have_attribute("data-disk", "healthy")
            terminal.done(write)
            assert terminal.down()["verdict"] == "ok"

            # The saved run starts with the same picture.
            saved = visit(f"#run={(tmp_path / 'logs/latest').resolve().name}", **CALM)
            expect(node(saved, "n3")).to_be_visible()
            saved.keyboard.press("Home")
            expect(saved.locator("#say")).to_contain_text(earlier)
            if protocol == "single":
                expect(node(saved, "n3")).to_contain_text("learned apple")
    events = map(json.loads, (tmp_path / "logs/latest/events.jsonl").read_bytes().splitlines())
    (refusal,) = (event for event in events if event.get("exit_code") == 3)
    assert (refusal["event"], refusal["of"]) == ("node_exited", "n3")
    assert segment.name in refusal["error"]
