"""Seeded random play of the challenges. A dead end must be final, and a caption must be true."""

import itertools
import json
import random
import re

import pytest

from paxos.sandbox import run
from tests.support import thorough
from tests.support.web.challenges import CHALLENGES, definitions, outcome
from tests.support.web.nodejs import ask_node

WITH_DEAD_ENDS = {"first", "one-value", "majorities", "minority", "persistence"}
WITH_DEAD_ENDS |= {"retries", "degradation", "flexible", "gaps"}


def random_move(rng, recipe):
    """Return the steps of one move, from the toolbar or from a node's menu."""
    nodes = [f"n{number + 1}" for number in range(recipe["nodes"])]
    rng.shuffle(nodes)
    node, size, value = nodes[0], rng.randrange(1, len(nodes)), f"v{rng.randrange(99)}"
    holds = [c["do"]["hold"]["name"] for c in recipe["commands"] if "hold" in c["do"]]
    moves = [
        [{"kill": node}],
        [{"start": "all"}],
        [{rng.choice(["kill", "power_loss"]): nodes[:size]}, {"start": "all"}],
        [{"partition": [nodes[:size], nodes[size:]]}],
        [{"heal": "all"}],
        *([{"release": {"name": name, "first": size}}] for name in holds),
    ]
    if recipe.get("protocol") == "multi":
        target = {"at": node, "key": rng.choice(["fruit", "balance"])}
        return rng.choice([*moves, [{"put": target | {"value": value}}], [{"get": target}]])
    kind = rng.choice(["promise", "accept", "accepted", "learn"])
    moves.append([{"hold": {"name": f"hold-{rng.randrange(10**6)}", "to": node, "kinds": kind}}])
    faults = [
        {"disk_fault": {"node": node, "fault": fault}}
        for fault in (rng.choice(["corrupt", "lose"]), "recover")
    ]
    moves.append([{"kill": node}, *faults[: rng.randint(1, 2)], {"start": node}])
    return rng.choice(moves + 4 * [[{"propose": {"at": node, "value": value, "background": True}}]])


def random_runs(name, seed):
    """Yield a run that mixes the solution with random moves, and then a continuation of it."""
    rng = random.Random(f"{name} {seed}")
    recipe, solution = (definitions()[name][field] for field in ("recipe", "solution"))
    commands, result = recipe["commands"], run(recipe, {})
    for move_count in (2, 6):
        moves = [[step] for step in solution if rng.random() < 0.9]
        for _ in range(move_count):
            moves.insert(rng.randint(0, len(moves)), random_move(rng, recipe))
        if seed % 3 == 0 and not any("heal" in command["do"] for command in commands):
            # Removing the set-up's faults first leads into many dead ends.
            moves.insert(0, [{"heal": "all"}])
        count = result["line_count"] - result["closing"]
        pinned = zip(commands, result["given"], strict=True)
        commands = [c | {"after": min(c["after"], given)} for c, given in pinned]
        for move in moves:
            commands += [{"after": count, "do": step} for step in move]
            # A short gap puts the next move into the middle of a ballot.
            count += rng.choice([15, 60, 120])
        result = run(recipe | {"commands": commands}, {})
        yield commands, result


@pytest.mark.timeout(600)
@pytest.mark.parametrize("name", [name for name in CHALLENGES if name != "tour"])
def test_dead_end_is_never_solved_later(name):
    seed_count = 20 if thorough.THOROUGH else 6 if name in WITH_DEAD_ENDS else 1
    has_dead_end = False
    for seed in range(seed_count):
        early, late = (outcome(name, result) for _, result in random_runs(name, seed))
        if early["dead_end"] or late["dead_end"]:
            has_dead_end = True
            assert late["dead_end"], f"seed {seed}"
            assert not early["solved"], f"seed {seed}"
            assert not late["solved"], f"seed {seed}"
            if early["dead_end"] and not thorough.THOROUGH:
                break
    assert has_dead_end == (name in WITH_DEAD_ENDS)


SENDS = re.compile(r"sends? (Prepare|Accept|Learn)(?:\((\S+)\)| for (\w+))?( to every| to the)?")


def sent_in_step(events, name):
    """Return what the node of an event sends from that event until its next input."""
    node, incarnation, seq = name.split("/")
    first, *later = (
        e
        for e in events
        if (e["node"], e["incarnation"]) == (node, int(incarnation)) and e["seq"] >= int(seq)
    )
    step = itertools.takewhile(
        lambda event: not event["event"].endswith(("_received", "timeout_fired")),
        (event for event in later if event.get("instance") == first.get("instance")),
    )
    return [event for event in (first, *step) if event["event"].endswith("_sent")]


def test_caption_describes_only_messages_that_were_sent():
    names = CHALLENGES if thorough.THOROUGH else ("first", "one-value", "retries", "gaps")
    claimed, silent_count = set(), 0
    for name, seed in itertools.product(names, range(10 if thorough.THOROUGH else 2)):
        *_, (_, result) = random_runs(name, seed)
        events = [json.loads(line) for line in result["lines"].splitlines()]
        request = {"text": result["lines"], "verdict": result["verdict"], "run": result["run"]}
        for caption in ask_node("captions.mjs", request)[1:]:
            sent = sent_in_step(events, caption["event"])
            silent_count += caption["kind"] == "propose" and not sent
            for kind, ballot, value, audience in SENDS.findall(caption["text"]):
                claimed.add(kind)
                receivers = {
                    event["to"]
                    for event in sent
                    if event["event"].endswith(f"{kind.lower()}_sent")
                    and ballot in ("", event["ballot"])
                    and value in ("", event.get("value"))
                }
                node_count = definitions()[name]["recipe"]["nodes"]
                needed = {"": 1, " to every": node_count, " to the": node_count - 1}[audience]
                assert len(receivers) >= needed, (name, seed, caption)
    assert claimed == {"Prepare", "Accept", "Learn"}
    assert silent_count > 0, "no request reached a node that sends nothing for it"
