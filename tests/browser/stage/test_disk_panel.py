"""The disk panel, and how a lost or damaged disk looks."""

from playwright.sync_api import expect

from orchestrator.course.assets.stories import story_files
from paxos.events import decode, event_id_of
from tests.support.web.page import Visit
from tests.support.web.stage import CALM, open_at, ready

LAPTOP = {"width": 1366, "height": 650}


def test_the_lesson_shows_a_synced_promise_that_leads_to_its_prepare(visit: Visit) -> None:
    page = visit("#exhibit=persistence", viewport=LAPTOP, **CALM)
    promise = page.locator(".disk-panel li", has_text="promised 1.n5")
    expect(promise).to_have_attribute("data-status", "synced")
    expect(promise).to_be_in_viewport(ratio=1)
    promise.click()
    expect(promise).to_have_attribute("data-status", "unsynced")
    page.locator(".disk-panel").get_by_role("button", name="Close").click()
    expect(page.locator(".disk-panel")).to_have_count(0)


def test_no_view_shows_the_state_of_a_lost_or_damaged_disk(visit: Visit) -> None:
    page = visit("#story=disk-faults", viewport=LAPTOP, **CALM)
    ready(page)
    page.keyboard.press("End")
    page.locator("#ring .node[data-node=n5]").click()
    page.get_by_role("button", name="Open its disk").click()
    expect(page.locator(".disk-panel li")).to_have_attribute("data-status", "note")
    page.keyboard.press("d")
    for node, condition in (("n4", "damaged"), ("n5", "lost")):
        expect(page.locator(f"#ring .node[data-node={node}]")).to_contain_text(f"disk {condition}")
        row = page.locator(f"[aria-label='Table of acceptor state'] tr:has(th:has-text('{node}'))")
        expect(row.locator("td").nth(3)).to_have_text(condition)


def test_a_multi_paxos_record_leads_to_its_slot(visit: Visit) -> None:
    page = visit("#story=multi-log&slot=3", viewport=LAPTOP, **CALM)
    page.locator("#ring .node[data-node=n1]").click()
    page.get_by_role("button", name="Open its disk").click()
    page.locator(".disk-panel li", has_text="slot 2:").click()
    expect(page.locator("#slot")).to_have_value("2")


def test_a_restart_shows_the_vote_that_survived_without_a_sync(visit: Visit) -> None:
    page = open_at(visit, "crash-after-accept", "node_started", node="n3", incarnation=3)
    expect(page.locator("#say")).to_have_attribute("data-kind", "restart")
    expect(page.locator("#ring .node[data-node=n3]")).to_contain_text("kiwi")
    page.locator("#ring .node[data-node=n3]").click()
    page.get_by_role("button", name="Open its disk").click()
    expect(page.locator(".disk-panel [data-status=survived]").last).to_contain_text("kiwi")


def test_a_durable_vote_is_not_labelled_as_unsynced(visit: Visit) -> None:
    page = open_at(visit, "crash-after-accept", "accept_received", node="n3", ballot="1.n5")
    expect(page.locator("#ring .node[data-node=n3] .tag.volatile")).to_contain_text("new vote")


def test_the_ring_marks_a_replaced_disk(visit: Visit) -> None:
    events = map(decode, story_files("multi-replace")["events.jsonl"].splitlines())
    event_id = event_id_of(next(event for event in events if event.get("change") == "new"))
    page = visit(f"#story=multi-replace&at={event_id}", viewport=LAPTOP, **CALM)
    expect(page.locator("#ring .node[data-disk=replaced]")).to_have_attribute("data-node", "n3")
