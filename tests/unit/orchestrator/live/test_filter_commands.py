"""The commands that add message filters, from the typed words to the action of a live run."""

import re
import shlex

import pytest

from orchestrator.cli.commands.steps import command_of, require_every_node, step_of
from orchestrator.live.commands import InForce, Situation, read_orders
from orchestrator.live.refusal import Refusal
from orchestrator.utils.errors import LabError
from paxos.scenario import Names, read_step
from paxos.scenario.model import GateRule, Release
from paxos.scenario.verbs import VERBS

MEMBERS = ("n1", "n2", "n3")


@pytest.fixture
def situation():
    return Situation(MEMBERS, {"live-1": 1}, hurts_disks=False)


def give(command, situation):
    """Return the action of a command. A filter stays active in ``situation``."""
    name, *arguments = shlex.split(command)
    verb = VERBS[name.replace("-", "_")]
    step = step_of(verb, command_of(verb).make_context(name, arguments).params)
    (order,) = read_orders(step, situation, {})
    action = order.step.action
    # The exported scenario must repeat the command.
    assert read_step(order.file[0], Names(MEMBERS, tuple(situation.instances))).action == action
    if isinstance(action, GateRule):
        situation.in_force[action.name] = InForce(action, order.file)
    return action


def guesses_in(error):
    return re.findall(r"`paxos-lab ([^`]*)`", str(error.value).partition("Did you mean")[2])


@pytest.mark.parametrize(
    ("command", "rule"),
    [
        ("drop 50", GateRule("drop", "drop-1", percent=50)),
        ("drop lossy 20 --to n2", GateRule("drop", "lossy", to=("n2",), percent=20)),
        ("delay 70", GateRule("delay", "delay-1", delay_ms=70, delay_most_ms=70)),
        ("reorder 70", GateRule("reorder", "reorder-1", percent=100, delay_most_ms=70)),
        ("duplicate", GateRule("duplicate", "duplicate-1", percent=100, copies=1)),
        ("hold --kinds accept", GateRule("hold", "hold-1", kinds=("accept",))),
        ("hold accepts --kinds accept", GateRule("hold", "accepts", kinds=("accept",))),
        ("cut-one-way n1 n2", GateRule("cut", "cut-one-way-1", ("n1",), ("n2",))),
        ("cut-one-way n2,n3 n1", GateRule("cut", "cut-one-way-1", ("n2", "n3"), ("n1",))),
        ("cut-one-way all n1", GateRule("cut", "cut-one-way-1", (), ("n1",))),
        ("cut-one-way n1-to-n2 n1 n2", GateRule("cut", "n1-to-n2", ("n1",), ("n2",))),
        ("cut-one-way mute --from n3", GateRule("cut", "mute", ("n3",))),
    ],
)
def test_filter_command_does_what_its_words_say(situation, command, rule):
    assert give(command, situation) == rule


@pytest.mark.parametrize(
    ("command", "guesses"),
    [
        ("hold Accept", ["hold --kinds accept"]),
        ("hold accept --kinds accept", ["hold --kinds accept"]),
        ("hold accepts --to n2", ["hold --kinds accept --to n2"]),
        ("hold prepare,accept n1 n2", ["hold --kinds prepare,accept --from n1 --to n2"]),
        ("hold n1", ["hold --from n1", "hold --to n1"]),
        ("hold n1-n2", ["hold --from n1 --to n2"]),
        ("hold late n1 --to n2", ["hold late --from n1 --to n2"]),
        ("drop n2 50", ["drop 50 --from n2", "drop 50 --to n2"]),
        ("delay n3 50 --to n3", ["delay 50 --to n3"]),
        ("hold n1,n2 --from n1,n2", ["hold --from n1,n2"]),
        ("cut-one-way n1 --from n1", ["cut-one-way --from n1"]),
        ("drop 50 accept", ["drop 50 --kinds accept"]),
        ("drop 50%", ["drop 50"]),
        ("delay 100 200", ["delay 100 --delay-most-ms 200"]),
        ("duplicate 3", ["duplicate --percent 3", "duplicate --copies 3"]),
        ("cut-one-way n1", ["cut-one-way --from n1", "cut-one-way --to n1"]),
        ("cut-one-way n1 --to n2", ["cut-one-way n1 n2"]),
        ("cut-one-way n1 n2 n3", ["cut-one-way n1 n2,n3"]),
        ("drop 0.5", []),
        ("hold 5s", []),
        ("hold two names", []),
        ("cut-one-way n1 n2 --to n3", []),
    ],
)
def test_misplaced_argument_is_refused_with_commands_that_work(situation, command, guesses):
    with pytest.raises(LabError) as refused:
        give(command, situation)
    assert guesses_in(refused) == guesses
    for guess in guesses:
        give(guess, situation)


@pytest.mark.parametrize("word", ["leader", "commit", "entries"])
def test_word_of_multi_paxos_is_refused_as_a_name(situation, word):
    with pytest.raises(LabError, match="cannot name the filter"):
        give(f"hold {word}", situation)


@pytest.mark.parametrize("rest", ["", "x", "--kinds accept", "n1 n1", "all all", "n1,n2 n2,n1"])
def test_one_way_cut_without_a_direction_is_refused(situation, rest):
    with pytest.raises(Refusal, match="needs a direction"):
        give(f"cut-one-way {rest}", situation)


def test_scenario_may_still_have_a_one_way_cut_without_a_direction():
    step = read_step({"cut_one_way": {"name": "n1"}}, Names(MEMBERS, ()))
    assert step.action == GateRule("cut", "n1")


def test_unnamed_filters_get_different_names(situation):
    assert [give("drop 5", situation).name for _ in range(2)] == ["drop-1", "drop-2"]


def test_release_without_a_name_needs_exactly_one_hold(situation):
    give("drop 5", situation)
    with pytest.raises(Refusal, match="No hold"):
        give("release", situation)
    give("hold", situation)
    assert give("release --first 2", situation) == Release("hold-1", 2)
    give("hold late", situation)
    with pytest.raises(Refusal, match="'hold-1', 'late'"):
        give("release", situation)


def test_unknown_name_is_refused_with_the_active_names(situation):
    give("drop 5", situation)
    with pytest.raises(Refusal, match="Active faults: 'drop-1'"):
        give("heal drop", situation)


def test_long_run_remembers_the_instance_of_an_active_filter(situation):
    situation.instances |= {f"live-{number}": number for number in range(2, 6)}
    give("hold --instance live-2", situation)
    situation.forget_names([], 1)
    assert "live-3" not in situation.instances
    assert "instance 2" in situation.in_force["hold-1"].describe(situation.instances)


@pytest.mark.parametrize(
    ("groups", "guess"),
    [
        ([["n1"], ["n2"]], "partition n1,n2 n3,n4,n5"),
        ([["n1", "n2"]], "partition n1,n2 n3,n4,n5"),
        ([["n1", "n2"], ["n3"]], "partition n1,n2 n3 n4,n5"),
    ],
)
def test_partition_that_leaves_out_a_node_is_refused(groups, guess):
    with pytest.raises(LabError) as refused:
        require_every_node(groups, 5)
    assert guesses_in(refused) == [guess]
    require_every_node([group.split(",") for group in guess.split()[1:]], 5)
