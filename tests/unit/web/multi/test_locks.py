"""How the web UI shows transactions, leases, binary data, renewals and pulses."""

import random
from functools import cache, partial

import pytest

from orchestrator.console.multi.labels import batch_label
from orchestrator.console.multi.upkeep import is_upkeep
from paxos.checker import check_lines
from paxos.events import event_id_of
from paxos.multi_protocol.context import Context
from paxos.multi_protocol.kv.transactions import Comparison, Operation, Txn
from paxos.multi_protocol.limits import Limits
from tests.support.multi import lock_runs, logs
from tests.support.multi.lock_traffic import RENEWAL_COUNT, lock_traffic
from tests.support.multi.stories import events_of
from tests.support.web.nodejs import ask_node
from tests.support.web.server import text_of

traffic = cache(lock_traffic)
END = 10**6


def ask(what, lines, script="multi/operations.mjs", **more):
    """Return what the web UI's modules answer about a log."""
    return ask_node(script, {"ask": what, "text": text_of(lines), **more})


def shown(data):
    """Return the beginning of a key or value as the store's table shows it."""
    return (data if isinstance(data, str) else f"0x{data.hex()}")[:39]


class RecordingCluster(lock_runs.WatchedCluster):
    """A cluster that records a node's real store after each of its steps."""

    def __init__(self, *arguments, **settings):
        self.stores = []
        super().__init__(*arguments, **settings)

    def step(self, node, given, cause=None):
        done = super().step(node, given, cause)
        store = self[node].learner.store
        entries = {
            shown(key): [shown(entry.value), entry.created, entry.version, entry.lease]
            for key, entry in store.entries.items()
        }
        leases = {name: list(lease) for name, lease in store.leases.items()}
        real = {"revision": store.revision, "entries": entries, "leases": leases}
        self.stores.append(((f"n{node}", len(self.events) - 1), real))
        return done


@pytest.mark.parametrize("limits", [Limits(), Limits(store_bytes=700, lease_count=2)])
def test_computed_store_equals_each_nodes_real_store_at_every_step(monkeypatch, limits):
    monkeypatch.setattr(lock_runs, "WatchedCluster", RecordingCluster)
    monkeypatch.setattr("tests.support.multi.cluster.Context", partial(Context, limits=limits))
    statuses = set()
    for seed in range(4):
        cluster = lock_runs.random_lock_run(seed)
        logs.first(cluster.events, "node_started").update(limits.event_fields())
        random.Random(0).shuffle(cluster.stores)
        moments, real = zip(*cluster.stores, strict=True)
        assert ask("models", cluster.events, moments=moments) == list(real), seed
        statuses |= {r["status"] for event in cluster.events for r in event.get("results", ())}
    assert ({"store_full", "too_many_leases"} <= statuses) == (limits != Limits())


def test_store_is_not_shown_once_the_order_of_two_long_values_is_needed():
    """The web UI keeps only their beginnings."""
    cluster = lock_runs.WatchedCluster()
    cluster.run(1, "put", "a", "x" * 100 + "1")
    before = len(cluster.events)
    is_less = Comparison("a", "value", "<", "x" * 100 + "2")
    cluster.run(1, "txn", txn=Txn((is_less,), (Operation("put", "b", "1"),)))
    known, lost = ask("models", cluster.events, moments=[("n1", before), ("n1", END)])
    assert (list(known["entries"]), lost) == (["a"], None)


@pytest.mark.parametrize("variant", ["expire-without-log", "expire-ignores-renewal"])
def test_store_is_not_shown_once_a_broken_variant_has_timed_out_a_lease(variant):
    lines = events_of(f"broken-multi--{variant}")
    position = lines.index(logs.first(lines, "leases_timed_out"))
    known, lost = ask("models", lines, moments=[("n1", position - 1), ("n1", position)])
    assert (list(known["entries"]), lost) == (["account"], None)


def test_log_that_starts_in_the_middle_does_not_claim_a_key_with_a_lease():
    cluster = lock_runs.WatchedCluster()
    cluster.run(1, "grant", lease="7", ttl_s=5)
    cluster.run(1, "put", "a", "x" * 300)
    start = len(cluster.events)
    cluster.run(1, "txn", txn=Txn(then=(Operation("put", "lock", "A", lease="7"),)))
    cluster.run(1, "txn", txn=Txn(then=(Operation("put", b"\xff", "1"),)))
    [store] = ask("stores", cluster.events[start:], moments=[("n1", END)])
    assert store == {"isPartial": True, "entries": {"lock": None, "0xff": "1"}}


def test_batches_have_the_terminals_names():
    opened = [event["commands"] for event in traffic() if event["event"] == "slot_opened"]
    batches = [commands for commands in opened if commands[0]["key"] == ""]
    names = ask_node("live/labels.mjs", {"batches": batches})
    assert names == [batch_label(commands).replace("''", '""') for commands in batches]


def test_operations_leave_out_renewals_and_pulses():
    operations = ask("operations", traffic())
    assert [operation["label"] for operation in operations] == [
        "grant lease a1 of 10 s → lease a1",
        'txn account/a1="" → OK',
        "<2 bytes>=<16 bytes> → OK",
        "txn delete a range → comparison failed",
        "get all keys → 2 keys",
        "delete prefix config/ → OK",
        "txn → OK",
        "list the leases → 1 lease",
        "revoke lease b2 failed",
    ]
    assert "with lease a1 (+1) if missing, else get account/a1" in operations[1]["text"]


def test_wrong_answer_to_a_renewal_is_still_marked():
    cluster = lock_runs.WatchedCluster()
    cluster.run(1, "renew", lease="7")
    answer = logs.first(cluster.events, "commands_answered")
    answer["results"][0] |= {"status": "ok", "ttl_s": 5}
    verdict = check_lines(cluster.events).as_json()
    assert event_id_of(answer) in {violation["at"] for violation in verdict["violations"]}
    [conflict] = ask("conflicts", cluster.events, verdict=verdict, positions=[END])
    assert conflict["labels"] == ["renew lease 7 → OK"]


def test_playback_passes_over_renewals_and_pulses_and_the_grid_has_one_column_for_them():
    events = traffic()
    opened = {event["slot"]: event for event in events if event["event"] == "slot_opened"}
    others = [slot for slot, event in opened.items() if not all(map(is_upkeep, event["commands"]))]
    assert ask("route", events, "multi/log.mjs") == list(map(str, others))
    last = 2 + 2 * RENEWAL_COUNT
    positions = [events.index(opened[slot]) for slot in (2, 9, last + 1)]
    grids = ask("grids", events, "multi/log.mjs", positions=positions)
    columns = [[(c["slot"], c["followsUpkeep"]) for c in grid["columns"]] for grid in grids]
    assert [row[2] for row in columns] == [(3, False), (9, True), (last, True)]
    assert {row[3][0] for row in columns} == {last + 1}


def test_verdict_says_how_many_transactions_leases_and_watch_replies_it_covers():
    verdict = check_lines(traffic()).as_json()
    [sentence] = ask("scope", traffic(), "multi/log.mjs", verdict=verdict)
    assert sentence.endswith("Transactions: 6. Leases: 1. Expiries: 1. Watch replies: 1.")
