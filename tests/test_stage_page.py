"""The stage in a real browser: what everybody sees first."""

import os
import re
import subprocess
import sys
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, expect

from orchestrator.places import HOME_VARIABLE
from orchestrator.stories import list_stories
from tests.stage_page import CALM, SIZES, node, open_recipe, say, walk
from tests.thorough import IN_CI
from tests.web_axe import assert_accessible
from tests.web_page import Visit, settled, visiting
from tests.web_sandbox import need_engine, packed, propose, recipe
from tests.web_server import lab_web, serving

pytestmark = pytest.mark.browser

STORIES = [story["name"] for story in list_stories()]
"""All of them are gone through in CI, and elsewhere the longest."""
LONGEST = "tour"


@pytest.fixture(scope="module")
def sizes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[int, str]]:
    """Runs of other numbers of nodes: their pages, by how many there are."""
    home = tmp_path_factory.mktemp("home")
    for nodes in (3, 7, 9):
        command = ["scenario", "sizes", "--world", "sim", "--nodes", str(nodes), "-q"]
        subprocess.run(
            [sys.executable, "-m", "orchestrator", *command],
            env={**os.environ, HOME_VARIABLE: str(home)},
            check=True,
            capture_output=True,
        )
    runs = sorted(run.name for run in (home / "logs").iterdir() if not run.is_symlink())
    with serving(home / "logs") as url:
        yield {nodes: f"{url}#run={run}" for nodes, run in zip((3, 7, 9), runs, strict=True)}


@pytest.mark.parametrize("size", SIZES)
def test_no_text_is_covered_or_cut(visit: Visit, size: str) -> None:
    """At every stop of the stories, from a phone to a projector."""
    page = visit(f"#story={LONGEST}", viewport=SIZES[size], **CALM)
    stops = walk(page)
    assert stops > 20
    for name in STORIES if IN_CI else []:
        page.evaluate("name => { location.hash = `story=${name}`; }", name)
        expect(page.locator(f'.title[data-run="{name}"]')).to_be_visible()
        stops += walk(page)


@pytest.mark.parametrize("nodes", [3, 7, 9])
def test_no_text_is_covered_around_other_numbers_of_nodes(
    browser: Browser, sizes: dict[int, str], nodes: int
) -> None:
    """The more nodes there are the smaller they get, and their messages with them."""
    page = browser.new_page(viewport=SIZES["laptop"], reduced_motion="reduce")
    page.goto(sizes[nodes])
    expect(page.locator("#ring .node")).to_have_count(nodes)
    assert walk(page) > 10
    page.close()


def test_everybody_can_use_it(visit: Visit) -> None:
    """A picture with messages in the air, a menu, and a rule that is broken."""
    page = visit("#story=late-proposer", **CALM)
    for _ in range(3):
        page.keyboard.press("ArrowRight")
    assert_accessible(page)
    page.keyboard.press("2")
    expect(page.get_by_role("button", name="Kill")).to_be_visible()
    assert_accessible(page)


def test_one_sentence_at_a_time(visit: Visit) -> None:
    """Forwards and backwards, by keys and by buttons; and why, on demand."""
    page = visit("#story=late-proposer", **CALM)
    expect(say(page)).to_contain_text("Five nodes must agree")
    page.keyboard.press("ArrowRight")
    expect(say(page)).to_have_text("From now on n5 hears no news of what is chosen.")
    page.keyboard.press("ArrowRight")
    expect(say(page)).to_have_text("n1 wants apple, and nobody is in its way.")
    page.locator(".go").get_by_role("button", name="Next").click()
    expect(say(page)).to_contain_text("n1 has heard three of five promise")
    page.keyboard.press("w")
    expect(page.locator(".more")).to_contain_text("may ask for its own")
    page.keyboard.press("ArrowLeft")
    expect(say(page)).to_have_text("n1 wants apple, and nobody is in its way.")


def test_the_end_is_not_told_before_it_comes(visit: Visit) -> None:
    """Turning points that are to come have a place on the strip, and no name."""
    page = visit("#story=late-proposer", **CALM)
    expect(page.locator(".strip li")).not_to_have_count(0)
    assert "apple" not in (page.locator(".strip").text_content() or "")
    for _ in range(5):
        page.keyboard.press("ArrowRight")
    expect(page.locator(".strip")).to_contain_text("apple chosen")


