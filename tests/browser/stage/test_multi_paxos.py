"""A Multi-Paxos run opens slot by slot: recorded, dropped, long, exported and live."""

import json
import re

import pytest
from playwright.sync_api import expect

from orchestrator.course import static_site
from tests.browser.live.test_violations_and_untrusted_text import going, publish_verdict
from tests.support.web.page import MARKUP, choose, drop, expect_verdict, visiting
from tests.support.web.sample_logs.multi_runs import steady, violating, with_gap, with_second_epoch
from tests.support.web.sandbox import nothing_ran
from tests.support.web.server import serving, text_of, write_run
from tests.support.web.stage import SIZES, expect_moment, expect_slot
from tests.support.web.static_site import served

VISIT = {"details": False, "reduced_motion": "reduce"}


@pytest.fixture(scope="module")
def logs(tmp_path_factory):
    folder = tmp_path_factory.mktemp("logs")
    write_run(folder, "gap", with_gap())
    write_run(folder, "broken", violating("no-sessions")[0])
    return folder


@pytest.fixture(scope="module")
def address(logs):
    with serving(logs) as url:
        yield url


def enter_slot(page, name):
    """Type a slot's name into the picker."""
    page.locator("#slot").fill(name)
    page.locator("#slot").press("Enter")


def test_the_picker_selects_slots_and_the_link_restores_them(visit):
    page = visit("#run=gap")
    expect_slot(page, 1)
    page.get_by_role("button", name="Next slot").click()
    expect_slot(page, 2)
    expect_moment(page, "propose", "fruit=lost")
    page.get_by_role("button", name="Why?").click()
    expect(page.locator(".more")).to_contain_text("Accept(1.n1)")
    expect(page.locator(".algorithm-rules .active")).to_have_attribute("data-rule", "2a")
    enter_slot(page, "4")
    expect(page.locator("#say")).to_contain_text("fruit=apple +3")
    expect(page).to_have_url(re.compile(r"#run=gap&slot=4&at=n"))
    page.reload()
    expect(page.locator("#say")).to_contain_text("fruit=apple +3")
    enter_slot(page, "99")
    expect(page.locator(".toast")).to_contain_text("99")
    expect(page.locator("#slot")).to_have_value("4")
    expect_slot(page, 4)
    page.evaluate("location.hash = '#run=gap&slot=3'")
    expect_slot(page, 3)


def test_end_and_home_cross_slots_unless_the_user_stays_in_one(visit):
    page = visit("#run=gap&slot=2")
    expect_slot(page, 2)
    page.keyboard.press("End")
    expect_slot(page, int(page.locator(".slot-picker").get_attribute("data-last-slot")))
    expect(page.get_by_role("button", name="Next", exact=True)).to_be_disabled()
    page.keyboard.press("Home")
    expect_slot(page, 1)
    page.locator(".slot-stay input").check()
    page.locator("#say").click()
    page.keyboard.press("End")
    expect(page.get_by_role("button", name="Next", exact=True)).to_be_disabled()
    expect_slot(page, 1)


def test_a_violation_opens_at_its_slot_with_the_runs_verdict(visit):
    _, verdict = violating("no-sessions")
    slots = {violation["instance"] for violation in verdict["violations"]}
    page = visit("#run=broken", details=True)
    expect_verdict(page, "violated")
    slot = int(page.locator(".slot-picker").get_attribute("data-slot"))
    assert slot in slots
    for rule in ("L1", "L2", "L3", "L4", "linearizable"):
        expect(page.locator(f'.rules [data-rule="{rule}"]')).to_be_visible()
    count = verdict["operation_count"]
    expect(page.locator(f'.verdict[data-operation-count="{count}"]')).to_contain_text(f"{count:,}")
    enter_slot(page, "1")
    expect_slot(page, 1)
    expect(page.locator(".run-bar .verdict-violated")).to_be_visible()
    page.locator(f'.slot-violation[data-slot="{slot}"]').click()
    expect_slot(page, slot)


def test_unsupported_tools_say_so_and_the_export_has_the_real_log(visit):
    page = visit("#run=gap&slot=3", details=True)
    page.locator("#tab-do").click()
    expect(page.locator("#panel")).to_contain_text("cannot explore a Multi-Paxos run")
    choose(page, "Export")
    with page.expect_download() as download:
        page.locator("[aria-describedby=share-log]").click()
    assert download.value.path().read_text("utf-8") == text_of(with_gap())
    page.evaluate("location.hash = '#compare=run:gap,run:broken'")
    expect(page.locator(".compare .bad")).to_contain_text("Multi-Paxos runs cannot be compared.")
    expect(page.locator(".compare option", has_text="current run")).to_have_count(0)


