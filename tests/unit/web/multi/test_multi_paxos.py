"""The web UI's index and projection of Multi-Paxos logs, run in Node.js."""

import json
from functools import cache

import pytest

from paxos.checker import check_lines
from paxos.checker.multi.log_facts import LogFacts
from paxos.checker.multi.projection import project
from paxos.events import event_id_of, logged_value, narrate, problems
from tests.support.multi.cluster import random_run
from tests.support.multi.lock_traffic import lock_traffic
from tests.support.web.nodejs import ask_node
from tests.support.web.reducer import page
from tests.support.web.sample_logs.multi_runs import (
    broken_scenario,
    steady,
    violating,
    with_gap,
    with_second_epoch,
)
from tests.support.web.server import text_of

LOGS = {
    "gap": with_gap,
    "epochs": with_second_epoch,
    "broken": lambda: violating("promise-one-slot")[0],
    **{f"seed {seed}": lambda seed=seed: random_run(seed).events for seed in range(4)},
}
PHASE_1 = {"prepare_sent", "prepare_received", "promise_sent", "promise_received"}
COMPARED = ("event", "to", "source", "cause", "ballot", "value", "accepted", "acceptors")


@cache
def log(name):
    """Return the events of a sample run."""
    return LOGS[name]()


def ask(what, lines=(), **more):
    """Return what the web UI's modules answer about a log."""
    return ask_node("multi/log.mjs", {"ask": what, "text": text_of(lines), **more})


def essentials(events):
    """Return the messages, new acceptances and learned values, which both projections have."""
    kept, on_disk = [], {}
    for event in events:
        kind = event["event"]
        if kind in {"state_persisted", "state_recovered"}:
            if event["accepted"] in (None, on_disk.get(event["node"])):
                continue
            on_disk[event["node"]] = event["accepted"]
        elif not kind.startswith(("prepare", "promise", "accept", "nack", "value_learned")):
            continue
        kept.append({"id": event_id_of(event)} | {name: event.get(name) for name in COMPARED})
    return kept


@pytest.mark.parametrize("name", LOGS)
def test_the_port_agrees_with_the_checkers_projection(name):
    lines, survey = log(name), LogFacts({}, {})
    for line in lines:
        survey.add(line)
    ported = ask("projected", lines)
    assert len(ported) >= 3
    for slot, events in ported.items():
        epoch, _, number = slot.removeprefix("e").rpartition(":")
        numbers = [int(epoch or 0) * 10**9 + int(number)]
        [projection] = project(list(enumerate(lines)), numbers, survey)
        expected = essentials(projection.events)
        # Only the web UI keeps the elections that failed.
        ids = {event["id"] for event in expected}
        actual = [e for e in essentials(events) if e["event"] not in PHASE_1 or e["id"] in ids]
        assert actual == expected, slot


@pytest.mark.parametrize("name", ["gap", "epochs", "seed 1"])
def test_every_slot_has_complete_sentences_and_real_event_ids(name):
    lines = log(name)
    for slot in ask("slots", lines).values():
        assert len(slot["chosen"]) == 1
        assert slot["ids"] == [event_id_of(lines[position]) for position in slot["positions"]]
        texts = " ".join(slot["captions"] + slot["whys"] + slot["sentences"])
        assert not any(word in texts for word in ("…", "undefined", "{", "session"))


def test_captions_explain_why_a_leader_proposes_each_batch():
    """A batch comes from clients, from a Promise, or fills a gap."""
    slots = ask("slots", log("gap"))
    assert slots["1"]["captions"] == [
        "Three nodes must agree on the commands in slot 1.",
        "n1 starts an election: it has a client's command, and it knows of no leader yet.",
        "n1 sends Prepare(1.n1) for all slots from 1 on.",
        "n1 has Promise(1.n1) from two of three: a majority for slot 1.",
        "The leader n1 proposes [fruit=plum] in slot 1.",
        "Two of three accepted [fruit=plum] in one ballot: it is chosen in slot 1.",
        "n1 learns that [fruit=plum] is chosen in slot 1.",
        "Now every node has learned that slot 1 holds [fruit=plum].",
    ]
    assert "n2 fills the gap in slot 2 with a [no-op]." in slots["2"]["captions"]
    again = "n2 proposes [fruit=pear] again in slot 3, because it may be chosen."
    assert again in slots["3"]["captions"]
    assert slots["4"]["chosen"] == ["fruit=apple +3"]
    assert set(slots["1"]["rules"]) == {None, "1a", "1b", "2a", "2b", "learn"}
    # A node with too few Promises is still a candidate, so its rule is 1a, not the leader's 2a.
    assert "1a" in slots["1"]["rules"][slots["1"]["rules"].index("1b") :]


