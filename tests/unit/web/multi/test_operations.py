"""The clients' operations and the stores that the web UI derives from a Multi-Paxos log."""

import random
from itertools import combinations

import pytest

from paxos.checker import check_lines
from paxos.events import event_id_of
from paxos.multi_protocol import effects
from paxos.multi_protocol.commands import Command
from paxos.variants.multi import VARIANTS
from tests.support.multi import logs
from tests.support.multi.cluster import Cluster, random_run
from tests.support.multi.transcripts import events_of, run_of, scenario_of
from tests.support.web.nodejs import ask_node
from tests.support.web.sample_logs.multi_runs import broken_scenario, steady, with_every_outcome
from tests.support.web.server import text_of


def ask(what, lines, **more):
    """Return what the web UI's modules answer about a log."""
    return ask_node("multi/operations.mjs", {"ask": what, "text": text_of(lines), **more})


def conflicts_of(lines, verdict, rule):
    """Return the conflict that is shown at each violation of a rule."""
    positions = {event_id_of(event): position for position, event in enumerate(lines)}
    wanted = [positions[v["at"]] for v in verdict["violations"] if v["rule"] == rule]
    return ask("conflicts", lines, verdict=verdict, positions=wanted)


def test_external_clients_get_rows_and_outcomes_from_the_nodes_events():
    """Concurrent calls get separate rows. A call that ends without an answer is unknown."""
    operations = ask("operations", with_every_outcome())
    assert [(op["client"], op["row"], op["label"]) for op in operations] == [
        ("external, n1", 0, "put fruit=apple → OK"),
        ("external, n2", 1, "get fruit → apple"),
        ("external, n2", 2, "get nut → not found"),
        ("me", 3, "cas fruit=fig → mismatch"),
        ("external, n1", 0, "put fruit=pear ? unknown"),
        ("external, n2", 1, "delete fruit ? unknown"),
        ("external, n3", 4, "put nut=pecan pending"),
    ]
    assert "if value = x at n3" in operations[3]["text"]
    assert operations[4]["text"].endswith("may or may not take effect. It was proposed in slot 5.")


def test_each_call_of_the_orchestrator_is_one_bar_in_the_slot_of_its_command():
    """The node's events of the same call do not add an external client."""
    lines = events_of(run_of(scenario_of({"workload": {"clients": 3, "operations": 30}})))
    operations = ask("operations", lines)
    calls = [index for index, event in enumerate(lines) if event["event"] == "command_invoked"]
    assert [op["start"] for op in operations] == calls
    assert len({op["row"] for op in operations}) == 3
    for bar in operations:
        assert lines[bar["end"]]["operation"] == lines[bar["start"]]["operation"]
        batch = logs.first(lines, "slot_opened", slot=bar["slot"])["commands"]
        assert (bar["session"], bar["number"]) in [(c["session"], c["number"]) for c in batch]


def test_a_stale_read_marks_both_writes_and_the_read_from_the_violation_on():
    events = broken_scenario("leader-reads-alone")
    verdict = check_lines(events).as_json()
    [conflict] = conflicts_of(events, verdict, "linearizable")
    assert conflict["labels"] == [
        "put fruit=apple → OK",
        "put fruit=pear → OK",
        "get fruit → apple",
    ]
    assert conflict["sentence"] == verdict["headline"]
    before = conflict["operations"][-1]["answered"] - 1
    assert ask("conflicts", events, verdict=verdict, positions=[before]) == [None]


def test_the_web_ui_words_the_conflicts_of_release_0_3_itself():
    events = broken_scenario("leader-reads-alone")
    verdict = as_in_release_0_3(check_lines(events).as_json())
    [conflict] = conflicts_of(events, verdict, "linearizable")
    assert conflict["sentence"].startswith("Stale read: the get (C) returned apple")
    only_l3 = verdict | {"violations": verdict["violations"][:1]}
    [conflict] = conflicts_of(events, only_l3, "L3")
    assert conflict["sentence"].startswith("n1 answered get fruit from its own store.")
    events = broken_scenario("no-sessions")
    conflict = conflicts_of(events, as_in_release_0_3(check_lines(events).as_json()), "L3")[0]
    assert "n1 ran put fruit=apple again" in conflict["sentence"]


