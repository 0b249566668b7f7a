"""Commands on the stage: each by pointer and by keyboard, in the sandbox and on real processes."""

import re
from collections.abc import Iterator
from functools import partial
from typing import Any

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.live_web import live_web
from tests.support.web.page import line_begun, recorded_texts, recording, visiting
from tests.support.web.sandbox import packed, propose, recipe, unpacked
from tests.support.web.server import Page as Site
from tests.support.web.server import live_run
from tests.support.web.stage import CALM, SIZES, flaws, node, open_recipe, say

either_way = pytest.mark.parametrize("by", ["pointer", "keyboard"])


@pytest.fixture(scope="module")
def sandbox(browser: Browser, sandbox_address: str) -> Iterator[Page]:
    with visiting(browser, sandbox_address) as visit:
        watch = partial(recording, selector=".toast")
        page = visit(f"#sandbox={packed(recipe())}", prepare=watch, **CALM)
        # Python starts in a tab of a busy machine.
        expect(say(page)).to_be_visible(timeout=180_000)
        yield page


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with live_web(tmp_path_factory.mktemp("home"), world="local") as served:
        yield served


@pytest.fixture
def cluster(request: pytest.FixtureRequest, browser: Browser) -> Iterator[Page]:
    """The stage of an idle cluster of five nodes, in the sandbox or live."""
    if request.param == "sandbox":
        yield open_recipe(request.getfixturevalue("sandbox"), recipe(nodes=5))
        return
    site = request.getfixturevalue("site")
    with live_run(site), visiting(browser, site.url) as visit:
        page = visit(f"#live&token={site.token}", **CALM)
        expect(page.locator("#ring .node.up")).to_have_count(5)
        yield page


def use(control: Locator, by: str) -> None:
    """Click it, or go there with Tab and press Enter."""
    if by == "pointer":
        control.click()
        return
    for _ in range(60):
        where = control.evaluate("one => one.compareDocumentPosition(document.activeElement)")
        if where == 0:
            control.page.keyboard.press("Enter")
            return
        is_behind = where & 4
        control.page.keyboard.press("Shift+Tab" if is_behind else "Tab")
    raise AssertionError(f"Tab does not lead to {control}")


def command(at: Locator, name: str, by: str) -> None:
    """Choose from the menu of a node or a message, which takes the focus."""
    use(at, by)
    expect(at.page.locator("#at")).to_be_focused()
    use(at.page.locator("#at").get_by_role("button", name=name, exact=True), by)


@pytest.mark.parametrize(
    ("cluster", "by"),
    [("sandbox", "keyboard"), ("live", "pointer")]
    + ([("sandbox", "pointer"), ("live", "keyboard")] if THOROUGH else []),
    indirect=["cluster"],
)
def test_each_command_to_nodes_and_network(cluster: Page, by: str) -> None:
    page, n2 = cluster, node(cluster, "n2")
    for name, status in (("Pause", "paused"), ("Resume", "up"), ("Kill", "down"), ("Start", "up")):
        command(n2, name, by)
        expect(n2).to_contain_class(status)
        expect(page.locator("#at")).to_have_count(0)
        expect(n2).to_be_focused()

    if by == "pointer":
        page.mouse.move(*line_begun(page))
        expect(say(page)).to_contain_text("Release to partition n3 n4 from n1 n2 n5")
        page.mouse.up()
    else:
        for key in ("Shift+3", "Shift+4", "x"):
            page.keyboard.press(key)
    expect(page.locator("#ring .wall")).to_have_count(1)
    expect(page.locator(".more")).to_contain_text("Click the partition")
    assert_accessible(page)
    use(page.get_by_role("button", name="Heal the network"), by)
    expect(page.locator("#ring .wall")).to_have_count(0)
    expect(n2).to_be_focused()

    command(n2, "Propose…", by)
    expect(page.get_by_label("Value")).to_be_focused()
    page.keyboard.type("plum")
    use(page.get_by_role("button", name="Apply"), by)
    expect(page.locator("#ring .result-chosen .strong")).to_have_text("plum")
    expect(n2).to_be_focused()


def test_keyboard_shortcuts_give_commands(sandbox: Page) -> None:
    open_recipe(sandbox, recipe())
    sandbox.keyboard.type("2k")
    expect(node(sandbox, "n2")).to_contain_class("down")
    sandbox.keyboard.type("3p")
    expect(sandbox.get_by_label("Value")).to_be_focused()
    sandbox.keyboard.type("plum\n")
    expect(sandbox.locator("#ring .result-chosen .strong")).to_have_text("plum")
    sandbox.keyboard.press("x")
    assert "Mark the nodes of one side first" in recorded_texts(sandbox)[-1]


