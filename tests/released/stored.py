"""Inputs for ``write_data.py``: scenarios, recipes, questions, live commands and a faulty acceptor.

When a format gains a feature, use the feature here, so that the next release records it.
"""

from typing import Any, Final

from orchestrator.course.assets.core_archive import scenario_data
from paxos.events import event_id_of
from paxos.sandbox.api import reach
from tests.support.core.sandbox_recipes import APPLE, MANY, PEAR, events_of, fork, played, recipe

Scenario = dict[str, Any]
Recipe = dict[str, Any]

LONG: Final = 800
"""Repetitions of a word in a long value. A few such values fill a disk segment."""

EVERY_VERB: Final[Scenario] = {
    "version": 1,
    "title": "Every verb that needs no hand",
    "predict": "Which of them can cost safety?",
    "nodes": [3, 5],
    "instances": ["held", "rough", "apart", "hurt"],
    "settings": {"number_scheme": "rounds", "patience_ms": 3_000, "own_ballots": True},
    "steps": [
        {
            "say": "n1's Accepts to n3 wait.",
            "hold": {"name": "late", "from": "n1", "to": "n3", "kinds": ["accept"]},
        },
        {
            "propose": {
                "name": "first",
                "at": "n1",
                "value": "apple",
                "instance": "held",
                "background": True,
                "timeout_ms": 20_000,
            }
        },
        {"wait": {"event": "message_held", "instance": "held", "to": "n3"}, "limit_s": 30},
        {"release": {"name": "late", "first": 1, "kinds": "accept", "to": ["n3"]}},
        {"await": ["first"]},
        {"release": {"name": "late"}},
        {"learned": {"by": "all", "instance": "held", "value": "apple"}},
        {
            "say": "A rough network.",
            "drop": {"name": "loss", "from": "n2", "kinds": "learn", "percent": 40},
        },
        {"delay": {"name": "slow", "instance": "rough", "delay_ms": 2, "delay_most_ms": 9}},
        {"duplicate": {"name": "twice", "kinds": ["promise"], "percent": 90, "copies": 2}},
        {"reorder": {"name": "mixed", "percent": 50, "delay_most_ms": 20}},
        {"cut_one_way": {"name": "deaf", "from": "n3", "to": "n1"}},
        {"configure": {"backoff": True, "backoff_base_ms": 20, "backoff_most_ms": 400}},
        {"propose": {"name": "pear", "at": "n2", "value": "pear", "instance": "rough"}},
        {"heal": ["loss", "slow", "twice", "mixed", "deaf"]},
        {"say": "Walls.", "partition": [["n1", "n2"], ["n3"]]},
        {"propose": {"at": "n1", "value": "plum", "instance": "apart"}},
        {"heal": "all"},
        {"isolate": "n3"},
        {"heal": ["isolate"]},
        {"cut": ["n1", "n3"]},
        {"heal": ["cut"]},
        {"pause": "n3"},
        {"resume": "n3"},
        {"repeat": {"times": 2, "steps": [{"pause": "n2"}, {"resume": "n2"}]}},
        {"say": "Ends and beginnings.", "kill": ["n3"]},
        {"start": "n3"},
        {"stop": "n3"},
        {"start": "n3"},
        {"power_loss": "all"},
        {"start": "all"},
        {
            "failpoint": {
                "node": "n3",
                "point": "before_sync",
                "kind": "accept",
                "instance": "hurt",
                "power": True,
            }
        },
        {"propose": {"at": "n2", "value": "fig", "instance": "hurt"}},
        {"exits": {"node": "n3", "code": 137}},
        {"disk_fault": {"node": "n3", "fault": "corrupt"}},
        {"refuses": "n3"},
        {"measure": {"row": "two of three", "at": "n1", "proposals": 2, "every_ms": 5}},
    ],
    "expectations": [
        {"answer": {"of": "first", "outcome": "ok", "value": "apple", "yours": True}},
        {"answer": {"of": "fig", "outcome": ["ok", "unknown"]}, "fact": "two are enough"},
        {"learned": {"by": ["n1", "n2"], "instance": "hurt", "value": "fig"}},
        {
            "measured": {
                "row": "two of three",
                "figure": "success_percent",
                "least": 50,
                "most": 100,
            }
        },
    ],
    "must_happen": [
        {
            "fact": "three accepted what n1 had been promised, and n3 refused its disk",
            "lines": [
                {"event": "promise_received", "node": "n1", "instance": "held", "ballot": "$won"},
                {"event": "accepted_sent", "ballot": "$won", "count": 3, "each": "node"},
                {"absent": {"event": "nack_sent", "instance": "held"}},
                {"event": "prepare_sent", "ballot": {"above": "$won"}, "instance": "hurt"},
                {"event": "node_exited", "of": "n3", "exit_code": 3, "reason": "*"},
            ],
        },
        {
            "fact": "n3 was stopped",
            "lines": {
                "event": "fault_applied",
                "detail.fault": None,
                "evidence": {"contains": "0"},
            },
        },
    ],
    "notice": "None: all of them together cost time.",
    "broken_by": ["reply-before-write"],
}

