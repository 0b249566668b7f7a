"""Details shows a Multi-Paxos run's client operations as bars, and a node's store."""

import re

import pytest
from playwright.sync_api import expect

from tests.browser.live.test_violations_and_untrusted_text import going
from tests.support.multi.cluster import Cluster
from tests.support.web.accessibility import assert_accessible
from tests.support.web.page import MARKUP, choose, visiting
from tests.support.web.python_alone import hide_pyodide
from tests.support.web.sample_logs.multi_runs import broken_scenario, steady, with_every_outcome
from tests.support.web.sandbox import nothing_ran
from tests.support.web.server import serving, write_run
from tests.support.web.stage import SIZES, control, expect_slot, sizes

VISIT = {"reduced_motion": "reduce"}


@pytest.fixture(scope="module")
def address(tmp_path_factory):
    folder = tmp_path_factory.mktemp("logs")
    write_run(folder, "stale", broken_scenario("leader-reads-alone"))
    write_run(folder, "outcomes", with_every_outcome())
    write_run(folder, "markup", steady([MARKUP], key="<img src=x>").events)
    cluster = Cluster()
    for number in range(1, 101):
        cluster.request(1, "put", f"k{number}", f"v{number}")
        cluster.settle()
    write_run(folder, "many", cluster.events)
    with pytest.MonkeyPatch.context() as patch, serving(folder) as url:
        hide_pyodide(patch)
        yield url


def bar(page, text):
    """Return the bar with this text."""
    return page.locator("#operations .operation", has_text=text)


def test_a_bar_is_named_by_its_visible_text(visit):
    """Users of voice control say what they see. The whole sentence is the description."""
    read = bar(visit("#run=stale"), "get fruit")
    expect(read).to_have_accessible_name(re.compile("get fruit.*at n1"))
    expect(read).to_have_accessible_description(re.compile("calls get fruit"))


@pytest.mark.parametrize("size", sizes("small", "phone"))
def test_a_violation_leads_from_the_stage_to_the_conflicting_operations(visit, size):
    page = visit("#run=stale", details=False, viewport=SIZES[size])
    page.get_by_role("button", name="Show the operations").click()
    expect(page.locator("#operations")).to_be_focused()
    expect(page.locator(".conflicting .operation-letter")).to_have_text(["A", "B", "C"])
    expect(bar(page, "get fruit")).to_be_in_viewport(ratio=0.99)
    expect(page.locator(".conflict-sentence")).to_be_in_viewport(ratio=0.99)
    expect(page.locator(".conflict-sentence")).to_contain_text("apple")
    overflows = "(all) => all.filter((one) => one.scrollWidth > one.clientWidth).length"
    assert page.locator(".operation-label > *, html").evaluate_all(overflows) == 0


def test_a_bar_goes_to_its_slot_and_the_store_follows(visit):
    page = visit("#run=stale")
    page.locator("#store-node").select_option("n1")
    expect(page.locator(".store tbody")).to_contain_text("apple")
    assert_accessible(page)
    bar(page, "put fruit=pear").click()
    expect_slot(page, 2)
    expect(bar(page, "put fruit=pear")).to_have_attribute("aria-current", "true")
    expect(page.locator(".operation-text")).to_contain_text("Reply: OK. It is in slot 2.")
    expect(page.locator(".conflicting")).to_have_count(0)
    expect(bar(page, "get fruit")).not_to_contain_text("apple")
    page.locator("#store-node").select_option("n2")
    expect(page.locator(".store tbody")).to_contain_text("pear")
    bar(page, "put fruit=pear").press("ArrowLeft")
    page.keyboard.press("Enter")
    expect_slot(page, 1)
    expect(bar(page, "put fruit=apple")).to_be_focused()
    page.locator("#panel").get_by_role("button", name=re.compile("violation")).first.click()
    expect(page.locator(".conflicting")).to_have_count(3)


