"""The grid of nodes by slots: playback across slots, selection, links and layout."""

import json
import re

import pytest
from playwright.sync_api import expect

from orchestrator.course.assets.stories import story_files
from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.page import visiting
from tests.support.web.sample_logs.multi_runs import steady, with_gap
from tests.support.web.server import serving, write_run
from tests.support.web.stage import CALM, SIZES, expect_moment, expect_slot, flaws, ready

VISIT = CALM
CAS = "cas lock=client-number-1"

# List the parts of the stage that overlap, or leave the screen at its side.
COLLISIONS = """() => {
    const parts = [".say", ".go", ".slot-grid", ".algorithm", ".strip", ".stage-speed", ".slot-picker", ".node"]
        .flatMap(name => [...document.querySelectorAll(name)].map(one => ({ name, box: one.getBoundingClientRect() })));
    const overlaps = (one, other) => Math.min(one.right, other.right) - Math.max(one.left, other.left) > 1
        && Math.min(one.bottom, other.bottom) - Math.max(one.top, other.top) > 1;
    return parts.flatMap(({ name, box }, index) => [
        ...(box.right > innerWidth ? [`${name} is cut`] : []),
        ...parts.slice(index + 1).filter(other => other.name !== name && overlaps(box, other.box)).map(other => `${name} lies on ${other.name}`),
    ]);
}"""


@pytest.fixture(scope="module")
def address(tmp_path_factory):
    logs = tmp_path_factory.mktemp("logs")
    write_run(logs, "gap", with_gap())
    cluster = steady(["nobody"], key="lock")
    cluster.request(1, "cas", "lock", "client-number-1", compare="value", expected="nobody")
    cluster.settle()
    write_run(logs, "cas", cluster.events)
    with serving(logs) as url:
        yield url


def cell(page, row, slot):
    """Return a cell of the grid."""
    return page.locator(f".slot-grid [data-row='{row}'] [data-slot='{slot}'] .cell")


def press(page, name):
    """Press Next or Back, wait for the new caption, and return it."""
    before = page.locator("#say").inner_text()
    page.locator(".go").get_by_role("button", name=name, exact=True).click()
    expect(page.locator("#say")).not_to_have_text(before)
    ready(page)
    return page.locator("#say").inner_text()


def test_next_and_back_change_the_slot_unless_stay_is_checked(visit):
    page = visit("#run=gap&slot=2")
    expect_slot(page, 2)
    first = page.locator("#say").inner_text()
    press(page, "Next")
    expect_slot(page, 3)
    expect_moment(page, "propose", "fruit=pear")
    expect(cell(page, "n1", 1)).to_have_accessible_name("fruit=plum · applied")
    assert press(page, "Back") == first
    expect_slot(page, 2)
    page.get_by_label("Stay in this slot").check()
    press(page, "Next")
    expect_moment(page, "election", "n2")
    press(page, "Next")
    expect_moment(page, "prepare", "2.n2")
    press(page, "Next")
    expect_moment(page, "quorum", "2.n2")
    expect(page.locator("[data-row=n2] .leads")).to_be_visible()
    expect(page.locator("#ring [data-node=n2] .tag.proposer")).to_have_text("leader")
    for kind in ("propose", "chosen"):
        press(page, "Next")
        expect_moment(page, kind, "no-op")


def test_playback_continues_through_the_later_slots_to_the_end(visit):
    page = visit("#run=cas&slot=1", reduced_motion="no-preference")
    expect_slot(page, 1)
    for _ in range(2):
        page.locator(".stage-speed button").last.click()
    page.get_by_role("button", name="Play", exact=True).click()
    expect(page.get_by_role("button", name="Replay")).to_be_visible(timeout=120_000)
    expect_slot(page, 2)
    expect(cell(page, "n3", 2)).to_have_accessible_name(f"{CAS} · applied")
    page.get_by_role("button", name="Replay").click()
    expect_slot(page, 1)


def test_selecting_a_column_keeps_the_moment_and_so_does_its_link(visit):
    page = visit("#run=gap&slot=4")
    expect_slot(page, 4)
    before = page.locator(".slot-grid tbody").text_content()
    cell(page, "n2", 1).click()
    expect_slot(page, 1)
    assert page.locator(".slot-grid tbody").text_content() == before
    expect(page).to_have_url(re.compile("slot=1&at="))
    page.reload()
    expect_slot(page, 1)
    assert page.locator(".slot-grid tbody").text_content() == before
    page.get_by_role("button", name="Slot 1", exact=True).press("ArrowRight")
    expect_slot(page, 2)
    expect(page.get_by_role("button", name="Slot 2", exact=True)).to_be_focused()
    [colour] = re.findall(r"\bsv(\d+)", cell(page, "n2", 2).get_attribute("class"))
    expect(page.locator(f"#ring [data-node=n2] .lower.v{colour}")).to_be_visible()
    assert_accessible(page)


@pytest.mark.parametrize("size", SIZES if THOROUGH else ["small", "phone"])
def test_a_long_batch_name_is_complete_and_nothing_overlaps(visit, size):
    page = visit("#run=cas&slot=2", viewport=SIZES[size])
    expect(page.locator("#ring .message-label").first).to_contain_text(CAS)
    assert flaws(page) + page.evaluate(COLLISIONS) == []
    page.get_by_role("button", name="Why?").click()
    press(page, "Next")
    assert "".join(page.locator("#ring [data-node=n1] .value").all_text_contents()) == CAS
    assert flaws(page) + page.evaluate(COLLISIONS) == []


def test_picker_counts_the_empty_slot_of_an_unfinished_election(browser, tmp_path):
    events = [*map(json.loads, story_files("multi-old-leader")["events.jsonl"].splitlines())]
    kinds = [(event["node"], event["event"]) for event in events]
    write_run(tmp_path, "election", events[: kinds.index(("n2", "multi_prepare_sent")) + 1])
    with serving(tmp_path) as url, visiting(browser, url) as visit:
        page = visit("#run=election&slot=2", **CALM)
        expect_slot(page, 2)
        assert "of 2" in page.locator(".slot-picker").inner_text()
