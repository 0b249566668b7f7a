"""The web UI's display of the state that an earlier run left on the disks."""

import json

import pytest

from orchestrator.live.earlier_store import store_fields
from paxos.multi_protocol.commands import decode_batch
from paxos.multi_protocol.store import Store
from tests.support.web.nodejs import ask_node

SCRIPT = "multi/earlier_state.mjs"


def batch(number, key, value, op="put", **fields):
    command = {"session": "lab-1", "number": number, "op": op, "key": key, "value": value}
    return json.dumps([command | fields], separators=(",", ":"))


RED = {"slot": 1, "ballot": "1.n1", "value": batch(1, "colour", "red")}
LARGE = {"slot": 2, "ballot": "1.n1", "value": batch(2, "size", "large")}


def event(name, node="n1", seq=1, **fields):
    header = {"v": 1, "node": node, "incarnation": 2, "seq": seq, "at_ns": seq}
    return {**header, "event": name, **fields}


def stored(*batches):
    store = Store()
    for encoded in batches:
        store.run(*decode_batch(encoded))
    return store_fields(len(batches), store)


def shown(before, *lines):
    return ask_node(SCRIPT, {"ask": "log", "before": before, "lines": lines})


def opened(before):
    lines = [event("multi_round_persisted", slot=2, round=2, number=1)]
    return ask_node(SCRIPT, {"ask": "saved", "before": before, "lines": lines})


def test_running_nodes_show_their_slots_and_a_minority_vote_is_not_chosen():
    nodes = {
        "n1": {"promised": "1.n1", "applied_slot": 1, "proposals": [RED, LARGE]},
        "n2": {"promised": "1.n1", "applied_slot": 0, "proposals": [RED]},
        "n3": {"promised": "1.n1", "applied_slot": 1, "checkpoint_slot": 1, "proposals": []},
    }
    view = shown({"slot": 2, "nodes": nodes, "store": stored(RED["value"])})
    assert view["grid"] == [
        ["chosen", "empty", "empty"],
        ["applied", "accepted", "empty"],
        ["accepted", "empty", "empty"],
        ["snapshot", "empty", "empty"],
    ]
    assert view["ring"]["n1"]["accepted"] == {"ballot": "1.n1", "value": "size=large"}
    assert view["ring"]["n1"]["learned"] is None
    assert view["store"] == {"colour": "red"}


def test_restarted_node_shows_the_earlier_store_until_it_has_applied_its_slots():
    before = {"slot": 1, "nodes": {}, "store": stored(RED["value"])}
    recovered = event("multi_recovered", slot=0, promised="1.n1", accepted=[RED])
    assert shown(before, recovered)["earlierStore"] == {"colour": "red"}
    view = shown(before, recovered, event("slot_applied", seq=2, **RED))
    assert (view["earlierStore"], view["store"]) == (None, {"colour": "red"})
    assert not view["isBehindDisk"]


def test_saved_run_opens_on_the_last_recovered_slot():
    view = shown(None, event("multi_recovered", slot=0, promised="1.n1", accepted=[RED, LARGE]))
    assert (view["selected"], view["grid"][1]) == (2, ["accepted", "accepted", "empty"])
    assert view["isBehindDisk"]


def test_commands_continue_on_the_keys_and_sessions_of_a_checkpoint():
    swap = batch(3, "colour", "blue", op="cas", compare="version", expected=1)
    view = shown(
        {"slot": 2, "nodes": {}, "store": stored(RED["value"], LARGE["value"])},
        event("multi_recovered", slot=1, promised="1.n1", accepted=[LARGE]),
        event("slot_applied", seq=2, **LARGE),
        # This repeat must not raise the key's version.
        event("slot_applied", seq=3, slot=3, value=RED["value"]),
        event("slot_applied", seq=4, slot=4, value=swap),
    )
    assert view["store"] == {"colour": "blue", "size": "large"}


def test_large_store_lists_only_its_latest_keys():
    store = stored(*(batch(number, f"k{number}", "x" * 1000) for number in range(1, 101)))
    assert len(store["entries"]) < store["key_count"] == 100
    assert store["entries"][-1]["key"] == "k100"


def test_earlier_value_keeps_its_colour_when_a_new_value_prefers_the_same():
    def colours(before, proposed, values):
        lines = [
            event("propose_received", seq=seq, instance=2, request=seq, value=value, timeout_ms=1)
            for seq, value in enumerate(proposed, 1)
        ]
        request = {"ask": "colours", "before": before, "lines": lines, "values": values}
        return ask_node(SCRIPT, request)

    names = [f"v{number}" for number in range(40)]
    usual, *others = colours(None, ["apple"], ["apple", *names])
    rival = names[others.index(usual)]
    assert colours(None, [rival, "apple"], ["apple"]) != [usual]
    before = {"nodes": {"n1": {"accepted": {"ballot": "1.n1", "value": "apple"}}}}
    apple, other = colours(before, [rival, "apple"], ["apple", rival])
    assert apple == usual != other


def test_disk_shows_its_earlier_state_until_the_node_writes():
    old = {"promised": "1.n1", "accepted": {"ballot": "1.n1", "value": "apple"}}
    new = old | {"promised": "2.n1"}
    prepare = {"instance": 1, "from": "n1", "ballot": "2.n1", "after": {"acceptor": new}}
    lines = [
        event("earlier_state", node="orchestrator", of="n1", instance=1, learned=None, **old),
        event("prepare_received", seq=2, **prepare),
        event("state_persisted", seq=3, instance=1, record="acceptor", **new),
    ]
    assert ask_node("live/earlier_acceptors.mjs", lines) == [
        {"memory": old, "disk": old},
        {"memory": new, "disk": old},
        {"memory": new, "disk": new},
    ]


def test_saved_run_starts_from_the_state_in_its_description():
    nodes = {"n1": {"promised": "1.n1", "leads": None, "applied_slot": 1, "proposals": [RED]}}
    before = {"slot": 1, "nodes": nodes, "store": stored(RED["value"])}
    assert opened(before) == {"store": {"colour": "red"}}


@pytest.mark.parametrize(
    "before",
    [None, {}, {"nodes": {"n1": 5}}, {"nodes": {}, "slot": "1"}, {"nodes": {}, "store": {}}],
)
def test_invalid_earlier_state_in_a_saved_run_is_reported(before):
    assert "run.json is invalid" in opened(before)["error"]
