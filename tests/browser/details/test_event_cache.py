"""The web UI loads old events of a long run again, and retries if that fails."""

import json
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import Browser, expect
from playwright.sync_api import Page as Tab

from paxos.events import Event, event_id_of, narrate
from tests.benchmarks.feed_load import serving_feed
from tests.support.core.big_log import log_lines
from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_clean
from tests.support.web.page import hear, visiting
from tests.support.web.server import serving, write_run

# A test can end the stream.
STREAM_AT_HAND = """
    window.EventSource = class extends EventSource {
        constructor(...settings) {
            super(...settings);
            window.stream = this;
        }
    };
"""


COUNT = 34_000
"""More events than stay uncompressed: 32 chunks of 1,024, and the chunk being filled."""

LATER = 5_000
"""An old event, some chunks after the first."""

RUN = "20260101-long"


@pytest.fixture(scope="module")
def lines(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder that caches the simulated events between tests."""
    return tmp_path_factory.mktemp("lines")


def cut(tab: Tab) -> None:
    """End the connection. A browser that is set offline keeps the streams that are open."""
    tab.context.set_offline(True)
    tab.evaluate(
        "() => { window.stream.close(); window.stream.dispatchEvent(new Event('error')); }"
    )
    expect(tab.locator(".run-bar .now")).to_have_count(0)


def without_worker(tab: Tab) -> None:
    """Make the worker that compresses old events fail to load."""
    tab.route("**/compression_worker.js", lambda route: route.abort())


@pytest.mark.parametrize("packed", [True, False] if THOROUGH else [True])
def test_an_old_event_of_a_live_run_shows_its_changes_and_explanation(
    browser: Browser, lines: Path, packed: bool
) -> None:
    """Old events come from the tab's compressed cache, so the test also works offline."""
    complaints: list[str] = []
    with (
        serving_feed(lines, 0, COUNT) as (site, feed),
        # A browser writes each try without a network to its console, and a worker that is missing.
        visiting(browser, site.url, complains=False) as visit,
    ):
        rows = (lines / f"simulated-{COUNT}.jsonl").read_text("utf-8").splitlines()
        logged: list[Event] = [json.loads(row) for row in rows[: LATER + 1]]
        events = [event["event"] for event in logged[:400]]
        proof, send = events.index("promise_received"), events.index("accept_sent")
        why: dict[str, Any] = {
            "line": event_id_of(logged[send]),
            "kind": "pushes",
            "sentence": "So it is.",
        }
        why["events"] = [event_id_of(logged[proof])]
        feed.bring(COUNT - 1)

        def prepare(tab: Tab) -> None:
            tab.add_init_script(STREAM_AT_HAND)
            if not packed:
                without_worker(tab)
            hear(tab.context, complaints)

        tab = visit("#live", prepare=prepare)
        expect(tab.locator(".run-bar")).to_contain_text(f"{COUNT - 1:,} events")
        feed.publish({"verdict": "ok"}, 0, [why])
        feed.bring(1)
        expect(tab.locator(".run-bar")).to_contain_text(f"{COUNT:,} events")
        tab.locator(".controls input[type=range]").fill(str(send))
        expect(tab.locator(".happening h2")).to_contain_text(f"{send + 1} of")
        expect(tab.locator(".sentence")).to_have_text(narrate(logged[send]))
        expect(tab.locator(".whys")).to_contain_text("So it is.")
        # The way to the proof is in the page, too.
        tab.locator(".whys button").first.click()
        expect(tab.locator(".sentence")).to_have_text(narrate(logged[proof]))
        assert complaints == [] or not packed
        cut(tab)
        # This event is in a chunk that has not been read yet.
        tab.locator(".controls input[type=range]").fill(str(LATER))
        expect(tab.locator(".happening h2")).to_contain_text(f"{LATER + 1:,} of")
        expect(tab.locator(".sentence")).to_have_text(narrate(logged[LATER]))
        expect(tab.locator(".card.notice", has_text="without their details")).to_have_count(0)


def test_a_failed_load_of_events_is_reported_and_retried(browser: Browser, tmp_path: Path) -> None:
    events = list(log_lines(25_000))
    write_run(tmp_path, RUN, events, title="A long one")

    def only_the_beginning(route):
        is_first = route.request.headers.get("range", "").startswith("bytes=0-")
        return route.continue_() if is_first else route.abort()

    with serving(tmp_path) as address, visiting(browser, address, complains=False) as visit:
        # From the start, or it may have fetched the last lines already.
        tab = visit(
            f"#run={RUN}", prepare=lambda new: new.route("**/events.jsonl", only_the_beginning)
        )
        expect(tab.locator(".happening h2")).to_contain_text("of 25,000")
        tab.keyboard.press("End")
        trouble = tab.locator(".card.notice", has_text="without their details")
        expect(trouble).to_be_visible()
        assert_clean(tab, "light")
        tab.unroute("**/events.jsonl")
        expect(trouble).to_have_count(0)
        expect(tab.locator(".sentence")).to_have_text(narrate(events[-1]))