BY_HAND: Final[Scenario] = {
    "version": 1,
    "title": "Every verb that is a hand",
    "nodes": 3,
    "manual": True,
    "steps": [
        {"propose": {"name": "apple", "at": "n1", "value": "apple"}},
        {"deliver": {"kind": "prepare", "from": "n1", "to": "n2", "ballot": "1.n1"}},
        {
            "deliver": {
                "kind": "promise",
                "from": "n2",
                "to": "n1",
                "ballot": "1.n1",
                "accepted": "none",
                "instance": "fruit",
            }
        },
        {"deliver": {"kind": "prepare", "from": "n1", "to": "n2", "ballot": "1.n1", "again": True}},
        {"fire": {"node": "n1", "timer": "patience", "instance": "fruit"}},
    ],
    "expectations": [],
    "must_happen": [{"fact": "it waited in vain", "lines": {"event": "timeout_fired"}}],
    "notice": "A hand needs no time.",
}

DISKS: Final[Scenario] = {
    "version": 1,
    "title": "Three disks with a past",
    "nodes": 3,
    "instances": ["chosen", "promised", "late", "open"],
    "settings": {"patience_ms": 60_000, "own_ballots": False},
    "steps": [
        {"propose": {"at": "n1", "value": "apple", "instance": "chosen"}},
        {"learned": {"by": "all", "instance": "chosen"}},
        {"say": "n2 and n3 promise, and hear no more of it.", "kill": "n2"},
        {"start": "n2"},
        {"hold": {"name": "kept", "from": "n1", "kinds": "accept", "instance": "promised"}},
        {
            "propose": {
                "at": "n1",
                "value": "pear",
                "instance": "promised",
                "background": True,
                "timeout_ms": 500,
            }
        },
        {"wait": {"event": "message_held", "instance": "promised", "count": 2, "each": "to"}},
        {"stop": "n2"},
        {"start": "n2"},
        {"propose": {"at": "n3", "value": "plum", "instance": "late"}},
        {"learned": {"by": "all", "instance": "late"}},
        {"say": "n1 ends, and what it pursued with it.", "kill": "n1"},
    ],
    "expectations": [{"learned": {"by": "all", "instance": "late", "value": "plum"}}],
    "must_happen": [
        {"fact": "n2 came back twice", "lines": {"event": "node_ready", "node": "n2", "count": 2}}
    ],
    "notice": "An acceptor is what its disk holds.",
}

LONG_VALUES: Final[Scenario] = {
    "version": 1,
    "title": "Values that fill a segment",
    "nodes": 3,
    "instances": ["one", "two"],
    "steps": [
        {"propose": {"at": "n1", "value": "apple " * LONG, "instance": "one", "name": "one"}},
        {"propose": {"at": "n2", "value": "pear " * LONG, "instance": "two", "name": "two"}},
        {"learned": {"by": "all", "instance": "one"}},
        {"learned": {"by": "all", "instance": "two"}},
    ],
    "expectations": [],
    "must_happen": [{"fact": "both were learned", "lines": {"event": "value_learned", "count": 6}}],
    "notice": "The last record of a full segment names the next one.",
}

