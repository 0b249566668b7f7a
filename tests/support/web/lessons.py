"""Helpers for tests of the tour and the lessons."""

import re
from pathlib import Path
from typing import Any

from playwright.sync_api import Page, expect

from orchestrator.course.assets.stories import story_files
from tests.support.web.nodejs import ask_node
from tests.support.web.page import text_from

FILES = ("events.jsonl", "run.json", "verdict.json")

VISIT = {"viewport": {"width": 1360, "height": 900}, "reduced_motion": "reduce"}
"""How pages are opened where nothing should glide; see ``visit`` in conftest.py."""

OUT_OF_VIEW = """() => {
    const parts = ".guide :is(h2, .caption, legend, .guess, .reason, .reveal, .guide-ways button)";
    return [...document.querySelectorAll(`${parts}, .algorithm-rules .active p:first-child`)]
        .filter(one => {
            const { left, width, top, bottom } = one.getBoundingClientRect();
            // A term that ends up below the pointer opens its tooltip.
            const isSeen = y => one.contains(document.elementsFromPoint(left + width / 2, y)
                .find(hit => hit.closest(".term-tip") === null) ?? null);
            return !isSeen(top + 2) || !isSeen(bottom - 2);
        })
        .map(one => `${location.hash}: ${one.innerText.slice(0, 40)}`);
}"""
"""Lists the parts of a guide, and the current rule, that are scrolled away, clipped or covered."""

EXHIBITS = (
    "two-phases",
    "one-value",
    "binding",
    "majorities",
    "minority",
    "persistence",
    "numbers",
    "schemes",
    "retries",
    "degradation",
    "flexible",
)
"""One for each insight, in the order of docs/reference/scenario-format.md, and flexible quorums."""


STORIES = (
    "basic",
    "bridge",
    "competing",
    "convergence",
    "crash-after-promise",
    "crash-majority",
    "crash-majority--never-retries",
    "crash-minority",
    "crash-proposer",
    "disjoint-quorums",
    "duel",
    "flexible-quorums",
    "intro",
    "intro--ignore-accepted",
    "late-proposer",
    "majority-not-chosen",
    "partition",
    "ranges",
    "restart-all",
    "tour",
    "tour--ignore-accepted",
    "broken--accept-below-promise",
    "broken--half-quorum-by-hand",
    "broken--intro-without-phase-1",
    "broken--number-reused-by-hand",
    "broken--promise-omits-accepted",
    "broken--reply-before-write-by-hand",
    "broken--skips-phase-1-by-hand",
    "broken--small-quorum",
)
"""The stories that the room opens."""


def lesson_texts(folder: Path) -> dict[str, Any]:
    """Return the lessons' texts, and the positions of their moments in a folder's stories."""
    texts: dict[str, Any] = ask_node("learn.mjs", {"folder": str(folder)})
    return texts


def write_story(folder: Path, name: str) -> None:
    """Put a story's files into a folder."""
    files = story_files(name)
    (folder / name).mkdir(parents=True)
    for file in FILES:
        (folder / name / file).write_bytes(files[file])


def write_stories(folder: Path) -> Path:
    """Write the stories that the lessons use into a folder."""
    for name in STORIES:
        write_story(folder, name)
    return folder


def stage(page: Page) -> Any:
    """The caption, the list or the variant that is open."""
    return page.locator(".stage")


def replace_code(page: Page, source: str) -> None:
    """Select everything in the code editor, and type over it."""
    page.locator(".cm-content").press("ControlOrMeta+a")
    page.keyboard.insert_text(source)


def go(page: Page, hash_: str) -> Page:
    """Close the open lesson, scroll to the top, follow a link, and return the page."""
    close = stage(page).locator(".guide-close")
    if close.count():
        # A click would leave the mouse above something.
        close.press("Enter")
    expect(stage(page)).to_have_count(0)
    page.evaluate("hash => { scrollTo(0, 0); location.hash = hash; }", hash_)
    expect(stage(page)).to_be_visible()
    return page


def step_words(page: Page, step: str) -> dict[str, Any]:
    """Return the title, captions and question of a step of the tour, by the step's ID."""
    words: dict[str, Any] = text_from(page, "learn/words.js", f"words.tour.{step}")
    return words


def lesson_words(page: Page, lesson: str) -> dict[str, Any]:
    """Return the title, captions and questions of a lesson, by the lesson's ID."""
    words: dict[str, Any] = text_from(page, "learn/words.js", f"words.lessons.{lesson}")
    return words


def expect_caption(page: Page, caption: str) -> None:
    """Wait until the guide shows this caption: its first sentence as the headline, and the rest."""
    headline, *rest = re.split(r"(?<=[.?])\s+", caption.replace("*", ""), maxsplit=1)
    expect(page.locator("#guide-title")).to_have_text(headline)
    expect(page.locator(".guide .caption")).to_have_text(rest)


def expect_lesson(page: Page, lesson: str) -> None:
    """Wait until the guide shows the lesson with this ID, under its title."""
    expect(page.locator(f'.guide[data-place^="exhibit/{lesson}/"]')).to_be_visible()
    expect(page.locator(".guide-name")).to_have_text(lesson_words(page, lesson)["title"])


def at_event(page: Page, place: int) -> None:
    """Wait until the cursor is at this event of the story."""
    expect(page.locator("#now-title")).to_contain_text(f"event {place + 1:,} of ")


def places_of(room: dict[str, Any], guide: str) -> list[dict[str, Any]]:
    """Return the moments of the tour or of one lesson."""
    return [place for place in room["places"] if place["key"].startswith(f"{guide}/")]
