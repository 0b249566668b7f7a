"""The Live cluster section in a browser: watching and controlling an active run."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect
from playwright.sync_api import Page as Tab

from paxos.checker import RULES
from paxos.protocol.config import Settings
from tests.benchmarks.feed_load import serving_feed
from tests.support.thorough import THOROUGH
from tests.support.web.accessibility import assert_accessible
from tests.support.web.live_web import live_web
from tests.support.web.page import (
    Visit,
    action,
    choose,
    expect_verdict,
    hear,
    line_begun,
    node,
    settled,
    veil,
    visiting,
)
from tests.support.web.sandbox import answer, do, done, refused, select, started
from tests.support.web.server import Page, lab_web


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Page]:
    """``paxos-lab web`` with local processes."""
    home = tmp_path_factory.mktemp("home")
    with live_web(home, world="local") as served:
        yield served


@pytest.fixture(scope="module")
def going(site: Page) -> Page:
    """The server, with an active live run."""
    status, answer = site.post("live/begin", {})
    assert status == 200, answer
    return site


@pytest.fixture
def visit(browser: Browser, site: Page) -> Iterator[Visit]:
    """Open the page at a hash; its console must stay empty."""
    with visiting(browser, site.url) as open_page:
        yield open_page


@pytest.fixture(scope="module")
def opened(browser: Browser, going: Page) -> Iterator[Tab]:
    """A page that shows the live run and has the token."""
    with visiting(browser, going.url) as visit:
        yield watched(visit, going)


@pytest.fixture
def tab(opened: Tab, going: Page) -> Iterator[Tab]:
    """The shared page. Afterwards it follows the run again, and all faults are undone."""
    yield opened
    opened.unroute_all()
    opened.get_by_role("tab", name="Commands").click()
    # The tabs have keys of their own while one has the focus.
    opened.locator("h1").click()
    for key in ("Escape", "g"):
        opened.keyboard.press(key)
    going.post("live/commands", {"heal": "all"})
    live = going.live()
    for verb, nodes in (("resume", live["paused"]), ("start", live["down"])):
        if nodes:
            going.command(**{verb: nodes})


@pytest.fixture
def settings_set_back(going: Page) -> Iterator[None]:
    """Restore the nodes' settings after the test."""
    yield
    usual = Settings()
    going.command(configure={"patience_ms": usual.patience_ms, "backoff": usual.backoff})


def watched(visit: Visit, site: Page, **settings: object) -> Tab:
    """Open the live view, and wait for its first events."""
    page = visit(f"#live&token={site.token}", **settings)
    expect(page.locator(".run-bar .now")).to_be_visible()
    expect(page.locator(".sentence")).not_to_be_empty()
    return page


def events(page: Tab) -> int:
    """Return the number of events that the page has received."""
    settled(page)
    text = page.locator(".run-bar").inner_text()
    match = re.search(r"([\d,]+) events?", text)
    assert match is not None, text
    return int(match[1].replace(",", ""))


