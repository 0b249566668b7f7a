"""The checker on transactions, leases and watches: correct runs pass, and planted bugs do not."""

import json
import random
from dataclasses import replace

import pytest

from paxos.checker import LogFormatError, check_lines, check_path
from paxos.checker.input.reader import collect
from paxos.checker.multi import changes, commands, handover, model, stamps
from paxos.checker.multi.calls import content_of
from paxos.checker.multi.check import check
from paxos.checker.multi.incremental import IncrementalCheck
from paxos.checker.multi.rules import expiry_rule, watch_rule
from paxos.checker.multi.start import START_FILE, Start, read_start
from paxos.checker.run_description import Run
from paxos.events import encode
from paxos.multi_protocol import limits, recorder
from paxos.multi_protocol.clients import Clients
from paxos.multi_protocol.commands import Command, Status, encode_batch
from paxos.multi_protocol.effects import Answer, LeaseTimedOut, Timer
from paxos.multi_protocol.kv.history import History
from paxos.multi_protocol.kv.lease_clock import LeaseClock
from paxos.multi_protocol.kv.transactions import Operation, Txn
from paxos.multi_protocol.replica import Replica
from paxos.multi_protocol.store import Store
from paxos.variants.multi import locks
from tests.support.multi.lock_runs import WatchedCluster, random_command, random_lock_run
from tests.support.multi.logs import check_part, edited, erased, last, table_of, violated
from tests.support.multi.parts import check_in_parts, pieces_at_lags
from tests.support.multi.store import put
from tests.support.thorough import THOROUGH

MEMBERS = ["n1", "n2", "n3"]
COUNTS = ("transaction_count", "lease_count", "expiry_count", "watch_reply_count")


def locked(replica_class=Replica, ttl_s=2, **settings):
    """Return a cluster that n1 leads, and whose key ``lock`` has the lease 7."""
    cluster = WatchedCluster(3, replica_class, **settings)
    cluster.run(1, "grant", lease="7", ttl_s=ttl_s)
    cluster.run(1, "txn", txn=Txn(then=(put("lock", "a", "7"),)))
    cluster.settle()
    return cluster


def with_roles(**classes):
    return type("Broken", (Replica,), classes)


def sentences(verdict, rule):
    return [violation.sentence for violation in verdict.violations if violation.rule == rule]


def in_parts(lines, size=60):
    return check_in_parts([lines[i : i + size] for i in range(0, len(lines), size)], MEMBERS)


def unchecked_rules(verdicts):
    return {rule for part in verdicts for o in part.not_checked for rule in o["rules"]}


@pytest.fixture
def short_memory(monkeypatch):
    """Make each part pass on only the events of its last two slots."""
    monkeypatch.setattr(handover, "MAX_SLOT_COUNT", 2)


