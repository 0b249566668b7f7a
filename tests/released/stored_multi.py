"""Multi-Paxos inputs for ``write_multi_data.py``: scenarios, recipes and live commands.

When a format gains a feature, use the feature here, so that the next release records it.
The outcome of a request must follow from the steps before it, and never from a race.
"""

from importlib.metadata import version
from typing import Any, Final

from paxos.events import event_id_of
from paxos.runner.recipe_commands import MAX_EVENTS
from tests.released.stored import STEPS_BY_NODE_STATE, Recipe, Scenario, in_full
from tests.support.core.sandbox_recipes import events_of, fork, played, recipe

VARIANT: Final = "no-sessions"
"""The broken variant that a scenario, a recipe and the fuzzer run."""


def _put(key: str, value: str, at: str = "n1", **more: Any) -> dict[str, Any]:
    return {"put": {"key": key, "value": value, "at": at, **more}}


def _deliver(kind: str, source: str, to: str, **more: Any) -> dict[str, Any]:
    return {"deliver": {"kind": kind, "from": source, "to": to, **more}}


_PHASES: Final = [
    _deliver(kind, *ends, slot=1, ballot="1.n1")
    for request, reply in (("prepare", "promise"), ("accept", "accepted"))
    for node in ("n2", "n3")
    for kind, ends in ((request, ("n1", node)), (reply, (node, "n1")))
]
"""The deliveries with which n1 becomes the leader and gets slot 1 chosen."""

STORE: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "Every request, a checkpoint and a restart",
    "nodes": 3,
    "settings": {"checkpoint_slot_count": 4, "election_timeout_ms": 5_000},
    "steps": [
        {"say": "n1 becomes the leader.", **_put("fruit", "apple", name="apple")},
        {"cas": {"name": "swap", "key": "fruit", "expected": "apple", "value": "pear", "at": "n2"}},
        {"cas": {"name": "taken", "key": "fruit", "expected": None, "value": "plum", "at": "n1"}},
        {"retry": {"name": "again", "of": "apple", "at": "n3"}},
        {"delete": {"name": "missing", "key": "nut", "at": "n1"}},
        {"applied": {}},
        {"kill": "n3"},
        {"start": "n3"},
        {"get": {"name": "read", "key": "fruit", "at": "n1", "timeout_ms": 60_000}},
        {"applied": {"by": ["n3"]}, "limit_s": 60},
    ],
    "expectations": [
        {"answer": {"of": "swap", "swapped": True, "value": "apple", "revision": 3}},
        {"answer": {"of": "taken", "swapped": False}, "fact": "the key already exists"},
        {"answer": {"of": "missing", "found": False}},
        {"answer": {"of": "read", "outcome": ["ok"], "value": "pear"}},
    ],
    "must_happen": [
        {"fact": "n1 compacted", "lines": {"event": "checkpoint_persisted", "node": "n1"}}
    ],
    "notice": "The retry does not bring apple back.",
}