class TestCommands:
    def test_proposed_value_is_shown_as_chosen(self, tab: Tab) -> None:
        select(tab, "n2")
        do(tab, "Propose…")
        tab.get_by_label("Instance").last.select_option("new")
        tab.get_by_label("Value").fill("a pear")
        do(tab, "Apply")
        started(tab, "asked n2 to propose 'a pear'")
        expect(tab.locator(".acceptors tbody")).to_contain_text("a pear")
        expect(tab.locator(".choice")).to_contain_text("accepted by")

    def test_kill_and_start_affect_the_process(self, tab: Tab, going: Page) -> None:
        select(tab, "n3")
        do(tab, "Kill")
        expect(answer(tab)).to_contain_text("exit code 137")
        assert going.live()["down"] == ["n3"]
        expect(node(tab, "n3")).to_have_class(re.compile(r"\bdown\b"))
        expect(tab.locator(".acceptors tr.down")).to_contain_text("lost")
        expect(tab.locator(".commands").get_by_role("button", name="Kill")).to_have_count(0)
        do(tab, "Start")
        done(tab, "start n3")
        expect(node(tab, "n3")).not_to_have_class(re.compile(r"\bdown\b"))

    def test_the_keyboard_kills_proposes_and_partitions(self, tab: Tab, going: Page) -> None:
        tab.keyboard.press("4")
        tab.keyboard.press("k")
        done(tab, "kill n4")
        expect(node(tab, "n4")).to_have_class(re.compile(r"\bdown\b"))
        tab.keyboard.press("k")
        done(tab, "start n4")
        tab.keyboard.press("p")
        expect(tab.get_by_label("Value")).to_be_focused()
        tab.get_by_label("Value").fill("pear")
        tab.keyboard.press("Enter")
        started(tab, "ask n4 to have 'pear' chosen")
        tab.locator("h1").click()
        for key in ("Shift+Digit1", "Shift+Digit2"):
            tab.keyboard.press(key)
        expect(tab.locator("#say")).to_contain_text("Press x to partition n1 n2 from n3 n4 n5")
        tab.keyboard.press("x")
        done(tab, "partition n1 n2 | n3 n4 n5")
        expect(tab.locator(".ring path.wall")).to_have_count(1)
        assert [fault["verb"] for fault in going.live()["faults"]] == ["partition"]
        do(tab, "Heal all")
        expect(tab.locator(".ring path.wall")).to_have_count(0)

    def test_a_line_across_the_ring_partitions_the_network(self, tab: Tab, going: Page) -> None:
        end = line_begun(tab)
        expect(tab.locator("#say")).to_contain_text("must have nodes on both sides")
        tab.mouse.move(*end, steps=6)
        expect(tab.locator("#say")).to_contain_text(
            re.compile(r"Release to partition n\d n\d from")
        )
        # The hint names the two sides.
        side, other = re.findall(r"((?:n\d ?)+)(?: from|\.)", tab.locator("#say").inner_text())
        expect(tab.locator(".ring .halo")).to_have_count(2)
        tab.mouse.up()
        done(tab, f"partition {side.strip()} | {other.strip()}")
        expect(tab.locator(".ring path.wall")).to_have_count(1)
        expect(tab.locator(".ring .split-line")).to_have_count(0)
        assert going.live()["faults"][0]["verb"] == "partition"

    def test_a_paused_node_keeps_its_memory_and_can_be_resumed(self, tab: Tab) -> None:
        select(tab, "n5")
        do(tab, "Pause")
        expect(node(tab, "n5")).to_have_class(re.compile(r"\bpaused\b"))
        expect(tab.locator(".acceptors tr.paused")).not_to_contain_text("lost")
        do(tab, "Resume")
        done(tab, "resume n5")
        expect(node(tab, "n5")).not_to_have_class(re.compile(r"\bpaused\b"))

    def test_message_faults_are_injected_and_released(self, tab: Tab, going: Page) -> None:
        do(tab, "Messages…")
        tab.locator(".form").get_by_label("Fault").select_option("hold")
        tab.locator(".form").get_by_label("Kind").select_option("learn")
        do(tab, "Apply")
        done(tab, "hold learn")
        do(tab, "Messages…")
        tab.locator(".form").get_by_label("Fault").select_option("drop")
        tab.locator(".form").get_by_label("Percent").fill("30")
        tab.locator(".form").get_by_label("To", exact=True).select_option("n1")
        do(tab, "Apply")
        done(tab, "drop 30 % of learn to n1")
        assert {fault["name"] for fault in going.live()["faults"]} == {"hold-1", "drop-1"}
        do(tab, "Release…")
        do(tab, "Release hold-1")
        done(tab, "release hold-1")
        do(tab, "Release…")
        do(tab, "Heal drop-1")
        done(tab, "heal drop-1")
        assert going.live()["faults"] == []

    @pytest.mark.usefixtures("settings_set_back")
    def test_settings_are_changed_at_every_node(self, tab: Tab, going: Page) -> None:
        do(tab, "Settings…")
        expect(tab.locator(".form").get_by_role("button", name="Apply")).to_be_disabled()
        tab.get_by_label("Phase timeout").fill("1500")
        tab.get_by_label("Back off").select_option("no")
        do(tab, "Apply")
        done(tab, "set phase timeout to 1500 ms and back off to no")
        tab.get_by_label("Show", exact=True).select_option("quiet")
        for name in going.live()["members"]:
            row = tab.locator(".event-rows li", has_text=re.compile(f"^{name}.*takes new settings"))
            expect(
                row.or_(tab.locator(".event-rows li", has_text=f"{name} takes new settings")).first
            ).to_be_visible()
        tab.get_by_label("Show", exact=True).select_option("detail")
        do(tab, "Settings…")
        expect(tab.get_by_label("Phase timeout")).to_have_value("")

    def test_refused_command_shows_the_reason(self, tab: Tab) -> None:
        """A disk can be damaged only while its node is down, so the test replaces a request."""
        corrupt = {"disk_fault": {"node": "n1", "fault": "corrupt"}}
        tab.route("**/live/commands", lambda route: route.continue_(post_data=corrupt), times=1)
        select(tab, "n1")
        do(tab, "Disk…")
        expect(tab.get_by_role("button", name="Corrupt a byte")).to_be_disabled()
        do(tab, "Tear its last write")
        refused(tab, "Cannot inject a disk fault on n1: it is running: kill or stop it first.")
        expect(tab.get_by_role("alert")).to_have_count(0)

    @pytest.mark.parametrize("step", ["deliver", "fire"])
    def test_manual_delivery_commands_are_refused(self, tab: Tab, step: str) -> None:
        """The panel has no button for these commands, so the test replaces a request's body."""
        tab.route(
            "**/live/commands",
            lambda route: route.continue_(
                post_data=json.dumps(
                    {"deliver": {"kind": "accept", "from": "n1", "to": "n2"}}
                    if step == "deliver"
                    else {"fire": {"node": "n1", "timer": "attempt"}}
                )
            ),
        )
        select(tab, "n1")
        do(tab, "Pause")
        refused(tab, "hold")
        expect(answer(tab)).to_contain_text(re.compile(r"\.\s*$"))
        assert tab.evaluate("document.documentElement.scrollWidth <= innerWidth")