TORN: Final[Scenario] = {
    "version": 1,
    "title": "A record that is torn, and nobody left to say so",
    "nodes": 3,
    "settings": {"patience_ms": 60_000, "own_ballots": False},
    "steps": [
        {"disk_fault": {"node": "n3", "fault": "tear"}},
        {"failpoint": {"node": "n3", "point": "before_sync", "kind": "accept", "power": True}},
        {"propose": {"at": "n1", "value": "apple"}},
        {"exits": "n3"},
    ],
    "expectations": [{"answer": {"of": "apple", "outcome": "ok"}}],
    "must_happen": [{"fact": "n3 lost power", "lines": {"event": "failpoint_hit", "node": "n3"}}],
    "notice": "What n3 had written of its acceptance was not synced.",
}

QUORUMS: Final[Scenario] = {
    "version": 1,
    "title": "Three Promises, and one acceptance",
    "nodes": 3,
    "quorums": [3, 1],
    "settings": {"patience_ms": 60_000, "own_ballots": False},
    "steps": [
        {"drop": {"name": "loss", "to": ["n2", "n3"], "kinds": "accept", "percent": 100}},
        {"propose": {"at": "n1", "value": "apple"}},
        {"learned": {"by": "all", "value": "apple"}},
    ],
    "expectations": [{"answer": {"of": "apple", "outcome": "ok"}}],
    "must_happen": [{"fact": "n1 accepted", "lines": {"event": "accepted_sent", "node": "n1"}}],
    "notice": "A checker that assumes majorities would report a violation.",
}

STOPS: Final[Scenario] = {
    "version": 1,
    "title": "Two stops",
    "nodes": 3,
    "steps": [
        {"say": "n3 is isolated.", "isolate": "n3", "look": "No node has promised anything."},
        {"propose": {"at": "n1", "value": "apple"}, "look": "n1 and n2 have accepted apple."},
        {"say": "The partition heals.", "heal": "all"},
        {"learned": {"by": "all", "value": "apple"}},
    ],
    "expectations": [{"answer": {"of": "apple", "outcome": "ok"}}],
    "must_happen": [{"fact": "n3 learned", "lines": {"event": "value_learned", "node": "n3"}}],
    "notice": "With --step, the run waits after each step that has `look`.",
}

STAGED: Final[Scenario] = {
    "version": 1,
    "title": "A chosen round, and deliveries without a ballot",
    "nodes": 3,
    "manual": True,
    "steps": [
        {"next_round": {"node": "n1", "round": 5, "instance": "fruit"}},
        {"propose": {"at": "n1", "value": "apple"}},
        {"deliver": {"kind": "prepare", "from": "n1", "to": ["n3", "n2"]}},
        {"deliver": {"kind": "promise", "from": "n2", "to": "n1"}},
    ],
    "expectations": [],
    "must_happen": [
        {"fact": "n1 used round 5", "lines": {"event": "promise_received", "ballot": "5.n1"}}
    ],
    "notice": "A proposer may skip rounds.",
}

END_STATE: Final[Scenario] = {
    "version": 1,
    "title": "Deliveries from several senders, and the state at the end",
    "nodes": 3,
    "manual": True,
    "instances": ["fruit", "unused"],
    "steps": [
        {"propose": {"at": "n1", "value": "apple"}},
        {"deliver": {"kind": "prepare", "from": "n1", "to": ["n2", "n3"]}},
        {"deliver": {"kind": "promise", "from": ["n2", "n3"], "to": "n1"}},
        {"deliver": {"kind": "accept", "from": "n1", "to": ["n2", "n3"]}},
        {"propose": {"at": "n3", "value": "pear"}},
        {"deliver": {"kind": "prepare", "from": "n3", "to": "n2"}},
    ],
    "expectations": [
        {"chosen": {"value": "apple", "instance": "fruit"}},
        {"not_chosen": {"value": "pear"}},
        {"not_chosen": {"instance": "unused"}},
        {"acceptor": {"of": "n2", "promised": "1.n3", "accepted": "1.n1", "value": "apple"}},
        {"acceptor": {"of": "n2", "promised": "none", "accepted": "none", "instance": "unused"}},
    ],
    "notice": "apple is chosen, although no Accepted has been delivered.",
}