@pytest.mark.parametrize("key", ["nut", "fruit"])
def test_a_name_that_is_reused_after_a_restart_belongs_to_the_new_call(key):
    """The lost call gets neither the slot nor the answer of the new one."""
    cluster = steady(["apple"])
    name = "n2/original/read", 1
    cluster.step(2, effects.Requested((Command(*name, "get", key),)))
    cluster.take()
    cluster.start(2)
    cluster.step(2, effects.Requested((Command(*name, "get", "fruit"),)))
    cluster.settle()
    _, lost, new = ask("operations", cluster.events)
    assert (lost["outcome"], lost["answered"], lost["slot"]) == ("unknown", -1, 0)
    assert (new["label"], new["slot"]) == ("get fruit → apple", 2)


def test_a_repeated_write_marks_both_of_its_calls():
    """The variant without sessions runs the retry again, which violates L3."""
    events = broken_scenario("no-sessions")
    verdict = check_lines(events).as_json()
    conflict = conflicts_of(events, verdict, "L3")[0]
    assert conflict["sentence"] == verdict["headline"]
    first, retry = conflict["operations"]
    assert (first["session"], first["number"]) == (retry["session"], retry["number"])
    assert first["end"] < retry["start"]


def reworded(verdict):
    """Return a verdict whose texts say nothing about the commands."""
    for violation in (*verdict["violations"], *verdict.get("wrong_answers", ())):
        violation["sentence"] = "x"
    for conflict in verdict["conflicts"]:
        conflict["sentence"] = "X."
        for violation in conflict["operations"]:
            violation["text"] = "x"
    return verdict


def as_in_release_0_3(verdict):
    """Return a verdict without a headline, which names the commands only in its texts."""
    del verdict["wrong_answers"], verdict["headline"], verdict["anomaly"]
    for conflict in verdict["conflicts"]:
        for operation in conflict["operations"]:
            del operation["session"], operation["number"]
    return verdict


@pytest.mark.parametrize("changed", [reworded, as_in_release_0_3])
def test_the_wrong_answer_is_found_among_several_in_one_event(changed):
    """The verdict cites only the event, which holds a whole batch."""
    cluster = steady(["apple"])
    for key in "abcde":
        cluster.request(1, "get", key)
    cluster.settle()
    results = logs.first(cluster.events, "commands_answered", slot=4)["results"]
    assert len(results) == 3
    results[1]["found"] = True
    verdict = changed(check_lines(cluster.events).as_json())
    for rule in ("L3", "linearizable"):
        alone = [v for v in verdict["violations"] if v["rule"] == rule]
        [conflict] = conflicts_of(cluster.events, verdict | {"violations": alone}, rule)
        assert conflict["labels"] == ["get d → found"]


@pytest.mark.parametrize("conflicts", [None, 7, [None], [{"sentence": "X.", "operations": [3]}]])
def test_malformed_conflicts_in_a_verdict_mark_nothing(conflicts):
    """A verdict is untrusted input."""
    events = steady(["apple"]).events
    violation = {"rule": "linearizable", "at": event_id_of(events[-1]), "sentence": "x"}
    verdict = {"violations": [violation], "conflicts": conflicts}
    assert conflicts_of(events, verdict, "linearizable") == [None]


class WatchedCluster(Cluster):
    """A cluster that records the real contents of a node's store after each of its steps."""

    def __init__(self, *arguments, **settings):
        super().__init__(*arguments, **settings)
        self.stores = []

    def step(self, node, *arguments, **options):
        """Take the step, and record the store with the position of the last event."""
        done = super().step(node, *arguments, **options)
        entries = {key: entry.value for key, entry in self[node].learner.store.entries.items()}
        self.stores.append(((f"n{node}", len(self.events) - 1), entries))
        return done