def test_the_model_and_the_store_agree_on_random_commands():
    assert limits.LIMITS.lease_count == model.MAX_LEASE_COUNT
    assert limits.LIMITS.history_revision_count == changes.MAX_REVISION_COUNT
    assert limits.LIMITS.history_bytes == changes.MAX_BYTES
    lowered = {"store_bytes": 700, "lease_count": 3, "client_session_count": 2}
    real, own = Store(limits.Limits(**lowered)), model.Model(lowered)
    rng, statuses = random.Random(1), set()
    for step in range(20_000 if THOROUGH else 2000):
        if step % 100 == 0:
            real.history = History(real.limits, real.revision)
            past = changes.Changes(changes.SavedChanges(real.revision, real.revision))
        own.replaced_since = past.replaced_since
        session = rng.choice(["a", "b", "c", "n1/original/1"])
        command = random_command(rng, real.revision)
        command = command._replace(session=session, number=step // 3 + rng.randrange(3))
        if real.leases and rng.random() < 0.08:
            name, lease = rng.choice(sorted(real.leases.items()))
            command = Command(
                "lease/expiry", lease.stamp - rng.randrange(2), "expire", "", lease=name
            )
        [logged] = json.loads(text := encode_batch([command]))
        assert commands.can_run(logged)
        assert commands.batch_text([json.loads(json.dumps(logged, sort_keys=True))]) == text
        assert content_of(logged) == content_of(recorder._received(command, {}))
        result = recorder._result(command.name, real.run(command))
        assert own.run(logged) | {"session": command.session, "number": command.number} == result
        assert own.dump() == real.dump()
        if own.revision > past.last:
            past.add(own.changes)
        if step % 20 == 0:
            own = model.Model.load(real.dump(), lowered)
        statuses.add(result["status"])
    assert statuses == set(Status)


@pytest.mark.parametrize("seed", range(100 if THOROUGH else 2))
def test_correct_run_is_fully_checked_whole_and_in_parts(seed, monkeypatch):
    events = random_lock_run(seed).events
    whole = check_lines(events, trusted=True)
    assert (whole.verdict, whole.not_checked) == ("ok", [])
    monkeypatch.setattr(handover, "MIN_SLOT_COUNT", 2)
    parts = check_in_parts(pieces_at_lags(events, random.Random(seed), 8, 50), MEMBERS)
    assert {part.verdict for part in parts} == {"ok"}
    assert unchecked_rules(parts).isdisjoint({"L5", "L6"})
    for key in COUNTS[2:]:
        assert sum(part.as_json().get(key, 0) for part in parts) == whole.as_json()[key]
    for begin in range(100, len(events), 700):
        assert check_part(events, begin).violations == ()


class TestVerdict:
    @pytest.fixture
    def lines(self):
        cluster = locked()
        cluster.watch(2, "lock", start=2)
        cluster.tick(1, 3)
        cluster.settle()
        return cluster.events

    def test_it_counts_what_was_checked_also_live_and_from_a_file(self, lines, tmp_path):
        verdict, live = check_lines(lines), IncrementalCheck(Start())
        assert verdict.summary().endswith("(1 transaction, 1 lease, 1 expiry, 2 watch replies)")
        for offset in range(0, len(lines), 20):
            so_far = live.add(lines[offset : offset + 20], table_of(lines, MEMBERS))
        (tmp_path / "events.jsonl").write_bytes(b"".join(map(encode, lines)))
        for v in verdict, so_far, check_path(tmp_path):
            assert [v.as_json()[key] for key in COUNTS] == [1, 1, 1, 2]
            assert (v.verdict, v.rules["L5"].judged, v.rules["L6"].judged) == ("ok", 1, 2)

    def test_a_plain_run_has_neither_the_counts_nor_the_rules(self):
        cluster = WatchedCluster()
        cluster.run(1, "put", "a", "1")
        report = check_lines(cluster.events).as_json()
        assert {*report, *report["rules"]}.isdisjoint({*COUNTS, "L5", "L6"})

    def test_without_the_beginning_it_names_what_it_cannot_check(self, lines):
        verdict = check_part(lines, lines.index(last(lines, "leases_timed_out")) - 1)
        assert verdict.ok
        assert {verdict.rules[rule].verdict for rule in ("L5", "L6")} == {"not judged"}

    def test_a_client_must_receive_the_lease_that_its_node_granted(self, lines):
        header = {"v": 1, "node": "orchestrator", "incarnation": 1, "operation": 1}
        call = {"client": "c", "to": "n1", "op": "grant", "key": "", "ttl_s": 2}
        invoked = header | {"seq": 1, "at_ns": 0, "event": "command_invoked", **call}
        reply = header | {"seq": 2, "at_ns": 10**9, "event": "command_completed", "outcome": "ok"}
        arrival = next(event for event in lines if event["event"] == "commands_received")
        caused = [arrival["commands"][0] | {"cause": "orchestrator/1/1"}]
        lines = [invoked, *edited(lines, "commands_received", {}, commands=caused)]
        assert check_lines([*lines, reply | {"lease": "7"}]).ok
        assert violated(check_lines([*lines, reply | {"lease": "8"}])) == {"L3"}
        assert violated(check_lines([*lines, reply | {"outcome": "failed"}])) == {"L3"}


class _AnswersAlone(Clients):
    def on_requested(self, commands):
        if self.leader.leads and commands[0].op in {"query", "renew"}:
            copy = Store.load(self.learner.store.dump())
            results = tuple((command.name, copy.run(command)) for command in commands)
            self.context.emit(Answer(self.learner.applied, results))
        else:
            super().on_requested(commands)


class TestLinearizability:
    def deposed(self, op, **arguments):
        """Return a cluster whose old leader n1 has missed this command, and answers by itself."""
        cluster = locked(with_roles(clients_class=_AnswersAlone))
        cluster.run(1, "grant", lease="8", ttl_s=2)
        cluster.request(2, op, "", **arguments)
        cluster.take()
        cluster.fire(2, Timer.ELECTION)
        cluster.flush(lambda packet: packet.to == 1)
        return cluster

    def test_stale_read_inside_a_query_is_found(self):
        cluster = self.deposed("revoke", lease="7")
        cluster.request(1, "query", "", txn=Txn(then=(Operation("get", "lock"),)))
        verdict = check_lines(cluster.events)
        assert violated(verdict) == {"L3", "linearizable"}
        assert verdict.headline.startswith("Stale read: n1 answered query on 'lock' as of")

    def test_renewal_after_the_end_of_a_lease_without_keys_is_found(self):
        cluster = self.deposed("revoke", lease="8")
        cluster.request(1, "renew", "", lease="8")
        [sentence] = sentences(check_lines(cluster.events), "linearizable")
        assert sentence.startswith("n1 renewed lease 8, after that lease had ended")

    def test_grant_that_gets_the_result_of_an_older_one_is_found(self):
        """No revision shows this, because a grant makes none."""
        cluster = WatchedCluster()
        for _ in range(2):
            cluster.calls[1]._last_numbers.clear()
            cluster.run(1, "grant", ttl_s=2)
        [sentence] = sentences(check_lines(cluster.events), "L3")
        assert sentence.startswith("n1 answered grant a lease from slot 1")

    def test_search_does_not_blame_a_read_for_what_a_transaction_wrote(self):
        cluster = WatchedCluster()
        cluster.run(1, "put", "a", "0")
        cluster.settle()
        begin = len(cluster.events)
        for op, *arguments in [("put", "a", "1"), ("txn",), ("get", "a")]:
            txn = Txn(then=(put("a", "2"),)) if op == "txn" else None
            cluster.run(1, op, *arguments, txn=txn)
        verdict = check_part(cluster.events, begin)
        assert verdict.ok
        assert "linearizable" in unchecked_rules([verdict])


class _CountsThePartialTick(LeaseClock):
    def on_tick(self):
        self.ages_s = {lease.stamp: 0 for lease in self.learner.store.leases.values()} | self.ages_s
        super().on_tick()


class TestExpiries:
    def expired_after_renewal(self, replica_class, ttl_s):
        cluster = locked(replica_class, ttl_s)
        cluster.tick(1)
        cluster.run(1, "renew", lease="7")
        while cluster[1].learner.store.leases:
            cluster.run(1, "put", "other", "x")
            cluster.tick(1)
        return cluster.events

    @pytest.mark.usefixtures("short_memory")
    def test_expiry_one_tick_early_is_found_although_the_lease_spans_parts(self):
        parts = in_parts(self.expired_after_renewal(Replica, 12))
        assert {part.verdict for part in parts} == {"ok"}
        assert unchecked_rules(parts).isdisjoint({"L4", "L5"})
        events = self.expired_after_renewal(with_roles(lease_clock_class=_CountsThePartialTick), 12)
        for verdicts in [check_lines(events)], in_parts(events):
            [violation] = [v for verdict in verdicts for v in verdict.violations]
            assert violation.rule == "L5"
            assert violation.sentence.startswith("n1 timed out lease 7 after waiting for 11 s")

    @pytest.mark.usefixtures("short_memory")
    def test_early_expiry_is_found_if_the_log_begins_after_the_nodes_started(self):
        """The log of a scenario does."""
        lines = self.expired_after_renewal(with_roles(lease_clock_class=_CountsThePartialTick), 6)
        assert set().union(*map(violated, in_parts(lines[9:]))) == {"L5"}

    def test_ticks_must_be_as_long_as_the_node_counts_them(self):
        lines = self.expired_after_renewal(Replica, 2)
        hurried = [e | {"after_ms": 900} if "after_ms" in e else e for e in lines]
        assert violated(check_lines(hurried)) == {"L5"}

    def test_tick_may_be_logged_before_the_renewal_that_it_follows(self):
        """A real node logs an input at once, but the effects of earlier ones only after a sync."""
        cluster = locked()
        cluster.run(1, "renew", lease="7")
        cluster.tick(1, 3)
        assert check_lines(erased(cluster.events, "multi_timer_fired", timer="lease")).ok

    def test_expire_without_a_timeout_is_invented(self):
        events = erased(self.expired_after_renewal(Replica, 2), "leases_timed_out")
        for verdicts in [check_lines(events)], in_parts(events):
            [violation] = [v for verdict in verdicts for v in verdict.violations]
            assert (violation.rule, violation.sentence[:26]) == ("L4", "n1 proposed expire lease 7")

    @pytest.mark.parametrize(("stamp", "lease"), [(5, "7"), (1, "8")])
    def test_timeout_must_name_a_stamp_of_its_lease(self, stamp, lease):
        cluster = locked()
        expire = Command("lease/expiry", stamp, "expire", "", lease=lease)
        cluster._log(1, recorder.effect_event(LeaseTimedOut((expire,))))
        assert violated(check_lines(cluster.events)) == {"L5"}

    def outdated_expiry(self, replica_class):
        """Return a log in which n3 misses five renewals, times the lease out, and returns."""
        cluster = locked(replica_class)
        for _ in range(5):
            cluster.run(1, "renew", lease="7", without=3)
        for _ in range(4):
            cluster.fire(3, Timer.LEASE)
        delayed = cluster.take()
        for _ in range(5):
            cluster.run(1, "renew", lease="7", without=3)
        cluster.deliver(delayed)
        cluster.settle()
        return cluster.events

    @pytest.mark.usefixtures("short_memory")
    def test_node_that_is_far_behind_is_checked_in_parts(self, monkeypatch):
        monkeypatch.setattr(stamps, "MAX_ENDED_COUNT", 1)
        lines = self.outdated_expiry(Replica)
        parts = in_parts(lines, 10)
        assert {part.verdict for part in parts} == {"ok"}
        assert unchecked_rules(parts).isdisjoint({"L4", "L5"})
        monkeypatch.setattr(expiry_rule, "MAX_TIMEOUT_COUNT", 1)
        timed_out = last(lines, "leases_timed_out")["commands"]
        timed_out.append(timed_out[0] | {"number": 2})
        assert "L4" in unchecked_rules(in_parts(lines, 10))

    def test_variant_expire_ignores_renewal_is_found(self):
        verdict = check_lines(self.outdated_expiry(locks.EXPIRE_IGNORES_RENEWAL.replica))
        assert violated(verdict) == {"L3"}
        assert "n3 answered expire lease 7 with [ok, revision 3]" in verdict.headline

    def test_variant_expire_without_log_is_found(self):
        cluster = locked(locks.EXPIRE_WITHOUT_LOG.replica, checkpoint_slot_count=3)
        cluster.tick(1, 3)
        cluster.run(1, "get", "lock")
        assert violated(check_lines(cluster.events)) == {"L2", "L3"}


class TestWatches:
    def watched(self, idle_count=0):
        """Return a log in which n1 watches the keys from a to c, which change in three replies."""
        cluster = WatchedCluster()
        cluster.watch(1, "a", "c")
        for key in ["a", "b", *["x"] * idle_count]:
            cluster.run(1, "put", key, "1")
        cluster.run(1, "txn", txn=Txn(then=(put(b"b\xff", b"\xfe"), Operation("delete", "a"))))
        return cluster.events

    @pytest.mark.parametrize(
        ("fields", "deed"),
        [
            ({"since": 2}, "went back from revision 3 to 2"),
            ({"first": 3}, "reported revision 3 after revision 3"),
            ({"change_count": 1}, "reported 1 change in revision 4, but"),
            ({"digest": "0" * 64}, "reported other changes in revision 4"),
            ({"through": 5}, "reported revision 5, which the applied commands had not reached"),
        ],
    )
    def test_wrong_reply_is_found(self, fields, deed):
        events = edited(self.watched(), "watch_replied", {"first": 4}, **fields)
        violation = check_lines(events).violations[0]
        assert violation.rule == "L6"
        assert violation.sentence.startswith(f"n1's watch 1 on the keys from a {deed}")

    @pytest.mark.usefixtures("short_memory")
    @pytest.mark.parametrize("revision_count", [10_000, 2])
    def test_lost_reply_is_found_although_the_watch_is_idle_for_several_parts(
        self, revision_count, monkeypatch
    ):
        monkeypatch.setattr(changes, "MAX_REVISION_COUNT", revision_count)
        lines = self.watched(12)
        parts = in_parts(lines)
        assert {part.verdict for part in parts} == {"ok"}
        assert "L6" not in unchecked_rules(parts)
        lost = erased(lines, "watch_replied", first=3)
        skipped = edited(lost, "watch_replied", {"since": 3}, since=2)
        for log, deed in (
            (lost, "jumped from revision 2 to 3"),
            (skipped, "change of b in revision 3"),
        ):
            [sentence] = [text for part in in_parts(log) for text in sentences(part, "L6")]
            assert deed in sentence

    @pytest.mark.usefixtures("short_memory")
    def test_what_a_part_passes_on_is_limited_and_the_rest_is_named(self, monkeypatch):
        cluster = WatchedCluster()
        for key in "ab":
            cluster.watch(1, key)
        for key in ["a", "b", *map(str, range(12)), "a"]:
            cluster.run(1, "put", key, "1")
        cluster.watch(1, "b", start=2)
        cluster.watch(1, "c", start=2)
        cluster.run(1, "put", "c", "1")

        def reasons():
            parts = in_parts(cluster.events)
            assert {part.verdict for part in parts} == {"ok"}
            omissions = (o for part in parts for o in part.not_checked if o["rules"] == ["L6"])
            return sorted(omission["reason"].split()[0] for omission in omissions)

        assert reasons() == []
        assert "L6" not in unchecked_rules(in_parts(cluster.events[9:]))
        with monkeypatch.context() as patch:
            patch.setattr(watch_rule, "MAX_WATCH_COUNT", 1)
            assert reasons() == ["whether"]
        monkeypatch.setattr(changes, "MAX_SAVED_BYTES", 300)
        assert reasons() == ["the", "whether"]

    def test_variant_watch_skips_gap_is_found(self):
        cluster = WatchedCluster(3, locks.WATCH_SKIPS_GAP.replica, checkpoint_slot_count=2)
        cluster.watch(3, "a")
        for key in "abbbbb":
            cluster.run(1, "put", key, "1", without=3)
        cluster.run(1, "put", "a", "2")
        cluster.settle()
        [sentence] = sentences(check_lines(cluster.events), "L6")
        assert sentence.startswith("n3's watch 1 on a skipped the change of a in revision 2")


class TestStartFile:
    def test_lease_and_lock_waiter_are_checked_on_kept_disks(self, tmp_path):
        cluster = locked(checkpoint_slot_count=1)
        cluster.run(1, "put", "other", "x")
        cluster.settle()
        begin = len(cluster.events)
        for node in cluster.members:
            cluster.start(node)
        Start({3: cluster[1].learner.store.dump()}).write(tmp_path, "second")
        cluster.watch(1, "lock", start=3)
        cluster.run(1, "get", "lock")
        cluster.tick(1, 3)
        events = cluster.events[begin:]
        (tmp_path / "run.json").write_text(json.dumps(table_of(events, MEMBERS, run="second")))

        def checked(lines):
            (tmp_path / "events.jsonl").write_bytes(b"".join(map(encode, lines)))
            return check_path(tmp_path)

        verdict = checked(events)
        assert (verdict.verdict, verdict.not_checked) == ("ok", [])
        assert (verdict.rules["L5"].judged, verdict.rules["L6"].judged) == (1, 1)
        assert violated(checked(edited(events, "watch_replied", {}, since=1))) == {"L6"}
        hurried = [e | {"after_ms": 500} if "after_ms" in e else e for e in events]
        assert violated(checked(hurried)) == {"L5"}

    def test_it_keeps_the_state_of_the_rules(self, tmp_path, monkeypatch):
        monkeypatch.setattr(changes, "MAX_REVISION_COUNT", 4)
        monkeypatch.setattr(handover, "MIN_SLOT_COUNT", 2)
        events = random_lock_run(0).events
        log = collect(events, Run.parse(table_of(events, MEMBERS)), trusted=True)
        start = replace(check(log, hands_over=True).next_start, events=[])
        assert all([*start.changes, *start.carried[:3]])
        start.write(tmp_path, "next")
        assert read_start(tmp_path, "next") == start
        path = tmp_path / START_FILE
        data = json.loads(path.read_text())
        path.write_text(json.dumps(data | {"carried": [[[1, 2, 3, 4, 5]]]}))
        with pytest.raises(LogFormatError, match=START_FILE):
            read_start(tmp_path, "next")
        del data["carried"], data["changes"]
        path.write_text(json.dumps(data))
        assert read_start(tmp_path, "next").stores == start.stores
