"""The reports of `paxos-lab try`, and its clean-up after programs that misbehave."""

import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from xml.etree import ElementTree as ET

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands.trial import PARTS, try_command
from orchestrator.trial.acceptor import checks, driver, sequences
from orchestrator.trial.report import Outcome, PartResult, Report
from orchestrator.trial.runner import Part, Trial, play, served
from orchestrator.trial.targets import base, supervisor
from orchestrator.trial.targets.process import LocalProgram
from tests.support.trial.programs import HERE, python, trial

ACCEPTOR = [sys.executable, str(HERE / "acceptor.py")]


@pytest.fixture(autouse=True)
def temporary(tmp_path, monkeypatch):
    """Provide the nodes' temporary directory, and verify that every test leaves it empty."""
    folder = tmp_path / "tmp"
    folder.mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(folder))
    monkeypatch.setenv("TMPDIR", str(folder))
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.setenv("PIDS", str(tmp_path / "pids"))
    yield folder
    assert not list(folder.iterdir())


def _try(*words):
    return CliRunner().invoke(try_command, ["--time=170", *map(str, words)], catch_exceptions=False)


def _assert_all_gone(tmp_path):
    processes = (tmp_path / "pids").read_text().split()
    assert processes
    for process in processes:
        with pytest.raises(ProcessLookupError):
            os.kill(int(process), 0)


def _children(junit):
    cases = ET.fromstring(junit).iter("testcase")  # noqa: S314 - our own
    return {case.get("name"): [child.tag for child in case] for case in cases}


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (["no-such-program"], "could not be run (no-such-program: No such file"),
        (
            ["sh", "-c", "echo typo >&2; exit 4"],
            "exit code 4 before it answered a call.\nOutput of the program:\n  | typo",
        ),
        ([*ACCEPTOR, "crashes"], "  | out of luck"),
        ([*ACCEPTOR, "serves-nothing"], "does not implement Accept and Prepare"),
    ],
)
def test_program_that_does_not_run_is_an_error(words, expected, tmp_path):
    done = _try("--junit", tmp_path / "junit.xml", "--", *words)
    assert done.exit_code == 2
    assert expected in done.output
    assert _children((tmp_path / "junit.xml").read_bytes()) == {p.name: ["error"] for p in PARTS}


def test_program_that_never_listens_is_an_error():
    done = _try("--time=1", "--", "sleep", "170")
    assert done.exit_code == 2
    assert "PAXOS_LISTEN" in done.output


def test_program_that_hangs_times_out_without_failing():
    """A hang cannot be distinguished from a slow program."""
    hangs = python(HERE / "acceptor.py", "hangs")
    with hangs.node() as node:
        asked = driver.AcceptorDriver(trial(hangs), node, sequences.PLAIN)
        asked.play([])
        asked.trial = Trial(hangs, 0, time.monotonic() + 1)
        played = asked.play(sequences.every(1))
    assert isinstance(played.trouble, base.TimeIsUp)
    assert not played.unanswered


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ('head -c 3000000 /dev/urandom > "$PAXOS_STATE_DIR/big"', "more than 1 MiB of disk"),
        ('for n in 1 2 3 4 5 6; do sleep 170 & echo $! >> "$PIDS"; done', "more than 5 processes"),
    ],
)
def test_program_over_a_resource_limit_is_killed(script, expected, tmp_path):
    words = ["sh", "-c", f'echo $$ >> "$PIDS"; {script}; sleep 170']
    greedy = LocalProgram(words, disk_limit_bytes=1 << 20, process_limit_count=5)
    with pytest.raises(base.TrialError, match=expected):
        served(greedy, trial(greedy).deadline)
    _assert_all_gone(tmp_path)


def test_noisy_forking_program_is_tested_normally(tmp_path):
    noisy = python(HERE / "acceptor.py", "chatters", "forks")
    with noisy.node() as node:
        played = driver.AcceptorDriver(trial(noisy), node, sequences.PLAIN).play(sequences.every(2))
        node.kill()
        _assert_all_gone(tmp_path)
    assert checks._failure(trial(noisy), played) is None
    lines = played.output.split("\n")
    assert lines[:-1] == [*["chatter?\ufffd"] * 8, "[...]", *["chatter?\ufffd"] * 7]


