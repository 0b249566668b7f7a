"""The sandbox for tests of the page: recipes in links, a page whose engine has started, and its panel.

A live run has the same panel.
"""

import base64
import contextlib
import importlib
import json
import re
import zlib
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.course.assets.pyodide import sandbox_json
from paxos.events import Event
from paxos.sandbox import api, run
from paxos.sandbox.user_code import checks
from tests.support import thorough
from tests.support.skips import missing_tool
from tests.support.web.page import choose, settled, visiting
from tests.support.web.tools import follow

Recipe = dict[str, Any]
LINK = re.compile(r"#sandbox=([A-Za-z0-9_-]+)")


def recipe(*steps: dict[str, Any], **part: Any) -> Recipe:
    """Build a recipe for three nodes in which each step comes when the cluster is idle."""
    return {
        "v": 1,
        "seed": 7,
        "nodes": 3,
        "variant": None,
        "manual": False,
        "scenario": None,
        "settings": {},
        "commands": [{"after": 9_999, "do": step} for step in steps],
        **part,
    }


def propose(value: str, at: str = "n1", after: int = 0) -> dict[str, Any]:
    """Return a step that proposes in the background."""
    return {"after": after, "do": {"propose": {"at": at, "value": value, "background": True}}}


def packed(made: Recipe) -> str:
    """Encode a recipe for a link."""
    squeeze = zlib.compressobj(wbits=-15)
    raw = squeeze.compress(json.dumps(made).encode()) + squeeze.flush()
    return base64.urlsafe_b64encode(raw).rstrip(b"=").decode()


def unpacked(link: str) -> Recipe:
    """The recipe of a link."""
    match = LINK.search(link)
    assert match is not None, link
    raw = base64.urlsafe_b64decode(match[1] + "=" * (-len(match[1]) % 4))
    made: Recipe = json.loads(zlib.decompress(raw, wbits=-15))
    return made


def played(made: Recipe) -> tuple[dict[str, Any], list[Event]]:
    """Run a recipe in which no command may be refused. Return the result and its events."""
    result = run(made, scenario_data())
    assert result["refused"] == []
    return result, [json.loads(row) for row in result["lines"].splitlines()]


def need_engine() -> None:
    """Skip where Pyodide is missing, and fail there under CI=true."""
    if not sandbox_json()["available"]:
        missing_tool(str(sandbox_json()["why"]))


def answering(path: str, body: str) -> str:
    """Return a ``script`` for ``visit`` that answers the page's requests for a path.

    A route would turn off the browser's cache, which makes a page load several times slower.

    Args:
        body: of an async JavaScript function that returns the response. It may call ``real()``.
    """
    return f"""{{
        const realFetch = fetch;
        window.fetch = async (url, ...options) => {{
            const real = () => realFetch(url, ...options);
            if (!String(url).endsWith({json.dumps(path)})) return real();
            {body}
        }};
    }}"""


def offering(offer: dict[str, Any]) -> str:
    """Return a ``script`` for ``visit`` that replaces the content of ``sandbox.json``."""
    return answering("sandbox.json", f"return Response.json({json.dumps(offer)});")


def without_engine(why: str = "") -> str:
    """Return a ``script`` for ``visit`` that imitates a site that was built without Pyodide."""
    return offering({"available": False, "why": why, "pyodide": None})


def with_fake_engine(methods: str) -> str:
    """Return a ``script`` for ``visit`` that gives the engine only these JavaScript methods."""
    body = f"""
        const {{ Engine }} = await import(new URL("sandbox/engine.js", location.href));
        Engine.start = async () => ({{ {methods} }});
        return Response.json({{ available: true, why: "", pyodide: "" }});
    """
    return answering("sandbox.json", body)


def answer_here(request: str) -> str:
    """Answer an engine's request in this process. The short lists check code with a small search."""
    with pytest.MonkeyPatch.context() as patch:
        if not thorough.THOROUGH:
            repair = importlib.import_module("paxos.sandbox.user_code.repair")
            patch.setattr(repair, "STATES", checks.QUICK_STATES)
            find = checks.find
            patch.setattr(checks, "find", lambda _, *more, **named: find((1, 2, 3), *more, **named))
        return api.answer(request, scenario_data())[0]


@contextlib.contextmanager
def engine_started(browser: Browser, address: str, **settings: Any) -> Iterator[Page]:
    """A page of a server that has Pyodide, once its engine has started."""
    with visiting(browser, address) as visit:
        page = visit(f"#sandbox={packed(recipe())}", **settings)
        # Python starts in a tab of a busy machine.
        expect(page.locator(".sentence")).to_be_visible(timeout=180_000)
        yield page