def test_slots_of_later_epochs_have_two_numbers():
    """A slot's full number and the name that version 0.3 gave it are accepted too."""
    assert list(ask("slots", log("epochs"))) == ["1", "2", "e1:1"]
    names = ["17", "e2:17", "2.17", "2000000017", "", "-1", "1.2.3", "1e3"]
    later = [2_000_000_017, "e2:17"]
    assert ask("slotNames", names=names) == [[17, "17"], *[later] * 3, *[None] * 4]


def test_different_batches_get_different_names():
    """A long batch is named from its slot_opened event."""

    def batch(*commands):
        return json.dumps([{"session": "s", "number": 1, "key": "k"} | c for c in commands])

    put, get = {"op": "put", "value": "v"}, {"op": "get"}
    long = batch(put | {"value": "x" * 300})
    opened = {"event": "slot_opened", "value": logged_value(long), "commands": json.loads(long)}
    names = {
        "[]": "no-op",
        batch(put, get): "k=v +1",
        batch(put, put): "(2) k=v +1",
        batch(get): "get k",
        "[null]": "[null]",
        "not JSON": "not JSON",
    }
    labels = ask("names", values=[*names, opened["value"]], events=[opened])
    assert labels == [*names.values(), f"k={'x' * 8}…{'x' * 7}"]


def test_a_log_that_is_read_from_its_file_shows_the_same():
    """Offsets are in bytes, so text outside ASCII must not shift them."""
    events = steady(["äpfel", "梨", "x" * 30_000, "plum"]).events
    assert ask("slotsOfFile", events) == ask("slots", events)


def test_selecting_a_slot_reads_no_more_events_in_a_longer_log():
    """The cost of a slot does not depend on the number of slots."""
    short, long = (ask("readCounts", steady(["v"] * count).events) for count in (3, 60))
    assert short["2"] == long["2"] == long["59"] < 60


@pytest.mark.parametrize("slot", [1, 3])
def test_a_log_that_grows_shows_the_same_as_a_complete_one(slot):
    """Later events can add earlier ones to a slot, such as a Commit."""
    assert ask("grown", log("gap"), slot=slot) == ask("slots", log("gap"))[str(slot)]


def test_missing_and_repeated_events_get_a_notice():
    events = log("gap")
    own = [event for event in events if event["node"] == "n3"]
    assert ask("notices", events) == [None, None]
    for notice in ask("notices", [event for event in events if event not in own[5:8]] + own[-1:]):
        assert "3 events of n3 are missing" in notice
        assert event_id_of(own[5]) in notice
        assert event_id_of(own[-1]) in notice


@pytest.mark.parametrize("variant", ["promise-one-slot", "no-sessions", "leader-reads-alone"])
def test_a_run_without_a_headline_opens_at_its_first_violation_and_every_slot_shows_it(variant):
    events, verdict = violating(variant)
    order = [event_id_of(event) for event in events]
    first = min(verdict["violations"], key=lambda violation: order.index(violation["at"]))
    # As in release 0.3.0.
    del verdict["headline"]
    located = ask("located", events, verdict=verdict, moment={})
    assert located["at"] == first["at"]
    assert not first["instance"] or located["slot"] == str(first["instance"])
    for slot in ask("slots", events, verdict=verdict).values():
        assert [first["rule"], first["at"]] in slot["violations"]


