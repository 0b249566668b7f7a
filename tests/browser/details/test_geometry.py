"""Positions on the ring and in the space-time view, in a browser."""

import json
import re
from itertools import combinations
from typing import Any, Final

import pytest
from playwright.sync_api import Page, expect

from orchestrator.course.assets.stories import story_files
from tests.support.web import lessons
from tests.support.web.lessons import expect_caption, step_words
from tests.support.web.page import awaited, settled
from tests.support.web.replay import reopened, shared
from tests.support.web.stage import show_all_messages

__all__ = ["shared"]

_CUT_TEXT: Final = """async ([members, cuts]) => {
    const { cutText } = await import("/spacetime/partitions.js");
    return cutText(members, cuts);
}"""
_SEATS: Final = """() => [...document.querySelectorAll(".ring .node")].map(node => {
    const body = node.querySelector(".body");
    return [node.querySelector(".name").textContent.trim(), body.cx.baseVal.value, body.cy.baseVal.value];
})"""
_MESSAGES: Final = """() => [...document.querySelectorAll(".ring .message-label > text")].map(words => {
    const { left, top, right, bottom } = words.getBoundingClientRect();
    return [left, top, right, bottom];
})"""
"""Returns the box of each message label on the ring."""
_WRITTEN: Final = """() => {
    const draw = CanvasRenderingContext2D.prototype;
    const { clearRect, fillText } = draw;
    window.written = [];
    draw.clearRect = function (...given) {
        if (this.canvas.id === "spacetime") window.written = [];
        clearRect.apply(this, given);
    };
    draw.fillText = function (text, x, y) {
        const wide = this.measureText(text).width;
        const left = x - { left: 0, start: 0, center: wide / 2, right: wide, end: wide }[this.textAlign];
        if (this.canvas.id === "spacetime") window.written.push({ text, left, right: left + wide, y });
        fillText.call(this, text, x, y);
    };
}"""
"""Keeps what the last drawing of the space-time view has written, and where."""
VISIT: Final[dict[str, Any]] = {
    **lessons.VISIT,
    "prepare": lambda page: page.add_init_script(f"({_WRITTEN})()"),
}


def written(page: Page) -> list[dict[str, Any]]:
    """Return the texts of the space-time view, with their positions."""
    settled(page)
    texts: list[dict[str, Any]] = page.evaluate("window.written")
    assert texts, "the view was drawn"
    return texts


def partition_link() -> str:
    """Return a link to the partition in the story ``tour``, during which messages are held."""
    events = map(json.loads, story_files("tour")["events.jsonl"].splitlines())
    wanted = {"event": "fault_applied", "fault": "partition"}.items()
    event = next(event for event in events if wanted <= event.items())
    return f"#story=tour&at={event['node']}/{event['incarnation']}/{event['seq']}"


def test_nodes_and_lanes_keep_their_order_in_a_partition(shared: Page) -> None:
    page = reopened(shared, "#intro=5")
    expect(page.locator(".ring .node")).to_have_count(5)
    before = page.evaluate(_SEATS)
    assert [name for name, _, _ in before] == ["n1", "n2", "n3", "n4", "n5"]
    page.evaluate("location.hash = '#intro=9'")
    expect(page.locator(".ring .wall")).to_have_count(1)
    assert page.evaluate(_SEATS) == before
    texts = written(page)
    lanes = sorted((t["y"], t["text"]) for t in texts if t["text"] in {"n1", "n2", "n3"})
    assert [name for _, name in lanes] == ["n1", "n2", "n3"]
    assert "partition: n1 n2 | n3 n4 n5" in {text["text"] for text in texts}


def both(*pairs: str) -> list[str]:
    """Return both directions of each link, such as ``n1>n2`` and ``n2>n1``."""
    return [way for pair in pairs for way in (pair, ">".join(reversed(pair.split(">"))))]


