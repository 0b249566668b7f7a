"""A challenge is judged from its run: any valid solution counts, and a near miss does not."""

import pytest

from orchestrator.web.assets.core_archive import scenario_data
from paxos.sandbox import run
from tests.support.web.challenges import CHALLENGES, definitions
from tests.support.web.nodejs import ask_node


def is_solved(name, steps):
    recipe = definitions()[name]["recipe"]
    commands = [*recipe["commands"], *({"after": 9_999, "do": step} for step in steps)]
    result = run(recipe | {"commands": commands}, scenario_data())
    assert result["refused"] == []
    return ask_node("challenge_goal.mjs", {"id": name, "result": result}) >= 0


def propose(node, value="fig"):
    return {"propose": {"at": node, "value": value, "background": True}}


def kill(*nodes):
    return {"kill": list(nodes)}


def release(fault, *senders):
    return [{"release": {"name": fault, "first": 5, "from": sender}} for sender in senders]


def request(verb, node, key, **fields):
    return {verb: {"at": node, "key": key, **fields}}


HEAL = {"heal": "all"}
SPLIT = {"partition": [["n1", "n2", "n3"], ["n4", "n5"]]}
RESTARTS = [kill("n1", "n2", "n3"), {"start": ["n1", "n2", "n3"]}]
RIVALS = [propose("n2"), propose("n3", "plum")]
OTHER_SOLUTIONS = [
    ("first", [SPLIT, propose("n4"), propose("n2", "plum"), HEAL]),
    ("intro", [kill("n2", "n3"), propose("n4")]),
    ("two-phases", RIVALS),
    ("one-value", [propose("n2"), {"release": {"name": "accepts"}}]),
    ("binding", [propose("n4"), propose("n2", "plum")]),
    ("majorities", RIVALS),
    ("minority", [kill("n1", "n2"), propose("n3")]),
    (
        "persistence",
        [*RESTARTS, *release("accepts", "n4"), propose("n5"), *release("accepts", "n5")],
    ),
    ("numbers", [kill("n1"), {"start": "n1"}, propose("n1")]),
    ("schemes", [propose("n4")]),
    ("retries", [*RIVALS, *release("slow", "n2", "n3", "n2", "n3")]),
    ("degradation", [kill("n1", "n2", "n3", "n4"), propose("n5"), {"start": ["n1", "n2"]}]),
    ("flexible", [propose("n1"), kill("n1", "n2"), propose("n3", "plum")]),
    ("log", [{"isolate": "n1"}, request("put", "n3", "y", value="2")]),
    ("gaps", [kill("n1"), request("put", "n3", "w", value="4")]),
    ("reads", [{"isolate": "n1"}, request("delete", "n3", "fruit"), request("get", "n1", "fruit")]),
    ("lock", [request("cas", "n3", "balance", expected="150", value="160")]),
]
NEAR_MISSES = [
    ("first", [SPLIT, *RIVALS, HEAL]),
    ("first", [SPLIT, propose("n1"), propose("n5"), HEAL]),
    ("intro", [kill("n1"), propose("n5")]),
    ("intro", [kill("n1", "n2"), propose("n5", "apple")]),
    ("two-phases", [propose("n1"), propose("n5")]),
    ("one-value", [*release("accepts", "n1"), propose("n5")]),
    ("binding", [propose("n1"), HEAL, propose("n5", "plum")]),
    ("majorities", [propose("n1"), propose("n2", "plum")]),
    ("minority", [kill("n3", "n4"), propose("n5")]),
    ("persistence", release("accepts", "n4", "n5")),
    ("persistence", [*RESTARTS, *release("accepts", "n5", "n4")]),
    ("numbers", [kill("n2"), propose("n3")]),
    ("schemes", [{"start": "n5"}, propose("n5")]),
    ("retries", [*RIVALS, *release("slow", "n3", "n2")]),
    ("degradation", [kill("n4", "n5"), propose("n1")]),
    ("degradation", [kill("n3", "n4", "n5"), propose("n1"), {"start": ["n3", "n4", "n5"]}]),
    ("flexible", [propose("n1"), kill("n1", "n3"), propose("n5", "plum")]),
    ("log", [request("put", "n3", "y", value="2")]),
    ("gaps", [HEAL, kill("n1"), request("get", "n2", "z")]),
    ("reads", [request("put", "n2", "fruit", value="pear"), request("get", "n1", "fruit")]),
    ("lock", [request("put", "n1", "balance", value="160")]),
    ("lock", [request("cas", "n1", "balance", expected="150", value="110")]),
]


def test_every_challenge_is_tested():
    assert set(definitions()) == set(CHALLENGES)


@pytest.mark.parametrize("name", CHALLENGES)
def test_stored_solution_solves_the_challenge_only_with_its_last_step(name):
    solution = definitions()[name]["solution"]
    assert not is_solved(name, [])
    assert not is_solved(name, solution[:-1])
    assert is_solved(name, solution)


@pytest.mark.parametrize(("name", "steps"), OTHER_SOLUTIONS)
def test_another_solution_counts(name, steps):
    assert is_solved(name, steps)


@pytest.mark.parametrize(("name", "steps"), NEAR_MISSES)
def test_near_miss_does_not_count(name, steps):
    assert not is_solved(name, steps)