def assert_stores_match(cluster):
    """Compare the computed stores with the real ones, in random order. Long values are cut."""
    random.Random(0).shuffle(cluster.stores)
    stores = ask("stores", cluster.events, moments=[moment for moment, _ in cluster.stores])
    for store, (moment, real) in zip(stores, cluster.stores, strict=True):
        assert not store["isPartial"], moment
        shown = {key: value[:39] for key, value in store["entries"].items()}
        assert shown == {key: value[:39] for key, value in real.items()}, moment


def test_the_computed_store_equals_each_nodes_real_store_at_every_step(monkeypatch):
    """The runs include restarts, snapshots, new disks, compare-and-swap and long values."""
    monkeypatch.setattr(logs, "Cluster", WatchedCluster)
    events = set()
    for seed in range(8):
        cluster = logs.run_with_disks(seed)
        assert_stores_match(cluster)
        events |= {event["event"] for event in cluster.events}
    assert {"snapshot_installed", "epoch_started"} <= events


def test_nodes_that_apply_different_batches_show_different_stores(monkeypatch):
    monkeypatch.setattr("tests.support.multi.cluster.Cluster", WatchedCluster)
    broken = VARIANTS["votes-after-compaction"].replica
    runs = (random_run(seed, broken) for seed in range(80, 300))
    assert_stores_match(next(run for run in runs if "L1" in logs.violated(check_lines(run.events))))


def test_the_store_of_a_long_log_is_right_after_steps_back():
    """Such steps start from a saved copy of an earlier store, which must not change."""
    events = steady(map(str, range(1, 301))).events
    applied = [index for index, event in enumerate(events) if event["event"] == "slot_applied"]
    applied = [index for index in applied if events[index]["node"] == "n1"]
    slots = [300, 299, 100, 44, 43, 290]
    stores = ask("stores", events, moments=[("n1", applied[slot - 1]) for slot in slots])
    assert [int(store["entries"]["fruit"]) for store in stores] == slots


def test_a_write_that_is_chosen_twice_changes_the_store_once():
    """The second slot with the same session and number has no effect."""
    cluster = WatchedCluster()
    for value, session in (("apple", "a"), ("pear", "b")):
        cluster.request(1, "put", "fruit", value, session=session, number=1)
        cluster.settle()
    repeat = [
        logs.first(cluster.events, event, slot=1, node="n1") | {"slot": 3, "seq": 900 + index}
        for index, event in enumerate(("slot_opened", "slot_applied"))
    ]
    [store] = ask("stores", cluster.events + repeat, moments=[("n1", 10**6)])
    assert store["entries"] == {"fruit": "pear"}


def test_a_log_that_starts_in_the_middle_claims_only_what_it_shows():
    """A compare-and-swap of an earlier key has an unknown result."""
    cluster = steady(["apple"])
    start = len(cluster.events)
    cluster.request(1, "put", "nut", "pecan")
    cluster.request(1, "cas", "fruit", "pear", compare="value", expected="apple")
    cluster.settle()
    [store] = ask("stores", cluster.events[start:], moments=[("n2", 10**6)])
    assert store == {"isPartial": True, "entries": {"nut": "pecan", "fruit": None}}


def test_a_long_history_draws_few_bars_that_overlap_exactly_if_their_calls_did():
    """A call that has been pending since long before the moment is among them."""
    cluster = Cluster()
    cluster.request(3, "get", "slow")
    cluster.take()
    cluster.kill(3)
    for number in range(100):
        cluster.request(1, "put", "a", str(number))
        cluster.request(1, "get", "a")
        cluster.settle()
    position = len(cluster.events) * 2 // 3
    bars = ask("bars", cluster.events, position=position)
    assert len(bars) <= 50
    assert cluster.events[bars[0]["start"]]["node"] == "n3"
    assert bars[1]["start"] < position < bars[-1]["start"]
    assert all(bar["right"] - bar["left"] > 9.99 for bar in bars)
    for earlier, later in combinations(bars, 2):
        assert (earlier["end"] < later["start"]) == (earlier["right"] < later["left"])
