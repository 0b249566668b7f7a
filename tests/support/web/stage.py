"""Helpers for browser tests of the stage: step through a run and check the ring's layout."""

import json
import re
from collections.abc import Iterator
from typing import Any, Final

from playwright.sync_api import Locator, Page, ViewportSize, expect

from paxos.events import CATALOGUE
from tests.support.thorough import THOROUGH
from tests.support.web.page import Visit, settled
from tests.support.web.sandbox import Recipe, packed, recipe

SIZES: Final[dict[str, ViewportSize]] = {
    "laptop": {"width": 1360, "height": 900},
    "small": {"width": 1024, "height": 700},
    "projector": {"width": 1920, "height": 1080},
    "phone": {"width": 390, "height": 844},
}
CALM: Final[dict[str, Any]] = {"details": False, "reduced_motion": "reduce"}
"""Options that open the stage without animation; see ``visit`` in conftest.py."""

_FLAWS: Final = """() => {
    const all = selector => [...document.querySelectorAll(selector)]
        .map(one => ({ one, text: (one.textContent || one.parentNode.ariaLabel || one.parentNode.textContent).trim(), box: one.getBoundingClientRect() }))
        .filter(({ text, box }) => text !== "" && box.width > 1);
    const texts = all("#ring text, .say > span, .go button, .line button, .moment-name");
    const covered = texts.flatMap((first, place) => texts.slice(place + 1).filter(({ box }) => {
        const across = Math.min(first.box.right, box.right) - Math.max(first.box.left, box.left);
        const down = Math.min(first.box.bottom, box.bottom) - Math.max(first.box.top, box.top);
        // The box of a text is higher than its letters.
        return across > 2 && down > Math.min(first.box.height, box.height) * 0.3;
    }).map(({ text }) => `${first.text} lies on ${text}`));

    // On a phone one may scroll to the words, in front of a room to nothing.
    const full = document.fullscreenElement !== null;
    const floor = one => full || innerWidth > innerHeight || one.closest("#ring") ? innerHeight : document.documentElement.scrollHeight;
    const cut = [...texts, ...all(full ? ".says :is(h2, p, button, legend, tr)" : ".say .value")].filter(({ one, box }) => {
        // A guide's Back and Next are at the bottom of the column, outside the guide's box.
        const frame = one.closest(".guide > .guide-ways") ? ".says" : ".guide, .more";
        const around = one.closest(frame)?.getBoundingClientRect() ?? { top: -scrollY, bottom: Infinity };
        return box.left < -1 || box.right > innerWidth + 1
            || box.top < Math.max(around.top, -scrollY) - 1 || box.bottom > Math.min(around.bottom, floor(one)) + 1;
    }).map(({ text }) => `${text} is cut`);

    const piled = all("#ring .pill").flatMap(({ text, box }) => all("#ring .node .body").filter(({ box: node }) => {
        const [x, y] = [node.x + node.width / 2, node.y + node.height / 2];
        return Math.hypot(Math.max(box.left - x, x - box.right, 0), Math.max(box.top - y, y - box.bottom, 0)) < node.width * 0.49;
    }).map(node => `${text} lies on ${node.text}`));
    const boxes = all("#ring :is(.pill, .tag rect, .progress rect)");
    const stacked = boxes.flatMap((first, place) => boxes.slice(place + 1)
        .filter(({ box }) => Math.min(first.box.right, box.right) - Math.max(first.box.left, box.left) > 1
            && Math.min(first.box.bottom, box.bottom) - Math.max(first.box.top, box.top) > 1)
        .map(({ text }) => `${first.text} covers ${text}`));
    const empty = document.querySelector("#ring .node") === null ? ["the ring is empty"] : [];
    return [...covered, ...cut, ...piled, ...stacked, ...empty].map(wrong => `${location.hash.slice(0, 70)}: ${wrong}`);
}"""
"""Lists texts that overlap or are clipped, and labels that cover a node or each other."""

_WALK: Final = """async flaws => {
    const stops = [];
    for (;;) {
        // The page has asked for its frame before this does.
        await new Promise(requestAnimationFrame);
        const colour = document.querySelector(".say .value")?.className.match(/u(v\\d)/)[1];
        stops.push({
            flaws: flaws(),
            says: document.querySelector(".say").textContent,
            disks: document.querySelectorAll(`#ring .node .lower.${colour}`).length,
        });
        const next = [...document.querySelectorAll(".go button")].find(one => one.textContent === "Next");
        if (next.disabled) return stops;
        next.click();
    }
}"""
"""Goes from sentence to sentence to the end, and counts the disks filled with each one's value."""
ON_DISK: Final = re.compile(r"(\w+) of \w+ accepted .* in one ballot")


def sizes(*short: str) -> list[str]:
    """Return the names of all screen sizes with the full lists, and only these otherwise."""
    return list(SIZES if THOROUGH else short)