@pytest.mark.parametrize("value", ["", "  "])
def test_an_empty_value_shows_an_error(sandbox: Page, value: str) -> None:
    open_recipe(sandbox, recipe())
    command(node(sandbox, "n1"), "Propose…", "pointer")
    sandbox.get_by_label("Value").fill(value)
    sandbox.keyboard.press("Enter")
    expect(sandbox.locator("#at").get_by_role("alert")).to_contain_text("at least one letter")
    sandbox.get_by_label("Value").fill("fig")
    sandbox.keyboard.press("Enter")
    expect(sandbox.locator("#ring .result-chosen")).to_contain_text("fig")


def test_a_click_beside_a_menu_closes_it(sandbox: Page) -> None:
    """A phone has no Escape key."""
    open_recipe(sandbox, recipe())
    node(sandbox, "n1").click()
    expect(sandbox.locator("#at")).to_be_visible()
    sandbox.locator("#ring").click(position={"x": 5, "y": 5})
    expect(sandbox.locator("#at")).to_have_count(0)


def last_command(page: Page, count: int) -> Any:
    """Wait until the recipe in the URL has this many commands, and return the last."""
    while len(commands := unpacked(link := page.url)["commands"]) != count:
        expect(page).not_to_have_url(link)
    return commands[-1]["do"]


@either_way
@pytest.mark.parametrize("name", ["Deliver it now", "Delay it by 50 ms", "Drop it"])
def test_a_command_to_a_message_forks_the_run_and_focuses_the_sender(
    sandbox: Page, name: str, by: str
) -> None:
    made = recipe(commands=[propose("apple")])
    open_recipe(sandbox, made)
    for key in ("Home", "ArrowRight"):
        sandbox.keyboard.press(key)
    expect(say(sandbox)).to_contain_text("n1 proposes apple")
    command(sandbox.locator('#ring .flight.prepare[aria-label*="n3"]'), name, by)
    assert [*last_command(sandbox, 2)] == [f"{name.split(maxsplit=1)[0].lower()}_message"]
    expect(node(sandbox, "n1")).to_be_focused()


@either_way
def test_manual_delivery_needs_no_menu(sandbox: Page, by: str) -> None:
    open_recipe(sandbox, recipe(manual=True, commands=[propose("apple")]))
    waiting = sandbox.locator("#ring .flight.prepare")
    for left in (2, 1, 0):
        use(waiting.last, by)
        expect(waiting).to_have_count(left)
        expect(sandbox.locator("#ring :focus")).to_have_count(1)


def test_each_of_many_held_messages_can_be_clicked_at_every_size(sandbox: Page) -> None:
    proposals = [propose(value, f"n{n}") for n, value in enumerate(("apple", "pear", "fig"), 1)]
    open_recipe(sandbox, recipe(nodes=5, manual=True, commands=proposals))
    hidden = """all => all.filter(one => {
        const { x, y, width, height } = one.querySelector(".dot").getBoundingClientRect();
        return !one.contains(document.elementFromPoint(x + width / 2, y + height / 2));
    }).map(one => one.ariaLabel)"""
    try:
        for size in SIZES.values():
            sandbox.set_viewport_size(size)
            assert flaws(sandbox) == []
            expect(sandbox.locator("#ring .flight")).to_have_count(15)
            assert sandbox.locator("#ring .flight").evaluate_all(hidden) == [], size
    finally:
        sandbox.set_viewport_size(SIZES["laptop"])


@either_way
def test_a_command_forks_a_recorded_run_into_the_sandbox(sandbox: Page, by: str) -> None:
    sandbox.evaluate("location.hash = 'story=late-proposer'")
    expect(sandbox.locator('.title[data-run="late-proposer"]')).to_be_visible()
    expect(say(sandbox)).to_contain_text("Five nodes")
    for _ in range(3):
        sandbox.keyboard.press("ArrowRight")
    command(node(sandbox, "n2"), "Kill", by)
    expect(node(sandbox, "n2")).to_contain_class("down")
    expect(sandbox).to_have_url(re.compile("#sandbox="))
    expect(node(sandbox, "n2")).to_be_focused()


def test_messages_of_a_live_cluster_are_animated(browser: Browser, site: Site) -> None:
    """Real processes decide in milliseconds, which is too fast to follow."""
    with live_run(site), visiting(browser, site.url) as visit:
        watch = partial(recording, selector="#ring .message-label.accept text")
        page = visit(f"#live&token={site.token}", details=False, prepare=watch)
        expect(say(page)).to_contain_text("Click a node")
        command(node(page, "n2"), "Propose…", "pointer")
        page.get_by_label("Value").fill("cherry")
        page.keyboard.press("Enter")
        expect(page.locator("#ring .result-chosen")).to_contain_text("cherry")
        assert "Accept(1.n2, cherry)" in recorded_texts(page)
