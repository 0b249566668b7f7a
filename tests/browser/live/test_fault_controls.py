"""Every fault control, on local processes and in the sandbox.

Both use the table in ``tests/support/web/faults.py``. The live tests use the mouse, and the
sandbox tests only the keyboard.
"""

import re
from collections.abc import Iterator, Sequence

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.support.thorough import THOROUGH
from tests.support.web.faults import FAULTS, Fault, Step, missing, press, site
from tests.support.web.live_web import live_web
from tests.support.web.page import settled, visiting
from tests.support.web.sandbox import (
    answer,
    done,
    link_of,
    open_recipe,
    played,
    recipe,
    refused,
    select,
    started,
    still,
    unpacked,
)
from tests.support.web.server import Listener
from tests.support.web.server import Page as Site

__all__ = ["site"]

pytestmark = pytest.mark.timeout(600)

NAMES = [fault.name for fault in FAULTS]
FORMS = {fault.press[0] if "…" in str(fault.press[0]) else "": fault for fault in FAULTS}
"""One fault for each form of the panel, and one that is a button alone."""
LIVE = FAULTS if THOROUGH else tuple(FORMS.values())
BY_KEYS = FAULTS if THOROUGH else tuple(fault for fault in FAULTS if fault not in LIVE)
"""The panel is the same live and in the sandbox, so the short lists try each fault in one."""
LIMITS = {"lines": 20_000, "ms": 3_000}
"""Without limits, a proposer that gets no replies would retry for two minutes."""


def node(page: Page, name: str, state: str) -> None:
    """Wait until the ring shows a node as up, down or paused."""
    classes = page.locator(f'.ring .node[aria-label^="{name},"]')
    if state == "up":
        expect(classes).not_to_have_class(re.compile(r"\b(down|paused)\b"))
    else:
        expect(classes).to_have_class(re.compile(rf"\b{state}\b"))


# --- live -----------------------------------------------------------------------------


@pytest.fixture(scope="module")
def watched(browser: Browser, site: Site) -> Iterator[Page]:
    with visiting(browser, site.url) as visit:
        page = visit(f"#live&token={site.token}")
        expect(page.locator(".run-bar .now")).to_be_visible()
        yield page


@pytest.fixture
def tab(watched: Page, site: Site) -> Iterator[Page]:
    """The shared page with n2 selected. All faults are undone afterwards."""
    select(watched, "n2")
    yield watched
    mend(site)
    # A form that is open would be closed by the next test's first button.
    watched.keyboard.press("Escape")
    watched.locator("h1").click()
    for name in ("n1", "n2", "n3"):
        node(watched, name, "up")


def mend(site: Site) -> None:
    """Heal the network, and resume or start every node that needs it."""
    if site.live()["faults"]:
        site.command(heal="all")
    if paused := site.live()["paused"]:
        site.command(resume=paused)
    if down := site.live()["down"]:
        site.command(start=down)


def lines_of(site: Site, after: int, wanted: Sequence[Step]) -> None:
    """Read the live run's events after a cursor until all wanted ones have arrived."""
    left = list(wanted)
    with Listener(site, after) as listener:
        for message in listener:
            if message.event == "lines":
                left = missing(left, message.lines)
            if not left:
                return
    raise AssertionError(f"the stream ended without {left}")


@pytest.mark.parametrize("fault", LIVE, ids=lambda fault: fault.name)
def test_live_each_button_posts_its_step_and_the_log_records_it(
    tab: Page, site: Site, fault: Fault
) -> None:
    for step in fault.before:
        site.command(**step)
    lines_of(site, 0, fault.ready)
    if fault.before:
        # The panel offers what fits to the node and to the faults in force.
        first = str(fault.press[0])
        expect(tab.locator(".commands").get_by_role("button", name=first)).to_be_enabled()
    after = site.live()["line_count"]
    # Until the response arrives, the panel shows the previous command's result.
    with tab.expect_response("**/live/commands") as answered:
        press(tab, fault.press)
    assert answered.value.status == 200
    posted = answered.value.request.post_data_json
    if fault.name == "heal one":
        # Live every cut has a name of its own.
        assert posted == {"heal": ["cut n1-n3"]}
    elif "failpoint" in fault.step:
        # The page names the instance that it shows, once an earlier case has proposed a value.
        assert posted in (fault.step, {"failpoint": {**fault.step["failpoint"], "instance": "1"}})
    else:
        assert posted == fault.step
    done(tab)
    lines_of(site, after, fault.logged)
    if {"failpoint", "disk_fault"} & fault.step.keys():
        # What is armed goes with the process.
        site.command(kill="n2")