def test_pending_and_unknown_operations_look_different_and_markup_stays_text(visit):
    page = visit("#run=outcomes")
    bar(page, "put nut=pecan").click()
    expect(page.locator(".operation.unknown")).to_have_count(2)
    expect(page.locator(".operation.pending")).to_contain_text("put nut=pecan pending")
    expect(page.locator(".operation.unknown").first).to_have_css("border-top-style", "dashed")
    expect(page.locator(".bars-clients")).to_contain_text("external, n2")
    assert_accessible(page)
    page = visit("#run=markup")
    bar(page, "put <img src=x>").click()
    expect(page.locator(".store tbody")).to_contain_text("<img src=x>")
    nothing_ran(page)


def test_a_long_history_shows_the_operations_and_keys_near_the_moment(visit):
    page = visit("#run=many&slot=70")
    expect(page.locator("#operations-title")).to_contain_text("48 of 100")
    page.get_by_role("button", name="Next operation").click()
    expect_slot(page, 71)
    page.locator(".bars").scroll_into_view_if_needed()
    expect(bar(page, "k71=v71")).to_be_in_viewport(ratio=0.99)
    expect(page.locator(".store")).to_contain_text("71 keys as of slot 71")
    expect(page.locator(".store tbody tr")).to_have_count(8)
    page.get_by_label("Find a key").fill("k13")
    page.locator(".store").get_by_role("button", name="13").click()
    expect_slot(page, 13)


def test_store_pages_list_every_key_once(visit):
    page = visit("#run=many&slot=70")
    names = page.locator(".store tbody th")
    newer, older = (page.locator(".store-pages button").nth(index) for index in (0, 1))
    listed = []
    for newest in range(69, 0, -8):
        expect(names.first).to_have_text(f"k{newest}")
        listed += names.all_inner_texts()
        older.press("Enter")
    assert listed == [f"k{number}" for number in range(69, 0, -1)]
    expect(older).to_be_disabled()
    newer.click()
    expect(names.first).to_have_text("k13")
    page.get_by_label("Find a key").fill("k6")
    expect(names.first).to_have_text("k69")


def test_the_stage_gives_the_store_in_one_line(visit):
    page = visit("#run=many&slot=70", details=False)
    expect(page.locator(".store-line")).to_contain_text("store at n1: k69 = v69")


def test_search_and_exports_of_one_slot_name_that_slot(visit):
    """Otherwise the files of two slots would have the same name."""
    page = visit("#run=stale&slot=2")
    page.locator("#tab-find").click()
    expect(page.locator("#panel")).to_contain_text("The search covers slot 2 only.")
    choose(page, "Export")
    expect(page.get_by_label("the whole slot")).to_be_visible()
    for what, name in (("trace", "stale-slot-2.trace.json"), ("log", "stale.jsonl")):
        with page.expect_download() as download:
            page.locator(f"[aria-describedby=share-{what}]").click()
        assert download.value.suggested_filename == name


def test_a_put_in_the_sandbox_gets_a_bar(visit):
    page = visit("#sandbox=multi", details=False, **VISIT)
    for name in ("#tool-put", "n1"):
        control(page, name).click()
    expect(page.locator(".store-line")).to_contain_text("=")
    choose(page, "Details")
    bar(page, "OK").click()
    expect(page.locator(".operation-text")).to_contain_text("It is in slot 1.")


def test_a_live_operation_is_pending_until_its_answer_arrives(browser, tmp_path):
    events = steady(["apple", "pear"]).events
    called = max(i for i, event in enumerate(events) if event["event"] == "commands_received") + 1
    with going(tmp_path, events) as (site, run), visiting(browser, site.url) as visit:
        run.bring(called)
        page = visit(f"#live&token={site.token}", **VISIT)
        expect(bar(page, "fruit=pear")).to_contain_text("pending")
        expect(page.locator(".store tbody")).to_contain_text("apple")
        run.bring(len(events) - called)
        expect(bar(page, "fruit=pear")).to_contain_text("OK")
        expect(page.locator(".store tbody")).to_contain_text("pear")
