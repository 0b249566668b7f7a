"""The output of `paxos-lab try` for a grader: every part's result, the notes and the seed."""

import json
import sys
import time
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands import trial as command
from orchestrator.results.store import kept_runs
from orchestrator.trial.cluster import checks, schedules
from orchestrator.trial.kv import parts
from orchestrator.trial.report import Outcome, PartResult, Report
from orchestrator.trial.runner import Part, play
from orchestrator.trial.targets.base import TrialError
from orchestrator.trial.targets.process import LocalProgram
from orchestrator.utils.errors import LabError
from tests.support.trial.programs import HERE, python, trial

FAILED = PartResult(Outcome.BROKEN, sentence="first failure")


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))


def _reports(folder, *words):
    """Return the JSON, the JUnit suite and the exception that ended the command."""
    junit = folder / "junit.xml"
    arguments = ["--json", "--junit", junit, *words]
    done = CliRunner().invoke(command.try_command, list(map(str, arguments)))
    return json.loads(done.stdout), ET.parse(junit).getroot(), done.exception  # noqa: S314


def _outcomes(report):
    return [part["outcome"] for part in report["parts"]]


def _crash(_trial):
    raise TrialError("second failure")


@pytest.mark.parametrize(
    ("keep_going", "outcomes"),
    [(False, ["broken", "not judged", "not judged"]), (True, ["broken", "unusable", "kept"])],
)
def test_parts_after_a_failure_run_only_on_request(keep_going, outcomes):
    plays = {"a": lambda _: FAILED, "b": _crash, "c": lambda _: PartResult(Outcome.KEPT)}
    all_parts = [Part(name, function, 1) for name, function in plays.items()]
    rows = play(
        LocalProgram([]), all_parts, frozenset(), time.monotonic() + 170, keep_going=keep_going
    )
    report = Report("node", dict(rows))
    assert _outcomes(report.as_json()) == outcomes
    assert report.exit_code == 1
    assert "first failure" in report.ending(80)
    assert ("second failure" in report.ending(80)) == keep_going


def test_keep_going_runs_an_acceptors_later_parts(tmp_path):
    only = ["--only=acceptor.sequences", "--only=acceptor.killed"]
    program = [sys.executable, HERE / "acceptor.py", "log", "omits-pair"]
    report, *_ = _reports(tmp_path, "--keep-going", "--time=170", *only, "--", *program)
    assert _outcomes(report) == ["broken", "broken"], report


def test_keep_going_outlasts_a_class_that_ends_its_process(tmp_path):
    (tmp_path / "mine.py").write_text(
        "import os, paxos\n"
        "class Mine(paxos.Acceptor):\n"
        "    def on_prepare(self, source, message):\n"
        "        os.kill(os.getpid(), 9)\n"
    )
    only = ["--only=class.explorer", "--only=class.fuzz"]
    report, *_ = _reports(tmp_path, "--keep-going", "--time=170", *only, tmp_path / "mine.py")
    assert _outcomes(report) == ["unusable", "unusable"], report


def test_store_trial_keeps_going_and_records_its_seed_and_verdict(tmp_path, monkeypatch):
    def part(store, name, _trial):
        (store._folder / name).mkdir()
        assert [run.verdict for run in kept_runs(tmp_path / "logs")] == ["unfinished"]
        return FAILED if name == "kv.quiet" else PartResult(Outcome.KEPT)

    monkeypatch.setattr(parts.StoreTrial, "_part", part)
    report, suite, _ = _reports(tmp_path, "--kv", "--keep-going", "--seed=0", "--", "true")
    assert _outcomes(report) == ["broken", *["kept"] * (len(parts.PLANS) - 1)]
    [run] = kept_runs(tmp_path / "logs")
    stored = json.loads((tmp_path / "logs" / run.run / "trial.json").read_bytes())
    assert (report["seed"], stored["seed"], run.verdict) == (0, 0, "VIOLATED")
    assert suite.find("properties/property[@name='seed']").get("value") == "0"


def test_interrupted_store_trial_is_listed_without_a_pass(tmp_path, monkeypatch):
    monkeypatch.setattr(
        parts.StoreTrial, "_part", lambda store, *_: PartResult(Outcome.KEPT, run=store._folder)
    )
    rows = parts.StoreTrial(["true"], 3, 1, None).play(list(parts.PLANS), restarts=True)
    next(rows)
    rows.close()
    assert [run.verdict for run in kept_runs(tmp_path / "logs")] == ["unknown"]


def test_run_of_a_cluster_records_its_seed():
    node = trial(python(HERE / "dozen/node_reserves_rounds.py"))
    result = checks.check_schedules(
        node, "plays", 3, [schedules.FaultSchedule("no faults", ["fruit"], [])]
    )
    assert json.loads(Path(result.run, "trial.json").read_bytes()) == {"seed": checks.SEED}


def test_junit_keeps_the_notes_of_a_passed_part_outside_its_test_case():
    report = Report("node", {"a": PartResult(Outcome.KEPT, "3 traps. Not checked: R6")})
    suite = ET.fromstring(report.as_junit(80))  # noqa: S314
    assert suite.findtext("system-out") == "a: 3 traps. Not checked: R6"
    assert not list(suite.find("testcase"))


@pytest.mark.parametrize("words", [["--kv", "--", "no-such-thing"], ["--image", "no-such-thing"]])
def test_missing_program_is_an_error_of_every_part(words, tmp_path, monkeypatch):
    def opened(name, _words):
        raise LabError(f"no image {name}")

    monkeypatch.setattr(command, "opened", opened)
    report, suite, error = _reports(tmp_path, *words)
    assert isinstance(error, LabError)
    assert (report["judged_as"], report["exit_code"]) == ("nothing", 2)
    assert set(_outcomes(report)) == {"unusable"}
    messages = [element.get("message") for element in suite.findall("testcase/error")]
    assert messages == [str(error)] * len(report["parts"])
