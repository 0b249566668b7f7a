"""Tests of the output and exit codes of ``paxos-lab explore --protocol multi``."""

import json
import signal
from pathlib import Path

import pytest

from orchestrator.__main__ import main
from orchestrator.verification import explore_output
from orchestrator.verification.multi import explore as command
from paxos.explorer.multi.models import MODELS
from paxos.multi_protocol.acceptor import Acceptor
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner


@pytest.fixture
def lab(tmp_path, monkeypatch, capsys):
    """Run the command line in this process, and return its exit code and output."""
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))

    def run(*words):
        with pytest.raises(SystemExit) as ended:
            main(words)
        printed = capsys.readouterr()
        return ended.value.code, printed.out + printed.err

    return run


@pytest.fixture
def explore(lab):
    return lambda words="": lab("explore", "--protocol", "multi", *words.split())


def objects(output):
    return [json.loads(row) for row in output.splitlines()]


def test_default_models_print_one_row_each(explore, monkeypatch):
    monkeypatch.setattr(command, "DEFAULT_MODELS", ("two-slots", "two-slots"))
    code, output = explore()
    assert (code, output.count("4,543 states")) == (0, 2)
    assert "Reached: a value is chosen" in output


def test_changed_core_stops_the_default_models_and_is_confirmed(explore, monkeypatch):
    monkeypatch.setattr(Acceptor, "accepted_from", lambda _self, _first: ())
    code, output = explore("--json")
    (report,) = objects(output)
    assert (code, report["first_broken"], report["confirmed"]) == (1, "agreement", True)


def test_exception_of_the_core_is_a_violation_without_a_log(explore, monkeypatch):
    monkeypatch.setattr(Learner, "apply", lambda *_: 1 // 0)
    code, output = explore("--json")
    (report,) = objects(output)
    assert (code, report["first_broken"], report["confirmed"]) == (1, "invariants", False)
    assert "ZeroDivisionError" in report["evidence"][0]
    assert "ZeroDivisionError" in report["not_played"]
    assert Path(report["scenario"]).exists()


def test_counterexample_with_short_epochs_is_printed_but_not_saved(explore, monkeypatch):
    monkeypatch.setattr(Leader, "has_free_slot", lambda _self: True)
    code, output = explore("last-slot --json")
    (report,) = objects(output)
    assert (code, report["first_broken"], report["confirmed"]) == (1, "invariants", False)
    assert report["moves"]
    assert "scenario" not in report


def test_saved_counterexample_of_a_variant_runs_as_a_scenario(explore, lab):
    code, output = explore("--variant leader-reads-alone --json")
    (report,) = objects(output)
    assert (code, report["model"], report["verdicts"]["reads"]) == (1, "read", "broken")
    _, output = lab("scenario", report["scenario"], "--world", "sim")
    assert "Caught: L3" in output


def test_counterexample_is_printed_as_steps_within_80_columns(explore):
    _, output = explore("--variant new-disk-votes")
    assert "n3 loses its disk, and restarts on a new one" in output
    assert "The log checker confirms" in output
    assert all(len(row) <= 80 for row in output.splitlines() if "/logs/" not in row)


def test_options_change_the_bounds_of_each_named_model(explore):
    code, output = explore("election read --ballots 1 --crashes 1 --json")
    bounds = [(report["model"], report["ballots"], report["crashes"]) for report in objects(output)]
    assert (code, bounds) == (0, [("election", 1, 1), ("read", 1, 1)])


def test_state_limit_exits_3(explore):
    code, output = explore("election --limit 100 --json")
    (report,) = objects(output)
    assert (code, report["ended"], report["verdicts"]["agreement"]) == (3, "limit", "unknown")


def test_ctrl_c_exits_3_and_starts_no_further_model(explore, monkeypatch):
    watch = explore_output._SearchWatcher.__call__

    def interrupted(self, counts):
        if counts.depth == 3:
            signal.raise_signal(signal.SIGINT)
        return watch(self, counts)

    monkeypatch.setattr(explore_output._SearchWatcher, "__call__", interrupted)
    code, output = explore("--json")
    assert (code, [report["ended"] for report in objects(output)]) == (3, ["stopped"])


def test_list_names_every_model(explore):
    assert [model["model"] for model in objects(explore("--list --json")[1])] == list(MODELS)


@pytest.mark.parametrize(
    ("words", "error"),
    [
        ("tiny", "unknown Multi-Paxos model 'tiny'"),
        ("--nodes 5", "--nodes applies only to single-decree Paxos"),
        ("--disk-faults 0", "--disk-faults applies only"),
        ("--reduce", "--reduce applies only"),
        ("--ballots 0", "ballots must be from 1 to 8, not 0"),
        ("--crashes 9", "crashes must be from 0 to 8, not 9"),
        ("--variant small-quorum", "has no variant 'small-quorum'"),
        ("--variant applied-slot-reused", "no model is large enough"),
        ("read --variant watch-skips-gap", "no model has leases or watches"),
    ],
)
def test_bad_arguments_exit_2(explore, words, error):
    code, output = explore(words)
    assert code == 2
    assert error in output
