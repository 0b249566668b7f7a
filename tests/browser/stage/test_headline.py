"""A violated Multi-Paxos run is headed by its verdict's headline, which leads to the evidence."""

import json
import zipfile

import pytest
from playwright.sync_api import expect

from paxos.checker import check_lines
from paxos.variants.multi import VARIANTS
from tests.browser.live.test_violations_and_untrusted_text import going, publish_verdict
from tests.support.multi.cluster import Cluster
from tests.support.multi.parts import check_in_parts
from tests.support.paths import ROOT
from tests.support.web.accessibility import assert_accessible
from tests.support.web.page import MARKUP, expect_verdict, text_from, visiting
from tests.support.web.python_alone import hide_pyodide
from tests.support.web.sample_logs.multi_runs import broken_scenario, with_every_outcome
from tests.support.web.sandbox import nothing_ran, packed, recipe
from tests.support.web.server import serving, write_run
from tests.support.web.stage import CALM, SIZES, flaws, say, sizes

STALE_READ = (
    "Stale read: n1 returned 'apple' for fruit, after the write of 'pear' at n2 had finished."
)
LINEARIZABLE = '.rules [data-rule="linearizable"] .mark'
DASH = "\N{EN DASH}"


def stale_read(old_value="apple"):
    """Return a cluster after the tutorial's stale read, in which all three clients are external."""
    cluster = Cluster(replica_class=VARIANTS["leader-reads-alone"].replica)
    cluster.request(1, "put", "fruit", old_value)
    cluster.settle()
    old_leader = cluster.replicas.pop(1)
    cluster.request(2, "put", "fruit", "pear")
    cluster.settle()
    cluster.replicas[1] = old_leader
    cluster.request(1, "get", "fruit")
    return cluster


def without_clock(events):
    return [{key: field for key, field in event.items() if "clock" not in key} for event in events]


@pytest.fixture(scope="module")
def logs(tmp_path_factory):
    folder = tmp_path_factory.mktemp("logs")
    cluster = stale_read()
    write_run(folder, "stale", cluster.events)
    write_run(folder, "markup", stale_read(MARKUP[:30]).events)
    write_run(folder, "no-clock", without_clock(with_every_outcome()))
    write_run(folder, "incomplete", [event for event in with_every_outcome() if event["seq"] != 20])
    write_run(folder, "learned", broken_scenario("applied-slot-reused"))
    lines, read = cluster.events, len(cluster.events) - 2
    cluster.request(2, "put", "nut", "pecan")
    cluster.settle()
    _, verdict = check_in_parts([lines[:read], lines[read:]], ("n1", "n2", "n3"))
    verdict.write(write_run(folder, "later", lines[read:]) / "verdict.json")
    with zipfile.ZipFile(ROOT / "tests/released/0.3.0/multi/runs/broken-local.zip") as archive:
        archive.extractall(folder / "old")
    return folder


@pytest.fixture(scope="module")
def address(logs):
    with pytest.MonkeyPatch.context() as patch, serving(logs) as url:
        hide_pyodide(patch)
        yield url


def expect_operations(page, *labels):
    """Wait until the chart has the focus and marks these operations."""
    expect(page.locator("#operations")).to_be_focused()
    for letter, label in zip("ABC", labels, strict=False):
        bar = page.locator(".conflicting", has_text=label)
        expect(bar.locator(".operation-letter")).to_have_text(letter)
    expect(page.locator(".conflicting")).to_have_count(len(labels))


@pytest.mark.parametrize("size", sizes("laptop", "phone"))
def test_the_heading_names_a_stale_read_and_leads_to_its_three_operations(visit, size):
    page = visit("#run=stale", viewport=SIZES[size], **CALM)
    expect(say(page)).to_have_text(STALE_READ)
    expect(page.locator(".proofs li")).to_contain_text(["fruit=apple", "fruit=pear", "get fruit"])
    assert flaws(page) == []
    if size in sizes("phone"):
        assert_accessible(page)
    say(page).get_by_role("button").click()
    expect_operations(page, "put fruit=apple", "put fruit=pear", "get fruit")
    expect(page.locator(LINEARIZABLE)).to_have_text("✗")


