"""The page in a browser, for tests of whatever room: how it is opened, and what it must not say."""

import contextlib
import json
import re
from collections.abc import Callable, Iterator
from typing import Any, Final, Literal

from playwright.sync_api import Browser, BrowserContext, ConsoleMessage, Locator, Page, expect
from playwright.sync_api import Page as Tab

from tests.support.paths import ROOT

Visit = Callable[..., Page]
VIEWPORT = {"width": 1360, "height": 1000}
PICTURES = ROOT / "test-results" / "pictures"
MARKUP = '<img src="x" onerror="document.title = 1"><script>document.title = 2</script>'
"""What a stranger may propose, or call something; it must stay text."""
LIMIT_MS: Final = 60_000
"""A limit, not a wait: a busy machine may take long to open a browser's page."""
_SHOWN = ".say, .start, .compare, .stage, [role=alert]"
_DETAILS = """try {
    if (localStorage.getItem("details") === null) localStorage.setItem("details", "open");
} catch {}"""
_COMMANDS = "live/commands"
_open: list["Room"] = []
_free: dict[tuple[Browser, str], list["Room"]] = {}
"""Contexts that nobody uses, by what they were made with: they have kept the page's own files."""


class Room:
    """A browser's context: its settings, storage and cache.

    It is used by one visitor at a time, who finds it as new but for the page's
    own files, which take longer to load than most tests take to look.
    """

    def __init__(self, browser: Browser, settings: dict[str, Any]) -> None:
        self.complaints: list[str] = []
        self._key = browser, json.dumps(settings, sort_keys=True, default=str)
        self.context = browser.new_context(**settings)
        hear(self.context, self.complaints)

    @classmethod
    def take(cls, browser: Browser, settings: dict[str, Any]) -> "Room":
        """One that is free, or a new one."""
        free = _free.get((browser, json.dumps(settings, sort_keys=True, default=str)))
        room = free.pop() if free else cls(browser, settings)
        _open.append(room)
        return room

    def give_back(self, address: str) -> list[str]:
        """Leave it as it was found.

        Returns:
            What its pages complained of.
        """
        _open.remove(self)
        first, *others = self.context.pages or [self.context.new_page()]
        # What stays open goes on playing beside the next test.
        for page in others:
            page.close()
        first.goto("about:blank")
        session = self.context.new_cdp_session(first)
        session.send("Storage.clearDataForOrigin", {"origin": address, "storageTypes": "all"})
        first.close()
        self.context.unroute_all()
        self.context.set_offline(False)
        complaints = [*self.complaints]
        self.complaints.clear()
        _free.setdefault(self._key, []).append(self)
        return complaints


@contextlib.contextmanager
def visiting(browser: Browser, address: str, *, complains: bool = True) -> Iterator[Visit]:
    """Open the page at a hash, each time as for somebody new, as often as wanted.

    Args:
        browser: opens it.
        address: the page's, without a hash.
        complains: fail in the end if it wrote an error or a warning to its
            console. A script that throws, a missing file and a breach of the
            content security policy all do.
    """
    rooms: list[Room] = []
    complaints: list[str] = []

    def open_page(
        hash_: str = "",
        *,
        prepare: Callable[[Page], None] | None = None,
        details: bool = True,
        **settings: Any,
    ) -> Page:
        room = Room.take(browser, {"viewport": VIEWPORT, **settings})
        rooms.append(room)
        page = room.context.new_page()
        page.set_default_timeout(LIMIT_MS)
        if details:
            # As for somebody who had them open the last time.
            page.add_init_script(_DETAILS)
        if prepare is not None:
            prepare(page)
        page.goto(address + hash_)
        # What is shown, what waits for somebody to begin, or why there is neither.
        expect(page.locator(_SHOWN).first).to_be_visible()
        return page

    try:
        yield open_page
    finally:
        for room in rooms:
            complaints += room.give_back(address)
    assert not complains or complaints == [], complaints


def hear(context: BrowserContext, complaints: list[str]) -> None:
    """Note every error and warning that the pages of a context and their workers write.

    Args:
        context: before its first page.
        complaints: grows by the text of each, and of each error that nobody caught.
    """

    def listen(message: ConsoleMessage) -> None:
        # A browser reports each refusal; the page says it in a sentence.
        refused = message.location.get("url", "").endswith(_COMMANDS)
        if message.type in {"error", "warning"} and not refused:
            complaints.append(message.text)

    context.on("console", listen)
    context.on("weberror", lambda error: complaints.append(str(error.error)))


def keep_pictures(test: str) -> None:
    """Keep how each open page looks, for people to look at, in ``test-results``."""
    name = re.sub(r"[^A-Za-z0-9_-]+", "-", test)[:150]
    pages = [page for room in _open for page in room.context.pages]
    for place, page in enumerate(pages):
        page.screenshot(path=PICTURES / f"{name}-{place}.png")