FAULTS: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "Every fault, and every change of a disk",
    "predict": "Is a write lost?",
    "nodes": [3, 5],
    "settings": {
        "election_timeout_ms": 500,
        "resend_interval_ms": 50,
        "window_slot_count": 4,
        "batch_command_count": 8,
        "message_value_count": 2,
        "checkpoint_slot_count": 4,
        "checkpoint_bytes": 65_536,
    },
    "steps": [
        {"hold": {"name": "late", "from": "n1", "to": "n3", "kinds": ["accept"], "slot": 1}},
        _put("fruit", "apple", name="first", background=True),
        {"wait": {"event": "multi_accepted_sent", "node": "n2", "slot": 1}},
        {"await": ["first"]},
        {"release": {"name": "late"}},
        {"applied": {"slot": 1}},
        {"drop": {"name": "loss", "from": "n1", "kinds": "commit", "percent": 40}},
        {"delay": {"name": "slow", "delay_ms": 2, "delay_most_ms": 9}},
        {"duplicate": {"name": "twice", "kinds": ["accepted", "forward"], "percent": 90}},
        {"reorder": {"name": "mixed", "percent": 50, "delay_most_ms": 20}},
        {"cut_one_way": {"name": "one-way", "from": "n3", "to": "n2"}},
        {"workload": {"name": "load", "clients": 2, "operations": 6, "keys": 2, "seed": 3}},
        {"heal": "all"},
        {"configure": {"checkpoint_slot_count": 2}},
        {"partition": [["n1", "n2"], ["n3"]]},
        _put("fruit", "pear"),
        {"heal": "all"},
        {"isolate": "n3"},
        {"heal": ["isolate"]},
        {"cut": ["n2", "n3"]},
        {"heal": ["cut"]},
        {"repeat": {"times": 2, "steps": [{"pause": "n2"}, {"resume": "n2"}]}},
        {"stop": "n3"},
        {"start": "n3"},
        {"power_loss": "all"},
        {"start": "all"},
        {"failpoint": {"node": "n3", "point": "before_sync", "kind": "accept", "power": True}},
        _put("nut", "pecan"),
        {"exits": {"node": "n3", "code": 137}},
        {"disk_fault": {"node": "n3", "fault": "corrupt"}},
        {"refuses": "n3"},
        {"replace": {"node": "n3", "name": "swap", "timeout_ms": 60_000}},
        {"new_disk": "n3"},
        {"kill": "n3"},
        {"restore_disk": "n3"},
        {"start": "n3"},
        {"get": {"name": "read", "key": "fruit", "at": "n2"}},
        {"delete": "nut"},
        {"applied": {}},
    ],
    "expectations": [{"answer": {"of": "read", "value": "pear"}}],
    "must_happen": [
        {
            "fact": "n3 was replaced",
            "lines": {"event": "replacement_finished", "of": "n3", "outcome": "ok"},
        }
    ],
    "show": [[{"event": "disk_changed", "change": "new"}, {"event": "replacement_finished"}]],
    "notice": "No write is lost.",
}

MANUAL: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "Manual delivery",
    "nodes": 3,
    "manual": True,
    "steps": [
        _put("fruit", "apple", name="apple"),
        *_PHASES,
        _deliver("accept", "n1", "n2", slot=1, again=True),
        {"await": "apple"},
        {"fire": {"node": "n1", "timer": "resend"}},
        {"new_disk": "n3"},
        {"admit": {"node": "n3", "at": "n1"}},
    ],
    "expectations": [{"answer": {"of": "apple", "found": False}}],
    "must_happen": [{"fact": "n1 applied it", "lines": {"event": "slot_applied", "node": "n1"}}],
    "notice": "A write needs both phases.",
}

BROKEN: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "A retried write is applied twice",
    "variant": VARIANT,
    "breaks": "L3",
    "nodes": 3,
    "steps": [
        _put("fruit", "apple", name="apple"),
        _put("fruit", "pear"),
        {"retry": {"of": "apple", "at": "n1"}},
        {"get": {"name": "read", "key": "fruit", "at": "n1"}},
        {"applied": {}},
    ],
    "expectations": [{"answer": {"of": "read", "value": "apple"}}],
    "notice": "The write of pear is lost.",
}

_LOCK_STEPS: Final[list[dict[str, Any]]] = [
    {"lock": {"key": "account", "holder": "A", "ttl_s": 2, "at": "n1"}},
    {"watch": {"key": "account", "revision": 3, "at": "n2"}},
    {"lock": {"key": "account", "holder": "B", "ttl_s": 3_600, "at": "n1"}},
    {"renew": {"holder": "B", "at": "n1"}},
    _put("balance", "150", name="current", fence="B"),
    _put("balance", "110", name="expired", fence="A"),
    {"unlock": {"holder": "B", "at": "n1"}},
]

LOCKS: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "A lease expires, and a watch reports it",
    "nodes": 3,
    "steps": [*_LOCK_STEPS, {"applied": {}}],
    "expectations": [
        {"answer": {"of": "current", "swapped": True}},
        {"answer": {"of": "expired", "swapped": False}},
    ],
    "must_happen": [
        {"fact": "a lease expired", "lines": {"event": "slot_opened", "commands.0.op": "expire"}}
    ],
    "notice": "The write with the old fencing token fails.",
}

