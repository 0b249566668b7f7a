"""The ring draws a partition between containers as healing before a message crosses it."""

from playwright.sync_api import expect

from tests.support.paths import ROOT
from tests.support.web.page import Visit, drop, text_from
from tests.support.web.stage import CALM, expect_moment, flaws, ready, say

LOG = ROOT / "tests" / "data" / "real_runs" / "docker-partition.jsonl"


def test_minority_gets_its_majority_only_while_the_partition_is_drawn_as_healing(
    visit: Visit,
) -> None:
    page = visit("#story=basic", viewport={"width": 1366, "height": 650}, **CALM)
    ready(page)
    drop(page, {"events.jsonl": LOG.read_text()})
    expect(page.locator("body")).to_contain_text("only the majority side can choose")
    expect_moment(page, "start")
    drawn = {}
    for _ in range(20):
        caption = say(page).inner_text()
        page.keyboard.press("ArrowRight")
        expect(say(page)).not_to_have_text(caption)
        assert flaws(page) == []
        kind = say(page).get_attribute("data-kind")
        lines = ("#ring .wall", '#ring [data-change="healing"]')
        drawn[kind] = tuple(page.locator(line).count() for line in lines)
        if kind == "changing":
            note = text_from(page, "ring/ring_words.js", "ring.outlastsCut")
            expect(page.locator("#ring .message-label", has_text=note).first).to_be_visible()
        if kind == "all_learned":
            break
    assert drawn["chosen"] == drawn["stuck"] == (1, 0)
    assert drawn["changing"] == drawn["adopt"] == drawn["answered"] == (0, 1)
    page.keyboard.press("End")
    expect(page.locator(", ".join(lines))).to_have_count(0)
