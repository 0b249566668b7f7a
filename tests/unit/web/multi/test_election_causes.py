"""In a Multi-Paxos run, a key moment shows why a node starts an election, before its Prepare."""

import zipfile
from pathlib import Path

import pytest

from orchestrator.course.assets.stories import list_stories, story_files
from orchestrator.results.writer import collect
from orchestrator.scenarios.multi_catalog import MULTI_DEMO
from orchestrator.scenarios.reading import read_with_data
from orchestrator.utils.paths import LabPaths
from orchestrator.verification.simulation import play_sim
from paxos.events import decode, event_id_of
from tests.support.paths import ROOT
from tests.support.web.nodejs import ask_node

STORIES = [story["name"] for story in list_stories() if story["protocol"] == "multi"]
FIRST = ("n1", "no_leader_yet", "waiting", None)
CAUSES = {
    "multi-leader-crash": [FIRST, ("n2", "leader_lost", "waiting", None)],
    "multi-partial-links": [FIRST, ("n3", "route_withdrawn", "handed_over", "n1")],
    "broken-multi--commit-any-ballot": [FIRST, ("n2", "timeout", "late", None)],
    "broken-multi--promise-one-slot": [FIRST, ("n2", "link_down", "waiting", None)],
}
STORED_REASONS = {
    "0.3.0/multi/runs/faults-sim.zip": ["no_leader_yet", "no_leader", "epoch"],
    "0.9.0/multi/runs/live-outside-docker.zip": ["no_leader_yet", "link_down"],
    "0.10.0/multi/runs/live-replaced.zip": ["leader_lost", "epoch"],
    "0.10.0/multi/runs/forced-election-local.zip": ["forced"],
    "0.10.0/multi/runs/fuzz-counterexample.zip": ["no_leader_yet", "forced", "outdated"],
}


def shown_causes(log):
    """Return the causes that Next shows, and check that each ballot's Prepare follows its own."""
    request = {"text": log.decode(), "verdict": {}, "run": {"protocol": "multi"}}
    events = {event_id_of(event): event for event in map(decode, log.splitlines())}
    causes, explained, prepared = [], set(), set()
    for caption in ask_node("captions.mjs", request):
        event = events.get(caption["event"])
        if caption["kind"] == "election":
            assert "…" not in caption["text"], "a fact is missing"
            assert caption["rule"] == "1a"
            explained.add(f"{event['round']}.{event['node']}")
            cause, demand = caption["cause"], caption["cause"]["demand"] or {}
            causes.append((event["node"], cause["reason"], demand.get("kind"), demand.get("peer")))
        elif caption["kind"] == "prepare":
            assert event["ballot"] in explained, caption
            prepared.add(event["ballot"])
    sent = {event["ballot"] for event in events.values() if event["event"] == "multi_prepare_sent"}
    assert prepared == sent != set()
    return causes


@pytest.mark.parametrize("name", STORIES)
def test_story_shows_the_cause_of_each_election(name):
    causes = shown_causes(story_files(name)["events.jsonl"])
    assert causes == CAUSES.get(name, causes)
    assert all(demand or reason in ("forced", "epoch") for _, reason, demand, _ in causes)


@pytest.mark.parametrize("path", [*map(Path, MULTI_DEMO)], ids=lambda path: path.stem)
def test_demo_shows_the_cause_of_each_election(path, tmp_path):
    scenario, _ = read_with_data(path)
    result = collect(LabPaths(tmp_path), *play_sim(scenario, scenario.node_counts[0], 1, "demo"))
    assert shown_causes((result.folder / "events.jsonl").read_bytes())[0] == FIRST


@pytest.mark.parametrize("path", STORED_REASONS)
def test_stored_run_shows_the_cause_of_each_election(path):
    with zipfile.ZipFile(ROOT / "tests/released" / path) as archive:
        causes = shown_causes(archive.read("events.jsonl"))
    assert [reason for _, reason, _, _ in causes] == STORED_REASONS[path]


TIMEOUT = {"event": "multi_timer_fired", "timer": "election"}
TIMER = {"event": "multi_timer_set", "timer": "election"}
COMMAND = {"event": "commands_received", "commands": [{"session": "s", "number": 1}]}
FORWARD = {"event": "multi_forward_received", "source": "n1", "cause": "n1/1/1"}
PRE_VOTE = [TIMER, TIMEOUT, {"event": "multi_prevote_sent", "to": "n3"}, TIMER]


def route(path):
    return {"event": "multi_route_received", "source": "n3", "path": path}


@pytest.mark.parametrize(
    ("events", "reason", "demand"),
    [
        ([COMMAND, *PRE_VOTE, route("n3 n1"), TIMEOUT], "stalled_route", "late"),
        ([COMMAND, *PRE_VOTE, route("n3 n2 n1"), TIMEOUT], "no_route", "late"),
        # A real node logs the inputs of a batch before any of their effects.
        ([FORWARD, *PRE_VOTE, route(""), TIMEOUT, FORWARD], "no_route", "forwarded"),
        ([{"event": "leases_timed_out"}, *PRE_VOTE, route("")], "leader_lost", "expiry"),
        # Neither an earlier pre-vote nor an earlier timeout is the cause.
        ([*PRE_VOTE, route(""), TIMEOUT, TIMER, COMMAND], "no_leader", "waiting"),
        ([TIMER, TIMEOUT, COMMAND], "no_leader", "waiting"),
    ],
)
def test_cause_follows_from_the_nodes_events(events, reason, demand):
    election = {"event": "multi_round_persisted", "slot": 2, "round": 2}
    log_events = [{"node": "n2", **event} for event in [*events, election]]
    [cause] = ask_node("multi/elections.mjs", log_events)
    assert (cause["reason"], cause["demand"]["kind"]) == (reason, demand)


ELECTED = {"node": "n3", "event": "leader_elected", "ballot": "1.n3"}
RESIGNED = {**ELECTED, "event": "leader_resigned"}
RESTARTED = {"node": "n3", "event": "node_started"}


@pytest.mark.parametrize(
    ("before", "reason"),
    [
        ([ELECTED], "route_withdrawn"),
        ([ELECTED, RESIGNED], "no_route"),
        ([ELECTED, RESTARTED], "no_route"),
        ([], "no_route"),
    ],
)
def test_only_a_node_that_still_leads_withdraws_its_route(before, reason):
    promise = {"event": "multi_promise_sent", "ballot": "1.n3"}
    reply = {"node": "n3", "event": "multi_route_sent", "to": "n2", "path": ""}
    election = {"event": "multi_round_persisted", "slot": 2, "round": 2}
    events = [promise, *before, COMMAND, *PRE_VOTE, reply, route(""), TIMEOUT, election]
    [cause] = ask_node("multi/elections.mjs", [{"node": "n2", **event} for event in events])
    assert (cause["reason"], cause["leader"]) == (reason, "n3")
