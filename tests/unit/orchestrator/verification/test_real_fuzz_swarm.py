"""The random plans for Multi-Paxos on real nodes, and the checks that go with them."""

from collections import Counter
from itertools import takewhile
from pathlib import Path
from types import SimpleNamespace

import pytest

from node.config import BOUNDS
from orchestrator.verification.real_fuzz.draw import ROUND_MS, draw_limits, draw_round, fills_store
from orchestrator.verification.real_fuzz.fill import fill_requests
from orchestrator.verification.real_fuzz.lasting import draw_lasting
from orchestrator.verification.real_fuzz.options import Options
from orchestrator.verification.real_fuzz.plan import MULTI_KINDS, plan_faults
from orchestrator.verification.real_fuzz.rare_events import rare_events_in
from orchestrator.verification.real_fuzz.runner import WorkloadOutcome
from orchestrator.verification.real_fuzz.summary import Summary
from orchestrator.verification.real_fuzz.wire_audit import WireAudit
from paxos.multi_protocol.commands import Command, Status
from paxos.multi_protocol.store import Store
from paxos.runner.multi.kv_interface import KvReply, KvRequest

NODES = ("n1", "n2", "n3", "n4", "n5")


def test_rounds_differ_and_their_settings_are_valid():
    rounds = [draw_round(1, number * ROUND_MS) for number in range(50)]
    assert rounds[0] == draw_round(1, ROUND_MS - 1) != draw_round(2, 0)
    assert len({drawn.faults for drawn in rounds}) > 40
    for name in rounds[0].settings:
        values = {drawn.settings[name] for drawn in rounds}
        assert BOUNDS[name][0] <= min(values) < max(values) <= BOUNDS[name][1]
    assert {fills_store(seed) for seed in range(20)} == {False, True}


def test_plan_has_only_the_faults_of_each_round():
    faults = plan_faults(1, NODES, 5, kinds_at=lambda at_ms: draw_round(1, at_ms).faults)
    faults = list(takewhile(lambda fault: fault.start_ms < 20 * ROUND_MS, faults))
    assert all(fault.kind in draw_round(1, fault.start_ms).faults for fault in faults)
    assert {fault.kind for fault in faults} == set(MULTI_KINDS)
    holds = [fault for fault in faults if fault.kind == "hold"]
    assert all(hold.held_kinds and hold.end_ms - hold.start_ms >= 1_000 for hold in holds)


def test_every_short_plan_has_a_power_loss():
    for seed in range(40):
        faults = plan_faults(
            seed, NODES[:3], 5, kinds_at=lambda ms, s=seed: draw_round(s, ms).faults
        )
        assert next(fault for fault in faults if fault.kind == "power_loss").start_ms < 5_000


def test_plan_waits_while_no_drawn_fault_is_possible():
    faults = plan_faults(1, NODES, 5, kinds_at=lambda _: ["long_absence"])
    assert next(faults).end_ms < next(faults).start_ms


def test_large_texts_are_never_drawn_with_small_messages():
    """Every command must fit in one message."""
    seeds = [seed for seed in range(100) if "message_bytes" in draw_limits(seed)]
    assert {draw_round(seed, 0).requests.texts for seed in seeds} == {"plain", "unusual"}


def test_fill_leaves_room_for_two_short_keys():
    store = Store()
    writes = [*((put.key, put.value) for put in fill_requests()), *((key, "v") for key in "abc")]
    results = [store.run(Command("s", n, "put", *write)) for n, write in enumerate(writes)]
    assert [r.status for r in results] == [*[Status.OK] * (len(writes) - 1), Status.STORE_FULL]


@pytest.mark.parametrize("count", [3, 4, 5, 9])
def test_lasting_faults_require_an_answer_from_exactly_the_guaranteed_nodes(count):
    members, kinds = [f"n{number}" for number in range(1, count + 1)], set()
    for seed in range(100):
        lasting = draw_lasting(seed, members)
        hit = [set(fault.nodes) for fault in lasting.faults]
        up = [node for node in members if {node} not in hit]
        reach = {node: {peer for peer in up if {node, peer} not in hit} for node in up}
        hubs = {node for node in up if 2 * len(reach[node]) > count}
        assert hit
        assert hubs
        assert set(lasting.must_answer) == {node for node in up if reach[node] & hubs}
        kinds.update(fault.kind for fault in lasting.faults)
    assert kinds == {"kill", "pause", "cut_link"}


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ({"event": "multi_promise_received", "last": 4}, ["paged_promise"]),
        ({"event": "multi_promise_received"}, []),
        ({"event": "multi_entries_received", "more": False, "last": 4}, []),
        ({"event": "slot_opened", "origin": "gap", "value": "[]"}, ["no_op"]),
        (
            {"event": "commands_answered", "results": [{"status": "store_full", "repeated": True}]},
            ["repeated_write", "store_full"],
        ),
    ],
)
def test_rare_events_are_read_from_the_log(line, expected):
    assert list(rare_events_in(line)) == expected


def audit_of(*events):
    """Return an audit that has read these events, each a name and its fields."""
    audit = WireAudit()
    for seq, (name, fields) in enumerate(events, start=1):
        audit.add_event({"node": "n1", "incarnation": 1, "seq": seq, "event": name, **fields})
    return audit


@pytest.mark.parametrize(("received", "is_wrong"), [("é ", False), ("é", True)])
def test_audit_compares_the_received_command_with_the_request(received, is_wrong):
    sent = {"op": "put", "key": "k", "value": "é "}
    command = sent | {"value": received, "session": "n1/original/1", "cause": "n1/1/1"}
    audit = audit_of(("command_invoked", sent), ("commands_received", {"commands": [command]}))
    assert bool(audit.problem()) == is_wrong


def test_audit_reports_a_rejected_peer_message():
    refused = {"method": "Exchange", "reason": "bad snapshot"}
    assert "bad snapshot" in audit_of(("request_refused", refused)).problem()


@pytest.mark.parametrize(
    ("key", "reply", "is_wrong"),
    [
        ("k", KvReply("failed", error_code="INVALID_ARGUMENT"), True),
        ("", KvReply("failed", error_code="INVALID_ARGUMENT"), False),
        ("", KvReply("ok"), True),
        ("k", KvReply("unknown", reason="n1 sent a malformed reply"), True),
        ("k", KvReply("unknown", error_code="DEADLINE_EXCEEDED"), False),
    ],
)
def test_audit_requires_that_exactly_the_invalid_requests_are_rejected(key, reply, is_wrong):
    audit = WireAudit()
    audit.add_reply(KvRequest("n1", "get", key, 1), reply)
    assert bool(audit.problem()) == is_wrong


@pytest.mark.parametrize(("not_checked", "code"), [([], 0), ([{"reason": "a disk"}], 3)])
def test_correct_nodes_do_not_pass_if_a_part_of_the_log_is_not_checked(not_checked, code):
    verdict = SimpleNamespace(verdict="ok", departed=False, unknown=[], not_checked=not_checked)
    options = Options("local", seed=1, rate=5, protocol="multi")
    assert (
        Summary(options, WorkloadOutcome(faults=Counter(kill=1)), verdict, Path()).exit_code == code
    )
