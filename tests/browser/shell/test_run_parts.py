"""The web UI does not call a safe part safe if another part of its run has violated safety."""

import json
import shutil

import pytest
from playwright.sync_api import expect

from orchestrator.utils.paths import PROJECT
from tests.support.web.page import choose, drop, expect_verdict, visiting
from tests.support.web.server import recorded, serving, write_run


def amend(path, **fields):
    path.write_text(json.dumps(json.loads(path.read_bytes()) | fields))


def single_parts(logs):
    first = "20260101-120000-live"
    events = recorded("local-partition")
    parts = [write_run(logs, run, events, title=run) for run in (first, f"{first}-part-2")]
    for part in parts:
        amend(part / "verdict.json", verdict="ok")
    amend(parts[1] / "run.json", previous_part=first)
    return parts


def multi_parts(logs):
    """Unpack the parts that an earlier release saved, whose verdicts do not say that they are parts."""
    parts = []
    for archive in sorted(PROJECT.glob("tests/released/0.9.0/multi/runs/live-part-*.zip")):
        shutil.unpack_archive(archive, logs / "part")
        run = json.loads((logs / "part/run.json").read_bytes())["run"]
        parts.append((logs / "part").rename(logs / run))
    return parts


@pytest.mark.parametrize("make_parts", [single_parts, multi_parts])
def test_list_and_opened_part_show_the_verdict_of_the_whole_run(browser, tmp_path, make_parts):
    parts = make_parts(tmp_path)
    first, last = parts[0], parts[-1]
    with serving(tmp_path) as address, visiting(browser, address) as visit:
        page = visit(f"#run={last.name}")
        expect(page.locator(".verdict-sign.ok")).to_be_visible()

        amend(first / "verdict.json", verdict="violated")
        page.reload()
        expect_verdict(page, "violated")
        choose(page, "Runs")
        expect(page.locator(".runs .run .verdict-violated")).to_have_count(len(parts))

        files = ("events.jsonl", "run.json", "verdict.json")
        drop(page, {name: (last / name).read_text("utf-8") for name in files})
        expect_verdict(page, "unknown")
