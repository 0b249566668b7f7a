"""After a power loss, a disk's content is shown as uncertain until the disk is read."""

import json

from playwright.sync_api import Page, expect

from orchestrator.course.assets.stories import story_files
from paxos.events import Event, event_id_of
from tests.support.web.page import Visit

VISIT = {"reduced_motion": "reduce"}
STORY = "broken--sync-lies-by-hand"


def unsure(page: Page, events: list[Event], event_type: str, node: str) -> list[str]:
    """Go to a node's last event of this name, and return the uncertain cells of its row."""
    name = [
        event_id_of(event)
        for event in events
        if (event["event"], event["node"]) == (event_type, node)
    ][-1]
    page.evaluate("hash => { location.hash = hash; }", f"#story={STORY}&at={name}")
    place = [event_id_of(event) for event in events].index(name)
    expect(page.locator("#now-title")).to_contain_text(f"event {place + 1:,} of {len(events):,}")
    row = page.locator(".acceptors tbody tr").filter(has_text=node)
    return [text.split("?")[0].strip() for text in row.locator(".unsure").all_inner_texts()]


def test_the_disk_is_marked_uncertain_after_a_power_loss(visit: Visit) -> None:
    events = [json.loads(row) for row in story_files(STORY)["events.jsonl"].splitlines()]
    page = visit(f"#story={STORY}")
    promised, accepted = unsure(page, events, "power_lost", "n2")
    assert promised == "1.n1"
    assert "apple" in accepted
    assert "survived the power loss" in page.locator(".acceptors .unsure").first.inner_text()
    assert unsure(page, events, "node_started", "n2") == []
    # A kill takes nothing from a disk.
    page.evaluate("hash => { location.hash = hash; }", f"#story={STORY}")
    killed = next(event_id_of(event) for event in events if event["event"] == "node_exited")
    page.evaluate("hash => { location.hash = hash; }", f"#story={STORY}&at={killed}")
    place = [event_id_of(event) for event in events].index(killed)
    expect(page.locator("#now-title")).to_contain_text(f"event {place + 1:,} of {len(events):,}")
    expect(page.locator(".acceptors tr.down")).to_contain_text("apple")
    expect(page.locator(".acceptors .unsure")).to_have_count(0)