def test_time_passes_by_itself_and_stops_to_be_read(visit: Visit) -> None:
    """Messages fly while it plays; the run rests at the sentence that was asked for."""
    page = visit("#story=basic", details=False)
    page.keyboard.press("ArrowRight")
    expect(page.locator("#ring .flight.prepare").first).to_be_visible()
    expect(page.locator(".go").get_by_role("button", name="Play")).to_be_visible()
    expect(say(page)).to_contain_text("apple")
    expect(page.locator("#ring .flight.prepare")).to_have_count(4)


def test_details_show_the_same_moment(visit: Visit) -> None:
    """They open beside the stage, and the next visit begins with them."""
    page = visit("#story=late-proposer", **CALM)
    for _ in range(4):
        page.keyboard.press("ArrowRight")
    expect(say(page)).to_contain_text("nobody knows it yet")
    moment = page.evaluate("location.hash")
    page.keyboard.press("d")
    expect(page.locator(".sentence")).to_contain_text("has written to disk")
    expect(page.locator(".choice")).to_contain_text("apple")
    assert page.evaluate("location.hash") == moment
    page.reload()
    expect(page.locator(".sentence")).to_be_visible()
    page.keyboard.press("d")
    expect(page.locator(".sentence")).to_have_count(0)
    expect(say(page)).to_contain_text("nobody knows it yet")


def test_a_breach_stops_the_stage_and_its_proofs_stay(visit: Visit) -> None:
    """They are 1 and 2 on ring and strip, also while one goes through them."""
    page = visit("#story=tour--ignore-accepted", **CALM)
    expect(page.locator(".verdict-sign")).to_have_text("Safety broken")
    expect(say(page)).to_contain_text("no right to ask for")
    for _ in range(2):
        expect(page.locator("#ring .pin")).to_have_count(2)
        expect(page.locator(".strip .number")).to_have_count(2)
        page.locator(".proofs button").first.click()
    page.keyboard.press("d")
    expect(page.locator(".event-rows .number")).to_have_count(2)


def test_two_chosen_values_split_the_middle(visit: Visit) -> None:
    """Which must never happen, and is seen at a glance."""
    page = visit("#story=tour--ignore-accepted", **CALM)
    page.keyboard.press("End")
    expect(page.locator("#ring .middle-broken")).to_contain_text("apple")
    expect(page.locator("#ring .middle-broken")).to_contain_text("pear")


def test_back_goes_back(visit: Visit) -> None:
    """To the run that was shown before, at its moment; steps leave no trail."""
    page = visit("#story=basic", **CALM)
    for _ in range(3):
        page.keyboard.press("ArrowRight")
    settled(page)
    told = say(page).text_content()
    page.locator(".title").click()
    page.get_by_role("button", name="The tour, in six steps").click()
    expect(page.locator(".guide")).to_be_visible()
    page.go_back()
    expect(page.locator(".guide")).to_have_count(0)
    expect(say(page)).to_have_text(str(told))


def test_back_goes_back_before_the_next_run_has_come(visit: Visit) -> None:
    """It must not take the stage when it comes after all."""
    held = []
    page = visit("#story=basic", **CALM)
    page.route("**/stories/tour/events.jsonl", lambda route: held.append(route))  # noqa: PLW0108
    page.locator(".title").click()
    with page.expect_request("**/stories/tour/events.jsonl"):
        page.get_by_role("button", name="The tour, in six steps").click()
    page.go_back()
    expect(page.locator(".busy")).to_have_count(0)
    with page.expect_request_finished(lambda request: request.url.endswith("events.jsonl")):
        held[0].continue_()
    settled(page)
    expect(page.locator(".title")).to_have_attribute("data-run", "basic")


def test_full_screen_leaves_ring_sentence_and_verdict(visit: Visit) -> None:
    """For a room: the menu comes back when the pointer goes up."""
    page = visit("#story=basic", viewport=SIZES["projector"], **CALM)
    page.mouse.move(600, 600)
    page.keyboard.press("f")
    expect(page.locator(".line .menu-place")).to_have_css("opacity", "0")
    expect(page.locator(".verdict-sign")).to_have_css("opacity", "1")
    page.locator(".line").hover()
    expect(page.locator(".line .menu-place")).to_have_css("opacity", "1")


