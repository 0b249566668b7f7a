"""Take the pictures of the web UI in ``docs/pictures``, in light and dark.

Run ``python -m tests.support.web.screenshots [NAME ...]`` after the UI has changed.
"""

import os
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

from playwright.sync_api import Browser, Page, expect, sync_playwright

from tests.benchmarks.web_ui import FLAGS
from tests.support.machine import browser_path
from tests.support.paths import ROOT
from tests.support.web import quiet_browser
from tests.support.web.page import LIMIT_MS, settled, visiting
from tests.support.web.sandbox import packed, propose, recipe
from tests.support.web.server import lab_web
from tests.support.web.stage import SIZES, node, say

PICTURES: Final = ROOT / "docs" / "pictures"


def stage(page: Page) -> None:
    """The moment of choice, which no node knows."""
    for _ in range(4):
        page.keyboard.press("ArrowRight")
    expect(say(page)).to_contain_text("Nobody yet knows")


def details(page: Page) -> None:
    """The same moment in depth."""
    stage(page)
    page.keyboard.press("d")
    expect(page.locator(".choice")).to_contain_text("apple")


def tour(page: Page) -> None:
    """The step with two different reports, before its question is answered."""
    expect(page.locator(".guide[data-arrived] .question")).to_be_visible()


def violation(page: Page) -> None:
    """Two values, and what proves it."""
    page.keyboard.press("End")
    expect(page.locator("#ring .result-broken")).to_be_visible()
    page.keyboard.press("Home")
    expect(page.locator("#ring .result-broken")).to_have_count(0)
    while page.locator("#ring .result-broken").count() == 0:
        page.keyboard.press("ArrowRight")
        settled(page)


def variant(page: Page) -> None:
    """Wait until the variant's change is shown beside the run that it breaks."""
    expect(page.locator(".variant-stage .diff")).to_be_visible()


def sandbox(page: Page) -> None:
    """A node's menu, in a run of one's own."""
    expect(say(page)).to_be_visible(timeout=180_000)
    page.keyboard.press("Home")
    for _ in range(2):
        page.keyboard.press("ArrowRight")
    node(page, "n3").click()
    expect(page.locator("#at")).to_be_visible()


_RIVALS: Final = recipe(nodes=5, commands=[propose("apple"), propose("pear", "n4", 30)])
_SCENES: Final[dict[str, tuple[str, Callable[[Page], None]]]] = {
    "stage": ("#story=late-proposer", stage),
    "details": ("#story=late-proposer", details),
    "tour": ("#intro=7.2", tour),
    "violation": ("#story=tour--ignore-accepted", violation),
    "variant": ("#variant=ignore-accepted&cause", variant),
    "sandbox": (f"#sandbox={packed(_RIVALS)}", sandbox),
}


def main() -> None:
    """Take all pictures, or those named on the command line."""
    expect.set_options(timeout=LIMIT_MS)
    PICTURES.mkdir(exist_ok=True)
    wanted = sys.argv[1:] or [*_SCENES]
    with sync_playwright() as playwright, tempfile.TemporaryDirectory() as home:
        browser = playwright.chromium.launch(
            executable_path=quiet_browser.__file__,
            env={**os.environ, quiet_browser.BROWSER_VARIABLE: str(browser_path())},
            args=FLAGS,
        )
        with lab_web(Path(home), "--world", "local") as (site, _):
            for theme in ("light", "dark"):
                for name in wanted:
                    hash_, act = _SCENES[name]
                    take(browser, site.url, hash_, name, theme, act)


def take(
    browser: Browser, url: str, hash_: str, name: str, theme: Any, act: Callable[[Page], None]
) -> None:
    """Open the page, do something, and keep how it looks."""
    with visiting(browser, url, complains=False) as visit:
        page = visit(
            hash_,
            details=False,
            viewport=SIZES["laptop"],
            color_scheme=theme,
            reduced_motion="reduce",
        )
        act(page)
        page.mouse.move(680, 60)
        settled(page)
        page.screenshot(path=PICTURES / f"{name}-{theme}.png")
        sys.stdout.write(f"{name}-{theme}\n")


if __name__ == "__main__":
    main()
