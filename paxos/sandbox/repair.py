"""Checking of a user's fix for a broken variant.

There are three checks: the variant's recorded counterexample is run again, the model checker
searches the small model that exposes the variant, and the fuzzer runs the seeds that expose it.
A handler that rejects everything would pass all three, because it violates no rule. The fix is
therefore accepted only if values are still chosen.
"""

from collections.abc import Mapping
from dataclasses import asdict, replace
from typing import Any, Final

from paxos.checker import merge
from paxos.events import encode
from paxos.events.rules import rule_label
from paxos.explorer import Model, explore
from paxos.judging import verdict_and_why
from paxos.parts import accused_of
from paxos.sandbox.handler import repaired_parts, told
from paxos.sandbox.logs import table_of
from paxos.sandbox.play import Play
from paxos.sandbox.recipe import SandboxError, Stories, read_recipe
from paxos.sandbox.stories import bundled_stories
from paxos.scenario import parse
from paxos.simulator.fuzz import Tally, find
from paxos.simulator.parts import Parts
from paxos.storage import KEEPING
from paxos.variants import VARIANTS, UnknownVariant, Variant, load

STATES: Final = 100_000
"""The state limit. Once past it, the model checker finishes its current depth and stops."""
SEED: Final = 7
"""The seed with which the counterexamples, like all other stories, were recorded."""
_SUFFIXES: Final = ("-shortest", "-by-hand", "")
_CHOSEN: Final = "a value was chosen"


def variants() -> dict[str, Any]:
    """List the broken variants in teaching order."""
    return {
        "variants": [
            {
                "name": variant.name,
                "change": variant.change,
                "breaks": variant.breaks,
                "insight": str(variant.insight),
            }
            for variant in VARIANTS.values()
        ]
    }


def repair(name: str, source: str, stories: Stories | None = None) -> dict[str, Any]:
    """Replace a variant's broken handler with an edited one, and check the result.

    Args:
        source: functions or a whole class, as in the variant's file.
        stories: the recorded counterexamples. Defaults to the bundled ones.

    Returns:
        ``repaired``, a ``sentence`` for the user, and the result of each check. The checks
        are described in ``docs/reference/recipes.md``.

    Raises:
        SandboxError: the variant is unknown, or the source is unusable. The message has the
            line number.
    """
    try:
        variant = load(name)
    except UnknownVariant as unknown:
        raise SandboxError(str(unknown)) from unknown
    parts = repaired_parts(variant, source)
    try:
        counterexample = _replayed(
            variant, parts, bundled_stories() if stories is None else stories
        )
        # Each check runs only if the previous one found no violation.
        model = seeds = None
        if counterexample is None or counterexample["violation"] is None:
            model = _explored(variant, parts)
            if model is None or not model["broken"]:
                seeds = _fuzzed(variant, parts)
    except BaseException as error:
        # Exceptions from the user's handler propagate through the core. Even SystemExit must
        # not stop the tab's Python.
        raise SandboxError(told(error)) from error
    return _result(name, counterexample, model, seeds)


def _replayed(variant: Variant, parts: Parts, stories: Stories) -> dict[str, Any] | None:
    names = (f"broken/{variant.name}{suffix}" for suffix in _SUFFIXES)
    story = next((name for name in names if name in stories), None)
    if story is None:
        return None
    node_count = parse(story, stories[story]).node_counts[0]
    recipe = read_recipe({"v": 1, "seed": SEED, "nodes": node_count, "scenario": story}, stories)
    play = Play(replace(recipe, parts=parts))
    play.perform()
    merged = merge(play.lines)
    table = table_of(play)
    judged = verdict_and_why(merged, table, trusted=True)
    first = next(iter(judged["verdict"]["violations"]), None)
    return {
        "story": story,
        "violation": None if first is None else {"rule": first["rule"], "text": first["sentence"]},
        "stopped": play.failure,
        "lines": b"".join(map(encode, merged)).decode("utf-8"),
        "run": table,
        **judged,
    }


def _explored(variant: Variant, parts: Parts) -> dict[str, Any] | None:
    size = variant.exposed_by
    if size is None or variant.keeping is not KEEPING:
        # The model checker has its own disk model, which does not run edited storage code.
        return None
    model = Model(**asdict(size), whole_steps=True)
    found = explore(model, accused_of(parts), engine="plain", limit=STATES)
    return {
        "bounds": found.model.bounds,
        "distinct": found.distinct,
        "complete": found.complete,
        "broken": [name for name, verdict in found.verdicts.items() if verdict == "broken"],
        "chosen": found.verdicts.get("chosen", "unknown"),
    }


def _fuzzed(variant: Variant, parts: Parts) -> dict[str, Any]:
    seeds = range(variant.first_seed, variant.seeds + 1)
    tally = Tally()
    outcome = find(seeds, parts, tally=tally)
    return {
        "count": len(seeds),
        "found": None if outcome is None else outcome.rule,
        "seed": None if outcome is None else outcome.plan.seed,
        "chosen": tally.seen[_CHOSEN],
    }


def _result(
    name: str,
    counterexample: Mapping[str, Any] | None,
    model: Mapping[str, Any] | None,
    seeds: Mapping[str, Any] | None,
) -> dict[str, Any]:
    violation = None if counterexample is None else counterexample["violation"]
    never = model is not None and model["chosen"] == "never"
    can_choose = None if seeds is None else bool(seeds["chosen"]) and not never
    repaired = False
    gone = "The recorded counterexample no longer violates a rule"
    if counterexample is None:
        gone = "There is no recorded counterexample"
    if violation is not None:
        rule = rule_label(violation["rule"])
        sentence = f"The counterexample still violates {rule}: {violation['text']}"
    elif model is not None and model["broken"]:
        broken = " and ".join(map(rule_label, model["broken"]))
        sentence = f"{gone}, but with {model['bounds']} some interleaving violates {broken}"
    elif not can_choose:
        sentence = "No rule is violated, but no value can be chosen any more, so this is not a fix"
    elif seeds is not None and seeds["found"] is not None:
        sentence = f"{gone}, but seed {seeds['seed']} violates {rule_label(seeds['found'])}"
    else:
        repaired = True
        sentence = _success(gone, model, seeds)
    return {
        "variant": name,
        "repaired": repaired,
        "sentence": sentence if sentence.endswith(".") else f"{sentence}.",
        "violation": violation,
        "explored": None
        if model is None
        else {
            "states": model["distinct"],
            "bounds": model["bounds"],
            "complete": model["complete"],
        },
        "can_choose": can_choose,
        "counterexample": counterexample,
        "model": model,
        "seeds": seeds,
    }


def _success(gone: str, model: Mapping[str, Any] | None, seeds: Mapping[str, Any] | None) -> str:
    parts = [gone]
    if model is not None:
        states = f"{model['distinct']:,} states"
        parts.append(
            f"no interleaving with {model['bounds']} ({states}) violates one"
            if model["complete"]
            else f"none of the first {states} with {model['bounds']} violates one"
        )
    if seeds is not None:
        parts.append(f"none of {seeds['count']} seeds violates a rule, and values are still chosen")
    return ", ".join(parts)