class TestTime:
    def test_stepping_back_stops_following_until_go_live(self, tab: Tab, going: Page) -> None:
        for key in ("Home", "Shift+ArrowRight"):
            tab.keyboard.press(key)
        expect(tab.locator('.run-bar [data-feed="behind"]')).to_be_visible()
        settled(tab)
        moment = tab.locator(".happening h2").inner_text().split("of")[0]
        before = events(tab)
        going.command(propose={"at": "n1", "value": "kiwi", "instance": "new"})
        expect(tab.locator(".run-bar")).not_to_contain_text(f"{before:,} events")
        assert tab.locator(".happening h2").inner_text().split("of")[0] == moment
        tab.locator(".go-live").click()
        expect(tab.locator(".run-bar .now")).to_be_visible()
        expect(tab.locator(".acceptors tbody")).to_contain_text("kiwi")
        tab.keyboard.press("ArrowLeft")
        expect(tab.locator(".go-live")).to_be_visible()
        tab.keyboard.press("g")
        expect(tab.locator(".run-bar .now")).to_be_visible()

    def test_other_modes_keep_the_live_run(self, tab: Tab) -> None:
        before = events(tab)
        tab.evaluate("location.hash = '#story=tour'")
        expect(tab.locator(".run-title")).to_contain_text("survives rivals")
        choose(tab, "Live cluster")
        expect(tab.locator(".run-bar .now")).to_be_visible()
        assert events(tab) >= before

    def test_verdict_is_updated_during_the_run(self, tab: Tab, going: Page) -> None:
        going.command(propose={"at": "n3", "value": "plum", "instance": "new"})
        tab.get_by_role("tab", name="Verdict").click()
        expect_verdict(tab, "so-far")
        expect(tab.locator(".rules .rule-ok")).to_have_count(len(RULES))
        expect(tab.locator(".verdict")).to_contain_text("The checker has checked every event")


class TestToken:
    def test_the_token_is_removed_from_the_url(self, tab: Tab, going: Page) -> None:
        """A copied link or a screenshot must not reveal the token."""
        assert going.token not in tab.evaluate("location.href")
        tab.reload()
        expect(tab.locator(".run-bar .now")).to_be_visible()
        select(tab, "n1")
        expect(tab.locator(".commands").get_by_role("button", name="Kill")).to_be_visible()

    def test_tab_without_a_token_is_read_only(self, visit: Visit, going: Page) -> None:
        page = visit("#live")
        expect(page.locator(".run-bar .now")).to_be_visible()
        expect(page.locator("main")).to_contain_text("It ends in #token=")
        expect(page.locator(".commands")).to_have_count(0)
        expect(action(page, "end-run")).to_have_count(0)
        assert going.live()["run"]


class TestAccess:
    @pytest.mark.parametrize("width", [390, 1360] if THOROUGH else [390])
    def test_views_are_accessible(self, visit: Visit, going: Page, width: int) -> None:
        page = watched(
            visit,
            going,
            reduced_motion="reduce",
            viewport={"width": width, "height": 900},
        )
        select(page, "n2")
        # Stop following, because new events would change the page while axe runs.
        page.keyboard.press("Home")
        do(page, "Messages…")
        assert_accessible(page)
        assert page.evaluate("document.documentElement.scrollWidth") <= width


