"""The checker on Multi-Paxos logs that are incomplete, malformed or long, and its other outputs."""

import json
import random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from orchestrator.console.explanations import why_text
from orchestrator.results.checking import check_and_explain
from orchestrator.utils.errors import LabError
from orchestrator.web import derived
from paxos import check
from paxos import check as check_module
from paxos.checker import LogFormatError, check_lines, explain, merge
from paxos.checker.multi import shards
from paxos.checker.multi.kinds import USED
from paxos.events import encode, event_id_of
from paxos.events.fold import empty, fold
from paxos.variants.multi import VARIANTS
from paxos.whatif import WhatIfError, whatif
from tests.support.core.event_strategies import events_of
from tests.support.multi.cluster import random_run
from tests.support.multi.logs import (
    check_part,
    edited,
    first,
    run_with_disks,
    steady_run,
    table_of,
    violated,
)
from tests.support.multi.one_slot import project_slot
from tests.support.multi.schedules import admit
from tests.support.transcripts import assert_transcript

MEMBERS = ["n1", "n2", "n3"]
STEADY = steady_run(checkpoint_slot_count=4).events


@pytest.fixture(scope="module")
def logs():
    """Return correct runs with replaced disks, restarts and lost messages."""
    return [run_with_disks(seed).events for seed in (1, 3, 9, 17, 39)] + [random_run(22).events]


def written(folder, lines):
    """Write a merged log into a directory, and return the directory."""
    (folder / "events.jsonl").write_bytes(b"".join(map(encode, lines)))
    return folder


def test_missing_events_give_unknown(logs):
    """A gap is neither a violation nor a pass, for any rule."""
    rng = random.Random(0)
    for lines in logs:
        for count in (1, 5, 100):
            kept = rng.sample(lines, len(lines) - count)
            verdict = check_lines(kept, table_of(lines, lines[0]["members"]), trusted=True)
            assert {rule.verdict for rule in verdict.rules.values()} == {"unknown"}


def test_any_later_part_of_a_correct_run_passes(logs):
    """Leaders and slots from before the cut cause no false violation."""
    for lines in logs:
        for begin in range(106, len(lines) - 50, 250):
            assert check_part(lines, begin).verdict == "ok"


def test_a_part_whose_nodes_begin_at_different_moments_shows_no_violation(logs):
    """The beginnings of a live run's part need not be a consistent cut."""
    rng = random.Random(0)
    for lines in logs:
        for begin in range(20, len(lines) - 100, 250):
            begins = {node: begin + rng.randrange(40) for node in lines[0]["members"]}
            part = [event for index, event in enumerate(lines) if index >= begins[event["node"]]]
            table = table_of(part, lines[0]["members"], previous_part="earlier")
            assert check_lines(part, table, trusted=True).violations == ()


def test_a_run_that_begins_on_replaced_disks_is_not_taken_for_a_new_cluster():
    """Each process in the log starts on a blank disk, and learns slots that were chosen earlier."""
    cluster = steady_run(checkpoint_slot_count=4)
    for node, via in (3, 1), (2, 1), (1, 2):
        cluster.replace_disk(node, f"new{node}")
        admit(cluster, via, node, f"new{node}", cluster[via].learner.store.configuration.epoch)
        cluster.settle()
    cluster.request(2, "put", "fruit", "plum")
    cluster.settle()
    events = [event for event in cluster.events if event["incarnation"] == 2]
    table = table_of(events, MEMBERS)
    assert check_lines(events, table).verdict == "ok"

    last = {"node": "n3", "slot": cluster[3].learner.applied}
    assert "R5" in violated(check_lines(edited(events, "slot_learned", last, value="[]"), table))


def test_a_later_part_says_what_was_not_checked_and_still_finds_a_violation():
    """Digests and unlogged reads are checked even without the model."""
    begin = STEADY.index(first(STEADY, "commands_received", node="n3"))
    verdict = check_part(STEADY, begin)
    assert verdict.ok
    assert {rule for rules in verdict.unchecked_rules.values() for rule in rules} == {
        "R4",
        "L2",
        "L3",
    }
    assert_transcript("multi-check/later-part", f"{verdict.as_text()}\n")
    differing = edited(STEADY, "checkpoint_persisted", {"node": "n2"}, digest="0" * 64)
    assert violated(check_part(differing, begin)) == {"L2"}
    stale = edited(STEADY, "commands_answered", {"slot": 4}, slot=3)
    assert violated(check_part(stale, begin)) == {"L3"}


@pytest.mark.parametrize(("checkpoint_slot_count", "result"), [(4, "not judged"), (99, "ok")])
def test_a_second_run_on_kept_disks_starts_the_model_if_it_can(checkpoint_slot_count, result):
    """Without a checkpoint, the nodes log the commands that they find on their disks."""
    cluster = steady_run(checkpoint_slot_count=checkpoint_slot_count)
    begin = len(cluster.events)
    for node in cluster.members:
        cluster.start(node)
    cluster.request(1, "put", "fruit", "plum")
    cluster.settle()
    events = cluster.events[begin:]
    verdict = check_lines(events, table_of(events, MEMBERS))
    assert verdict.ok
    assert (verdict.rules["L2"].verdict, verdict.rules["L3"].verdict) == (result, result)


def test_the_disk_of_a_node_that_stays_down_is_reported_as_not_checked():
    """A healthy run in which a node was killed still passes."""
    table = table_of(STEADY, MEMBERS)
    table["pieces"]["n3"][-1]["last"] = None
    verdict = check_lines(STEADY, table)
    assert verdict.ok
    assert [omission["rules"] for omission in verdict.as_json()["not_checked"]] == [["R6"]]
    assert_transcript("multi-check/node-stays-down", f"{verdict.as_text()}\n")


