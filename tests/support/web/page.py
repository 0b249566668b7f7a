"""Helpers that open the web UI in a browser, wait for it and act on it."""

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
"""An untrusted value or name, which the web UI must show as text."""
LIMIT_MS: Final = 60_000
"""A limit, not a wait: a busy machine may take long to open a browser's page."""
_SHOWN = ".sheet-reach, .say, .start, .compare, .stage, [role=alert]"
_DETAILS = """try {
    if (localStorage.getItem("details") === null) localStorage.setItem("details", "open");
} catch {}"""
_COMMANDS = "live/commands"
_PAGE_SETTINGS: Final = {
    "viewport": VIEWPORT,
    "color_scheme": "light",
    "reduced_motion": "no-preference",
}
"""Defaults of the settings that apply to one tab, so that tabs of any size share one context."""
_UNLOAD: Final = """async () => {
    if (document.fullscreenElement !== null) await document.exitFullscreen();
    // Navigate in a later task, so that this call returns before its document is gone.
    setTimeout(() => location.replace(URL.createObjectURL(new Blob([], { type: "text/html" }))), 20);
}"""
"""Goes to an empty document of the same origin. about:blank would end the renderer process."""
_open: list[_Profile] = []
_free: dict[tuple[Browser, str], list[_Profile]] = {}
"""The profiles that are not in use, by their settings."""


class _Profile:
    """A browser context that one test uses at a time.

    Loading the web UI's 250 files takes longer than most tests. A profile therefore keeps its
    HTTP cache, and its tabs with their compiled modules. Everything else is reset.
    """

    def __init__(self, browser: Browser, settings: dict[str, Any]) -> None:
        self.complaints: list[str] = []
        self._key = browser, json.dumps(settings, sort_keys=True)
        self._kept: dict[bool, Page] = {}
        self.context = browser.new_context(**settings)
        self.context.set_default_timeout(LIMIT_MS)
        hear(self.context, self.complaints)

    @classmethod
    def take(cls, browser: Browser, settings: dict[str, Any]) -> _Profile:
        """Return a free profile with these settings, or a new one."""
        free = _free.get((browser, json.dumps(settings, sort_keys=True)))
        profile = free.pop() if free else cls(browser, settings)
        _open.append(profile)
        return profile

    def tab(self, *, details: bool, reusable: bool) -> Page:
        """Return an empty tab. With ``details``, the web UI opens in it with the details shown."""
        if reusable and details in self._kept:
            return self._kept[details]
        page = self.context.new_page()
        if details:
            page.add_init_script(_DETAILS)
        if reusable:
            self._kept[details] = page
        return page

    def used_tabs(self) -> list[Page]:
        """Return the tabs that the current test has opened."""
        return [page for page in self.context.pages if not page.url.startswith("blob:")]

    def discard_tabs(self) -> None:
        """Keep none of the current tabs for later tests."""
        self._kept.clear()

    def give_back(self, address: str) -> list[str]:
        """Reset the profile, and return the errors and warnings of its pages."""
        _open.remove(self)
        self.context.set_offline(False)
        self._kept = {
            details: page
            for details, page in self._kept.items()
            if not page.is_closed() and page.url.startswith((address, "blob:"))
        }
        for page in self.used_tabs():
            if page in self._kept.values():
                _empty(page)
        # A tab that stayed open would go on playing during the next test.
        for page in self.context.pages:
            if page not in self._kept.values():
                page.close()
        if not self._kept:
            self.tab(details=False, reusable=False)
        session = self.context.new_cdp_session(self.context.pages[0])
        session.send("Storage.clearDataForOrigin", {"origin": address, "storageTypes": "all"})
        session.detach()
        if not self._kept:
            self.context.pages[0].close()
        self.context.unroute_all()
        complaints = [*self.complaints]
        self.complaints.clear()
        _free.setdefault(self._key, []).append(self)
        return complaints


def _empty(page: Page) -> None:
    """Unload the web UI from a tab, and undo what a test may have done to the tab."""
    with page.expect_navigation(url=lambda url: url.startswith("blob:")):
        page.evaluate(_UNLOAD)
    page.evaluate("() => { localStorage.clear(); sessionStorage.clear(); }")
    page.unroute_all(behavior="ignoreErrors")
    page.mouse.move(-1, -1)


