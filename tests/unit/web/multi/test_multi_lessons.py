"""Every caption of the Multi-Paxos lessons is true of its run, and every challenge can be solved."""

import json
import re
from collections import defaultdict

import pytest

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.course.assets.stories import story_files, variants_json
from paxos.sandbox import run
from tests.support.multi.stories import MULTI_LESSONS, events_of, multi_lessons
from tests.support.web.nodejs import ask_node
from tests.support.web.server import text_of

ALL = ("n1", "n2", "n3")
FIVE = (*ALL, "n4", "n5")


def command_name(command):
    """Return a command as the captions write it."""
    if "txn" in command:
        (fence,), (write,) = command["txn"]["comparisons"], command["txn"]["then"]
        return f"{command_name(write)} if {fence['expected']}"
    if not (key := command["key"]):
        return command["op"]
    return f"get {key}" if command["op"] == "get" else f"{key}={command['value']}"


def batch_name(value):
    """Return the commands of a batch, or "no-op"."""
    return " ".join(map(command_name, json.loads(value))) or "no-op"


class Facts:
    """The facts that hold after a list of events. This shares no code with the web UI."""

    def __init__(self, events):
        self.events = events
        self.promised = {event["node"]: event["promised"] for event in self.all("multi_persisted")}
        self.prepares = {(e["ballot"], e["slot"]) for e in self.all("multi_prepare_sent")}
        self.elected = {event["ballot"]: event["acceptors"] for event in self.all("leader_elected")}
        resigned = {event["ballot"] for event in self.all("leader_resigned")}
        self.leading = set(self.elected) - resigned
        self.proposed = [
            (event["ballot"], event["slot"], batch_name(event["value"]))
            for event in self.all("slot_opened")
        ]
        self.last_proposed = self.proposed[-1] if self.proposed else None
        self.forwards = [(event["node"], event["to"]) for event in self.all("multi_forward_sent")]
        routes = self.all("multi_route_received")
        self.routes_to_n2 = {e["source"]: e["path"] for e in routes if e["node"] == "n2"}
        self.informed = {event["node"] for event in self.all("multi_commit_received")}
        self.lost = {
            (event["kind"], event["instance"], event["to"]) for event in self.all("message_dropped")
        }
        self.active_faults = {event["fault"] for event in self.all("fault_applied")}
        self.active_faults -= {event["fault"] for event in self.all("fault_undone")}
        self.lost_links = {event["node"] for event in self.all("link_down")}
        self.reports = {
            event["source"]: {pair["slot"]: batch_name(pair["value"]) for pair in event["accepted"]}
            for event in self.all("multi_promise_received")
        }
        self.recovered = {
            (event["node"], pair["slot"]): batch_name(pair["value"])
            for event in self.all("multi_recovered")
            for pair in event["accepted"]
        }
        self._read_votes()
        self._read_logs()
        self._read_voters()
        self._read_operations()

    def all(self, name):
        """Return the events of one name."""
        return [event for event in self.events if event["event"] == name]

    def _read_votes(self):
        votes = defaultdict(set)
        for event in self.all("multi_persisted"):
            if pair := event["accepted"]:
                votes[event["slot"], pair["ballot"], batch_name(pair["value"])].add(event["node"])
        self.chosen = sorted({(slot, name) for (slot, _, name), by in votes.items() if len(by) > 1})
        self.slot_2 = {name: by for (slot, _, name), by in votes.items() if slot == 2}

    def _read_logs(self):
        self.learned_by_n1 = {
            event["slot"] for event in self.all("slot_learned") if event["node"] == "n1"
        }
        logs = {node: {} for node in ALL}
        for applied in self.all("slot_applied"):
            logs.setdefault(applied["node"], {})[applied["slot"]] = batch_name(applied["value"])
        self.applied = {node: list(log.values()) for node, log in logs.items()}

    def _read_voters(self):
        self.down = {event["of"] for event in self.all("node_exited")}
        self.epochs = {
            event["node"]: (event["epoch"], tuple(event.get("voters", FIVE)))
            for event in self.all("epoch_started")
        }
        self.snapshots = {e["node"]: e["slot"] for e in self.all("checkpoint_persisted")}
        self.asked_to_change = [
            event["node"]
            for event in self.all("commands_received")
            if event["commands"][0]["op"] == "voters"
        ]
        self.majorities = [
            (event["slot"], event["acceptors"])
            for event in self.all("slot_learned")
            if "acceptors" in event
        ]
        self.last_majority = self.majorities[-1] if self.majorities else None
        self.last_two_majorities = self.majorities[-2:]
        self.last_applied = {node: log[-1] for node, log in self.applied.items() if log}
        self.last_promises = [*self.elected.values()][-1] if self.elected else None

    def _read_operations(self):
        """List the operations in the order of their calls, as (command, node, result)."""
        results = {
            e["operation"]: e.get("value", "none") if e["outcome"] == "ok" else "unknown"
            for e in self.all("command_completed")
        }
        refused = {
            e["operation"] for e in self.all("command_completed") if "mismatch" in e.values()
        }
        self.operations = []
        for call in self.all("command_invoked"):
            result = results.get(call["operation"], "waiting")
            is_done_write = call["op"] != "get" and result not in {"waiting", "unknown"}
            if is_done_write:
                result = "mismatch" if call["operation"] in refused else "ok"
            self.operations.append((command_name(call), call["to"], result))
        self.last_operation = self.operations[-1]


