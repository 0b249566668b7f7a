"""The ring names messages and state as the paper does, and shows only what the caption is about."""

import re

import pytest
from playwright.sync_api import Page, expect

from tests.support.web.accessibility import assert_accessible
from tests.support.web.page import Visit
from tests.support.web.stage import CALM, SIZES, flaws, guided, labels, node, open_at, ready, sizes


def dimmed(page: Page) -> list[str]:
    """Return the names of the dimmed nodes."""
    ready(page)
    return page.locator("#ring .node.dimmed .name").all_text_contents()


@pytest.mark.parametrize(
    ("event", "label"),
    [
        ("prepare_sent", "Prepare(1.n1)"),
        ("accept_sent", "Accept(1.n1, apple)"),
        ("learn_sent", "Learn(1.n1, apple)"),
    ],
)
def test_a_broadcast_has_one_label_and_a_button_per_message(
    visit: Visit, event: str, label: str
) -> None:
    page = open_at(visit, "basic", event, instance=1, node="n1")
    kind = event.removesuffix("_sent")
    assert labels(page, f".message-label.{kind}") == [label]
    messages = page.locator(f"#ring .flight.{kind}")
    expect(messages).to_have_count(4)
    messages.nth(2).press("Enter")
    expect(messages.nth(2)).to_contain_class("picked")
    expect(page.locator("#at")).to_contain_text(label.partition("(")[0])


def test_a_promise_shows_its_report_and_a_nack_the_higher_ballot(visit: Visit) -> None:
    page = open_at(visit, "tour", "promise_sent", node="n3", ballot="3.n5")
    assert "Promise(3.n5) / reports (2.n1, apple)" in labels(page)
    page = open_at(visit, "tour", "nack_sent", node="n3", ballot="1.n1")
    assert "Nack(1.n1) / promised 1.n5" in labels(page)


def test_a_stale_accept_differs_from_a_new_one(visit: Visit) -> None:
    page = open_at(visit, "tour", "accept_sent", ballot="1.n5")
    page.locator("#ring .collapsed").click()
    assert "Accept(1.n1, apple) / stale, delayed" in labels(page, ".message-label.late")
    assert labels(page, ".message-label.accept:not(.late)")[0].startswith("Accept(1.n5, pear)")


def test_nodes_show_their_state_and_a_crashed_node_is_grey(visit: Visit) -> None:
    page = open_at(visit, "tour", "fault_applied", fault="kill")
    assert labels(page, '.node[data-node="n3"]') == [
        "n3 / promised 3.n5 / accepted 2.n1 / apple / crashed"
    ]
    expect(node(page, "n5").locator(".tag.proposer")).to_have_text("proposer: apple")
    fill = "one => getComputedStyle(one).fill"
    crashed, running = (node(page, name).locator(".body").evaluate(fill) for name in ("n3", "n4"))
    assert crashed != running
    assert labels(page, ".wall-label") == ["partition"]
    assert flaws(page) == []
    assert_accessible(page)


def test_the_instance_is_shown_with_earlier_results(visit: Visit) -> None:
    page = open_at(visit, "tour", "propose_received", value="apple")
    assert labels(page, ".results") == [
        "Instance 2 / nothing chosen yet / instance 1 chose / lemon"
    ]
    page = open_at(visit, "tour", "propose_received", value="lemon")
    assert labels(page, ".results") == ["Instance 1 / nothing chosen yet"]


def test_nodes_and_messages_outside_the_caption_are_dimmed_or_collapsed(visit: Visit) -> None:
    page = open_at(visit, "tour", "fault_applied", fault="kill")
    assert dimmed(page) == ["n1", "n2", "n4", "n5"]
    expect(page.locator("#ring .flight")).to_have_count(0)
    count = page.locator("#ring .collapsed")
    delayed = int(count.get_attribute("data-delayed"))
    assert delayed > 0
    expect(count).to_have_accessible_name(re.compile(rf"\b{delayed}\b"))
    count.press("Enter")
    expect(page.locator("#ring .flight.held")).to_have_count(delayed)
    expect(page.locator("#ring .flight")).to_have_count(delayed)
    assert flaws(page) == []
    page.keyboard.press("Enter")
    expect(page.locator("#ring .flight")).to_have_count(0)