@contextlib.contextmanager
def visiting(browser: Browser, address: str, *, complains: bool = True) -> Iterator[Visit]:
    """Yield a function that loads the web UI at a URL fragment, as for a new user.

    The function's ``prepare`` is called with the tab before it loads. Add init scripts and event
    listeners only there: a tab without ``prepare`` or ``fresh`` is used again by later tests.
    An init script that is given as ``script`` is removed afterwards, so it needs no new tab.

    Args:
        browser: the browser to use.
        address: the web UI's URL, without a fragment.
        complains: fail at the end if a page wrote an error or a warning to its console, as an
            exception, a missing file or a violation of the content security policy does.
    """
    profiles: list[_Profile] = []
    complaints: list[str] = []
    scripts = contextlib.ExitStack()

    def open_page(
        hash_: str = "",
        *,
        prepare: Callable[[Page], None] | None = None,
        script: str | None = None,
        details: bool = True,
        fresh: bool = False,
        **settings: Any,
    ) -> Page:
        own = {name: settings.pop(name, default) for name, default in _PAGE_SETTINGS.items()}
        profile = _Profile.take(browser, settings)
        profiles.append(profile)
        page = profile.tab(details=details, reusable=prepare is None and not fresh)
        page.set_viewport_size(own.pop("viewport"))
        page.emulate_media(**own)
        if script is not None:
            scripts.enter_context(page.add_init_script(script))
        if prepare is not None:
            prepare(page)
        page.goto(address + hash_)
        # Wait for a run, a start card, or the error that explains why there is neither.
        expect(page.locator(_SHOWN).first).to_be_visible()
        return page

    try:
        yield open_page
    finally:
        scripts.close()
        # In reverse, so that the next test's first page gets the same profile again.
        for profile in reversed(profiles):
            complaints += profile.give_back(address)
    assert not complains or complaints == [], complaints


def hear(context: BrowserContext, complaints: list[str]) -> None:
    """Collect a context's errors and warnings in ``complaints``. Call it before opening a page."""

    def listen(message: ConsoleMessage) -> None:
        # A browser reports each refusal; the page says it in a sentence.
        refused = message.location.get("url", "").endswith(_COMMANDS)
        if message.type in {"error", "warning"} and not refused:
            complaints.append(message.text)

    context.on("console", listen)
    context.on("weberror", lambda error: complaints.append(str(error.error)))


def keep_pictures(test: str) -> None:
    """Save a screenshot of each page of a failed test in ``test-results``."""
    name = re.sub(r"[^A-Za-z0-9_-]+", "-", test)[:150]
    for profile in _open:
        # The test may have stopped with a key or a mouse button held down.
        profile.discard_tabs()
    pages = [page for profile in _open for page in profile.used_tabs()]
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
    """Wait until a JavaScript expression is true, for at most ``LIMIT_MS``.

    Playwright's ``wait_for_function`` uses ``eval``, which the content security policy forbids.
    """
    is_true = page.evaluate(
        f"""new Promise(done => {{
            setTimeout(() => done(false), {LIMIT_MS});
            const look = () => ({condition}) ? done(true) : requestAnimationFrame(look);
            look();
        }})"""
    )
    assert is_true, f"still false after {LIMIT_MS} ms: {condition[:200]}"


def text_from(page: Page, module: str, path: str) -> Any:
    """Return a value that a module of the web UI exports, so that a test need not quote it.

    Args:
        page: a page of the web UI.
        module: the module's path in ``web/``, such as ``learn/words.js``.
        path: the export and its keys, such as ``words.lessons.binding.title``.
    """
    text = page.evaluate(
        """async ([module, keys]) =>
            keys.reduce((value, key) => value?.[key], await import(`./${module}`))""",
        [module, path.split(".")],
    )
    assert text, f"{module} has no {path}"
    return text


def action(page: Page, name: str) -> Locator:
    """Return the button with this ``data-action``, whatever its label says."""
    return page.locator(f'button[data-action="{name}"]')


def expect_verdict(page: Page, verdict: str, **options: float) -> None:
    """Wait until the header's verdict is ``so-far``, ``held``, ``partial`` or ``violated``."""
    expect(page.locator(".verdict-sign")).to_be_visible(**options)
    expect(page.locator(".verdict-sign")).to_have_attribute("data-verdict", verdict, **options)


def veil(page: Page, *, hidden: bool) -> None:
    """Hide the page as a browser does when another tab comes to the front, or show it."""
    page.evaluate(
        """(hidden) => {
            Object.defineProperty(document, "hidden", { configurable: true, get: () => hidden });
            document.dispatchEvent(new Event("visibilitychange"));
        }""",
        hidden,
    )


def in_both_themes(page: Page) -> Iterator[str]:
    """Switch the page to the light theme and then to the dark one, without reloading it."""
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
    texts: list[str] = page.evaluate("window.recorded")
    return texts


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
    """Start dragging at the left of the ring. Return the end point that makes a partition."""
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
    """Record the visible range for :func:`sight`. Call this before the page loads."""
    page.add_init_script(f"({_SIGHT})()")


def sight(page: Page) -> tuple[float, float]:
    """Where the part that is in sight begins, and how wide it is, in pixels of the strip."""
    settled(page)
    left, wide = page.evaluate("window.sight")
    return left, wide


def node(page: Tab, name: str) -> Locator:
    return page.locator(".ring .node", has_text=name)
