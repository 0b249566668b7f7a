"""A failing Multi-Paxos plan is shrunk to a plain one, and its report names what is wrong."""

import json

import pytest

from paxos.multi_protocol.store import Store
from paxos.simulator.multi.fuzz import run_plan, shrink
from paxos.simulator.multi.moves import Move, MultiPlan, Request, Role, Target
from paxos.variant_lookup import implementation_of

CHECKPOINTS = (("checkpoint_slot_count", 1),)
PUT = Request(Target(Role.ANY), "put", "a\x00", "v1ééé")
GRANT = Request(Target(Role.ANY), "grant", "", is_external=True, arguments=(("ttl_s", 2),))


def plan_of(*requests, settings=CHECKPOINTS, gap_us=1_000):
    moves = tuple(Move(gap_us, request) for request in requests)
    return MultiPlan(1, 5, settings, moves, checks_liveness=False)


def change_checkpoints(monkeypatch, change):
    dump = Store.dump

    def changed(store):
        data = json.loads(dump(store))
        change(data)
        return json.dumps(data, separators=(",", ":"), ensure_ascii=False)

    monkeypatch.setattr(Store, "dump", changed)


def test_shrinking_removes_nodes_settings_and_unusual_characters(monkeypatch):
    change_checkpoints(monkeypatch, lambda data: data["entries"].clear())
    least, _ = shrink(run_plan(plan_of(PUT, settings=(*CHECKPOINTS, ("window_slot_count", 1)))))
    (move,) = least.plan.commands
    assert (least.plan.node_count, least.plan.settings) == (3, CHECKPOINTS)
    assert (move.action.key, move.action.value) == ("a", "v1")
    assert "the key 'a' is missing" in least.verdict.violations[0].sentence
    assert {event["run"] for event in least.events if event["event"] == "run_started"} == {
        "fuzz-multi-default-seed-1"
    }


def test_checker_names_a_lease_that_checkpoints_omit(monkeypatch):
    change_checkpoints(monkeypatch, lambda data: data.pop("leases"))
    assert "lease 100000001" in run_plan(plan_of(GRANT)).verdict.violations[0].sentence


def test_checker_names_a_lease_that_ended_without_the_log():
    implementation = implementation_of("expire-without-log", protocol="multi")
    outcome = run_plan(plan_of(GRANT, PUT, gap_us=6_000_000), implementation)
    assert "lease 100000001 has ended" in outcome.verdict.violations[0].sentence


@pytest.mark.parametrize("lease", [[9, 1], [2, 9]])
def test_fuzzer_names_a_difference_that_no_digest_reveals(monkeypatch, lease):
    change_checkpoints(monkeypatch, lambda data: data["leases"].update({"100000001": lease}))
    difference = run_plan(plan_of(GRANT)).difference
    assert "the lease 100000001" in difference
    assert 'should be {"stamp": 1, "ttl_s": 2}' in difference
