"""The chart of request latency: where it appears, what it shows, and how it moves the playback."""

import json

import pytest
from playwright.sync_api import expect

from tests.support.core.big_log import write_log
from tests.support.web.accessibility import assert_accessible
from tests.support.web.page import choose, drop
from tests.support.web.replay import run
from tests.support.web.sample_logs.latency import write_chart
from tests.support.web.server import recorded, serving, text_of, write_run

EVENTS = recorded("local-partition")
START_NS = next(event["at_ns"] for event in EVENTS if event["event"] == "run_started")
DURATION_S = (EVENTS[-1]["at_ns"] - START_NS) / 1e9
MARKUP = "<img src=x onerror=alert(1)>"


@pytest.fixture(scope="module")
def logs(tmp_path_factory):
    """Runs with 5 faults, with 5,000, without a chart, and with a long log."""
    folder = tmp_path_factory.mktemp("logs")
    write_chart(write_run(folder, "few", EVENTS), 5, DURATION_S)
    write_chart(write_run(folder, "many", EVENTS), 5_000, 3_600)
    write_run(folder, "none", EVENTS)
    # This log is too large to be held in the browser's memory, and is opened through its index.
    write_chart(write_log(folder / "long" / "events.jsonl", 22_000).parent, 5, 4)
    return folder


@pytest.fixture(scope="module")
def address(logs):
    with serving(logs) as url:
        yield url


def dropped(visit, latency):
    """Drop a log with this latency.json, and open its chart."""
    page = visit(run("none"))
    expect(page.locator(".line .title")).to_have_attribute("data-run", "none")
    expect(page.get_by_role("button", name="Latency")).to_have_count(0)
    drop(page, {"events.jsonl": text_of(EVENTS), "latency.json": latency})
    page.get_by_role("button", name="Latency").click()
    return page


def test_chart_has_a_summary_units_and_a_row_for_each_kind_of_fault(visit):
    page = visit(run("few"), details=False)
    choose(page, "Latency")
    expect(page.locator(".latency-summary")).to_contain_text(
        "4,499 chosen, 1 failed, 0 unknown, 500 unavailable. Faults: 5."
    )
    for label in ("10 ms", "per s", "started (s)", "median", "power_loss (1)"):
        expect(page.locator(".latency-chart")).to_contain_text(label)
    expect(page.locator(".latency-faults .plot-fault")).to_have_count(5)
    expect(page.locator(".latency-requests .plot-failed")).to_have_count(1)
    page.get_by_text("Show the data as a table").click()
    expect(page.locator(".latency-data tbody tr").first).to_contain_text("kill")
    assert_accessible(page)


def test_thousands_of_faults_fit_on_a_phone(visit):
    page = visit(run("many"), details=False, viewport={"width": 360, "height": 740})
    choose(page, "Latency")
    expect(page.locator(".latency-chart")).to_contain_text("kill (1,000)")
    expect(page.locator(".latency-faults .plot-fault")).to_have_count(5 * 150)
    assert page.locator(".sheet").evaluate("sheet => sheet.scrollWidth <= sheet.clientWidth")


def test_long_run_has_its_chart_too(visit):
    """Without the details, the sheet closes after a click, because it covers the nodes."""
    page = visit(run("long"), details=False)
    choose(page, "Latency")
    page.locator(".latency-plot.latency-latencies").click()
    expect(page.locator(".sheet")).to_have_count(0)
    choose(page, "Latency")
    shown = page.locator(".latency-cursor line").get_attribute("x1")
    assert float(shown.removesuffix("%")) == pytest.approx(50, abs=2)


def test_click_and_table_move_the_playback_to_that_time(visit):
    page = visit(run("few"))
    choose(page, "Latency")
    line = page.locator(".latency-cursor line")
    plot = page.locator(".latency-plot.latency-latencies")
    shares = [(event["at_ns"] - START_NS) / 1e7 / DURATION_S for event in EVENTS]
    before = line.get_attribute("x1")
    plot.click(position={"x": plot.bounding_box()["width"] * 0.6, "y": 20})
    expect(line).not_to_have_attribute("x1", before)
    shown = float(line.get_attribute("x1").removesuffix("%"))
    assert shown == pytest.approx(min(share for share in shares if share >= 60), abs=1)
    page.get_by_text("Show the data as a table").click()
    page.get_by_role("button", name="0 s", exact=True).press("Enter")
    expect(line).to_have_attribute("x1", "0%")


def test_dropped_file_is_shown_as_text_and_odd_values_are_ignored(visit):
    spans = [{"start_s": -1, "end_s": 1e300, "nodes": [MARKUP, 7]}, None]
    latency = {
        "v": 1,
        "duration_s": 2,
        "buckets": [{"chosen": 3, "p50_ms": "x", "max_ms": 1e300}, None],
        "faults": [{"kind": MARKUP, "count": 2, "spans": spans}, 5],
    }
    page = dropped(visit, json.dumps(latency))
    expect(page.locator(".latency-kind").first).to_have_text(f"{MARKUP} (2)")
    expect(page.locator(".sheet img")).to_have_count(0)


def test_damaged_file_does_not_keep_the_run_from_opening(visit):
    expect(dropped(visit, '{"v": 1, "buck').locator(".sheet")).to_contain_text("is damaged")