_WALLS: Final = (
    (both("n1>n3", "n2>n3"), "partition: n1 n2 | n3"),
    (both("n1>n2", "n2>n3"), "partition: n1 n3 | n2"),
    (both("n1>n2", "n1>n3", "n2>n3"), "partition: n1 | n2 | n3"),
    (both("n1>n3"), "link cut n1 ↔ n3"),
    (["n1>n3", "n2>n3"], "link cut n1 n2 → n3"),
    ([*both("n1>n2"), "n1>n3"], "link cut n1 ↔ n2, link cut n1 → n3"),
)


def test_a_partition_label_names_its_sides(shared: Page) -> None:
    page = shared
    for cuts, expected in _WALLS:
        assert page.evaluate(_CUT_TEXT, [["n1", "n2", "n3"], cuts]) == expected


@pytest.mark.parametrize(
    "hash_",
    ["#intro=6.2", "#intro=10", "#intro=10.3", "#exhibit=numbers.3", "#exhibit=persistence.4"],
)
def test_message_labels_on_the_ring_do_not_overlap(shared: Page, hash_: str) -> None:
    page = reopened(shared, hash_)
    expect(page.locator(".network")).to_contain_text("messages in flight")
    show_all_messages(page)
    expect(page.locator(".ring .flight").first).to_be_attached()
    settled(page)
    near = [
        (box, other)
        for box, other in combinations(page.evaluate(_MESSAGES), 2)
        # The box of a text is higher than its letters.
        if box[0] < other[2] and other[0] < box[2]
        if min(box[3], other[3]) - max(box[1], other[1]) > (box[3] - box[1]) * 0.3
    ]
    assert near == []


def test_each_message_that_is_held_can_be_opened(shared: Page) -> None:
    page = reopened(shared, partition_link())
    show_all_messages(page)
    held = page.locator(".ring .flight.held")
    names = held.evaluate_all("all => all.map(one => one.getAttribute('aria-label'))")
    assert len(names) > 3
    for place, name in enumerate(names):
        held.nth(place).click()
        expect(page.locator("#message-title")).to_contain_text(name.partition(":")[0])
        held.nth(place).click()
        expect(page.locator("#message-title")).to_have_count(0)


def overlapping(texts: list[dict[str, Any]], words: list[str]) -> list[tuple[str, str]]:
    """Return the pairs of overlapping texts of which one starts with one of these words."""
    return [
        (label["text"], other["text"])
        for label, other in combinations(texts, 2)
        if any(text["text"].startswith(word) for text in (label, other) for word in words)
        and abs(label["y"] - other["y"]) < 10
        and label["left"] < other["right"]
        and other["left"] < label["right"]
    ]


def test_no_label_overlaps_a_step_title_or_is_clipped(shared: Page) -> None:
    page = reopened(shared, "#story=broken--number-reused-by-hand")
    page.keyboard.press("End")
    page.keyboard.press("0")
    expect(page.locator("#now-title")).not_to_contain_text("event 1 of")
    texts = written(page)
    assert [text["text"] for text in texts].count("violation") == 3
    assert "chosen: apple at 1.n1" in {text["text"] for text in texts}
    assert overlapping(texts, ["violation", "chosen"]) == []
    page = reopened(shared, "#intro=6.2")
    expect(page.locator(".guess")).to_have_count(3)
    page.keyboard.press("B")
    expect(page.locator(".sentence")).to_contain_text("must propose")
    (pushed,) = [text for text in written(page) if text["text"] == "must propose apple"]
    assert pushed["right"] <= page.evaluate("document.getElementById('spacetime').clientWidth")


_COLOURS: Final = """async runs => {
    const { ValueColours, styleOf } = await import("/log/values.js");
    return runs.map(values => {
        const colours = new ValueColours();
        colours.add(values);
        return Object.fromEntries(values.map(value => [value, styleOf(colours.styles, value).index]));
    });
}"""