STEPS_BY_NODE_STATE: Final[list[dict[str, Any]]] = [
    {"start": "n3"},
    {"resume": "n3"},
    {"pause": "n3"},
    {"pause": "n3"},
    {"stop": "n3"},
    {"stop": "n3"},
    {"kill": "n3"},
    {"power_loss": "n3"},
    {"start": "n3"},
    {"start": "all"},
]
"""Each step in a state in which it has no effect, and ``stop`` for a paused node."""

NODE_STATES: Final[Scenario] = {
    "version": 1,
    "title": "Steps without effect, and a paused node that is stopped",
    "nodes": 3,
    "steps": [
        *STEPS_BY_NODE_STATE,
        {"propose": {"at": "n3", "value": "apple"}},
        {"learned": {"by": "all", "value": "apple"}},
    ],
    "expectations": [{"answer": {"of": "apple", "outcome": "ok"}}],
    "must_happen": [{"fact": "n3 exited", "lines": {"event": "node_exited", "of": "n3"}}],
    "notice": "A step without effect passes.",
}

NAMED_CUTS: Final[Scenario] = {
    "version": 1,
    "title": "Cuts with names, and a default world and seed",
    "world": "sim",
    "seed": 11,
    "nodes": 5,
    "steps": [
        {"isolate": "n4", "name": "four"},
        {"isolate": "n5", "name": "five"},
        {"cut": ["n2", "n3"], "name": "link"},
        {"partition": [["n1", "n2", "n3"], ["n4", "n5"]], "name": "halves"},
        {"propose": {"at": "n1", "value": "apple"}},
        {"heal": ["four", "link", "halves"]},
        {"learned": {"by": ["n4"], "value": "apple"}},
    ],
    "expectations": [{"answer": {"of": "apple", "outcome": "ok"}}],
    "must_happen": [{"fact": "n4 learned", "lines": {"event": "value_learned", "node": "n4"}}],
    "notice": "n5 stays isolated after n4 has been reconnected.",
}

SCENARIOS: Final = {
    "every-verb": EVERY_VERB,
    "by-hand": BY_HAND,
    "disks": DISKS,
    "long-values": LONG_VALUES,
    "torn": TORN,
    "quorums": QUORUMS,
    "stops": STOPS,
    "staged": STAGED,
    "end-state": END_STATE,
    "node-states": NODE_STATES,
    "named-cuts": NAMED_CUTS,
}
"""The scenarios, by file name."""

EXPORTED_AS_SCENARIOS: Final = ("two isolations", "by hand from there", "paused receiver")
"""Recipes whose exported scenario is recorded. All but the first need the field ``sandbox``."""

STAGED_QUESTION: Final = "1:x 3:x 4:y"
"""The question whose history is recorded as a scenario file and as a recipe."""

QUESTIONS: Final = (
    STAGED_QUESTION,
    "none none",
    "1:x 2:x none",
    "0:x 0:x none",
    "1:x 2:y none@4",
    "(1, x), (2, y), (3, z)",
    "1.n1:x@2.n3 2.3:y none@2.n3",
    "1:x 2:x 3:y none none",
    "2:x 2:x 1:y 1:y",
    "1:x 1:y none",
    "1:x 1:x 2:y",
    "A: 1:x, B: 2:y, C: none",
)
"""Questions for ``paxos-lab reach``, with every form of an entry and every kind of answer."""

LIVE_FAULTS: Final = (
    "propose n1 apple",
    "learned",
    "kill n3",
    "start n3",
    "drop lossy 20 --kinds learn --to n2",
    "heal lossy",
    "partition n1,n2 n3",
    "propose n2 pear --instance new",
    "heal",
    "learned --value pear",
)
"""The commands of a live run with faults."""