def choose(page: Page, name: str) -> None:
    """Click a section or a tool in the header. In a narrow window, tools are in the More menu."""
    header = page.locator(".line")
    button = header.get_by_role("button", name=name)
    more = header.get_by_role("button", name="More")
    expect(button.or_(more).first).to_be_visible()
    if not button.is_visible():
        more.click()
    button.click()


def awaited(page: Page, condition: str) -> None:
    """Wait until an expression holds in the page.

    Playwright's own wait evaluates text again and again, which the page's
    content security policy forbids.
    """
    page.evaluate(
        f"new Promise(done => {{ const look = () => ({condition}) ? done()"
        " : requestAnimationFrame(look); look(); })"
    )


def in_both_themes(page: Page) -> Iterator[str]:
    """Show the page in light, then in dark: a page that is loaded once is judged in both."""
    themes: tuple[Literal["light", "dark"], ...] = ("light", "dark")
    for theme in themes:
        page.emulate_media(color_scheme=theme)
        awaited(page, f"document.documentElement.dataset.theme === '{theme}'")
        settled(page)
        yield theme


def settled(page: Page) -> None:
    """Wait until what was asked for has been drawn."""
    page.evaluate(
        "new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() => done())))"
    )


_RECORD = """selector => {
    window.recorded = [];
    const look = () => {
        const text = document.querySelector(selector)?.textContent.trim().replace(/\\s+/g, " ");
        if (text !== undefined && text !== window.recorded.at(-1)) window.recorded.push(text);
        requestAnimationFrame(look);
    };
    look();
}"""


def recording(page: Page, selector: str) -> None:
    """Keep each text that a part of the page shows, frame by frame; to be done before it is loaded.

    What is shown for a moment only may be gone before a test looks.
    """
    page.add_init_script(f"({_RECORD})({json.dumps(selector)})")


def recorded_texts(page: Page) -> list[str]:
    """All that was shown since, in order."""
    settled(page)
    found: list[str] = page.evaluate("window.recorded")
    return found


def click_an_arrow(page: Page, below: int, *, apart: int = 6) -> None:
    """Find an arrow of the drawing by hovering, as a person would, and click it.

    Args:
        page: with a run that has arrows there.
        below: how many pixels below the drawing's upper edge to look.
        apart: how many pixels to go on at a time.
    """
    canvas = page.locator("#spacetime")
    # A drawing that is due might move it.
    settled(page)
    canvas.scroll_into_view_if_needed()
    box = canvas.bounding_box()
    assert box is not None
    for step in range(1200 // apart):
        x, y = box["x"] + 60 + step * apart, box["y"] + below
        page.mouse.move(x, y)
        settled(page)
        if "led to" in (page.locator(".related").text_content() or ""):
            page.mouse.click(x, y)
            return
    raise AssertionError(f"no arrow was found {below} pixels below the upper edge")


def line_begun(page: Page) -> tuple[float, float]:
    """Press at the left of the ring and draw a line too short to part anything.

    Returns:
        Where a line from there must end to part the network: x and y.
    """
    ring = page.locator("#ring")
    # A drawing that is due might move it.
    settled(page)
    ring.scroll_into_view_if_needed()
    box = ring.bounding_box()
    assert box is not None
    left, middle = box["x"] + box["width"] * 0.04, box["y"] + box["height"] * 0.57
    page.mouse.move(left, middle)
    page.mouse.down()
    page.mouse.move(left + 4, middle)
    return box["x"] + box["width"] * 0.96, middle


def drop(page: Page, files: dict[str, str], on: str = "body") -> None:
    """Drop files on a part of the page, as a browser would.

    Args:
        page: with a run, or none yet.
        files: their texts, by name.
        on: where, as a selector.
    """
    page.evaluate(
        """([files, on]) => {
            const transfer = new DataTransfer();
            for (const [name, text] of Object.entries(files)) {
                transfer.items.add(new File([text], name));
            }
            const event = new DragEvent("drop", { dataTransfer: transfer, bubbles: true, cancelable: true });
            document.querySelector(on).dispatchEvent(event);
        }""",
        [files, on],
    )


_SIGHT = """() => {
    const draw = CanvasRenderingContext2D.prototype;
    const { strokeRect } = draw;
    draw.strokeRect = function (x, y, wide, high) {
        if (this.canvas.id === "overview") window.sight = [x, wide];
        strokeRect.call(this, x, y, wide, high);
    };
}"""
"""Keeps which part of the strip is framed: the part of the run that the view shows."""


def watching_sight(page: Page) -> None:
    """Keep what is in sight, for :func:`sight`; to be done before the page is loaded."""
    page.add_init_script(f"({_SIGHT})()")


def sight(page: Page) -> tuple[float, float]:
    """Where the part that is in sight begins, and how wide it is, in pixels of the strip."""
    settled(page)
    left, wide = page.evaluate("window.sight")
    return left, wide


def node(page: Tab, name: str) -> Locator:
    """A node of the ring."""
    return page.locator(".ring .node", has_text=name)
