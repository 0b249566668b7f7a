"""The cluster state in the web UI matches its reducer's state at the same event."""

from collections.abc import Iterator
from typing import Any, Final

import pytest
from playwright.sync_api import Page, expect

from paxos.events import Event, event_id_of, narrate
from tests.support.web import reducer
from tests.support.web.drawing import SCRIPT
from tests.support.web.nodejs import ask_node
from tests.support.web.page import settled
from tests.support.web.replay import reopened, shared
from tests.support.web.server import recorded, scripted, serving, write_run
from tests.support.web.tools import verdict_json

__all__ = ["shared"]

CRASH: Final = "20260101-crash"
PARTITION: Final = "20260102-partition"
LATE: Final = "20260103-late"
BROKEN: Final = "20260104-broken"
LOGS: Final = {
    CRASH: "local-crash-after-promise",
    PARTITION: "local-partition",
    LATE: "local-late-proposer",
}

_METERS: Final = """() => [...document.querySelectorAll(".meters li")].map(item => [
    item.querySelector(".ballot-name").firstChild.parentElement.textContent.trim().split(/\\s+/)[0],
    ...[...item.querySelectorAll(".dots")].map(one => [
        [...one.querySelectorAll(".voter")].map(voter => [voter.textContent, voter.dataset.standing]),
        ...[...one.querySelectorAll(".count")].map(count => [Number(count.textContent), count.classList.contains("full")]),
    ]),
])"""
"""Of each ballot: its name; then for promises and for accepts the dots, and both counts with whether they are a quorum."""
_RING: Final = """() => Object.fromEntries([...document.querySelectorAll(".ring .node")].map(node => {
    const [knows, disk] = [".knows", ".lower"].map(part => node.querySelector(part));
    const fill = (one) => one && getComputedStyle(one).fill;
    return [node.querySelector(".name").textContent, {
        down: node.classList.contains("down"),
        paused: node.classList.contains("paused"),
        ballot: node.querySelector(".ballot")?.textContent ?? "",
        learned: fill(knows),
        accepted: disk && [fill(disk), node.querySelector(".value").textContent],
    }];
}))"""


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    logs = tmp_path_factory.mktemp("logs")
    for run, name in LOGS.items():
        write_run(logs, run, recorded(name), title=run)
    write_run(logs, BROKEN, scripted("R4-ignores-reported-values"), title=BROKEN)
    with serving(logs) as url:
        yield url


def moments(events: list[Event]) -> list[tuple[int, Any]]:
    """Return each key moment's position, with the state that the reducer has there."""
    states = reducer.states(events)
    names = {point["line"] for point in states[-1]["turning_points"]}
    return [(i, states[i]) for i, event in enumerate(events) if event_id_of(event) in names]


def shown_instance(events: list[Event], at: int) -> str:
    """Return the instance of the event at the cursor, or of the last one that has any."""
    about = [event["instance"] for event in events if event.get("instance")]
    before = [event["instance"] for event in events[: at + 1] if event.get("instance")]
    return str(before[-1] if before else about[0])


def dots(state: Any, done: list[str], heard: list[str], refused: list[str]) -> list[Any]:
    """Return a meter's expected content: a state for each acceptor, and two counts."""
    members = state["members"]
    need = len(members) // 2 + 1

    def sign(node: str) -> str:
        if node in heard:
            return "heard"
        if node in done:
            return "done"
        return "refused" if node in refused else "waiting"

    counts = [len(set(done) | set(heard)), len(heard)]
    return [[[node, sign(node)] for node in members], *([count, count >= need] for count in counts)]


def meters(state: Any, instance: str) -> list[Any]:
    """Return the expected meters of the ballots, the latest first."""
    ballots = state["instances"].get(instance, {"ballots": {}})["ballots"]

    def number(ballot: str) -> tuple[int, int]:
        rank, node = ballot.split(".n")
        return int(rank), int(node)

    rows = []
    for ballot in sorted(ballots, key=number, reverse=True):
        view = ballots[ballot]
        most: list[str] = max((vote["acceptors"] for vote in view["accepted"]), key=len, default=[])
        rows.append(
            [
                ballot,
                dots(state, view["promised"], view["promises_heard"], view["refused_by"]),
                dots(state, most, view["accepts_heard"], []),
            ]
        )
    return rows