FLOW_CONTROL: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "A large Accept is repeated only after a Pong",
    "nodes": 3,
    "settings": {"election_timeout_ms": 5_000},
    "steps": [
        {"drop": {"name": "loss", "to": ["n2", "n3"], "kinds": "accept", "percent": 100}},
        _put("fruit", "apple" * 1_000, name="large", background=True),
        {"wait": {"event": "multi_pong_received", "node": "n1"}},
        {"heal": "all"},
        {"await": ["large"]},
        {"applied": {}},
    ],
    "expectations": [{"answer": {"of": "large", "outcome": ["ok"]}}],
    "must_happen": [{"fact": "n1 sent a Ping", "lines": {"event": "multi_ping_sent"}}],
    "notice": "The Pong shows that the Accept was lost.",
}

PRE_VOTE: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "A node without a link to the leader uses a relay",
    "nodes": 3,
    "steps": [
        _put("fruit", "apple"),
        {"cut": ["n1", "n3"]},
        {"delay": {"name": "slow", "kinds": ["prevote", "route"], "delay_ms": 2}},
        _put("fruit", "pear", "n3", name="relayed", timeout_ms=60_000),
        {"heal": "all"},
        {"applied": {}},
    ],
    "expectations": [{"answer": {"of": "relayed", "outcome": ["ok"]}}],
    "must_happen": [
        {"fact": "n3 got a route", "lines": {"event": "multi_route_received", "node": "n3"}}
    ],
    "notice": "The write of n3 reaches the leader through n2.",
}

WITHOUT_PRE_VOTE: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "Without the pre-vote, a minority starts a ballot",
    "nodes": 3,
    "pre_vote": False,
    "steps": [
        _put("fruit", "apple"),
        {"applied": {}},
        {"isolate": "n3"},
        _put("fruit", "pear", "n3", name="late", background=True, timeout_ms=60_000),
        {"wait": {"event": "multi_round_persisted", "node": "n3"}},
        {"heal": "all"},
        {"await": ["late"]},
        {"applied": {}},
    ],
    "expectations": [{"answer": {"of": "late", "outcome": ["ok"]}}],
    "must_happen": [
        {"fact": "n3 started a ballot", "lines": {"event": "multi_round_persisted", "node": "n3"}}
    ],
    "notice": "n3 starts a ballot although it has no majority.",
}

FORCED_ELECTION: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "An election timer that is not set starts phase 1",
    "nodes": 3,
    "manual": True,
    "steps": [
        {"fire": {"node": "n2", "timer": "election"}},
        _deliver("prepare", "n2", "n3", ballot="1.n2"),
    ],
    "expectations": [],
    "must_happen": [
        {"fact": "n3 promised", "lines": {"event": "multi_promise_sent", "node": "n3"}}
    ],
    "notice": "No client has sent a request.",
}

LEADER_AS_TARGET: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "Faults name the leader by its role",
    "nodes": 3,
    "steps": [
        _put("fruit", "apple"),
        {"applied": {}},
        {"pause": "leader"},
        {"resume": "all"},
        {"kill": "leader"},
        {"kill": "all"},
        {"start": "all"},
        _put("fruit", "pear", "n2", name="later"),
        {"applied": {}},
    ],
    "expectations": [{"answer": {"of": "later", "outcome": ["ok"]}}],
    "must_happen": [{"fact": "n2 applied it", "lines": {"event": "slot_applied", "node": "n2"}}],
    "notice": "The cluster accepts writes after all its nodes have restarted.",
}

NODE_STATES: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "Steps without effect, and a wait for a new leader",
    "nodes": 3,
    "pre_vote": True,
    "steps": [
        *STEPS_BY_NODE_STATE,
        _put("fruit", "apple"),
        {"applied": {}},
        {"kill": "n1"},
        _put("fruit", "pear", "n2", name="later", background=True, timeout_ms=60_000),
        {"wait": {"event": "leader_elected"}, "new": True},
        {"await": ["later"]},
    ],
    "expectations": [{"answer": {"of": "later", "outcome": ["ok"]}}],
    "must_happen": [{"fact": "n3 exited", "lines": {"event": "node_exited", "of": "n3"}}],
    "notice": "A step without effect passes, and another node takes over from n1.",
}

