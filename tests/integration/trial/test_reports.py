"""Reports of `paxos-lab try` on crashes, silence, missing files and parts that did not run."""

import json
import re
import sys
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands.trial import try_command
from orchestrator.trial import crashes
from orchestrator.trial import output as output_module
from orchestrator.trial.acceptor import silence
from orchestrator.trial.cluster import checks as cluster
from orchestrator.trial.cluster import schedules
from orchestrator.trial.proposer import checks as proposer
from orchestrator.trial.proposer.cases import Case
from orchestrator.trial.report import Outcome, PartResult, Report
from orchestrator.trial.targets.base import TrialError
from orchestrator.trial.targets.process import LocalProgram
from tests.support.trial.patched_node import whole_node
from tests.support.trial.programs import HERE, python, trial

ACCEPTOR = [sys.executable, str(HERE / "acceptor.py"), "log"]


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.setenv("STALL_MARK", str(tmp_path / "stalled"))


def _try(*words):
    return CliRunner().invoke(try_command, ["--time=170", *map(str, words)], catch_exceptions=False)


def _parts(*words):
    return json.loads(_try("--json", *words).output)["parts"]


def test_crash_report_has_the_request_the_cause_and_the_complete_output():
    """The cause is neither among the first lines nor among the last."""
    part = _parts("--", *ACCEPTOR, "panics")[0]
    assert part["outcome"] == "unusable"
    assert re.search(r"not answer Accept\(10\.g1, [^;]*\) in instance \d+\.$", part["sentence"])
    assert {"log 0", "[...]", "panic: nil map", "frame 49"} <= set(part["output"].split("\n"))
    assert "frame 25" not in part["output"]
    assert len(Path(part["output_file"]).read_text().splitlines()) == 101


def test_crash_of_a_proposer_names_the_request(tmp_path):
    crashing = trial(LocalProgram(whole_node(tmp_path, "ends at a Propose")), ["Propose"])
    with pytest.raises(TrialError, match=r"did not answer Propose\('cherry'\) in instance 1\."):
        proposer.play(crashing, [Case(must_choose=True)])


def test_crash_in_a_cluster_names_the_request(tmp_path):
    crashing = trial(LocalProgram(whole_node(tmp_path, "ends at a Propose")))
    result = cluster.check_schedules(
        crashing, "plays", 3, [schedules.FaultSchedule("no faults", ["fruit"], [])]
    )
    assert "did not answer Propose('plum of n1') in instance 1" in result.sentence


def test_short_output_is_shown_completely():
    text = "\n".join(map(str, range(16)))
    assert output_module.Excerpt.of(text.encode()) == text


def test_endless_output_keeps_its_start_and_end():
    kept = output_module.Buffer()
    for data in (b"first\n", *[b"x" * (1 << 16)] * 48, b"\nlast"):
        kept.add(data)
    saved = output_module.save(output_module.Excerpt.of(kept.read())).read_bytes()
    assert re.fullmatch(rb"first\nx+\n\[2,097,163 bytes omitted\]\nx+\nlast", saved)


def test_silent_acceptor_gets_a_hint_without_using_up_the_time():
    first, second, *_ = _parts("--", *ACCEPTOR, "silent")
    assert first["outcome"] == "out of time"
    assert "did not answer Prepare(1.g1) within" in first["sentence"]
    assert "with a Nack" in first["sentence"]
    assert (second["outcome"], second["detail"]) == ("not judged", "an earlier part did not pass")


@pytest.mark.parametrize("switch", ["slow", "stalls-once"])
def test_slow_acceptor_is_not_taken_for_silent(switch):
    """Its Nack takes longer than the wait that a quick acceptor is given."""
    assert silence.check(trial(python(HERE / "acceptor.py", "log", switch))) is None


def test_one_promise_for_all_instances_gets_a_hint():
    """One promise for all instances is safe, so it is not reported as a failure."""
    done = _try("--only=acceptor.sequences", "--", *ACCEPTOR, "one-promise")
    assert done.exit_code == 2
    assert "Multi-Paxos" in done.output.replace("-\n", "-")


def test_nack_without_any_reason_gets_no_multi_paxos_hint():
    """This mistake also shows in a single instance."""
    part = _parts("--", *ACCEPTOR, "greater")[0]
    assert (part["rule"], part["hint"]) == ("useless", "")


def test_missing_program_file_is_reported_in_one_line():
    done = _try("--", sys.executable, "nothing.py")
    assert done.exit_code == 2
    assert done.output == (
        "Error: The file 'nothing.py' does not exist. Check the path in the command.\n"
    )


@pytest.mark.parametrize(
    ("words", "output", "missing"),
    [
        (["node", "nothing.js"], "Error: Cannot find module '/a/nothing.js'", "nothing.js"),
        (["java", "-jar", "a.jar"], "Error: Unable to access jarfile a.jar", "a.jar"),
        (["go", "-C", "src", "run", "a.go"], "./a.go:3: undefined: x", None),
        (["python", __file__], f"{__file__}: No such file: config", None),
    ],
)
def test_file_counts_as_missing_only_if_the_output_and_the_disk_agree(words, output, missing):
    """Otherwise the one-line message would hide the real error."""
    assert crashes.missing_file(words, output) == missing


def test_junit_has_times_and_a_body_with_rule_and_reason(tmp_path):
    """Some CI systems show only the body."""
    _try("--junit", tmp_path / "junit.xml", "--", *ACCEPTOR, "omits-pair")
    suite = ET.parse(tmp_path / "junit.xml").getroot()  # noqa: S314 - our own
    times_s = [float(case.get("time")) for case in suite.iter("testcase")]
    assert times_s[0] > 0
    assert float(suite.get("time")) == pytest.approx(sum(times_s), abs=0.01)
    failure, *others = (child.text for case in suite.iter("testcase") for child in case)
    assert failure.startswith("FAILED: R2 (honest promise): reproduced\nThe acceptor's Promise")
    assert others[0] == "not checked: an earlier part did not pass"
    assert all(others)


def test_summary_names_parts_that_did_not_run_or_timed_out():
    """A trial can pass although a part got no time."""
    results = {
        "a": PartResult(Outcome.KEPT),
        "b": PartResult(Outcome.NOT_CHECKED, "no time left"),
        "c": PartResult(Outcome.NOT_CHECKED, "needs Propose"),
    }
    assert Report("node", results).ending(80).splitlines()[1:] == [
        "Not checked for lack of time (raise --time): b.",
        "Not checked: c.",
        "Passed: 1 of 3 parts; 2 not checked.",
    ]
    assert "Timed out: d." in Report(
        "node", results | {"d": PartResult(Outcome.OUT_OF_TIME)}
    ).ending(80)
    assert Report("node", {"a": results["a"]}).ending(80) == "\nPassed: 1 of 1 parts."


def test_passing_trial_of_classes_names_its_run(tmp_path):
    results = {"class.processes": PartResult(Outcome.KEPT, run=tmp_path / "saved-run")}
    assert "saved-run" in Report("class", results).ending(80)