def test_a_run_opens_at_the_violation_that_its_headline_names():
    """R2 is violated first, but the headline is about the two chosen values that follow."""
    events = broken_scenario("votes-after-compaction")
    verdict = check_lines(events).as_json()
    cause, main, *_ = verdict["violations"]
    assert (cause["rule"], main["rule"]) == ("R2", "agreement")
    assert ask("located", events, verdict=verdict, moment={})["at"] == main["at"]


def test_a_malformed_verdict_does_not_prevent_opening():
    """verdict.json is untrusted."""
    verdict = {"violations": [None, 7, {"at": 3, "events": [None, "x", {}], "instance": "2"}]}
    assert ask("located", log("gap"), verdict=verdict, moment={})["slot"] == "1"


def test_a_link_finds_the_slot_of_its_event_and_reports_an_unknown_slot():
    """A link need not name the slot."""
    events = log("gap")
    opened = event_id_of(next(event for event in events if event.get("origin") == "reported"))
    location = ask("located", events, moment={"at": opened})
    assert location == {"slot": "3", "at": opened, "notice": None}
    assert ask("located", events, moment={"slot": "99"})["notice"] == "This run has no slot 99."


def test_validation_and_narration_of_the_new_events_agree_with_python():
    samples = list({event["event"]: event for event in log("epochs") + log("seed 0")}.values())
    for expected in (3, "it's", logged_value("x" * 300)):
        invoked = {"operation": 1, "client": "c", "to": "n1", "op": "cas", "key": "a'\n"}
        compared = {"value": "v", "compare": "value", "expected": expected}
        header = {"v": 1, "node": "orchestrator", "incarnation": 1, "seq": 1, "at_ns": 0}
        samples.append(header | {"event": "command_invoked"} | invoked | compared)
    samples += [e for e in lock_traffic() if {"commands", "results", "watch"} & e.keys()]
    samples += [event | {"slot": 10**9 + 15} for event in samples if "slot" in event]
    assert [text for _, text in page("narrate", samples)] == [narrate(event) for event in samples]
    pair = {"slot": 1, "ballot": "1.n1", "value": "v"}
    command = {"session": "s", "number": 1, "op": "cas", "key": "k"}
    result = {"session": "s", "number": 1, "status": "ok", "revision": 1, "found": True}
    entry = {"value": "v", "created": 1, "modified": 1, "version": 1}
    changes = {
        "slot": [0, -1, "1"],
        "accepted": [[pair], [pair | {"slot": 0}], [pair | {"constructor": 1}], [{}], {}],
        "commands": [[command | {"expected": value}] for value in (1, "v", None, [])],
        "results": [[result | {"entry": stored}] for stored in (entry, {}, None)],
    }
    lines = [
        line | {name: value}
        for line in samples
        for name in changes.keys() & line.keys()
        for value in changes[name]
    ]
    assert [text is None for text in page("problem", lines)] == [not problems(e) for e in lines]


def test_faults_in_slots_above_32_bits_are_shown():
    """The slots of the third epoch start at 3,000,000,001."""
    cluster = steady(["plum"])
    for epoch in range(3):
        cluster.replace_disk(3, f"new{epoch}")
        cluster.request(1, "admit", "n3", f"new{epoch}", expected=epoch)
        cluster.settle()
    cluster.request(1, "put", "fruit", "fig")
    cluster.settle()
    lines, slot = cluster.events, 3 * 10**9 + 1
    sent = next(e for e in lines if e["event"] == "multi_accept_sent" and e["slot"] == slot)
    last = next(event for event in reversed(lines) if event["node"] == "n1")
    delayed = {"message": event_id_of(sent), "source": "n1", "to": sent["to"], "kind": "accept"}
    for fields in (
        {"event": "message_dropped", **delayed, "rule": "x"},
        {"event": "failpoint_armed", "failpoint": "after_sync"},
        {"event": "failpoint_hit", "failpoint": "after_sync"},
    ):
        header = {name: last[name] for name in ("v", "node", "incarnation")}
        last = header | {"seq": last["seq"] + 1, "at_ns": 1000 * len(lines), "instance": slot}
        lines.append(last | fields)
    assert ask("slots", lines)["e3:1"]["chosen"] == ["fruit=fig"]
