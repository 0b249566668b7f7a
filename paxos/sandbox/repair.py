"""Checking of a user's fix for a broken variant.

A wrong fix often replaces one known mistake with another, so it is not enough that the variant's
own counterexample passes. The checks are all recorded counterexamples, directed tests, and the
models and seeds that expose any variant of the same handler. The first failure ends the checking.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import asdict, dataclass, replace
from functools import partial
from typing import Any, Final

from paxos.checker import Violation, check_lines, merge
from paxos.events import encode, line_id
from paxos.events.rules import OWN_CLASSES, rule_label
from paxos.explorer import ALWAYS, Explored, Model, Tables, explore
from paxos.explorer.latecomer import LatecomerSearch
from paxos.explorer.schedule import told_move
from paxos.judging import verdict_and_why
from paxos.parts import accused_of
from paxos.protocol import ROLES
from paxos.sandbox._handler_tests import TESTS, HandlerTestFailed, healthy_cluster_decides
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
_SIBLING_STATES: Final = 2_000
"""The state limit for the models of other variants, which keeps the check quick in a browser."""
_THREE_BALLOTS: Final = Model(proposing=1, values=1, ballots=3, whole_steps=True)
_COMMON_SEEDS: Final = range(1, 21)
_CHOSEN: Final = "a value was chosen"


@dataclass(frozen=True, slots=True)
class _Check:
    """The result of one check.

    Attributes:
        report: its entry in the result of :func:`repair`.
        failure: why the fix is wrong; empty if it passed.
        evidence: the events or steps that show the failure.
    """

    report: dict[str, Any] | None
    failure: str = ""
    evidence: Sequence[str] = ()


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


def repair(
    name: str,
    source: str,
    stories: Stories | None = None,
    on_check: Callable[[str], object] | None = None,
) -> dict[str, Any]:
    """Replace a variant's broken handler with an edited one, and check the result.

    Args:
        source: functions or a whole class, as in the variant's file.
        stories: the recorded counterexamples. Defaults to the bundled ones.
        on_check: called with the name of each check when it starts.

    Returns:
        ``repaired``, a ``sentence`` for the user with its ``evidence``, and the result of each
        check. The checks are described in ``docs/reference/recipes.md``.

    Raises:
        SandboxError: the variant is unknown, or the source is unusable. The message has the
            line number.
    """
    try:
        variant = load(name)
    except UnknownVariant as unknown:
        raise SandboxError(str(unknown)) from unknown
    # This name makes the checkers require only what the paper requires, as for a user's classes.
    parts = replace(repaired_parts(variant, source), name=OWN_CLASSES)
    known = bundled_stories() if stories is None else stories
    reports: dict[str, Any] = dict.fromkeys(("counterexample", "tests", "model", "seeds"))
    check = _Check(None)
    try:
        for key, run_check in _checks(variant, parts, known):
            if on_check is not None:
                on_check(key)
            check = run_check()
            reports[key] = check.report
            if check.failure:
                break
    except BaseException as error:
        # Exceptions from the user's handler propagate through the core. Even SystemExit must
        # not stop the tab's Python.
        raise SandboxError(told(error)) from error
    return _result(name, reports, check)


def _checks(
    variant: Variant, parts: Parts, stories: Stories
) -> Iterator[tuple[str, Callable[[], _Check]]]:
    """List the checks, the quick ones first."""
    quick = [
        ("counterexample", partial(_replayed, variant, parts, stories)),
        ("tests", partial(_tested, parts)),
    ]
    # Event IDs depend on the storage, so a broken one can make a run's log misleading.
    yield from quick if variant.keeping is KEEPING else reversed(quick)
    yield "model", partial(_explored, variant, parts)
    yield "seeds", partial(_fuzzed, variant, parts)


def _siblings(variant: Variant) -> list[Variant]:
    """Return the other variants that change the same handler."""
    others = (other for other in VARIANTS.values() if other is not variant)
    return [other for other in others if _handler(other) == _handler(variant)]


def _handler(variant: Variant) -> object:
    """Identify the method, hook or setting that a variant changes."""
    if variant.shown is None:
        return set(variant.settings)
    return variant.shown[0] or (variant.roles.recover is ROLES.recover, variant.keeping is KEEPING)


def _violated(report: dict[str, Any], subject: str, violation: Violation) -> _Check:
    failure = f"{subject} violates {rule_label(violation.rule)}: {violation.sentence}"
    evidence = [f"{violation.tell(line)} ({line_id(line)})" for line in violation.lines]
    return _Check(report, failure, evidence)


def _replayed(variant: Variant, parts: Parts, stories: Stories) -> _Check:
    """Run every recorded counterexample, starting with the variant's own and its siblings'."""
    siblings = {other.name for other in _siblings(variant)}

    def rank(story: str) -> tuple[bool, ...]:
        owner = stories[story].get("variant")
        return owner != variant.name, owner not in siblings, not story.endswith("-shortest")

    names = sorted((name for name in stories if name.startswith("broken/")), key=rank)
    for count, story in enumerate(names, start=1):
        play = _played(story, parts, stories)
        if violations := check_lines(play.lines, trusted=True).violations:
            owner = stories[story].get("variant")
            subject = "The counterexample " + ("still" if owner == variant.name else f"of {owner}")
            return _violated(_replay_report(story, play, count), subject, violations[0])
    if not names:
        return _Check(None)
    return _Check(_replay_report(names[0], _played(names[0], parts, stories), len(names)))


def _played(story: str, parts: Parts, stories: Stories) -> Play:
    node_count = parse(story, stories[story]).node_counts[0]
    recipe = read_recipe({"v": 1, "seed": SEED, "nodes": node_count, "scenario": story}, stories)
    play = Play(replace(recipe, parts=parts))
    play.perform()
    return play


def _replay_report(story: str, play: Play, count: int) -> dict[str, Any]:
    merged = merge(play.lines)
    table = table_of(play)
    judged = verdict_and_why(merged, table, trusted=True)
    first = next(iter(judged["verdict"]["violations"]), None)
    return {
        "count": count,
        "story": story,
        "violation": None if first is None else {"rule": first["rule"], "text": first["sentence"]},
        "stopped": play.failure,
        "lines": b"".join(map(encode, merged)).decode("utf-8"),
        "run": table,
        **judged,
    }


def _tested(parts: Parts) -> _Check:
    for count, test in enumerate(TESTS, start=1):
        try:
            test(parts)
        except HandlerTestFailed as failure:
            can_choose = test is not healthy_cluster_decides
            return _Check({"count": count, "passed": False, "can_choose": can_choose}, str(failure))
    return _Check({"count": len(TESTS), "passed": True, "can_choose": True})


def _searches(variant: Variant, parts: Parts) -> Iterator[Explored]:
    """Search the models that concern a variant's handler. The variant's own model is last."""
    if variant.keeping is not KEEPING:
        # The model checker has its own disk model, which does not run edited storage code.
        return
    accused = accused_of(parts)
    if variant.roles.acceptor is not ROLES.acceptor:
        yield LatecomerSearch(Tables(_THREE_BALLOTS, accused)).run(ALWAYS, _SIBLING_STATES, None)
    sizes = (other.exposed_by for other in _siblings(variant))
    limits = {size: _SIBLING_STATES for size in sizes if size != variant.exposed_by}
    for size, limit in (*limits.items(), (variant.exposed_by, STATES)):
        if size is not None:
            model = Model(**asdict(size), whole_steps=True)
            yield explore(model, accused, engine="plain", until=ALWAYS, limit=limit)


def _explored(variant: Variant, parts: Parts) -> _Check:
    report = None
    for found in _searches(variant, parts):
        report = {
            "bounds": found.model.bounds,
            "distinct": found.distinct,
            "complete": found.complete,
            "broken": [name for name, verdict in found.verdicts.items() if verdict == "broken"],
            "chosen": found.verdicts.get("chosen", "unknown"),
        }
        if rule := found.first_broken:
            failure = f"The model checker found an interleaving that violates {rule_label(rule)}"
            return _Check(report, failure, [told_move(move) for move in found.traces[rule]])
    return _Check(report)


def _fuzzed(variant: Variant, parts: Parts) -> _Check:
    ranges = (range(one.first_seed, one.seeds + 1) for one in (variant, *_siblings(variant)))
    seeds = sorted(set(_COMMON_SEEDS).union(*ranges))
    tally = Tally()
    outcome = find(seeds, parts, tally=tally)
    report = {
        "count": len(seeds),
        "found": None if outcome is None else outcome.rule,
        "seed": None if outcome is None else outcome.plan.seed,
        "chosen": tally.seen[_CHOSEN],
    }
    if outcome is None:
        return _Check(report)
    subject = f"A run with random faults (seed {outcome.plan.seed})"
    if outcome.verdict.violations:
        return _violated(report, subject, outcome.verdict.violations[0])
    stall = "after all faults are healed, not every running node learns a value within the limit"
    return _Check(report, f"{subject} is safe, but stalls: {stall}")


def _result(name: str, reports: dict[str, Any], last: _Check) -> dict[str, Any]:
    counterexample, tests, model = reports["counterexample"], reports["tests"], reports["model"]
    sentence = last.failure or "No check found a violation, and values are still chosen"
    return {
        "variant": name,
        "repaired": not last.failure,
        "sentence": f"{sentence.removesuffix('.')}.",
        "evidence": list(last.evidence),
        "violation": counterexample and counterexample["violation"],
        "explored": model
        and {"states": model["distinct"], "bounds": model["bounds"], "complete": model["complete"]},
        "can_choose": tests and tests["can_choose"],
        **reports,
    }
