"""A run gets the same verdict in parts as it does whole, and on kept disks as on new ones."""

import io
import json
import os
import random

import pytest

from orchestrator.results.streaming import multi_check
from paxos.checker import LogFormatError, check_lines, check_path
from paxos.checker.input.reader import collect
from paxos.checker.multi import handover
from paxos.checker.multi.check import check
from paxos.checker.multi.start import START_FILE, Start
from paxos.checker.run_description import Run
from paxos.events import encode
from paxos.multi_protocol.calls import Calls
from paxos.multi_protocol.effects import Timer
from paxos.multi_protocol.limits import Limits
from paxos.multi_protocol.messages import Forward
from paxos.simulator.multi.fuzz import run_seed
from paxos.variants.multi import VARIANTS
from tests.support.multi.cluster import Cluster, random_run
from tests.support.multi.fuzzing import first_outcome, outcome_of
from tests.support.multi.logs import (
    check_part,
    edited,
    last,
    stale_read,
    steady_run,
    table_of,
    violated,
)
from tests.support.multi.parts import check_in_parts, pieces_at_lags
from tests.support.thorough import THOROUGH

MEMBERS = ["n1", "n2", "n3"]


def in_parts(outcome, seed):
    rng = random.Random(seed)
    pieces = pieces_at_lags(outcome.events, rng, rng.choice([3, 8]), rng.choice([5, 50, 500]))
    assert len(pieces) > 1
    return check_in_parts(pieces, list(outcome.verdict.members))


def unchecked(verdict):
    unknown = {name for name, rule in verdict.rules.items() if rule.verdict == "unknown"}
    return unknown.union(*(omission["rules"] for omission in verdict.not_checked))


@pytest.mark.parametrize("seed", range(1, 43 if THOROUGH else 4))
def test_correct_run_is_checked_as_fully_in_parts(seed, monkeypatch):
    outcome = run_seed(seed, replaces=seed % 2 == 0)
    # With few slots passed on, late messages concern slots that the next part does not know.
    is_tight = seed % 3 == 0
    if is_tight:
        monkeypatch.setattr(handover, "MAX_SLOT_COUNT", 2)
    parts = in_parts(outcome, seed)
    assert {part.verdict for part in parts} == {outcome.verdict.verdict} == {"ok"}
    if not is_tight and outcome.verdict.slot_count <= handover.MIN_SLOT_COUNT:
        assert [omission for part in parts for omission in part.not_checked] == []
        assert sum(part.operation_count for part in parts) == outcome.verdict.operation_count


@pytest.mark.parametrize("variant", VARIANTS)
def test_broken_variant_violates_the_same_rules_in_parts(variant, monkeypatch):
    monkeypatch.setattr(handover, "MIN_SLOT_COUNT", 2)
    caught = first_outcome(variant).plan.seed
    # In many seeds of this variant, a write is proposed again after the model has lost track.
    more_count = 11 if THOROUGH else 4 * (variant == "past-the-stop")
    for seed in {caught, *range(1, more_count + 1)}:
        outcome = outcome_of(variant, seed)
        parts = in_parts(outcome, seed)
        actual, expected = set().union(*map(violated, parts)), violated(outcome.verdict)
        # With so few slots passed on, a part may miss a further rule, but must then say so.
        excused = set().union(*map(unchecked, parts)) if actual and seed != caught else set()
        assert expected - excused <= actual <= expected, seed


def test_order_that_fits_only_one_part_is_not_called_linearizable(monkeypatch):
    monkeypatch.setattr(handover, "MIN_SLOT_COUNT", 2)
    outcome = outcome_of("no-sessions", 11)
    assert "linearizable" in violated(outcome.verdict)
    assert {part.rules["linearizable"].verdict for part in in_parts(outcome, 11)} != {"ok"}


def long_steady_run(count):
    cluster = Cluster(checkpoint_slot_count=10)
    for number in range(count):
        cluster.request(number % 3 + 1, "put", f"k{number % 5}", f"v{number}")
        cluster.settle()
    return cluster.events


def pieces_of(lines, count):
    size = len(lines) // count + 1
    return [lines[offset : offset + size] for offset in range(0, len(lines), size)]