def logs(n1, n2=None, n3=None):
    """Return each node's applied batches. A node that is not given equals the one before it."""
    n2 = n1 if n2 is None else n2
    return {"n1": n1, "n2": n2, "n3": n2 if n3 is None else n3}


ONE_ELECTION = {"prepares": {("1.n1", 1)}}
APPLE, PEAR, RED, LARGE = "fruit=apple", "fruit=pear", "color=red", "size=large"
REPAIRED = [APPLE, "no-op", LARGE, "get size", "get color"]
WRITES = [(APPLE, "n1", "ok"), (PEAR, "n2", "ok")]
UNANSWERED = [(APPLE, "n1", "ok"), (RED, "n1", "unknown"), (LARGE, "n1", "unknown")]
TWO_LEADERS = {"active_faults": {"partition"}, "leading": {"1.n1", "2.n2"}}
READ_WAITS = {"operations": [*WRITES, ("get fruit", "n1", "waiting")]}
STALE_READ = {"operations": [*WRITES, ("get fruit", "n1", "apple")]}
E1, E2 = 10**9, 2 * 10**9
THREE_VOTE = {"epochs": dict.fromkeys(FIVE, (1, ALL))}
TWO_MAJORITIES = THREE_VOTE | {
    "last_two_majorities": [(E1 + 3, ["n1", "n2"]), (E1 + 3, ["n3", "n4", "n5"])],
    "last_operation": ("lock=bob", "n3", "ok"),
    "last_promises": ["n3", "n4", "n5"],
    "down": {"n1"},
}

