"""Seeded random walks through the web UI's state: a page that says "Live" shows the present.

tests/browser/live/test_routes.py takes a few such walks in a browser, on real nodes.
"""

import functools
import re
import shutil

import pytest

from tests.support.paths import ROOT
from tests.support.thorough import THOROUGH
from tests.support.web.nodejs import ask_node
from tests.support.web.sandbox import played, recipe

WEB = ROOT / "web"
SEEDS = range(300 if THOROUGH else 40)
PROTOCOLS = ["single", "multi"]

PLANTED_BUGS = {
    "the target of an earlier playback stays": [
        (
            "state/playback.js",
            "playback: PAUSED }",
            'playback: { ...app.playback, state: "paused" } }',
        ),
        (
            "state/playback.js",
            "playback: FOLLOWING }",
            'playback: { ...app.playback, state: "following" } }',
        ),
        ("state/app.js", "panel, playback: PAUSED }", "panel, playback: leaving.playback }"),
    ],
    "Details does not catch up": [
        ("state/cursor.js", "const isAnimated = isStaged(app) && ", "const isAnimated = "),
    ],
}


@functools.cache
def log_of(protocol):
    """Return a simulated log with requests between crashes and partitions."""

    def request(value):
        if protocol == "multi":
            return {"put": {"at": "n1", "key": "fruit", "value": value}}
        return {"propose": {"at": "n1", "value": value}}

    steps = [
        request("apple"),
        {"kill": "n3"},
        request("pear"),
        {"start": "n3"},
        {"partition": [["n1", "n3"], ["n2"]]},
        request("plum"),
        {"heal": "all"},
        {"kill": "n2"},
        request("fig"),
    ]
    return played(recipe(*steps, **({"protocol": "multi"} if protocol == "multi" else {})))[1]


def rests(protocol, seeds, web=WEB):
    """Return what Live cluster showed each time that a walk came to rest there."""
    request = {
        "web": web.as_uri(),
        "welcome": log_of("single"),
        "lines": log_of(protocol),
        "seeds": list(seeds),
        "stepCount": 40,
    }
    return ask_node("live/walk.mjs", request)


def status_after(events):
    """Return the nodes that are down after these events, and whether the network is cut."""
    down = set()
    is_cut = False
    for event in events:
        if event["event"] == "node_started":
            down.discard(event["node"])
        elif event["event"] == "node_exited":
            down.add(event["of"])
        elif event.get("fault") == "partition":
            is_cut = event["event"] == "fault_applied"
    return sorted(down), is_cut


def is_truthful(rest, protocol):
    """Return whether the page has paused, which it says, or shows the cluster's present."""
    if rest["state"] != "following":
        return rest["state"] == "paused"
    present = status_after(log_of(protocol)[: rest["loggedCount"]])
    return rest["shownCount"] == rest["loggedCount"] and (rest["down"], rest["isCut"]) == present


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_a_page_at_rest_is_paused_or_shows_the_present(protocol):
    all_rests = rests(protocol, SEEDS)
    assert [rest for rest in all_rests if not is_truthful(rest, protocol)][:1] == []
    live = [rest for rest in all_rests if rest["state"] == "following"]
    assert len(all_rests) > len(live) > len(all_rests) / 2
    assert any(rest["down"] for rest in live)
    assert any(rest["isCut"] for rest in live)


@pytest.mark.parametrize("bug", PLANTED_BUGS)
def test_walks_find_a_planted_bug(bug, tmp_path):
    web = shutil.copytree(WEB, tmp_path / "web", ignore=shutil.ignore_patterns("node_modules"))
    for path, correct, wrong in PLANTED_BUGS[bug]:
        source = (web / path).read_text("utf-8")
        assert correct in source
        (web / path).write_text(source.replace(correct, wrong), "utf-8")
    assert not all(is_truthful(rest, "single") for rest in rests("single", range(10), web))


def test_only_the_state_module_sets_playback():
    """app.js gives each mode its initial state, and restores the state that the mode had."""
    sources = [path for path in WEB.rglob("*.js") if "node_modules" not in path.parts]
    setters = {
        path.relative_to(WEB).as_posix()
        for path in sources
        if re.search(r"[{,]\s+playback:", path.read_text("utf-8"))
    }
    assert setters == {"state/playback.js", "state/app.js"}