LIVE_MANUAL: Final = (
    "propose n1 apple",
    "deliver prepare n1 n2 --ballot 1.n1",
    "deliver promise n2 n1 --ballot 1.n1",
    "fire n1 patience",
)
"""The commands of a live run with manual delivery."""

LIVE_PARTS: Final = (
    "propose n1 apple --instance fruit",
    "isolate n3",
    "propose n1 pear --instance new",
    "propose n2 plum --instance new",
    "propose n1 fig --instance new",
    "heal",
    "propose n3 lime --instance fruit",
    "learned --value apple --instance fruit",
)
"""The commands of a live run in several parts. A fault and an instance span parts."""

WRONG_ACCEPTOR: Final = """\
import paxos


class Forgetful(paxos.Acceptor):
    def on_prepare(self, source, message):
        state, effects = super().on_prepare(source, message)
        promise = paxos.Send(source, paxos.Promise(self.instance, message.ballot, None))
        if message.ballot < self.promised:
            return state, effects
        return state, [*effects[:-1], promise]
"""
"""An acceptor class that fails ``paxos-lab try``: its Promise omits the accepted value."""


def recipes() -> dict[str, Recipe]:
    """Return recipes by name, including forks, with every field that the web UI writes."""
    crashes = recipe(
        (6, PEAR),
        (12, {"kill": ["n1", "n4"]}),
        (30, {"start": "all"}),
        (75, {"restart": "n3"}),
        (110, {"power_loss": "all"}),
        (110, {"start": "all"}),
    )
    # The web UI's form produces this command.
    plum = {"propose": {"at": "n1", "value": "plum", "background": True, "instance": "second"}}
    captions = [
        {"after": 6, "do": PEAR, "say": "A client proposes pear."},
        {"after": 40, "do": {}, "say": "This caption has no command."},
    ]
    found = {
        **MANY,
        "crashes": crashes,
        "past its end": recipe((6, PEAR), (10_000, {"kill": "n3"}), (20_000, APPLE)),
        "not possible": recipe((6, {"start": "n1"}), (9, PEAR), (20, {"resume": "n2"})),
        "two instances": recipe((8, PEAR), (8, plum), instances=["first", "second"]),
        "quorums": recipe((6, PEAR), (9, APPLE), quorums=[4, 2]),
        "disjoint quorums": recipe(scenario="disjoint-quorums"),
        "fork in the past": fork(crashes, 60, {"isolate": "n5"}),
        "fork of a fork": fork(fork(crashes, 60, {"isolate": "n5"}), 25, {"by_hand": True}),
        "title and captions": recipe(title="A proposal with captions", commands=captions),
        "question": reach(STAGED_QUESTION)["recipe"],
        "two isolations": recipe((6, {"isolate": "n4"}), (6, {"isolate": "n5"}), (6, PEAR), seed=5),
        "paused receiver": _paused_receiver(),
    }
    return {name: in_full(made) for name, made in found.items()}


def _paused_receiver() -> Recipe:
    """Build a recipe that drops a Prepare while it waits in the queue of a paused node."""
    commands, fields = [(4, {"pause": "n3"}), (4, PEAR)], {"nodes": 3, "limits": {"lines": 500}}
    events = events_of(played(*commands, **fields))
    prepare = next(one for one in events if (one["event"], one.get("to")) == ("prepare_sent", "n3"))
    after = [event["event"] for event in events].index("value_learned")
    drop = {"drop_message": event_id_of(prepare)}
    return recipe(*commands, (after, drop), (after, {"resume": "n3"}), **fields)


def in_full(made: Recipe) -> Recipe:
    """Add the fields that the web UI writes even if they have their defaults."""
    story = scenario_data().get(made.get("scenario", ""), {})
    page = ("v", "seed", "nodes", "variant", "manual", "scenario", "settings", "commands")
    bare = {**dict.fromkeys(page), "manual": story.get("manual", False), "settings": {}}
    return {**bare, **made}