FACTS = {
    "log.1": {"operations": [("x=1", "n1", "waiting")], "prepares": set()},
    "log.2": ONE_ELECTION | {"elected": {"1.n1": ["n1", "n2"]}, "proposed": []},
    "log.3": {"chosen": [(1, "x=1")], "informed": {"n2", "n3"}, "applied": logs(["x=1"])},
    "log.4": {"last_operation": ("y=2", "n1", "waiting"), "last_proposed": ("1.n1", 1, "x=1")},
    "log.4!": ONE_ELECTION
    | {"last_proposed": ("1.n1", 2, "y=2"), "reports": {node: {} for node in ALL}},
    "log.5": {
        "last_operation": ("x=3", "n3", "waiting"),
        "promised": dict.fromkeys(ALL, "1.n1"),
        "forwards": [],
    },
    "log.5!": {
        "forwards": [("n3", "n1")],
        "last_proposed": ("1.n1", 3, "x=3"),
        "last_operation": ("x=3", "n3", "waiting"),
    },
    "log.6": ONE_ELECTION | {"applied": logs(["x=1", "y=2", "x=3"])},
    "log.7": {
        "prepares": {("1.n1", 1), ("2.n2", 1)},
        "promised": {"n1": "1.n1", "n2": "2.n2", "n3": "2.n2"},
        "slot_2": {"lock=alice": {"n1"}, "lock=bob": {"n2", "n3"}},
    },
    "log.8": {"slot_2": {"lock=alice": {"n1", "n3"}, "lock=bob": {"n2", "n3"}}},
    "gaps.1": {
        "leading": {"1.n1"},
        "lost": {("accept", 2, "n2"), ("accept", 2, "n3")},
        "slot_2": {RED: {"n1"}},
    },
    "gaps.2": {
        "chosen": [(1, APPLE), (3, LARGE)],
        "learned_by_n1": {1, 3},
        "slot_2": {RED: {"n1"}},
    },
    "gaps.2!": {
        "active_faults": {"cut one way", "kill"},
        "applied": logs([APPLE]),
        "operations": UNANSWERED,
        "slot_2": {RED: {"n1"}},
    },
    "gaps.3": {
        "last_operation": ("get size", "n2", "waiting"),
        "lost_links": {"n2", "n3"},
        "routes_to_n2": {"n3": ""},
        "applied": logs([APPLE]),
        "prepares": {("1.n1", 1), ("2.n2", 2)},
    },
    "gaps.4": {
        "elected": {"1.n1": ["n1", "n2"], "2.n2": ["n2", "n3"]},
        "reports": {"n1": {}, "n2": {3: LARGE}, "n3": {3: LARGE}},
        "last_proposed": ("1.n1", 3, LARGE),
    },
    "gaps.4!": {"last_proposed": ("2.n2", 2, "no-op"), "applied": logs([APPLE])},
    "gaps.5": {"last_proposed": ("2.n2", 3, LARGE), "chosen": [(1, APPLE), (3, LARGE)]},
    "gaps.6": {
        "applied": logs([APPLE], REPAIRED[:3], [APPLE]),
        "operations": [*UNANSWERED, ("get size", "n2", "waiting")],
        "last_proposed": ("2.n2", 3, LARGE),
    },
    "gaps.7": {
        "active_faults": set(),
        "recovered": {("n1", 1): APPLE, ("n1", 2): RED, ("n1", 3): LARGE},
        "applied": logs([APPLE], REPAIRED),
    },
    "gaps.7!": {"applied": logs(REPAIRED[:2], REPAIRED)},
    "gaps.8": {
        "applied": logs(REPAIRED),
        "operations": [*UNANSWERED, ("get size", "n2", "large"), ("get color", "n2", "none")],
    },
    "reads.1": {"leading": {"1.n1"}, "operations": WRITES[:1]},
    "reads.2": TWO_LEADERS
    | {
        "last_operation": (PEAR, "n2", "waiting"),
        "promised": {"n1": "1.n1", "n2": "2.n2", "n3": "2.n2"},
    },
    "reads.3": TWO_LEADERS | READ_WAITS,
    "reads.3!": TWO_LEADERS | STALE_READ | {"last_proposed": ("2.n2", 2, PEAR)},
    "reads.4": STALE_READ | {"chosen": [(1, APPLE), (2, PEAR)]},
    "reads.5": TWO_LEADERS | READ_WAITS | {"applied": logs([APPLE], [APPLE, PEAR])},
    "reads.5!": TWO_LEADERS | READ_WAITS | {"slot_2": {PEAR: {"n2", "n3"}, "get fruit": {"n1"}}},
    "reads.6": READ_WAITS
    | {"active_faults": set(), "leading": {"2.n2"}, "applied": logs([APPLE, PEAR])},
    "reads.7": {
        "last_operation": ("get fruit", "n1", "pear"),
        "forwards": [("n1", "n3"), ("n3", "n2")],
        "last_proposed": ("2.n2", 3, "get fruit"),
        "applied": logs([APPLE, PEAR, "get fruit"]),
    },
    "lock.1": {"last_operation": ("account=A if 0", "n1", "ok")},
    "lock.2": {"last_operation": ("get balance", "n1", "100")},
    "lock.3": {"last_proposed": ("1.n1", 5, "expire")},
    "lock.4": {"last_operation": ("balance=150", "n1", "ok")},
    "lock.5": {"last_operation": ("balance=110", "n1", "waiting")},
    "lock.5!": {"last_operation": ("balance=110", "n1", "ok")},
    "lock.6": {"last_operation": ("get balance", "n1", "100")},
    "lock.7": {"last_operation": ("balance=150 if 12", "n1", "ok")},
    "lock.8": {"last_operation": ("balance=110 if 10", "n1", "waiting")},
    "lock.8!": {
        "last_operation": ("balance=110 if 10", "n1", "mismatch"),
        "last_proposed": ("1.n1", 22, "balance=110 if 10"),
    },
    "lock.9": {"last_operation": ("get balance", "n1", "150")},
    "voters.1": THREE_VOTE | {"last_applied": dict.fromkeys(FIVE, APPLE)},
    "voters.2": {"asked_to_change": ["n1", "n1"], "last_proposed": ("2.n1", E1 + 1, APPLE)},
    "voters.2!": THREE_VOTE
    | {
        "last_proposed": ("2.n1", E1 + 2, "voters"),
        "last_majority": (E1 + 2, ["n1", "n3"]),
    },
    "voters.3": {
        "epochs": dict.fromkeys(FIVE, (2, FIVE)),
        "last_applied": dict.fromkeys(FIVE, "voters"),
    },
    "voters.4": {
        "snapshots": dict.fromkeys(FIVE, E2),
        "last_proposed": ("3.n1", E2 + 1, PEAR),
        "last_majority": (E2 + 1, ["n1", "n2", "n5"]),
    },
    "voters.5": {
        "down": {"n1", "n2"},
        "last_majority": (E2 + 2, ["n3", "n4", "n5"]),
        "last_operation": ("fruit=plum", "n3", "ok"),
    },
    "voters.6": THREE_VOTE
    | {"asked_to_change": ["n1", "n3", "n4", "n5"], "active_faults": {"hold"}},
    "voters.7": {
        "last_majority": (E1 + 3, ["n1", "n2"]),
        "last_operation": ("lock=alice", "n1", "ok"),
    },
    "voters.7!": TWO_MAJORITIES,
    "voters.8": TWO_MAJORITIES,
}
"""The claims of each caption. The key of the caption after a question ends in ``!``."""