def test_a_beat_overrides_the_focus(visit: Visit) -> None:
    page = visit("#exhibit=majorities", **CALM)
    next(guided(page))
    page.evaluate(
        """async () => {
            const { placesOf } = await import("/lessons/guides.js");
            placesOf("exhibit", "majorities")[0].beat.focus = ["n2", "n4"];
        }"""
    )
    page.set_viewport_size(SIZES["small"])
    expect(page.locator("#ring .node.dimmed .name")).to_have_text(["n1", "n3", "n5"])


@pytest.mark.parametrize("size", sizes("small"))
def test_a_beat_shows_two_majorities_and_cut_links_connect_nothing(visit: Visit, size: str) -> None:
    page = visit("#exhibit=majorities", viewport=SIZES[size], **CALM)
    next(guided(page))
    assert labels(page, ".majority-label") == ["majority n1, n2, n3", "majority n3, n4, n5"]
    expect(page.locator("#ring .majority")).to_have_count(2)
    expect(node(page, "n3")).to_contain_text("in both")
    assert labels(page, ".wall-label") == ["links cut / n1, n2 cannot reach n4, n5"]
    # Eight stubs with their crosses are together shorter than one line per cut link would be.
    length = page.locator("#ring .cut").evaluate("path => path.getTotalLength()")
    radius = node(page, "n1").locator(".body").evaluate("circle => circle.r.baseVal.value")
    assert length < 8 * radius
    assert flaws(page) == []


@pytest.mark.parametrize(
    ("timer", "text"), [("patience", "phase timeout: "), ("retry", "back-off: ")]
)
def test_a_running_timer_is_shown_on_its_proposer(visit: Visit, timer: str, text: str) -> None:
    page = open_at(visit, "crash-majority", "timer_set", node="n1", timer=timer)
    expect(node(page, "n1").locator(f".timer.{timer}")).to_have_count(1)
    assert text in str(node(page, "n1").get_attribute("aria-label"))
    page.keyboard.press("End")
    expect(page.locator("#ring .timer")).to_have_count(0)


@pytest.mark.parametrize("size", sizes("laptop", "phone"))
def test_two_chosen_values_are_proved_by_majorities_and_the_wrong_accept(
    visit: Visit, size: str
) -> None:
    pear = {"ballot": "3.n5", "value": "pear"}
    page = open_at(
        visit, "tour--ignore-accepted", "state_persisted", size, node="n3", accepted=pear
    )
    for step in (1, 0, 2):
        assert labels(page, ".majority-label") == [
            "apple chosen at 2.n1 / majority n1, n2, n3 / 1",
            "pear chosen at 3.n5 / majority n3, n4, n5 / 3",
        ]
        assert labels(page, '.exhibit[data-of="n5"]') == [
            "Accept(3.n5, pear) / unjustified Accept / 2"
        ]
        expect(page.locator(".proofs li")).to_contain_text(
            ["apple is chosen", "n5 sends Accept(3.n5, ", "pear is chosen"]
        )
        assert flaws(page) == []
        if size == "phone":
            assert page.locator(".more").evaluate("one => one.scrollHeight - one.clientHeight") <= 1
        page.locator(".proofs button").nth(step).click()
    page.keyboard.press("Home")
    expect(page.locator("#ring .majority")).to_have_count(0)


def test_both_uses_of_a_reused_ballot_are_labelled(visit: Visit) -> None:
    page = visit("#story=broken--number-reused-shortest", **CALM)
    assert labels(page, ".exhibit") == ["Prepare(1.n1) / 1", "Prepare(1.n1) / sent again / 3"]
    expect(page.locator(".proofs li").nth(1)).to_contain_text("n1 crashes")
