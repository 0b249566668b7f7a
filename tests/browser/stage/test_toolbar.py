"""The controls below the ring: the toolbar, the branch bar and the first challenge."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.live_web import live_web
from tests.support.web.page import settled, visiting
from tests.support.web.sandbox import packed, propose, recipe
from tests.support.web.server import Page as Site
from tests.support.web.server import live_run
from tests.support.web.stage import (
    CALM,
    SIZES,
    control,
    flaws,
    node,
    open_recipe,
    say,
)


@pytest.fixture(scope="module")
def shared(browser: Browser, sandbox_address: str) -> Iterator[Page]:
    with visiting(browser, sandbox_address) as visit:
        page = visit(f"#sandbox={packed(recipe())}", **CALM)
        # Starting Python in the browser is slow on a busy machine.
        expect(say(page)).to_be_visible(timeout=180_000)
        yield page


@pytest.fixture
def sandbox(shared: Page) -> Iterator[Page]:
    """An empty sandbox of five nodes. The size and the motion setting are restored afterwards."""
    yield open_recipe(shared, recipe(nodes=5))
    shared.emulate_media(reduced_motion="reduce")
    shared.set_viewport_size(SIZES["laptop"])


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with live_web(tmp_path_factory.mktemp("home"), world="local") as served:
        yield served


@pytest.fixture
def live(browser: Browser, site: Site) -> Iterator[Page]:
    with live_run(site), visiting(browser, site.url) as visit:
        page = visit(f"#live&token={site.token}", **CALM)
        expect(page.locator("#ring .node.up")).to_have_count(5)
        yield page


def click(page: Page, *names: str) -> None:
    """Click these controls in order, and wait until the sandbox has computed the result."""
    for name in names:
        control(page, name).click()
        settled(page)
    expect(page.locator(".busy-chip")).to_have_count(0)


def from_menu(page: Page, name: str, command: str) -> None:
    """Click a node, and then a command in its menu."""
    node(page, name).click()
    page.locator("#at").get_by_role("button", name=command, exact=True).click()


def playback(page: Page) -> Locator:
    """Return the stage's Pause button, which exists only during playback."""
    return page.locator(".go").get_by_role("button", name="Pause")


@pytest.mark.parametrize("cluster", ["sandbox", "live"])
def test_the_toolbar_gives_each_common_command(
    request: pytest.FixtureRequest, cluster: str
) -> None:
    page = request.getfixturevalue(cluster)
    expect(page.locator('.toolbar-row [data-hint="drag"]')).to_be_visible()
    expect(control(page, "#tool-start")).to_be_disabled()
    expect(control(page, "#tool-heal")).to_be_disabled()
    click(page, "#tool-kill", "n2")
    expect(node(page, "n2")).to_contain_class("down")
    expect(control(page, "#tool-kill")).to_be_focused()
    click(page, "#tool-start")
    expect(control(page, "n1")).to_be_disabled()
    click(page, "n2")
    expect(node(page, "n2")).to_contain_class("up")
    click(page, "#tool-partition", "n3", "n4")
    if THOROUGH or cluster == "sandbox":
        assert_accessible(page)
    click(page, "Apply")
    expect(page.locator("#ring .wall")).to_have_count(1)
    click(page, "#tool-heal")
    expect(page.locator("#ring .wall")).to_have_count(0)
    for value in ("apple", "pear", "cherry"):
        click(page, "#tool-propose")
        expect(page.locator("#tool-prompt")).to_contain_text(value)
        click(page, "n1")
        expect(node(page, "n1")).to_contain_text("apple")


def test_an_open_tool_takes_its_node_from_the_ring(sandbox: Page) -> None:
    click(sandbox, "#tool-kill")
    node(sandbox, "n2").click()
    expect(node(sandbox, "n2")).to_contain_class("down")
    click(sandbox, "#tool-partition")
    node(sandbox, "n4").click()
    expect(control(sandbox, "n4")).to_have_attribute("aria-pressed", "true")
    expect(sandbox.locator("#at")).to_have_count(0)


def test_a_typed_value_is_not_offered_again(sandbox: Page) -> None:
    """Otherwise a second node would propose the same value, and nothing would conflict."""
    from_menu(sandbox, "n1", "Propose…")
    sandbox.get_by_label("Value", exact=True).fill("pear")
    sandbox.keyboard.press("Enter")
    expect(node(sandbox, "n1")).to_contain_text("pear")
    for value in ("apple", "cherry"):
        from_menu(sandbox, "n2", "Propose…")
        field = sandbox.get_by_label("Value", exact=True)
        expect(field).to_have_value(value)
        field.press("Enter")
        expect(sandbox.locator("#at, .busy-chip")).to_have_count(0)


def test_playback_continues_after_a_click_and_a_command(sandbox: Page) -> None:
    """The user has not seen the rest of the run, so the command does not fork it."""
    sandbox.emulate_media(reduced_motion="no-preference")
    click(sandbox, "#tool-propose", "n1")
    expect(playback(sandbox)).to_be_visible()
    from_menu(sandbox, "n3", "Kill")
    expect(node(sandbox, "n3")).to_contain_class("down")
    expect(node(sandbox, "n2")).to_contain_text("apple")
    expect(sandbox.locator(".branch-bar")).to_have_count(0)