VOTERS: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "Every form of a change of the voters",
    "world": "local",
    "nodes": 3,
    "settings": {"election_timeout_ms": 5_000},
    "steps": [
        _put("fruit", "apple"),
        {"remove": "n3"},
        {"replace": "n3"},
        {"add": ["n3"]},
        {"remove": {"nodes": ["n2", "n3"], "name": "shrink", "background": True}},
        {"await": ["shrink"]},
        {"add": {"nodes": "n2", "timeout_ms": 60_000}},
        {"applied": {}},
        {"add": {"nodes": ["n3"], "at": ["n1"]}},
        {"wait": {"event": "epoch_started", "node": "n1", "epoch": 6}},
        {"isolate": "n3", "name": "alone"},
        {"get": {"name": "read", "key": "fruit", "at": "n1"}},
        {"heal": ["alone"]},
        {"applied": {}},
    ],
    "expectations": [{"answer": {"of": "read", "value": "apple"}}],
    "must_happen": [
        {
            "fact": "n3 was replaced while it was a spare",
            "lines": [
                {"event": "epoch_started", "node": "n1", "voters": {"contains": "n2"}},
                {"event": "replacement_finished", "of": "n3", "spare": True},
            ],
        }
    ],
    "notice": "The write outlasts five changes and a replacement.",
}

END_STATE: Final[Scenario] = {
    "version": 1,
    "protocol": "multi",
    "title": "Deliveries to and from several nodes, and the voters at the end",
    "nodes": 3,
    "manual": True,
    "steps": [
        _put("fruit", "apple", name="apple"),
        {"deliver": {"kind": "prepare", "from": "n1", "to": ["n2", "n3"]}},
        {"deliver": {"kind": "promise", "from": ["n2", "n3"], "to": "n1"}},
    ],
    "expectations": [{"voters": ["n1", "n2", "n3"]}],
    "notice": "Without a change, all nodes vote.",
}

SCENARIOS: Final = {
    "store": STORE,
    "faults": FAULTS,
    "manual": MANUAL,
    "broken": BROKEN,
    "locks": LOCKS,
    "flow-control": FLOW_CONTROL,
    "pre-vote": PRE_VOTE,
    "without-pre-vote": WITHOUT_PRE_VOTE,
    "forced-election": FORCED_ELECTION,
    "leader-as-target": LEADER_AS_TARGET,
    "node-states": NODE_STATES,
    "voters": VOTERS,
    "end-state": END_STATE,
}
"""The scenarios, by file name."""

LIVE_ON_THE_SAME_DISKS: Final = {
    "new": (
        "put fruit apple --at n1",
        "put nut pecan --at n2",
        "cas fruit apple pear",
        "applied",
    ),
    "checkpoint": (
        "configure --checkpoint-slot-count 4",
        "put grüße 你好",
        "delete nut",
        "cas lock mine --absent",
        "get fruit",
        "put berry currant",
        "applied",
    ),
    "replaced": (
        "replace n3",
        "kill n2",
        "put fruit plum --at n1",
        "start n2",
        "get lock --at n1",
        "applied",
    ),
}
"""The commands of consecutive live runs. The disks are recorded after each, under its name."""

LIVE_WITH_SPARES: Final = {
    "voters": (
        "put fruit apple --at n1",
        "remove n2 n3",
        "put nut pecan --at n2",
        "add n3",
        "put berry currant --at n3",
        "applied",
    ),
    "voters-kept": ("put fruit pear --at n2", "remove n1", "put herb basil --at n1", "applied"),
}
"""Consecutive live runs that change the voters: to n1 and n3, and then to n3 alone."""

LIVE_VOTE_FOR_CHANGE: Final = (
    "remove n3 --at n1",
    "deliver prepare n1 n2",
    "deliver prepare n1 n3",
    "deliver promise n2 n1",
    "deliver promise n3 n1",
    "deliver accept n1 n2",
    "deliver accept n1 n3",
)
"""The commands of a manual live run that ends when a change is chosen, but not yet learned."""

LIVE_WITH_LEASES: Final = {
    "leases": (
        "lock account A --ttl-s 3600 --at n1",
        "renew A",
        "put balance 100 --fence A",
        "watch account 2",
        "applied",
    ),
    "leases-checkpoint": (
        "configure --checkpoint-slot-count 2",
        "lock door B --ttl-s 3600 --at n1",
        "lock gate C --ttl-s 3600",
        "unlock C",
        "applied",
    ),
}
"""Consecutive live runs that write disk format 4: first in votes, then in a checkpoint."""

