"""The checks of code that a user has written in the web UI, as a fix or as an exercise.

A wrong fix often replaces one known mistake with another, so it is not enough that one
counterexample passes. The checks are the printed rules on every small input, all recorded
counterexamples, directed tests, and the models and seeds that expose any variant of the same
handler. The first failure ends the checking.

The directed tests require progress, so that a handler that does nothing fails. The code is never
compared with the lab's: an acceptor may omit Nacks, and a proposer may skip rounds.

A variant is a deliberately broken implementation, and a story is a bundled scenario.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from typing import Any, Final

from paxos.check import verdict_and_why
from paxos.checker import Violation, check_lines, merge
from paxos.events import Event, encode, event_id_of
from paxos.events.rules import rule_label
from paxos.explorer import ALWAYS, Explored, Model, Tables, counterexample, explore
from paxos.explorer.delivery_orders import LatecomerSearch
from paxos.grading.rule_check import FailedCall, Variables, clauses, first_failure
from paxos.protocol import ROLES
from paxos.sandbox.logs import table_of
from paxos.sandbox.play import Play
from paxos.sandbox.recipe import Stories, read_recipe
from paxos.sandbox.user_code.handler_tests import (
    NACK_TESTS,
    TESTS,
    HandlerTestFailed,
    healthy_cluster_decides,
)
from paxos.sandbox.user_code.harm_stories import harm_stories
from paxos.scenario import ScenarioError, parse
from paxos.simulator.fuzz import SOMETIMES, find
from paxos.simulator.implementation import Implementation
from paxos.simulator.seed_loop import Tally
from paxos.storage import STORAGE_OPS
from paxos.variant_lookup import protocol_under_test
from paxos.variants import VARIANTS, Variant

STORY_SEED: Final = 7
QUICK_STATES: Final = 2_000
"""A state limit that keeps a search quick in a browser."""
_THREE_BALLOTS: Final = Model(proposing=1, values=1, ballots=3, whole_steps=True)
_COMMON_SEEDS: Final = range(1, 21)
_CHOSEN: Final = "a value was chosen"


@dataclass(frozen=True, slots=True)
class Subject:
    """The code to check.

    Attributes:
        variant: a broken variant of the handler that the user has written.
        state_limit: the state limit for the model that exposes ``variant``.
        is_exercise: whether to use the counterexamples only to find a run in which a mistake does
            harm, and to leave out the models and the variants' own seeds, which take long.
        role: the only role that the rule check needs to cover, if the others have passed before.
        shows_harm: whether to look for a run that shows the consequence of a failed call.
    """

    implementation: Implementation
    variant: Variant
    stories: Stories
    state_limit: int
    is_exercise: bool = False
    role: str | None = None
    shows_harm: bool = True


@dataclass(frozen=True, slots=True)
class Run:
    """A simulated run, with the content of its ``run.json`` if it has one."""

    events: Sequence[Event]
    violations: Sequence[Violation]
    table: Mapping[str, Any] | None = None

    def files(self) -> dict[str, Any]:
        """Return the run in the form that the web UI opens."""
        merged = merge(self.events)
        return {
            "lines": b"".join(map(encode, merged)).decode("utf-8"),
            "run": self.table,
            **verdict_and_why(merged, self.table, trusted=True),
        }


@dataclass(frozen=True, slots=True)
class Check:
    """The result of one check.

    Attributes:
        report: what was checked, as ``docs/reference/stored-formats.md`` describes it.
        failure: why the code is wrong; empty if it passed.
        evidence: the events or steps that show the failure.
        run: a run that violates a rule, if the check has one.
        call: the smallest call that breaks a printed rule, if there is one.
    """

    report: dict[str, Any] | None
    failure: str = ""
    evidence: Sequence[str] = ()
    run: Run | None = None
    call: FailedCall | None = None

    @property
    def sentence(self) -> str:
        """The result for the user, if this was the last check that ran."""
        text = self.failure or "No check found a violation, and values are still chosen"
        return f"{text.removesuffix('.')}."


def run_checks(
    subject: Subject, on_check: Callable[[str], object] | None
) -> tuple[dict[str, Any], Check]:
    """Run the checks until one fails. Return the report of each by its name, and the last check.

    Exceptions from the user's code propagate.
    """
    checks = [("counterexample", _replayed), ("tests", _tested)]
    if subject.variant.storage_ops is not STORAGE_OPS:
        # Event IDs depend on the storage, so a broken one can make a run's log misleading.
        checks.reverse()
    checks += [("model", _explored), ("seeds", _fuzzed)]
    if subject.is_exercise:
        checks = [("tests", _tested), ("seeds", _fuzzed)]
    reports: dict[str, Any] = dict.fromkeys(("counterexample", "tests", "model", "seeds"))
    check = Check(None)
    variables = Variables(subject.implementation.roles)
    for name, run_check in checks:
        if on_check is not None:
            on_check(name)
        check = run_check(subject)
        # The rule check must find the variables as a new process has them.
        variables.reset()
        reports[name] = check.report
        if check.failure:
            break
    if check.failure and reports["tests"] is None:
        check = replace(check, call=first_failure(subject.implementation.roles))
    elif subject.is_exercise and subject.shows_harm and _may_do_harm(check.call):
        check = replace(check, run=_run_with_violation(subject))
    return reports, check


def _may_do_harm(call: FailedCall | None) -> bool:
    """Rule out Nacks, which safety does not need, and data that a simulated restart keeps."""
    return call is not None and call.clause not in (None, clauses.NACK_PREPARE, clauses.NACK_ACCEPT)


def _run_with_violation(subject: Subject) -> Run | None:
    """Look for a run that shows the consequence of a failed call.

    Return the first that violates agreement, or else the shortest that violates another rule.
    """
    recorded = {name: s for name, s in subject.stories.items() if name.startswith("broken/")}
    stories = {**recorded, **harm_stories()}

    def length(name: str) -> tuple[bool, int, str]:
        # Without manual delivery, a few steps make a long run.
        return not stories[name].get("manual"), len(stories[name]["steps"]), name

    runs = []
    for name in sorted(stories, key=length):
        play = _played(name, subject.implementation, stories)
        if violations := check_lines(play.events, trusted=True).violations:
            runs.append(Run(play.events, violations, table_of(play)))
            if any(violation.rule == "agreement" for violation in violations):
                return runs[-1]
    return min(runs, key=lambda run: len(run.events)) if runs else _directed(subject).run


def _siblings(variant: Variant) -> list[Variant]:
    """Return the other variants that change the same handler."""
    others = (other for other in VARIANTS.values() if other is not variant)
    return [other for other in others if _handler(other) == _handler(variant)]


def _handler(variant: Variant) -> object:
    """Identify the method, hook or setting that a variant changes."""
    if variant.correct_and_broken_code is None:
        return set(variant.settings)
    return variant.correct_and_broken_code[0] or (
        variant.roles.recover is ROLES.recover,
        variant.storage_ops is STORAGE_OPS,
    )


def _violated(report: dict[str, Any], where: str, run: Run) -> Check:
    violation = run.violations[0]
    failure = f"{where} violates {rule_label(violation.rule)}: {violation.sentence}"
    evidence = [
        f"{violation.describe_event(event)} ({event_id_of(event)})" for event in violation.lines
    ]
    return Check(report, failure, evidence, run)


def _replayed(subject: Subject) -> Check:
    """Run every recorded counterexample, starting with the variant's own and its siblings'."""
    variant = subject.variant
    stories = subject.stories
    siblings = {other.name for other in _siblings(variant)}

    def rank(story: str) -> tuple[bool, ...]:
        owner = stories[story].get("variant")
        return owner != variant.name, owner not in siblings, not story.endswith("-shortest")

    names = sorted((name for name in stories if name.startswith("broken/")), key=rank)
    if not names:
        return Check(None)
    for count, story in enumerate(names, start=1):
        play = _played(story, subject.implementation, stories)
        if violations := check_lines(play.events, trusted=True).violations:
            owner = stories[story].get("variant")
            where = "The counterexample " + ("still" if owner == variant.name else f"of {owner}")
            run = Run(play.events, violations, table_of(play))
            return _violated(_replay_report(story, play, count), where, run)
    play = _played(names[0], subject.implementation, stories)
    return Check(_replay_report(names[0], play, len(names)))


def _played(story: str, implementation: Implementation, stories: Stories) -> Play:
    node_count = stories[story].get("nodes")
    if not isinstance(node_count, int):
        node_count = parse(story, stories[story]).node_counts[0]
    recipe = {"v": 1, "seed": STORY_SEED, "nodes": node_count, "scenario": story}
    play = Play(replace(read_recipe(recipe, stories), implementation=implementation))
    play.perform()
    return play


def _replay_report(story: str, play: Play, count: int) -> dict[str, Any]:
    files = Run(play.events, (), table_of(play)).files()
    first = next(iter(files["verdict"]["violations"]), None)
    return {
        "count": count,
        "story": story,
        "violation": None if first is None else {"rule": first["rule"], "text": first["sentence"]},
        "stopped": play.failure,
        **files,
    }


def _tested(subject: Subject) -> Check:
    """Run the rule check, which counts as one test, and then the directed tests."""
    call = first_failure(subject.implementation.roles, subject.role)
    if call is None:
        return _directed(subject)
    report = {"count": 1, "passed": False, "can_choose": True}
    try:
        # Simulated nodes share the data outside their states, so a run says nothing about it.
        if call.clause:
            healthy_cluster_decides(subject.implementation)
    except HandlerTestFailed:
        report["can_choose"] = False
    return Check(report, f"{call.sentence}. {call.required}", call=call)


def _directed(subject: Subject) -> Check:
    tests = [test for test in TESTS if not (subject.is_exercise and test in NACK_TESTS)]
    for count, test in enumerate(tests, start=2):
        try:
            test(subject.implementation)
        except HandlerTestFailed as failure:
            can_choose = test is not healthy_cluster_decides
            report = {"count": count, "passed": False, "can_choose": can_choose}
            run = Run(failure.events, failure.violations) if failure.violations else None
            return Check(report, str(failure), run=run)
    return Check({"count": 1 + len(tests), "passed": True, "can_choose": True})


def _searches(subject: Subject) -> Iterator[Explored]:
    """Search the models that concern a variant's handler. The variant's own model is last."""
    variant = subject.variant
    if variant.storage_ops is not STORAGE_OPS:
        # The model checker has its own disk model, which does not run edited storage code.
        return
    under_test = protocol_under_test(subject.implementation)
    if variant.roles.acceptor is not ROLES.acceptor:
        yield LatecomerSearch(Tables(_THREE_BALLOTS, under_test)).run(ALWAYS, QUICK_STATES, None)
    sizes = (other.counterexample_bounds for other in _siblings(variant))
    limits = {size: QUICK_STATES for size in sizes if size != variant.counterexample_bounds}
    for size, limit in (*limits.items(), (variant.counterexample_bounds, subject.state_limit)):
        if size is not None:
            model = Model(**asdict(size), whole_steps=True)
            yield explore(model, under_test, engine="plain", until=ALWAYS, limit=limit)


def _explored(subject: Subject) -> Check:
    report = None
    for searched in _searches(subject):
        report = {
            "bounds": searched.model.bounds,
            "distinct": searched.distinct,
            "complete": searched.complete,
            "broken": [name for name, verdict in searched.verdicts.items() if verdict == "broken"],
            "chosen": searched.verdicts.get("chosen", "unknown"),
        }
        if rule := searched.first_broken:
            failure = f"The model checker found an interleaving that violates {rule_label(rule)}"
            steps = [counterexample.describe_move(move) for move in searched.traces[rule]]
            return Check(report, failure, steps, _simulated(searched, rule, subject.implementation))
    return Check(report)


def _simulated(explored: Explored, rule: str, implementation: Implementation) -> Run | None:
    """Repeat a counterexample of the model checker in the simulator, if that is possible."""
    with suppress(counterexample.NotPlayable, ScenarioError):
        trace = explored.traces[rule]
        under_test = protocol_under_test(implementation)
        data = counterexample.scenario(
            trace, explored.model, under_test, title="Counterexample", breaks=rule
        )
        del data["variant"], data["breaks"]
        play = _played("found", implementation, {"found": data})
        if violations := check_lines(play.events, trusted=True).violations:
            return Run(play.events, violations, table_of(play))
    return None


def _fuzzed(subject: Subject) -> Check:
    variants = () if subject.is_exercise else (subject.variant, *_siblings(subject.variant))
    ranges = (range(variant.first_seed, variant.max_fuzzer_seed + 1) for variant in variants)
    seeds = sorted(set(_COMMON_SEEDS).union(*ranges))
    tally = Tally(SOMETIMES)
    outcome = find(seeds, subject.implementation, tally=tally)
    report = {
        "count": len(seeds),
        "found": None if outcome is None else outcome.rule,
        "seed": None if outcome is None else outcome.plan.seed,
        "chosen": tally.seen[_CHOSEN],
    }
    if outcome is None:
        return Check(report)
    where = f"A run with random faults (seed {outcome.plan.seed})"
    if outcome.verdict.violations:
        return _violated(report, where, Run(outcome.events, outcome.verdict.violations))
    stall = "after all faults are healed, not every running node learns a value within the limit"
    return Check(report, f"{where} is safe, but stalls: {stall}")
