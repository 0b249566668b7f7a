"""In every shipped scenario, a caption appears where its step begins, and is true there."""

import json
import re

import pytest

from orchestrator.scenarios.reading import read_scenario
from paxos.checker import check_lines
from tests.support.multi.transcripts import events_of, run_of
from tests.support.paths import ROOT
from tests.support.web.nodejs import ask_node

NODES = r"(?P<nodes>n\d(?:(?:, | and )n\d)*)"
CLAIMS = {
    rf"{NODES} proposes?\b": {"propose_received", "accept_sent", "slot_opened"},
    rf"{NODES} promises?\b": {"promise_sent"},
    rf"{NODES} reports?\b": {"promise_sent"},
    rf"gets Promises from {NODES}": {"promise_sent"},
    rf"{NODES} accepts?\b": {"accepted_sent", "multi_accepted_sent"},
    rf"Accepts? (?:(?!will)\w+ )*reach(?:es)? (?:only )?{NODES}": {
        "accept_received",
        "multi_accept_received",
    },
    rf"{NODES}(?: is|'s Accepts are) rejected": {"nack_received"},
    rf"{NODES} retries(?! it)": {"prepare_sent"},
    rf"{NODES} gets no quorum": {"timeout_fired"},
    rf"{NODES} (?:is killed|are killed|crash|loses power)": {
        "node_exited",
        "fault_applied",
        "failpoint_hit",
        "power_lost",
    },
    rf"{NODES} (?:restart|returns)": {"node_started"},
    rf"{NODES}(?:, which)? (?:becomes the leader|takes over)": {"leader_elected"},
}
"""The claims that a caption can make about a node, and the events that make each true."""


@pytest.fixture(scope="module")
def runs(tmp_path_factory):
    """Return the events of each scenario that has captions, and the stops that show them."""
    folder = tmp_path_factory.mktemp("runs")
    logs = {}
    for path in sorted((ROOT / "scenarios").rglob("*.yaml")):
        if "say:" not in path.read_text():
            continue
        name = path.relative_to(ROOT / "scenarios").as_posix()
        scenario = read_scenario(path)
        logs[name] = events = events_of(run_of(scenario))
        run = folder / name
        run.mkdir(parents=True)
        (run / "events.jsonl").write_text("".join(f"{json.dumps(event)}\n" for event in events))
        (run / "verdict.json").write_text(json.dumps(check_lines(events).as_json()))
        (run / "run.json").write_text(json.dumps({"v": 1, "protocol": scenario.protocol}))
    stops = ask_node("outcomes.mjs", {"folder": str(folder), "names": list(logs)})
    return {
        name: (logs[name], [stop for stop in own if stop["say"]])
        for name, own in zip(logs, stops, strict=True)
    }


def stating(runs, pattern):
    """Return each match in a caption, with its stop and the events of its step up to there."""
    matches = []
    for events, stops in runs.values():
        starts = [index for index, event in enumerate(events) if event["event"] == "step_started"]
        for start, stop in zip(starts, stops, strict=True):
            so_far = events[start : stop["position"] + 1]
            matches += [(match, stop, so_far) for match in re.finditer(pattern, stop["say"])]
    return matches


def test_every_caption_is_shown_once_and_in_order(runs):
    for name, (events, stops) in runs.items():
        logged = [event["say"] for event in events if event["event"] == "step_started"]
        assert [stop["say"] for stop in stops] == logged, name


def test_what_a_caption_says_of_a_node_has_happened(runs):
    claims = [(pattern, *claim) for pattern in CLAIMS for claim in stating(runs, pattern)]
    assert claims
    too_early = []
    for pattern, match, stop, events in claims:
        done = {
            node
            for event in events
            if event["event"] in CLAIMS[pattern]
            for node in event.get("targets") or [event.get("of", event["node"])]
        }
        if not done.issuperset(re.findall(r"n\d", match["nodes"])):
            too_early.append(stop["say"])
    assert not too_early, "\n".join(too_early)


def test_ring_shows_the_value_that_is_said_to_be_chosen(runs):
    claims = stating(runs, r"(?:^|gets |, and )(\w+) (?:is )?chosen")
    assert claims
    for match, stop, _ in claims:
        assert any(match[1] in value for value in stop["chosen"]), stop


def test_caption_of_a_request_does_not_wait_for_the_result(runs):
    _, (request, *_) = runs["basic.yaml"]
    assert (request["kind"], request["chosen"]) == ("propose", [])


def real_partition():
    text = (ROOT / "tests" / "data" / "real_runs" / "docker-partition.jsonl").read_text()
    return [json.loads(row) for row in text.splitlines()]


def captions_of(events):
    request = {
        "text": "".join(f"{json.dumps(event)}\n" for event in events),
        "verdict": check_lines(events).as_json(),
        "run": {"v": 1, "world": "docker"},
    }
    return ask_node("captions.mjs", request)


def test_caption_of_a_request_ignores_an_earlier_request_that_arrives_late():
    (caption,) = [c for c in captions_of(real_partition()) if "asks n1" in c["text"]]
    assert (caption["kind"], caption["event"]) == ("propose", "n1/1/19")


def test_wording_of_a_caption_does_not_move_it():
    events = real_partition()
    translated = [e | {"say": "Ein Schritt."} if "say" in e else e for e in events]
    places = [[c["event"] for c in captions_of(run)] for run in (events, translated)]
    assert places[0] == places[1]


def test_partition_on_real_nodes_ends_on_its_result():
    assert "apple is chosen" in captions_of(real_partition())[-1]["text"]
