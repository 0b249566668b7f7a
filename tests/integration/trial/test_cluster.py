"""Whole nodes of strangers, with relays between them."""

import itertools
import json
import time
from dataclasses import replace

import pytest

from orchestrator.trial.cluster import checks, schedules
from orchestrator.trial.report import Outcome
from orchestrator.trial.targets.process import LocalProgram, Processes
from paxos.checker import check_lines
from paxos.lab.script import script_of
from paxos.scenario import model as do
from tests.support.trial.clusters import scenario, trap
from tests.support.trial.patched_node import whole_node
from tests.support.trial.programs import lab_node, trial

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path / "home"))


@pytest.fixture
def example(tmp_path):
    """The example with some patches."""
    return lambda *patches: LocalProgram(whole_node(tmp_path, *patches))


def lines(result, event=None):
    """Those of a result's run."""
    found = map(json.loads, (result.run / "events.jsonl").read_text().splitlines())
    return [line for line in found if event in (None, line["event"])]


def play(*actions):
    """Some actions, on the instance ``fruit``."""
    return schedules.Play("test", ["fruit"], script_of(map(do.Step, actions)))


@pytest.mark.parametrize("part", checks.PARTS, ids=lambda part: part.name)
def test_the_example_is_kept_in_all_but_its_disk(example, part):
    """And the run can be judged again from its folder."""
    result = part.play(trial(example()))
    assert result.outcome is Outcome.KEPT, result
    verdict = check_lines(lines(result))
    assert verdict.ok
    assert list(verdict.not_judged.values()) == [["R6"]]
    assert all(verdict.chosen.values())
    assert "Not checked: R6" in result.detail
    assert ("power-loss, disk-faults" in result.detail) == (part.name == "cluster.scenarios")


@pytest.mark.parametrize("part", checks.PARTS, ids=lambda part: part.name)
def test_the_labs_node_is_not_accused(part, monkeypatch):
    """It answers itself inside: some scenarios go another way, and some rules are not judged."""
    monkeypatch.setattr(checks, "_patience_s", lambda _: 1)
    result = part.play(trial(lab_node()))
    assert result.outcome is Outcome.NOT_JUDGED, result
    assert "may accept internally" in result.detail
    assert "ended early" in result.detail or part.name != "cluster.scenarios"


@pytest.mark.parametrize(
    ("habits", "unseen"),
    [
        (["no Learn", "tells nobody", "asks one by one"], "R5"),
        (["no Learn", "answers itself inside"], "R4"),
        (["passes wishes on", "answers itself inside", "tells nobody"], "R7"),
    ],
)
def test_other_ways_to_be_right_are_not_accused(example, habits, unseen):
    """What they hide from the wire is named."""
    result = checks.random_faults(trial(example(*habits)))
    is_blind = "answers itself inside" in habits
    assert result.outcome is (Outcome.NOT_JUDGED if is_blind else Outcome.KEPT), result
    assert unseen in result.detail.partition("Not checked")[2]


def test_a_breach_is_repeated_alone_and_told_in_a_few_steps(example):
    """The crash that it takes is one of them."""
    result = scenario(example("forgets the pair"), "basic", "restart-all")
    assert (result.outcome, result.rule) == (Outcome.BROKEN, "R2")
    assert "restart-all" in result.detail
    assert [line["say"] for line in lines(result, "step_started")] == ["restart-all"]
    assert len(result.story) <= 6
    assert any("restarts" in step for step in result.story)


@pytest.mark.parametrize(
    ("mistake", "name", "rule"),
    [("small quorum", "two halves", "R4"), ("reuses numbers", "a proposer comes back", "R3")],
)
def test_traps_catch_a_node_that_uses_its_own_link(example, mistake, name, rule):
    """The lab's variants, which meet all traps, do not."""
    result = trap(example(mistake), name)
    assert (result.outcome, result.rule) == (Outcome.BROKEN, rule)


