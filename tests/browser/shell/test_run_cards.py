"""The cards in the list of runs."""

import json
from pathlib import Path

from playwright.sync_api import Browser, expect

from tests.support.web.page import choose, visiting
from tests.support.web.server import recorded, serving, write_run


def amend(path: Path, **fields: object) -> None:
    path.write_text(json.dumps(json.loads(path.read_bytes()) | fields))


def test_cards_name_the_protocol_and_omit_an_empty_live_run(
    browser: Browser, tmp_path: Path
) -> None:
    events = recorded("local-partition")
    idle = [event for event in events if event["event"] == "link_up"]
    for run in ("empty", "only-faults", "failed", "by-a-client"):
        folder = write_run(tmp_path, run, events if run == "by-a-client" else idle, title=run)
        amend(folder / "run.json", scenario="live")
        amend(folder / "verdict.json", scenario="live", expectations=[{"met": run != "failed"}])
    (tmp_path / "only-faults" / "scenario.yaml").touch()
    amend(write_run(tmp_path, "store", idle, title="store") / "run.json", protocol="multi")

    with serving(tmp_path) as address, visiting(browser, address) as visit:
        page = visit("#run=empty")
        expect(page.locator(".run-title")).to_contain_text("empty")
        choose(page, "Runs")
        for protocol, titles in (
            ("single", ["by-a-client", "failed", "only-faults"]),
            ("multi", ["store"]),
        ):
            cards = page.locator(f".runs .run:has([data-protocol={protocol}]) strong")
            expect(cards).to_have_count(len(titles))
            assert sorted(cards.all_inner_texts()) == titles
        expect(page.locator(".runs .run")).to_have_count(4)