def test_single_decree_events_in_a_multi_paxos_log_give_unknown():
    """The rules would otherwise skip such events in silence."""
    header = {name: STEADY[-1][name] for name in ("v", "node", "incarnation", "at_ns")}
    stray = {"event": "prepare_sent", "instance": 1, "to": "n1", "ballot": "1.n1"}
    assert (
        check_lines([*STEADY, header | stray | {"seq": STEADY[-1]["seq"] + 1}]).verdict == "unknown"
    )


@given(
    st.lists(
        st.tuples(
            st.integers(9, len(STEADY) - 1), st.sampled_from(sorted(USED)).flatmap(events_of)
        ),
        min_size=1,
        max_size=6,
    )
)
@settings(max_examples=60, deadline=None)
def test_arbitrary_valid_events_do_not_crash_the_checker(changes):
    events = list(STEADY)
    for index, line in changes:
        events[index] = line | {
            name: events[index][name] for name in ("node", "incarnation", "seq")
        }
    report = check.verdict_and_why(events, None)
    assert report["verdict"]["protocol"] == "multi"
    assert "\x1b" not in check_lines(events).as_text()


def test_an_overlong_ballot_in_a_list_of_pairs_is_refused():
    pairs = [{"slot": 1, "ballot": "1" * 60 + ".n1", "value": "[]"}]
    with pytest.raises(LogFormatError):
        check_lines(edited(STEADY, "multi_promise_sent", {}, accepted=pairs))


@pytest.mark.parametrize("variant", [None, "no-sessions", "promise-one-slot"])
def test_a_long_log_gets_the_same_verdict_in_shards(tmp_path, monkeypatch, variant):
    events = run_with_disks(17).events
    if variant is not None:
        runs = (random_run(seed, VARIANTS[variant].replica).events for seed in range(60))
        events = next(run for run in runs if check_lines(run, trusted=True).violations)
    verdict, whys = check_and_explain(written(tmp_path, events), is_long=False)
    assert verdict.ok == (variant is None)
    monkeypatch.setattr(check_module, "_LONG_BYTES", 0)
    monkeypatch.setattr(shards, "SHARD_SLOT_COUNT", 3)
    assert check.check_and_replay_path(tmp_path).as_json() == verdict.as_json()
    sharded = check_module.check_and_explain_path(tmp_path)[1]
    assert sorted(map(json.dumps, sharded["whys"])) == sorted(map(json.dumps, whys["whys"]))


def test_each_slot_is_a_correct_single_decree_log(logs):
    """The projection of a slot chooses at the same real event."""
    for log_events in logs:
        verdict, real = (
            check_lines(log_events, trusted=True),
            {event_id_of(event) for event in log_events},
        )
        for slot in list(verdict.chosen)[::7]:
            events, ids = project_slot(log_events, slot)
            alone = check_lines(events)
            assert (alone.verdict, "L1" in alone.rules) == ("ok", False)
            assert list(ids) == [event_id_of(event) for event in events]
            assert set(ids.values()) <= real
            chosen, expected = alone.chosen[slot % 10**9], verdict.chosen[slot]
            assert (chosen and ids[event_id_of(chosen.moment)]) == (
                expected and event_id_of(expected.moment)
            )


def test_explanations_cite_real_events_and_include_the_new_rules():
    """No ID of a projected event appears in why.json."""
    events = edited(STEADY, "checkpoint_persisted", {"node": "n2"}, digest="0" * 64)
    whys = explain(events)["whys"]
    assert [why["rule"] for why in whys if not why["ok"]] == ["L2"]
    cited = {name for why in whys for name in (why["line"], *why["also"], *why["events"])}
    assert cited <= {event_id_of(event) for event in events}
    assert {why["instance"] for why in whys} == {1, 2, 3, 4, 5}


def test_why_explains_one_slot(tmp_path):
    paths = [written(tmp_path, STEADY)]
    text = why_text(paths, "slot:2", 200)
    assert "apple" not in text
    of_event = why_text(paths, event_id_of(first(STEADY, "multi_prepare_sent")))
    assert_transcript("multi-check/why", f"{text}\n\n{of_event}\n")
    with pytest.raises(LabError, match="no event of slot 9"):
        why_text(paths, "slot:9")


def test_the_replay_and_whatif_do_not_apply():
    """Both model only the single-decree core."""
    assert check.check_and_replay(STEADY, None).conformance["verdict"] == "skipped"
    with pytest.raises(WhatIfError, match="does not support Multi-Paxos"):
        whatif(STEADY, "end")


def test_the_reducer_and_the_server_accept_a_run(tmp_path, logs):
    lines, state = logs[3], empty()
    for line in lines:
        state = fold(state, line)
    assert state["members"]
    written(tmp_path, lines)
    assert json.loads(derived._why(tmp_path / "why.json").read_bytes()) == explain(lines)


def test_a_clients_reply_is_merged_after_its_nodes_answer():
    """The order holds even if the orchestrator had not read the answer yet."""
    header = {"v": 1, "node": "orchestrator", "incarnation": 1, "at_ns": 0, "behind": []}
    request = {"event": "command_invoked", "client": "c", "to": "n1", "op": "put", "key": "fruit"}
    invoked = header | request | {"seq": 1, "operation": 1}
    completed = header | {"seq": 2, "event": "command_completed", "operation": 1, "outcome": "ok"}
    commands = [first(STEADY, "commands_received")["commands"][0] | {"cause": event_id_of(invoked)}]
    merged = merge(
        [*edited(STEADY, "commands_received", {}, commands=commands), invoked, completed]
    )
    assert merged.index(completed) > merged.index(first(merged, "commands_answered"))