def test_a_cluster_that_decides_nothing_is_not_kept(example, monkeypatch):
    """Nor is it broken: it may be slow."""
    monkeypatch.setattr(checks, "_READ_LIMIT_MS", 100)
    given = trial(example("never decides"))

    def once_they_serve():
        object.__setattr__(given, "deadline", time.monotonic() + 1)
        yield play()

    result = checks.judge(given, "plays", 3, once_they_serve())
    assert result.outcome is Outcome.OUT_OF_TIME
    assert "before n1 told a client a chosen value" in result.sentence


def test_the_end_of_the_time_may_cut_an_extra_round(example):
    """It is not counted."""
    given = trial(example())

    def rounds():
        yield play()
        object.__setattr__(given, "deadline", 0)
        yield replace(play(), name="extra", is_extra=True)

    result = checks.judge(given, "rounds", 3, rounds())
    assert result.outcome is Outcome.KEPT
    assert result.detail.startswith("1 ")


@pytest.mark.parametrize(
    ("mistake", "words"),
    [("ends at a Learn", "exit code 7"), ("replies nothing", "neither yes nor no")],
)
def test_a_node_that_cannot_be_played_with_gets_a_sentence(example, monkeypatch, mistake, words):
    """No rule is broken by that, and none is kept."""
    monkeypatch.setattr(checks, "_READ_LIMIT_MS", 300)
    result = checks.judge(trial(example(mistake)), "plays", 3, itertools.repeat(play()))
    assert result.outcome is Outcome.UNUSABLE
    assert words in result.sentence


def test_every_fault_of_messages_befalls_the_calls(example):
    """No value is chosen here unless n2 is reached, so each rule has met a call by then."""
    rules = [
        do.GateRule("drop", "lost", to=("n3",), percent=100),
        do.GateRule("delay", "slow", delay_ms=1, delay_most_ms=2),
        do.GateRule("duplicate", "twice", percent=100, copies=1),
        do.GateRule("reorder", "mixed", percent=100, delay_most_ms=5),
    ]
    played = play(*rules, do.Propose("a", "n1", "apple", "fruit"), do.Command("stop", ("n2",)))
    result = checks.judge(trial(example()), "plays", 3, [played])
    assert result.outcome is Outcome.KEPT, result
    assert lines(result, "message_delayed")
    assert lines(result, "message_reordered")
    causes = [line["cause"] for line in lines(result, "prepare_received")]
    assert len(set(causes)) < len(causes)
    lost = {line["message"] for line in lines(result, "message_dropped")}
    assert lost
    assert not lost.intersection(causes)
    assert [line["fault"] for line in lines(result, "fault_applied")][-1] == "stop"


def test_a_cable_stays_out_while_any_cut_needs_it(example, monkeypatch):
    """Cuts are undone from the last to the first."""
    plugged = []
    monkeypatch.setattr(Processes, "unplug", lambda *_: None, raising=False)
    monkeypatch.setattr(
        Processes, "plug", lambda at, to: plugged.append({at.name, to}), raising=False
    )
    members = schedules.RANDOM_MEMBERS
    cuts = do.Cut.link("one", "n1", "n2", members), do.Cut.isolation("all", "n1", members)
    checks.judge(trial(example()), "plays", 3, [play(*cuts)])
    assert plugged == [{"n1", "n3"}] * 2 + [{"n1", "n2"}] * 2


def test_a_seed_decides_the_random_faults_and_all_kinds_come_soon():
    """Five rounds fit into the time on a slow machine, too."""
    first, again, other = (
        list(itertools.islice(schedules.random_plays(seed), 5))
        for seed in (checks.SEED, checks.SEED, checks.SEED + 1)
    )
    assert first == again != other
    actions = [cue.command.action for one in first for cue in one.script]
    kinds = {getattr(one, name, None) for one in actions for name in ("verb", "fault", "action")}
    assert kinds >= {
        "kill",
        "stop",
        "pause",
        "isolate",
        "cut",
        "drop",
        "delay",
        "duplicate",
        "hold",
        "reorder",
    }