def test_a_headline_without_operations_leads_to_the_message_that_caused_it(visit):
    page = visit("#run=learned", **CALM)
    expect(say(page)).to_contain_text("R5")
    say(page).get_by_role("button").click()
    expect(page.locator("#panel")).to_be_focused()
    violation = check_lines(broken_scenario("applied-slot-reused")).as_json()["violations"][0]
    expect(page.locator('.violations [data-rule="R5"] ol')).to_contain_text(violation["lines"][-1])


def test_the_header_has_the_headline_of_a_story_after_its_moment(visit):
    page = visit("#story=broken-multi--no-sessions", **CALM)
    expect(say(page)).to_contain_text("Write applied twice")
    expect(page.locator(".headline-link")).to_have_count(0)
    page.keyboard.press("End")
    page.locator(".headline-link", has_text="Write applied twice").click()
    expect(page.locator("#operations")).to_be_focused()
    expect(page.locator(".conflicting")).to_have_count(2)
    page.keyboard.press("Home")
    expect_verdict(page, "so-far")
    expect(page.locator(".headline, .headline-link")).to_have_count(0)


def test_the_sandbox_has_the_headline(visit):
    name = "leader-reads-alone"
    made = recipe(protocol="multi", nodes=3, variant=name, scenario=f"broken-multi/{name}")
    page = visit(f"#sandbox={packed(made)}", **CALM)
    expect(say(page)).to_have_text(STALE_READ, timeout=120_000)


def test_a_live_run_gets_the_headline_with_its_verdict(browser, tmp_path):
    events = stale_read().events
    with going(tmp_path, events) as (site, run), visiting(browser, site.url) as visit:
        run.bring(len(events) - 2)
        page = visit(f"#live&token={site.token}", **CALM)
        expect(page.locator(".slot-grid")).to_be_visible()
        publish_verdict(run, events)
        run.bring(2)
        page.get_by_role("button", name=STALE_READ).click()
        expect_operations(page, "put fruit=apple", "put fruit=pear", "get fruit")


def test_markup_in_a_headline_stays_text(visit):
    page = visit("#run=markup", **CALM)
    expect(say(page)).to_contain_text("<img src=")
    nothing_ran(page)


def test_a_later_part_marks_the_read_and_counts_the_operations_that_it_lacks(visit):
    page = visit("#run=later", **CALM)
    page.get_by_role("button", name=STALE_READ).click()
    expect_operations(page, "get fruit")
    expect(page.locator(".conflict-sentence")).to_contain_text("2 earlier operations")


def test_a_verdict_of_release_0_3_keeps_the_usual_caption(visit, logs):
    verdict = json.loads((logs / "old/verdict.json").read_text(encoding="utf-8"))
    page = visit("#run=old", **CALM)
    expect(say(page)).to_have_attribute("data-kind", "violation")
    captions = text_from(page, "multi/words.js", "CAPTIONS.violation")
    of_rule = {"rule": verdict["violations"][0]["rule"]}
    (caption,) = (caption["text"] for caption in captions if caption.get("when") == of_rule)
    expect(say(page)).to_have_text(caption)
    expect(page.locator(".headline, .headline-link")).to_have_count(0)


@pytest.mark.parametrize(
    ("run", "mark", "note"), [("no-clock", DASH, "real time"), ("incomplete", "?", "not known")]
)
def test_linearizability_that_is_not_established_gets_a_note_and_no_tick(visit, run, mark, note):
    page = visit(f"#run={run}")
    expect(page.locator(LINEARIZABLE)).to_have_text(mark)
    expect(page.locator("#operations .operations-limit")).to_contain_text(note)


def test_linearizability_has_no_tick_before_its_violation(visit):
    page = visit("#run=stale")
    expect(page.locator(LINEARIZABLE)).to_have_text("✗")
    page.keyboard.press("Home")
    expect(page.locator(LINEARIZABLE)).to_have_text(DASH)
    expect(page.locator('.rules [data-rule="L3"] .mark')).to_have_text("✓")
