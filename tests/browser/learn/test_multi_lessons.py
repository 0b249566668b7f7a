"""The Multi-Paxos lessons, stories and broken variants in a browser."""

import re

import pytest
from playwright.sync_api import Page, expect

from paxos.events.event_format import event_id_of
from tests.support.multi.stories import MULTI_LESSONS, events_of, multi_lessons
from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.lessons import expect_caption, lesson_words, stage
from tests.support.web.page import Visit, text_from
from tests.support.web.stage import CALM, SIZES, flaws, guided

WALKS = [("gaps", "small"), ("reads", "phone"), ("lock", "laptop"), ("voters", "small")]
MORE_WALKS = [("log", "projector"), ("reads", "laptop"), ("lock", "small")]


def cell(page: Page, row: str, slot: int):
    """Return a cell of the grid."""
    return page.locator(f'.slot-grid [data-row="{row}"] [data-slot="{slot}"] .cell')


@pytest.mark.parametrize(("lesson", "size"), WALKS + MORE_WALKS if THOROUGH else WALKS)
def test_every_screen_shows_its_caption_and_slot(visit: Visit, lesson: str, size: str) -> None:
    page = visit(f"#exhibit={lesson}", viewport=SIZES[size], **CALM)
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    for _, screen in zip(guided(page), multi_lessons()[lesson]["screens"], strict=True):
        expect_caption(page, screen["caption"])
        expect(page.locator(".slot-grid thead .selected")).to_have_attribute(
            "data-slot", str(screen["slot"])
        )
        expect(page.locator(".bars")).to_have_count(int(lesson == "reads"))
        expect(page.locator(".lock-figure")).to_have_count(int(lesson == "lock"))
        expect(stage(page).locator(".warn")).to_have_count(0)
        assert flaws(page) == []


def test_grid_shows_the_no_op_only_after_the_prediction(visit: Visit) -> None:
    page = visit("#exhibit=gaps.4", viewport=SIZES["laptop"], **CALM)
    expect(cell(page, "n1", 2)).to_contain_text("color=red")
    expect(page.locator(".show")).not_to_contain_text("no-op")
    asked = lesson_words(page, "gaps")["questions"]["4"]
    wrong = asked["answers"].index("color=red")
    stage(page).locator(".guess").nth(wrong).click()
    expect(stage(page).locator(".reveal .bad")).to_be_visible()
    expect(stage(page).locator(".reveal")).to_contain_text(asked["why"][wrong])
    expect(page.locator("#ring")).to_contain_text("no-op")
    page.locator("#guide-title .term", has_text="no-op").hover()
    terms = text_from(page, "learn/glossary_words.js", "multiGlossary")
    (meaning,) = (entry["meaning"] for entry in terms if entry["term"] == "no-op")
    expect(page.locator(".term-tip")).to_contain_text(meaning)
    page.mouse.move(0, 0)
    assert_accessible(page)


def test_bars_mark_the_stale_read_only_after_the_prediction(visit: Visit) -> None:
    page = visit("#exhibit=reads.3", **CALM)
    expect(page.locator(".operation.pending")).to_contain_text("get fruit")
    expect(page.locator(".operation.conflicting")).to_have_count(0)
    page.keyboard.press("Shift+B")
    expect(page.locator(".operation.conflicting").last).to_contain_text("apple")


def test_a_write_is_marked_as_failed_only_where_it_has_been_applied(visit: Visit) -> None:
    page = visit("#exhibit=lock.8", **CALM)
    failed = page.locator(".slot-grid td:has([data-failed])")
    expect(page.locator('[data-row="n1"] [data-slot="21"] .applied')).to_contain_text("balance=150")
    expect(failed).to_have_count(0)
    page.keyboard.press("Shift+A")
    expect(failed).to_have_count(2)
    places = failed.evaluate_all(
        "all => all.map(td => [td.parentNode.dataset.row, td.dataset.slot])"
    )
    assert places == [["chosen", "22"], ["n1", "22"]]
    expect(failed.last).not_to_contain_text("✓")