RIGHT_ANSWERS = {
    "log.4": "Accept, without a new Prepare",
    "log.5": "It forwards the write to n1",
    "gaps.2": "No, it must wait for slot 2",
    "gaps.4": "A value that changes nothing",
    "gaps.7": "It is never applied",
    "reads.3": "apple",
    "reads.5": "It waits",
    "lock.5": "It sets the balance to 110",
    "lock.8": "It is chosen, but changes nothing",
    "voters.2": "Any two of n1, n2 and n3",
    "voters.7": "Bob gets the lock too",
}
"""The answers that the facts after each question confirm."""


@pytest.fixture(scope="module")
def screens():
    """Every screen of the lessons, by its key."""
    return {s["key"]: s for lesson in multi_lessons().values() for s in lesson["screens"]}


def facts_at(screen):
    """Return the facts of a screen's story, up to and including its moment."""
    assert screen["at"] >= 0, f"the moment of {screen['key']} is not in its story"
    return Facts(events_of(screen["story"])[: screen["at"] + 1])


def test_every_screen_has_facts(screens):
    """A new caption needs an entry in ``FACTS``."""
    assert list(screens) == list(FACTS)
    assert tuple(multi_lessons()) == MULTI_LESSONS
    for name, lesson in multi_lessons().items():
        captions = [key for key in screens if re.fullmatch(rf"{name}\.\d+", key)]
        assert len(captions) == len(lesson["words"]["beats"])