def test_steady_leader_is_fully_checked_long_after_its_election(monkeypatch):
    monkeypatch.setattr(handover, "MIN_SLOT_COUNT", 3)
    parts = check_in_parts(pieces_of(long_steady_run(120), 6), MEMBERS)
    assert [part.not_checked for part in parts] == [[]] * 6
    assert all(rule.judged for rule in parts[-1].rules.values())


def test_what_a_part_passes_on_does_not_grow(monkeypatch):
    monkeypatch.setattr(handover, "MIN_SLOT_COUNT", 3)
    start, counts = Start(), []
    for piece in pieces_of(long_steady_run(200), 10):
        log = collect(piece, Run.parse(table_of(piece, MEMBERS)), trusted=True)
        start = check(log, start=start, hands_over=True).next_start
        counts.append(len(start.events))
    assert max(counts[5:]) < 1.5 * max(counts[:5]) < len(piece) * 3


@pytest.mark.parametrize("slot_count", [600, 1], ids=["recent write", "old write"])
def test_stale_read_is_found_in_a_later_part(slot_count, monkeypatch):
    monkeypatch.setattr(handover, "MAX_SLOT_COUNT", slot_count)
    events = stale_read(*[(2, "put", "other", "x")] * 5).events
    cut = events.index(last(events, "commands_received"))
    before, after = check_in_parts([events[:cut], events[cut:]], MEMBERS)
    assert before.ok
    assert "linearizable" in violated(after)
    assert after.as_json()["anomaly"] == "stale read"


def test_stale_read_is_found_if_the_write_is_in_the_next_part():
    """The logs of the two sides of a partition can lag behind each other by any amount."""
    events = stale_read().events
    cut = next(
        i
        for i, event in enumerate(events)
        if event["event"] == "commands_received" and event["node"] == "n2"
    )
    late = [event for event in events[cut:] if event["node"] != "n1"]
    parts = check_in_parts([[event for event in events if event not in late], late], MEMBERS)
    assert list(map(violated, parts)) == [{"L3"}, {"linearizable"}]


def test_accepts_that_a_cut_off_leader_repeats_are_passed_on_once():
    def passed_on(repeat_count):
        cluster = steady_run()
        cluster.request(1, "put", "fruit", "plum")
        for _ in range(repeat_count):
            cluster.fire(1, Timer.RESEND)
        log = collect(cluster.events, Run.parse(table_of(cluster.events, MEMBERS)), trusted=True)
        return len(check(log, hands_over=True).next_start.events)

    assert passed_on(3) == passed_on(30)


def test_invented_write_is_found_in_a_later_part():
    lines = long_steady_run(6)
    arrival = last(lines, "commands_received")
    arrival["commands"][0]["key"] = "another"
    cut = lines.index(arrival)
    assert "L4" in violated(check_in_parts([lines[:cut], lines[cut:]], MEMBERS)[1])


@pytest.mark.parametrize("is_invented", [False, True])
def test_late_copy_of_a_write_whose_session_was_refused(is_invented, monkeypatch):
    """A full table of sessions excuses that copy, but no invented write of a known session."""
    monkeypatch.setattr(handover, "MAX_SLOT_COUNT", 1)
    cluster = Cluster()
    for event in cluster.events:
        if event["event"] == "node_started":
            event["limits"] = {"client_session_count": 1}
    for replica in cluster.replicas.values():
        replica.learner.store.limits = Limits(client_session_count=1)
    cluster.request(1, "put", "k", "v", session="known", number=1)
    cluster.settle()
    cluster.request(2, "put", "k", "w", session="refused", number=1)
    forwards = cluster.take(Forward)
    cluster.deliver(forwards)
    for _ in range(4):
        cluster.request(1, "get", "k")
        cluster.settle()
    cut = len(cluster.events)
    cluster.deliver(forwards)
    cluster.request(1, "put", "k", "x", session="known", number=2)
    cluster.settle()
    if is_invented:
        last(cluster.events, "commands_received")["commands"][0]["key"] = "another"
    before, after = check_in_parts([cluster.events[:cut], cluster.events[cut:]], MEMBERS)
    assert before.ok
    assert "L4" in unchecked(after)
    assert ("L4" in violated(after), after.ok) == (is_invented, not is_invented)


