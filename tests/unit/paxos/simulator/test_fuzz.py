"""The fuzzer: the correct protocol passes, broken variants fail, and failures can be saved."""

from collections.abc import Sequence
from dataclasses import replace
from functools import cache

import pytest

from paxos.checker import VIOLATED
from paxos.conformance import conform
from paxos.events import Event, problems
from paxos.scenario import model as do
from paxos.scenario import parse
from paxos.simulator.fuzz import LIVENESS_S, SOMETIMES, find, run_plan, run_seed
from paxos.simulator.implementation import CORRECT
from paxos.simulator.plan import PlanEntry, make_plan
from paxos.simulator.player import play
from paxos.simulator.saved import as_scenario
from paxos.simulator.seed_loop import LIVENESS, Tally
from paxos.simulator.shrink import replayed, reproduces, shrink
from paxos.variant_lookup import implementation_of
from tests.support.thorough import THOROUGH

SEEDS = range(1, 301 if THOROUGH else 91)

ONCE_WRONG = (32, 77, 106, 130, 156, 177, 292, 297, 589, 20000120, 20000984, 3465581310)
"""Seeds that found something wrong with the simulator or the fuzz while they were made."""

outcome_of = cache(run_seed)
"""The cached outcome of a seed with the correct protocol. Tests must not change its events."""


def without_times(events: Sequence[Event]) -> list[Event]:
    """Return the node events without the fields that depend on the runner or the clock."""
    return [
        {name: value for name, value in event.items() if name not in {"at_ns", "cause"}}
        for event in events
        if event["node"] != "orchestrator"
    ]


# --- always, sometimes, and in time -------------------------------------------------------


def test_correct_protocol_is_safe_and_live_under_fuzzing() -> None:
    tally = Tally(SOMETIMES)
    failure = find(SEEDS, tally=tally)
    assert failure is None, f"seed {failure.plan.seed}: {failure.rule}, {failure.verdict.as_text()}"
    assert tally.seed_count == len(SEEDS)
    assert tally.unseen == ()
    assert tally.unknown_count == 0
    assert tally.slowest_s < LIVENESS_S
    # More than a trace of each: a fuzz that hardly ever does something is none.
    assert all(tally.seen[fact] >= len(SEEDS) // 30 for fact in SOMETIMES), tally.seen


@pytest.mark.parametrize("seed", ONCE_WRONG)
def test_regression_seeds_pass(seed: int) -> None:
    """Each seed once exposed a bug."""
    outcome = run_seed(seed)
    assert outcome.rule is None, (outcome.rule, outcome.verdict.as_text())


def test_events_match_the_schema_and_transitions_match_the_core() -> None:
    """The fuzzer itself skips these two checks for speed."""
    for seed in range(1, 31 if THOROUGH else 13):
        events = outcome_of(seed).events
        for event in events:
            assert problems(event) == [], (seed, event)
        assert not conform(events).departures, seed


def test_seed_determines_the_run() -> None:
    assert make_plan(5) == make_plan(5)
    assert run_seed(5).events == outcome_of(5).events
    assert make_plan(5) != make_plan(6)


def test_plan_does_not_override_fixed_settings() -> None:
    """Some variants consist only of a setting."""
    assert "number_scheme" in dict(make_plan(1).settings)
    assert "number_scheme" not in dict(make_plan(1, settings={"scheme": "ranges"}).settings)


# --- what is broken -----------------------------------------------------------------------


def test_a_protocol_that_does_nothing_is_not_live() -> None:
    """Safety alone is easy: a node that never answers breaks no rule."""
    failure = find(range(1, 4), implementation_of("strict-accept"))
    assert failure is not None
    assert failure.rule == LIVENESS
    assert failure.settled_s is None
    assert failure.verdict.verdict != VIOLATED


# --- reduced and saved ----------------------------------------------------------------------


def test_shrunk_plan_is_minimal_and_violates_the_same_rule() -> None:
    implementation = implementation_of("number-reused")
    failure = find(SEEDS, implementation)
    assert failure is not None
    shrunk = shrink(failure, implementation)
    assert shrunk.complete
    plan = shrunk.outcome.plan
    assert len(plan.commands) < len(failure.plan.commands)
    assert shrunk.outcome.rule == failure.rule
    for place in range(len(plan.commands)):
        less = replace(plan, commands=plan.commands[:place] + plan.commands[place + 1 :])
        outcome = run_plan(less, implementation)
        assert outcome.rule != failure.rule or not reproduces(outcome, implementation)


def test_shrinking_stops_at_its_run_limit() -> None:
    implementation = implementation_of("number-reused")
    failure = find(SEEDS, implementation)
    assert failure is not None
    shrunk = shrink(failure, implementation, run_limit=3)
    assert (shrunk.complete, shrunk.run_count) == (False, 3)


def test_saved_scenario_replays_the_same_events() -> None:
    """Each command waits for the event that preceded it in the original run."""
    same = 0
    for seed in range(1, 31):
        outcome = outcome_of(seed)
        saved = without_times(replayed(outcome, CORRECT).world.lines)
        events = without_times(outcome.events)
        # A player looks until its last step has seen its lines, a fuzz until all have learned.
        shorter = min(len(saved), len(events))
        same += saved[:shorter] == events[:shorter] and abs(len(saved) - len(events)) < 40
    # A command that came when nothing happened any more may come sooner: see `reproduces`.
    assert same >= 28


def test_every_action_of_a_plan_can_be_saved() -> None:
    kinds = set()
    for seed in range(1, 31):
        outcome = outcome_of(seed)
        scenario = parse("saved", as_scenario(outcome, CORRECT))
        assert [step.action for step in scenario.steps] == [step.action for step in outcome.steps]
        kinds |= {type(step.action) for step in scenario.steps}
    assert kinds >= {
        do.Propose,
        do.Wait,
        do.Learned,
        do.GateRule,
        do.Release,
        do.Cut,
        do.Heal,
        do.Command,
        do.Failpoint,
        do.DiskFault,
        do.Refuses,
    }


def test_saved_liveness_failure_fails_on_replay() -> None:
    """Its last step times out."""
    implementation = implementation_of("strict-accept")
    failure = find(range(1, 10), implementation)
    assert failure is not None
    scenario = parse("saved", as_scenario(failure, implementation))
    played = play(scenario, failure.plan.node_count, failure.plan.seed, implementation)
    assert played.failure is not None
    assert "had learned" in played.failure


def test_impossible_command_is_skipped() -> None:
    """Starting a running node or releasing nothing leaves no step and no event."""
    plan = replace(
        make_plan(1, (3,)),
        commands=(
            PlanEntry(0, do.Command("start", ("n1",))),
            PlanEntry(0, do.Release("nobody", first=1)),
            PlanEntry(0, do.Command("resume", ("n2",))),
            PlanEntry(0, do.DiskFault("n3", "lose")),
        ),
    )
    outcome = run_plan(plan)
    assert {type(step.action) for step in outcome.steps} == {do.Wait, do.Propose, do.Learned}
