"""Seeded random walks through the web UI's state: a page that says "Live" shows the present.

Its ring, caption and commands are about the instance or slot of the latest request.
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
    """Return the log of a simulated live run, with requests between crashes, pauses and partitions.

    Each command comes a fixed number of events after the previous one, so retries are under way.
    """
    instances = []

    def request(value, at="n1"):
        if protocol == "multi":
            return {"put": {"at": at, "key": "fruit", "value": value, "background": True}}
        instances.append(value)
        return {"propose": {"at": at, "value": value, "instance": value, "background": True}}

    steps = [
        request("apple"),
        {"kill": "n3"},
        request("pear"),
        {"start": "n3"},
        {"pause": "n3"},
        request("cherry"),
        request("lemon", "n2"),
        {"resume": "n3"},
        {"partition": [["n1", "n2"], ["n3"]]},
        request("lime", "n3"),
        request("plum"),
        request("kiwi"),
        {"heal": "all"},
        {"kill": "n2"},
        request("fig"),
    ]
    commands = [{"after": 60 * index, "do": step} for index, step in enumerate(steps)]
    part = {"protocol": "multi"} if protocol == "multi" else {"instances": instances}
    events = played(recipe(commands=commands, **part))[1][: 60 * len(steps)]
    return [
        event | {"scenario": "live"} if event["event"] == "run_started" else event
        for event in events
    ]


@functools.cache
def walks(protocol, seeds, web=WEB):
    """Return what Live cluster showed: its ``rests``, and its ``frames`` on the way."""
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
    all_rests = walks(protocol, SEEDS)["rests"]
    assert [rest for rest in all_rests if not is_truthful(rest, protocol)][:1] == []
    live = [rest for rest in all_rests if rest["state"] == "following"]
    assert len(all_rests) > len(live) > len(all_rests) / 2
    assert any(rest["down"] for rest in live)
    assert any(rest["isCut"] for rest in live)


def requested_by(position, protocol):
    """Return the instance or slot of the latest request up to a position, or None."""
    requested = None
    tried = set()
    for event in log_of(protocol)[: position + 1]:
        if event["event"] == "propose_received":
            requested = event["instance"]
        elif event["event"] in {"slot_opened", "leader_elected"}:
            requested = event["slot"]
        elif event["event"] == "commands_received":
            tried = {(node, slot) for node, slot in tried if node != event["node"]}
        elif event["event"] == "multi_round_persisted":
            # A node's further elections in the same slot are retries.
            attempt = event["node"], event["slot"]
            requested = requested if attempt in tried else event["slot"]
            tried.add(attempt)
    return requested


def is_about_one_subject(frame, protocol):
    """Return whether a frame's parts agree, and only a request or the user chose their subject."""
    if frame["caption"] not in {None, frame["ring"]}:
        return False
    if protocol == "single" and frame["command"] != str(frame["ring"]):
        return False
    requested = requested_by(frame["position"], protocol)
    return not frame["isAutomatic"] or requested in {None, frame["ring"]}


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_ring_caption_and_commands_stay_with_the_latest_request(protocol):
    frames = walks(protocol, SEEDS)["frames"]
    assert [frame for frame in frames if not is_about_one_subject(frame, protocol)][:1] == []
    automatic = [frame for frame in frames if frame["isAutomatic"]]
    assert len({frame["ring"] for frame in automatic}) >= 6
    # The walks have seen messages that were repeated in an instance or slot that the view had left.
    events = [(frame["ring"], log_of(protocol)[frame["position"]]) for frame in automatic]
    assert any(
        event["event"] in {"learn_sent", "multi_prepare_sent"}
        and event.get("instance", event.get("slot")) < shown
        for shown, event in events
    )


@pytest.mark.parametrize("bug", PLANTED_BUGS)
def test_walks_find_a_planted_bug(bug, tmp_path):
    web = shutil.copytree(WEB, tmp_path / "web", ignore=shutil.ignore_patterns("node_modules"))
    for path, correct, wrong in PLANTED_BUGS[bug]:
        source = (web / path).read_text("utf-8")
        assert correct in source
        (web / path).write_text(source.replace(correct, wrong), "utf-8")
    rests = walks("single", range(10), web)["rests"]
    assert not all(is_truthful(rest, "single") for rest in rests)


def test_only_the_state_module_sets_playback():
    """app.js gives each mode its initial state, and restores the state that the mode had."""
    sources = [path for path in WEB.rglob("*.js") if "node_modules" not in path.parts]
    setters = {
        path.relative_to(WEB).as_posix()
        for path in sources
        if re.search(r"[{,]\s+playback:", path.read_text("utf-8"))
    }
    assert setters == {"state/playback.js", "state/app.js"}