def test_part_after_a_gap_has_no_false_violation():
    lines = long_steady_run(12)
    earlier, two = pieces_of(lines, 2)
    earlier.remove(last(earlier, "multi_persisted"))
    assert [part.verdict for part in check_in_parts([earlier, two], MEMBERS)] == ["unknown", "ok"]


@pytest.mark.parametrize("seed", range(20 if THOROUGH else 3))
def test_stored_part_that_begins_at_no_consistent_cut_has_no_false_violation(seed):
    """Release 0.3.0 began a part at whichever event of each node had arrived last."""
    lines, rng = random_run(seed, step_count=400).events, random.Random(seed)
    for _ in range(4):
        begins = {node: rng.randrange(len(lines) // 2) for node in lines[0]["members"]}
        part = [event for index, event in enumerate(lines) if index >= begins[event["node"]]]
        table = table_of(part, lines[0]["members"], previous_part="earlier")
        assert check_lines(part, table, trusted=True).violations == ()


class TestKeptDisks:
    def second_run(self, folder, change=lambda lines: lines):
        """Write the directory of a run that starts from checkpoints, and return its events."""
        cluster = steady_run(checkpoint_slot_count=2)
        begin = len(cluster.events)
        for node in cluster.members:
            cluster.start(node)
        stores = {r.learner.applied: r.learner.store.dump() for r in cluster.replicas.values()}
        for command in (("put", "fruit", "plum"), ("get", "fruit")):
            cluster.request(1, *command)
            cluster.settle()
        events = change(cluster.events[begin:])
        (folder / "events.jsonl").write_bytes(b"".join(map(encode, events)))
        (folder / "run.json").write_text(json.dumps(table_of(events, MEMBERS, run="second")))
        Start(stores).write(folder, "second")
        return events

    def test_model_starts_from_the_stores_on_the_disks(self, tmp_path):
        lines = self.second_run(tmp_path)
        partial = {rule for o in check_path(tmp_path).not_checked for rule in o["rules"]}
        assert check_path(tmp_path).ok
        assert partial.isdisjoint({"L2", "L3", "L4", "linearizable"})
        assert check_part(lines, 0).rules["L3"].verdict == "not judged"

    def test_write_that_reuses_a_name_from_the_earlier_run_is_lost(self, tmp_path):
        cluster = Cluster(checkpoint_slot_count=1)
        cluster.request(1, "put", "fruit", "apple")
        cluster.settle()
        begin = len(cluster.events)
        for node in cluster.members:
            cluster.start(node)
        Start({1: cluster[1].learner.store.dump()}).write(tmp_path, "second")
        cluster.calls[1] = Calls("n1", "original", 1)
        cluster.request(1, "put", "fruit", "pear")
        events = cluster.events[begin:]
        (tmp_path / "events.jsonl").write_bytes(b"".join(map(encode, events)))
        (tmp_path / "run.json").write_text(json.dumps(table_of(events, MEMBERS, run="second")))
        assert check_path(tmp_path).as_json()["anomaly"] == "lost write"

    def test_wrong_store_is_found(self, tmp_path):
        def with_wrong_digests(events):
            return [
                event | {"digest": "0" * 64} if event["event"] == "checkpoint_persisted" else event
                for event in events
            ]

        self.second_run(tmp_path, with_wrong_digests)
        assert violated(check_path(tmp_path)) == {"L2"}

    def test_start_of_another_run_is_not_used(self, tmp_path):
        self.second_run(tmp_path)
        Start({4: json.dumps(json.loads(steady_run()[1].learner.store.dump()))}).write(
            tmp_path, "other"
        )
        assert check_path(tmp_path).rules["L3"].verdict == "not judged"

    @pytest.mark.parametrize(
        ("old", "new"), [('"stores"', '"shops"'), ("revision", "r"), ("}\n", "")]
    )
    def test_damaged_start_is_reported(self, tmp_path, old, new):
        self.second_run(tmp_path)
        path = tmp_path / START_FILE
        path.write_text(path.read_text().replace(old, new))
        with pytest.raises(LogFormatError, match=START_FILE):
            check_path(tmp_path)


class TestLiveChecker:
    def follow(self, path, lines, table):
        """Append the events in ten steps, and return each verdict."""
        verdicts = []
        with path.open("wb", buffering=0) as writer, path.open("rb") as feed:
            checker = multi_check.MultiIncrementalChecker(feed, tuple(MEMBERS))
            for piece in pieces_of(lines, 10):
                writer.write(b"".join(map(encode, piece)))
                checker.read(writer.tell(), path.read_bytes().count(b"\n"), 0)
                verdicts.append(checker.check(table, 2 * 10**9).get("verdict"))
        return verdicts

    def test_each_byte_is_read_once_and_the_verdict_is_that_of_the_whole_log(
        self, tmp_path, monkeypatch
    ):
        events, read, pread = (
            stale_read(*[(2, "put", "other", "x")] * 9).events,
            io.BytesIO(),
            os.pread,
        )
        monkeypatch.setattr(os, "pread", lambda *args: (data := pread(*args), read.write(data))[0])
        *earlier, final = self.follow(
            tmp_path / "feed", events, table_of(events, MEMBERS, run="live")
        )
        assert read.getvalue() == (tmp_path / "feed").read_bytes()
        assert {verdict["verdict"] for verdict in earlier} == {"ok"}
        whole = check_lines(events).as_json()
        for key in ("verdict", "headline", "operation_count", "chosen", "coverage", "conflicts"):
            assert final[key] == whole[key]

    def test_checker_that_catches_up_reads_an_answer_before_it_checks_the_reply(
        self, tmp_path, monkeypatch
    ):
        """A client's reply is logged at once, and the node's answer arrives a little later."""
        events = run_seed(1).events
        last_reply = max(i for i, e in enumerate(events) if e["event"] == "command_completed")
        early = [
            e for i, e in enumerate(events) if i < last_reply // 2 or e["node"] == "orchestrator"
        ]
        late = [e for e in events[last_reply // 2 :] if e["node"] != "orchestrator"]
        early_bytes = b"".join(map(encode, early))
        monkeypatch.setattr(multi_check, "_MAX_READ_BYTES", len(early_bytes))
        path = tmp_path / "feed"
        path.write_bytes(early_bytes + b"".join(map(encode, late)))
        members = events[0]["members"]
        table = table_of([e for e in events if e["node"] in members], members, run="live")
        with path.open("rb") as feed:
            checker = multi_check.MultiIncrementalChecker(feed, tuple(members))
            checker.read(len(early_bytes), len(early), 0)
            checker.read(path.stat().st_size, len(events), 10**8)
            first = checker.check(table, 60 * 10**9)["verdict"]
            assert first["prefix_count"] < len(early) < first["feed_count"] == len(events)
            while (report := checker.check(table, 60 * 10**9))["has_more"]:
                pass
        whole = check_lines(events).as_json()
        for key in ("verdict", "not_checked", "operation_count"):
            assert report["verdict"][key] == whole[key]

    def test_a_violation_stays_in_the_verdict(self, tmp_path):
        lines = edited(long_steady_run(40), "checkpoint_persisted", {}, digest="0" * 64)
        final = self.follow(tmp_path / "feed", lines, table_of(lines, MEMBERS, run="live"))[-1]
        assert [violation["rule"] for violation in final["violations"]] == ["L2"]

    def test_later_part_waits_for_its_start_and_skips_what_that_covers(self, tmp_path):
        lines = long_steady_run(20)
        table = table_of(lines[200:], MEMBERS, run="second", previous_part="first")
        assert self.follow(tmp_path / "feed", lines[200:], table) == [None] * 10
        log = collect(lines[:230], Run.parse(table_of(lines[:230], MEMBERS)), trusted=True)
        checked = check(log, hands_over=True)
        checked.next_start.write(tmp_path, "second")
        final = self.follow(tmp_path / "feed", lines[200:], table)[-1]
        assert (final["verdict"], final["not_checked"]) == ("ok", [])
        assert final["prefix_count"] == len(lines[200:])
        assert checked.summary.operation_count + final["operation_count"] == 20


@pytest.mark.timeout(900)
def test_run_may_be_cut_after_any_event(monkeypatch):
    """Each part then ends in the middle of a step, such as between a Prepare and its record."""
    monkeypatch.setattr(handover, "MIN_SLOT_COUNT", 0)
    for seed in range(12) if THOROUGH else [1]:
        events = random_run(seed, step_count=400 if THOROUGH else 150).events
        parts = check_in_parts([[event] for event in events], events[0]["members"])
        assert {part.verdict for part in parts} == {"ok"}