@pytest.mark.parametrize("key", FACTS)
def test_caption_is_true_of_its_moment(screens, key):
    """Its facts hold, and every ballot, write and Accept that it names has occurred."""
    facts, caption = facts_at(screens[key]), screens[key]["caption"]
    assert {name: getattr(facts, name) for name in FACTS[key]} == FACTS[key]
    assert set(re.findall(r"\d+\.n\d", caption)) <= {ballot for ballot, _ in facts.prepares}
    assert set(re.findall(r"\w+=\w+", caption)) <= {name for name, _, _ in facts.operations}
    accepts = {(ballot, name) for ballot, _, name in facts.proposed}
    assert set(re.findall(r"Accept\((\S+), (\S+)\)", caption)) <= accepts


def test_the_lists_on_the_ring_are_those_by_which_the_leaders_count(screens):
    screen = screens["voters.8"]
    opened = [e for e in facts_at(screen).all("slot_opened") if e["slot"] == screen["slot"]]
    counted = {event["node"]: event.get("voters", list(FIVE)) for event in opened}
    assert counted == {leader: screen["lists"][leader] for leader in ("n1", "n3")}
    edited = {node for node, voters in screen["lists"].items() if voters == list(FIVE)}
    assert edited == set(facts_at(screens["voters.6"]).asked_to_change[1:])


def test_the_first_screen_that_shows_an_epoch_defines_it(screens):
    first = next(screen for screen in screens.values() if screen["slot"] > E1)
    assert "*epoch*" in first["caption"]


def test_questions_explain_every_answer_and_ask_about_a_later_moment(screens):
    """The answer that is marked as right is the one that the run shows."""
    questions = {key: screen["question"] for key, screen in screens.items() if "question" in screen}
    assert {key: q["answers"][q["right"]] for key, q in questions.items()} == RIGHT_ANSWERS
    for key, question in questions.items():
        assert len(question["answers"]) == len(question["why"]) == question["count"], key
        assert screens[f"{key}!"]["at"] > screens[key]["at"], key


def test_captions_are_a_headline_and_at_most_two_sentences(screens):
    """The grid and the question need the rest of the screen."""
    for key, screen in screens.items():
        headline, *rest = re.split(r"(?<=[.?]) ", screen["caption"].replace("*", ""))
        assert len(headline) <= 70, key
        assert 1 <= len(rest) <= 2, key


@pytest.mark.parametrize(
    ("key", "rules"),
    [
        ("log.8", {"agreement", "R1"}),
        ("reads.4", {"L3", "linearizable"}),
        ("reads.7", set()),
        ("lock.9", set()),
        ("voters.5", set()),
        ("voters.8", {"R1", "linearizable"}),
    ],
)
def test_checker_agrees_with_the_caption(screens, key, rules):
    verdict = json.loads(story_files(screens[key]["story"])["verdict.json"])
    violated = {violation["rule"] for violation in verdict["violations"]}
    assert violated >= rules
    assert bool(violated) == bool(rules)


def test_stale_read_sends_no_message(screens):
    """Between the call and the reply, n1 only receives the request and answers it."""
    call, reply = screens["reads.3"], screens["reads.3!"]
    between = events_of(call["story"])[call["at"] : reply["at"] + 1]
    at_n1 = [event["event"] for event in between if event["node"] == "n1"]
    assert at_n1 == ["commands_received", "commands_answered"]