@pytest.fixture(scope="module")
def sandbox(browser: Browser, sandbox_address: str) -> Iterator[Page]:
    """The stage of a sandbox whose engine has started."""
    need_engine()
    with visiting(browser, sandbox_address) as visit:
        page = visit(f"#sandbox={packed(recipe())}", **CALM)
        # Python starts in a tab of a busy machine.
        expect(say(page)).to_be_visible(timeout=180_000)
        yield page


class TestCommands:
    """What one does stands where one looks, by pointer and by keyboard."""

    def test_a_node_is_killed_and_started(self, sandbox: Page) -> None:
        """Its menu opens beside it, and has what can be done to it as it is."""
        open_recipe(sandbox, recipe())
        node(sandbox, "n2").click()
        sandbox.locator("#at").get_by_role("button", name="Kill").click()
        expect(node(sandbox, "n2")).to_have_class(re.compile("down"))
        # Nothing lies over what comes of it.
        expect(sandbox.locator("#at")).to_have_count(0)
        node(sandbox, "n2").press("Enter")
        sandbox.locator("#at").get_by_role("button", name="Start").press("Enter")
        expect(node(sandbox, "n2")).to_have_class(re.compile("up"))

    def test_a_value_is_proposed_by_keyboard(self, sandbox: Page) -> None:
        """A number selects the node, `p` asks for the value, and Enter sends it."""
        open_recipe(sandbox, recipe())
        sandbox.keyboard.press("Escape")
        sandbox.keyboard.press("3")
        sandbox.keyboard.press("p")
        sandbox.get_by_label("Value").fill("plum")
        sandbox.keyboard.press("Enter")
        expect(sandbox.locator("#ring .middle-chosen")).to_contain_text("plum")

    def test_a_line_across_the_ring_parts_the_network(self, sandbox: Page) -> None:
        """It says what it would do before it is let go."""
        open_recipe(sandbox, recipe())
        sandbox.keyboard.press("Escape")
        box = sandbox.locator("#ring").bounding_box()
        assert box is not None
        middle = box["y"] + box["height"] * 0.45
        sandbox.mouse.move(box["x"] + 12, middle)
        sandbox.mouse.down()
        sandbox.mouse.move(box["x"] + box["width"] - 12, middle, steps=4)
        expect(say(sandbox)).to_contain_text("Let go to part n2 n3 from n1")
        sandbox.mouse.up()
        expect(sandbox.locator("#ring .wall")).to_have_count(1)

    def test_a_message_that_waits_is_delivered_by_a_click(self, sandbox: Page) -> None:
        """Where nothing moves by itself."""
        open_recipe(sandbox, recipe(manual=True, commands=[propose("apple")]))
        waiting = sandbox.locator("#ring .flight.prepare")
        expect(waiting).to_have_count(3)
        waiting.first.click()
        expect(waiting).to_have_count(2)

    def test_a_recorded_run_is_taken_into_the_sandbox(self, sandbox: Page) -> None:
        """From this moment on it goes another way."""
        sandbox.evaluate("location.hash = 'story=late-proposer'")
        expect(say(sandbox)).to_contain_text("Five nodes")
        for _ in range(3):
            sandbox.keyboard.press("ArrowRight")
        node(sandbox, "n1").click()
        sandbox.locator("#at").get_by_role("button", name="Kill").click()
        expect(node(sandbox, "n1")).to_have_class(re.compile("down"))
        assert "#sandbox=" in sandbox.evaluate("location.hash")
        settled(sandbox)


def test_a_live_cluster_is_seen_as_it_happens(
    browser: Browser, tmp_path_factory: pytest.TempPathFactory
) -> None:
    """Real processes decide in milliseconds; on the stage their messages fly all the same."""
    home = tmp_path_factory.mktemp("home")
    with lab_web(home, "--world", "local") as (site, _), visiting(browser, site.url) as visit:
        status, told = site.post("live/begin", {})
        assert status == 200, told
        page = visit(f"#live&token={site.token}", details=False)
        expect(say(page)).to_contain_text("Click a node")
        node(page, "n2").click()
        page.get_by_role("button", name="Propose…").click()
        page.get_by_label("Value").fill("cherry")
        page.keyboard.press("Enter")
        expect(page.locator("#ring .flight.accept").first).to_be_visible()
        expect(page.locator("#ring .middle-chosen")).to_contain_text("cherry")
        node(page, "n4").click()
        page.locator("#at").get_by_role("button", name="Kill").click()
        expect(node(page, "n4")).to_have_class(re.compile("down"))
        site.post("live/end", {})