def test_update_is_lost_only_after_the_prediction_while_two_clients_believe(visit: Visit) -> None:
    page = visit("#exhibit=lock.5", **CALM)
    expect(page.locator(".lock-client[data-believes]")).to_have_count(2)
    expect(page.locator(".lock-client[data-expired]")).to_have_attribute("data-client", "A")
    expect(page.locator(".lock-holder .lock-name")).to_have_text("B")
    expect(page.locator(".lock-data b")).to_have_text("150")
    page.keyboard.press("Shift+C")
    expect(page.locator(".lock-data b")).to_have_text("110")
    assert_accessible(page)


@pytest.mark.parametrize("lesson", MULTI_LESSONS if THOROUGH else MULTI_LESSONS[1:2])
def test_challenge_opens_in_the_sandbox_and_leads_back(visit: Visit, lesson: str) -> None:
    words = multi_lessons()[lesson]["words"]
    link = f"#exhibit={lesson}.{len(words['beats'])}"
    page = visit(link, **CALM)
    stage(page).locator("[data-learn=sandbox]").click()
    expect(page.locator(".mode-sandbox .slot-grid")).to_be_visible(timeout=180_000)
    expect(page.locator(".challenge-card")).to_contain_text(words["challenge"])
    page.get_by_role("button", name="Back to the lesson").click()
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    assert page.evaluate("location.hash") == link


def test_known_bug_shows_its_diff_evidence_and_lesson(visit: Visit) -> None:
    page = visit("#variants", **CALM)
    page.locator("#variant-text").fill("multi-paxos")
    stage(page).get_by_role("button", name=re.compile("^leader-reads-alone")).click()
    page.locator("[data-aspect=cause]").click()
    expect(stage(page).locator(".diff-row.add").first).to_contain_text("on_requested")
    page.locator(".variant-more > summary").click()
    expect(stage(page).locator('.violations [data-rule="linearizable"]').first).to_be_visible()
    expect(page.locator(".slot-grid")).to_be_visible()
    stage(page).locator('[data-lesson="reads"]').click()
    expect(page).to_have_url(re.compile("#exhibit=reads$"))


def test_multi_paxos_code_is_loaded_only_when_its_story_is_opened(visit: Visit) -> None:
    urls: list[str] = []
    page = visit(
        "",
        prepare=lambda new: new.on("request", lambda request: urls.append(request.url)),
        **CALM,
    )
    page.get_by_role("button", name="Runs", exact=True).click()
    story = page.locator(".chooser .story", has_text="multi-leader-crash")
    expect(story).to_be_visible()
    needed = re.compile(r"/multi/run\.js|/stories/multi-")
    assert not any(map(needed.search, urls))
    story.click()
    expect(page.locator(".slot-grid")).to_be_visible()
    assert any(map(needed.search, urls))


def test_edited_lists_are_drawn_in_place_of_the_voters_of_the_log(visit: Visit) -> None:
    page = visit("#exhibit=voters.7", **CALM)
    lists = page.locator("#ring .tag.list")
    expect(lists).to_contain_text([re.compile(f"{last}$") for last in ["n3"] * 2 + ["n5"] * 3])
    expect(page.locator("#ring [data-spare]")).to_have_count(0)
    expect(page.locator("[data-voters]")).to_be_hidden()


@pytest.mark.parametrize("lesson", ["log", "voters"])
def test_see_the_whole_run_opens_the_run_in_view(visit: Visit, lesson: str) -> None:
    last = multi_lessons()[lesson]["screens"][-1]
    page = visit(f"#exhibit={last['key']}", **CALM)
    stage(page).get_by_role("button", name="See the whole run").click()
    expect(page).to_have_url(re.compile(f"#story={last['story']}"))


def test_the_ring_calls_a_commit_a_commit(visit: Visit) -> None:
    commit = next(
        event
        for event in events_of("multi-log")
        if event["event"] == "multi_commit_sent" and event["to"] == "n3"
    )
    page = visit(f"#story=multi-log&slot=1&at={event_id_of(commit)}", **CALM)
    expect(page.locator("#ring [aria-label^=Commit]").first).to_be_attached()
    expect(page.locator("#ring")).not_to_contain_text("Learn")
