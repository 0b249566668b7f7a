"""`try --no-restarts` checks everything except durability, and says so."""

import json
import sys
from dataclasses import replace

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands.trial import try_command
from orchestrator.trial.cluster import checks as cluster
from orchestrator.trial.cluster import schedules
from orchestrator.trial.proposer import checks as proposer
from orchestrator.trial.proposer.cases import CASES
from orchestrator.trial.report import Outcome
from orchestrator.trial.targets.process import LocalProgram
from tests.support.trial.bounds import few_sequences
from tests.support.trial.patched_node import whole_node
from tests.support.trial.programs import HERE, trial

NO_DISK = [sys.executable, str(HERE / "acceptor.py"), "log", "no-fsync", "keeps-nothing"]


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    few_sequences(monkeypatch)


def _try(*words):
    return CliRunner().invoke(try_command, ["--time=170", *words], catch_exceptions=False)


def _diskless_node(folder):
    program = LocalProgram(whole_node(folder, "no disk"))
    return replace(trial(program, ["Prepare", "Accept", "Propose"]), restarts=False)


def test_acceptor_without_a_disk_fails_with_a_hint_at_the_option():
    done = _try("--only=acceptor.sequences", "--", *NO_DISK)
    assert done.exit_code == 1
    assert "use --no-restarts" in done.output


def test_acceptor_without_a_disk_passes_without_restarts():
    done = _try("--no-restarts", "--", *NO_DISK)
    assert done.exit_code == 0, done.output
    assert done.output.count("skipped by --no-restarts") == 3
    assert "Durability was not checked" in " ".join(done.output.split())


def test_other_mistakes_still_fail_without_restarts():
    report = json.loads(_try("--no-restarts", "--json", "--", *NO_DISK, "omits-pair").output)
    assert (report["outcome"], report["restarts"]) == ("broken", False)
    assert (report["parts"][0]["rule"], report["parts"][0]["hint"]) == ("R2", "")


def test_required_durability_part_gives_no_verdict_without_restarts():
    """The option cannot be used to get around `--require`."""
    words = "--no-restarts", "--only=acceptor.sequences", "--require=acceptor.power"
    assert _try(*words, "--", *NO_DISK).exit_code == 3


def test_proposer_without_a_disk_fails_only_with_restarts(tmp_path):
    """After a restart the proposer reuses a ballot."""
    cases = [next(case for case in CASES if case.must_choose)]
    cases += [case for case in CASES if case.is_killed][:1]
    without = _diskless_node(tmp_path)
    assert proposer.play(without, cases).outcome is Outcome.KEPT
    assert proposer.play(replace(without, restarts=True), cases).outcome is Outcome.BROKEN


def test_cluster_skips_schedules_with_a_restart(tmp_path):
    names = "too few acceptances", "a proposer comes back"
    plays = [play for play in schedules.traps(1.0) if play.name in names]
    result = cluster.check_schedules(
        _diskless_node(tmp_path), "traps", schedules.TRAP_NODE_COUNT, plays
    )
    assert (result.outcome, result.detail[:7]) == (Outcome.KEPT, "1 traps"), result


def test_random_rounds_pause_nodes_instead_of_restarting_them(tmp_path):
    result = cluster.random_faults(_diskless_node(tmp_path))
    assert (result.outcome, result.detail[:8]) == (Outcome.KEPT, "2 rounds"), result
    log = "".join(file.read_text() for file in result.run.rglob("*.jsonl"))
    faults = {json.loads(row).get("fault") for row in log.splitlines()}
    assert "pause" in faults
    assert not faults & {"kill", "stop"}


def test_option_is_refused_for_classes():
    """Otherwise the option would be ignored silently."""
    done = _try("--no-restarts", "classes.py")
    assert done.exit_code == 2
    assert "--no-restarts cannot be used" in done.output
