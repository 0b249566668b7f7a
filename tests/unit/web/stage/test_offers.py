"""The sandbox accepts every command that the web UI offers, and the status line has its result."""

import json
import random
from collections import Counter

import pytest

from orchestrator.course.assets.core_archive import scenario_data
from paxos.sandbox import run
from paxos.sandbox.recipe import forked
from paxos.scenario.multi.protocols import page_verbs
from tests.support.core.sandbox_recipes import events_of, recipe
from tests.support.thorough import THOROUGH
from tests.support.web.nodejs import ask_node

IDLE = 9_999
PUT = {"put": {"at": "n1", "key": "x", "value": "1"}}
FIRST_STEPS = {"single": {"propose": {"at": "n1", "value": "pear"}}, "multi": PUT}
PARTITION = {"partition": [["n1", "n2"], ["n3"]]}
SEEDS = range(12 if THOROUGH else 2)


def start(protocol, *steps):
    """Return a recipe for three nodes with a first request, and then these steps."""
    commands = ((IDLE, step) for step in (FIRST_STEPS[protocol], *steps))
    return recipe(*commands, nodes=3, protocol=protocol, limits={"lines": 1500})


def played(made):
    return run(made, scenario_data())


def shown(result, **position):
    """Return the offered ``steps`` and the status line's ``report``."""
    request = {
        name: result[name] for name in ("lines", "line_count", "faults", "stood", "finished")
    }
    return ask_node("command/offers.mjs", {"table": page_verbs(), "result": request, **position})


def change(verb, node, at="n1"):
    return {verb: {"nodes": [node], "at": [at]}}


def verb_of(step):
    return next(iter(step))


def refusal_of_last(made, result):
    """Return why the sandbox refused the last command, unless a node exited by itself meanwhile.

    Such an exit is the result of an experiment: the node refuses its disk, or an armed fault fires.
    """
    last = len(made["commands"]) - 1
    refusals = [entry for entry in result["refused"] if entry["command"] == last]
    later = events_of(result)[refusals[0]["after"] :] if refusals else []
    if any(event["event"] == "node_exited" and event["exit_code"] != 0 for event in later):
        return []
    return [entry["sentence"] for entry in refusals]


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("protocol", FIRST_STEPS)
def test_sandbox_accepts_the_offered_commands_of_a_random_walk(protocol, seed):
    generator = random.Random(seed)
    made = start(protocol, *([PARTITION] if seed % 3 == 1 else []))
    result = played(made)
    tried = Counter()
    for _ in range(7):
        if result["stopped"] == "lines":
            break
        before = made, result
        end = result["line_count"] - result["closing"]
        # Also give commands while the effect of the last one is still being shown.
        for position in (generator.randrange(min(result["stood"][-1], end - 1), end), end - 1):
            steps = shown(before[1], position=position)["steps"]
            generator.shuffle(steps)
            for step in sorted(steps, key=lambda step: tried[verb_of(step)])[:2]:
                tried[verb_of(step)] += 1
                longer = forked(*before, position + 1, step)
                outcome = played(longer)
                assert refusal_of_last(longer, outcome) == [], json.dumps(longer["commands"])
                if not outcome["refused"]:
                    made, result = longer, outcome
    assert len(tried) >= 8, tried


@pytest.mark.parametrize(
    ("before", "verb", "nodes"),
    [
        ([{"kill": "n2"}], "restore_disk", []),
        ([{"new_disk": "n2"}, {"kill": "n2"}], "restore_disk", ["n2"]),
        ([], "replace", ["n1", "n2", "n3"]),
        ([{"kill": "n2"}], "replace", ["n2"]),
        ([PARTITION], "replace", ["n3"]),
        ([change("remove", "n3")], "add", ["n3"]),
        ([change("remove", "n3"), {"new_disk": "n3"}], "add", []),
        ([change("remove", "n3")], "remove", ["n1", "n2"]),
        ([change("remove", "n3"), change("remove", "n2")], "remove", []),
        ([{"kill": "all"}], "remove", []),
    ],
)
def test_command_is_offered_for_exactly_these_nodes(before, verb, nodes):
    bodies = [
        step[verb] for step in shown(played(start("multi", *before)))["steps"] if verb in step
    ]
    targets = [b if isinstance(b, str) else b.get("node") or b["nodes"][0] for b in bodies]
    assert targets == nodes


def test_change_that_is_offered_during_another_one_takes_effect():
    made = start("multi", change("remove", "n3"))
    result = played(made)
    end = result["line_count"] - result["closing"]
    offered_count = Counter()
    for position in range(result["stood"][-1], end, 1 if THOROUGH else 5):
        steps = [step for step in shown(result, position=position)["steps"] if "remove" in step]
        offered_count[bool(steps)] += 1
        if steps:
            longer = played(forked(made, result, position + 1, steps[-1]))
            starts = [event for event in events_of(longer) if event["event"] == "epoch_started"]
            assert starts[-1]["voters"] == ["n1"], position
    assert offered_count.keys() == {True, False}


@pytest.mark.parametrize(
    ("steps", "outcome", "subject"),
    [
        ([], "ok", "put x=1 at n1"),
        ([change("remove", "n3")], "ok", "remove n3"),
        ([change("remove", "n1")], "ok", "remove n1"),
        ([change("remove", "n3"), change("add", "n3")], "ok", "add n3"),
        ([change("remove", "n3"), PUT], "ok", "put x=1 at n1"),
        ([{"kill": ["n2", "n3"]}, change("remove", "n3")], "unknown", "remove n3"),
    ],
)
def test_status_line_reports_the_latest_command(steps, outcome, subject):
    report = shown(played(start("multi", *steps)))["report"]
    assert (report["outcome"], report["text"].partition(":")[0]) == (outcome, subject)


def test_status_line_reports_a_change_that_names_an_ended_epoch_as_failed():
    made = start("multi", change("remove", "n3"))
    result = played(made)
    stale = played(forked(made, result, result["stood"][-1] + 1, change("remove", "n2")))
    assert shown(stale)["report"]["outcome"] == "failed"
