"""A live run that violates a rule, and a live run whose events contain untrusted text."""

import json
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from playwright.sync_api import Browser, expect
from playwright.sync_api import Page as Tab

from orchestrator.live.bells import Bells
from orchestrator.live.controller import LiveController
from paxos.checker import VIOLATED, check_lines
from paxos.events import Event, encode, event_id_of, narrate
from tests.benchmarks.feed_load import Simulated, serving_controller
from tests.support.core.log_builder import build
from tests.support.web.page import MARKUP, expect_verdict, veil, visiting
from tests.support.web.sandbox import do, done, nothing_ran, select, started
from tests.support.web.server import Page, scripted


class FakeRun(Simulated):
    """A fake live run of three nodes, whose status the test can extend."""

    said: Mapping[str, Any] = {}

    def state(self) -> dict[str, Any]:
        return {**super().state(), "members": ["n1", "n2", "n3"], **self.said}


class FakeRunSource:
    """Starts such runs for a controller."""

    def __init__(self, folder: Path, events: list[Event], said: Mapping[str, Any]) -> None:
        self._folder = folder
        self._lines = list(map(encode, events))
        self._said = said
        self.runs: list[FakeRun] = []

    def begin(self, bells: Bells, _choice: object) -> FakeRun:
        run = FakeRun(self._folder, self._lines, 0, bells)
        run.said = self._said
        self.runs.append(run)
        return run


@contextmanager
def going(folder: Path, events: list[Event], **said: Any) -> Iterator[tuple[Page, FakeRun]]:
    """Serve a live run with this status, whose events the test releases with ``bring``."""
    source = FakeRunSource(folder, events, said)
    with serving_controller(folder / "logs", LiveController(source.begin)) as site:
        status, answer = site.post("live/begin", {})
        assert status == 200, answer
        yield site, source.runs[0]


def publish_verdict(run: FakeRun, events: list[Event]) -> list[dict[str, Any]]:
    """Publish the verdict on these events as the live checker does, and return its violations."""
    content = check_lines(events).as_json()
    run.publish(content, len(events))
    violations: list[dict[str, Any]] = content["violations"]
    return violations


def test_violation_is_reported_at_once(browser: Browser, tmp_path: Path) -> None:
    events = scripted("R4-ignores-reported-values")
    by_name = {event_id_of(event): place for place, event in enumerate(events)}
    (broken, _) = check_lines(events).as_json()["violations"]
    proof = sorted(by_name[name] for name in broken["lines"])
    safe = proof[-1]
    with going(tmp_path, events) as (site, run), visiting(browser, site.url) as visit:
        assert publish_verdict(run, events[:safe]) == []
        run.bring(safe)
        page = visit(f"#live&token={site.token}", reduced_motion="reduce")
        expect(page.locator(".run-bar")).to_contain_text(f"{safe} events")
        page.get_by_role("tab", name="Verdict").click()
        expect_verdict(page, "so-far")
        expect(page.locator(".rules .rule-violated")).to_have_count(0)
        expect(page.locator(".violations")).to_have_count(0)

        violations = publish_verdict(run, events)
        assert check_lines(events).verdict == VIOLATED
        run.bring(len(events))
        expect(page.locator(".run-bar .verdict-violated")).to_contain_text("violated")
        expect(page.locator(".verdict > h3 .verdict-violated")).to_be_visible()
        expect(page.locator(".rules .rule-violated")).to_have_count(len(violations))
        first = page.locator(".violations > li").first
        expect(first).to_contain_text("R4")
        # Of all that prove it, those that contradict each other, in the words of the terminal.
        quotes = first.locator("button")
        expect(quotes).to_have_text([narrate(events[proof[0]]), narrate(events[proof[-1]])])

        quotes.last.click()
        expect(page.locator("#now-title")).to_contain_text(f"event {proof[-1] + 1} of")
        expect(page.locator("#now-title .point.violation")).to_be_visible()
        expect(page.locator(".sentence")).to_have_text(narrate(events[proof[-1]]))
        stops_there(page, proof[-1])
        page.keyboard.press("g")
        expect(page.locator(".run-bar .now")).to_be_visible()
        expect(page.locator(".verdict > h3 .verdict-violated")).to_be_visible()


