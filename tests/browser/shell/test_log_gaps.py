"""The web UI shows a notice when an opened log has missing events."""

from collections.abc import Callable

from playwright.sync_api import Page, expect

from tests.support.web.page import drop
from tests.support.web.sample_logs.log_gaps import named, story, text, without


def test_a_dropped_log_with_missing_events_shows_a_notice(visit: Callable[..., Page]) -> None:
    page = visit("#story=basic")
    rows = story("partition")
    own = [named(row) for row in rows if row["node"] == "n3"]
    drop(page, {"mine.jsonl": text(without(rows, *own[5:8]))})
    expect(page.locator(".notice")).to_contain_text("3 events of n3 are missing from this log")
    expect(page.locator("#now-title")).to_contain_text(f"of {len(rows) - 3}")