def ready(page: Page) -> None:
    """Wait until the ring is drawn, in its typeface and at its size."""
    expect(page.locator("#ring .node").first).to_be_visible()
    page.evaluate("document.fonts.ready.then(() => {})")
    settled(page)


def flaws(page: Page) -> list[str]:
    """List the texts and labels that are covered or clipped at this moment."""
    ready(page)
    problems: list[str] = page.evaluate(_FLAWS)
    return problems


def walk(page: Page) -> list[str]:
    """Step through a run, check the layout and the disks at each stop, and return the captions."""
    page.keyboard.press("Home")
    ready(page)
    stops = page.evaluate(f"({_WALK})({_FLAWS})")
    problems = [flaw for stop in stops for flaw in stop["flaws"]]
    assert problems == [], problems[:10]
    for stop in stops:
        if said := ON_DISK.match(stop["says"]):
            # Further disks may hold the value from other ballots.
            count = CATALOGUE["key_moments"]["numbers"].index(said[1].lower())
            assert count <= stop["disks"], (page.url, stop)
    return [stop["says"] for stop in stops]


def guided(page: Page) -> Iterator[str]:
    """Stop at each caption of the open guide and after each answer, and yield the stop's name."""
    guide = page.locator(".guide[data-arrived]")
    first = None
    while True:
        settled(page)
        if page.locator(".guide").count() == 0:
            return
        expect(guide).to_be_visible()
        place = str(guide.get_attribute("data-place"))
        which = place.rpartition("/")[0] if place.startswith("exhibit") else place.partition("/")[0]
        if which != (first := first or which):
            return
        yield place
        asks = guide.locator('.guess[aria-disabled="false"]').count()
        page.keyboard.press("Shift+A" if asks else "n")


def open_recipe(page: Page, made: Recipe) -> Page:
    """Show a recipe's run in a sandbox whose engine has started; the same page."""
    # The run before it stays until this one has come, and may look the same.
    for shown in (recipe(seed=made["seed"] + 1), made):
        page.evaluate("hash => { location.hash = hash; }", f"#sandbox={packed(shown)}")
        expect(page.locator(".beside")).to_contain_text(f"Seed {shown['seed']}")
    # A cluster that rests has a form open.
    page.keyboard.press("Escape")
    settled(page)
    return page


def show_all_messages(page: Page) -> None:
    """Expand the messages that the ring has collapsed into a count, if there are any."""
    ready(page)
    for count in page.locator('#ring .collapsed[aria-expanded="false"]').all():
        count.click()
    settled(page)


def labels(page: Page, selector: str = ".message-label") -> list[str]:
    """Return the text of each matching label on the ring, with its rows joined by " / "."""
    ready(page)
    texts: list[str] = page.locator(f"#ring {selector}").evaluate_all(
        """all => all.map(one =>
            [...one.querySelectorAll("text")].map(row => row.textContent).join(" / "))"""
    )
    return texts


def open_at(visit: Visit, story: str, event: str, size: str = "laptop", **fields: Any) -> Page:
    """Open a story at the last event of this name that has these fields."""
    page = visit(f"#story={story}", viewport=SIZES[size], **CALM)
    log = page.request.get(f"{page.url.partition('#')[0]}stories/{story}/events.jsonl").text()
    wanted = {"event": event, **fields}.items()
    *_, log_event = (
        log_event for log_event in map(json.loads, log.splitlines()) if wanted <= log_event.items()
    )
    event_id = f"{log_event['node']}/{log_event['incarnation']}/{log_event['seq']}"
    ready(page)
    page.evaluate(
        """hash => new Promise(done => {
            if (new URLSearchParams(location.hash).get("at") === new URLSearchParams(hash).get("at")) done();
            addEventListener("hashchange", () => setTimeout(done), { once: true });
            location.hash = hash;
        })""",
        f"#story={story}&at={event_id}",
    )
    ready(page)
    return page


def control(page: Page, name: str) -> Locator:
    """Return a button below the ring: ``#tool-kill`` and the like by its ID, others by label."""
    controls = page.locator(".stage-controls")
    if name.startswith("#"):
        return controls.locator(name)
    return controls.get_by_role("button", name=name, exact=True)


def expect_slot(page: Page, slot: int) -> None:
    """Wait until the ring, the picker and the grid show the slot with this number."""
    for part in ("#ring .results", ".slot-picker", ".slot-grid thead .selected"):
        expect(page.locator(part)).to_have_attribute("data-slot", str(slot))


def expect_moment(page: Page, kind: str, value: str = "") -> None:
    """Wait until the caption is about a key moment of this kind, and names this value."""
    expect(page.locator(f'#say[data-kind="{kind}"]')).to_contain_text(value)


def say(page: Page) -> Locator:
    """Return the stage's caption."""
    return page.locator(".show .say")


def node(page: Page, name: str) -> Locator:
    return page.locator(f'#ring .node[data-node="{name}"]')