TRANSACTION: Final = r"""version("missing") = "0"

del old/ --prefix
put "binary\xff" "\x00\xfe"
get account

get missing

"""
"""Input for ``etcdctl txn``, with a range delete and binary data."""

LIVE_WITH_REVISIONS: Final = {"revisions": 500, "revisions-checkpoint": 1}
"""Consecutive live runs that write disk format 5, each with its ``checkpoint_slot_count``."""

LIVE_PARTS: Final = (
    "put fruit apple --at n1",
    "isolate n3",
    "workload --clients 1 --operations 8 --at n1",
    "put nut pecan --at n1",
    "heal",
    "remove n3",
    "workload --clients 1 --operations 8 --at n1",
    "get fruit --at n1",
    "applied",
)
"""The commands of a live run in several parts. One part ends during a fault, and one with a spare."""


def recipes() -> dict[str, Recipe]:
    """Return recipes by name, with every field that the web UI writes."""
    apple, pear = _put("fruit", "apple", name="apple"), _put("fruit", "pear", "n2")
    read = {"get": {"key": "fruit", "at": "n2"}}
    requests = _when_idle(
        apple,
        {"cas": {"key": "fruit", "expected": "apple", "value": "pear", "at": "n3"}},
        {"retry": {"of": "apple", "at": "n2"}},
        {"workload": {"clients": 2, "operations": 4}},
        {"delete": {"key": "fruit", "at": "n1"}},
        read,
    )
    found = {
        "requests": requests,
        "leader crash": _when_idle(apple, {"kill": "n1"}, pear, {"start": "all"}, read, nodes=5),
        "failover": _when_idle(apple, {"kill": "n1"}, pear, read),
        "isolated leader": _when_idle(apple, {"isolate": "n1"}, pear, {"heal": "all"}, read),
        "replace": _when_idle(
            apple,
            {"replace": "n3"},
            {"restart": "n1"},
            pear,
            settings={"checkpoint_slot_count": 2},
        ),
        "not possible": _when_idle(apple, {"start": "n1"}, {"resume": "n2"}, read),
        "manual": _when_idle(apple, *_PHASES, {"automatic": True}, read, manual=True),
        "manual from there": _when_idle(apple, {"by_hand": True}, pear, {"automatic": True}, read),
        "variant": _when_idle(apple, pear, {"retry": {"of": "apple"}}, read, variant=VARIANT),
        "locks": _when_idle(*_LOCK_STEPS[2:5], {"watch": {"key": "account", "revision": 2}}),
        "mid-flight": _mid_flight(),
        "fork": fork(requests, 20, {"isolate": "n3"}),
        "scenario": recipe(scenario="multi/retried-write", nodes=3, **_release()),
        "after a scenario": recipe((MAX_EVENTS, read), scenario="multi/spares", **_release()),
        "voters": _when_idle(
            apple,
            {"remove": ["n2", "n3"]},
            pear,
            # A node's menu produces this form.
            {"add": {"nodes": ["n3"], "at": ["n1"]}},
            read,
            seed=5,
        ),
    }
    return {name: in_full(made) for name, made in found.items()}


def _release() -> dict[str, str]:
    """Return the field with which the web UI names its release in a Multi-Paxos recipe."""
    return {"release": version("paxos-lab")}


def _mid_flight() -> Recipe:
    """Build a recipe that drops an Accept, and writes another key before the first reply."""
    write, fields = (4, _put("fruit", "apple")), {"nodes": 3, "protocol": "multi", **_release()}
    after, accept = next(
        (count, event)
        for count, event in enumerate(events_of(played(write, **fields)), start=1)
        if event["event"] == "multi_accept_sent" and event["to"] == "n3"
    )
    drop = {"drop_message": event_id_of(accept)}
    return recipe(write, (after, drop), (after, _put("nut", "pecan")), **fields)


def _when_idle(*steps: dict[str, Any], **fields: Any) -> Recipe:
    """Build a recipe whose commands are each given when the cluster is idle."""
    commands = [(MAX_EVENTS, step) for step in steps]
    return recipe(*commands, **{"nodes": 3, "protocol": "multi", **_release(), **fields})