def test_an_exported_trace_calls_a_commit_by_its_name(visit):
    page = visit("#run=gap&slot=1", details=True)
    choose(page, "Export")
    with page.expect_download() as download:
        page.locator("[aria-describedby=share-trace]").click()
    events = json.loads(download.value.path().read_text("utf-8"))["traceEvents"]
    kinds = {event["name"].split()[0] for event in events if event.get("cat") == "message"}
    assert "Commit" in kinds
    assert "Learn" not in kinds


def test_the_header_and_its_menu_do_not_offer_compare(visit):
    page = visit("#run=gap&slot=3", **VISIT)
    expect_slot(page, 3)
    header = page.locator(".line")
    expect(header.get_by_role("button", name="Export")).to_be_visible()
    expect(header.get_by_role("button", name="Compare")).to_have_count(0)
    page.set_viewport_size(SIZES["phone"])
    header.get_by_role("button", name="More").click()
    expect(header.get_by_role("button", name="Export")).to_be_visible()
    expect(header.get_by_role("button", name="Compare")).to_have_count(0)


def test_dropped_logs_open_and_only_they_load_the_code(visit):
    urls = []

    def record(tab):
        tab.on("request", lambda request: urls.append(request.url))

    page = visit("#story=basic", prepare=record)
    expect(page.locator("#say")).to_be_visible()
    assert any(url.endswith("/main.js") for url in urls)
    # The sandbox's texts need the small module that names slots.
    assert [url for url in urls if re.search(r":\d+/multi/", url)] == []
    epochs = with_second_epoch()
    drop(page, {"epochs.jsonl": text_of(epochs)})
    enter_slot(page, "1.1")
    expect_slot(page, max(event["slot"] for event in epochs if event["event"] == "slot_opened"))
    drop(page, {"markup.jsonl": text_of(steady([MARKUP], key="<img src=x>").events)})
    expect_slot(page, 1)
    enter_slot(page, "01")
    expect(page.locator("#say")).to_contain_text("<img src=x>=<img")
    nothing_ran(page)


def test_a_long_log_opens_from_the_server(logs, visit):
    """Above 5 MB, the events of a slot are read on demand."""
    events = steady([f"{number}:{'x' * 30_000}" for number in range(170)]).events
    folder = write_run(logs, "long", events)
    assert (folder / "events.jsonl").stat().st_size > 5_000_000
    table = json.loads((folder / "run.json").read_text("utf-8"))
    (folder / "run.json").write_text(json.dumps(table | {"protocol": "multi"}), "utf-8")
    page = visit("#run=long&slot=150")
    expect(page.locator("#say")).to_contain_text("fruit=149:xxx")
    page.get_by_role("button", name="Previous slot").click()
    expect(page.locator("#say")).to_contain_text("fruit=148:xxx")


def test_a_static_export_opens_the_run(logs, browser, tmp_path, monkeypatch):
    """The site must include the modules that load on demand."""
    monkeypatch.setattr(static_site.stories, "list_stories", list)
    monkeypatch.setattr(static_site.stories, "stories_json", lambda: {"v": 1, "stories": []})
    static_site.make_site(tmp_path / "site", logs, ["gap"])
    with served(tmp_path / "site") as url, visiting(browser, url) as visit:
        expect_slot(visit("#run=gap&slot=3"), 3)


def test_a_live_run_follows_the_newest_slot_until_one_is_selected(browser, tmp_path):
    events = steady(["apple", "pear", "plum"]).events
    second, third = (
        next(i for i, event in enumerate(events) if event.get("slot") == slot) for slot in (2, 3)
    )
    with going(tmp_path, events) as (site, run), visiting(browser, site.url) as visit:
        run.bring(3)
        page = visit(f"#live&token={site.token}", **VISIT)
        expect_moment(page, "start")
        expect(page.locator(".slot-picker")).to_have_count(0)
        expect(page.locator("#tool-kill")).to_be_visible()
        expect(page.locator("#tool-propose")).to_have_count(0)
        run.bring(second - 3)
        expect_slot(page, 1)
        expect_moment(page, "all_learned", "fruit=apple")
        run.bring(third - second)
        expect_slot(page, 2)
        page.get_by_role("button", name="Previous slot").click()
        expect_slot(page, 1)
        assert publish_verdict(run, events) == []
        run.bring(len(events) - third)
        expect(page.locator(".slot-picker")).to_have_attribute("data-last-slot", "3")
        expect_verdict(page, "so-far")
        expect_slot(page, 1)
        page.keyboard.press("g")
        expect_slot(page, 3)
