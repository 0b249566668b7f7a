"""A screen reader hears each caption once and in order, and then the verdict."""

import re

import pytest
from playwright.sync_api import expect

from tests.browser.learn.test_challenge_solutions import computed, perform
from tests.support.web.challenges import definitions
from tests.support.web.live_web import live_web
from tests.support.web.page import LIMIT_MS, awaited, expect_verdict, settled, visiting
from tests.support.web.sandbox import packed, recipe
from tests.support.web.server import Listener
from tests.support.web.stage import CALM, control, node, open_recipe, ready, say

SIDES = re.compile("n1, n2 cannot reach n3")
LISTEN = """(() => {
    window.heard = [];
    window.shown = [];
    const textOf = (node) => node.textContent.replace(/\\s+/g, " ").trim();
    const REGION = "[aria-live], [role=status], [role=alert], [role=log]";
    new MutationObserver((records) => {
        const spoken = new Map();
        for (const { target, type, addedNodes } of records) {
            const region = (target instanceof Element ? target : target.parentElement)?.closest(REGION);
            if (!region?.isConnected) continue;
            const isAtomic = region.matches("[role=status], [role=alert], [aria-atomic=true]");
            const changed = isAtomic ? [region] : type === "childList" ? addedNodes : [target];
            for (const node of changed) if (!(node instanceof Comment)) spoken.set(node, region);
        }
        for (const [node, region] of spoken) {
            const name = region.id || region.closest("[class]").classList[0];
            if (textOf(node) !== "") heard.push([name, textOf(node)]);
        }
        const caption = document.getElementById("say");
        if (caption && textOf(caption) !== shown.at(-1)) shown.push(textOf(caption));
    }).observe(document, { subtree: true, childList: true, characterData: true });
})()"""
"""Records each change of any live region as ARIA defines it, and each visible caption."""


def listen(page):
    page.add_init_script(LISTEN)


def take(page):
    """Return and clear the announcements, each with its region, and the visible captions."""
    settled(page)
    return page.evaluate("[heard.splice(0), shown.splice(0, Infinity, shown.at(-1)).slice(1)]")


def texts(heard, region="story"):
    return [text for name, text in heard if name == region]


def captions_after(page, first):
    """Step back to a caption, and return the captions that followed it, in order."""
    captions = []
    while (caption := say(page).inner_text()) != first:
        if caption not in captions[:1]:
            captions.insert(0, caption)
        page.locator(".go").get_by_role("button", name="Back").click()
        settled(page)
    return captions


def verdict(page):
    return f"Verdict: {page.locator('.verdict-sign-text').inner_text()}."


@pytest.fixture(scope="module")
def page(browser, sandbox_address):
    with visiting(browser, sandbox_address) as visit:
        tab = visit(f"#sandbox={packed(recipe())}", prepare=listen, **CALM)
        expect(say(tab)).to_be_visible(timeout=180_000)
        yield tab


def test_tours_challenge_is_heard_as_its_captions_and_then_its_result(page):
    page.evaluate("location.hash = '#intro=11.2'")
    page.locator("[data-learn=sandbox]").click()
    expect(page.locator("[data-challenge=intro] #tool-propose")).to_be_visible()
    computed(page)
    take(page)
    first = say(page).inner_text()
    for step in definitions()["intro"]["solution"]:
        perform(page, step)
    expect(page.locator(".challenge-card[data-solved]")).to_be_visible()
    heard, _ = take(page)
    result = page.locator(".challenge-card [data-announced] > *").all_text_contents()
    page.locator("[data-action=controls]").click()
    captions = captions_after(page, first)
    assert any("n3 reports apple" in caption for caption in captions)
    assert heard == [["story", text] for text in captions + result]