def test_a_value_has_one_colour_in_every_run(shared: Page) -> None:
    page = shared
    fruits = ["apple", "pear", "cherry", "lemon", "plum", "kiwi"]
    alone = page.evaluate(_COLOURS, [[fruit] for fruit in fruits])
    everywhere = {fruit: colour for colours in alone for fruit, colour in colours.items()}
    assert len(set(everywhere.values())) == len(fruits)
    others = [f"value {number}" for number in range(40)]
    runs = [fruits, fruits[::-1], ["pear", "lemon"], others[:6], [*others[:5], "apple"], others]
    by_run = page.evaluate(_COLOURS, runs)
    assert by_run[0] == by_run[1] == everywhere
    assert by_run[2] == {"pear": everywhere["pear"], "lemon": everywhere["lemon"]}
    assert len(set(by_run[3].values())) == len(set(by_run[4].values())) == 6
    assert set(by_run[5].values()) == set(range(6))
    # What comes first keeps the colour that it wants.
    (first,) = page.evaluate(_COLOURS, [others[:1]])
    assert by_run[5]["value 0"] == first["value 0"]


def test_a_value_has_the_same_colour_in_a_story_and_in_a_lesson(shared: Page) -> None:
    """In the story, another value appears before apple."""
    seen = []
    for hash_ in (partition_link(), "#exhibit=persistence.2"):
        page = reopened(shared, hash_)
        apple = page.locator(".choice .chosen .value", has_text="apple").locator(".swatch")
        seen.append(apple.get_attribute("class"))
    assert seen[0] == seen[1]


def test_the_event_list_gives_the_counts_of_entries_and_events(shared: Page) -> None:
    page = reopened(shared, "#story=basic")
    expect(page.locator("#events-title")).to_contain_text(re.compile(r"\d+ entries for \d+ events"))
    count = page.locator("#now-title .muted").inner_text().split(" of ")[1]
    assert page.locator("#events-title").inner_text().endswith(f" for {count} events")


def test_later_events_are_hidden_during_a_prediction(shared: Page) -> None:
    page = reopened(shared, "#story=tour")
    expect(page.locator(".predict")).to_contain_text("How many values will be chosen")
    expect(page.locator(".predict")).to_contain_text("Later events are hidden")
    expect(page.locator(".run-bar .verdict-ok")).to_have_count(0)
    shown = page.get_by_role("button", name="Show later events")
    expect(shown).to_have_attribute("aria-pressed", "false")
    assert [text for text in written(page) if text["text"].startswith("chosen")] == []
    shown.click()
    expect(shown).to_have_attribute("aria-pressed", "true")
    expect(page.locator(".predict")).not_to_contain_text("Later events are hidden")
    page.keyboard.press("0")
    assert [text for text in written(page) if text["text"].startswith("chosen")]
    page.get_by_role("button", name="Hide later events and guess").click()
    expect(shown).to_have_attribute("aria-pressed", "false")
    expect(page.get_by_role("button", name="Hide later events and guess")).to_have_count(0)
    page.keyboard.press("ArrowRight")
    expect(page.locator(".run-bar .verdict-ok")).to_be_visible()
    expect(shown).to_have_attribute("aria-pressed", "true")


def test_a_scene_fits_the_final_width_of_the_view(shared: Page) -> None:
    """The caption takes a column of its own once it appears, which narrows the view."""
    page = reopened(shared, "#intro=10.4")
    expect_caption(page, step_words(page, "duelling")["beats"][3])
    for width in (1360, 1700):
        page.set_viewport_size({"width": width, "height": 900})
        awaited(page, f"innerWidth === {width}")
        settled(page)
        settled(page)
        (chosen,) = [text for text in written(page) if text["text"] == "chosen: peach at 3.n5"]
        room = page.evaluate("document.getElementById('spacetime').clientWidth")
        # The last chosen value is at the end of the scene.
        assert room * 0.9 < chosen["right"] <= room
    page.set_viewport_size(VISIT["viewport"])
