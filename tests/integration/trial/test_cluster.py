"""Cluster trials, which run complete nodes with proxies between them."""

import itertools
import json
import time
from dataclasses import replace

import pytest

from orchestrator.trial.cluster import checks, schedules
from orchestrator.trial.report import Outcome
from orchestrator.trial.targets.process import LocalProgram, Processes
from paxos.checker import check_lines
from paxos.runner.script import script_of
from paxos.scenario import model as do
from tests.support.thorough import THOROUGH
from tests.support.trial.bounds import bound
from tests.support.trial.clusters import scenario, trap
from tests.support.trial.patched_node import whole_node
from tests.support.trial.programs import lab_node, trial

FEW_SCENARIOS = (
    "competing",
    "crash-after-accept",
    "power-loss",
    "disk-faults",
    "partition",
    "pause",
)
"""The short list of ``cluster.scenarios``, which skips two of these."""


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path / "home"))


@pytest.fixture
def example(tmp_path):
    """Return a function that builds the example node with patches."""
    return lambda *patches: LocalProgram(whole_node(tmp_path, *patches))


def events(result, event_type=None):
    """Read the events of a result's run."""
    events = map(json.loads, (result.run / "events.jsonl").read_text().splitlines())
    return [event for event in events if event_type in (None, event["event"])]


def play(*actions):
    """Build a schedule of these actions on the instance ``fruit``."""
    return schedules.FaultSchedule("test", ["fruit"], script_of(map(do.Step, actions)))


@pytest.mark.parametrize("part", checks.PARTS, ids=lambda part: part.name)
def test_example_node_passes_with_only_durability_unchecked(example, part, monkeypatch):
    if not THOROUGH:
        monkeypatch.setattr(checks.catalog, "ORDER", FEW_SCENARIOS)
    result = part.play(trial(example()))
    assert result.outcome is Outcome.KEPT, result
    verdict = check_lines(events(result))
    assert verdict.ok
    assert list(verdict.unchecked_rules.values()) == [["R6"]]
    assert all(verdict.chosen.values())
    assert "Not checked: R6" in result.detail
    assert ("power-loss, disk-faults" in result.detail) == (part.name == "cluster.scenarios")


@pytest.mark.parametrize(
    "part",
    [part for part in checks.PARTS if THOROUGH or part.name == "cluster.random"],
    ids=lambda part: part.name,
)
def test_built_in_node_does_not_fail(part, monkeypatch):
    """The node calls its own acceptor internally, so scenarios end early and rules go unchecked."""
    monkeypatch.setattr(checks, "_step_timeout_s", lambda _: 1)
    bound(monkeypatch, "cluster.checks._MIN_ROUNDS", 1)
    result = part.play(trial(lab_node()))
    assert result.outcome is Outcome.NOT_CHECKED, result
    assert "may accept internally" in result.detail
    assert "ended early" in result.detail or part.name != "cluster.scenarios"


@pytest.mark.parametrize(
    ("habits", "unseen"),
    [
        (["no Learn", "tells nobody", "asks one by one"], "R5"),
        (["no Learn", "answers itself inside"], "R4"),
        (["forwards proposals", "answers itself inside", "tells nobody"], "R7"),
    ],
)
def test_other_correct_designs_do_not_fail(example, habits, unseen):
    result = checks.random_faults(trial(example(*habits)))
    is_blind = "answers itself inside" in habits
    assert result.outcome is (Outcome.NOT_CHECKED if is_blind else Outcome.KEPT), result
    assert unseen in result.detail.partition("Not checked")[2]


def test_violation_is_reproduced_alone_and_reported_in_few_steps(example):
    result = scenario(example("forgets the pair"), "basic", "restart-all")
    assert (result.outcome, result.rule) == (Outcome.BROKEN, "R2")
    assert "restart-all" in result.detail
    assert [event["say"] for event in events(result, "step_started")] == ["restart-all"]
    assert len(result.story) <= 6
    assert any("restarts" in step for step in result.story)