def test_without_docker_a_run_of_local_nodes_is_started_and_ended(
    browser: Browser, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    home = tmp_path_factory.mktemp("home")
    monkeypatch.setenv("DOCKER_HOST", f"unix://{home}/no-engine.sock")
    with (
        lab_web(home) as (site, _),
        visiting(browser, site.url) as visit,
    ):
        page = visit(f"#token={site.token}")
        choose(page, "Live cluster")
        expect(page.locator('.start[data-world="local"][data-nodes="5"]')).to_be_visible()
        action(page, "begin-run").click()
        expect(page.locator(".run-bar .now")).to_be_visible()
        expect(page.locator(".run-title")).to_have_text("A live run of 5 processes")
        select(page, "n1")
        do(page, "Propose…")
        do(page, "Apply")
        expect(page.locator(".choice")).to_contain_text("accepted by")
        run = site.live()["run"]
        action(page, "end-run").click()
        expect(page.locator(".ended")).to_have_attribute("data-run", run)
        action(page, "open-run").click()
        # The first event asks for a prediction, which hides the verdict.
        expect(page.locator(".predict")).to_be_visible()
        page.locator("h1").click()
        page.keyboard.press("ArrowRight")
        expect(page.locator(".run-bar .verdict-ok")).to_be_visible()
        expect(page).to_have_url(re.compile("#run="))
        page.get_by_role("tab", name="Commands").click()
        expect(page.locator("#panel")).to_contain_text("This run is recorded")


@pytest.fixture(scope="module")
def lines(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder that caches the simulated events."""
    return tmp_path_factory.mktemp("lines")


STREAM_AT_HAND = """
    window.EventSource = class extends EventSource {
        constructor(...settings) {
            super(...settings);
            window.stream = this;
        }
    };
"""


def test_reconnect_loses_and_duplicates_no_event(browser: Browser, lines: Path) -> None:
    count = 3_000
    complaints: list[str] = []
    with (
        serving_feed(lines, 0, count) as (site, feed),
        # A browser writes each try without a network to its console.
        visiting(browser, site.url, complains=False) as visit,
    ):
        feed.bring(400)
        page = visit("#live", prepare=lambda page: page.add_init_script(STREAM_AT_HAND))
        hear(page.context, complaints)
        expect(page.locator(".run-bar")).to_contain_text("400 events")
        veil(page, hidden=True)
        feed.bring(1_000)
        assert events(page) == 400
        veil(page, hidden=False)
        expect(page.locator(".run-bar")).to_contain_text("1,400 events")
        assert complaints == []
        cut_off(page)
        expect(page.locator(".run-bar .now")).to_have_count(0)
        feed.bring(1_000)
        assert events(page) == 1_400
        page.context.set_offline(False)
        expect(page.locator(".run-bar")).to_contain_text("2,400 events")
        feed.bring(count)
        expect(page.locator(".run-bar")).to_contain_text(f"{count:,} events")


def cut_off(page: Tab) -> None:
    """Take the network away. A browser that is set offline keeps the streams that are open."""
    page.context.set_offline(True)
    page.evaluate(
        "() => { window.stream.close(); window.stream.dispatchEvent(new Event('error')); }"
    )


def test_a_lost_connection_is_reported_and_restored(browser: Browser, going: Page) -> None:
    # The browser writes each try that failed to its console.
    with visiting(browser, going.url, complains=False) as visit:
        page = watched(visit, going, prepare=lambda page: page.add_init_script(STREAM_AT_HAND))
        expect(page.locator("#panel .hit")).to_contain_text("Commands act on real processes")
        cut_off(page)
        expect(page.locator('.run-bar [data-feed="lost"]')).to_be_visible()
        expect(page.locator("#panel .hit")).to_contain_text("commands cannot be sent")
        select(page, "n2")
        do(page, "Pause")
        refused(page, "The server is not responding")
        page.context.set_offline(False)
        expect(page.locator(".run-bar .now")).to_be_visible()
        expect(page.locator("#panel .hit")).to_contain_text("Commands act on real processes")
        assert going.live()["paused"] == []


def test_another_run_that_began_meanwhile_is_shown_from_its_start(
    browser: Browser, going: Page
) -> None:
    """The hidden page's cursor refers to the previous run."""
    # A browser writes the refusal of that cursor to its console.
    with visiting(browser, going.url, complains=False) as visit:
        page = watched(visit, going)
        going.command(propose={"at": "n1", "value": "of the first", "instance": "new"})
        expect(page.locator(".choice")).to_contain_text("of the first")
        first = going.live()["run"]
        veil(page, hidden=True)
        assert going.post("live/end", {})[0] == 200
        assert going.post("live/begin", {})[0] == 200
        veil(page, hidden=False)
        expect(page.locator(".choice")).not_to_contain_text("of the first")
        expect(page.locator(".run-bar .now")).to_be_visible()
        assert going.live()["run"] != first
        going.command(propose={"at": "n2", "value": "of the second", "instance": "new"})
        expect(page.locator(".choice")).to_contain_text("of the second")