@pytest.mark.parametrize(("protocol", "tool"), [("single", "propose"), ("multi", "put")])
def test_sandbox_partition_is_heard_with_its_sides_and_a_verdict(page, protocol, tool):
    open_recipe(page, recipe(nodes=3, protocol=protocol))
    for name in ("#tool-partition", "n3", "Apply"):
        control(page, name).click()
    for part in ("#ring", "#ring .wall-label"):
        expect(page.locator(part)).to_have_accessible_name(SIDES)
    take(page)
    first = say(page).inner_text()
    for name in (f"#tool-{tool}", "n1"):
        control(page, name).click()
    expect(node(page, "n2")).to_contain_text("learned")
    heard, _ = take(page)
    ending = verdict(page)
    captions = captions_after(page, first)
    assert len(captions) > 2
    assert heard == [["story", text] for text in [*captions, ending]]


def test_events_are_heard_only_while_the_user_steps_through_the_details(visit):
    page = visit("#story=partition", prepare=listen, **CALM)
    ready(page)
    take(page)
    for _ in range(4):
        page.keyboard.press("ArrowRight")
        settled(page)
    heard, shown = take(page)
    assert len(shown) > 2
    assert heard == [["story", text] for text in shown]

    page.keyboard.press("d")
    page.keyboard.press("Space")
    awaited(page, "shown.length > 1")
    page.keyboard.press("Space")
    assert texts(take(page)[0], "live") == []
    page.keyboard.press("ArrowRight")
    assert texts(take(page)[0], "live") == [page.locator(".sentence").inner_text()]


def test_no_node_asks_for_a_majority_while_one_node_decides_alone(visit):
    page = visit("#intro=2", **CALM)
    expect(page.locator("#ring .results")).to_contain_text("n3 decides alone")
    expect(node(page, "n1")).to_have_accessible_name(re.compile("proposer: apple"))
    expect(node(page, "n1")).not_to_have_accessible_name(re.compile("needed"))


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with live_web(tmp_path_factory.mktemp("home"), world="local", nodes=3) as site:
        yield site


@pytest.fixture
def live(browser, server, protocol):
    assert server.post("live/begin", {"protocol": protocol})[0] == 200
    with visiting(browser, server.url) as visit:
        tab = visit(f"#live&token={server.token}", prepare=listen, **CALM)
        ready(tab)
        yield tab
    if server.live()["run"] is not None:
        assert server.post("live/end", {})[0] == 200


@pytest.mark.parametrize("protocol", ["multi"])
def test_live_leader_change_is_heard_as_its_captions_and_then_the_verdict(server, live):
    server.command(put={"key": "fruit", "value": "apple", "at": "n1"})
    expect(live.locator("#say[data-kind=all_learned]")).to_be_visible(timeout=LIMIT_MS)
    take(live)
    first = say(live).inner_text()
    server.command(kill="n1")
    server.command(put={"key": "fruit", "value": "pear", "at": "n2"})
    expect(live.locator("#say[data-kind=learned]")).to_contain_text("pear", timeout=LIMIT_MS)
    # Ending the run restarts n1. A message that arrives during the restart would add the caption
    # "n1 is restarting" afterwards, before captions that have already been announced.
    with Listener(server) as feed:
        feed.until("multi_have_received", node="n2", source="n3", slot=2)
    assert server.post("live/end", {})[0] == 200
    expect_verdict(live, "held", timeout=LIMIT_MS)
    heard, _ = take(live)
    ending = verdict(live)
    assert texts(heard) == [*captions_after(live, first), ending]
    assert texts(heard, "live") == []
    assert sum("n2 leads" in text for text in texts(heard, "live-status")) == 1


@pytest.mark.parametrize("protocol", ["single"])
def test_learns_that_are_resent_to_a_paused_node_are_not_heard(server, live):
    server.command(pause="n3")
    server.command(propose={"value": "apple", "at": "n1"})
    expect(node(live, "n2")).to_contain_text("learned", timeout=LIMIT_MS)
    # Only an animated picture falls behind the cluster.
    live.emulate_media(reduced_motion="no-preference")
    count = live.locator(".beside .chip").first
    for _ in range(2):
        take(live)
        expect(count).not_to_have_text(count.inner_text(), timeout=LIMIT_MS)
        expect(live.locator("[data-lag]")).to_have_count(0)
    assert take(live)[0] == []