@pytest.mark.parametrize(
    ("mistake", "name", "rule"),
    [("small quorum", "two halves", "R4"), ("reuses numbers", "a proposer comes back", "R3")],
)
def test_traps_catch_a_node_that_uses_its_own_link(example, mistake, name, rule):
    """The built-in variants, which cover all traps, call their own acceptor internally."""
    result = trap(example(mistake), name)
    assert (result.outcome, result.rule) == (Outcome.BROKEN, rule)


def test_cluster_that_decides_nothing_times_out(example, monkeypatch):
    """The trial must not fail the cluster, because it may only be slow."""
    monkeypatch.setattr(checks, "_READ_TIMEOUT_MS", 100)
    given = trial(example("never decides"))

    def once_they_serve():
        object.__setattr__(given, "deadline", time.monotonic() + 1)
        yield play()

    result = checks.check_schedules(given, "plays", 3, once_they_serve())
    assert result.outcome is Outcome.OUT_OF_TIME
    assert "before n1 replied to a client with a chosen value" in result.sentence


def test_deadline_during_an_extra_round_still_passes(example):
    given = trial(example())

    def rounds():
        yield play()
        object.__setattr__(given, "deadline", 0)
        yield replace(play(), name="extra", is_extra=True)

    result = checks.check_schedules(given, "rounds", 3, rounds())
    assert result.outcome is Outcome.KEPT
    assert result.detail.startswith("1 ")


@pytest.mark.parametrize(
    ("mistake", "words"),
    [("ends at a Learn", "exit code 7"), ("replies nothing", "the reply is empty")],
)
def test_node_that_crashes_or_replies_invalidly_is_an_error(example, monkeypatch, mistake, words):
    monkeypatch.setattr(checks, "_READ_TIMEOUT_MS", 300)
    result = checks.check_schedules(trial(example(mistake)), "plays", 3, itertools.repeat(play()))
    assert result.outcome is Outcome.UNUSABLE
    assert words in result.sentence


def test_proxies_apply_every_message_fault(example):
    """No value is chosen unless n2 is reached, so every filter rule has matched a call by then."""
    rules = [
        do.GateRule("drop", "lost", to=("n3",), percent=100),
        do.GateRule("delay", "slow", delay_ms=1, delay_most_ms=2),
        do.GateRule("duplicate", "twice", percent=100, copies=1),
        do.GateRule("reorder", "mixed", percent=100, delay_most_ms=5),
    ]
    played = play(*rules, do.Propose("a", "n1", "apple", "fruit"), do.Command("stop", ("n2",)))
    result = checks.check_schedules(trial(example()), "plays", 3, [played])
    assert result.outcome is Outcome.KEPT, result
    assert events(result, "message_delayed")
    assert events(result, "message_reordered")
    causes = [event["cause"] for event in events(result, "prepare_received")]
    assert len(set(causes)) < len(causes)
    lost = {event["message"] for event in events(result, "message_dropped")}
    assert lost
    assert not lost.intersection(causes)
    assert [event["fault"] for event in events(result, "fault_applied")][-1] == "stop"


def test_link_stays_disconnected_while_any_cut_includes_it(example, monkeypatch):
    plugged = []
    monkeypatch.setattr(Processes, "unplug", lambda *_: None, raising=False)
    monkeypatch.setattr(
        Processes, "plug", lambda node, to: plugged.append({node.name, to}), raising=False
    )
    members = schedules.RANDOM_MEMBERS
    cuts = do.Cut.link("one", "n1", "n2", members), do.Cut.isolation("all", "n1", members)
    checks.check_schedules(trial(example()), "plays", 3, [play(*cuts)])
    assert plugged == [{"n1", "n3"}] * 2 + [{"n1", "n2"}] * 2


def test_random_faults_are_seeded_and_cover_all_kinds_in_five_rounds():
    """Five rounds fit into the time limit even on a slow machine."""
    first, again, other = (
        list(itertools.islice(schedules.random_schedules(seed), 5))
        for seed in (checks.SEED, checks.SEED, checks.SEED + 1)
    )
    assert first == again != other
    actions = [cue.command.action for schedule in first for cue in schedule.script]
    kinds = {getattr(a, name, None) for a in actions for name in ("verb", "fault", "action")}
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