def test_lock_figure_shows_the_holder_the_balance_and_each_clients_belief(screens):
    """A belief is a token, with whether its lease has expired."""
    shown = [screen for screen in screens.values() if "lock" in screen]
    request = {"ask": "locks", "scenes": [(screen["at"], screen["lock"]) for screen in shown]}
    figures = ask_node("multi/operations.mjs", request | {"text": text_of(events_of("multi-lock"))})
    actual = {
        screen["key"]: (
            (figure["holder"], figure["token"], figure["ttlS"], figure["value"]),
            {c["name"]: (c["token"], c["hasExpired"]) for c in figure["clients"] if c["token"]},
        )
        for screen, figure in zip(shown, figures, strict=True)
    }
    both, both_fenced = {"A": (3, True), "B": (5, False)}, {"A": (10, True), "B": (12, False)}
    assert actual == {
        **dict.fromkeys(["lock.1", "lock.2"], (("A", 3, 5, "100"), {"A": (3, False)})),
        "lock.3": ((None, None, None, "100"), {"A": (3, True)}),
        **dict.fromkeys(["lock.4", "lock.5"], (("B", 5, 60, "150"), both)),
        "lock.5!": (("B", 5, 60, "110"), both),
        "lock.6": (("A", 10, 5, "100"), {"A": (10, False)}),
        **dict.fromkeys(["lock.7", "lock.8"], (("B", 12, 60, "150"), both_fenced)),
        **dict.fromkeys(["lock.8!", "lock.9"], (("B", 12, 60, "150"), {"B": (12, False)})),
    }


def test_known_bugs_link_to_lessons_that_exist():
    """The server names the lessons, which are defined in JavaScript."""
    linked = {variant["lesson"] for variant in variants_json()["multi_variants"]}
    assert linked - {None} == set(MULTI_LESSONS)


def solve(lesson, *steps, **changes):
    """Run a lesson's challenge with these steps, each after the cluster has become idle."""
    recipe = multi_lessons()[lesson]["open"]["recipe"] | changes
    commands = [*recipe["commands"], *({"after": 9_999, "do": step} for step in steps)]
    result = run(recipe | {"commands": commands}, scenario_data())
    assert result["refused"] == []
    return Facts([json.loads(row) for row in result["lines"].splitlines()])


def put(key, value, node):
    """Return the step of a write."""
    return {"put": {"key": key, "value": value, "at": node}}


def test_challenge_on_the_log_needs_phase_1_only_after_the_kill():
    """The put at n3 uses the first ballot."""
    first = solve("log", put("y", "2", "n3"))
    assert (first.prepares, first.last_proposed) == ({("1.n1", 1)}, ("1.n1", 2, "y=2"))
    second = solve("log", put("y", "2", "n3"), {"kill": "n1"}, put("z", "3", "n2"))
    assert second.last_proposed == ("2.n2", 3, "z=3")


def test_challenge_on_gaps_ends_with_a_no_op():
    """The gap stays open until the student kills the leader."""
    start = solve("gaps")
    assert (start.chosen, start.slot_2) == ([(1, "x=1"), (3, "z=3")], {"y=2": {"n1"}})
    end = solve("gaps", {"kill": "n1"}, {"get": {"key": "z", "at": "n2"}})
    assert end.applied["n2"] == ["x=1", "no-op", "z=3", "get z"]


@pytest.mark.parametrize(
    ("variant", "result"), [("leader-reads-alone", "apple"), (None, "waiting")]
)
def test_challenge_on_reads_gives_a_stale_value_only_with_the_bug(variant, result):
    """The challenge's own recipe has the bug."""
    assert multi_lessons()["reads"]["open"]["recipe"]["variant"] == "leader-reads-alone"
    steps = {"isolate": "n1"}, put("fruit", "pear", "n2"), {"get": {"key": "fruit", "at": "n1"}}
    facts = solve("reads", *steps, variant=variant)
    assert facts.operations == [*WRITES, ("get fruit", "n1", result)]


def test_challenge_on_locks_refuses_the_late_write_and_ends_at_160():
    """B got the lock because A's lease had expired, and keeps it."""
    swaps = [
        {"cas": {"key": "balance", "expected": old, "value": new, "at": "n1"}}
        for old, new in (("100", "110"), ("150", "160"))
    ]
    facts = solve("lock", *swaps)
    assert facts.applied["n1"].count("expire") == 1
    results = [(name, result) for name, _, result in facts.operations]
    assert [pair for pair in results if pair[0] != "grant"] == [
        ("balance=100", "ok"),
        ("account=A if 0", "ok"),
        ("account=B if 0", "ok"),
        ("balance=150", "ok"),
        ("balance=110", "mismatch"),
        ("balance=160", "ok"),
    ]