def test_tab_is_checking_until_the_verdict_covers_what_had_arrived(browser, tmp_path):
    events = scripted("R4-ignores-reported-values")
    safe = next(n for n in range(len(events)) if check_lines(events[: n + 1]).violations)
    with going(tmp_path, events) as (site, run), visiting(browser, site.url) as visit:
        run.bring(safe)
        publish_verdict(run, events[: safe - 1])
        page = visit(f"#live&token={site.token}", reduced_motion="reduce")
        expect(page.locator(".run-bar")).to_contain_text(f"{safe} events")
        expect_verdict(page, "checking")
        publish_verdict(run, events[:safe])
        expect_verdict(page, "so-far")
        page.get_by_role("tab", name="Verdict").click()
        expect(page.locator(".rule-ok").first).to_be_visible()

        veil(page, hidden=True)
        expect_verdict(page, "checking")
        run.bring(1)
        veil(page, hidden=False)
        expect(page.locator(".run-bar")).to_contain_text(f"{safe + 1} events")
        expect_verdict(page, "checking")
        expect(page.locator(".rule-ok, .mark-ok, .verdict-ok")).to_have_count(0)

        # The run ends before the live checker has caught up.
        run.end = lambda: {"run": None, "verdict": "violated", "sentence": "It has ended."}
        assert site.post("live/end", {})[0] == 200
        expect_verdict(page, "violated")


def stops_there(page: Tab, place: int) -> None:
    """Check that playback from the start stops at the violation."""
    page.locator("h1").click()
    page.keyboard.press("Home")
    expect(page.locator("#now-title")).to_contain_text("event 1 of")
    expect_verdict(page, "violated")
    expect(page.locator(".rules .rule-violated")).to_have_count(0)
    expect(page.get_by_role("button", name="Go to the next of 2 later violations")).to_be_visible()
    page.keyboard.press(" ")
    expect(page.locator("#now-title")).to_contain_text(f"event {place + 1} of")
    expect(page.get_by_role("button", name="▶ Play")).to_be_visible()
    expect(page.locator(".rules .rule-violated").first).to_be_visible()


STRANGE: dict[str, Any] = {
    "why": MARKUP,
    "faults": [{"name": MARKUP, "verb": "hold", "text": f"hold accept {MARKUP}"}],
    "commands": ["propose", "kill", "heal", "hold", "drop", "release"],
    "instances": {MARKUP: 1},
    "instance": MARKUP,
}
"""A live run's status with markup in every text field."""


def test_untrusted_text_is_not_markup(browser: Browser, tmp_path: Path) -> None:
    events = json.loads(
        json.dumps(scripted("R4-ignores-reported-values")).replace('"apple"', json.dumps(MARKUP))
    )
    with (
        going(tmp_path, events, **STRANGE) as (site, run),
        visiting(browser, site.url) as visit,
    ):
        accept = next(event for event in events if event["event"] == "accept_sent")
        why = {"line": event_id_of(accept), "kind": "accept", "sentence": MARKUP, "events": []}
        run.publish(check_lines(events).as_json(), len(events), [why])
        run.bring(len(events))
        page = visit(f"#live&token={site.token}", reduced_motion="reduce")
        expect(page.locator(".run-bar .now")).to_be_visible()
        expect(page.locator(".choice .value").first).to_have_attribute("title", MARKUP)
        expect(page.locator(".event-rows")).to_contain_text("<img")

        do(page, "Release…")
        expect(page.locator(".form")).to_contain_text(MARKUP)
        select(page, "n2")
        do(page, "Propose…")
        page.locator(".form").get_by_label("Value").fill(MARKUP)
        page.locator(".form").get_by_role("button", name="Apply").click()
        started(page, "<img")
        nothing_ran(page)

        place = events.index(accept)
        page.locator(".controls input[type=range]").fill(str(place))
        expect(page.locator(".whys")).to_contain_text(MARKUP)
        nothing_ran(page)
        assert run.commands[-1]["propose"]["value"] == MARKUP


def test_the_key_for_a_node_that_is_down_starts_it(browser: Browser, tmp_path: Path) -> None:
    """The ring shows the crash before the server's status lists the node as down."""
    events = build("client n1 apple\nn2 killed")
    commands = ["kill", "start"]
    with (
        going(tmp_path, events, commands=commands, down=[]) as (site, run),
        visiting(browser, site.url) as visit,
    ):
        run.bring(len(events))
        page = visit(f"#live&token={site.token}")
        expect(page.locator(".ring .node.down")).to_have_count(1)
        page.keyboard.press("2")
        page.keyboard.press("k")
        done(page, "start n2")
        assert run.commands == [{"start": "n2"}]
