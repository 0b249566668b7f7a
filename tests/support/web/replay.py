"""Helpers that open a recorded run in the web UI, and read its texts and drawings."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page

from paxos.events import Event, bundled, event_id_of
from tests.support.web.page import awaited, settled, visiting
from tests.support.web.reducer import folded


def run(name: str, **moment: str | int) -> str:
    """The hash that leads to a run."""
    return "#" + "&".join(f"{key}={value}" for key, value in {"run": name, **moment}.items())


def sentence(page: Page) -> str:
    """Return the caption of the current event."""
    settled(page)
    return page.locator(".sentence").inner_text()


def said(events: list[Event], at: int) -> str:
    """Return Python's sentence for an event, or for its broadcast so far."""
    first = at
    while first and len(list(bundled(events[first - 1 : at + 1]))) == 1:
        first -= 1
    (bundle,) = bundled(events[first : at + 1])
    return bundle.text


def place(events: list[Event], event_type: str, count: int = 1) -> int:
    """The place of the count-th line of an event."""
    return [index for index, event in enumerate(events) if event["event"] == event_type][count - 1]


def points(events: list[Event]) -> list[int]:
    """The places of the turning points, each once."""
    state = folded(events)
    index = {event_id_of(event): position for position, event in enumerate(events)}
    return sorted({index[point["line"]] for point in state["turning_points"]})


def moment(page: Page) -> tuple[str, ...]:
    """All that the page says of a moment."""
    parts = [".sentence", ".acceptors tbody", ".meters", ".choice", ".network"]
    settled(page)
    return tuple(page.locator(part).inner_text() for part in parts)


def picture(page: Page) -> str:
    """The pixels of the space-time view."""
    data: str = page.evaluate("document.getElementById('spacetime').toDataURL()")
    return data


def ink(page: Page) -> int:
    """How much of the space-time view is drawn on, in summed opacity."""
    settled(page)
    amount: int = page.evaluate(
        """async () => {
            const canvas = document.getElementById("spacetime");
            const copy = new OffscreenCanvas(canvas.width, canvas.height);
            const context = copy.getContext("2d", { willReadFrequently: true });
            context.drawImage(canvas, 0, 0);
            const { data } = context.getImageData(0, 0, canvas.width, canvas.height);
            let sum = 0;
            for (let at = 3; at < data.length; at += 4) sum += data[at];
            return sum;
        }"""
    )
    return amount


_DRAWN = 'performance.getEntriesByName("run drawn")'
_FOLLOW = f"""hash => {{
    document.activeElement.blur();
    scrollTo(0, 0);
    location.hash = hash;
    return {_DRAWN}.length;
}}"""
"""Follows a link, and returns how many runs the details view had drawn before."""
_BETWEEN = "broken--number-shared-shortest"
"""A short run that no test is about."""


def reopened(page: Page, hash_: str) -> Page:
    """Reopen a run in an open page, which is ten times faster than loading it. Return the page.

    Selections, filters and sheets are reset. A test must itself restore the theme, speed, axis,
    side tab, level of detail and hiding of future events.
    """
    page.mouse.move(0, 0)
    page.keyboard.press("Escape")
    # A link to the run that is already shown does not open it again, so open another run first.
    # Wait for that run by name, because the previous test's run may still be drawn before it.
    count = page.evaluate(_FOLLOW, f"#story={_BETWEEN}")
    awaited(page, f"{_DRAWN}.slice({count}).some(mark => mark.detail === '{_BETWEEN}')")
    awaited(page, f"{_DRAWN}.length > {page.evaluate(_FOLLOW, hash_)}")
    return page


@pytest.fixture(scope="module")
def shared(request: pytest.FixtureRequest, browser: Browser, address: str) -> Iterator[Page]:
    """One page for the tests of a module, which begin with :func:`reopened`; its console stays empty.

    It is opened with the module's ``VISIT``, as ``visit`` in conftest.py opens each of its pages.
    """
    with visiting(browser, address) as visit:
        yield visit("#story=basic", **getattr(request.module, "VISIT", {}))
