"""A scenario waits for Enter at the steps that have ``look``."""

import os
from dataclasses import replace

import pytest

from orchestrator.console.console import make_console
from orchestrator.console.stops import Stop, wait_at_stop
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.multi_catalog import MULTI_DEMO
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.enter import wait_for_enter
from orchestrator.utils.paths import LabPaths
from orchestrator.verification.simulation import play_sim
from paxos.scenario.reading import Names, ScenarioError
from paxos.scenario.steps import read_step, write_step
from paxos.simulator.player import play

NAMES = Names(("n1", "n2", "n3"), ("fruit",))


def shipped(name):
    return read_scenario(find_scenario(name))


@pytest.fixture
def keyboard(monkeypatch):
    reading, writing = os.pipe()
    with os.fdopen(reading) as stdin, os.fdopen(writing, "wb", buffering=0) as keys:
        monkeypatch.setattr("sys.stdin", stdin)
        yield keys


@pytest.fixture
def output_of(tmp_path, capsys, keyboard):
    keyboard.close()

    def run(scenario, **options):
        session = Session(LabPaths(tmp_path), simulate=play_sim, **options)
        assert (
            session.run_and_print(plan_run(scenario, "sim", scenario.node_counts[0])).exit_code == 0
        )
        return " ".join(capsys.readouterr().out.split())

    return run


def test_look_is_written_as_it_was_read():
    step = read_step({"kill": "n1", "look": "n1 is down."}, NAMES)
    assert write_step(step, NAMES)["look"] == "n1 is down."


def test_look_without_an_action_gets_advice():
    with pytest.raises(ScenarioError, match="below an action"):
        read_step({"look": "n1 is down."}, NAMES)


@pytest.mark.parametrize("detail", [0, 1])
@pytest.mark.parametrize(
    "name", ["partition", "crash-minority", "restart-all", "competing", "late-proposer"]
)
def test_stepped_run_prints_each_heading_and_stop_once_in_order(output_of, name, detail):
    scenario = replace(shipped(name), predict="")
    printed = output_of(scenario, step=True, detail=detail)
    texts = [text for step in scenario.steps for text in (step.say, step.look) if text]
    assert "On disk now" in printed
    assert [printed.count(text) for text in texts] == [1] * len(texts)
    assert sorted(texts, key=printed.index) == texts


def test_multi_paxos_stop_shows_the_replicated_log(output_of):
    scenario = shipped(MULTI_DEMO[0])
    steps = tuple(replace(step, look="Look.") for step in scenario.steps)
    assert "Replicated log now" in output_of(replace(scenario, steps=steps), step=True)


def test_marks_change_nothing_without_the_flag():
    marked = shipped("partition")
    plain = replace(marked, steps=tuple(replace(step, look="") for step in marked.steps))
    assert play(marked, 5, 1).events == play(plain, 5, 1).events


def test_scenario_without_marks_says_so(output_of):
    assert "marks no place to stop" in output_of(shipped("basic"), step=True)


def test_each_line_of_input_ends_one_wait(keyboard):
    keyboard.write(b"\ngo\r\nhalf")
    assert [wait_for_enter(0) for _ in range(3)] == [True, True, False]
    keyboard.close()
    with pytest.raises(EOFError):
        wait_for_enter(0)


@pytest.mark.usefixtures("keyboard")
def test_stop_ends_at_its_limit(capsys):
    wait_at_stop(make_console(), Stop(play(shipped("basic"), 5, 1).record, limit_s=0))
    assert "reached its limit" in capsys.readouterr().out