@pytest.mark.cold
@pytest.mark.parametrize(
    ("number", "code"),
    [(signal.SIGINT, 130), pytest.param(signal.SIGKILL, -9)],
)
def test_no_process_survives_an_interrupted_or_killed_trial(
    number, code, tmp_path, temporary, monkeypatch
):
    os.mkfifo(fifo := tmp_path / "fifo")
    monkeypatch.setenv("HANGS_FIFO", str(fifo))
    words = [sys.executable, "-m", "orchestrator", "try", "--time=170", "--", *ACCEPTOR]
    with subprocess.Popen([*words, "hangs", "forks"], stderr=subprocess.PIPE) as lab:
        fifo.read_text()
        lab.send_signal(number)
        assert b"Traceback" not in lab.communicate()[1]
    assert lab.returncode == code
    while number == signal.SIGKILL and any(temporary.iterdir()):
        threading.Event().wait(0.01)
    _assert_all_gone(tmp_path)


def test_processes_are_found_by_group_and_environment_without_proc():
    """This is the method used on macOS."""
    table = " 7 7 node a.js\n 8 8 sleep PAXOS_STATE_DIR=/t/a/state\n 9 9 x PAXOS_STATE_DIR=/t/ab/state\n"
    assert supervisor.marked(table, 7, "/t/a") == [7, 8]


def test_json_lists_every_part_and_describes_the_failure():
    """Graders rely on these names."""
    done = _try("--json", "--", *ACCEPTOR, "log", "omits-pair")
    report = json.loads(done.output)
    assert (done.exit_code, report["judged_as"], report["outcome"]) == (1, "acceptor", "broken")
    assert [part["name"] for part in report["parts"]][:5] == [
        f"acceptor.{name}" for name in ("sequences", "killed", "power", "overwrite", "longer")
    ]
    assert report["parts"][0]["story"][-1] == "Prepare(2.g1): Promise, nothing accepted yet"
    assert {part["outcome"] for part in report["parts"][1:]} == {"not judged"}


def test_acceptor_does_not_pass_as_a_complete_node():
    kept = Part("acceptor.a", lambda _: PartResult(Outcome.KEPT), 1)
    whole = Part("cluster.b", kept.play, 1, frozenset({"Propose"}))
    results = dict(play(LocalProgram([]), [kept, whole], frozenset(), time.monotonic() + 170))
    report = Report("acceptor", results)
    assert report.ending(80) == (
        "\nNot checked: cluster.b.\nPassed, as an acceptor only: 1 of 2 parts; 1 not checked."
    )
    assert _children(report.as_junit(80)) == {"acceptor.a": [], "cluster.b": ["skipped"]}
    strict = Report("acceptor", results, frozenset({"cluster.b"}))
    assert (report.exit_code, strict.exit_code) == (0, 3)
    assert _children(strict.as_junit(80)) == {"acceptor.a": [], "cluster.b": ["error"]}


def test_timed_out_part_gives_no_verdict():
    late = [Part(name, Trial.left_s, 1) for name in "ab"]
    report = Report("node", dict(play(LocalProgram([]), late, frozenset(), 0)))
    assert [result.outcome for result in report.results.values()] == ["out of time", "not judged"]
    assert report.exit_code == 3


@pytest.mark.parametrize("option", ["--only", "--require"])
def test_an_unknown_part_is_refused(option):
    done = _try(option, "accept", "--", "true")
    assert done.exit_code == 2
    assert "acceptor.sequences" in done.output


@pytest.mark.parametrize("code", [0, 7])
def test_exit_of_a_program_has_its_code_as_a_number(code):
    with LocalProgram([sys.executable, "-c", f"raise SystemExit({code})"]).node() as node:
        node.start()
        ended = node.await_end(60)
        assert (ended, ended.code) == (f"ended with exit code {code}", code)
        node.kill()
        assert node.ended() == ended