@contextlib.contextmanager
def still(page: Page) -> Iterator[Page]:
    """Disable automatic playback in a shared page during the block."""
    page.emulate_media(reduced_motion="reduce")
    try:
        yield page
    finally:
        # What is open would lie over the next one's run.
        for _ in range(2):
            page.keyboard.press("Escape")
        page.emulate_media(reduced_motion="no-preference")


def open_recipe(page: Page, made: Recipe, at: str = "") -> Page:
    """Open a recipe at an event, or where its cluster is idle, and return the page."""
    page.keyboard.press("Escape")
    shown = " ".join(page.locator(".run-bar").all_inner_texts())
    if re.search(rf"Seed {made['seed']}\b", shown):
        # What is waited for below would be there already.
        follow(page, "story=basic")
    page.evaluate(
        "hash => { location.hash = hash; }", f"#sandbox={packed(made)}{at and f'&at={at}'}"
    )
    count = run(made, scenario_data())["line_count"]
    expect(page.locator(".run-bar")).to_contain_text(f"Seed {made['seed']}")
    expect(page.locator(".run-bar")).to_contain_text(f"{count:,} events")
    page.get_by_role("tab", name="Commands").click()
    # The arrows go from tab to tab while one has the focus.
    page.locator("h1").click()
    settled(page)
    return page


def at_rest(page: Page) -> None:
    """Wait until the last command's events have been played."""
    expect(page.locator(".commands > .sent li.pending")).to_have_count(0)
    settled(page)
    expect(page.locator(".controls button").first).to_contain_text("Play")
    settled(page)


def link_of(page: Page) -> str:
    """Wait for the URL to match the run. It changes shortly after a command's answer."""
    # A link goes when the page moves on.
    at_rest(page)
    choose(page, "Export")
    page.get_by_role("button", name="Make the link").click()
    field = page.get_by_label("Link", exact=True)
    expect(field).to_have_value(LINK)
    link = field.input_value()
    # Escape would close more than the sheet.
    page.locator(".sheet > .close").click()
    expect(page.locator(".sheet")).to_have_count(0)
    return link


def answer(page: Page) -> Locator:
    """Locate the result of the last command."""
    return page.locator(".commands > .sent li")


def done(page: Page, text: str = "") -> None:
    """Assert that the last command succeeded, with this text in its description or answer."""
    _became(page, "done", text)


def started(page: Page, text: str = "") -> None:
    """Assert that the last request has begun, with this text in its description or answer."""
    _became(page, "started", text)


def refused(page: Page, text: str = "") -> None:
    """Assert that the last command was refused, with this text in its description or answer."""
    _became(page, "refused", text)


def _became(page: Page, state: str, text: str) -> None:
    # Until the command is drawn, the answer in sight is the one before's.
    settled(page)
    expect(answer(page)).to_contain_text(text)
    expect(answer(page)).to_have_class(state)


def select(page: Page, node: str) -> None:
    button = page.locator(".commands > .pick-node").get_by_role("button", name=node, exact=True)
    settled(page)
    if button.get_attribute("aria-pressed") != "true":
        button.click()
    # Until that is drawn the buttons are the ones of another node.
    expect(button).to_have_attribute("aria-pressed", "true")


def do(page: Page, name: str) -> None:
    page.locator(".commands").get_by_role("button", name=name, exact=True).click()


def open_proposal_form(page: Page) -> None:
    """Open the proposal form, unless an idle cluster has already opened it."""
    settled(page)
    if page.locator(".form").count() == 0:
        do(page, "Propose…")


@contextlib.contextmanager
def slow_engine(page: Page) -> Iterator[Callable[[], None]]:
    """Hold the engine's requests until the yielded function is called."""
    page.evaluate(
        """async () => {
            const { ServerWorker } = await import("./sandbox/server-worker.js");
            const post = ServerWorker.prototype.postMessage;
            const held = [];
            window.asked = new Promise((asked) => {
                ServerWorker.prototype.postMessage = function (...message) {
                    held.push(() => post.apply(this, message));
                    asked();
                };
            });
            window.letGo = () => {
                ServerWorker.prototype.postMessage = post;
                for (const one of held.splice(0)) one();
            };
        }"""
    )

    def let_go() -> None:
        page.evaluate("window.asked")
        page.evaluate("window.letGo()")

    yield let_go
    page.evaluate("window.letGo()")


def place(page: Page) -> int:
    """The number of the event at the cursor, as the page says it."""
    settled(page)
    match = re.search(r"event ([\d,]+) of", page.locator(".happening h2").inner_text())
    assert match is not None
    return int(match[1].replace(",", ""))


def branches(page: Page) -> Locator:
    """Return the rows of the branch list, which is absent if there is only one branch."""
    return page.locator(".branches li")


def nothing_ran(page: Page) -> None:
    """Assert that no untrusted text became an element."""
    assert page.locator("#page img, #page script").count() == 0
    assert page.title().endswith("Paxos Lab")
