"""The stage at four screen sizes: no text is covered or clipped, and the ring fits the caption."""

import os
import subprocess
import sys
from collections.abc import Iterator
from itertools import cycle, product

import pytest
from playwright.sync_api import Page, expect

from orchestrator.utils.paths import HOME_VARIABLE
from tests.support.multi.stories import single_decree_stories
from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible, assert_clean
from tests.support.web.lessons import EXHIBITS
from tests.support.web.page import Visit
from tests.support.web.sandbox import played, propose, recipe
from tests.support.web.server import scripted, serving, write_run
from tests.support.web.stage import (
    CALM,
    ON_DISK,
    SIZES,
    flaws,
    guided,
    labels,
    node,
    open_at,
    ready,
    sizes,
    walk,
)

STORIES = [story["name"] for story in single_decree_stories()] if THOROUGH else []
BATCH_COUNT = min(len(STORIES), 19)
"""The stories are split over this many tests, to keep each test short."""
WALKS = [pytest.param(["tour"], size, id=f"tour-{size}") for size in sizes("small", "phone")]
"""The tour has the most kinds of events. Other stories get the tightest size and one more."""
WALKS += [
    pytest.param(STORIES[batch::BATCH_COUNT], size, id=f"{batch}-{size}")
    for batch, larger in zip(range(BATCH_COUNT), cycle(("laptop", "small", "projector")))
    for size in ("phone", larger)
]
NODE_COUNTS = (3, 7, 9) if THOROUGH else (9,)
LONG = ("W" * 200, "a wish of very many words " * 7)


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """A web UI with runs of several sizes, with long values, and with an external client."""
    logs = tmp_path_factory.mktemp("logs")
    for nodes in NODE_COUNTS:
        home = tmp_path_factory.mktemp("home")
        command = [
            "scenario",
            "sizes",
            "--world",
            "sim",
            "--nodes",
            str(nodes),
            "--seed",
            "1",
            "-q",
        ]
        subprocess.run(
            [sys.executable, "-m", "orchestrator", *command],
            env={**os.environ, HOME_VARIABLE: str(home)},
            check=True,
            capture_output=True,
        )
        (run,) = (run for run in (home / "logs").iterdir() if not run.is_symlink())
        run.rename(logs / f"of-{nodes}")
    for nodes in (5, 9):
        proposals = [propose(LONG[0], "n1"), propose(LONG[1], "n2")]
        write_run(logs, f"long-{nodes}", played(recipe(nodes=nodes, commands=proposals))[1])
    write_run(logs, "guest", scripted("legal-guest"))
    with serving(logs) as url:
        yield url


@pytest.mark.parametrize(("names", "size"), WALKS)
def test_no_text_is_covered_or_clipped_at_any_stop_of_a_story(
    visit: Visit, names: list[str], size: str
) -> None:
    page = visit(f"#story={names[0]}", viewport=SIZES[size], **CALM)
    for name in names:
        page.evaluate("name => { location.hash = `story=${name}`; }", name)
        expect(page.locator(f'.title[data-run="{name}"]')).to_be_visible()
        assert len(walk(page)) > 1
        if size in sizes("phone"):
            assert_clean(page, "light")


@pytest.mark.parametrize(
    ("size", "nodes"),
    list(product(SIZES, NODE_COUNTS)) if THOROUGH else [("phone", 9)],
)
def test_ring_and_caption_agree_in_ten_instances_at_other_cluster_sizes(
    visit: Visit, size: str, nodes: int
) -> None:
    page = visit(f"#run=of-{nodes}", viewport=SIZES[size], **CALM)
    expect(page.locator("#ring .node")).to_have_count(nodes)
    assert len({said for said in walk(page) if ON_DISK.match(said)}) == 10
    if THOROUGH or nodes == 9:
        assert_accessible(page)


@pytest.mark.parametrize(
    ("size", "nodes"),
    list(product(SIZES, (5, 9))) if THOROUGH else [("projector", 5), ("phone", 9)],
)
def test_long_values_are_shortened(visit: Visit, size: str, nodes: int) -> None:
    page = visit(f"#run=long-{nodes}", viewport=SIZES[size], **CALM)
    assert any("WWW…" in said for said in walk(page))


@pytest.mark.parametrize("size", sizes("phone"))
def test_an_external_client_is_drawn_without_acceptor_state(visit: Visit, size: str) -> None:
    """An external client writes no log, so it is known only from the nodes' events."""
    page = visit("#run=guest", viewport=SIZES[size], **CALM)
    assert any(map(ON_DISK.match, walk(page)))
    expect(node(page, "g1")).to_be_visible()
    expect(node(page, "g1").locator(".lower, .chord")).to_have_count(0)


def test_the_duel_shows_its_messages_on_a_phone(visit: Visit) -> None:
    page = open_at(visit, "tour", "accept_sent", "phone", ballot="1.n5")
    page.locator("#ring .collapsed").click()
    assert flaws(page) == []
    assert any("(1.n5, pear)" in text for text in labels(page, ".message-label:not(.late)"))
    assert any("(1.n1, apple)" in text for text in labels(page, ".message-label.late"))


def test_a_phone_shows_what_the_tour_counts(visit: Visit) -> None:
    """All five have accepted apple, so only the ballots and the reply count show why n5 waits."""
    page = open_at(visit, "tour", "accepted_received", "phone", ballot="3.n5", source="n4")
    expect(node(page, "n3")).to_contain_text("accepted 2.n1")
    expect(page.locator('#ring .progress[data-of="n5"] .heard')).to_have_count(2)


ZOOMS = [0.5, 1, 2] if THOROUGH else [2]
GUIDES = [("intro=1", zoom) for zoom in ZOOMS]
if THOROUGH:
    GUIDES += [(f"exhibit={name}", 3) for name in EXHIBITS]


def projected(visit: Visit, link: str, zoom: float) -> Page:
    """Open a link in full screen at 1920x1080, with this browser zoom."""
    viewport = {"width": round(1920 / zoom), "height": round(1080 / zoom)}
    page = visit(f"#{link}", viewport=viewport, device_scale_factor=zoom, **CALM)
    ready(page)
    page.keyboard.press("f")
    expect(page.locator(":root:fullscreen")).to_have_count(1)
    ready(page)
    box = page.locator("#ring .nodes").bounding_box()
    assert box is not None
    assert box["height"] * zoom > 800
    return page


@pytest.mark.parametrize(("link", "zoom"), GUIDES)
def test_a_guide_is_complete_and_legible_in_full_screen(
    visit: Visit, link: str, zoom: float
) -> None:
    page = projected(visit, link, zoom)
    font_sizes = []
    for _ in guided(page):
        assert flaws(page) == []
        size = "one => parseFloat(getComputedStyle(one).fontSize) * one.currentCSSZoom"
        font_sizes.append(page.locator(".say").evaluate(size) * zoom)
    assert len(font_sizes) > 2
    assert min(font_sizes) > 36


@pytest.mark.parametrize("zoom", [1, 1.5, 3] if THOROUGH else [3])
def test_a_story_and_its_evidence_are_complete_in_full_screen(visit: Visit, zoom: float) -> None:
    page = projected(visit, "story=tour--ignore-accepted", zoom)
    page.keyboard.press("w")
    assert len(walk(page)) > 10