def test_a_command_in_the_past_shows_its_branch_and_a_way_back(sandbox: Page) -> None:
    open_recipe(sandbox, recipe(nodes=5, commands=[propose("apple")]))
    for key in ("Home", "ArrowRight"):
        sandbox.keyboard.press(key)
    click(sandbox, "#tool-kill", "n3")
    shown = sandbox.locator(".branch-bar option:checked")
    expect(shown).to_have_text("branch 1")
    expect(sandbox.locator(".branch-bar")).to_contain_text("forked after event")
    expect(node(sandbox, "n2")).to_contain_text("apple")
    assert_accessible(sandbox)
    click(sandbox, "Back to original run")
    expect(shown).to_have_text("original run")
    expect(node(sandbox, "n3")).to_contain_class("up")
    sandbox.get_by_label("Branch", exact=True).select_option(label="branch 1")
    sandbox.keyboard.press("Escape")
    expect(control(sandbox, "Back to original run")).to_be_visible()


def test_the_live_status_says_when_the_picture_is_behind(live: Page) -> None:
    lag = live.locator(".live-status [data-lag]")
    live.emulate_media(reduced_motion="no-preference")
    live.keyboard.type("[[")
    click(live, "#tool-propose", "n1")
    expect(lag).to_have_attribute("data-lag", "catchingUp")
    live.keyboard.press("Home")
    expect(lag).to_have_attribute("data-lag", "rewound")
    live.emulate_media(reduced_motion="reduce")
    live.locator(".go-live").click()
    expect(node(live, "n1")).to_contain_text("apple")
    expect(lag).to_have_count(0)


def test_a_live_command_returns_the_stage_to_the_present(live: Page) -> None:
    """Otherwise the command would have no visible effect."""
    click(live, "#tool-propose", "n1")
    expect(node(live, "n1")).to_contain_text("apple")
    live.keyboard.press("Home")
    expect(live.locator(".go-live")).to_be_visible()
    click(live, "#tool-kill", "n2")
    expect(node(live, "n2")).to_contain_class("down")


def test_on_a_phone_a_menu_covers_no_node(sandbox: Page) -> None:
    sandbox.set_viewport_size(SIZES["phone"])
    bottom = "all => Math.max(...all.map(one => one.getBoundingClientRect().bottom))"
    for name in ("n1", "n2", "n3", "n4", "n5"):
        node(sandbox, name).click()
        menu = sandbox.locator("#at")
        expect(menu.get_by_role("button", name="Kill")).to_be_in_viewport(ratio=1)
        expect(menu.get_by_text(f"Commands for {name}")).to_be_visible()
        box = menu.bounding_box()
        assert box is not None
        assert box["y"] >= sandbox.locator("#ring .node .body").evaluate_all(bottom)


def test_the_controls_fit_every_screen(sandbox: Page) -> None:
    click(sandbox, "#tool-partition")
    overlaps = """controls => {
        const box = controls.getBoundingClientRect();
        return [...document.querySelectorAll("#ring, .says, .strip")].filter(one => {
            const other = one.getBoundingClientRect();
            return Math.min(box.right, other.right) - Math.max(box.left, other.left) > 1
                && Math.min(box.bottom, other.bottom) - Math.max(box.top, other.top) > 1;
        }).length;
    }"""
    for size in SIZES.values():
        sandbox.set_viewport_size(size)
        assert flaws(sandbox) == []
        expect(control(sandbox, "Apply")).to_be_in_viewport(ratio=1)
        assert sandbox.locator(".stage-controls").evaluate(overlaps) == 0, size


def test_a_run_that_the_student_starts_has_no_challenge(browser: Browser, sandbox_address) -> None:
    with visiting(browser, sandbox_address) as visit:
        page = visit("#sandbox", **CALM)
        challenge = page.locator(".challenge-card")
        expect(challenge).to_be_visible(timeout=180_000)
        page.get_by_role("button", name="New run").click()
        page.locator("#new-seed").press("Enter")
        expect(challenge).to_have_count(0)
        page.reload()
        expect(page.locator("#tool-propose")).to_be_visible(timeout=180_000)
        expect(challenge).to_have_count(0)


def test_the_first_challenge_is_solved_and_stays_closed(sandbox: Page) -> None:
    challenge = sandbox.locator(".challenge-card")
    click(sandbox, "#tool-partition", "n4", "n5", "Apply")
    click(sandbox, "#tool-propose", "n4")
    click(sandbox, "#tool-propose", "n5")
    click(sandbox, "#tool-propose", "n1")
    expect(challenge).not_to_contain_text("Solved")
    click(sandbox, "#tool-heal")
    expect(challenge).to_contain_text("Solved")
    challenge.locator("[data-action=close]").click()
    open_recipe(sandbox, recipe(nodes=5))
    expect(challenge).to_have_count(0)
