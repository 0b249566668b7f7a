"""The step ``next_round``, and ``deliver`` without a ballot or with several receivers."""

import json

import pytest

from paxos import sandbox
from paxos.sandbox.recipe import recipe_of_export
from paxos.sandbox.running import played as played_recipe
from paxos.scenario import ScenarioError, parse
from paxos.scenario.reading import Names
from paxos.scenario.steps import read_step, write_step
from paxos.simulator.implementation import CORRECT
from paxos.simulator.player import play
from tests.support.core.sandbox_recipes import played
from tests.support.core.staging import RETRY, TWO_BALLOTS, deliver, next_round, propose, scenario

RESTART = [{"kill": "n1"}, {"start": "n1"}]
NACK_OF_ROUND_7 = [
    next_round(7, "n2"),
    propose("n2", "y"),
    deliver("prepare", "n2", "n3"),
    deliver("prepare", "n1", "n3"),
    deliver("nack", "n3", "n1"),
]


def run(*steps, **fields):
    return play(parse("staged", scenario(*steps, **fields)), 3, 1)


def scheme(name):
    return {"configure": {"number_scheme": name}}


def prepares(events, event_type="prepare_received"):
    return [(event["node"], event["ballot"]) for event in events if event["event"] == event_type]


@pytest.mark.parametrize(
    ("steps", "ballot"),
    [
        ([next_round(1), propose()], "1.n1"),
        ([next_round(5), next_round(5), propose()], "5.n1"),
        ([propose(), next_round(5), *RETRY], "5.n1"),
        ([next_round(5), propose(), *RETRY], "6.n1"),
        ([next_round(5), *RESTART, propose()], "1.n1"),
        ([propose(), next_round(5), *NACK_OF_ROUND_7, *RETRY], "8.n1"),
        ([scheme("interleaved"), next_round(7), propose()], "7.n1"),
        ([scheme("ranges"), next_round(0), propose()], "0.n1"),
        ([scheme("ranges"), next_round(1), propose()], "1.n1"),
    ],
)
def test_last_ballot_has_the_expected_round(steps, ballot):
    result = run(*steps)
    assert result.failure is None
    assert prepares(result.events, "prepare_sent")[-1] == ("n1", ballot)


@pytest.mark.parametrize(
    ("steps", "reason"),
    [
        ([next_round(0)], "choose 1"),
        ([propose(), next_round(1)], "choose 2 or higher"),
        ([next_round(5), next_round(4)], "choose 5 or higher"),
        ([next_round(5), propose(), *RESTART, next_round(5)], "choose 6 or higher"),
        ([propose(), *NACK_OF_ROUND_7, next_round(7)], "7.n2; choose 8"),
        ([scheme("interleaved"), next_round(5)], "choose 7"),
        ([scheme("ranges"), next_round(5, "n2")], "choose 1000"),
        ([scheme("ranges"), next_round(1000)], "no such round"),
        ([{"kill": "n1"}, next_round(5)], "n1 is down"),
    ],
)
def test_unusable_round_fails_its_step(steps, reason):
    failure = run(*steps).failure
    assert failure.startswith(f"step {len(steps)}:")
    assert reason in failure


def test_round_can_be_set_without_manual_delivery_until_the_value_is_learned():
    result = run(next_round(5), propose(), next_round(9), manual=False)
    assert set(prepares(result.events, "prepare_sent")) == {("n1", "5.n1")}
    assert "has learned" in result.failure


def test_multi_paxos_refuses_next_round():
    with pytest.raises(ScenarioError, match="single-decree"):
        run(next_round(5), protocol="multi")


def test_ambiguous_delivery_lists_the_ballots_and_delivers_nothing():
    result = run(*TWO_BALLOTS, deliver("prepare", "n1", "n3"))
    assert "5.n1, 9.n1" in result.failure
    assert "n3" not in dict(prepares(result.events))
    result = run(*TWO_BALLOTS, deliver("prepare", "n1", "n3", ballot="9.n1"))
    assert prepares(result.events)[-1] == ("n3", "9.n1")


@pytest.mark.parametrize("to", ["n2", ["n3", "n1"]])
def test_receivers_are_written_as_they_were_read(to):
    names = Names(("n1", "n2", "n3"), ("fruit",), manual=True)
    step = deliver("prepare", "n1", to, instance="fruit")
    assert write_step(read_step(step, names), names) == step


def test_sandbox_and_its_export_deliver_in_the_given_order():
    result = played(*((0, step) for step in TWO_BALLOTS), nodes=3, manual=True)
    assert result["refused"] == []
    expected = [("n2", "5.n1"), ("n1", "5.n1"), ("n1", "9.n1")]
    assert prepares(map(json.loads, result["lines"].splitlines())) == expected
    assert prepares(play(parse("export", result["scenario"]), 3, 1).events) == expected


def test_fork_at_any_event_of_a_staged_scenario_can_be_exported():
    stories = {"staged": scenario(*TWO_BALLOTS)}
    recipe = {"v": 1, "seed": 1, "nodes": 3, "scenario": "staged"}
    for position in range(5, sandbox.run(recipe, stories)["line_count"]):
        result = sandbox.run(sandbox.fork(recipe, position, {"kill": "n3"}, stories), stories)
        export = parse("export", result["scenario"])
        exported = (
            played_recipe(recipe_of_export(export, 3, 1, CORRECT))
            if export.sandbox
            else play(export, 3, 1)
        )
        assert prepares(exported.events) == prepares(map(json.loads, result["lines"].splitlines()))


def test_export_keeps_the_deliveries_before_a_refused_receiver():
    steps = propose(), {"kill": "n3"}, deliver("prepare", "n1", ["n2", "n3", "n1"])
    result = played(*((0, step) for step in steps), nodes=3, manual=True)
    assert len(result["refused"]) == 1
    assert prepares(play(parse("export", result["scenario"]), 3, 1).events) == [("n2", "1.n1")]