def test_live_disk_faults_of_a_crashed_node(
    browser: Browser, tmp_path_factory: pytest.TempPathFactory
) -> None:
    home = tmp_path_factory.mktemp("home")
    with (
        live_web(home, world="local", nodes=3) as site,
        # A start that fails is an error of the server's, which a browser reports.
        visiting(browser, site.url) as visit,
    ):
        assert site.post("live/begin", {})[0] == 200
        # An empty disk cannot be corrupted.
        site.command(propose={"at": "n1", "value": "apple"})
        learned = ({"event": "value_learned", "node": name} for name in ("n1", "n2", "n3"))
        lines_of(site, 0, list(learned))
        page = visit(f"#live&token={site.token}")
        for name, button, fault in (
            ("n2", "Corrupt a byte", "corrupt"),
            ("n3", "Lose its disk", "lose"),
        ):
            select(page, name)
            press(page, ("Kill",))
            done(page, f"kill {name}")
            node(page, name, "down")
            with page.expect_request("**/live/commands") as asked:
                press(page, ("Disk…", button))
            assert asked.value.post_data_json == {"disk_fault": {"node": name, "fault": fault}}
            done(page, f"{button.lower()} at {name}")
            press(page, ("Start",))
            refused(page, "exit code 3")
            node(page, name, "down")
            page.get_by_role("button", name="Open its disk").click()
            page.get_by_role("button", name="Read the real disk").click()
            expect(page.locator(".disk-panel")).to_contain_text(f"{name} would refuse to start")
            page.get_by_label("Raw lines").check()
            damaged = page.locator(".disk-panel [data-status=damaged]", has_text='"crc"')
            expect(damaged).to_have_count(int(fault == "corrupt"))


# --- sandbox --------------------------------------------------------------------------


@pytest.fixture(scope="module")
def shared(sandbox: Page) -> Iterator[Page]:
    """The sandbox with reduced motion, so that nothing plays by itself."""
    with still(sandbox) as page:
        yield page


@pytest.mark.parametrize("fault", BY_KEYS, ids=lambda fault: fault.name)
def test_in_the_sandbox_each_button_is_the_last_command_of_the_link(
    shared: Page, fault: Fault
) -> None:
    made = recipe(*fault.before, seed=100 + NAMES.index(fault.name), limits=LIMITS)
    open_recipe(shared, made)
    select(shared, "n2")
    press(shared, fault.press, by_keys=True)
    done(shared)
    linked = unpacked(link_of(shared))
    assert [command["do"] for command in linked["commands"]] == [*fault.before, fault.step]
    result, events = played(linked)
    expect(shared.locator(".run-bar")).to_contain_text(f"{result['line_count']:,} events")
    given = result["given"][-1]
    assert missing(fault.logged, events[:given]) == list(fault.logged)
    assert missing(fault.logged, events[given:]) == []
    assert missing(fault.shows, events) == list(fault.shows)
    further = [{"after": 9_999, "do": step} for step in fault.then]
    _, later = played({**linked, "commands": [*linked["commands"], *further]})
    assert missing(fault.shows, later) == []


def test_sandbox_disk_faults_of_a_crashed_node(shared: Page) -> None:
    apple = {"propose": {"at": "n1", "value": "apple"}}
    open_recipe(shared, recipe(apple, {"kill": ["n2", "n3"]}, seed=150))
    for name, button, fault in (
        ("n2", "Corrupt a byte", "corrupt"),
        ("n3", "Lose its disk", "lose"),
    ):
        select(shared, name)
        press(shared, ("Disk…", button), by_keys=True)
        done(shared, f"{button.lower()} at {name}")
        linked = unpacked(link_of(shared))
        step = {"disk_fault": {"node": name, "fault": fault}}
        assert linked["commands"][-1]["do"] == step
        result, events = played(linked)
        fields = {"fault": "disk_fault", "targets": [name], "detail": {"fault": fault}}
        assert missing([fields], events[result["given"][-1] :]) == []
        press(shared, ("Start",), by_keys=True)
        expect(answer(shared)).to_contain_text(f"start {name}")
        expect(answer(shared)).not_to_have_class("pending")
        node(shared, name, "down")


def test_sandbox_proposal_and_manual_delivery(shared: Page) -> None:
    open_recipe(shared, recipe(seed=151))
    select(shared, "n2")
    settled(shared)
    # A cluster that rests has the form for it open.
    opening = () if shared.locator(".form").count() else ("Propose…",)
    press(shared, (*opening, ("Value", "fig"), "Apply"), by_keys=True)
    started(shared, "ask n2 to have 'fig' chosen")
    press(shared, ("Manual delivery",), by_keys=True)
    done(shared, "switch to manual delivery")
    linked = unpacked(link_of(shared))
    proposal = {"propose": {"at": "n2", "value": "fig", "background": True}}
    assert [command["do"] for command in linked["commands"]] == [proposal, {"by_hand": True}]
    _, events = played(linked)
    learned = [event["node"] for event in events if event["event"] == "value_learned"]
    assert sorted(learned) == ["n1", "n2", "n3"]


def test_disks_that_lie_and_a_power_loss_end_in_a_violation(shared: Page) -> None:
    """The disks only pretended to sync, so after a power loss a majority has forgotten apple."""
    apple = {"propose": {"at": "n1", "value": "apple"}}
    open_recipe(shared, recipe(apple, seed=152, variant="sync-lies"))
    expect(shared.locator("#tab-verdict")).not_to_contain_text("✗")
    for name in ("n1", "n2", "n3"):
        select(shared, name)
        press(shared, ("Power loss",), by_keys=True)
        done(shared, f"cut the power of {name}")
        press(shared, ("Start",), by_keys=True)
        done(shared, f"start {name}")
    press(shared, ("Propose…", ("Value", "pear"), "Apply"), by_keys=True)
    started(shared, "'pear'")
    expect(shared.locator("#tab-verdict")).to_contain_text("✗")
    result, _ = played(unpacked(link_of(shared)))
    assert result["verdict"]["verdict"] == "violated"
    # The very same with disks that keep what they say they keep.
    honest, _ = played({**unpacked(link_of(shared)), "variant": None})
    assert honest["verdict"]["verdict"] == "ok"