def rgb(colour: str) -> str:
    """Convert a hex colour to the form that getComputedStyle returns."""
    return f"rgb({', '.join(str(int(colour[start : start + 2], 16)) for start in (1, 3, 5))})"


def ring(state: Any, instance: str, styles: dict[str, Any]) -> dict[str, Any]:
    """Return each node's expected status, promise, learned value and accepted value."""
    view = state["instances"].get(instance, {"acceptors": {}, "learned": {}})
    nodes = {}
    for node in state["members"]:
        acceptor = view["acceptors"].get(node)
        memory = (acceptor["memory"] or acceptor["disk"]) if acceptor else {"promised": "0.n0"}
        pair = acceptor["disk"]["accepted"] if acceptor else None
        known = view["learned"].get(node)
        nodes[node] = {
            "down": state["nodes"][node]["status"] == "down",
            "paused": state["nodes"][node]["status"] == "paused",
            "ballot": "" if memory["promised"] == "0.n0" else memory["promised"],
            "learned": None if known is None else rgb(styles[known["value"]]["colour"]),
            "accepted": None
            if pair is None
            else [rgb(styles[pair["value"]]["colour"]), pair["value"]],
        }
    return nodes


def values(events: list[Event]) -> list[str]:
    """Return the values of a log, in order of appearance."""
    distinct: list[str] = []
    for event in events:
        for place in (event, event.get("accepted") or {}):
            if isinstance(place.get("value"), str) and place["value"] not in distinct:
                distinct.append(place["value"])
    return distinct


@pytest.mark.parametrize("run", LOGS)
def test_meters_and_ring_match_the_state_at_every_key_moment(shared: Page, run: str) -> None:
    events = recorded(LOGS[run])
    (answer,) = ask_node(SCRIPT, {"ask": "values", "runs": [values(events)]})["runs"]
    styles = {style["text"]: style for style in answer}
    page = reopened(shared, f"#run={run}")
    page.keyboard.press("Home")
    seen: list[Any] = []
    for position, state in moments(events):
        instance = shown_instance(events, position)
        if position > 0:
            page.keyboard.press("Shift+ArrowRight")
        expect(page.locator("#now-title")).to_contain_text(f"event {position + 1} of")
        settled(page)
        assert page.evaluate(_METERS) == meters(state, instance), position
        assert page.evaluate(_RING) == ring(state, instance, styles), position
        seen.append((meters(state, instance), ring(state, instance, styles)))
    # Not only empty ones: a quorum was heard of, and somebody learned.
    assert any(meter[1][2][1] and meter[2][2][1] for shown, _ in seen for meter in shown)
    assert any(node["learned"] for _, shown in seen for node in shown.values())
    assert not all(node["learned"] for _, shown in seen for node in shown.values())


def test_a_violation_quotes_the_first_and_the_last_of_its_evidence(
    shared: Page,
) -> None:
    events = scripted("R4-ignores-reported-values")
    (violation, *_) = [v for v in verdict_json(events)["violations"] if len(set(v["lines"])) > 3]
    places = {event_id_of(event): index for index, event in enumerate(events)}
    proof = sorted(places[name] for name in violation["lines"])
    page = reopened(shared, f"#run={BROKEN}")
    item = page.locator(".violations > li", has_text=violation["rule"]).first
    quotes = item.locator("button")
    expect(quotes).to_have_text([narrate(events[proof[0]]), narrate(events[proof[-1]])])
    for quote, position in ((1, proof[-1]), (0, proof[0])):
        page.get_by_role("tab", name="Verdict").click()
        page.keyboard.press("End")
        quotes.nth(quote).click()
        expect(page.locator("#now-title")).to_contain_text(f"event {position + 1} of")
